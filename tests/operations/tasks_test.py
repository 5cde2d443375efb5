"""The runbook's tasks on a data directory and on Postgres."""

import contextlib
import re
import shutil
import unittest

import runbook
from machine import CLUSTERS, Folder, until
from postgres import PRIMARY, STANDBY, Postgres, move_to_postgres
from runbook import ROOT, blocks

LIST = "/api/v1/gateway/killswitch"


class TasksTest(unittest.TestCase):
    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.machine = Folder(self.cleanup)
        self.machine.configure()
        self.backups = self.machine.root / "var/backups/halo"

    def test_check_fails_on_a_server_that_is_not_there(self):
        [check] = blocks("Check a server")
        self.machine.run(check)
        self.machine.run("systemctl stop halo")
        with self.assertRaisesRegex(AssertionError, "exited with 1:"):
            self.machine.run("ready() { true; }\n" + check)

    def test_keys_sign_the_kill_list_and_the_audit(self):
        machine = self.machine
        machine.add_cluster("audited")
        make, name = blocks("Make the keys")
        machine.run(make)
        machine.run(name)
        token = (machine.etc / "gateway-token").read_text().strip()
        self.assertIn("signature", machine.call(LIST, header=f"Authorization: Bearer {token}"))
        until(lambda: "audit.checkpoint" in machine.request("/api/v1/audit")[1], "a head is signed")
        self.assertEqual(machine.run('stat -c%a "$etc"/{kill.pem,halo.env}'), "640\n640\n")

    def test_data_directory_is_restored_in_place_and_on_a_new_machine(self):
        machine = self.machine
        machine.add_cluster("before")
        [back_up] = blocks("Back up a data directory")
        machine.run(back_up)
        [backup] = self.backups.iterdir()
        machine.add_cluster("after")
        stop, restore, start = blocks("Restore a data directory")
        with self.assertRaisesRegex(AssertionError, "is in use by another process"):
            machine.run(restore, backup=backup)
        replacement = Folder(self.cleanup)
        replacement.configure()
        [ask] = blocks("Ask for the state")
        self.assertIn("the store is whole, and the database vouches", machine.run(ask))
        ask = "unset HALO_SERVER\n" + ask  # The doctor would miss the stopped server.
        for target in (machine, replacement):
            target.run(stop)
            target.run(restore, backup=backup)
            if target is replacement:
                self.assertIn("nobody vouches", target.run(ask))
                _, on_the_store = blocks("Confirm a restore")
                self.assertIn("confirmed", target.run(on_the_store))
                self.assertNotIn("confirmed the restore", target.run(on_the_store))
                self.assertIn("a person vouches for it", target.run(ask))
            target.run(start)
            self.assertEqual(target.clusters(), {"before"})
            target.add_cluster("again")
        self.assertIn("after", machine.run(
            'halo journal cat --stream resources --data-dir "$backups"/replaced-*'))
        self.check_loss("var/lib/halo/snapshots", '--data-dir "$backups"/replaced-*')

    def check_loss(self, cache, old_store):
        """Each stream counts once, a restart ends the alert, and the loss stays open."""
        machine = self.machine
        streams = re.findall(r'history changed.*?stream\W+([\w-]+)',
                             (machine.root / "run/halo-service/log").read_text())
        self.assertLessEqual({"resources", "audit"}, set(streams))
        self.assertIn(f"\nhalo_history_changes_total {len(set(streams))}\n",
                      machine.call("/metrics"))
        machine.configure()
        self.assertIn("\nhalo_history_changes_total 0\n", machine.call("/metrics"))
        self.assertIn("\nhalo_recovery_open_losses 1\n", machine.call("/metrics"))
        self.assertEqual(list((machine.root / cache).glob("lost-snapshot-*")), [])
        machine.run(f"halo journal verify {old_store}")

    def test_life_on_postgres(self):
        # One test, because making a cluster and its standby takes most of the time.
        self.machine.add_cluster("imported")
        self.postgres = Postgres(self.cleanup, self.machine)
        move_to_postgres(self.machine)
        self.assertEqual(self.machine.clusters(), {"imported"})
        self.assertEqual(self.machine.run('stat -c%a "$etc"/{owner,database}-url'), "600\n640\n")
        self.add_replica()
        self.restore()
        self.change_passwords()
        self.fail_over()

    def add_replica(self):
        with contextlib.ExitStack() as cleanup:
            replica = Folder(cleanup)
            for name in ("admin-tokens", "database-url"):
                shutil.copy(self.machine.etc / name, replica.etc)
            replica.run(blocks("Move to Postgres")[-1])
            self.assertEqual(replica.clusters(), {"imported"})

    def restore(self):
        machine = self.machine
        machine.add_cluster("dumped")
        [back_up] = blocks("Back up Postgres")
        machine.run(back_up)
        [backup] = self.backups.iterdir()
        machine.add_cluster("undone")
        stop, restore, start = blocks("Restore Postgres")
        for block in (stop, restore, start):
            machine.run(block, backup=backup)
        self.assertEqual(machine.clusters(), {"imported", "dumped"})
        replaced = self.postgres.sql(
            PRIMARY, "select datname from pg_database where datname like 'halo_replaced_%'")
        machine.run('sed "s|/halo?|/$name?|" "$etc/owner-url" | put replaced-url', name=replaced)
        self.check_loss("var/cache/halo", '--database-url-file "$etc/replaced-url"')

    def change_passwords(self):
        machine = self.machine
        log_in = 'psql -wAt "$url" -c "select 1" 2>&1 || true'
        files = [machine.etc / "database-url", machine.etc / "owner-url"]
        old = [file.read_text().strip() for file in files]
        servers, owners, end_sessions = blocks("Database passwords")
        machine.run(servers)
        machine.run(owners)
        self.assertIn(" t\n", machine.run(end_sessions))
        for url, file in zip(old, files):
            self.assertIn("password authentication failed", machine.run(log_in, url=url))
            self.assertEqual(machine.run(log_in, url=file.read_text().strip()), "1\n")
        self.add_cluster_soon("rotated")

    def add_cluster_soon(self, name):
        """A write that meets a dead connection gets 503, and its retry may find it done."""
        cluster = {"kind": "Cluster", "name": name, "spec": {}}
        until(lambda: self.machine.request(CLUSTERS, cluster)[0] in (201, 409), "a write succeeds")

    def fail_over(self):
        """The standby lags, so the runbook has a loss to find."""
        machine, postgres = self.machine, self.postgres
        postgres.copy_to_standby()
        postgres.start(STANDBY)
        machine.add_cluster("replicated")
        position = postgres.sql(PRIMARY, "select pg_current_wal_lsn()")
        until(lambda: postgres.sql(STANDBY, f"select pg_last_wal_replay_lsn() >= '{position}'")
              == "t", "the standby has caught up")
        postgres.crash(STANDBY)
        machine.add_cluster("lost")
        is_down, promote, count = blocks("Fail over Postgres")
        self.assertEqual(machine.run(count), "halo_history_changes_total 0\n")
        with self.assertRaisesRegex(AssertionError, "exited with 1:"):
            machine.run(is_down)
        postgres.crash(PRIMARY)
        postgres.start(STANDBY)
        machine.run(is_down)
        machine.run(promote)
        self.assertRegex(machine.run(count), r"^halo_history_changes_total [1-9]")
        self.add_cluster_soon("promoted")
        self.assertEqual(machine.clusters(),
                         {"imported", "dumped", "rotated", "replicated", "promoted"})


class PageTest(unittest.TestCase):
    def test_the_trial_restore_keeps_the_kill_and_brings_the_cluster_back(self):
        machine = Folder(self.enterContext(contextlib.ExitStack()))
        steps = "".join(blocks("Try a restore")).replace(":8100", f":{machine.port}")
        output = machine.run(
            'cd "$folder"; unset HALO_TOKEN; export HOME=$folder HALO_SHUTDOWN_DELAY=0\n'
            "trap 'jobs -p | xargs -r kill' EXIT\n" + steps.replace(" &\n", " &\nready\n"),
            folder=machine.root)
        self.assertRegex(output, r"(?s)new-checkout +operator.*Cluster/second.*applied 1; 0 still")

    def test_the_first_examples_print_what_the_pages_show(self):
        machine = Folder(self.enterContext(contextlib.ExitStack()))
        machine.configure()
        machine.add_cluster("audited")
        [diagnose], [ask] = blocks("Begin with two commands"), blocks("Ask a server")
        self.assertRegex(machine.run(diagnose), r'(?s)^{"status":"ok".*\nok +server +\S+ is ready')
        self.assertRegex(machine.run(ask), r'^{"status":"ok".*\nhalo_ready 1\n$')
        [measure] = blocks("See the present use")
        self.assertRegex(machine.run(measure),
                         r"(?s)^process_resident_memory_bytes \d.* disk .* streams +audit has")
        set_ages, look = blocks("Remove old objects")
        machine.run(set_ages + look)

    def test_each_section_with_commands_has_a_test(self):
        sources = "".join(file.read_text() for file in [
            *ROOT.glob("tests/operations/*.py"), ROOT / "tests/deploy/runbook_test.py",
            ROOT / "tests/deploy/database_test.py", ROOT / "tests/deploy/chart_restore_test.py"])
        self.assertEqual({heading for text in runbook.PAGES.values()
                          for heading in runbook.sections(text) if blocks(heading, text)},
                         set(re.findall(r'blocks\("(.+?)"\)', sources)))
