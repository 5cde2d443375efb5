"""The mirror masks secrets (docs/reference/secrets.md)."""

import json

import mirror_test
from mirror_test import API, AS_HALO, TABLES
from mirrored import HALO, run, until

PASSWORD = {"type": "string", "format": "password"}


class MirroredSecretsTest(mirror_test.MirrorCase):
    def define(self, server, **properties):
        server.call("PUT", "/api/v1/kinds/Vault", {
            "kind": "Vault", "plural": "vaults", "required_adapters": ["lock"],
            "schema": {"properties": properties}})

    def report(self, server, href, text):
        server.call("PUT", href + "/statuses", {
            "adapter": "lock", "observed_generation": server.call("GET", href)["generation"],
            "data": {"run": text, "token": "hush-own"}, "metadata": {"job_name": text},
            "conditions": [{"type": name, "status": "False", "reason": text, "message": text}
                           for name in ("Available", "Applied", "Health")]})

    def content(self, server):
        self.settle(server)
        return "".join(row for table in TABLES for row in self.mirror.rows(f"halo_mirror.{table}"))

    def test_specs_labels_and_reports_are_masked(self):
        server = self.serve()
        self.define(server, pin=PASSWORD)
        href = server.call("POST", f"{API}/vaults", {
            "kind": "Vault", "name": "a", "labels": {"db-password": "hush-label", "tier": "gold"},
            "spec": {"pin": "hush-1", "url": "pg://ann:hush-url@db", "size": 2**63}})["href"]
        self.report(server, href, "mysql -phush-1 next-pin")
        self.assertNotIn("hush", self.content(server))
        self.assertEqual(json.loads(*self.mirror.column("spec", "resources where name = 'a'")),
                         {"pin": "***", "url": "pg://ann:***@db", "size": 2**63})
        self.assertEqual(self.mirror.column("value", "resource_labels"), ["***", "gold"])

        # The report stays as it is, and has both the earlier secret and the new one.
        server.call("PATCH", href, {"spec": {"pin": "next-pin"}})
        self.assertNotRegex(self.content(server), "hush|next-pin")
        self.assertEqual(self.mirror.column("data ->> 'run'", "adapter_statuses"),
                         ["mysql -p*** ***"])

    def test_rows_that_were_mirrored_in_clear_are_masked(self):
        server = self.serve()
        self.define(server, pin={})
        href = server.call("POST", f"{API}/vaults",
                           {"kind": "Vault", "name": "a", "spec": {"pin": "hush-1"}})["href"]
        self.report(server, href, "hush-1")
        self.assertIn("hush-1", self.content(server))
        self.assertEqual(server.metric("halo_mirror_refills_total"), 1)
        self.define(server, pin=PASSWORD)
        self.assertNotIn("hush", self.content(server))

        # Release 0.7.0 writes such rows, and takes all after the first blank for the store's id.
        [writer] = self.mirror.column("lease_token", "position")
        store_id = writer.partition(" ")[2]
        self.assertEqual(store_id, run(HALO, "store", "id", server.store).strip())
        self.mirror.sql(AS_HALO % f"""begin;
            update halo_mirror.position
              set lease_token = '7-0 {store_id}', checked_time = now() - interval '1h';
            update halo_mirror.resources set spec = '{{"pin": "hush-1"}}';
            update halo_mirror.resource_conditions set message = 'hush-1'; commit""")
        self.assertNotIn("hush", self.content(server))

        until(lambda: server.metric("halo_mirror_refills_total") == 3, "the refill is counted")
        server.stop()
        server = self.serve(server.store)
        self.settle(server)
        self.assertEqual(server.metric("halo_mirror_refills_total"), 0)
