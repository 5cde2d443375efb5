"""The preceding release serves the same database while this build reverts, restores and undoes."""

import contextlib
import os
import shutil
import sys
import unittest

from builds import ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from runbook import blocks  # noqa: E402

STORE = '--database-url-file "$etc/database-url"'


class UndoBesideTest(unittest.TestCase):
    def test_the_release_folds_verifies_and_compacts_restored_resources(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        old = Folder(cleanup, list(released_programs().iterdir()))
        new = Folder(cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        old.configure()
        Postgres(cleanup, old)
        move_to_postgres(old)
        for file in ("admin-tokens", "database-url", "owner-url"):
            shutil.copy(old.etc / file, new.etc)
        (new.etc / "halo.env").write_text(
            (old.etc / "halo.env").read_text().replace(f":{old.port}\n", f":{new.port}\n"))
        new.run('halo-server migrate --database-url-file "$etc/owner-url" --grant-to halo_app')
        new.run(blocks("Move to Postgres")[-1])
        new.configure()

        def assert_both_show(generation):
            shown = old.call(cluster["href"])
            self.assertEqual((shown["generation"], shown.get("deleted_time")), (generation, None))
            everything = "/api/hyperfleet/v1/resources"
            self.assertEqual(old.call(everything), new.call(everything))

        cluster = old.call(CLUSTERS, {"kind": "Cluster", "name": "prod", "spec": {"size": 1}})
        pool = old.call(cluster["href"] + "/nodepools",
                        {"kind": "NodePool", "name": "workers", "spec": {}})
        new.run("echo '{kind: Cluster, name: prod, spec: {size: 2}}' | halo apply -f - --reason r")
        new.run("halo revert cluster prod --reason r --yes")
        assert_both_show(3)

        new.run("halo delete cluster prod --reason r && halo restore cluster prod --yes")
        assert_both_show(5)

        old.call(cluster["href"] + "/statuses", {
            "adapter": "dns", "observed_generation": 5,
            "conditions": [{"type": name, "status": "True"}
                           for name in ("Available", "Applied", "Health")]})
        new.run("halo delete cluster prod --force --reason r")
        deletion = old.call(cluster["href"] + "/history")["items"][1]
        new.run('halo undo --actor "$actor" --since "$since" --reason r --yes',
                actor=deletion["actor"], since=deletion["tx"])
        assert_both_show(7)
        self.assertEqual(old.call(pool["href"])["name"], "workers")
        self.assertEqual(old.call(cluster["href"] + "/history")["items"][0]["action"], "create")

        old.add_cluster("last")
        old.run(f'sleep 1.1 && halo journal trim {STORE} --stream resources --older-than 1s '
                '--file "$etc/trimmed"')
        self.assertIn("floor", new.call(cluster["href"] + "/history"))
        for machine in (old, new):
            machine.run(f"halo journal verify {STORE} && halo audit verify {STORE}")
        old.configure()
        assert_both_show(7)
