"""The commands of each guide in docs/fleet, and of the reference of kinds, work as they stand.

All blocks of `sh` on a page run in order, in one shell. A block of `shell` is only an illustration.
"""

import contextlib
import textwrap
import unittest

from reader import ROOT, Reader, Step, steps

# These two need Postgres, and have tests of their own.
TESTED_ELSEWHERE = ("database-service.md", "sql-mirror.md")
# A page gets this server unless it starts one itself.
SET_UP = [
    Step("halo init server --url http://127.0.0.1:8100\n"
         "halo-server serve --config server/halo.yaml 2>server.log &\n", "...listening on..."),
    Step("halo login http://127.0.0.1:8100 --with-token <server/admin-tokens\n", "...")]


class FleetPagesTest(unittest.TestCase):
    def follow(self, path):
        own = [Step(*map(textwrap.dedent, step)) for step in steps(path.read_text())]
        self.assertTrue(own, "the page has no example")
        starts_server = any("halo-server serve" in step.commands for step in own)
        with contextlib.ExitStack() as cleanup:
            reader = Reader(cleanup)
            for step in own if starts_server else SET_UP + own:
                reader.follow(step)


for guide in (*(ROOT / "docs/fleet").glob("*.md"), ROOT / "docs/reference/kind-definition.md"):
    if guide.name not in TESTED_ELSEWHERE:
        setattr(FleetPagesTest, f"test_{guide.stem.replace('-', '_')}",
                lambda self, path=guide: self.follow(path))
