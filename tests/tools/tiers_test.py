"""Every test of the repository is in a tier."""

import os
import pathlib
import re
import unittest

import programs
import release_tier

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = os.environ.get("BUILD_DIR", "")


def selected(name):
    return {program["name"]: program for program in programs.select(BUILD, name)[0]}


def files_with_tests():
    """By content too, because a runner passes over a file with a wrong name."""
    definition = re.compile(rf"{programs.TEST.pattern}|^    def test_\w+\(self", re.MULTILINE)
    return {path for top in ROOT.iterdir() if not top.name.startswith(("build", "."))
            for path in top.rglob("*") if path.suffix in (".cc", ".py", ".js", ".mjs")
            and (path.stem.endswith("_test") or definition.search(path.read_text()))}


def files_run_by(program):
    if not programs.is_script(program):
        return {source.resolve() for source in programs.sources(BUILD, program["cmd"][0])}
    last = pathlib.Path(program["cmd"][-1]).resolve()
    folder = last if last.is_dir() else last.parent
    if "node" in program["cmd"]:
        return set(folder.glob("*_test.mjs"))
    return {path for path in folder.glob("*_test.py") if path.stem.isidentifier()}


class TiersTest(unittest.TestCase):
    def test_every_file_with_tests_is_run_by_a_tier(self):
        options = {item["name"]: item["value"]
                   for item in programs.introspect(BUILD, "buildoptions")}
        if not options["benchmarks"]:
            self.skipTest("this kind of build leaves some test programs out")
        found = files_with_tests()
        self.assertEqual({path.suffix for path in found}, {".cc", ".py", ".mjs"})
        for program in (selected("all") | selected("deploy")).values():
            found -= files_run_by(program)
        self.assertEqual(found, set(), "no test() of a meson.build runs these files")

    def test_every_program_is_in_exactly_one_tier(self):
        self.assertCountEqual([*selected("quick"), *selected("rest")], selected("all"))
        self.assertCountEqual([*selected("all"), *selected("deploy")],
                              [program["name"] for program in programs.introspect(BUILD, "tests")])
        self.assertLess({"test all", "test deploy"}, set(release_tier.PARTS.values()))

    def test_quick_tier_needs_no_npm_package_and_no_mutants(self):
        quick = selected("")
        self.assertLess({"sqlite", "postgres", "e2e_api", "fleet_cases", "start"}, set(quick))
        self.assertNotIn("mutants", quick)
        for program in quick.values():
            self.assertNotIn("tests/outside/", " ".join(programs.targets(BUILD, program, "")))

    def test_workflow_runs_every_part_of_the_release_tier(self):
        self.assertIn(f"part: [{', '.join(release_tier.PARTS)}]",
                      (ROOT / ".github/workflows/release-tier.yml").read_text())
