"""Tests `halo pause`, `halo resume` and `halo rerun` with a runner."""

import contextlib
import json
import unittest
import urllib.error
import urllib.request

from adapter_site import API, OPERATOR, AdapterSite
from machine import until

SCRIPT = """jq -r '"\\(env.HALO_ACTION) \\(.resource.name) \\(.resource.spec.size)"' >>runs"""


class PauseTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def halo(self, words, code=0, token=OPERATOR):
        process = self.site.client([self.site.halo, *words.split()], token=token)
        self.assertEqual(process.wait(60), code, self.site.log(process))
        return self.site.log(process)

    def apply(self, size, labels=None):
        (self.site.root / "zone.json").write_text(json.dumps({
            "kind": "Zone", "name": "shop", "tenancy": {"team": "pay"},
            "labels": labels or {"env": "prod"}, "spec": {"size": size}}))
        return self.halo("apply -f zone.json")

    def assert_refused(self, status, path, method, body=None, token=OPERATOR, headers=()):
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(urllib.request.Request(
                f"http://127.0.0.1:{self.site.ports[0]}{path}", body and json.dumps(body).encode(),
                {"Authorization": f"Bearer {token}", "Content-Type": "application/json",
                 **dict(headers)}, method=method), timeout=60).close()
        with refusal.exception as answer:
            self.assertEqual(answer.code, status, answer.read())

    def test_a_pause_starts_no_run_and_only_a_resume_ends_it(self):
        site = self.site
        zone = site.create("shop", size=1)
        site.runner(SCRIPT)
        site.report(zone)
        before = site.call(zone)
        self.halo("pause zone shop")
        paused = site.call(zone)
        for member in ("generation", "status"):
            self.assertEqual(paused[member], before[member])

        for _ in range(2):
            self.assertEqual(site.call(zone, "PATCH", {"labels": {"mine": "yes"}})["labels"],
                             {"mine": "yes", "halo/paused": "true"})
        etag = site.call(f"{zone}/history")["items"][0]["etag"]
        for labels, headers in (
                ({"mine": "yes"}, {"If-Match": etag}),
                ({"mine": "yes", "halo/paused": "false"}, {}),
                ({"halo/paused": None}, {"Content-Type": "application/merge-patch+json"})):
            self.assert_refused(409, zone, "PATCH", {"labels": labels}, headers=headers)
        self.assertEqual(self.apply(2, {"halo/paused": "false"}), "zone/shop configured\n")
        self.assertEqual(self.apply(2, {"halo/paused": "false"}), "zone/shop unchanged\n")
        self.assertEqual(self.halo("pause zone shop"), "zone/shop unchanged\n")
        self.assertEqual(site.lines("runs"), ["apply shop 1"])

        self.halo("resume zone shop")
        self.assertEqual(self.halo("resume zone shop"), "zone/shop unchanged\n")
        site.report(zone)
        self.assertEqual(site.lines("runs"), ["apply shop 1", "apply shop 2"])
        self.assertRegex(self.halo("audit list"), r"(?s)(?=.*resource\.pause).*resource\.resume")

    def test_paused_is_said_only_once_no_script_runs(self):
        site = self.site
        zone = site.create("shop", size=1)
        token = site.new_token("dns", tenant={"team": "pay"})["token"]
        runner = site.runner(SCRIPT + "; until rm go; do sleep 0.05; done; echo end >>runs",
                             token=token)
        # The confirmation of the first pause must not count for the second.
        for runs in (1, 3):
            site.lines("runs", runs)
            self.assertIn("the pause is set, but a script of dns may still run",
                          self.halo("pause zone shop --timeout 0", 1))
            waiting = site.client([site.halo, "pause", "zone", "shop"], token=OPERATOR)
            if runs == 1:
                site.await_log(waiting, "waiting for its runner")
            (site.root / "go").touch()
            self.assertEqual(waiting.wait(60), 0)
            self.assertEqual(site.lines("runs")[runs:], ["end"])
            self.halo("resume zone shop")
        runner.terminate()
        runner.wait(60)
        self.assertEqual(self.halo("pause zone shop --timeout 0"), "zone/shop paused\n")

        path = f"{API}/resources/{site.call(zone)['id']}"
        self.assert_refused(409, f"{path}/pause/confirmation?generation=1", "PUT", token=token)
        self.assert_refused(400, f"{path}/pause/confirmation", "PUT", token=token)
        self.assert_refused(400, f"{path}/resume", "POST", {"reason": "It has a header."})
        web = {"team": "web"}
        editor = site.call("/api/v1/service-tokens", "POST",
                           {"name": "web", "role": "editor", "tenant": web})["token"]
        for method, route, caller in (
                ("GET", "pause", editor), ("POST", "pause", editor), ("POST", "resume", editor),
                ("PUT", "pause/confirmation?generation=3",
                 site.new_token("dns", tenant=web)["token"])):
            self.assert_refused(404, f"{path}/{route}", method, token=caller)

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
