"""`halo journal cat --schema` prints FlatBuffers records as JSON."""

import json
import os
import random
import struct

from stores import Directory, StoreCase, lines, output, run

MONEY = """
namespace shop;
enum Currency : byte { Euro, Yen }
struct Money { cents: long; currency: Currency; parts: [short:2]; }
"""
EVENTS = """
include "parts/money.fbs";
namespace shop;
table Placed { customer: string (required); prices: [Money]; tags: [string]; weight: float; }
table Paid { total: Money; serial: ulong; tip: int = null; rate: double = 1.5; is_late: bool; }
union Change { Placed = 3, Paid = 7 }
table Event { change: Change; %s }
root_type Event;
"""
MONEY_JSON = {"cents": -250, "currency": "Yen", "parts": [1, 2]}
PLACED = {"change_type": "Placed",
          "change": {"customer": "Zoë\n", "prices": [MONEY_JSON], "tags": ["a", ""], "weight": 0.1}}
PAID = {"change_type": "Paid",
        "change": {"total": MONEY_JSON, "serial": 2**64 - 1, "rate": 1.5, "is_late": False}}
BOTH = PAID | {"earlier_type": ["Placed", "Paid"], "earlier": [PLACED["change"], PAID["change"]]}


class SchemaTest(StoreCase):
    def setUp(self):
        super().setUp()
        (self.folder / "parts").mkdir()
        (self.folder / "parts/money.fbs").write_text(MONEY)
        self.schema = self.folder / "events.fbs"
        self.schema.write_text(EVENTS % "earlier: [Change];")
        self.store = Directory(self.folder / "data")
        self.cat = ["halo", "journal", "cat", *self.store.flags, "--schema", self.schema]

    def encode(self, event):
        (self.folder / "event.json").write_text(json.dumps(event))
        output("flatc", "--binary", "-o", self.folder, self.schema, self.folder / "event.json")
        return (self.folder / "event.bin").read_bytes()

    def order(self, *payloads):
        output("shop", self.store.where, text="".join(f"order {one.hex()}\n" for one in payloads))

    def test_records_print_as_they_were_written(self):
        self.order(*map(self.encode, (PLACED, PAID, BOTH)))
        for flags in [], ["--root-type=Event"], ["--root-type=orders=shop.Event"]:
            rows = lines(output(*self.cat, *flags))
            self.assertEqual([row["record"] for row in rows[:3]], [PLACED, PAID, BOTH])
            self.assertEqual(rows[3]["record"]["actor"], "clerk")

    def test_a_member_that_an_older_schema_lacks_does_not_fit(self):
        nested = "earlier: [Change]; inner: Event;"
        self.schema.write_text(EVENTS % nested)
        payloads = [self.encode(event) for event in (PAID, BOTH | PLACED, {"inner": PAID}, PLACED)]
        self.order(*payloads)
        self.schema.write_text((EVENTS % nested).replace(", Paid = 7", ""))
        rows = lines(self.assert_fails("does not fit 3 of", *self.cat).stdout)
        for row, payload in zip(rows[:3], payloads):
            self.assertEqual((row["hex"], row["error"], row.get("record")), (
                payload.hex(), "the schema lacks member 7 of the union shop.Change", None))
        self.assertEqual(rows[3]["record"], PLACED)

    def test_a_record_keeps_its_bytes_if_its_json_lacks_something(self):
        schema = "enum Size : byte { S, %s } table Item { size: Size; %s }" \
                 "table Cart { items: [Item]; note: string; } root_type Cart;"
        self.schema.write_text(schema % ("L", "discount: int;"))
        payloads = [self.encode({"items": [{"size": "L"}, {"discount": 400}]}),
                    self.encode({"note": "abc"}).replace(b"abc", b"a\xffc"),
                    self.encode({"items": [{"size": "L"}]})]
        self.order(*payloads)
        self.schema.write_text(schema % ("", ""))
        field, text, whole = lines(self.assert_fails("does not fit 2 of", *self.cat).stdout)[:3]
        self.assertEqual((field["record"], field["hex"], field["error"]),
                         ({"items": [{"size": 1}, {"size": "S"}]}, payloads[0].hex(),
                          "the schema lacks a field of the table Item"))
        self.assertEqual((text["hex"], text["error"]),
                         (payloads[1].hex(), "the record has a string that is not UTF-8"))
        self.assertFalse({"hex", "error"} & whole.keys())
        self.schema.write_text(schema % ("L", "discount: int (deprecated);"))
        self.assertEqual(len(lines(output(*self.cat, "--stream=orders", "--to=1"))), 1)

    def test_a_union_may_have_a_struct_or_a_string(self):
        self.schema.write_text("struct Point { x: long; } union Place { Point, Name: string }"
                               "table Event { place: Place; } root_type Event;")
        events = [{"place_type": "Point", "place": {"x": 7}}, {"place_type": "Name", "place": "a"}]
        self.order(*map(self.encode, events))
        self.assertEqual([row["record"] for row in lines(output(*self.cat))[:2]], events)

    def test_includes_may_lie_in_other_folders(self):
        self.order(self.encode(PAID))
        common = self.folder / "common"
        common.mkdir()
        (self.folder / "parts").rename(common / "parts")
        self.assert_fails("--include-dir", *self.cat, code=2)
        rows = lines(output(*self.cat, "-I", self.store.path, "--include-dir", common))
        self.assertEqual(rows[0]["record"], PAID)

    def test_a_record_that_does_not_verify_is_reported_and_the_rest_printed(self):
        self.order(b"text", b"", self.encode(PAID))
        text, empty, paid = lines(self.assert_fails("does not fit 2 of", *self.cat).stdout)[:3]
        self.assertEqual((text["text"], text["error"]),
                         ("text", "the record does not verify as shop.Event"))
        self.assertIn("error", empty)
        self.assertEqual(paid["record"], PAID)
        self.assertEqual(lines(output(*self.cat, "--root-type=mails=Paid"))[0]["text"], "text")

    def test_no_bytes_crash_the_tool_or_break_its_json(self):
        seed = int(os.environ.get("HALO_SEED") or random.randrange(2**32))
        print("HALO_SEED", seed)
        chance, sound = random.Random(seed), self.encode(BOTH)
        payloads = [sound[:size] for size in range(0, len(sound), 3)]
        payloads += [sound[:at] + bytes([value]) + sound[at + 1:] for at in range(len(sound))
                     for value in (0, 255, chance.randrange(256))]
        self.order(*payloads)
        rows = lines(self.assert_fails("does not fit", *self.cat, "--stream=orders").stdout)
        self.assertEqual(len(rows), len(payloads))
        self.assertTrue(all("error" in row or "record" in row for row in rows))
        self.assertTrue(all(("error" in row) == ("hex" in row or "text" in row) for row in rows))

    def test_a_small_record_cannot_stand_for_endless_text(self):
        self.schema.write_text("table Tags { tags: [string]; } root_type Tags;")
        count, size = 700, 100_000
        table = struct.pack("<I4HiII", 12, 6, 8, 4, 0, 8, 4, count)
        offsets = struct.pack(f"<{count}I", *range(4 * count, 0, -4))  # All lead to one string.
        self.order(table + offsets + struct.pack("<I", size) + b"x" * size + b"\0")
        self.assert_fails("over 64 MiB as JSON", *self.cat)

    def test_a_wrong_schema_or_type_is_named_before_any_record(self):
        self.order(b"")
        for text, flags, cause in [
                ("table Event {\n  id int;\n}", [], "events.fbs:2"),
                ('include "gone.fbs";', [], "gone.fbs"),
                ("table Event {}\0", [], "is no text"),
                ("table Event {}", [], "has no root_type"),
                (EVENTS % "", ["--root-type=Money"], "has no table Money"),
                (EVENTS % "", ["--root-type=halo-audit=Event"], "needs no type"),
                ("namespace a; table T {} namespace b; table T {}", ["--root-type=T"],
                 "a.T and b.T")]:
            self.schema.write_text(text)
            self.assertEqual(self.assert_fails(cause, *self.cat, *flags, code=2).stdout, "")
        self.assert_fails("no stream sales", *self.cat, "--root-type=sales=a.T")
        self.assertEqual(run(*self.cat[:-2], "--root-type=Event").returncode, 2)

    def test_the_servers_store_takes_no_schema(self):
        output("halo", "init", self.folder / "server")
        data = next((self.folder / "server").rglob("halo.db")).parent
        self.assert_fails("records need none", "halo", "journal", "cat", "--data-dir", data,
                          "--schema", self.schema, code=2)
