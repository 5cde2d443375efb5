"""The SQL mirror (docs/fleet/sql-mirror.md)."""

import concurrent.futures
import contextlib
import datetime
import hashlib
import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import threading
import unittest
import uuid

from mirrored import (HALO, PRIMARY, ROOT, SERVER, STANDBY, TOKENS, Database, Folder, Postgres,
                      Server, add_portal, reserve_port, run, scratch, session, until, url_file)

API = "/api/hyperfleet/v1"
TABLES = ("resources", "resource_labels", "resource_conditions", "resource_references",
          "adapter_statuses")
ADAPTERS = ("validation", "dns", "pullsecret", "hypershift")
SCHEMA = (ROOT / "tests/control_plane/import/hyperfleet_schema.sql").read_text()
PAGE = (ROOT / "docs/fleet/sql-mirror.md").read_text()
TABLES_PAGE = (ROOT / "docs/reference/mirror.md").read_text()
KINDS = {"server": {"jwt": {"enabled": False}}, "extra_entities": [
    {"kind": "Link", "plural": "links",
     "references": [{"ref_type": "channel", "target_kind": "Channel"}]}]}
AS_HALO = "set halo_mirror.writer = on; %s; reset halo_mirror.writer"


class MirrorCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cleanup = cls.enterClassContext(contextlib.ExitStack())
        cls.machine = Folder(cleanup)
        cls.postgres = Postgres(cleanup, cls.machine)
        cls.exported = Database(cleanup, cls.postgres)
        cls.exported.sql(SCHEMA)
        cls.portal = add_portal(cls.machine, f"127.0.0.1:{reserve_port(cleanup)}")
        cls.config = cls.machine.etc / "kinds.yaml"
        cls.config.write_text(json.dumps(KINDS))

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.mirror = Database(self.cleanup, self.postgres)

    def serve(self, store="", *flags, mirror=None, ttl="2s", env=None):
        store = store or f"--data-dir={scratch(self.cleanup)}"
        if store.startswith("--database"):
            flags += ("--auto-migrate",)
        return Server(self.cleanup, store, f"--mirror-url-file={mirror or self.mirror.file}",
                      f"--config={self.config}", f"--lease-ttl={ttl}", *flags, env=env)

    def create(self, server, plural, name, **more):
        kind = {"clusters": "Cluster", "channels": "Channel", "links": "Link"}[plural]
        return server.call("POST", f"{API}/{plural}", {"kind": kind, "name": name,
                                                       "spec": {"n": 1}, **more})

    def populate(self, server, name, settles=True):
        """Makes, changes and removes rows of each of HyperFleet's tables."""
        spec = {"text": "é 😀 \\u0000 ' \" \n", "big": 2**63, "small": 1e-300, "none": None}
        kept = self.create(server, "clusters", name, spec=spec, labels={"env": "prod", "a": "b"})
        server.call("POST", kept["href"] + "/nodepools",
                    {"kind": "NodePool", "name": "pool", "spec": {}})
        server.report(kept["href"], [*ADAPTERS, "with/slash"])
        gone = self.create(server, "clusters", name + "-gone", labels={"env": "test"})
        server.report(gone["href"], ADAPTERS)
        channel = self.create(server, "channels", name)
        links = [self.create(server, "links", name + suffix, references={
            "channel": [{"id": channel["id"], "kind": "Channel"}]}) for suffix in ("-a", "-b")]
        if settles:
            self.settle(server)
        server.call("PATCH", kept["href"], {"labels": {"env": "prod", "c": "d"}})
        server.report(kept["href"], ["dns"], status="False")
        server.call("PATCH", links[0]["href"], {"references": {}})
        server.call("DELETE", gone["href"])
        server.report(gone["href"], ADAPTERS, "Finalized")

    def settle(self, server):
        """Waits until the mirror has all that was written so far."""
        mark = self.create(server, "channels", f"mark-{uuid.uuid4().hex}")["id"]
        errors = server.metric("halo_mirror_errors_total")

        def has_arrived():
            assert server.metric("halo_mirror_errors_total") < errors + 4, [
                line for line in server.log.read_text().splitlines() if "mirror" in line]
            return mark == self.mirror.attempt(
                f"select id from halo_mirror.resources where id = '{mark}'")
        until(has_arrived, "the mirror has caught up")

    def check(self, server):
        """Compares the mirror with an export, and its other tables with the API."""
        self.settle(server)
        store = server.copy(self.cleanup) if "--data-dir" in server.store else server.store
        self.exported.sql(f"truncate {', '.join(TABLES)}")
        run(SERVER, "export", store, f"--config={self.config}",
            f"--to-hyperfleet-url-file={self.exported.file}")
        for table in TABLES:
            self.assertEqual(self.mirror.rows(f"halo_mirror.{table}"), self.exported.rows(table))
        audit = server.call("GET", "/api/v1/audit")
        first = audit.get("first", 1)
        self.assertEqual(
            self.mirror.sql("select min(seq), count(*), (array_agg(hash order by seq desc))[1], "
                            "count(*) filter (where (seq - 1, prev) not in "
                            "(select seq, hash from halo_mirror.audit) and seq > "
                            f"{first}) from halo_mirror.audit"),
            f"{first}|{audit['total'] - first + 1}|{audit['head']}|0")
        self.assertEqual(self.mirror.column("name", "kills"), sorted(
            kill["experiment"] for kill in server.call("GET", "/api/v1/killswitch")["killed"]))
        self.assertEqual(self.mirror.column("id", "devices"),
                         sorted(one["id"] for one in server.call("GET", "/api/v1/devices")))

    def hold_back_by_an_hour(self):
        """Makes the position old, and every further update fail."""
        self.mirror.sql(AS_HALO % "update halo_mirror.position "
                        "set checked_time = now() - interval '1h'")
        self.mirror.sql("alter table halo_mirror.position "
                        "add constraint stuck check (false) not valid")

    def enroll(self, server, user):
        """Gives the user a device and a request, and returns both."""
        person = {"Cookie": f"halo_session={session(self.machine, user)}"}
        launch = server.call("POST", "/api/v1/launch/laptop", {}, person)
        config = server.call("POST", "/api/v1/enroll", {"token": launch["token"]},
                             {"Accept": "*/*"})
        [token] = re.findall(r"^deviceToken: \"?([^\s\"]+)", config, re.MULTILINE)
        [device] = [one for one in server.call("GET", "/api/v1/devices") if one["userID"] == user]
        request = server.call("POST", "/api/v1/requests", {
            "kind": "mcp-server", "item": "tickets", "justification": "for work"}, person)
        return device | {"token": token}, request


class MirrorTest(MirrorCase):
    def test_it_equals_the_export_and_answers_the_queries_of_the_page(self):
        server = self.serve(env=self.portal)
        self.populate(server, "prod")
        device, _ = self.enroll(server, "alice@example.com")
        revoked, denied = self.enroll(server, "bob@example.com")
        [experiment, *_] = server.call("GET", "/api/v1/experiments")
        [toggle, *_] = server.call("GET", "/api/v1/toggles")["toggles"]
        server.kill(experiment["name"])
        server.call("POST", f"/api/v1/toggles/{toggle['name']}/kill", {"reason": "stays"})
        self.settle(server)
        self.assertTrue(self.mirror.has_kill(experiment["name"]))
        server.call("POST", f"/api/v1/experiments/{experiment['name']}/unkill", {})
        server.call("POST", f"/api/v1/devices/{revoked['id']}/revoke")
        server.call("POST", f"/api/v1/requests/{denied['id']}/deny", {"note": "no"})
        server.request("GET", "/api/v1/fleet/ring",
                       headers={"Authorization": f"Bearer {device['token']}"})
        until(lambda: self.mirror.column("count(last_seen_time)", "devices") == ["1"],
              "the sighting has arrived")
        self.check(server)
        self.assertEqual(server.metric("halo_mirror_refills_total"), 1)
        self.assertEqual(self.mirror.column("name, killed_by, reason", "kills"),
                         [f"toggle:{toggle['name']}|operator|stays"])
        self.assertEqual(self.mirror.column("user_id, revoked, revoked_by", "devices"),
                         ["alice@example.com|f|", "bob@example.com|t|operator"])
        self.assertEqual(self.mirror.column("user_id, status, decided_by", "requests"),
                         ["alice@example.com|pending|", "bob@example.com|denied|operator"])

        names = self.mirror.sql("select tablename from pg_tables where schemaname = 'halo_mirror'")
        content = "".join(row for name in names.split()
                          for row in self.mirror.rows(f"halo_mirror.{name}"))
        for token in device["token"], revoked["token"], TOKENS["operator"]:
            self.assertNotIn(token, content)
            self.assertNotIn(hashlib.sha256(token.encode()).hexdigest(), content)
        for name in names.split():
            self.assertTrue(self.mirror.rows(f"halo_mirror.{name}"), name)
            self.assertIn(f"`{name}`", TABLES_PAGE)
            self.assertIn("read-only", self.mirror.attempt(
                f"insert into halo_mirror.{name} select * from halo_mirror.{name}"))
        for statement in "truncate %s", "delete from %s", "update %s set name = 'x'":
            self.assertIn("read-only", self.mirror.attempt(statement % "halo_mirror.resources"))

        grants, *queries = re.findall(r"^```sql\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
        self.mirror.sql(f"create role halo_mirror_owner; create role analyst; {grants}"
                        "set role analyst")
        answers = [r"^Cluster\|prod\|", r"^Cluster\|prod\|dns\|Because\|", r"^prod\|1\|1$",
                   r"^alice@example.com\|1\|.*\|1$", r"\|operator\|resource.create\|"]
        for query, answer in zip(queries, answers, strict=True):
            self.assertRegex(self.mirror.sql(query), re.compile(answer, re.MULTILINE))

    def test_text_with_nul_arrives(self):
        source, store = scratch(self.cleanup), f"--data-dir={scratch(self.cleanup)}/data"
        entry = json.dumps({"seq": 1, "time": "2026-10-20T07:00:00Z", "actor": "a\0b \\u0000",
                            "action": "x", "prev": "", "hash": ""}, separators=(",", ":"))
        digest = hashlib.sha256(entry.encode()).hexdigest()
        (source / "audit.jsonl").write_text(entry.replace('"hash":""', f'"hash":"{digest}"') + "\n")
        run(SERVER, "import", f"--from-data-dir={source}", store)
        server = self.serve(store)
        self.settle(server)
        self.assertEqual(self.mirror.column("actor", "audit where seq = 1"), ["a\ufffdb \\u0000"])

    def test_each_commit_shows_one_whole_transaction(self):
        server = self.serve(f"--database-url-file={self.mirror.file}")
        self.settle(server)
        self.mirror.sql("""
            create table seen (tx bigint primary key, is_whole boolean);
            create function look() returns trigger language plpgsql as $$ begin
              insert into public.seen select new.tx, max(tx) = new.tx and count(*) filter (where
                action = 'resource.create') = (select count(*) from halo_mirror.resources)
              from halo_mirror.audit on conflict do nothing;
              return null;
            end $$;
            create trigger look after update on halo_mirror.position
              for each row execute function look()""")
        numbers, is_over = itertools.count(), threading.Event()

        def write():
            while not is_over.is_set():
                self.create(server, "channels", f"channel-{next(numbers)}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(write) for _ in range(4)]
            try:
                until(lambda: int(self.mirror.sql("select count(*) from seen")) >= 15,
                      "the mirror has committed often")
            finally:
                is_over.set()
        for writer in writers:
            writer.result()
        self.assertEqual(self.mirror.sql("select tx from seen where not is_whole"), "")
        # These take several batches.
        for number in range(3):
            self.create(server, "channels", f"large-{number}", spec={"text": "x" * 600_000})
        self.mirror.sql("delete from halo_mirror.position")
        self.check(server)

    def test_it_follows_a_crash_and_a_failover_that_loses_writes(self):
        postgres = Postgres(self.cleanup, Folder(self.cleanup))
        store = "--database-url-file=" + str(url_file(
            self.cleanup, f"host={PRIMARY},{STANDBY} port={postgres.port} user=postgres"))
        first = self.serve(store)
        self.populate(first, "early")
        second = self.serve(store)
        self.create(first, "channels", "last-words")
        self.assertEqual((first.leads(), second.leads()), (True, False))
        first.crash()
        self.populate(second, "later")
        self.check(second)
        self.assertEqual(second.metric("halo_mirror_refills_total"), 0)

        postgres.copy_to_standby()
        self.populate(second, "lost")
        second.kill("canary")
        self.settle(second)
        postgres.crash(PRIMARY)
        postgres.start(STANDBY)
        postgres.sql(STANDBY, "select pg_promote()")
        until(lambda: second.request("GET", "/api/v1/recovery")[0] == 200
              and second.call("GET", "/api/v1/recovery")["open"]
              and second.request("GET", "/readyz")[0] == 200, "the replica has recovered")
        until(lambda: "lost" not in self.mirror.column("name", "resources"), "the loss shows")
        self.assertTrue(self.mirror.has_kill("canary"))
        second.store = "--database-url-file=" + str(url_file(
            self.cleanup, f"host={STANDBY} port={postgres.port} user=postgres"))
        self.check(second)

    def test_a_restore_refills_it_under_its_readers(self):
        server = self.serve()
        self.populate(server, "early")
        server.kill("kept")
        backup = server.copy(self.cleanup)
        self.populate(server, "lost")
        server.kill("lost")
        self.settle(server)
        server.crash()
        self.mirror.sql(AS_HALO % f"update halo_mirror.position set lease_token = '{2**64 - 1}'")
        self.mirror.sql("create view names as select name from halo_mirror.resources;"
                        "grant select on halo_mirror.resources to pg_monitor")
        reader = Database(self.cleanup, self.postgres, self.mirror.name)
        reader.sql("begin isolation level repeatable read; lock halo_mirror.resources "
                   "in access share mode")
        before = reader.rows("names")
        # The new history grows past the old position before the mirror sees it.
        alone = Server(self.cleanup, backup, f"--config={self.config}")
        for name in "other", "another":
            self.populate(alone, name, settles=False)
        alone.stop()
        server = self.serve(backup)
        until(lambda: self.mirror.column("lease_token", "position") != [str(2**64 - 1)],
              "the lower token has taken over")
        self.assertEqual(self.mirror.column("name", "kills"), ["kept"])
        self.check(server)
        self.assertEqual(reader.rows("names"), before)
        self.assertNotEqual(self.mirror.rows("names"), before)
        self.assertEqual(self.mirror.sql(
            "select has_table_privilege('pg_monitor', 'halo_mirror.resources', 'select')"), "t")

    def test_compaction_past_its_position_refills_it(self):
        server = self.serve()
        self.populate(server, "early")
        server.stop()
        alone = Server(self.cleanup, server.store, f"--config={self.config}")
        self.populate(alone, "unseen", settles=False)
        alone.stop()
        alone = Server(self.cleanup, server.store, f"--config={self.config}",
                       "--retention=resources=1h,statuses=1h", confirm_time(2),
                       env=clock_off_by("+2h"))
        until(lambda: alone.metric("halo_compacted_rows_total") > 0, "rows were compacted")
        alone.stop()
        server = self.serve(server.store)
        self.check(server)
        self.assertEqual(server.metric("halo_mirror_refills_total"), 1)

    def test_a_mirror_that_was_restored_or_emptied_is_mended(self):
        server = self.serve()
        self.populate(server, "early")
        self.settle(server)
        dump = scratch(self.cleanup) / "dump.sql"
        dump.write_text(self.postgres.run("pg_dump", self.mirror.url))
        self.populate(server, "later")
        self.settle(server)
        # The lock of Halo's transactions keeps these statements from deadlocking with them.
        lock = f"select pg_advisory_xact_lock({int.from_bytes(b'halomirr')})"
        for damage, refills in ((f"drop schema halo_mirror cascade;\n\\i {dump}\n", 1),
                                ("drop table halo_mirror.resource_labels", 2),
                                ("drop schema halo_mirror cascade", 3)):
            self.mirror.sql(f"begin; {lock}; {damage}; commit")
            self.check(server)
            self.assertEqual(server.metric("halo_mirror_refills_total"), refills)

    def test_erasure_and_retention_reach_it(self):
        server = self.serve(env=self.portal | clock_off_by("-40d"))
        old, request = self.enroll(server, "old@example.com")
        server.call("POST", f"/api/v1/devices/{old['id']}/revoke")
        server.call("POST", f"/api/v1/requests/{request['id']}/deny", {})
        self.check(server)
        self.assertEqual(self.mirror.column("user_id", "requests"), ["old@example.com"])
        server.stop()
        server = self.serve(server.store, env=self.portal)
        for user in "alice@example.com", "bob@example.com":
            self.enroll(server, user)
        self.settle(server)
        erasure = {"user": "alice@example.com", "reason": "ticket 4711"}
        asked = server.call("POST", "/api/v1/users/erase", erasure)
        server.call("POST", f"/api/v1/users/erase/{asked['id']}/confirm", erasure,
                    {"Authorization": f"Bearer {TOKENS['colleague']}"})
        self.settle(server)
        for table in "devices", "requests":
            self.assertEqual(self.mirror.column("user_id", table),
                             ["bob@example.com", "old@example.com"])
        server.stop()
        server = self.serve(server.store, "--retention-devices=1d", "--retention-requests=1d",
                            "--retention-audit=720h", "--retention-interval=100ms", confirm_time())
        until(lambda: server.metric('halo_retention_removed_total{kind="audit"}') > 0,
              "the audit is cut")
        for _ in "as it follows", "after a refill":
            self.check(server)
            for table in "devices", "requests":
                self.assertEqual(self.mirror.column("user_id", table), ["bob@example.com"])
            self.assertNotIn("old@", "".join(self.mirror.rows("halo_mirror.audit")))
            self.mirror.sql("delete from halo_mirror.position")

    def test_another_store_is_refused(self):
        server = self.serve()
        self.settle(server)
        server.stop()
        other = self.serve()
        other.kill("stranger")
        until(lambda: other.has_logged("belongs to another store")
              or self.mirror.has_kill("stranger"), "the other store has tried")
        self.assertFalse(self.mirror.has_kill("stranger"))
        self.mirror.sql("delete from halo_mirror.position")
        self.check(other)

    def check_refused_until_handed_over(self, store):
        copy = self.serve(store)
        copy.kill("of-the-copy")
        until(lambda: copy.has_logged("run `delete from halo_mirror.position`")
              or self.mirror.has_kill("of-the-copy"), "the copy has tried")
        self.assertFalse(self.mirror.has_kill("of-the-copy"))
        self.mirror.sql("delete from halo_mirror.position")
        self.settle(copy)

    def test_a_detached_copy_is_refused_by_a_mirror_of_an_older_release(self):
        as_before = AS_HALO % ("update halo_mirror.position "
                               "set lease_token = '7-0', checked_time = now() - interval '1h'")
        server = self.serve()
        self.settle(server)
        self.mirror.sql(as_before)
        self.settle(server)
        self.assertIn(run(HALO, "store", "id", server.store).strip(),
                      self.mirror.column("lease_token", "position")[0])
        server.stop()
        self.mirror.sql(as_before)
        copy = server.copy(self.cleanup)
        run(HALO, "store", "detach", copy, "--yes")
        self.check_refused_until_handed_over(copy)

    def test_a_copy_that_got_another_id_is_refused(self):
        server = self.serve()
        copy = server.copy(self.cleanup)
        until(lambda: server.metric("halo_mirror_refills_total") > 0, "it mirrors without an id")
        self.settle(server)
        server.stop()
        self.mirror.sql(AS_HALO % "update halo_mirror.position set checked_time = '2000-01-01'")
        self.check_refused_until_handed_over(copy)

    def test_a_copy_of_the_store_cannot_displace_a_live_writer(self):
        server = self.serve(ttl="15s")
        self.settle(server)
        # The numbers of leases count seconds, so the copy's is greater.
        copy = self.serve(server.copy(self.cleanup), ttl="15s", env=clock_off_by("+1h"))
        copy.kill("of-the-copy")
        until(lambda: copy.has_logged("another term of the lease still writes")
              or copy.metric("halo_mirror_refills_total") > 0
              or self.mirror.has_kill("of-the-copy"), "the copy has tried")
        self.assertTrue(copy.has_logged("another term of the lease still writes"))
        self.check(server)

    def test_a_copy_with_the_same_lease_number_does_not_write(self):
        # After a term in the future, both stores grant the next number.
        early = self.serve(env=clock_off_by("+1h"))
        self.settle(early)
        early.stop()
        backup = early.copy(self.cleanup)
        self.mirror.sql("delete from halo_mirror.position")
        server = self.serve(early.store, ttl="15s")
        self.settle(server)
        number = self.mirror.column("split_part(lease_token, '-', 1)", "position")
        copy = self.serve(backup, ttl="15s")
        until(lambda: copy.has_logged("another term of the lease still writes")
              or copy.metric("halo_mirror_refills_total") > 0, "the copy has tried")
        self.assertEqual(copy.metric("halo_mirror_refills_total"), 0)
        server.stop()
        self.mirror.sql("delete from halo_mirror.position")
        self.settle(copy)
        self.assertEqual(self.mirror.column("split_part(lease_token, '-', 1)", "position"), number)

    def test_a_new_term_inherits_the_lag(self):
        server = self.serve()
        self.settle(server)
        server.stop()
        self.hold_back_by_an_hour()
        server = self.serve(server.store)
        until(lambda: server.metric("halo_mirror_errors_total") > 0, "an update has failed")
        self.assertGreater(server.metric("halo_mirror_lag_seconds"), 3599)
        self.mirror.sql("alter table halo_mirror.position drop constraint stuck")
        until(lambda: server.metric("halo_mirror_lag_seconds") < 3599, "the lag falls")

    def test_a_hung_server_is_given_up(self):
        self.mirror.sql("""
            create function hang() returns event_trigger language plpgsql as
              $$ begin perform pg_sleep(600); end $$;
            create event trigger hang on ddl_command_start execute function hang()""")
        sleepers = ("from pg_stat_activity where wait_event = 'PgSleep' "
                    "and datname = current_database()")
        server = self.serve(ttl="1h")
        until(lambda: self.mirror.sql(f"select pid {sleepers}"), "the mirror hangs")
        hung, self.mirror = self.mirror, Database(self.cleanup, self.postgres)
        self.cleanup.callback(hung.sql, f"select pg_terminate_backend(pid) {sleepers}")
        hung.file.write_text(self.mirror.url)
        self.settle(server)

    def test_a_leader_that_has_lost_its_lease_writes_nothing(self):
        server = self.serve(f"--database-url-file={self.mirror.file}", ttl="1h")
        self.settle(server)
        self.mirror.sql("update halo_leases set token = token + 1 where name = 'mirror'")
        self.mirror.sql(AS_HALO % "update halo_mirror.position "
                        "set lease_token = 'successor', checked_time = now() - interval '1h'")
        server.kill("late")
        until(lambda: server.has_logged("has lost the mirror's lease")
              or self.mirror.has_kill("late"), "the old leader has tried")
        self.assertEqual(self.mirror.column("lease_token", "position"), ["successor"])

    def test_an_outage_delays_nothing_and_ends_by_itself(self):
        silent = self.cleanup.enter_context(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(60)
        file = url_file(self.cleanup, f"postgresql://u:hunter2@127.0.0.1:{silent.getsockname()[1]}")
        server = self.serve(mirror=file)
        with silent.accept()[0]:
            self.populate(server, "unseen", settles=False)
            server.call("GET", "/readyz")
        silent.close()
        until(lambda: server.metric("halo_mirror_errors_total") > 0, "the outage is counted")
        lag = server.metric("halo_mirror_lag_seconds")
        self.assertGreater(lag, 0)
        file.write_text(self.mirror.url)
        self.check(server)
        until(lambda: server.metric("halo_mirror_lag_seconds") < lag, "the lag falls")
        self.assertTrue(server.has_logged("mirror was not updated"))
        self.assertFalse(server.has_logged("hunter2"))

    def test_a_statement_that_hangs_delays_no_write_and_no_shutdown(self):
        server = self.serve("", "--health-shutdown-timeout=5s")
        self.settle(server)
        self.mirror.sql("""
            create function hang() returns trigger language plpgsql as
              $$ begin perform pg_sleep(600); return null; end $$;
            create trigger hang after update on halo_mirror.position execute function hang()""")
        until(lambda: self.mirror.sql("select count(*) from pg_stat_activity where wait_event = "
                                      "'PgSleep' and datname = current_database()") == "1",
              "the mirror hangs")
        server.kill("meanwhile")
        server.call("GET", "/readyz")
        server.stop()
        self.assertFalse(server.has_logged("shutdown cut short"))
        self.mirror.sql("select pg_terminate_backend(pid) from pg_stat_activity "
                        "where wait_event = 'PgSleep'")

    def test_it_works_through_a_pooler_as_the_owner_of_only_its_schema(self):
        self.mirror.sql("create role pooled login password 'hunter2';"
                        "create schema halo_mirror authorization pooled")
        folder, port = scratch(self.cleanup), reserve_port(self.cleanup)
        (folder / "users").write_text('"pooled" "hunter2"\n')
        (folder / "ini").write_text(
            f"[databases]\n* = host={PRIMARY} port={self.postgres.port}\n[pgbouncer]\n"
            f"listen_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
            f"pool_mode = transaction\nauth_type = trust\nauth_file = {folder}/users\n"
            "server_tls_sslmode = require\nserver_reset_query_always = 1\n")
        folder.chmod(0o755)
        program = shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")
        with (folder / "log").open("w") as log:
            pooler = self.cleanup.enter_context(subprocess.Popen(
                [*self.postgres.prefix, program, folder / "ini"], stderr=log))
        self.cleanup.callback(pooler.kill)
        until(lambda: "process up" in (folder / "log").read_text(), "the pooler listens")
        server = self.serve(mirror=url_file(
            self.cleanup, f"postgresql://pooled@127.0.0.1:{port}/{self.mirror.name}"))
        self.populate(server, "pooled")
        self.check(server)
        self.assertEqual(server.metric("halo_mirror_errors_total"), 0)

    def test_wrong_settings_are_refused_without_the_password(self):
        store = f"--data-dir={scratch(self.cleanup)}/data"
        # Halo does not know this spelling of the loopback address, so it demands TLS.
        host = f"127.1:{self.postgres.port}"
        for url, flag, why in ((f"postgresql://u:hunter2@{host}/d", store, "verify-full"),
                               (f"postgresql://u:hunter2%@{host}/d", store, "not a valid"),
                               (self.mirror.url, "--memory", "not --memory")):
            done = subprocess.run(
                [SERVER, "serve", flag, f"--mirror-url-file={url_file(self.cleanup, url)}",
                 "--listen=127.0.0.1:0"], capture_output=True, text=True, timeout=60)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, f"--mirror-url-file.*{why}")
            self.assertNotIn("hunter2", done.stderr)
        self.settle(self.serve(store, "--database-insecure-tls"))


def confirm_time(hours_ahead=0):
    then = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours_ahead)
    return f"--confirm-time={then:%Y-%m-%dT%H:%M:%SZ}"


def clock_off_by(offset):
    return {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME": offset,
            "FAKETIME_DONT_FAKE_MONOTONIC": "1", "ASAN_OPTIONS": "verify_asan_link_order=0"}
