"""How `./dev test release` runs and resumes its parts. A script stands in for the parts."""

import json
import subprocess
import sys

from release_tier import PARTS
from repository import ROOT, RepositoryTestCase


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
                              env={"PATH": "/usr/bin:/bin", "GTEST_FILTER": "None"},
                              capture_output=True, text=True)
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, self.output)
        return (self.tree / "build/calls").read_text().splitlines()

    def test_every_part_runs_with_warnings_as_errors(self):
        self.assertEqual(self.run_tier(part='[ "$DEV_WERROR" = 1 ]'), list(PARTS.values()))

    def test_part_does_not_inherit_a_filter_of_tests(self):
        self.assertEqual(self.run_tier("soak", part='[ -z "$GTEST_FILTER" ]'), ["soak"])

    def test_failed_part_is_shown_and_is_the_only_one_that_runs_again(self):
        self.run_tier(part='echo "output of $1"; [ "$1" != soak ]', code=1)
        self.assertRegex(self.output, r"(?s)output of soak\n== soak FAILED.*\nfailed parts: soak\n"
                                      rf".*\n{len(PARTS) - 1} passed, 1 failed")
        self.assertEqual(self.run_tier("--list"), [])
        self.assertRegex(self.output, r"soak +to run.*\nfuzz +passed")
        self.assertEqual(self.run_tier(), ["soak"])

    def test_interrupt_ends_the_part_and_the_next_run_resumes_with_it(self):
        self.run_tier(part='[ "$1" != soak ] || { sleep 0.2; kill $PPID; exec sleep 600; }', code=1)
        self.assertIn("interrupted", self.output)
        self.assertEqual(self.run_tier(), ["soak", PARTS["fuzz"]])

    def test_part_shows_its_output_while_it_runs_and_keeps_its_logs_when_it_is_stopped(self):
        self.write("build/part.sh", 'echo step 1 | tee "$HALO_TEST_LOGS/own.log"; exec sleep 600')
        with subprocess.Popen([sys.executable, self.tree / "tests/release_tier.py", "soak"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as tier:
            self.assertIn("step 1\n", iter(tier.stdout.readline, ""))
            tier.terminate()
        self.run_tier("soak")
        logs = self.tree.glob("build/release-tier/soak.*/*.log")
        self.assertCountEqual([(log.name, log.read_text()) for log in logs],
                              [("own.log", "step 1\n"), ("part.log", "step 1\n"), ("part.log", "")])

    def test_workflow_gets_every_part(self):
        self.run_tier("--matrix")
        self.assertEqual(json.loads(self.output), list(PARTS))
        self.assertIn("tests/release_tier.py --matrix",
                      (ROOT / ".github/workflows/release-tier.yml").read_text())

    def test_interrupt_waits_until_the_part_has_cleaned_up(self):
        self.run_tier("soak", code=1, part="trap 'sleep 1; touch build/clean' TERM\n"
                                           "sleep 600 & sleep 0.2; kill $PPID; wait")
        self.assertTrue((self.tree / "build/clean").exists())

    def test_part_fails_if_it_skipped_tests_for_lack_of_a_tool(self):
        self.run_tier("chart", part="echo skipped: micromamba is missing", code=1)
        self.assertIn("lacks a tool", self.output)
        self.assertEqual(self.run_tier("chart", part="echo skipped: nothing survives"),
                         [PARTS["chart"]])

    def test_named_part_runs_alone_and_again_on_a_new_commit(self):
        self.assertEqual(self.run_tier("soak"), ["soak"])
        self.assertIn("not yet passed: all-1, all-2", self.output)
        self.commit()
        self.assertEqual(self.run_tier("soak"), ["soak"])

    def head(self):
        return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.tree, text=True)[:8]

    def test_pass_holds_for_later_commits_and_names_its_own(self):
        self.run_tier()
        passed = self.head()
        self.commit()
        self.assertEqual(self.run_tier(), [])
        self.assertIn(f"== soak passed at {passed}", self.output)
        self.run_tier("--list")
        self.assertRegex(self.output, f"soak +passed at {passed}")

    def test_failure_on_a_later_commit_voids_the_pass(self):
        self.run_tier()
        self.commit()
        self.run_tier("soak", part="false", code=1)
        self.assertEqual(self.run_tier(), ["soak"])

    def test_pass_holds_neither_for_an_earlier_commit_nor_for_the_next_release(self):
        self.commit()
        self.run_tier()
        self.git("reset", "-q", "--hard", "HEAD~")
        self.assertEqual(self.run_tier(), list(PARTS.values()))
        self.git("tag", "v1.0.0")
        self.commit()
        self.assertEqual(self.run_tier(), list(PARTS.values()))

    def test_unknown_part_and_uncommitted_changes_run_nothing(self):
        self.assertEqual(self.run_tier("soak", "saok", code=2), [])
        self.write("new.cc", "")
        self.assertEqual(self.run_tier(code=1), [])
        self.assertIn("new.cc", self.output)

    def test_part_does_not_count_if_a_file_changed_while_it_ran(self):
        self.run_tier("soak", part="touch new.cc", code=1)
        (self.tree / "new.cc").unlink()
        self.assertEqual(self.run_tier("soak"), ["soak"])
