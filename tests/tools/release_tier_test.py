"""How `./dev test release` runs and resumes its parts. A script stands in for the parts."""

import subprocess
import sys

from release_tier import PARTS
from repository import RepositoryTestCase


class ReleaseTierTest(RepositoryTestCase):
    def setUp(self):
        super().setUp()
        self.copy("tests/release_tier.py")
        self.write("dev", '#!/bin/sh\necho "$*" >>build/calls\n. build/part.sh\n')
        (self.tree / "dev").chmod(0o755)
        self.commit()

    def run_tier(self, *words, part="true", code=0):
        """Returns the commands that ran."""
        self.write("build/part.sh", part)
        self.write("build/calls", "")
        done = subprocess.run([sys.executable, self.tree / "tests/release_tier.py", *words],
                              env={"PATH": "/usr/bin:/bin"}, capture_output=True, text=True)
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, self.output)
        return (self.tree / "build/calls").read_text().splitlines()

    def test_every_part_runs_with_warnings_as_errors(self):
        self.assertEqual(self.run_tier(part='[ "$DEV_WERROR" = 1 ]'), list(PARTS.values()))

    def test_failed_part_is_shown_and_is_the_only_one_that_runs_again(self):
        self.run_tier(part='echo "output of $1"; [ "$1" != sweep ]', code=1)
        self.assertRegex(self.output, r"(?s)sweep +FAILED.*output of sweep.*\n7 passed, 1 failed")
        self.assertEqual(self.run_tier("--list"), [])
        self.assertRegex(self.output, r"sweep +to run.*\nsoak +passed")
        self.assertEqual(self.run_tier(), ["sweep"])

    def test_interrupt_ends_the_part_and_the_next_run_resumes_with_it(self):
        self.run_tier(part='[ "$1" != soak ] || { sleep 0.2; kill $PPID; exec sleep 600; }', code=1)
        self.assertIn("interrupted", self.output)
        self.assertEqual(self.run_tier(), ["soak", "fuzz"])

    def test_interrupt_waits_until_the_part_has_cleaned_up(self):
        self.run_tier("soak", code=1, part="trap 'sleep 1; touch build/clean' TERM\n"
                                           "sleep 600 & sleep 0.2; kill $PPID; wait")
        self.assertTrue((self.tree / "build/clean").exists())

    def test_part_fails_if_it_skipped_tests_for_lack_of_a_tool(self):
        self.run_tier("deploy", part="echo skipped: micromamba is missing", code=1)
        self.assertIn("lacks a tool", self.output)
        self.assertEqual(self.run_tier("deploy", part="echo skipped: nothing survives"),
                         ["test deploy"])

    def test_named_part_runs_alone_and_again_on_a_new_commit(self):
        self.assertEqual(self.run_tier("soak"), ["soak"])
        self.assertIn("not yet passed on this commit: all, mutants", self.output)
        self.commit()
        self.assertEqual(self.run_tier("soak"), ["soak"])

    def test_unknown_part_and_uncommitted_changes_run_nothing(self):
        self.assertEqual(self.run_tier("soak", "saok", code=2), [])
        self.write("new.cc", "")
        self.assertEqual(self.run_tier(code=1), [])
        self.assertIn("new.cc", self.output)

    def test_part_does_not_count_if_a_file_changed_while_it_ran(self):
        self.run_tier("soak", part="touch new.cc", code=1)
        (self.tree / "new.cc").unlink()
        self.assertEqual(self.run_tier("soak"), ["soak"])
