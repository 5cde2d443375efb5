"""`halo journal mirror` needs nobody when its schema, its database or the store's floor changes."""

import json
import shutil
import subprocess

from stores import Database, Directory, StoreCase, lines, output, programs, run
from machine import until
from ways_out_test import journal, mirror, mirrored, query, tell

OLD = "table Paid {} union Change { Paid } table Order { change: Change; } root_type Order;"
NEW = ("table Paid {} table Refunded { cents: int; } union Change { Paid, Refunded }"
       "table Order { change: Change; discount: int; } root_type Order;")
DISCOUNTED = {"change_type": "Paid", "change": {}, "discount": 400}
REFUNDED = {"change_type": "Refunded", "change": {"cents": 5}, "discount": 0}


def versions(target, where="true"):
    """Tells whether rows were written again."""
    return query(target, f"select xmin from halo_events.records where {where} order by position")


class MirrorSchemaTest(StoreCase):
    def setUp(self):
        super().setUp()
        self.store, self.target = self.empty_stores()
        self.old, self.new = self.folder / "old.fbs", self.folder / "new.fbs"
        self.old.write_text(OLD)
        self.new.write_text(NEW)
        self.payloads = [self.order(DISCOUNTED), self.order(REFUNDED)]

    def order(self, event):
        (self.folder / "event.json").write_text(json.dumps(event))
        output("flatc", "--binary", "-o", self.folder, self.new, self.folder / "event.json")
        payload = (self.folder / "event.bin").read_bytes().hex()
        tell(self.store, f"order {payload}")
        return payload

    def mirror(self, schema, *flags):
        return mirror(self.store, self.target, "--schema", schema, *flags)

    def rows(self):
        return [row[3:5] for row in mirrored(self.target)]

    def test_rows_keep_their_bytes_until_a_new_schema_decodes_them(self):
        self.assert_fails("does not fit 2 of", *self.mirror(self.old, "--once"))
        self.assertEqual(self.rows(), [[{"change_type": "Paid", "change": {}}, self.payloads[0]],
                                       [None, self.payloads[1]]])
        output(*self.mirror(self.new, "--once"))
        self.assertEqual(self.rows(), [[DISCOUNTED, None], [REFUNDED, None]])
        before = versions(self.target)
        self.old.write_text(f"/// The same under another name.\n{NEW}")
        output(*self.mirror(self.old, "--once"))
        self.assertEqual(versions(self.target), before)
        self.old.write_text(NEW.replace("Order", "Sale").replace("discount", "off"))
        output(*self.mirror(self.old, "--once"))
        self.assertEqual(self.rows()[0][0]["off"], 400)

    def test_the_rows_of_a_release_that_names_no_schema_are_decoded_again(self):
        output(*self.mirror(self.new, "--once"))
        self.target.sql("delete from halo_events.streams where stream not in ('orders', 'people');"
                        "update halo_events.records set payload = payload - 'discount'")
        output(*self.mirror(self.new, "--once"))
        self.assertEqual(self.rows(), [[DISCOUNTED, None], [REFUNDED, None]])

    def test_a_running_mirror_warns_that_its_schema_is_behind(self):
        running = self.start(*self.mirror(self.old), stderr=subprocess.PIPE)
        self.assertIn("warning: the schema does not fit 2 of", running.stderr.readline())

    def test_of_two_mirrors_the_later_one_decides(self):
        run(*self.mirror(self.old, "--once"))
        self.start(*self.mirror(self.old))
        self.order(DISCOUNTED)
        until(lambda: len(self.rows()) == 3, "the old mirror runs")
        output(*self.mirror(self.new, "--once"))
        before = versions(self.target)
        payload = self.order(REFUNDED)
        until(lambda: self.rows()[3:] == [[None, payload]], "the old mirror has added a row")
        output(*self.mirror(self.new, "--once"))
        self.assertEqual(self.rows(), [[DISCOUNTED, None], [REFUNDED, None]] * 2)
        self.assertEqual(versions(self.target, "position <= 3"), before)


class MirrorDatabaseTest(StoreCase):
    def setUp(self):
        super().setUp()
        self.store, self.target = self.empty_stores()
        tell(self.store, "order 41", "person a 41")

    def with_encoding(self, encoding):
        target = Database(self.socket, self.folder / encoding)
        name = query(target, "select current_database()").strip()
        self.target.sql(f'drop database "{name}";'
                        f'''create database "{name}" encoding '{encoding}' template template0''')
        return target

    def test_a_role_that_may_not_create_schemas_uses_the_one_that_it_was_given(self):
        self.target.sql("create role analyst login; create schema halo_events;"
                        "grant usage, create on schema halo_events to analyst")
        self.target.path.write_text(self.target.where + "&user=analyst")
        output(*mirror(self.store, self.target, "--once"))
        self.assertEqual(mirrored(self.target), journal(self.store))

    def test_a_database_must_hold_every_text(self):
        latin, plain, used = map(self.with_encoding, ("LATIN1", "SQL_ASCII", "WIN1252"))
        self.assert_fails("has the encoding LATIN1", *mirror(self.store, latin, "--once"))
        self.assertEqual(query(latin, "select to_regnamespace('halo_events')"), "\n")
        # Tables that exist serve for as long as they can.
        output(*mirror(self.store, self.target, "--once"))
        used.sql("\n".join(self.target.contents()))
        output(*mirror(self.store, used, "--once"))
        tell(self.store, "order " + "注文".encode().hex())
        self.assert_fails("has the encoding WIN1252", *mirror(self.store, used, "--once"))
        output(*mirror(self.store, plain, "--once"))
        self.assertEqual(mirrored(plain), journal(self.store))

    def test_an_emptied_or_dropped_table_is_filled_again(self):
        output(*mirror(self.store, self.target, "--once"))
        for statement in ("truncate halo_events.records", "drop table halo_events.records",
                          "drop table halo_events.streams"):
            self.target.sql(statement)
            tell(self.store, "order 42")
            output(*mirror(self.store, self.target, "--once"))
            self.assertEqual(mirrored(self.target), journal(self.store))


class MirrorCompactionTest(StoreCase):
    def test_a_mirror_keeps_its_rows_when_compaction_passes_it(self):
        store, target = self.empty_stores()
        tell(store, "person k 41", "person a 41", "person b 41")
        output(*mirror(store, target, "--once"))
        before = versions(target, "key = 'k'")
        tell(store, "person a ", "person b 42", "person b 43", "purge")
        output(*mirror(store, target, "--once"))
        self.assertEqual(mirrored(target), journal(store))
        self.assertEqual(versions(target, "key = 'k'"), before)

    def test_a_gap_at_its_place_does_not_hide_another_history(self):
        store, target = self.empty_stores()
        tell(store, "order 41")
        near, far = (Directory(shutil.copytree(store.path, self.folder / name)) for name in "ab")
        tell(store, "person k 41", "person a 41")
        tell(near, "person k 42", "person a 42", "person a 43", "purge")
        tell(far, "person k 42", "person a 42", "person a 43", "person a 44", "purge")
        for source in store, near, store, far:
            output(*mirror(source, target, "--once"))
            self.assertEqual(mirrored(target), journal(source))

    def test_a_mirror_goes_on_when_the_floor_moves_while_it_fills(self):
        store, target = self.empty_stores()[1], Database(self.socket, self.folder / "target")
        shop = self.start("shop", store.where)
        self.tell(shop, "order 41")
        output(*mirror(store, target, "--once"))
        for line in "person a 41", "person b 41", "crowd 1500", "person c 41", "purge":
            self.tell(shop, line)
        target.sql("""
            create function wait() returns trigger language plpgsql
              as 'begin perform pg_advisory_xact_lock(7); return null; end';
            create trigger wait before insert on halo_events.records execute function wait()""")
        holder = self.cleanup.enter_context(subprocess.Popen(
            [programs() / "psql", "-XAt", target.where], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True))
        print("select pg_advisory_lock(7);", file=holder.stdin, flush=True)
        holder.stdout.readline()
        filling = self.start(*mirror(store, target, "--once"))
        until(lambda: lines(query(target, "select pid from pg_locks where not granted")),
              "the mirror has read its first page")
        for line in "person a ", "person b 42", "person b 43", "person c 42", "purge":
            self.tell(shop, line)
        holder.communicate()
        self.assertEqual(filling.wait(), 0)
        self.assertEqual(mirrored(target), journal(store))
