"""The runbook's tasks that replace the database under a running replica."""

import concurrent.futures
import contextlib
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


class DatabaseTest(unittest.TestCase):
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

    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        self.machine = Folder(cleanup, [built() / "halo", built() / "halo-server"])
        self.machine.configure()
        self.machine.add_cluster("first")
        self.postgres = Postgres(cleanup, self.machine)
        move_to_postgres(self.machine)

    def try_to_add(self, name):
        cluster = {"kind": "Cluster", "name": name, "spec": {}}
        return self.machine.request(CLUSTERS, cluster)[0] in (201, 409)

    def add(self, name):
        until(lambda: self.try_to_add(name), "a write succeeds")

    def restart_postgres(self):
        self.postgres.stop(PRIMARY)
        self.postgres.start(PRIMARY)

    def assert_nothing_was_lost(self, names):
        self.add("last")
        stored = {item["name"] for item in self.machine.call(CLUSTERS + "?size=100")["items"]}
        self.assertLessEqual({"first", "last", *names}, stored)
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

        def write():
            numbers = itertools.takewhile(lambda _: not done.is_set(), range(90))
            return [f"load-{n}" for n in numbers if self.try_to_add(f"load-{n}")]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            written = pool.submit(write)
            self.machine.run(cut_over + switch, target=TARGET)
            done.set()
        postgres.stop(PRIMARY)
        self.assert_nothing_was_lost(["streamed", *written.result()])
