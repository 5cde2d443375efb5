"""No tool prints or mirrors a person's key."""

from stores import Database, StoreCase, lines, output
from machine import until
from ways_out_test import query, tell

KEYS = "select key, encode(bytes, 'hex') from halo_events.records where stream = 'keys'"


def seal(store, person):
    """Returns the person's key in hexadecimal."""
    return output("shop", store.where, "keys", text=f"seal {person}\n").split()[0]


def mirror(store, target, stream):
    return ["halo", "journal", "mirror", *store.flags, "--to-database-url-file", target.path,
            "--stream", stream]


class PersonKeysTest(StoreCase):
    def test_cat_withholds_a_key_and_nothing_else(self):
        schema = self.folder / "event.fbs"
        schema.write_text("table Event {} root_type Event;")
        for store in self.empty_stores():
            tell(store, "person a 41")
            key = seal(store, "ann")
            cat = ["halo", "journal", "cat", *store.flags]
            for flags in ([], ["--show-secrets"], ["--in-order", "--stream=keys"],
                          ["--stream=keys", "--schema", schema]):
                printed = output(*cat, *flags)
                self.assertNotIn(key, printed)
                self.assertEqual([(row["stream"], row["key"]) for row in lines(printed)
                                  if row.get("withheld")], [("keys", "ann")])

    def test_export_withholds_a_key(self):
        for number, store in enumerate(self.empty_stores()):
            key, file = seal(store, "ann"), self.folder / f"export{number}"
            output("halo", "journal", "export", *store.flags, "--stream=keys", "--file", file)
            self.assertNotIn(key, file.read_text())
            self.assertEqual([row["withheld"] for row in lines(file.read_text())], [True])

    def test_followers_withhold_the_keys_of_a_table_that_appears(self):
        for number, store in enumerate(self.empty_stores()):
            target = Database(self.socket, self.folder / f"to{number}")
            tell(store, "order 41")
            cat = self.start("halo", "journal", "cat", *store.flags, "--follow")
            cat.stdout.readline()
            seal(store, "ann")
            output(*mirror(store, target, "keys"), "--once")
            self.assertEqual(query(target, KEYS), "ann|\n")
            line = next(line for line in cat.stdout if '"stream":"keys"' in line)
            self.assertTrue(line.endswith(',"withheld":true}\n'), line)

    def test_a_mirror_loses_the_keys_that_it_has_copied_before_their_table_was_marked(self):
        store = self.empty_stores()[1]
        key = seal(store, "ann")
        store.sql("delete from halo_kv")
        named, left_out = (Database(self.socket, self.folder / name) for name in ("one", "two"))
        for target in named, left_out:
            output(*mirror(store, target, "keys"), "--once")
            self.assertEqual(query(target, KEYS), f"ann|{key}\n")
        self.start(*mirror(store, named, "keys"))
        seal(store, "ben")
        until(lambda: query(named, KEYS + " order by key") == "ann|\nben|\n", "no key is left")
        output(*mirror(store, left_out, "orders"), "--once")
        self.assertEqual(query(left_out, KEYS), "ann|\n")
