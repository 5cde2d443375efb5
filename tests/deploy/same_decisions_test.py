"""This build decides generated requests as each release does, except for named corrections."""

import collections
import contextlib
import os
import pathlib
import random
import unittest

from builds import RELEASES, released_programs, run
from decision_corrections import CORRECTIONS, FIRST_RELEASE
from decision_policies import Policy, Random
from decision_requests import Requests
from decision_servers import Server, Site
from each_release import OLDEST, parts

POLICIES = int(os.environ.get("HALO_TEST_POLICIES", 12))
# A seed may need more policies until each correction has occurred.
MAX_POLICIES = POLICIES + 60


class SameDecisionsTest(unittest.TestCase):
    def setUp(self):
        self.site = Site(self.enterContext(contextlib.ExitStack()))
        self.built = pathlib.Path(os.environ["HALO_BUILT_PROGRAMS"].split(":")[0]).absolute().parent
        self.releases = {version: released_programs(commit) for version, commit in RELEASES.items()
                         if parts(version) >= parts(OLDEST)}
        self.occurred = collections.Counter()
        self.unexplained = collections.defaultdict(list)
        self.compared = 0

    def test_decisions_differ_only_by_named_corrections(self):
        seed = int(os.environ.get("HALO_SEED") or random.randrange(2**32))
        print(f"HALO_SEED={seed}")
        for number in range(1, MAX_POLICIES + 1):
            self.compare_policy(f"{seed}-{number}")
            missing = [str(one) for one in CORRECTIONS if one not in self.occurred]
            if number >= POLICIES and (self.unexplained or not missing):
                break
        print(f"{number} policies, {self.compared} comparisons")
        for correction in CORRECTIONS:
            print(f"{self.occurred[correction]:5} {correction}")
        if self.unexplained:
            self.fail("no correction explains these:\n" + "\n".join(
                f"{version} {kind}, {len(cases)} times; the shortest: {min(cases, key=len)}"
                for (version, kind), cases in self.unexplained.items()))
        self.assertEqual(missing, [], "these corrections never occurred")

    def compare_policy(self, seed):
        policy, folder = Policy(Random(seed), self.site.issuer), self.site.root / seed
        policy.write(folder)
        run(self.releases[OLDEST] / "halo", "policy", "check", folder)

        def decide(programs):
            with contextlib.ExitStack() as cleanup:
                server = Server(cleanup, self.site, programs, folder)
                return Requests(server, policy, f"requests {seed}").send_all()

        decisions = decide(self.built)
        for version, programs in self.releases.items():
            for old, new in zip(decide(programs), decisions, strict=True):
                self.assertEqual((old.kind, old.given), (new.kind, new.given))
                if parts(version) >= parts(FIRST_RELEASE.get(new.kind, OLDEST)):
                    self.compare(version, old, new)

    def compare(self, version, old, new):
        self.compared += 1
        if old.result == new.result:
            return
        for correction in CORRECTIONS:
            if ((correction.kind, correction.release) == (new.kind, version)
                    and correction.explains(new.given, old.result, new.result)):
                self.occurred[correction] += 1
                return
        self.unexplained[version, new.kind].append(
            f"was {old.result}, is {new.result}, given {str(new.given)[:2000]}")
