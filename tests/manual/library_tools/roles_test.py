"""The tools with a role that may not write, and the doctor on tables that somebody has changed."""

import json
import re

from stores import StoreCase, lines, output, programs, run


class RolesTest(StoreCase):
    def setUp(self):
        super().setUp()
        _, self.store = self.empty_stores()
        output("shop", self.store.where, text="fill\nperson a 41\norder 42\nperson b 43\n")
        self.role = self._testMethodName
        self.store.sql(f"create role {self.role} login")
        (self.folder / "reader").write_text(f"{self.store.where}&user={self.role}")
        self.reader = ["--database-url-file", self.folder / "reader"]

    def migrate(self, *flags):
        return ["halo-server", "migrate", *self.store.flags, *flags]

    def assert_same_as_owner(self, *command):
        self.assertEqual(output("halo", *command, *self.reader),
                         output("halo", *command, *self.store.flags))

    def test_select_is_enough_for_the_commands_that_read(self):
        self.store.sql(f"grant select on all tables in schema public to {self.role}")
        for command in ("journal cat", "journal cat --in-order", "journal streams",
                        "journal verify", "audit verify", "store id"):
            self.assert_same_as_owner(*command.split())
        output("halo", "journal", "diff", *self.reader, "--compare", self.store.path)
        output("halo", "store", "copy", *self.reader, "--to-data-dir", self.folder / "fork")
        self.assert_fails("the role lacks execute", "halo", "store", "detach", "-y", *self.reader)

    def test_a_reading_role_follows_its_streams_with_their_metadata(self):
        output(*self.migrate("--grant-read-to", self.role, "--read-streams", "orders,mails"))
        self.assert_same_as_owner("journal", "cat", "--in-order")
        self.assert_same_as_owner("store", "id")
        self.assertEqual({row["stream"] for row in lines(output("halo", "journal", "cat",
                                                                *self.reader))},
                         {"orders", "mails", "halo-lineage"})
        self.assertIn("the role's streams verified",
                      output("halo", "journal", "verify", *self.reader))

        _, target = self.empty_stores("target")
        output("halo", "journal", "mirror", *self.reader, "--stream=orders", "--once",
               "--to-database-url-file", target.path)
        self.assertEqual(lines(output(
            programs() / "psql", "-XAt", target.where, "-c",
            "select metadata from halo_events.records where metadata ? 'person' order by position"
        )), [{"person": "a"}, {"person": "b"}])

        follower = self.start("halo", "journal", "cat", *self.reader, "--in-order", "--follow")
        follower.stdout.readline()
        output("shop", self.store.where, text="person c 44\n")
        self.assertIn({"person": "c"},
                      (json.loads(line).get("metadata") for line in follower.stdout))

        self.assert_fails("there is no stream people", "halo", "journal", "cat", *self.reader,
                          "--stream=people")
        self.assert_fails("needs them all", "halo", "audit", "verify", *self.reader)
        self.assertNotIn(self.role, output("halo", "doctor", *self.store.flags))
        output(*self.migrate("--revoke-read-from", self.role))
        self.assertEqual(follower.wait(60), 1)
        self.assert_fails("may read no stream", "halo", "journal", "streams", *self.reader)

    def test_a_grant_needs_a_role_and_streams(self):
        self.assert_fails("together", *self.migrate("--grant-read-to", self.role), code=2)
        self.assert_fails('no stream "order"',
                          *self.migrate("--grant-read-to", self.role, "--read-streams=order"))
        self.assert_fails("needs Postgres", "halo-server", "migrate", "--data-dir", self.folder,
                          "--revoke-read-from", self.role, code=2)

    def test_the_doctors_cures_repair_routines_and_constraints(self):
        doctor = ["halo", "doctor", *self.store.flags]
        self.store.sql("alter routine halo_readable set search_path = ''")
        self.assert_fails("altered or dropped the routines halo_readable", *doctor)
        self.assertIn("halo_readable", run(*self.migrate()).stderr)
        output(*doctor)

        self.store.sql("alter table halo_epoch drop constraint halo_epoch_pkey,"
                       " drop constraint halo_epoch_life; insert into halo_epoch table halo_epoch")
        found = self.assert_fails("halo_epoch lacks halo_epoch_pkey, halo_epoch_life", *doctor)
        self.store.sql(re.search("`(delete .*)`", found.stdout)[1])
        output(*doctor)
        output("shop", self.store.where, text="order 45\n")
