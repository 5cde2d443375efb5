"""Tests `halo pause`, `halo resume` and `halo rerun` with a runner."""

import contextlib
import json
import unittest

from adapter_site import OPERATOR, AdapterSite
from machine import until

SCRIPT = """jq -r '"\\(env.HALO_ACTION) \\(.resource.name) \\(.resource.spec.size)"' >>runs"""


class PauseTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def halo(self, words, code=0, token=OPERATOR):
        process = self.site.client([self.site.halo, *words.split()], token=token)
        self.assertEqual(process.wait(60), code, self.site.log(process))
        return self.site.log(process)

    def apply(self, size):
        (self.site.root / "zone.json").write_text(json.dumps({
            "kind": "Zone", "name": "shop", "tenancy": {"team": "pay"}, "labels": {"env": "prod"},
            "spec": {"size": size}}))
        return self.halo("apply -f zone.json")

    def test_a_pause_outlasts_runners_and_changes_until_it_is_resumed(self):
        site = self.site
        zone = site.create("shop", size=1)
        self.apply(1)
        runner = site.runner(SCRIPT, "--parallel=1")
        report = site.report(zone)
        self.assertIn("403", self.halo("pause zone shop", 1, site.token))
        self.assertEqual(self.halo("pause zone shop --reason repair"), "zone/shop paused\n")
        self.assertEqual(self.halo("pause zone shop"), "zone/shop unchanged\n")
        site.await_log(runner, "the resource is paused")
        self.assertEqual(self.apply(1), "zone/shop unchanged\n")
        self.assertEqual(self.halo("diff -f zone.json"), "")
        self.assertEqual(self.apply(2), "zone/shop configured\n")
        self.halo("revert zone shop --generation 1 -y")
        self.apply(3)
        runner.terminate()
        runner.wait(60)
        site.await_log(site.runner(SCRIPT, "--parallel=1"), "the resource is paused")

        self.assertRegex(self.halo("get zones -l halo/paused=true"), "shop +paused")
        self.assertIn("it is paused", self.halo("wait zone shop --for Reconciled --timeout 0", 1))
        self.assertIn("it is paused", self.halo("rerun zone shop", 1))
        self.assertRegex(self.halo("history zone shop"), "halo/paused.*repair|repair.*halo/paused")
        self.assertIn("repair", self.halo("audit list -o json"))
        self.assertEqual(site.call(f"{zone}/statuses")["items"], [report])

        self.assertEqual(self.halo("resume zone shop"), "zone/shop resumed\n")
        self.assertEqual(site.message(zone), "")
        self.assertEqual(site.lines("runs"), ["apply shop 1", "apply shop 3"])
        self.assertEqual(site.call(zone)["labels"], {"env": "prod"})

    def test_a_rerun_repeats_a_failure_and_a_success_and_is_no_desired_state(self):
        site = self.site
        zone = site.create("shop", size=1)
        self.apply(2)
        site.runner(SCRIPT + "; [ -e mended ]", "--backoff=1h")
        self.assertIn("exited with 1", site.message(zone))
        (site.root / "mended").touch()
        for _ in range(2):
            self.assertEqual(self.halo("rerun zone shop"), "zone/shop will run again\n")
            self.assertEqual(site.message(zone), "")
        self.assertEqual(self.apply(2), "zone/shop unchanged\n")
        self.assertEqual(site.lines("runs"), ["apply shop 2"] * 3)
        self.halo("revert zone shop -y")
        self.assertEqual(site.call(zone)["spec"], {"size": 1})

    def test_a_paused_resource_is_not_deleted(self):
        site = self.site
        zone = site.create("shop")
        record = site.create("www", "Record", zone)
        site.create("delayed", "Domain")
        for target in ("record shop/www", "domain delayed"):
            self.halo(f"pause {target}")
        for target in ("record shop/www", "zone shop", "domain delayed"):
            self.assertRegex(self.halo(f"delete {target}", 1), "409: .*' is paused.*`halo resume`")
        self.halo("resume record shop/www")
        self.halo("delete zone shop")
        self.assertIn("it is being deleted", self.halo("pause record shop/www", 1))
        site.runner(SCRIPT, kind="Record")
        until(lambda: site.call(record) is None, "the record is removed")
