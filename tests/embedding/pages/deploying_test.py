"""The two releases of docs/library/deploying.md are deployed, rolled back and retired as shown."""

import contextlib
import os
import pathlib
import subprocess
import sys
import textwrap
import unittest

from installed import install

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "manual"))
from reader import Reader, Step, fenced, page, steps  # noqa: E402

PAGE = page("library/deploying.md")


class DeployingPageTest(unittest.TestCase):
    def test_the_commands_work_as_they_stand(self):
        reader = Reader(self.enterContext(contextlib.ExitStack()))
        (reader.folder / "bank.cc").write_text(fenced(PAGE)[0][1])
        build, *others = (Step(*map(textwrap.dedent, step)) for step in steps(PAGE))
        packages = next(install(reader.home).rglob("halo-engine.pc")).parent
        # The reader's shell would not wait for the compiler on a busy machine.
        subprocess.run(["bash", "-ec", build.commands], cwd=reader.folder, check=True,
                       env=os.environ | {"PKG_CONFIG_PATH": str(packages)})
        for step in others:
            reader.follow(step)
