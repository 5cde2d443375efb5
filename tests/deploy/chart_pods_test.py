"""The rendered pods start as processes, and do what their values say."""

import json
import unittest
from unittest import mock

import yaml

from builds import ROOT
from chart_secrets import OPERATOR, PASSWORD, Namespace
from chart_tools import INSTALLING, OWN_VALUES, own_values, programs, published_values, render
from kube_load import Load, kill_experiment, make_cluster
from kube_machine import Machine, wait_for
from kube_pod import Pod

CLUSTERS = "/api/hyperfleet/v1/clusters"
MIGRATES = {"server": {"database": {"autoMigrate": True}}}


class ChartPodsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs()
        cls.machine = cls.enterClassContext(Machine())
        cls.namespace = Namespace(cls.machine)

    def start(self, *values, prepare=lambda around: None):
        """Runs the job and one pod of each Deployment of ours. Returns them by container."""
        objects = render(*values, flags=INSTALLING)
        around = self.namespace.empty_database(objects)
        prepare(around)
        pods = {}
        for kind in ("Job", "Deployment"):
            for name, workload in sorted(objects.items(), reverse=True):
                if workload["kind"] != kind or name.endswith("-postgresql"):
                    continue
                pod = Pod(self.machine, workload, around)
                self.addCleanup(pod.close)
                if kind == "Job":
                    self.finish_import(pod, objects)
                    pod.complete()
                    continue
                pod.start()
                pod.wait_until_ready()
                pods[pod.main["name"]] = pod
        return pods

    def finish_import(self, job, objects):
        """The job would try again until the server's pod has imported the files of Halos."""
        if any(one["name"] == "import-halos" for one in job.spec.get("initContainers", [])):
            with Pod(self.machine, objects["Deployment/halo-halos-server"], job.around) as server:
                self.assertEqual(server.launch(server.spec["initContainers"][0]).wait(), 0)

    def check_starts(self, file, *more):
        pods = self.start(file, *more)
        self.assertTrue(pods)
        if server := pods.get("halo-server"):
            self.assertIn(server.get("http", CLUSTERS)[0], (401, 404))
        for pod in pods.values():
            if any(port["name"] == "metrics" for port in pod.main["ports"]):
                self.assertEqual(pod.get("metrics", "/metrics")[0], 200)
        return pods

    def test_each_published_file_starts(self):
        with_tokens = {"production", "scaled", "operator-guide"}
        for file in published_values():
            with self.subTest(f"{file.parent.name}/{file.name}"):
                # This file leaves the migration to its user.
                more = [MIGRATES] if file.stem == "monitoring-values" else []
                pods = self.check_starts(file, *more)
                if file.parent.name == "hyperfleet":
                    self.assertEqual(pods["hyperfleet-api"].get("http", CLUSTERS)[0],
                                     401 if file.stem in with_tokens else 200)
            self.doCleanups()

    def test_each_own_file_starts(self):
        for file in own_values():
            with self.subTest(file.name):
                self.check_starts(file)
            self.doCleanups()

    def test_pods_start_with_the_ids_that_openshift_assigns(self):
        ids = {"runAsUser": 1000680000, "runAsGroup": 0, "fsGroup": 1000680000}
        self.check_starts(OWN_VALUES / "halos-all-parts.yaml",
                          {"halo": {"platform": "openshift"}, "podSecurityContext": ids})

    def test_the_manuals_values_start(self):
        manual = (ROOT / "docs/operate/kubernetes.md").read_text()
        server = self.start(yaml.safe_load(manual.split("```yaml")[1].split("```")[0]))
        self.assertEqual(server["halo-server"].get("http", "/api/v1/audit", OPERATOR)[0], 200)

    def test_the_audit_is_signed_with_the_key_that_halos_values_name(self):
        server = self.start(OWN_VALUES / "halos-all-parts.yaml", {
            "halo": {"adminTokens": {"existingSecret": "operators"}},
            "server": {
                "auditSigning": {"keyURI": "file:///keys/signing-key", "checkpointInterval": "1s"},
                "retention": {"devices": "1h30m", "audit": "9528h", "interval": "10m"},
                "serviceTokens": {"maxTTL": "24h"},
                "controller": {"policyRepo": {"forge": "github"}},
                "extraVolumes": [{"name": "keys", "secret": {"secretName": "workload-key"}}],
                "extraVolumeMounts": [{"name": "keys", "mountPath": "/keys"}]}})["halo-server"]
        self.addCleanup(Load([server], kill_experiment, 1).stop)
        wait_for("a signed head", lambda: "audit.checkpoint" in
                 server.get("http", "/api/v1/audit", OPERATOR)[1], 60)

    def test_an_ingress_does_not_lead_to_the_metrics(self):
        server = self.start(OWN_VALUES / "halos-all-parts.yaml")["halo-server"]
        self.assertEqual([server.get(port, "/metrics")[0] for port in ("http", "metrics")],
                         [404, 200])

    def test_an_issuer_closes_the_resources(self):
        server = self.start(OWN_VALUES / "hyperfleet-tokens.yaml")["hyperfleet-api"]
        self.assertEqual(server.get("http", CLUSTERS)[0], 401)

    def test_poolers_carry_the_requests(self):
        for name in ("hyperfleet-pooler", "hyperfleet-sidecar"):
            server = self.start(OWN_VALUES / f"{name}.yaml")["hyperfleet-api"]
            self.assertEqual(server.get("http", CLUSTERS)[0], 200)
            (pooler,) = (process for one, process in server.running if one is not server.main)
            pooler.kill()
            wait_for("the probe to notice", lambda: not server.passes("readiness"))
            self.assertTrue(server.passes("liveness"))
            self.doCleanups()

    def test_a_running_pod_follows_a_rotated_password(self):
        for has_pooler in (False, True):
            server = self.start(OWN_VALUES / "hyperfleet-pooler.yaml",
                                {"halo": {"pooler": {"enabled": has_pooler}}})["hyperfleet-api"]
            rotated = 'new "pass\' word'
            self.namespace.postgres.add_role("owner", rotated)
            # The kubelet updates mounted Secrets, and no variables.
            with mock.patch.dict(self.namespace.usual, {"db.password": rotated}):
                for volume in server.spec["volumes"]:
                    server.make_volume(volume)
            self.namespace.postgres.sql("SELECT pg_terminate_backend(pid, 10000) "
                                        "FROM pg_stat_activity WHERE usename = 'owner'")
            try:
                wait_for("a new connection", lambda: server.get("http", CLUSTERS)[0] == 200, 30)
            except AssertionError:
                self.fail(server.log())
            self.doCleanups()

    def test_no_request_fails_while_the_pooler_gets_another_user(self):
        server = self.start(OWN_VALUES / "hyperfleet-pooler.yaml")["hyperfleet-api"]
        postgres = self.namespace.postgres
        postgres.add_role("successor", PASSWORD)
        postgres.sql("GRANT owner TO successor")
        load = Load([server], make_cluster, 1)
        self.addCleanup(load.stop)

        def serve():
            rounds = load.rounds
            wait_for("requests", lambda: load.failures or load.rounds > rounds + 20)

        serve()
        # The kubelet replaces a file at once.
        (server.volumes["halo-database"] / "next").write_text("successor")
        (server.volumes["halo-database"] / "next").rename(server.volumes["halo-database"] / "user")
        wait_for("the new user", lambda: load.failures or postgres.sql(
            "SELECT pid FROM pg_stat_activity WHERE usename = 'successor'"))
        serve()
        load.stop()
        self.assertEqual(load.failures[:5], [])

    def test_a_pod_after_the_installation_refuses_an_empty_database(self):
        objects = render(OWN_VALUES / "hyperfleet-pooler.yaml")
        pod = Pod(self.machine, objects["Deployment/halo-hyperfleet-api"],
                  self.namespace.empty_database(objects))
        self.addCleanup(pod.close)
        self.assertRaisesRegex(AssertionError, "--new-store", pod.start)

    def test_only_the_first_sync_of_argo_cd_creates_a_store(self):
        def sync(objects, around, *hooks):
            """Argo CD creates the hooks of these phases, and none that is for `helm test`."""
            around.objects = {
                name: one for name, one in objects.items() if one["kind"] != "ConfigMap" or
                one["metadata"].get("annotations", {}).get("helm.sh/hook") in (None, *hooks)}
            for thing in objects.values():
                if thing["kind"] == "Job":
                    Pod(self.machine, thing, around).complete()
            (server,) = (one for name, one in objects.items() if name.startswith("Deployment/"))
            with Pod(self.machine, server, around) as pod:
                pod.start()
                pod.wait_until_ready()

        database = {"persistence": {"enabled": False}, "database": {"existingSecret": "db"}}
        for more in ({"autoMigrate": True}, {"migrateJob": {"enabled": True}}, None):
            with self.subTest(more):
                server = database | {"database": database["database"] | more} if more else {}
                objects = render({"server": server, "networkPolicy": {"enabled": False}},
                                 flags=INSTALLING)
                # An empty database fails a sync, and Argo CD then deletes each hook of that policy.
                (mark,) = (one for name, one in objects.items() if name.endswith("-installed"))
                self.assertNotRegex(str(mark["metadata"]["annotations"]), "(?i)hook-?failed")
                around = self.namespace.empty_database(objects)
                sync(objects, around)
                sync(objects, around, "post-install,post-upgrade")
                with self.assertRaisesRegex(AssertionError, "has no store"):
                    sync(objects, self.namespace.empty_database(objects),
                         "post-install,post-upgrade")

    def test_the_manuals_authority_vouches_for_the_database(self):
        manual = (ROOT / "docs/operate/kubernetes.md").read_text()
        section = manual.split("## The database's certificate")[1]
        values = yaml.safe_load(section.split("```yaml")[1].split("```")[0])
        server = self.start(values | {"compat": "hyperfleet",
                                      "server": {"jwt": {"enabled": False}}})["hyperfleet-api"]
        self.assertEqual(server.get("http", CLUSTERS)[0], 200)

    def test_odd_text_reaches_the_programs_unchanged(self):
        server = self.start(OWN_VALUES / "halos-odd-text.yaml")["halo-server"]
        self.assertIn('it\'s \\"$(HOME)\\"; `exit 1` #.git',
                      (server.volumes["policy-writer"] / "repo/.git/config").read_text())
        ((_, process),) = server.running
        with open(f"/proc/{process.pid}/cmdline") as file:
            self.assertIn("--verdicts-file=/tmp/a: b #$(PATH).json", file.read().split("\0"))
        ask = "printf 'url=https://git.example.com\\n' | git credential fill >/tmp/answer"
        self.assertEqual(server.spawn(server.main, ["sh", "-c", ask]).wait(), 0, server.log())
        self.assertIn(f"username=a: {{b}}, $(HOME)\npassword={self.namespace.usual['password']}\n",
                      (server.volumes["tmp"] / "answer").read_text())

    def test_kills_on_a_volume_of_halos_survive_the_move(self):
        kill = {"experiment": "harmful", "killed": True, "by": "operator", "reason": "errors",
                "at": "2026-01-02T03:04:05Z"}

        def leave_files(around):
            volume = around.claims / "halo-halos-server-data"
            (volume / "lost+found").mkdir(0o700, parents=True)
            (volume / "killswitch.jsonl").write_text(json.dumps(kill) + "\n")

        values = {"halo": {"importHalosData": True, "adminTokens": {"existingSecret": "operators"}}}
        objects = render(values, flags=INSTALLING)
        around = self.namespace.empty_database(objects)
        leave_files(around)
        job = Pod(self.machine, objects["Job/halo-halos-new-store-1"], around)
        self.assertRaisesRegex(AssertionError, "has not imported", job.start)
        first = self.start(values, prepare=leave_files)["halo-server"]
        first.terminate()
        second = Pod(self.machine, {"spec": {"template": {"spec": first.spec}}}, first.around)
        self.addCleanup(second.close)
        second.start()
        second.wait_until_ready()
        self.assertIn('"harmful"', second.get("http", "/api/v1/killswitch", OPERATOR)[1])

    def test_a_volume_of_halos_without_data_starts(self):
        def leave_files(around):
            volume = around.claims / "halo-halos-server-data"
            (volume / "rollouts").mkdir(parents=True)
            (volume / "verdicts.json").touch()

        self.start({"halo": {"importHalosData": True}}, prepare=leave_files)

    def test_the_resources_of_hyperfleet_survive_the_move(self):
        scripts = ROOT / "tests/control_plane/import"

        def leave_rows(_):
            self.namespace.postgres.sql(
                r"\connect halo", "set role owner; set test.resources = 20",
                (scripts / "hyperfleet_schema.sql").read_text(),
                (scripts / "hyperfleet_rows.sql").read_text())

        server = self.start(OWN_VALUES / "hyperfleet-pooler.yaml",
                            {"halo": {"importHyperFleetData": True},
                             "config": {"server": {"tenant": {"enabled": False}}}},
                            prepare=leave_rows)["hyperfleet-api"]
        self.assertEqual(json.loads(server.get("http", CLUSTERS)[1])["total"], 6)

    def test_shadow_stops_within_its_grace_period(self):
        self.start(OWN_VALUES / "halos-all-parts.yaml")["halo-shadow"].terminate()
