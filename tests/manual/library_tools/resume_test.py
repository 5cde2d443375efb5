"""`halo journal cat`, `tail` and `export` never go on in another history than they have read."""

import json
import shutil
import subprocess

from stores import PROGRAMS, Database, Directory, StoreCase, lines, output, programs


def order(store, *texts):
    output("shop", store.where, text="".join(f"order {text.encode().hex()}\n" for text in texts))


def cat(store, *flags, stream="orders"):
    return ["halo", "journal", "cat", *store.flags, "--stream", stream, *flags]


def checkpoint(row):
    return f"{row['position']}-{row['digest']}"


class ResumeTest(StoreCase):
    def forks(self, name, *kept):
        """Yields stores with the orders a, lost and lost, and a function that restores a backup.

        The backup has the order a and those of `kept`. It replaces the records in one step.
        """
        directory, database = self.empty_stores(name)
        first, second = (Directory(self.folder / f"{name}-{i}") for i in (1, 2))
        order(first, "a")
        shutil.copytree(first.path, second.path)
        order(first, "lost", "lost")
        order(second, *kept)
        directory.path.symlink_to(first.path)
        (self.folder / "link").symlink_to(second.path)
        yield directory, lambda: (self.folder / "link").replace(directory.path)

        backup = Database(self.socket, self.folder / f"{name}_backup")
        order(database, "a")
        backup.sql("\n".join(database.contents()))
        order(database, "lost", "lost")
        order(backup, *kept)
        rows = output(programs() / "pg_dump", "--data-only", "-t", "halo_journal", backup.where)
        yield database, lambda: database.sql(f"begin; delete from halo_journal; {rows} commit;")

    def test_a_restore_ends_a_follower_and_refuses_its_checkpoint(self):
        for name, kept in ("shorter", "b"), ("as_long", "bc"), ("longer", "bcd"):
            for store, restore in self.forks(name, *kept):
                follower = self.cleanup.enter_context(subprocess.Popen(
                    [PROGRAMS["halo"], *cat(store, "--follow")[1:]], text=True,
                    stdout=subprocess.PIPE, stderr=subprocess.PIPE))
                self.cleanup.callback(follower.kill)
                rows = [json.loads(follower.stdout.readline()) for _ in range(3)]
                restore()
                printed, error = follower.communicate(timeout=20)
                self.assertEqual((follower.returncode, printed), (1, ""))
                self.assertIn("history changed", error)

                lost, file = ["--from", checkpoint(rows[2])], self.folder / "export"
                refused = self.assert_fails("history changed", *cat(store, *lost))
                self.assertEqual(refused.stdout, "")
                self.assert_fails("history changed", "halo", "journal", "export", *store.flags,
                                  "--stream=orders", "--file", file, *lost)
                self.assertFalse(file.exists())
                rest = lines(output(*cat(store, "--from", checkpoint(rows[0]))))
                self.assertEqual([row["text"] for row in rest], list(kept))

    def test_from_may_lie_just_after_the_end_but_not_beyond(self):
        for store in self.filled_stores():
            last = lines(output(*cat(store)))[-1]
            for start in 4, checkpoint(last), f"\ufeff{checkpoint(last)}\r", " 4\r":
                self.assertEqual(output(*cat(store, "--from", start)), "")
            self.assertEqual(len(lines(output(*cat(store, "--from=0")))), 3)
            for command in ["cat"], ["tail"], ["export", "--file", self.folder / "export"]:
                self.assert_fails("--from 5 lies beyond the end, which is at position 3", "halo",
                                  "journal", *command, *store.flags, "--stream=orders", "--from=5")
            # Without --stream, a position is accepted if any stream reaches it.
            everything = ["halo", "journal", "cat", *store.flags, "--from"]
            self.assertIn("people", {row["stream"] for row in lines(output(*everything, 5))})
            self.assert_fails("beyond the end", *everything, 50)
            self.assert_fails("needs --stream", *everything, checkpoint(last), code=2)
            for start in "", "3x", "-1", "3-", "9" * 20, checkpoint(last)[:-1]:
                self.assert_fails("or a checkpoint", *cat(store, "--from", start), code=2)

    def test_a_checkpoint_fails_where_compaction_has_removed_records(self):
        store = Directory(self.folder / "data")
        output("shop", store.where, text="fill\n")
        self.assert_fails("compaction has removed record 1 of people",
                          *cat(store, "--from", "0-" + "0" * 16, stream="people"))
        remaining = lines(output(*cat(store, "--from=1", stream="people")))
        self.assertGreater(remaining[0]["position"], 1)
