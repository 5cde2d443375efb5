"""What `halo doctor` says about stuck resources, runners and overdue deletions."""

import contextlib
import signal
import time
import unittest

from adapter_site import OPERATOR, AdapterSite
from machine import until


class ImpatientSite(AdapterSite):
    """Its servers call a resource stuck at once, and their clocks can be ahead."""

    minutes_ahead = 0
    confirms_time = False

    def start(self, command, **variables):
        if command[0] == self.server:
            variables["HALO_METRICS_RECONCILIATION_STUCK_THRESHOLD"] = "1ns"
            if self.confirms_time:
                then = time.gmtime(time.time() + 60 * self.minutes_ahead)
                variables["HALO_CONFIRM_TIME"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", then)
            if self.minutes_ahead:
                variables |= {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1",
                              "FAKETIME": f"+{self.minutes_ahead}m",
                              "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        return super().start(command, **variables)


class DoctorBacklogTest(unittest.TestCase):
    def setUp(self):
        self.site = ImpatientSite(self.enterContext(contextlib.ExitStack()))

    def doctor(self, token=OPERATOR, *flags):
        process = self.site.client([self.site.halo, "doctor", *flags], token=token)
        process.wait(60)
        return self.site.log(process)

    def restart(self, minutes_ahead, *commands):
        site = self.site
        site.replicas[0].send_signal(signal.SIGINT)
        site.replicas[0].wait()
        for words in commands:
            self.assertEqual(site.start([site.halo, *words.split(), "--data-dir=data"]).wait(), 0)
        site.minutes_ahead = minutes_ahead
        site.replicas[0] = site.serve(site.ports[0])

    def test_it_names_the_adapter_of_stuck_resources_and_its_runners(self):
        site = self.site
        self.assertNotIn("adapters", self.doctor())
        first = site.create("first")
        site.create("second", team="web")
        stuck = "warn +adapters +the adapter dns has {} of the kind Zone .{} has waited since .*; "
        self.assertRegex(self.doctor(), stuck.format("2 stuck resources", "first")
                         + "no runner holds the lease dns.zones\n +Start the adapter")
        self.assertRegex(self.doctor(site.token), "warn +adapters +resources of the kind zone are"
                                                  " stuck\n +`halo wait KIND NAME")
        waiting = site.client([site.halo, "wait", "Zone", "first", "--for", "Reconciled",
                               "--timeout=1s"], token=OPERATOR)
        waiting.wait(60)
        self.assertIn("dns", site.log(waiting))

        all_tenants, site.token = site.token, site.new_token("dns", tenant={"team": "pay"})["token"]
        site.runner("true", "--lease-ttl=1h")
        site.report(first)
        self.assertRegex(self.doctor(), stuck.format("1 stuck resource", "second")
                         + "a runner holds the lease dns.zones for team=pay, which leaves out 1")

        site.token = all_tenants
        failing = site.runner("false", "--lease-ttl=1h")
        self.assertRegex(self.doctor(), "lease dns.zones for .*all tenants.*\n +Read the runner's")
        failing.terminate()
        failing.wait(60)
        self.assertRegex(self.doctor(), "for team=pay, which leaves out 1")

    def test_it_lists_runners_and_leaves_their_terms_alone(self):
        runner = self.site.runner("true", "--lease-ttl=1h")
        self.assertRegex(self.doctor(), "ok +adapters +a runner holds the lease dns.zones for all")
        self.site.report(self.site.create("zone"))
        self.assertEqual(self.site.log(runner).count('"leading"'), 1)

    def test_it_names_a_deletion_that_restores_keep_postponing(self):
        site = self.site
        site.call(site.create("doomed", "Domain"), "DELETE")
        site.confirms_time = True
        for minutes in (90, 150):
            self.assertNotIn("deletions", self.doctor())
            self.restart(minutes, f"backup copy{minutes}",
                         f"restore-backup copy{minutes} --keep-dir=old{minutes}",
                         "recover confirm --reason=test --yes")
        until(lambda: "it is now due at" in self.doctor(), "the delay has started again")
        self.assertRegex(self.doctor(), "warn +deletions +the deletion of Domain doomed .* twice "
                                        "its delay; it is now due at .*\n +Each restore")

    def test_it_says_that_halo_waits_with_a_deletion_whose_delay_has_ended(self):
        site = self.site
        site.call(site.create("doomed", "Domain"), "DELETE")
        self.restart(150)
        self.assertRegex(self.doctor(), "its delay ended at .*, and Halo still waits\n +After a")
        self.assertNotIn("--now", self.doctor())

    def test_it_warns_if_the_server_has_another_store_than_the_one_given(self):
        other = AdapterSite(self.site.cleanup)
        for site in (self.site, other):
            self.assertEqual(site.start([site.halo, "backup", "--data-dir=data", "copy"]).wait(), 0)
            restore = [site.halo, "restore-backup", "--data-dir=stopped", "--create", "copy"]
            self.assertEqual(site.start(restore).wait(), 0)
        self.assertNotIn("serves the store", self.doctor(OPERATOR, "--data-dir=stopped"))
        self.assertRegex(self.doctor(OPERATOR, f"--data-dir={other.root}/stopped"),
                         "warn +store .* serves the store .*, but the store that was checked is")
