"""A throwaway git repository for the tests of the build's scripts."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class RepositoryTestCase(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.git("init", "-q")
        self.write(".gitignore", "/build*/\n")

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@halo.invalid",
                        *arguments], cwd=self.tree, check=True,
                       env={**os.environ, "GIT_CONFIG_GLOBAL": os.devnull})

    def write(self, name: str, text: str) -> None:
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def copy(self, *names: str) -> None:
        """Takes these files from Halo's own tree."""
        for name in names:
            self.write(name, "")
            shutil.copy(ROOT / name, self.tree / name)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "-q", "--allow-empty", "-m", "change")
