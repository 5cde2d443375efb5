"""The tasks that take a mistake back, decide on lost writes, and erase a person."""

import contextlib
import datetime
import json
import re
import secrets
import unittest

from machine import CLUSTERS, Folder, reserve_port, until
from portal import add_portal, session
from runbook import blocks

CHANNELS = "/api/hyperfleet/v1/channels"
COLLEAGUE = secrets.token_hex(32)


class RecoveryTest(unittest.TestCase):
    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.machine = Folder(self.cleanup)
        with (self.machine.etc / "admin-tokens").open("a") as tokens:
            tokens.write(f"colleague:{COLLEAGUE}\n")

    def send(self, method, path, body=None, token=""):
        self.machine.run(
            'curl -fsS -X "$method" -H "Authorization: Bearer ${token:-$HALO_TOKEN}" '
            '${body:+--json "$body"} "$HALO_SERVER$path"',
            method=method, path=path, token=token, body=json.dumps(body) if body else "")

    def report(self, href, *conditions):
        """Does what the stock adapters of a cluster do."""
        generation = self.machine.call(href)["generation"]
        for adapter in ("validation", "dns", "pullsecret", "hypershift"):
            self.send("PUT", href + "/statuses", {
                "adapter": adapter, "observed_generation": generation,
                "observed_time": datetime.datetime.now(datetime.UTC).isoformat(),
                "conditions": [{"type": name, "status": "True"}
                               for name in ("Available", "Applied", "Health", *conditions)]})

    def test_a_deleted_cluster_returns_and_a_change_is_reverted(self):
        machine = self.machine
        machine.configure()
        href = machine.call(CLUSTERS, {"kind": "Cluster", "name": "prod", "spec": {"n": 1}})["href"]
        machine.run("halo delete cluster prod")
        self.report(href, "Finalized")
        look, restore, wait, revert = blocks("Somebody deleted the wrong thing")
        self.assertIn("would be restored", machine.run(look, kind="cluster", name="prod"))
        self.assertEqual(machine.request(href)[0], 404)
        machine.run(restore, kind="cluster", name="prod")
        self.report(href)
        machine.run(wait, kind="cluster", name="prod")
        self.send("PATCH", href, {"spec": {"n": 2}})
        machine.run(revert, kind="cluster", name="prod")
        self.assertEqual(machine.call(href)["spec"], {"n": 1})

    def test_a_script_is_undone_but_for_what_others_changed_since(self):
        machine = self.machine
        machine.configure()
        token = machine.run("halo tokens create deploy --role editor --ttl 1d").strip()
        hrefs = {name: machine.call(CHANNELS, {"kind": "Channel", "name": name, "spec": {"n": 1}})
                 ["href"] for name in ("earlier", "changed", "deleted", "mended")}
        self.send("PATCH", hrefs["earlier"], {"spec": {"n": 2}}, token)
        since = machine.run("date -u +%Y-%m-%dT%H:%M:%S.%6NZ").strip()
        self.send("PATCH", hrefs["changed"], {"spec": {"n": 0}}, token)
        self.send("PATCH", hrefs["mended"], {"spec": {"n": 0}}, token)
        self.send("DELETE", hrefs["deleted"], token=token)
        self.send("POST", CHANNELS, {"kind": "Channel", "name": "made", "spec": {"n": 0}}, token)
        self.send("PATCH", hrefs["mended"], {"spec": {"n": 3}})

        def channels():
            return {item["name"]: item["spec"]["n"] for item in machine.call(CHANNELS)["items"]}
        find, plan, undo = blocks("A script went wrong at 14:02")
        [actor] = set(re.findall(r"service-account:\S+", machine.run(find, since=since)))
        self.assertIn("mended", machine.run(plan, actor=actor, since=since))
        self.assertEqual(channels(), {"earlier": 2, "changed": 0, "mended": 3, "made": 0})
        with self.assertRaisesRegex(AssertionError, "exited with 1:"):
            machine.run(undo, actor=actor, since=since)
        self.assertEqual(channels(), {"earlier": 2, "changed": 1, "deleted": 1, "mended": 3})

    def lose_a_kill_and_a_cluster(self):
        """Returns the block that starts the server."""
        machine = self.machine
        machine.configure()
        machine.add_cluster("before")
        [back_up] = blocks("Back up a data directory")
        machine.run(back_up)
        machine.add_cluster("lost")
        machine.run("halo kill canary --kind experiment --reason errors")
        stop, restore, start = blocks("Restore a data directory")
        machine.run(stop + restore, backup=machine.run('ls "$backups"/*.db').strip())
        return start

    def test_lost_writes_come_back(self):
        self.machine.run(self.lose_a_kill_and_a_cluster())
        recover_lost_writes(self, self.machine, "canary", "lost")

    def test_a_restore_takes_denials_back_only_once(self):
        machine = self.machine
        self.lose_a_kill_and_a_cluster()
        waive, start = blocks("Take denials back with a restore")
        machine.run(waive + start)
        until(lambda: "canary" in machine.run("halo recover"), "the kill is listed")
        self.assertNotIn("canary", machine.run("halo kills"))

    def test_a_person_is_erased_by_two_admins(self):
        machine, user = self.machine, "alice@example.com"
        machine.configure(**add_portal(machine, f"127.0.0.1:{reserve_port(self.cleanup)}"))
        person = f"Cookie: halo_session={session(machine, user)}"
        launch = machine.call("/api/v1/launch/laptop", {}, person)
        machine.call("/api/v1/enroll", {"token": launch["token"]}, "Accept: */*")
        preview, ask, confirm = blocks("Remove this person")
        inputs = {"user": user, "reason": "ticket 4711"}
        self.assertIn("devices", machine.run(preview, **inputs))
        [inputs["id"]] = re.findall(r"^erasure (\S+) waits", machine.run(ask, **inputs))
        with self.assertRaisesRegex(AssertionError, "exited with 1:"):
            machine.run(confirm, **inputs)
        self.assertIn(user, machine.run("halo devices"))
        self.assertIn("RETAINED", machine.run(confirm, HALO_TOKEN=COLLEAGUE, **inputs))
        self.assertNotIn(user, machine.run("halo devices"))
        self.assertEqual(machine.request("/api/v1/me", header=person)[0], 401)


def recover_lost_writes(test, machine, kill, cluster):
    """Follows the task on a machine whose store has lost this kill and this cluster."""
    look, apply, dismiss = blocks("Apply or dismiss the lost writes")
    until(lambda: cluster in machine.run(look).rpartition("halo-recovery")[2], "the loss is listed")
    test.assertRegex(machine.run(look), rf"halo-recovery +experiment\.kill +{kill}")
    test.assertIn(kill, machine.run("halo kills"))
    test.assertNotIn(cluster, machine.clusters())
    test.assertTrue(machine.call("/api/v1/recovery")["open"])
    machine.run(apply)
    test.assertIn(cluster, machine.clusters())
    machine.run(dismiss)
    test.assertFalse(machine.call("/api/v1/recovery")["open"])
