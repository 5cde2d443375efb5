"""What build/halo does before it is built. A script stands in for `./dev programs`."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "tools/build-on-first-use"


class FirstUseTest(unittest.TestCase):
    def call_halo(self, dev):
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (tree / "tools").mkdir()
        (tree / "build").mkdir()
        shutil.copy(SCRIPT, tree / "tools")
        (tree / "build/halo").symlink_to(f"../tools/{SCRIPT.name}")
        (tree / "dev").write_text(f"#!/bin/sh\n{dev}\n")
        (tree / "dev").chmod(0o755)
        done = subprocess.run(["build/halo", "-n", "-"], cwd=tree, input="text\n",
                              capture_output=True, text=True)
        return done.returncode, done.stdout

    def test_program_gets_the_arguments_and_the_input_and_has_the_output_to_itself(self):
        self.assertEqual(self.call_halo("cat; echo compiling; ln -sfn /bin/cat build/halo"),
                         (0, "     1\ttext\n"))

    def test_failed_build_fails_the_call(self):
        self.assertEqual(self.call_halo("exit 3"), (3, ""))
