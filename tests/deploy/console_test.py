"""The console's browser tests of proposals, with the real Gitea in place of their stand-in."""

import json
import os
import pathlib
import tempfile
import unittest
from xml.etree import ElementTree

from builds import ROOT, SCRATCH, run
from gitea_server import USER, gitea_server


class GiteaConsoleTest(unittest.TestCase):
    def test_proposals_open_their_pull_requests(self):
        server, halo = os.environ["HALO_BUILT_PROGRAMS"].split(":")
        report = pathlib.Path(tempfile.mkdtemp(dir=SCRATCH), "report.xml")
        with gitea_server() as gitea:
            forge = {"url": gitea.url, "user": USER, "adminToken": gitea.admin_token,
                     "token": gitea.token_file.read_text()}
            run("env", f"SERVER={server}", f"HALO={halo}", f"HALO_TEST_GITEA={json.dumps(forge)}",
                f"PACKAGES={os.environ['HALO_NPM_PACKAGES']}", "node",
                ROOT / "tests/console/run.mjs", ROOT / "tests/console",
                "--gtest_filter=ConsoleProposals.*", f"--gtest_output=xml:{report}")
            outcomes = ElementTree.parse(report)
            if (skipped := outcomes.find(".//skipped")) is not None:
                self.skipTest(skipped.attrib["message"])
            self.assertTrue(outcomes.findall(".//passed"))
            self.assertTrue(gitea.call("GET", "repos/issues/search?type=pulls"))
