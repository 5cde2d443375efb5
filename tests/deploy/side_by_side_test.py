"""The preceding release and this build serve one database, as they do during an upgrade."""

import concurrent.futures
import contextlib
import datetime
import hashlib
import json
import os
import re
import shutil
import sys
import unittest
import urllib.error
import urllib.request

from builds import RELEASED_COMMIT, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder, until  # noqa: E402
from portal import add_portal, session  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from receiver import Receiver  # noqa: E402
from runbook import blocks  # noqa: E402

SCIM_TOKEN = "5c" * 32
SECOND_ADMIN_TOKEN = "9a41c7e05b3d82f6d1b04e97a2c5f836"
TEAMS = """\
server:
  jwt: {enabled: true}
  tenant: {enabled: true, claims_enabled: true, dimensions: [{key: team, required: true}]}
"""
RESOURCES = "/api/hyperfleet/v1"
STORE = '--database-url-file "$etc/database-url"'
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def report_of(adapter, generation):
    return {"adapter": adapter, "observed_generation": generation,
            "observed_time": datetime.datetime.now(datetime.timezone.utc).isoformat(),
            "conditions": [{"type": condition, "status": "True"}
                           for condition in ("Available", "Applied", "Health")]}


class SideBySideTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        old = self.old = Folder(cleanup, list(released_programs().iterdir()))
        new = self.new = Folder(cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        old.configure()
        Postgres(cleanup, old)
        move_to_postgres(old)
        make, name = blocks("Make the keys")
        old.run(make + name)
        (old.etc / "scim-hashes").write_text(hashlib.sha256(SCIM_TOKEN.encode()).hexdigest())
        with (old.etc / "admin-tokens").open("a") as tokens:
            tokens.write(f"second:{SECOND_ADMIN_TOKEN}\n")
        old.configure(HALO_SCIM_TOKEN_SHA256_FILE=old.etc / "scim-hashes",
                      **add_portal(old, Receiver(cleanup).address))

        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        (new.etc / "halo.env").write_text(
            (old.etc / "halo.env").read_text().replace(f":{old.port}\n", f":{new.port}\n"))
        new.run('halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app')
        new.run(blocks("Move to Postgres")[-1])
        self.operator = bearer(old.run('echo "$HALO_TOKEN"').strip())
        self.gateway = bearer((old.etc / "gateway-token").read_text().strip())

    def call(self, server, path, body=None, headers=None, method=None, status=range(200, 300)):
        """Sends the operator's token unless there are other headers. A body makes it a POST."""
        request = urllib.request.Request(
            f"http://127.0.0.1:{server.port}{path}",
            None if body is None else json.dumps(body).encode(),
            {"Content-Type": "application/json", **(self.operator if headers is None else headers)},
            method=method)
        try:
            response = DIRECT.open(request, timeout=60)
        except urllib.error.HTTPError as refusal:
            response = refusal
        with response:
            text = response.read().decode()
        self.assertIn(response.status, status, f"{path}: {text}\n{server.log()}")
        return json.loads(text) if text.startswith(("{", "[")) else text

    def test_both_write_and_each_sees_the_writes_of_the_other(self):
        self.assertIn(f'commit="{RELEASED_COMMIT}', self.call(self.old, "/metrics"))
        self.assertNotIn(f'commit="{RELEASED_COMMIT}', self.call(self.new, "/metrics"))
        self.share_both_ways(
            self.share_resources, self.share_kills, self.share_devices, self.share_people,
            self.share_spend, self.share_service_tokens, self.share_freezes, self.share_erasures,
            self.share_store, self.share_kinds, self.share_renewals, self.share_leases,
            self.share_waiting_deletions)
        self.write_at_once()
        self.check_agreement()
        # These restart the servers, which resets the counters that were just checked.
        self.share_both_ways(self.share_due_deletions)
        for server in (self.old, self.new):
            (server.etc / "teams.yaml").write_text(TEAMS)
            server.configure(HALO_CONFIG=server.etc / "teams.yaml")
        self.share_both_ways(self.share_teams)
        self.check_replays()

    def share_both_ways(self, *shares):
        for name, writer, reader in (("old", self.old, self.new), ("new", self.new, self.old)):
            for share in shares:
                with self.subTest(writer=name, facts=share.__name__):
                    share(name, writer, reader)

    def share_resources(self, name, writer, reader):
        cluster = {"kind": "Cluster", "name": f"by-{name}", "spec": {"nodes": 2**53 + 1}}
        once = {**self.operator, "Idempotency-Key": name}
        href = self.call(writer, CLUSTERS, cluster, once)["href"]
        self.assertEqual(self.call(reader, href)["spec"], cluster["spec"])
        self.assertEqual(self.call(reader, CLUSTERS, cluster, once)["href"], href)
        self.call(reader, CLUSTERS, cluster, status=[409])
        self.call(reader, href, {"spec": {"nodes": 3}}, method="PATCH")
        self.call(writer, f"{href}/statuses", report_of("dns", 2))
        [report] = self.call(reader, f"{href}/statuses")["items"]
        self.assertEqual(report["observed_generation"], 2)

    def share_kills(self, name, writer, reader):
        self.call(writer, "/api/v1/experiments/medium-2/kill", {"reason": name})
        [kill] = self.call(reader, "/api/v1/killswitch")["killed"]
        self.assertEqual((kill["experiment"], kill["reason"]), ("medium-2", name))
        self.assertIn("signature", self.call(reader, "/api/v1/gateway/killswitch",
                                             headers=self.gateway))
        self.call(reader, "/api/v1/experiments/medium-2/unkill", {"reason": name})
        self.assertEqual(self.call(writer, "/api/v1/killswitch")["killed"], [])

    def log_in(self, user):
        return {"Cookie": f"halo_session={session(self.old, user)}"}

    def share_devices(self, name, writer, reader):
        owner = f"owner-{name}@example.com"
        token = {"token": self.call(writer, "/api/v1/launch/laptop", {},
                                    self.log_in(owner))["token"]}
        config = self.call(reader, "/api/v1/enroll", token, {})
        self.call(writer, "/api/v1/enroll", token, {}, status=[401])
        laptop = bearer(re.findall(r"deviceToken: (\S+)", config)[0])
        self.call(writer, "/api/v1/fleet/report", {"hostname": f"laptop-{name}"}, laptop)
        self.assertIn(f"laptop-{name}", str(self.call(reader, "/api/v1/fleet")))
        self.call(reader, "/api/v1/fleet/ring", headers=laptop)
        [device] = [item for item in self.call(writer, "/api/v1/devices") if owner in str(item)]
        self.call(writer, f"/api/v1/devices/{device['id']}/revoke", {"reason": "lost"})
        self.call(reader, "/api/v1/fleet/ring", headers=laptop, status=[401])

    def share_people(self, name, writer, reader):
        user = f"user-{name}@example.com"
        provider = {**bearer(SCIM_TOKEN), "Content-Type": "application/scim+json"}
        added = self.call(writer, "/scim/v2/Users", {
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": user}, provider)
        self.assertEqual(
            self.call(reader, f"/scim/v2/Users/{added['id']}", headers=provider)["userName"], user)

        person = self.log_in(user)
        asked = self.call(writer, "/api/v1/requests",
                          {"kind": "model", "item": "large", "justification": "reviews"}, person)
        self.call(reader, f"/api/v1/requests/{asked['id']}/deny", {})
        self.call(writer, f"/api/v1/requests/{asked['id']}/deny", {}, status=[409])

        self.call(reader, "/api/v1/me", headers=person)
        self.call(writer, f"/api/v1/users/{user}/revoke-sessions", {})
        self.call(reader, "/api/v1/me", headers=person, status=[401])

        self.call(writer, "/api/v1/revocations", {"subject": f"agent:{name}", "reason": "retired"})
        self.assertIn(f"agent:{name}", str(self.call(reader, "/api/v1/revocations")))

    def share_spend(self, name, writer, reader):
        user = f"spender-{name}@example.com"
        batch = {"batch": name, "records": [{"subject": user, "usd": 1.5, "tokens": 7}]}
        for server in (writer, reader):
            self.call(server, "/api/v1/gateway/budget/usage", batch, self.gateway)
        counters = self.call(reader, "/api/v1/budgets")["budgets"]
        self.assertEqual({item["spentUSD"] for item in counters if item["key"] == f"user:{user}"},
                         {1.5})

    def share_service_tokens(self, name, writer, reader):
        made = self.call(writer, "/api/v1/service-tokens", {"name": name, "role": "viewer"})
        token = bearer(made["token"])
        for server in (reader, writer):
            self.call(server, "/api/v1/me", headers=token)
        self.call(reader, f"/api/v1/service-tokens/{made['serviceToken']['id']}/revoke",
                  {"reason": "retired"})
        self.call(writer, "/api/v1/me", headers=token, status=[401])

    def share_freezes(self, name, writer, reader):
        self.call(writer, "/api/v1/freeze", {"frozen": True, "reason": name})
        self.assertEqual(self.call(reader, "/api/v1/freeze")["incident"]["reason"], name)
        self.call(reader, "/api/v1/freeze", {"frozen": False, "reason": name})
        self.assertIsNone(self.call(writer, "/api/v1/freeze").get("incident"))

    def share_erasures(self, name, writer, reader):
        """Erases the owner of the device that `share_devices` enrolled."""
        order = {"user": f"owner-{name}@example.com", "reason": "ticket 4711"}
        person = self.log_in(order["user"])
        self.call(writer, "/api/v1/me", headers=person)
        asked = self.call(writer, "/api/v1/users/erase", order)
        done = self.call(reader, f"/api/v1/users/erase/{asked['id']}/confirm", order,
                         bearer(SECOND_ADMIN_TOKEN))
        self.assertEqual(done["erased"]["devices"], 1)
        self.assertNotIn(order["user"], str(self.call(writer, "/api/v1/devices")))
        self.call(writer, "/api/v1/me", headers=person, status=[401])

    def share_store(self, name, writer, reader):
        self.assertEqual(self.call(reader, "/api/v1/store")["id"],
                         writer.run(f"halo store id {STORE}").strip())

    def define(self, server, kind, **keys):
        """Returns the path of the kind's resources."""
        plural = kind.lower() + "s"
        self.call(server, f"/api/v1/kinds/{kind}?confirm=All",
                  {"kind": kind, "plural": plural, **keys}, method="PUT")
        return f"{RESOURCES}/{plural}"

    def create(self, server, kind, headers=None):
        return self.call(server, f"{RESOURCES}/{kind.lower()}s",
                         {"kind": kind, "name": "main", "spec": {}}, headers)["href"]

    def share_kinds(self, name, writer, reader):
        kind = f"{name.title()}Disk"
        size = {"type": "integer", "default": 10,
                "x-kubernetes-validations": [{"rule": "self >= oldSelf"}]}
        disks = self.define(writer, kind, schema={"type": "object", "properties": {"size": size}})
        href = self.create(reader, kind)
        self.assertEqual(self.call(writer, href)["spec"], {"size": 10})
        self.call(reader, href, {"spec": {"size": 9}}, method="PATCH", status=[400])
        self.define(reader, kind)
        self.call(writer, href, {"spec": {"size": 9}}, method="PATCH")
        self.call(writer, href, method="DELETE")
        self.call(writer, f"/api/v1/kinds/{kind}", method="DELETE")
        self.call(reader, disks, status=[404])

    def share_renewals(self, name, writer, reader):
        kind = f"{name.title()}Zone"
        self.define(writer, kind, required_adapters=["dns"])
        reports = self.create(writer, kind) + "/statuses"
        for server in (reader, writer):
            self.call(server, reports, report_of("dns", 1))
        newest = self.call(reader, "/api/v1/streams/statuses/records")["records"][-1]
        self.assertEqual(newest["record"]["type"], "status renewal")
        self.assertEqual(self.call(reader, reports), self.call(writer, reports))

    def share_leases(self, name, writer, reader):
        kind, lease = f"{name.title()}Job", f"/api/v1/leases/{name}"
        self.define(writer, kind, required_adapters=["dns"])
        reports = self.create(writer, kind) + "/statuses"
        first, second = ({"holder": holder, "ttl": "1h"} for holder in ("first", "second"))
        token = self.call(writer, lease, first, method="PUT")["token"]
        fenced = {**self.operator, "X-Halo-Fence": f"{name}:{token}"}
        self.call(reader, lease, second, method="PUT", status=[409])
        self.call(reader, lease, {**first, "token": token}, method="PUT")
        self.call(reader, reports, report_of("dns", 1), fenced)
        self.call(reader, f"{lease}?token={token}", method="DELETE")
        self.call(writer, reports, report_of("dns", 1), fenced, status=[409])
        self.assertGreater(int(self.call(reader, lease, second, method="PUT")["token"]), int(token))

    def share_waiting_deletions(self, name, writer, reader):
        kind = f"{name.title()}Volume"
        self.define(writer, kind, deletion_delay="1h")
        href = self.create(writer, kind)
        for deleter, restorer in ((writer, reader), (reader, writer)):
            self.call(deleter, href, method="DELETE", status=[202])
            self.assertEqual(self.call(restorer, href)["delete_requested_by"], "operator")
            self.call(restorer, f"{href}/restore", {})
            self.assertNotIn("delete_after", self.call(deleter, href))

    def share_due_deletions(self, name, writer, reader):
        """The writer stops during the delay, so the reader has to delete."""
        kind = f"{name.title()}Scratch"
        scratches = self.define(writer, kind, deletion_delay="2s")
        self.call(writer, self.create(writer, kind), headers=bearer(SECOND_ADMIN_TOKEN),
                  method="DELETE", status=[202])
        writer.run("systemctl stop halo")
        until(lambda: self.call(reader, scratches)["total"] == 0, "the resource is deleted")
        writer.configure()
        [entry] = self.call(writer, "/api/v1/audit?action=resource.delete&limit=1")["entries"]
        self.assertEqual(entry["actor"], "second")
        self.assertIn(kind.lower(), entry["target"])

    def share_teams(self, name, writer, reader):
        kind = f"{name.title()}Database"
        databases = self.define(writer, kind, required_adapters=["dns"], verified_reports=True)

        def token(role, team, **grant):
            return bearer(self.call(writer, "/api/v1/service-tokens", {
                "name": f"{name}-{team}-{role}", "role": role, "tenant": {"team": team},
                "kinds": [kind], **grant})["token"])

        pay, web = token("editor", "pay"), token("editor", "web")
        own, other = self.create(writer, kind, pay), self.create(reader, kind, web)
        [listed] = self.call(reader, databases, headers=pay)["items"]
        self.assertEqual((listed["href"], listed["tenancy"]), (own, {"team": "pay"}))
        for server in (reader, writer):
            self.call(server, other, headers=pay, status=[404])
        self.call(reader, "/api/v1/killswitch", headers=pay, status=[403])
        adapter = token("adapter", "pay", adapter="dns")
        self.call(reader, f"{own}/statuses", report_of("dns", 1), pay, status=[403])
        self.call(reader, f"{other}/statuses", report_of("dns", 1), adapter, status=[404])
        self.call(reader, f"{own}/statuses", report_of("dns", 1), adapter)

    def write_at_once(self):
        """Runs of writes let a server skip its catch-up, and then the other one interrupts it."""
        def write(client):
            writer, reader = (self.old, self.new) if client % 2 else (self.new, self.old)
            for i in range(25):
                cluster = {"kind": "Cluster", "name": f"load-{client}-{i}", "spec": {}}
                self.call(reader, self.call(writer, CLUSTERS, cluster)["href"])

        write(0)
        write(1)
        with concurrent.futures.ThreadPoolExecutor(4) as clients:
            list(clients.map(write, range(2, 6)))

    def check_agreement(self):
        for server in (self.old, self.new):
            self.assertEqual(self.call(server, CLUSTERS)["total"], 2 + 6 * 25)
            self.assertTrue(self.call(server, "/api/v1/audit")["verified"])
            until(lambda: "\nhalo_replicas 2\n" in self.call(server, "/metrics"),
                  "it sees the other replica")
            for counter in ("halo_replica_digest_mismatch_total", "halo_history_changes_total"):
                self.assertIn(f"\n{counter} 0\n", self.call(server, "/metrics"))

    def check_replays(self):
        servers = (self.old, self.new)
        for server in servers:
            server.run("systemctl stop halo")

        replays = []
        for server in servers:
            server.run(f"halo journal verify {STORE}; halo audit verify {STORE}")
            # A stop saves what the server had in memory.
            for lane in ("main", "audit"):
                newest = max(server.root.glob(f"var/cache/halo/snapshot-{lane}-*"))
                server.run(f'halo replay {STORE} --compare "$file"', file=newest)
            replay = json.loads(server.run(f"halo replay {STORE} --output json"))
            replays.append({item["name"]: item for item in replay["projections"]})
        self.assertGreater(replays[1]["lineage"]["position"], 0)
        for name, old in replays[0].items():
            new = replays[1][name]
            self.assertEqual(new["digest"], old["digest"], name)
            if new["fold_version"] == old["fold_version"]:
                self.assertEqual(new["state_digest"], old["state_digest"], name)
