"""The tools work on the directory and on the database of a program that uses the library."""

import contextlib
import json
import os
import shutil
import tarfile
import textwrap
import unittest

from manual.reader import ROOT, Reader, Step, page, steps
from stores import PROGRAMS, Database, Directory, StoreCase, lines, output

OWN_STREAMS = ["halo-audit", "halo-checkpoints", "halo-lineage", "halo-unique-indexes"]


def stream_names(store):
    listed = json.loads(output("halo", "journal", "streams", *store.flags, "-o", "json"))
    return [stream["name"] for stream in listed["streams"]]


def records(store, stream):
    return lines(output("halo", "journal", "cat", *store.flags, "--stream", stream))


class SoundStoreTest(StoreCase):
    def assert_sound(self, store):
        self.assertIn("journal verified", output("halo", "journal", "verify", *store.flags))
        report = output("halo", "doctor", *store.flags, "-o", "json")
        # The machine's free space and its SQLite are no facts of the store.
        self.assertEqual([finding for finding in json.loads(report)["findings"]
                          if finding["grade"] != "ok" and finding["area"] != "disk"
                          and "SQLite" not in finding["what"]], [])
        self.assertNotIn("server", report)

    def test_each_tool_reads_the_store_and_changes_nothing(self):
        for store in self.filled_stores():
            before = store.contents()
            self.assertEqual(stream_names(store), ["orders", "people", "mails", *OWN_STREAMS,
                                                   "halo-metadata"])
            self.assert_sound(store)
            self.assertIn("audit verified: 5 entries",
                          output("halo", "audit", "verify", *store.flags))
            self.assertEqual(output("halo", "store", "id", *store.flags).strip(),
                             records(store, "halo-lineage")[0]["record"]["store_id"])
            output("halo", "journal", "diff", *store.flags, "--compare", store.path)
            exported = store.path.with_suffix(".jsonl")
            output("halo", "journal", "export", *store.flags, "--stream", "orders",
                   "--file", exported)
            self.assertEqual(lines(exported.read_text())[0]["payload"], b"placed".hex())
            self.assertEqual(store.contents(), before)

    def test_cat_prints_text_as_text_and_decodes_the_librarys_streams(self):
        for store in self.filled_stores():
            self.assertNotIn("\x9b", output("halo", "journal", "cat", *store.flags))
            placed, paid, binary = records(store, "orders")
            self.assertEqual((placed["key"], placed["text"]), ("o-1", "placed"))
            self.assertEqual((paid["previous"], paid["text"]), (1, "paid\n\x9b"))
            self.assertEqual((binary["key_hex"], binary["hex"]), ("ff", "001b"))
            people = records(store, "people")
            self.assertEqual([row["text"] for row in people if row["key"] == "ann"], ["Ann Müller"])
            # Compaction may have appended its padding after the last removal.
            self.assertRegex(people[-1]["key"], "^(cy$|halo/padding/)")
            self.assertIs(people[-1]["removed"], True)
            self.assertEqual(records(store, "halo-audit")[0]["record"]["actor"], "clerk")
            job = records(store, "halo-checkpoints")[-1]
            self.assertEqual((job["key"], job["record"]),
                             ("mailer/orders", {"position": 3, "digest": binary["digest"]}))

    def test_the_tools_read_while_the_program_runs(self):
        for store in self.filled_stores():
            shop = self.start("shop", store.where)
            self.tell(shop, "show")
            tail = self.start("halo", "journal", "tail", *store.flags, "--stream", "orders",
                              "--from", "3", "--to", "4")
            self.assertEqual(json.loads(tail.stdout.readline())["position"], 3)
            self.tell(shop, "order " + b"late".hex())
            self.assertEqual(json.loads(tail.stdout.readline())["text"], "late")
            self.assertEqual(tail.wait(), 0)
            self.assert_sound(store)
            self.assert_fails("process" if isinstance(store, Directory) else "is running",
                              "halo", "store", "detach", *store.flags, "--yes")

    def test_diff_finds_where_two_stores_part(self):
        directory, database = self.filled_stores()
        self.assert_fails("stream orders at position 1", "halo", "journal", "diff",
                          *directory.flags, "--compare", database.path)

    def test_a_detached_store_has_a_new_id_and_the_same_state(self):
        for store in self.filled_stores():
            state = output("shop", store.where, text="show\n")
            former = output("halo", "store", "id", *store.flags)
            output("halo", "store", "detach", *store.flags, "--yes")
            self.assertNotEqual(output("halo", "store", "id", *store.flags), former)
            self.assertEqual(records(store, "halo-audit")[-1]["record"]["action"], "store.detach")
            self.assertEqual(stream_names(store), ["orders", "people", "mails", *OWN_STREAMS,
                                                   "halo-metadata"])
            self.assertEqual(output("shop", store.where, text="show\norder 00\n"), state + "done\n")
            self.assert_sound(store)
            self.assert_fails("but --expect-store is", "halo", "doctor", *store.flags,
                              "--expect-store", former)

    def test_a_restored_backup_opens_with_the_state_that_it_had(self):
        store, backup = Directory(self.folder / "data"), self.folder / "monday.db"
        output("shop", store.where, text="fill\n")
        state = output("shop", store.where, text="show\n")
        shop = self.start("shop", store.where)
        self.tell(shop, "show")
        output("halo", "backup", *store.flags, backup)
        self.tell(shop, "order 00")
        self.assert_fails("process", "halo", "restore-backup", *store.flags, backup)
        shop.communicate()
        self.assertNotEqual(output("shop", store.where, text="show\n"), state)
        self.assertNotIn("denials", output("halo", "restore-backup", *store.flags, backup))
        self.assertFalse((store.path / "snapshots").exists())
        self.assertEqual(output("shop", store.where, text="show\n"), state)
        output("halo", "recover", "confirm", "--reason", "a test", "--yes", *store.flags)
        self.assert_sound(store)

        other = Directory(self.folder / "other")
        output("ledger", other.where)
        store_id = output("halo", "store", "id", *store.flags).strip()
        self.assert_fails(f"--accept-store {store_id}", "halo", "restore-backup", *other.flags,
                          backup)
        output("halo", "restore-backup", "--data-dir", self.folder / "new", "--create", backup)
        self.assertEqual(output("shop", self.folder / "new", text="show\n"), state)

    def test_the_ledgers_first_stream_is_not_taken_for_the_audit(self):
        for store in self.empty_stores():
            output("ledger", store.where)
            self.assert_sound(store)
            self.assertIn("0 entries", output("halo", "audit", "verify", *store.flags))

    def released_stores(self, archive, directory, dump):
        with tarfile.open(ROOT / "tests/released" / archive) as files:
            files.extractall(self.folder)
        for path in (self.folder / directory).iterdir():
            os.chown(path, os.getuid(), os.getgid())
        database = Database(self.socket, self.folder / "url")
        database.sql((self.folder / dump).read_text())
        output("halo-server", "migrate", *database.flags)
        return Directory(self.folder / directory), database

    def test_the_stores_of_the_released_library_verify(self):
        for store in self.released_stores("cd6c28a/library.tar.gz", "library/files/data",
                                          "library/postgres/dump.sql"):
            before = store.contents()
            output("halo", "journal", "verify", *store.flags)
            output("halo", "audit", "verify", *store.flags)
            output("halo", "doctor", *store.flags)
            self.assertIn("00ff", [row.get("hex") for row in records(store, "owners")])
            self.assertEqual(store.contents(), before)

    def test_a_store_of_the_lower_interfaces_has_neither_audit_nor_id(self):
        for store in self.released_stores("ca59039/notes.tar.gz", "notes-data", "notes.sql"):
            self.assertEqual(stream_names(store), ["notes"])
            self.assertIn("text", records(store, "notes")[0])
            output("halo", "journal", "verify", *store.flags)
            output("halo", "doctor", *store.flags)
            self.assert_fails("has no audit log", "halo", "audit", "verify", *store.flags)
            self.assert_fails("has no id", "halo", "store", "id", *store.flags)
            self.assert_fails("has no id", "halo", "store", "detach", *store.flags, "--yes")


class WrongStoreTest(StoreCase):
    def test_each_tool_finds_a_damaged_row(self):
        for store in self.filled_stores():
            store.sql("update halo_journal set record = (select record from halo_journal where "
                      "stream_id = 101 and position = 1) where stream_id = 101 and position = 2")
            commands = [["journal", "verify"], ["journal", "cat"], ["journal", "tail", "--from=1"],
                        ["journal", "export", "--stream=orders", "--file", self.folder / "export"],
                        ["audit", "verify"], ["store", "detach", "--yes"], ["doctor"]]
            if isinstance(store, Directory):
                commands.append(["backup", self.folder / "backup.db"])
                self.assert_fails("is damaged", "halo", "restore-backup", "--create", "--data-dir",
                                  self.folder / "new", store.path / "halo.db")
            for command in commands:
                done = self.assert_fails("", "halo", *command, *store.flags)
                self.assertRegex(done.stdout + done.stderr, r"position 2\b|records orders:1-2")
            self.assert_fails("docs/library/running.md", "halo", "doctor", *store.flags)

    def test_tools_find_a_missing_row_above_and_below_the_floor(self):
        for name, row in ("above", "101 and position = 2"), ("below", "102 and position = 4"):
            for store in self.filled_stores(name):
                store.sql(f"delete from halo_journal where stream_id = {row}")
                self.assert_fails("position", "halo", "journal", "verify", *store.flags)
                # Only compaction's gaps may be passed.
                exported = ["export", "--stream=orders", "--file", self.folder / "export"]
                for command in [["cat"], ["cat", "--in-order"], exported] * (name == "above"):
                    self.assert_fails("stream orders position 2", "halo", "journal", *command,
                                      *store.flags)

    def test_verify_finds_wrong_rows_whose_checksums_are_right(self):
        sound = Directory(self.folder / "sound")
        output("shop", sound.where, text="fill\n")
        entry = json.dumps(records(sound, "halo-audit")[-1]["record"] | {"seq": 6},
                           separators=(",", ":"))
        for number, (*row, cause) in enumerate([
                ("orders", "o-1", 1, 4, "x", "previous is 1, but it must be 2"),
                ("people", "cy", 3, 8, "x", "previous is 3, but it must be 0"),
                ("orders", "o-1", 2, 8, "x", "both events and states"),
                ("halo-checkpoints", "job", 0, 8, "x", "no checkpoint"),
                ("halo-lineage", "", 0, 0, "x", "no lineage record"),
                ("halo-audit", "", 0, 0, entry, "audit entry 6: prev is not the hash")]):
            copy = shutil.copytree(sound.path, self.folder / str(number))
            output("shop", copy, *row)
            self.assert_fails(cause, "halo", "journal", "verify", "--data-dir", copy)

    def test_the_servers_commands_refuse_the_store_and_change_nothing(self):
        new = self.folder / "new"
        for store in self.filled_stores():
            before = store.contents()
            is_directory = isinstance(store, Directory)
            migrate = [] if is_directory else ["--auto-migrate"]
            commands = [
                ["halo", "replay"], ["halo", "recover", "save", new], ["halo", "audit", "prove", 1],
                ["halo", "journal", "trim", "--stream=people", "--older-than=1d", "--file", new],
                ["halo-server", "serve", *migrate], ["halo-server", "export", "--to-data-dir", new]]
            for command in commands:
                self.assert_fails("uses Halo's library", *command, *store.flags)
            self.assertEqual(store.contents(), before)
        self.assert_fails("uses Halo's library", "halo-server", "import", "--from-data-dir",
                          self.folder / "store-data", "--data-dir", new)
        self.assertFalse(new.exists())


class PageTest(unittest.TestCase):
    def follow(self, name):
        reader = Reader(self.enterContext(contextlib.ExitStack()), with_postgres=True)
        (reader.folder / "ledger").symlink_to(PROGRAMS["ledger"])
        for step in steps(page(name)):
            reader.follow(Step(*map(textwrap.dedent, step)))

    def test_the_commands_of_the_tools_page_work_as_they_stand(self):
        self.follow("reference/library-tools.md")

    def test_the_commands_of_the_running_page_work_as_they_stand(self):
        self.follow("library/running.md")
