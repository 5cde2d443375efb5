"""Finds the test programs that a name selects, before any of them is built.

usage: programs.py BUILD_DIR [SUITE] [NAME]    prints the ninja targets that they need

NAME is a tier, a program, a suite, or a part of a test's name; `*` matches anything, `:` separates
names. After a SUITE, it selects among the tests of that suite. The default is the quick tier.
"""

import fnmatch
import functools
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

# An item of `meson introspect --tests`.
Program = dict[str, Any]

# Each name selects programs. `rest` is what `all` adds to the quick tier.
TIERS = {"quick": {"quick"}, "rest": {"rest"}, "all": {"quick", "rest"}}
TEST = re.compile(r"^(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)", re.MULTILINE)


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


def script_tests(program: Program) -> list[str]:
    if "node" in program["cmd"]:
        # The names come from the sources, because Node.js may not be installed yet.
        return [f"{file.parent.name.title()}{file.name.split('_')[0].title()}.{name}"
                for file in pathlib.Path(program["cmd"][-1]).glob("*_test.mjs")
                for name in re.findall(r"export (?:const|async function) (\w+)", file.read_text())]
    return subprocess.check_output(
        [*program["cmd"], "--gtest_list_tests", "--gtest_filter=*"], text=True).split()


def has_test(build: str, program: Program, pattern: str) -> bool:
    if is_script(program):
        return bool(fnmatch.filter(script_tests(program), pattern))
    texts = [source.read_text() for source in sources(build, program["cmd"][0])]
    names = [".".join(test) for text in texts for test in TEST.findall(text)]
    # A parameterised test is `Prefix/Suite.Case/Parameter`; the outer parts are made at run time.
    parts = [part for part in pattern.split("/") if "." in part] or pattern.split("/")
    instances = [re.findall(r'(?:_SUITE_P\(\s*|")(\w+)[,"]', text)
                 for text in texts if "INSTANTIATE_" in text]
    return any(fnmatch.filter(found, part) for part in parts if part != "*"
               for found in [names, *instances]) or pattern == "*"


def select(build: str, *words: str) -> tuple[list[Program], str]:
    """The programs and the --gtest_filter for `[SUITE] [NAME]`. Only a tier has no filter."""
    suite, name = ["", "", *words][-2:]
    name = name or "quick"
    programs: list[Program] = [program for program in introspect(build, "tests")
                               if not suite or suite in suites(program)]
    if name in TIERS:
        return [program for program in programs if tier(program) in TIERS[name]], ""
    named = [program for program in programs if name in {program["name"], *suites(program)}]
    if named:
        return named, "*"
    if not suite:
        programs = [program for program in programs if tier(program) != "release"]
    if not name.startswith("Mutants"):
        programs = [program for program in programs if program["name"] != "mutants"]
    patterns = [part if "*" in part else f"*{part}*" for part in name.split(":")]
    wanted = [pattern.split("-")[0] + "*" if "-" in pattern else pattern for pattern in patterns]
    return ([program for program in programs if any(has_test(build, program, p) for p in wanted)],
            ":".join(patterns))


def targets(build: str, program: Program, test_filter: str) -> list[str]:
    """The program itself and those that it starts."""
    programs = [program]
    if program["name"] == "mutants":
        # A guard needs the program of the test that fails without it.
        killers = "" if test_filter in ("", "*") else subprocess.check_output(
            [*program["cmd"], f"--gtest_filter={test_filter}", "--list-killers"], text=True)
        programs, _ = select(build, ":".join(killers.split()) or "all")
    files = {target["id"]: target["filename"][0] for target in introspect(build, "targets")}
    return sorted({os.path.relpath(files[needed], build)
                   for each in programs for needed in each["depends"]})


def main() -> None:
    if not 2 <= len(sys.argv) <= 4:
        sys.exit("usage: ./dev test [KIND] [SUITE] [NAME]")
    build, *words = sys.argv[1:]
    programs, test_filter = select(build, *words)
    for target in sorted({target for program in programs
                          for target in targets(build, program, test_filter)}):
        print(target)


if __name__ == "__main__":
    main()
