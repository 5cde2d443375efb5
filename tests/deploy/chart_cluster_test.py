"""The chart in a real API server: installations, upgrades in place, and a roll under load."""

import base64
import json
import sys
import threading
import unittest

from builds import ROOT, released_programs
from chart_secrets import OPERATOR, Namespace
from chart_tools import (CHART, HELM_VERSIONS, OWN_VALUES, Refused, own_values, parse, pod_spec,
                         programs, published_values, render, yaml)
from kube_load import Load, kill_experiment, make_cluster
from kube_machine import ApiServer, Machine, api_server_programs, wait_for
from kube_pod import Pod

OPEN = {"compat": "hyperfleet", "config": {"server": {"jwt": {"enabled": False}}}}
# A node goes on sending new connections to a pod for this long after its deletion.
ENDPOINT_LAG_SECONDS = 2


class ClusterCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        api_server_programs()
        cls.machine = cls.enterClassContext(Machine())
        cls.api = ApiServer(cls.machine)

    def apply(self, version, namespace, *values):
        """Installs or upgrades, and returns Helm's notes."""
        return self.api.helm(version, namespace, "upgrade", "--install", "--create-namespace",
                             "--no-hooks", "halo", CHART, values=values)

    def get(self, version, namespace, what):
        return parse(self.api.helm(version, namespace, "get", what, "halo"))

    def succeed(self, job):
        self.api.call("PATCH", f"{self.api.path(job)}/status", {"status": {"succeeded": 1}})


class ChartClusterTest(ClusterCase):
    def install_each(self, prefix, files):
        for version in HELM_VERSIONS:
            for number, file in enumerate(files):
                with self.subTest(helm=version, file=file.name):
                    namespace = f"{prefix}-{version}-{number}"
                    self.apply(version, namespace, file)
                    objects = self.get(version, namespace, "manifest")
                    self.assertTrue(objects)
                    for thing in objects.values():
                        self.api.stored(thing)
                    # Helm 3 lets the server drop unknown fields, and hooks were not sent at all.
                    for thing in (objects | self.get(version, namespace, "hooks")).values():
                        thing["metadata"]["name"] += "-copy"
                        self.api.create(thing, "dryRun=All")

    def test_installs_each_published_file(self):
        self.install_each("published", published_values())

    def test_installs_each_own_file(self):
        self.install_each("own", own_values())

    def test_notes_warn_of_a_blocked_call_in_a_file_of_the_other_charts(self):
        notes = self.apply(4, "egress", {"policy": {"gitSync": {"repo": "https://git.example/p"}}})
        self.assertIn("WARNING: the network policies would block the calls of policy.git", notes)

    def test_notes_say_what_has_no_effect(self):
        notes = self.apply(4, "notes", OWN_VALUES / "hyperfleet-tls.yaml", {"otel": {"enabled": 1}})
        for text in ("whoever reaches the Service", "proxy, otel and kong render nothing",
                     "config.adapters, config.database.password", "200 instead of 500"):
            self.assertIn(text, notes)

    def test_notes_name_the_keys_of_halos_that_lose_their_effect(self):
        values = {"server": {"session": {"idleTimeout": "1h"}, "retention": {"audit": "800h"}},
                  "halo": {"retention": {"audit": "90d"}}}
        notes = self.apply(4, "lost", values)
        self.assertIn("WARNING: Halo does not end idle sessions", notes)
        self.assertIn("replace them: server.retention.audit.", notes)
        self.assertNotRegex(self.apply(4, "lost", {"server": {"session": {"idleTimeout": "0"}}}),
                            "idle sessions|replace them")

    def creating_job(self, version, namespace, values):
        """Installs or upgrades, and returns the job that creates the store, if there is one."""
        self.apply(version, namespace, values)
        found = [one for one in self.get(version, namespace, "manifest").values()
                 if "--new-store" in json.dumps(one)]
        self.assertIn([one["kind"] for one in found], ([], ["Job"]))
        return found[0] if found else None

    def test_only_an_installation_or_a_move_creates_a_store(self):
        for version, value in zip(HELM_VERSIONS, ("auto", True)):
            namespace, values = f"new-{version}", OPEN | {"halo": {"newStore": value}}
            self.assertTrue(self.creating_job(version, namespace, values))
            # An upgrade may correct the values of an installation that cannot finish.
            self.succeed(self.creating_job(version, namespace, values))
            self.assertIsNone(self.creating_job(version, namespace, values))
            server = self.get(version, namespace, "manifest")["Deployment/halo-hyperfleet-api"]
            self.api.call("DELETE", self.api.path(server))
            self.assertIsNone(self.creating_job(version, namespace, values))
            pinned = OPEN | {"halo": {"expectStore": "0" * 36}}
            self.assertIsNone(self.creating_job(version, f"pinned-{version}", pinned))
        server = self.get(3, "new-3", "manifest")["Deployment/halo-hyperfleet-api"]
        self.api.call("PATCH", self.api.path(server),
                      {"metadata": {"labels": {"helm.sh/chart": "hyperfleet-api-1.2.0"}}})
        self.assertTrue(self.creating_job(3, "new-3", OPEN))

    def test_a_rollback_sets_the_mark_of_its_installation_only(self):
        def is_marked(job):
            (mark,) = (one["valueFrom"]["configMapKeyRef"]["name"]
                       for one in pod_spec(job)["containers"][0]["env"]
                       if one["name"] == "IS_INSTALLED")
            return self.api.answers(f"/api/v1/namespaces/{namespace}/configmaps/{mark}")

        for version in HELM_VERSIONS:
            namespace = f"rollback-{version}"
            job = self.creating_job(version, namespace, OPEN)
            self.assertFalse(is_marked(job))
            self.succeed(job)
            self.apply(version, namespace, OPEN)
            self.api.helm(version, namespace, "rollback", "halo", "1")
            self.assertTrue(is_marked(self.api.stored(job)))
            self.api.helm(version, namespace, "uninstall", "halo")
            self.assertFalse(is_marked(self.creating_job(version, namespace, OPEN)))

    def test_only_an_installations_job_creates_a_store(self):
        for creates in (True, False):
            self.apply(4, "job", OWN_VALUES / "halos-on-postgres.yaml")
            self.assertEqual("--new-store" in json.dumps(self.get(4, "job", "hooks")), creates)

    def test_each_postgres_gets_a_password_of_its_own_and_keeps_it(self):
        def password(version):
            self.apply(version, f"password-{version}", OPEN)
            objects = self.get(version, f"password-{version}", "manifest")
            secret = objects["Secret/halo-hyperfleet-api-db-secrets"]
            return base64.b64decode(secret["data"]["db.password"])

        first = [password(version) for version in HELM_VERSIONS]
        self.assertEqual([password(version) for version in HELM_VERSIONS], first)
        self.assertNotEqual(*first)

    def test_upgrade_does_not_empty_a_postgres_without_a_volume_unasked(self):
        def with_volume(has):
            return OPEN | {"database": {"postgresql": {"persistence": {"enabled": has}}}}

        self.apply(4, "volume", with_volume(False))
        with self.assertRaisesRegex(Refused, "would lose its data"):
            self.apply(4, "volume", OPEN)
        for values in (with_volume(False), with_volume(True), OPEN):
            self.apply(4, "volume", values)

    def test_upgrade_from_halos_imports_its_volume(self):
        def first_container():
            return pod_spec(self.api.stored(server))["initContainers"][0]["name"]

        self.apply(3, "import")
        server = self.get(3, "import", "manifest")["Deployment/halo-halos-server"]
        self.assertEqual(first_container(), "git-sync-init")
        self.api.call("PATCH", self.api.path(server),
                      {"metadata": {"labels": {"helm.sh/chart": "halos-0.1.0"}}})
        # The import may have failed, so a second upgrade must not drop it.
        for _ in range(2):
            self.apply(3, "import")
            self.assertEqual(first_container(), "import-halos")


class ChartMoveTest(ClusterCase):
    """Upgrades from a chart that has only the names and some defaults of Halos' chart."""

    def install_halos(self, version, namespace, values):
        """Returns the objects that Halo's chart lacks."""
        server = render()["Deployment/halo-halos-server"]
        plugin = {"apiVersion": "configuration.konghq.com/v1", "kind": "KongPlugin"}
        objects = [kind | {"metadata": {"name": name, "namespace": namespace}} for kind, name in [
            (server, "halo-halos-proxy"), (server, "halo-halos-otel"),
            (plugin, values["kong"].get("pluginName", "halo-kong"))]]
        defaults = {"server": {"session": {"ttl": "12h", "idleTimeout": "1h"},
                               "saml": {"existingSecret": "", "keyKey": "tls.key"},
                               "retention": {"audit": "0", "interval": "1h"}}}
        chart = self.machine.folder / namespace
        (chart / "templates").mkdir(parents=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: halos, version: 0.8.1}")
        (chart / "values.yaml").write_text(json.dumps(defaults))
        (chart / "templates/all.yaml").write_text(yaml.safe_dump_all(objects))
        self.api.helm(version, namespace, "install", "--create-namespace", "halo", chart,
                      values=(values,))
        return objects

    def move(self, version, namespace, *flags):
        self.api.helm(version, namespace, "upgrade", "--no-hooks", "--reuse-values", *flags,
                      "halo", CHART)

    def keep(self, thing):
        self.api.call("PATCH", self.api.path(thing),
                      {"metadata": {"annotations": {"helm.sh/resource-policy": "keep"}}})

    def test_it_waits_until_the_gateway_the_collector_and_kongs_plugin_are_kept(self):
        for version, name in zip(HELM_VERSIONS, ({}, {"pluginName": "guard"})):
            namespace = f"kept-{version}"
            objects = self.install_halos(version, namespace, {"kong": {"enabled": True} | name})
            for thing in objects:
                message = f"would delete the {thing['kind']} {thing['metadata']['name']}:"
                self.assertRaisesRegex(Refused, message, self.move, version, namespace)
                self.keep(thing)
            before = [self.api.stored(thing)["metadata"]["uid"] for thing in objects]
            self.move(version, namespace)
            # Helm 3 cannot roll back to objects that it has been told to keep.
            back = {3: ["upgrade", "halo", self.machine.folder / namespace],
                    4: ["rollback", "halo", "1"]}
            self.api.helm(version, namespace, *back[version])
            self.move(version, namespace)
            self.assertEqual([self.api.stored(one)["metadata"]["uid"] for one in objects], before)

    def test_a_plugin_that_is_not_the_releases_stops_nothing(self):
        values = {"kong": {"enabled": True}}
        self.apply(4, "foreign", values)
        self.api.create({"apiVersion": "configuration.konghq.com/v1", "kind": "KongPlugin",
                         "metadata": {"name": "halo-kong", "namespace": "foreign"}})
        self.apply(4, "foreign", values)

    def test_reused_values_are_obeyed_or_refused_until_they_are_turned_off(self):
        for version in HELM_VERSIONS:
            namespace = f"reused-{version}"
            values = {"kong": {}, "server": {"saml": {"existingSecret": "sso"},
                                             "retention": {"audit": "9528h"}}}
            for thing in self.install_halos(version, namespace, values):
                self.keep(thing)
            self.assertRaisesRegex(Refused, "saml.existingSecret", self.move, version, namespace)
            for flags in ["--set=server.saml.existingSecret="], []:
                self.move(version, namespace, *flags)
                self.assertIn("--retention-audit=9528h",
                              json.dumps(self.get(version, namespace, "manifest")))


class HelmUpgradeTest(ClusterCase):
    @classmethod
    def setUpClass(cls):
        cls.images = {"last": released_programs(), "this": programs()}
        super().setUpClass()
        cls.namespace = Namespace(cls.machine)

    def release(self, version, namespace, file, tag, around):
        """Applies, and runs the jobs. Returns the stored Deployment."""
        self.apply(version, namespace, file, {"halo": {"image": {"tag": tag}}})
        objects = {name: self.api.stored(thing)
                   for name, thing in self.get(version, namespace, "manifest").items()}
        around.objects = objects
        for name, thing in (self.get(version, namespace, "hooks") | objects).items():
            if thing["kind"] == "Job":
                Pod(self.machine, thing, around).complete()
                if name in objects:
                    self.succeed(thing)
        (deployment,) = (one for one in objects.values() if one["kind"] == "Deployment")
        return deployment

    def ready_pod(self, deployment, around):
        pod = Pod(self.machine, deployment, around)
        self.addCleanup(pod.close)
        pod.start()
        pod.wait_until_ready()
        return pod

    def schema_version(self):
        query = "SELECT max(version) FROM halo_schema_migrations"
        return int(self.namespace.postgres.sql(r"\c halo", query))

    def roll(self, version, file, work, clients):
        """Replaces the preceding release's pods one by one. Returns the load and a new pod."""
        around = self.namespace.empty_database({})
        around.image = self.images.__getitem__
        deployment = self.release(version, file.stem, file, "last", around)
        old = [self.ready_pod(deployment, around) for _ in range(deployment["spec"]["replicas"])]
        load = Load(list(old), work, clients)
        self.addCleanup(load.stop)

        def serve(pods):
            wait_for("requests", lambda: load.failures or
                     all(load.answered[pod.address] > 50 for pod in pods))

        serve(old)
        deployment = self.release(version, file.stem, file, "this", around)
        self.assertEqual(deployment["spec"]["strategy"]["rollingUpdate"],
                         {"maxSurge": 1, "maxUnavailable": 0})
        for pod in old:
            load.endpoints.append(self.ready_pod(deployment, around))
            removal = threading.Timer(ENDPOINT_LAG_SECONDS, load.endpoints.remove, [pod])
            removal.start()
            pod.terminate()
            removal.join()
        serve(load.endpoints)
        load.stop()
        self.assertEqual(load.failures[:5], [])
        self.assertEqual(self.schema_version(), len(list(ROOT.glob("migrations/*.sql"))))
        print(f"{load.answered.total()} requests, none failed", file=sys.stderr)
        return load, load.endpoints[0]

    def test_hyperfleet_rolls_through_the_pooler_without_a_failed_request(self):
        load, pod = self.roll(4, OWN_VALUES / "hyperfleet-pooler.yaml", make_cluster, 4)
        listed = json.loads(pod.get("http", "/api/hyperfleet/v1/clusters?size=1")[1])
        self.assertEqual(listed["total"], load.rounds)

    def test_halos_rolls_after_its_job_without_a_failed_request(self):
        load, pod = self.roll(3, OWN_VALUES / "halos-on-postgres.yaml", kill_experiment, 2)
        listed = json.loads(pod.get("http", "/api/v1/killswitch", OPERATOR)[1])
        self.assertEqual((listed["version"], listed["killed"]), (2 * load.rounds, []))
