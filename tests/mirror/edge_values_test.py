"""Values at the edge of what Postgres or Halo can hold, in imports, exports and the mirror."""

import json

from mirror_test import API, SCHEMA, MirrorCase
from mirrored import SERVER, Database, run, scratch


class EdgeValuesTest(MirrorCase):
    def import_halos(self, files):
        """Returns the flag that names the new store."""
        source, store = scratch(self.cleanup), f"--data-dir={scratch(self.cleanup)}/data"
        for name, lines in files.items():
            (source / name).write_text("".join(json.dumps(line) + "\n" for line in lines))
        run(SERVER, "import", f"--from-data-dir={source}", store)
        return store

    def test_the_year_zero_is_mirrored_as_the_year_one(self):
        zero = "0000-06-01T00:00:00Z"
        self.settle(self.serve(self.import_halos({
            "killswitch.jsonl": [{"experiment": "a", "killed": True, "at": zero},
                                 {"experiment": "b", "killed": True, "at": "0002-06-01T00:00:00Z"}],
            "devices.jsonl": [{"id": "d", "hash": "a" * 64, "userID": "u", "createdAt": zero,
                               "expiresAt": zero, "lastSeen": zero}],
            "requests.jsonl": [{"id": "r", "user": "u", "kind": "model", "item": "m",
                                "status": "denied", "createdAt": zero, "decidedAt": zero}]})))
        self.assertEqual(self.mirror.column("killed_time::date", "kills"),
                         ["0001-01-01", "0002-06-01"])
        self.assertEqual(self.mirror.column("decided_time::date", "requests"), ["0001-01-01"])

    def test_an_imported_generation_has_room_to_rise(self):
        source = Database(self.cleanup, self.postgres)
        source.sql(SCHEMA + "insert into resources (id, kind, name, created_by, updated_by, spec, "
                   f"generation) values ('c', 'Channel', 'c', 'a', 'a', '{{}}', {2**30})")
        store = f"--data-dir={scratch(self.cleanup)}/data"
        command = SERVER, "import", f"--from-hyperfleet-url-file={source.file}", store
        with self.assertRaisesRegex(AssertionError, f"resource c: generation is {2**30}"):
            run(*command)
        source.sql("update resources set generation = generation - 1")
        run(*command)
        changed = self.serve(store).call("PATCH", f"{API}/channels/c", {"spec": {"n": 1}})
        self.assertEqual(changed["generation"], 2**30)
