"""`halo doctor` on the SQL mirror."""

import json
import os
import subprocess

from mirror_test import AS_HALO, MirrorCase
from mirrored import HALO, Database, Server, reserve_port, scratch, until, url_file


class MirrorDoctorTest(MirrorCase):
    def doctor(self, *flags, **env):
        """Returns the findings about the mirror."""
        home = scratch(self.cleanup)
        env |= {name: value for name, value in os.environ.items()
                if name == "HALO_MUTANT" or name.endswith("SAN_OPTIONS")}
        done = subprocess.run([HALO, "doctor", "--output=json", *flags], capture_output=True,
                              text=True, cwd=home, env={"HOME": home, **env}, timeout=60)
        self.assertNotIn("hunter2", done.stdout + done.stderr)
        self.assertTrue(done.stdout, done.stderr)
        return "\n".join(f"{one['grade']} {one['what']}"
                         for one in json.loads(done.stdout)["findings"] if one["area"] == "mirror")

    def test_it_reports_the_lag_and_another_store(self):
        flag = f"--mirror-url-file={self.mirror.file}"
        self.assertRegex(self.doctor(flag), "^warn .*not filled")
        self.assertEqual(self.mirror.sql("select to_regnamespace('halo_mirror')"), "")
        store = f"--database-url-file={Database(self.cleanup, self.postgres).file}"
        server = self.serve(store, ttl="15s")
        self.settle(server)
        self.assertRegex(self.doctor(store, HALO_MIRROR_URL_FILE=self.mirror.file), "^ok ")
        self.assertRegex(self.doctor(server_flag(server)), "^ok ")
        follower = self.serve(store, ttl="15s")
        self.assertRegex(self.doctor(server_flag(follower)), "^skip ")
        follower.stop()
        other = Server(self.cleanup, f"--data-dir={scratch(self.cleanup)}")
        self.assertEqual(self.doctor(server_flag(other), other.store), "")
        self.assertRegex(self.doctor(flag, other.store), "^fail .*another store")
        server.stop()
        self.hold_back_by_an_hour()
        self.assertRegex(self.doctor(flag), "^warn .*a lag of")
        server = self.serve(store)
        until(lambda: server.metric("halo_mirror_errors_total") > 0, "an update has failed")
        self.assertRegex(self.doctor(server_flag(server)), "^warn .*a lag of")

    def test_it_names_what_keeps_the_mirror_from_being_written(self):
        def check(url):
            return self.doctor(f"--mirror-url-file={url_file(self.cleanup, url)}")
        self.assertRegex(check(f"postgresql://u:hunter2@127.0.0.1:{reserve_port(self.cleanup)}"),
                         "^fail .*cannot be checked")
        self.mirror.sql("create database latin encoding 'LATIN1' template template0")
        self.assertRegex(check(self.mirror.url.replace(self.mirror.name, "latin")), "^fail .*UTF8")
        self.mirror.sql("create role weak login password 'hunter2'")
        weak = self.mirror.url.replace("postgres@", "weak:hunter2@").replace("disable", "require")
        self.assertRegex(check(weak), "^fail .*may not create the schema")
        server = self.serve()
        self.settle(server)
        self.assertRegex(self.doctor(server.store, HALO_MIRROR_URL_FILE=self.mirror.file), "^ok ")
        server.stop()
        self.assertRegex(check(weak), "^fail .*may not use the schema")
        for change, finding in (
                ("grant usage on schema halo_mirror to weak", "^fail .*lacks delete on"),
                ("grant all on all tables in schema halo_mirror to weak", "^ok "),
                (AS_HALO % "update halo_mirror.position set format = 2", "^fail .*newer release"),
                ("delete from halo_mirror.position", "^warn .*not filled"),
                ("drop table halo_mirror.kills", "^fail .*may not create tables")):
            self.mirror.sql(change)
            self.assertRegex(check(weak), finding)


def server_flag(server):
    return f"--server=http://127.0.0.1:{server.port}"
