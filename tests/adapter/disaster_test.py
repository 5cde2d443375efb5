"""Three runners work through kills and pauses, and a failover that loses writes.

HALO_TEST_RESOURCES sets the number of resources.
"""

import contextlib
import json
import os
import signal
import time
import unittest

from adapter_site import API, RUNNING, AdapterSite, Balancer
from machine import Folder, until
from postgres import PRIMARY, STANDBY, Postgres

COUNT = int(os.environ.get("HALO_TEST_RESOURCES", "20"))
# The parent of a command is its watchdog, whose parent is the runner.
SCRIPT = """read -r _ _ _ runner _ </proc/$PPID/stat
            printf '{"fence": "%s", "runner": %s}' "$HALO_FENCE" $runner"""


class AdapterDisasterTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        self.postgres = Postgres(cleanup, Folder(cleanup))
        self.site = AdapterSite(
            cleanup, f"host={PRIMARY},{STANDBY} port={self.postgres.port} user=postgres", 2)
        self.zones = [self.site.create(f"zone-{number}") for number in range(COUNT)]
        self.balancer = Balancer(cleanup, self.site.ports)
        self.runners, self.changes = {}, 0

    def add_runner(self):
        runner = self.site.runner(SCRIPT, "--lease-ttl=2s", "--backoff=100ms",
                                  port=self.balancer.port)
        self.runners[runner.pid] = runner

    def change_a_fifth(self):
        self.changes += 1
        for zone in self.zones[self.changes % 5::5]:
            self.site.patch(zone, change=self.changes)

    def depose_leader(self, how):
        """The leader's report arrives after its successor has begun to report."""
        self.balancer.hold_next_report()
        self.change_a_fifth()
        late = self.balancer.held.get(timeout=60)
        leader = self.runners[json.loads(late.partition(b"\r\n\r\n")[2])["data"]["runner"]]
        leader.send_signal(how)
        self.change_a_fifth()
        self.zones.append(self.site.create(f"after-{how.value}"))
        self.site.report(self.zones[-1])
        self.assertEqual(self.site.deliver(late), 409)
        leader.send_signal(signal.SIGCONT)

    def change_zones_that_went_back(self):
        """A runner that has missed a lost write, because it was dismissed at once, asks again."""
        page = self.site.call(f"{API}/zones?size=100&search=status.conditions.Reconciled%3D'False'")
        zones = [zone for zone in page["items"]
                 if "GenerationFell" in json.dumps(zone) and "deleted_time" not in zone]
        for zone in zones:
            self.site.patch(zone["href"], generation=zone["generation"])
        return zones

    def stored_fences(self):
        query = ""
        while True:
            page = self.site.call(f"/api/v1/streams/statuses/records?limit=1000{query}")
            for row in page["records"]:
                # A report of a fallen generation or a long run repeats an earlier run's data.
                if (row["record"]["type"] == "adapter report"
                        and "GenerationFell" not in json.dumps(row)
                        and RUNNING not in json.dumps(row)):
                    yield int(json.loads(row["record"]["record"]["data"])["fence"])
            if "next" not in page:
                return
            query = f"&from={page['next']}"

    def test_all_converge_and_no_ended_term_reports(self):
        site, postgres = self.site, self.postgres
        for _ in range(3):
            self.add_runner()
        self.depose_leader(signal.SIGKILL)
        self.add_runner()
        self.depose_leader(signal.SIGSTOP)
        for how in (signal.SIGSTOP, signal.SIGCONT, signal.SIGKILL):
            site.replicas[1].send_signal(how)
            self.change_a_fifth()
            # With 1,000 resources the pause outlasts the lease.
            time.sleep(COUNT / 300 if how == signal.SIGSTOP else 0)
        site.replicas[1].wait()
        site.serve(site.ports[1])

        # The standby starts after the crash, so it lacks all that follows its copy.
        postgres.copy_to_standby()
        self.change_a_fifth()
        site.report(site.create("lost"))
        postgres.crash(PRIMARY)
        postgres.start(STANDBY)
        postgres.sql(STANDBY, "select pg_promote()")
        deleted = self.zones[::10]
        for zone in deleted:
            site.call(zone, "DELETE")

        # The runners leave the zones with lost patches alone until somebody decides.
        dismissal = {"all": True, "reason": "test"}
        queries = ("", "?search=status.conditions.Reconciled%3D'True'")
        until(lambda: site.call("/api/v1/recovery/dismiss", "POST", dismissal)
              and not self.change_zones_that_went_back()
              and {site.call(f"{API}/zones{query}")["total"] for query in queries}
              == {len(self.zones) - len(deleted)}, "all zones are reconciled or removed")
        fences = list(self.stored_fences())
        self.assertEqual(fences, sorted(fences))
        self.assertGreaterEqual(len(set(fences)), 2)
        self.assertEqual([runner.poll() for runner in self.runners.values()].count(None), 3)
