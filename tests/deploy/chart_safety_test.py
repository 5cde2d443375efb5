"""The choices that the chart demands, and what it does when the values say nothing."""

import base64
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from chart_tools import (CHART, HELM_VERSIONS, INSTALLING, WITH_VOLUME, Refused, pod_spec, render,
                         yaml)

HYPERFLEET = f"compat=hyperfleet,{WITH_VOLUME}"
OPEN = f"{HYPERFLEET},config.server.jwt.enabled=false"
EXTERNAL = (f"{OPEN},database.postgresql.enabled=false,database.external.enabled=true,"
            "database.external.secretName=db")
ISSUER = "config.server.jwt.configs[0]"
TOKENS = f"{HYPERFLEET},config.server.jwt.enabled=true,{ISSUER}.issuer_url=https://sso"
TENANTS = f"{TOKENS},{ISSUER}.audience=halo,config.server.tenant.enabled=true"
URL = ("server.database.existingSecret=db,server.persistence.enabled=false,"
       "networkPolicy.enabled=false")
CLICKHOUSE = "server.controller.clickhouse"
PROXIES = "server.trustedProxyCIDRs=10.0.0.0/8"
TLS = "config.database.ssl.mode"
# Values in the form of --set, a part of their refusal, and additions of which each one ends it.
CHOICES = [
    (HYPERFLEET, "set config.server.jwt.enabled",
     ["config.server.jwt.enabled=false", "server.jwt.enabled=false", "config.existingConfigMap=c"]),
    (f"{HYPERFLEET},halo.adminTokens.existingSecret=a", "set config.server.jwt.enabled",
     ["config.server.jwt.enabled=true"]),
    ("compat=halos,config.entities[0].kind=A,config.entities[0].plural=as",
     "set config.server.jwt.enabled", ["config.server.jwt.enabled=true"]),
    (f"{HYPERFLEET},config.server.jwt.enabled=true", "would let nobody in",
     ["halo.adminTokens.existingSecret=a", "server.args[0]=--admin-token-file=/a"]),
    (TOKENS, f"{ISSUER} needs either audience",
     [f"{ISSUER}.audience=halo", f"{ISSUER}.any_audience=true", "config.server.jwt.enabled=false"]),
    (f"{TOKENS},{ISSUER}.audience=halo,{ISSUER}.any_audience=true", "needs either audience",
     [f"{ISSUER}.any_audience=false"]),
    (TENANTS, "set server.trustedProxyCIDRs",
     [PROXIES, "config.server.tenant.claims_enabled=true",
      "extraEnv[0].name=HALO_TRUSTED_PROXY_CIDRS"]),
    (f"{TOKENS},{ISSUER}.audience=halo,{ISSUER}.identity_header=X-User",
     "set server.trustedProxyCIDRs", [PROXIES]),
    (EXTERNAL, f"set {TLS}", [f"{TLS}=verify-full", "server.database.insecureTLS=true"]),
    (f"{EXTERNAL},config.existingConfigMap=c", f"set {TLS}", [f"{TLS}=disable"]),
    (f"{OPEN},database.postgresql.enabled=false", f"set {TLS}", [f"{TLS}=require"]),
    (f"{OPEN},halo.mirror.existingSecret=m", f"set {TLS}", [f"{TLS}=disable"]),
    # Argo CD renders an upgrade in this way, and the running Postgres may have no volume.
    ("compat=hyperfleet,config.server.jwt.enabled=false,halo.newStore=true",
     "set database.postgresql.persistence.enabled",
     [WITH_VOLUME, "database.postgresql.persistence.enabled=false",
      "server.database.existingSecret=db"]),
    ("shadow.enabled=true", "shadow.pairKey.existingSecret", ["shadow.pairKey.existingSecret=k"]),
    (f"{URL},shadow.enabled=true,shadow.pairKey.existingSecret=k,shadow.persistence.enabled=false,"
     "shadow.database.existingSecret=db,shadow.database.autoMigrate=true", "autoMigrate would",
     ["shadow.database.autoMigrate=false", "shadow.database.existingSecret=other"]),
    (f"server.controller.enabled=true,{CLICKHOUSE}.existingSecret=c,{CLICKHOUSE}.url=http://ch",
     "with https://", [f"{CLICKHOUSE}.url=https://ch", f"{CLICKHOUSE}.url=http://localhost:8123"]),
]


def with_set(settings, *flags, version=4):
    return render(version=version, flags=(f"--set={settings}", *flags))


def config_of(objects):
    (text,) = (one["data"]["config.yaml"] for one in objects.values()
               if "config.yaml" in one.get("data", {}))
    return yaml.safe_load(text)


def creators(objects):
    """The containers that may create a store, each with the kind of its workload."""
    return [f"{thing['kind']}/{one['name']}" for thing in objects.values()
            if thing["kind"] in ("Deployment", "Job")
            for one in pod_spec(thing).get("initContainers", []) + pod_spec(thing)["containers"]
            if "--new-store" in json.dumps(one)]


class ChartChoicesTest(unittest.TestCase):
    def test_each_refusal_ends_with_the_line_that_it_names(self):
        for version in HELM_VERSIONS:
            for settings, message, cures in CHOICES:
                with self.subTest(settings, helm=version):
                    with self.assertRaises(Refused) as refusal:
                        with_set(settings, version=version)
                    self.assertIn(message, str(refusal.exception))
                    for cure in cures:
                        with_set(f"{settings},{cure}", version=version)

    def test_the_chart_turns_off_neither_tokens_nor_tenants_by_itself(self):
        self.assertEqual(set(config_of(render())["server"]), {"host", "port"})
        issuer = config_of(with_set(f"{TOKENS},{ISSUER}.any_audience=true"))["server"]["jwt"]
        self.assertTrue(issuer["configs"][0]["any_audience"])

    def test_only_a_weaker_mode_turns_the_check_of_tls_off(self):
        for more in ("", ",config.existingConfigMap=c", ",server.database.migrateJob.enabled=true"):
            for mode in ("verify-full", "require"):
                objects = with_set(f"{EXTERNAL},{TLS}={mode}{more}", *INSTALLING)
                self.assertEqual("--database-insecure-tls" in json.dumps(objects),
                                 mode == "require", more)

    def test_a_pod_on_a_database_keeps_snapshots_whatever_old_values_say(self):
        self.assertIn("--cache-dir=/cache/halo",
                      json.dumps(with_set(f"{URL},halo.cache.enabled=false")))
        self.assertNotIn("cache", json.dumps(render()))


class ChartOwnPostgresTest(unittest.TestCase):
    def test_has_a_volume(self):
        objects = with_set(OPEN)
        (volume,) = pod_spec(objects["Deployment/halo-hyperfleet-api-postgresql"])["volumes"]
        self.assertIn(f"PersistentVolumeClaim/{volume['persistentVolumeClaim']['claimName']}",
                      objects)

    def test_only_the_server_reaches_it_while_it_has_the_published_password(self):
        name = "NetworkPolicy/halo-hyperfleet-api-postgresql"
        objects = with_set(OPEN)
        password = objects["Secret/halo-hyperfleet-api-db-secrets"]["data"]["db.password"]
        self.assertEqual(base64.b64decode(password), b"hyperfleet-dev-password")
        server = objects["Deployment/halo-hyperfleet-api"]["spec"]["selector"]
        self.assertEqual(objects[name]["spec"]["policyTypes"], ["Ingress"])
        self.assertEqual(objects[name]["spec"]["ingress"][0]["from"], [{"podSelector": server}])
        self.assertNotIn(name, with_set(f"{OPEN},database.postgresql.password=own"))

    def test_starts_beside_lost_and_found_and_finds_older_data(self):
        volume = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (volume / "lost+found").mkdir()
        entrypoint = volume / "docker-entrypoint.sh"
        entrypoint.write_text('#!/bin/sh\necho "$1 $PGDATA"\n')
        entrypoint.chmod(0o755)

        def started():
            return subprocess.check_output(["sh", CHART / "scripts/postgres.sh", volume], text=True,
                                           env={"PATH": f"{volume}:{os.defpath}"})

        self.assertEqual(started(), f"postgres {volume}/pgdata\n")
        (volume / "PG_VERSION").touch()
        self.assertEqual(started(), f"postgres {volume}\n")


class ChartNewStoreTest(unittest.TestCase):
    MIGRATING = f"compat=halos,{URL},server.database.autoMigrate=true"
    SIDECAR = "sidecars[0].name=proxy,sidecars[0].image=proxy"

    def test_without_a_cluster_only_the_value_creates_a_store(self):
        job = ["Job/new-store"]
        for settings, names in [
                ("compat=halos", job), (OPEN, job), (self.MIGRATING, job),
                (f"{URL},server.database.migrateJob.enabled=true", ["Job/migrate"]),
                (f"{self.MIGRATING},{self.SIDECAR}", job), (URL, []),
                ("server.persistence.accessModes[0]=ReadWriteOncePod", ["Deployment/new-store"]),
                (f"halo.expectStore={'a' * 36}", []), ("server.persistence.enabled=false", [])]:
            with self.subTest(settings):
                self.assertEqual(creators(with_set(settings)), [])
                self.assertEqual(creators(with_set(settings, *INSTALLING)), names)

    def test_a_postgres_without_a_volume_gets_a_store_after_each_start(self):
        self.assertIn("Deployment/db-migrate",
                      creators(with_set(f"{OPEN},database.postgresql.persistence.enabled=false")))

    def test_the_job_ends_although_it_has_the_servers_sidecars(self):
        objects = with_set(f"{self.MIGRATING},{self.SIDECAR}", *INSTALLING, "--kube-version=1.29.0")
        self.assertEqual(pod_spec(objects["Job/halo-halos-new-store-1"])["initContainers"],
                         [{"name": "proxy", "image": "proxy", "restartPolicy": "Always"}])

    def test_the_job_follows_the_servers_volume_to_its_node(self):
        objects = render(flags=INSTALLING)
        affinity = pod_spec(objects["Job/halo-halos-new-store-1"])["affinity"]["podAffinity"]
        (term,) = affinity["requiredDuringSchedulingIgnoredDuringExecution"]
        self.assertEqual(term["labelSelector"],
                         objects["Deployment/halo-halos-server"]["spec"]["selector"])

    def test_the_job_may_reach_the_charts_postgres(self):
        objects = with_set(f"{OPEN},networkPolicy.enabled=true", *INSTALLING)
        pod = objects["Job/halo-hyperfleet-api-new-store-1"]["spec"]["template"]
        job = {"matchLabels": pod["metadata"]["labels"]}
        own, server, postgres = (objects[f"NetworkPolicy/halo-hyperfleet-api{name}"]["spec"]
                                 for name in ("-new-store", "", "-postgresql"))
        self.assertEqual((own["podSelector"], own["egress"]), (job, server["egress"]))
        self.assertIn({"podSelector": job}, postgres["ingress"][0]["from"])
