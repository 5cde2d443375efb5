"""The runbook's tasks that restore, replace or clone the database."""

import concurrent.futures
import contextlib
import gzip
import itertools
import shutil
import sys
import threading
import unittest

from builds import ROOT, run
from chart_tools import programs as built

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder, scratch, until  # noqa: E402
from postgres import PRIMARY, TARGET, Postgres, move_to_postgres, programs  # noqa: E402
from runbook import blocks  # noqa: E402


class DatabaseCase(unittest.TestCase):
    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.machine, self.postgres = self.install("first")
        self.store_id = self.machine.run("halo store id")
        self.state = self.machine.root / "state"

    def install(self, cluster):
        machine = Folder(self.cleanup, [built() / "halo", built() / "halo-server"])
        machine.configure()
        machine.add_cluster(cluster)
        machine.run('id=$(halo store id) && setting HALO_EXPECT_STORE "$id"')
        postgres = Postgres(self.cleanup, machine)
        move_to_postgres(machine)
        return machine, postgres

    def lose_replica_and_cache(self):
        self.machine.run('systemctl kill --signal=KILL halo; rm -r "$cache"')

    def try_to_add(self, name):
        cluster = {"kind": "Cluster", "name": name, "spec": {}}
        return self.machine.request(CLUSTERS, cluster)[0] in (201, 409)

    def add(self, name):
        until(lambda: self.try_to_add(name), "a write succeeds")


class RestoreTest(DatabaseCase):
    def setUp(self):
        super().setUp()
        [back_up] = blocks("Back up Postgres")
        self.backup = self.machine.run(back_up + 'ls "$backups"/*').strip()
        self.add("later")
        self.machine.run("halo kill harmful --kind experiment --reason errors")

    def restore(self):
        self.machine.run(blocks("Restore Postgres")[1], backup=self.backup)

    def await_refusal(self, accepted):
        [ask] = blocks("A replica refuses its store")
        until(lambda: f"--accept-store {accepted}" in self.machine.run(f"{ask.strip()} || true"),
              "the replica refuses the store")

    def accept(self, accepted):
        """Returns the list of lost writes."""
        self.await_refusal(accepted)
        start, dismiss, pin = blocks("Accept another store")
        listed = self.machine.run(start, id=accepted)
        self.machine.run(dismiss + pin, state=self.state)
        settings = (self.machine.etc / "halo.env").read_text()
        self.assertNotIn("ACCEPT", settings)
        self.assertNotIn(self.store_id, settings)
        self.assertIn(self.machine.run("halo store id"), settings)
        return listed

    def check_start_from_saved_state(self):
        start, remove = blocks("Start from a saved state")
        self.assertIn("harmful", self.machine.run(start + "halo kills", state=self.state))
        self.machine.run(remove + "systemctl restart halo && ready", state=self.state)
        self.assertIn("later", self.machine.run("halo recover"))
        self.assertEqual(self.machine.run("halo store id"), self.store_id)

    def test_the_old_database_gives_the_denials_if_no_replica_survives(self):
        self.lose_replica_and_cache()
        _, of_database = blocks("Save the state")
        self.machine.run(of_database, state=self.state)
        self.restore()
        self.check_start_from_saved_state()

    def test_a_replica_on_an_empty_database_still_saves_its_denials(self):
        self.machine.run('dropdb --force halo; createdb --owner halo_owner halo; halo-server '
                         'migrate --new-store --database-url-file "$etc/owner-url" '
                         '--grant-to halo_app')
        self.await_refusal("none")
        self.machine.run(blocks("Save the state")[0], state=self.state)
        self.lose_replica_and_cache()
        self.restore()
        self.check_start_from_saved_state()

    def test_the_backup_alone_serves_and_shows_where_it_ends(self):
        self.lose_replica_and_cache()
        self.restore()
        [start] = blocks("Restore with no surviving replica or disk")
        self.assertEqual(self.machine.run(start).count("resource.create"), 1)
        self.assertEqual(self.machine.request("/api/v1/killswitch")[0], 503)
        self.machine.run(blocks("Confirm a restore")[0])
        self.assertNotIn("harmful", self.machine.run("halo kills"))

    def test_a_clone_gets_stagings_id_and_production_cannot_be_detached(self):
        staging, _ = self.install("of-staging")
        own = staging.run("halo store id").strip()
        [refresh] = blocks("Clone the store for staging")
        for _ in range(2):
            staging.run("halo kill trial --kind experiment --reason errors")
            staging.run(refresh, backup=self.backup, id=own)
            until(lambda: "trial" not in staging.run("halo kills || echo trial"), "it serves")
            self.assertEqual(staging.clusters(), {"first"})
            self.assertEqual(staging.run("halo store id").strip(), own)
            self.assertFalse(staging.call("/api/v1/recovery")["open"])
        with self.assertRaisesRegex(AssertionError, "is running on this database"):
            self.machine.run(refresh.splitlines()[-1], id=own)
        self.assertEqual(self.machine.run("halo store id"), self.store_id)

    def test_an_accepted_store_gets_nothing_of_the_former_one(self):
        self.machine.run("systemctl stop halo")
        self.restore()
        accepted = self.machine.run('halo store detach --database-url-file "$etc/database-url" -y\n'
                                    "systemctl start halo").split()[-1]
        self.assertIn("harmful", self.accept(accepted))
        self.assertNotIn("harmful", self.machine.run("halo kills"))

    def test_a_pinned_replica_accepts_a_backup_from_before_the_upgrade(self):
        machine = self.machine
        self.lose_replica_and_cache()
        dump = machine.root / "old.sql"
        dump.write_bytes(gzip.decompress(
            (ROOT / "tests/released/ca59039/postgres.sql.gz").read_bytes()))
        machine.run('dropdb --force halo; createdb --owner halo_owner halo\n'
                    'psql -v ON_ERROR_STOP=1 "$(cat "$etc/owner-url")" <"$dump"\n'
                    'halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app\n'
                    'halo recover confirm --database-url-file "$etc/database-url" --reason r -y\n'
                    'systemctl start halo', dump=dump)
        self.accept("none")
        machine.run("echo '{kind: Topic, plural: topics}' | halo kinds apply -f - --reason r")
        self.assertIn("Topic", machine.run("halo kinds"))


class DatabaseTest(DatabaseCase):
    @classmethod
    def setUpClass(cls):
        # The user postgres cannot read the cache of tools.
        if not shutil.which("micromamba"):
            raise unittest.SkipTest("micromamba is missing; it installs Postgres 18")
        folder = scratch(cls.enterClassContext(contextlib.ExitStack()))
        folder.chmod(0o755)
        run("micromamba", "create", "--yes", "--prefix", folder / "18", "--override-channels",
            "--channel", "conda-forge", "postgresql=18")
        cls.newer = folder / "18/bin"

    def restart_postgres(self):
        self.postgres.stop(PRIMARY)
        self.postgres.start(PRIMARY)

    def assert_nothing_was_lost(self, names):
        self.add("last")
        stored = {item["name"] for item in self.machine.call(CLUSTERS + "?size=100")["items"]}
        self.assertLessEqual({"first", "last", *names}, stored)
        self.assertEqual(self.machine.run("halo store id"), self.store_id)
        self.assertIn("\nhalo_history_changes_total 0\n", self.machine.call("/metrics"))

    def test_two_recoveries_to_a_point_in_time_keep_a_later_kill(self):
        machine, postgres = self.machine, self.postgres
        archive = postgres.folder / "archive"
        enable, back_up = blocks("Archive the WAL")
        postgres.shell(enable, archive=archive)
        self.restart_postgres()
        postgres.shell(back_up, archive=archive)
        [base] = archive.glob("base-*")
        points = []
        for name in ("second", "third"):
            self.add(name)
            points.append((postgres.sql(PRIMARY, "select now()"), machine.clusters()))
        self.add("mistake")
        machine.call("/api/v1/experiments/harmful/kill", {"reason": "errors"})

        restore, finish, check = blocks("Recover Postgres to a point in time")
        with self.assertRaises(AssertionError):
            postgres.shell(restore, archive=archive, base=base, time=points[0][0])
        self.assertEqual(list(postgres.folder.glob("*.replaced-*")), [])
        for time, clusters in points:
            postgres.stop(PRIMARY)
            machine.run(blocks("Save the state")[0], state=machine.root / time)
            postgres.shell(restore, archive=archive, base=base, time=time)
            postgres.start(PRIMARY)
            postgres.shell(finish)
            machine.run(check)
            self.assertEqual(machine.clusters(), clusters)
            self.assertIn("harmful", machine.run("halo kills"))
        until(lambda: "mistake" in machine.run("halo recover"), "the lost write is listed")

    def test_major_upgrade_loses_nothing(self):
        postgres, data = self.postgres, self.postgres.folder / PRIMARY
        upgrade, check = blocks("Upgrade Postgres to a new major version")
        postgres.stop(PRIMARY)
        postgres.shell(upgrade, old_bin=programs(), new_bin=self.newer, new_data="upgraded")
        data.rename(postgres.folder / "old")
        (postgres.folder / "upgraded").rename(data)
        postgres.start(PRIMARY, self.newer)
        self.machine.run(check)
        self.assert_nothing_was_lost([])

    def test_logical_move_keeps_every_acknowledged_write(self):
        postgres, done = self.postgres, threading.Event()
        postgres.sql(PRIMARY, "alter system set wal_level = logical")
        self.restart_postgres()
        postgres.create(TARGET, self.newer)
        postgres.start(TARGET, self.newer)
        source = f"host={PRIMARY} port={postgres.port} user=postgres dbname=halo"
        copy, cut_over, switch = blocks("Move by logical replication")
        self.machine.run(copy, target=TARGET, source=source)
        self.add("streamed")
        with self.assertRaisesRegex(AssertionError, "standby|subscri"):
            self.machine.run('halo store detach --yes --database-url-file '
                             '<(sed "s|@[^/]*/|@$target:$PGPORT/|" "$etc/database-url")',
                             target=TARGET)

        def write():
            numbers = itertools.takewhile(lambda _: not done.is_set(), range(90))
            return [f"load-{n}" for n in numbers if self.try_to_add(f"load-{n}")]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            written = pool.submit(write)
            self.machine.run(cut_over + switch, target=TARGET)
            done.set()
        postgres.stop(PRIMARY)
        self.assert_nothing_was_lost(["streamed", *written.result()])
