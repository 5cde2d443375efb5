"""This build decides generated requests as the preceding release does."""

import collections
import contextlib
import os
import pathlib
import random
import unittest

from builds import released_programs
from decision_policies import Policy, Random
from decision_requests import Requests
from decision_servers import Server, Site

POLICIES = int(os.environ.get("HALO_TEST_POLICIES", 12))


class SameDecisionsTest(unittest.TestCase):
    def setUp(self):
        self.site = Site(self.enterContext(contextlib.ExitStack()))
        self.built = pathlib.Path(os.environ["HALO_BUILT_PROGRAMS"].split(":")[0]).absolute().parent
        self.differences = collections.defaultdict(list)
        self.compared = 0

    def test_no_decision_differs(self):
        seed = int(os.environ.get("HALO_SEED") or random.randrange(2**32))
        print(f"HALO_SEED={seed}")
        for number in range(1, POLICIES + 1):
            self.compare_policy(f"{seed}-{number}")
        print(f"{POLICIES} policies, {self.compared} comparisons")
        self.assertGreater(self.compared, 0)
        if self.differences:
            self.fail("these decisions differ:\n" + "\n".join(
                f"{kind}, {len(cases)} times; the shortest: {min(cases, key=len)}"
                for kind, cases in self.differences.items()))

    def compare_policy(self, seed):
        policy, folder = Policy(Random(seed), self.site.issuer), self.site.root / seed
        policy.write(folder)

        def decide(programs):
            with contextlib.ExitStack() as cleanup:
                server = Server(cleanup, self.site, programs, folder)
                return Requests(server, policy, f"requests {seed}").send_all()

        for old, new in zip(decide(released_programs()), decide(self.built), strict=True):
            self.assertEqual((old.kind, old.given), (new.kind, new.given))
            self.compared += 1
            if old.result != new.result:
                self.differences[new.kind].append(
                    f"was {old.result}, is {new.result}, given {str(new.given)[:2000]}")
