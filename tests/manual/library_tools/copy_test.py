"""`halo store copy` moves or forks a program's store, whole or not at all."""

from stores import Directory, StoreCase, output


def copy(source, target, *flags):
    to = "--to-data-dir" if isinstance(target, Directory) else "--to-database-url-file"
    return ["halo", "store", "copy", *source.flags, to, target.path, *flags]


def store_id(store):
    return output("halo", "store", "id", *store.flags)


def records(store):
    return [output("halo", "journal", "cat", *store.flags, "--stream", stream)
            for stream in ("orders", "mails", "halo-checkpoints", "halo-audit")]


def state(store):
    return output("shop", store.where, text="show\n")


class CopyTest(StoreCase):
    def test_a_compacted_store_moves_to_postgres_and_back(self):
        first, database = self.empty_stores()
        output("shop", first.where, text="fill\n")
        expected = store_id(first), records(first), state(first)
        self.assertIn("the store has moved", output(*copy(first, database)))
        self.assert_fails("halo store reclaim", "shop", first.where)
        self.assert_fails("has moved the store", *copy(first, Directory(self.folder / "twice")))
        last = Directory(self.folder / "last")
        output(*copy(database, last, "--move"))
        output("halo", "store", "reclaim", *first.flags)
        for store in database, last, first:
            output("halo", "journal", "verify", *store.flags)
            self.assertEqual((store_id(store), records(store), state(store)), expected)
            output("shop", store.where, text="order 01\n")
        self.assert_fails("is not marked as moved", "halo", "store", "reclaim", *first.flags)

    def test_the_copy_of_a_running_database_is_a_fork_and_no_move(self):
        directory, database = self.empty_stores()
        shop = self.start("shop", database.where)
        self.tell(shop, "fill")
        self.assert_fails("stop it first", *copy(database, directory, "--move"))
        self.assertFalse(directory.path.exists())
        self.assertIn("a fork", output(*copy(database, directory)))
        self.assertNotEqual(store_id(directory), store_id(database))
        self.assertEqual(state(directory), state(database))

    def test_a_failed_copy_leaves_both_ends_as_they_were(self):
        directory, database = self.filled_stores()
        before = database.contents()
        self.assert_fails("not empty", *copy(directory, database))
        self.assertEqual(database.contents(), before)

        nowhere, target = self.empty_stores("target")
        self.assert_fails("has no store", *copy(nowhere, target))
        directory.sql("update halo_journal set record = x'00' where stream_id = 103")
        self.assert_fails("checksum", *copy(directory, target))
        self.assertFalse((directory.path / "moved").exists())
        output(*copy(database, target))
