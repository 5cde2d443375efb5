"""What `./dev test` builds for a name, and which guards it takes out."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

from mutation import sample

TESTS = pathlib.Path(__file__).resolve().parents[1]


def built_for(name):
    targets = subprocess.check_output(
        [sys.executable, TESTS / "programs.py", os.environ["BUILD_DIR"], name], text=True)
    return {os.path.basename(target) for target in targets.split()}


class TargetsTest(unittest.TestCase):
    def test_name_builds_only_the_programs_that_it_needs(self):
        self.assertEqual(built_for("base"), {"base_test"})
        self.assertEqual(built_for("CoalescerTest"), {"engine_test"})
        self.assertEqual(built_for("ReadmeTest.Three"), {"e2e_test", "halo", "halo-server"})
        self.assertLess({"halo-server", "package-lock.json"}, built_for("ConsoleRoles.AViewer"))
        self.assertEqual(built_for("NoTestHasThisName"), set())

    def test_shared_suite_builds_every_program_that_links_it(self):
        self.assertEqual(built_for("LeaseConformance"),
                         {"engine_test", "postgres_test", "sqlite_test"})


class GuardSampleTest(unittest.TestCase):
    GUARDS = {f"guard{i}": f"file{i}" for i in range(30)}

    def setUp(self):
        self.source = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "-q", self.source], check=True)

    def commit(self, name):
        (self.source / name).touch()
        sample.git(self.source, "add", name)
        sample.git(self.source, "-c", "user.name=test", "-c", "user.email=test@halo.invalid",
                   "-c", "commit.gpgsign=false", "commit", "-m", name)

    def test_ten_commits_take_out_every_guard_once(self):
        taken = []
        for i in range(10):
            self.commit(f"unrelated{i}")
            taken += sample.choose(self.source, self.GUARDS, 1)
        self.assertCountEqual(taken, self.GUARDS)

    def test_guards_in_recently_changed_files_are_taken_out(self):
        for name in ("file4", "file5", "file6"):
            self.commit(name)
        (self.source / "file7").touch()
        self.assertEqual(sample.choose(self.source, self.GUARDS, 2) & {
            "guard4", "guard5", "guard6", "guard7"}, {"guard5", "guard6", "guard7"})
