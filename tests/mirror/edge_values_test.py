"""Values at the edge of what Postgres or Halo can hold, in imports, exports and the mirror."""

import base64
import hashlib
import json

from mirror_test import API, SCHEMA, TABLES, MirrorCase
from mirrored import HALO, SERVER, Database, Server, programs, run, scratch, until

NUL, REPLACED = "a\0b \\u0000", "a\ufffdb \\u0000"
TIME, FUTURE = "2026-10-20T07:00:00Z", "2100-01-01T00:00:00Z"
TOKEN = "halo_sat_" + "a" * 80


def with_nul(names, **more):
    return dict.fromkeys(names.split(), NUL) | more


def encoded(record):
    return base64.b64encode(json.dumps(record).encode()).decode()


APPROVAL = with_nul("by ticket", key="rollout/1", groups=[NUL], at=TIME)
HALOS_WITH_NUL = {
    "killswitch.jsonl": [with_nul("by reason", experiment=name, killed=True, at=TIME)
                         for name in (NUL, "freeze:incident")],
    "devices.jsonl": [with_nul("id userID", hash="a" * 64, groups=[NUL], expiresAt=FUTURE)],
    "reports.jsonl": [with_nul("hostname user ring lastError", drift=[NUL], lastSeen=TIME)],
    "requests.jsonl": [with_nul("id user kind item justification note ticket", status="pending",
                                createdAt=TIME, approvals=[APPROVAL])],
    "scim.jsonl": [{"user": with_nul("id userName displayName externalId", active=True)}],
    "session-revocations.jsonl": [with_nul("user", at=1)],
    "credential-revocations.jsonl": [with_nul("Key", Kind="jti", Epoch=1, Expires=FUTURE,
                                              Record=encoded(with_nul("by reason")))],
    "service-tokens.jsonl": [{
        "ID": "a" * 16, "Hash": base64.b64encode(hashlib.sha256(TOKEN.encode()).digest()).decode(),
        "Expires": FUTURE, "Record": encoded(with_nul("name owner", role="admin"))}],
    "budgets.json": [{"version": 1, "counters": {NUL: {NUL: {"4000000000": {"tokens": 1}}}}}],
}


class EdgeValuesTest(MirrorCase):
    def import_halos(self, files):
        """Returns the flag that names the new store."""
        source, store = scratch(self.cleanup), f"--data-dir={scratch(self.cleanup)}/data"
        for name, lines in files.items():
            (source / name).write_text("".join(json.dumps(line) + "\n" for line in lines))
        run(SERVER, "import", f"--from-data-dir={source}", store)
        return store

    def test_nul_survives_each_store_and_the_files_of_halos(self):
        database = f"--database-url-file={Database(self.cleanup, self.postgres).file}"
        first = self.import_halos(HALOS_WITH_NUL)
        run(SERVER, "migrate", "--new-store", database)
        run(SERVER, "import", first.replace("--", "--from-", 1), database)
        folder = scratch(self.cleanup)
        run(SERVER, "export", database, f"--to-data-dir={folder}/halo")
        store = f"--data-dir={folder}/halo"
        run(SERVER, "export", store, f"--to-data-dir={folder}/halos", "--format=jsonl")
        for name, lines in HALOS_WITH_NUL.items():
            self.assertEqual((folder / "halos" / name).read_text().count(json.dumps(NUL)),
                             json.dumps(lines).count(json.dumps(NUL)), name)
        run(HALO, "recover", "confirm", store, "--reason=a test", "--yes")
        server = self.serve(store)
        self.settle(server)
        self.assertEqual(server.call("GET", "/api/v1/freeze")["incident"]["reason"], NUL)
        for table, column in dict(kills="name", devices="id", requests="review->>'ticket'").items():
            self.assertEqual(self.mirror.column(column, table), [REPLACED])

    def test_nul_is_replaced_in_the_tables_of_hyperfleet(self):
        config = scratch(self.cleanup) / "config.yaml"
        config.write_text(json.dumps({
            "server": {"tenant": {"enabled": True, "system_header": "X-System", "dimensions": [
                {"header": "X-Org", "key": NUL, "required": True}]}},
            "entities": [{"kind": "Job", "plural": "jobs", "required_adapters": ["dns"],
                          "conditions": [{"type": name, "when": {"expression": "true"}, "output": {
                              "status": {"expression": "true"},
                              "reason": {"expression": json.dumps(text)},
                              "message": {"expression": json.dumps(text)}}}
                              for name, text in (("Odd", NUL), ("Empty", ""), ("Lone", "\0"))]}]}))
        server = Server(self.cleanup, self.import_halos(HALOS_WITH_NUL), f"--config={config}",
                        "--trusted-proxy-cidrs=127.0.0.1",
                        f"--mirror-url-file={self.mirror.file}")
        caller = {"Authorization": f"Bearer {TOKEN}", "X-Org": "one"}
        job = server.call("POST", f"{API}/jobs", {"kind": "Job", "name": "j", "spec": {}}, caller)
        server.call("DELETE", job["href"], headers=caller)
        server.kill("last")
        until(lambda: self.mirror.has_kill("last"), "the mirror has caught up")
        server.stop()
        report = run(SERVER, "export", server.store, f"--config={config}",
                     f"--to-hyperfleet-url-file={self.exported.file}")
        self.assertIn("1 rows of resource_conditions have U+FFFD", report)
        self.assertIn(REPLACED, self.exported.sql("select deleted_by from resources"))
        self.assertEqual(self.exported.sql("select reason, message from resource_conditions "
                                           "where type = 'Odd'"), f"{REPLACED}|{REPLACED}")
        for table in TABLES:
            self.assertEqual(self.mirror.rows(f"halo_mirror.{table}"), self.exported.rows(table))

    def test_the_year_zero_is_mirrored_as_the_year_one(self):
        zero = "0000-06-01T00:00:00Z"
        self.settle(self.serve(self.import_halos({
            "killswitch.jsonl": [{"experiment": "a", "killed": True, "at": zero},
                                 {"experiment": "b", "killed": True, "at": "0002-06-01T00:00:00Z"}],
            "devices.jsonl": [{"id": "d", "hash": "a" * 64, "userID": "u", "createdAt": zero,
                               "expiresAt": zero, "lastSeen": zero}],
            "requests.jsonl": [{"id": "r", "user": "u", "kind": "model", "item": "m",
                                "status": "denied", "createdAt": zero, "decidedAt": zero}]})))
        self.assertEqual(self.mirror.column("killed_time::date", "kills"),
                         ["0001-01-01", "0002-06-01"])
        self.assertEqual(self.mirror.column("decided_time::date", "requests"), ["0001-01-01"])

    def test_an_imported_generation_has_room_to_rise(self):
        source = Database(self.cleanup, self.postgres)
        source.sql(SCHEMA + "insert into resources (id, kind, name, created_by, updated_by, spec, "
                   f"generation) values ('c', 'Channel', 'c', 'a', 'a', '{{}}', {2**30})")
        store = f"--data-dir={scratch(self.cleanup)}/data"
        command = SERVER, "import", f"--from-hyperfleet-url-file={source.file}", store
        # The import refuses a source that has another session.
        source.sql("\\connect postgres")
        with self.assertRaisesRegex(AssertionError, f"resource c: generation is {2**30}"):
            run(*command)
        run(programs() / "psql", source.url, "-Xc", "update resources set generation = 2^30 - 1")
        run(*command)
        changed = self.serve(store).call("PATCH", f"{API}/channels/c", {"spec": {"n": 1}})
        self.assertEqual(changed["generation"], 2**30)
