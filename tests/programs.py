"""Finds the test programs that a name selects, before any of them is built.

usage: programs.py BUILD_DIR [SUITE] [NAME] [K/N]    prints the ninja targets that they need

NAME is a tier, a program, a suite, or a part of a test's name; `*` matches anything, `:` separates
names. After a SUITE, it selects among the tests of that suite. The default is the quick tier.
K/N takes the Kth of N equal shares of each program's tests.
"""

import dataclasses
import fnmatch
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

import changes
from run_unittest import matches

# An item of `meson introspect --tests`.
Program = dict[str, Any]

# Each name selects programs.
TIERS = {"quick": {"quick"}, "rest": {"rest"}, "all": {"quick", "rest"}}
# CI runs these two. They leave out the long tests.
SHORT_TIERS = ("quick", "rest")
EXPORT = re.compile(r"^export (?:const|let|function|async function) (\w+)", re.MULTILINE)
SHARE = re.compile(r"(\d+)/(\d+)")
TEST = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)", re.MULTILINE)


@dataclasses.dataclass
class Selection:
    """What the words after `./dev test` select."""

    name: str
    programs: list[Program]
    # Only a tier has no filter.
    test_filter: str = ""
    share: slice | None = None

    @property
    def is_short(self) -> bool:
        return self.name in SHORT_TIERS

    def filter_of(self, program: Program) -> str:
        """The program's --gtest_filter."""
        left_out = long_tests(program) if self.is_short else ""
        return f"*-{left_out}" if left_out else self.test_filter


@functools.cache
def introspect(build: str, what: str) -> Any:
    return json.loads(pathlib.Path(build, "meson-info", f"intro-{what}.json").read_text())


def suites(program: Program) -> set[str]:
    """The bare names of a program's suites; meson writes `project:suite`."""
    return {suite.split(":")[-1] for suite in program["suite"]}


def tier(program: Program) -> str:
    if "deploy" in suites(program):
        return "release"
    return "quick" if "quick" in suites(program) else "rest"


def long_tests(program: Program) -> str:
    """Patterns of the tests that the short tiers leave out; none after a change of their code."""
    settings: dict[str, str] = program.get("env", {})
    code = settings.get("HALO_TEST_LONG_CODE")
    if code and any(path.startswith(tuple(code.split(":"))) for path in changes.recent()):
        return ""
    return settings.get("HALO_TEST_LONG", "")


def is_script(program: Program) -> bool:
    return any(word.endswith((".py", ".mjs")) for word in program["cmd"])


@functools.cache
def sources(build: str, executable: str) -> list[pathlib.Path]:
    """The sources under tests/ that are linked into a program."""
    commands = subprocess.check_output(
        ["ninja", "-C", build, "-t", "commands", os.path.relpath(executable, build)],
        text=True)
    units = [pathlib.Path(build, unit)
             for unit in re.findall(r" -c (\S*tests/\S+)$", commands, re.MULTILINE)]
    return units + [pathlib.Path(build, path) for unit in units
                    for path in re.findall(r"#include ?<(.+\.cc)>", unit.read_text())]


def filter_flag(test_filter: str) -> list[str]:
    return [f"--gtest_filter={test_filter}"] if test_filter else []


def listed_tests(program: Program, test_filter: str) -> list[str]:
    """The tests that a program would run. It raises CalledProcessError if it cannot list them."""
    if "node" in program["cmd"]:
        # The names come from the sources, because Node.js may not be installed yet.
        names = [f"{file.parent.name.title()}{file.name.split('_')[0].title()}.{name}"
                 for file in sorted(pathlib.Path(program["cmd"][-1]).glob("*_test.mjs"))
                 for name in EXPORT.findall(file.read_text())]
        return [name for name in names if matches(name, test_filter or "*")]
    listing = subprocess.check_output(
        [*program["cmd"], "--gtest_list_tests", *filter_flag(test_filter)],
        text=True, errors="replace")
    names = []
    suite = ""
    for line in listing.splitlines():
        # GoogleTest indents the cases below their `Suite.`; scripts print whole names.
        name = line.split("#")[0].strip()
        if name.endswith("."):
            suite = name
        elif name:
            names.append(suite + name)
    return [name for name in names if "DISABLED_" not in name]


def has_test(build: str, program: Program, patterns: list[str]) -> bool:
    if is_script(program):
        listed = listed_tests(program, "*")
        return any(fnmatch.filter(listed, pattern) for pattern in patterns)
    texts = [source.read_text() for source in sources(build, program["cmd"][0])]
    names = [".".join(test) for text in texts for test in TEST.findall(text)]
    # A parameterised test is `Prefix/Suite.Case/Parameter`; the outer parts are made at run time.
    parts = [part for pattern in patterns
             for part in [each for each in pattern.split("/") if "." in each] or pattern.split("/")]
    instances = [re.findall(r'(?:_SUITE_P\(\s*|")(\w+)[,"]', text)
                 for text in texts if "INSTANTIATE_" in text]
    return any(fnmatch.filter(found, part) for part in parts if part != "*"
               for found in [names, *instances]) or "*" in patterns


def share_of(word: str) -> slice:
    number, count = map(int, word.split("/"))
    if not 1 <= number <= count:
        sys.exit(f"dev: there is no share {word}; the first of three is 1/3")
    return slice(number - 1, None, count)


def select(build: str, *words: str) -> Selection:
    """Reads `[SUITE] [NAME] [K/N]`."""
    if words and SHARE.fullmatch(words[-1]):
        return dataclasses.replace(select(build, *words[:-1]), share=share_of(words[-1]))
    if len(words) > 2:
        sys.exit("usage: ./dev test [KIND] [SUITE] [NAME] [K/N]")
    suite, name = ["", "", *words][-2:]
    name = name or "quick"
    programs: list[Program] = [program for program in introspect(build, "tests")
                               if not suite or suite in suites(program)]
    if name in TIERS:
        return Selection(name, [
            program for program in programs if tier(program) in TIERS[name]
            and not (name in SHORT_TIERS and long_tests(program) == "*")])
    named = [program for program in programs if name in {program["name"], *suites(program)}]
    if named:
        return Selection(name, named, "*")
    if not suite:
        programs = [program for program in programs if tier(program) != "release"]
    if not name.startswith("Mutants"):
        programs = [program for program in programs if program["name"] != "mutants"]
    patterns = [part if "*" in part else f"*{part}*" for part in name.split(":")]
    wanted = [pattern.split("-")[0] + "*" if "-" in pattern else pattern for pattern in patterns]
    having = [program for program in programs if has_test(build, program, wanted)]
    return Selection(name, having, ":".join(patterns))


def targets(build: str, program: Program, test_filter: str) -> list[str]:
    """The program itself and those that it starts."""
    programs = [program]
    if program["name"] == "mutants":
        # A guard needs the program of the test that fails without it.
        killers = "" if test_filter in ("", "*") else subprocess.check_output(
            [*program["cmd"], f"--gtest_filter={test_filter}", "--list-killers"], text=True)
        # The benchmarks take long to compile, and no guard has its test among them.
        programs = [each for each in select(build, ":".join(killers.split()) or "all").programs
                    if each["name"] != "bench"]
    files = {target["id"]: target["filename"][0] for target in introspect(build, "targets")}
    return sorted({os.path.relpath(files[needed], build)
                   for each in programs for needed in each["depends"]})


def main() -> None:
    build, *words = sys.argv[1:]
    selection = select(build, *words)
    for target in sorted({target for program in selection.programs
                          for target in targets(build, program, selection.test_filter)}):
        print(target)


if __name__ == "__main__":
    main()
