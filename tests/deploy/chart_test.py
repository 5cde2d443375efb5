"""What the chart renders and what it refuses, with Helm 3 and Helm 4."""

import re
import shutil
import subprocess
import sys
import unittest

import yaml

from builds import ROOT, SCRATCH, run
from chart_tools import (CHART, HELM_VERSIONS, OWN_VALUES, PUBLISHED, WITH_VOLUME, Refused,
                         choices_for, helm, helm_program, own_values, pod_spec, published_values,
                         render)

DATABASE = ("server.database.existingSecret=db,server.persistence.enabled=false,"
            "networkPolicy.enabled=false")
MEMORY = "server.persistence.enabled=false"
CONTROLLER = "server.controller.enabled=true,server.controller.clickhouse.url=http://localhost"
HYPERFLEET = "image.repository=old/api"
OPEN = f"config.server.jwt.enabled=false,{WITH_VOLUME}"
SHADOW = "shadow.enabled=true,shadow.pairKey.existingSecret=pairs"
# Halo has no audit file to rotate, so its chart has no such alert.
LEFT_OUT = {"halos/monitoring-values.yaml":
            "halos/monitoring-values.yaml: PrometheusRule/halo-halos: "
            "HaloAuditRotationFailing missing\n0 passed, 1 failed\n"}
# Values in the form of --set, and a part of the message.
REFUSALS = [
    ("server.replicas=2", "server.replicas above 1"),
    ("server.autoscaling.enabled=true", "server.autoscaling need a database"),
    ("shadow.enabled=true,shadow.replicas=2", "shadow.replicas above 1"),
    ("shadow.enabled=true,shadow.autoscaling.enabled=true", "shadow.autoscaling need a database"),
    (f"{DATABASE},server.persistence.enabled=true", "server.persistence.enabled to false"),
    ("shadow.enabled=true,shadow.database.existingSecret=db", "shadow.persistence.enabled to"),
    (f"{DATABASE},networkPolicy.enabled=true", "networkPolicy.databaseEgress.to"),
    ("shadow.enabled=true,shadow.database.existingSecret=db", "networkPolicy.databaseEgress.to"),
    ("server.database.migrateJob.enabled=true", "migrateJob needs a database"),
    (f"{DATABASE},server.audit.rotation.maxBytes=1", "server.audit.rotation is for a volume"),
    ("server.controller.enabled=true", "server.controller.clickhouse.url"),
    (f"{CONTROLLER},server.controller.interval=59s", "at least 1m"),
    (f"{MEMORY},{CONTROLLER}", "server.controller must survive"),
    (f"{MEMORY},server.killSwitch.existingSecret=k", "server.killSwitch must survive"),
    (f"{MEMORY},server.audit.export.batchSize=1", "server.audit must survive"),
    ("shadow.enabled=true,proxy.enabled=false", "shadow needs a policy"),
    ("shadow.enabled=true,shadow.budgetUSD=0", "shadow.budgetUSD"),
    ("policy.gitSync.auth.type=ssh", "ssh needs policy.gitSync.auth.existingSecret"),
    ("policy.gitSync.auth.type=token", "token needs policy.gitSync.auth.existingSecret"),
    ("podSecurityContext.runAsNonRoot=false", "podSecurityContext.runAsNonRoot"),
    ("securityContext.runAsNonRoot=null", "securityContext.runAsNonRoot"),
    ("server.image.digest=latest", "server.image.digest"),
    ("halo.image.digest=sha256:abc", "halo.image.digest"),
    ("halo.adminToken.existingSecret=a", "adminToken"),
    (f"{DATABASE},server.replicas=2,replicaCount=3", "server.replicas and replicaCount"),
    ("server.resources.limits.cpu=1,resources.limits.cpu=2",
     "server.resources.limits.cpu and resources.limits.cpu"),
    ("serviceMonitor.enabled=true,monitoring.serviceMonitor.enabled=false",
     "serviceMonitor.enabled and monitoring.serviceMonitor.enabled"),
    (f"{DATABASE},database.external.enabled=true,database.external.secretName=other",
     "server.database.existingSecret and database.external.secretName"),
    (f"{DATABASE},config.database.host=db", "existingSecret and config.database.host"),
    (f"{DATABASE},extraEnv[0].name=HYPERFLEET_DATABASE_HOST", "DATABASE_HOST in extraEnv"),
    (f"{DATABASE},server.database.leaseTTL=2s", "at least 3s"),
    (f"{DATABASE},halo.pooler.enabled=true", "halo.pooler needs the Secret"),
    ("halo.directDatabase.existingSecret=db", "halo.directDatabase needs a database"),
    (f"{HYPERFLEET},validationSchema.enabled=true", "validationSchema.content is required"),
    (f"{HYPERFLEET},config.server.port=9000", "config.server.port and ports.api differ"),
    (f"{HYPERFLEET},config.server.jwt.enable=true", "config.server.jwt.enable is unknown"),
    (f"{HYPERFLEET},config.database.ssl.mode=on", "verify-full"),
]
SINK = "server.audit.export.sinks[0]"
ISSUER = ("compat=halos,config.server.jwt.enabled=true,"
          "config.server.jwt.configs[0].issuer_url=https://sso,"
          "config.server.jwt.configs[0].audience=halo,config.server.jwt.configs[0]")
# Values that configure a call, the key that names it, and its port.
CALLS = [
    ("policy.gitSync.repo=https://git.example.com/p.git", "policy.gitSync.repo", 443),
    ("policy.gitSync.repo=git@git.example.com:7/p.git", "policy.gitSync.repo", 22),
    ("policy.gitSync.repo=ssh://git@git.example.com:2222/p.git", "policy.gitSync.repo", 2222),
    ("server.oidcClientSecret.existingSecret=s", "server.oidcClientSecret", 443),
    ("server.portal.registry=registry.example.com:5000/acme", "server.portal.registry", 5000),
    (f"{SINK}.url=https://siem.example.com:8088/in", SINK, 8088),
    (f"{SINK}.address=logs.example.com:6514", SINK, 6514),
    (f"{CONTROLLER}.example.com:8123", "server.controller.clickhouse.url", 8123),
    (f"{CONTROLLER},server.controller.notify.slack.existingSecret=s",
     "server.controller.notify.slack", 443),
    (f"{CONTROLLER},server.controller.notify.webhook.existingSecret=s",
     "server.controller.notify.webhook", 443),
    ("server.proposals.enabled=true,server.controller.policyRepo.ghToken.existingSecret=s",
     "server.controller.policyRepo.ghToken", 443),
    (f"{ISSUER}.jwk_cert_url=https://sso.example.com/keys", "config.server.jwt.configs[0]", 443),
    ("monitoring.tracing.enabled=true,monitoring.tracing.otlpEndpoint=collector:4317",
     "monitoring.tracing.otlpEndpoint", 4318),
]


def allowing(part, **port):
    rule = {"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "ports": [port]}
    return {"networkPolicy": {"egress": {part: [rule]}}}


def with_set(settings, *flags, version=4):
    return render(version=version, flags=(f"--set={settings}", *flags))


def names(containers):
    return [one["name"] for one in containers]


def alerts(rule):
    return {one["alert"]: one for group in rule["spec"]["groups"] for one in group["rules"]}


class ChartTest(unittest.TestCase):
    def lint(self, files):
        for version in HELM_VERSIONS:
            for file in files:
                with self.subTest(helm=version, file=file.name):
                    # Lint only logs a refusal, so nothing but the remark on the icon may appear.
                    said = helm(version, "lint", "--strict", CHART, values=(file,))
                    self.assertNotRegex(said, r"\[(WARNING|ERROR)\]|Fail")

    def test_published_files_pass_lint(self):
        self.lint(published_values())

    def test_own_files_pass_lint_and_render_alike_with_both_helms(self):
        self.lint(own_values())
        for file in own_values():
            self.assertEqual(render(file, version=3), render(file, version=4), file.name)

    def test_published_files_give_what_their_charts_gave(self):
        choosing = SCRATCH / "choosing-helm"
        # Both charts probe /readyz, which is not Halo's default.
        choosing.write_text('#!/bin/sh\nexec "$HELM" "$@" --set="$CHOICES" '
                            '--set=halo.readinessPath=/readyz\n')
        choosing.chmod(0o755)
        for version in HELM_VERSIONS:
            for file in published_values():
                name = str(file.relative_to(PUBLISHED))
                # Helm 3 warns if its folder of settings is /dev/null, and check.py reads that.
                said = subprocess.run(
                    ["env", f"XDG_CONFIG_HOME={SCRATCH}", f"HELM={helm_program(version)}",
                     f"CHOICES={choices_for(file)}", sys.executable, PUBLISHED / "check.py",
                     CHART, "--helm", choosing, "--only", name],
                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout
                self.assertEqual(said, LEFT_OUT.get(name, "1 passed, 0 failed\n"))

    def test_refusals_name_the_keys(self):
        for version in HELM_VERSIONS:
            for settings, message in REFUSALS:
                with self.subTest(settings, helm=version):
                    with self.assertRaises(Refused) as refusal:
                        with_set(settings, version=version)
                    self.assertIn(message, str(refusal.exception))

    def test_a_call_that_the_network_policies_block_is_refused(self):
        for settings, key, port in CALLS:
            with self.subTest(settings):
                flags = (f"--set=compat=halos,halo.checkEgress=true,{settings}",)
                message = f"{key} (port {port}): add a rule to networkPolicy.egress.server"
                with self.assertRaisesRegex(Refused, re.escape(message)):
                    render(allowing("server", port=port + 1), flags=flags, version=3)
                render(allowing("server", port=port), flags=flags)

    def test_a_call_that_may_pass_is_not_refused(self):
        git = f"halo.checkEgress=true,{CALLS[0][0]}"
        self.assertRaisesRegex(Refused, "networkPolicy.egress.server", with_set, git)
        with self.assertRaises(Refused):
            render(allowing("server", port=443, protocol="UDP"), flags=(f"--set={git}",))
        pods = {"to": [{"podSelector": {}}], "ports": [{"port": 3000}]}
        with_set(f"{git},halo.checkEgress=false")
        for values in ({"networkPolicy": {"enabled": False}},
                       allowing("server", port=400, endPort=500), allowing("server", port="web"),
                       {"networkPolicy": {"egress": {"server": [pods]}}}):
            render(values, flags=(f"--set={git}",))
        with_set(f"policy.gitSync.repo=file:///policy,{SINK}.url=http://127.0.0.1:9000,"
                 f"{ISSUER}.jwk_cert_file=/keys.json,halo.checkEgress=true")

    def test_a_blocked_call_is_refused_only_on_request(self):
        git = CALLS[0][0]
        with_set(f"{git},compat=halos,halo.image.registry=r.example.com")
        with self.assertRaisesRegex(Refused, "networkPolicy.egress.server"):
            with_set(f"{git},halo.checkEgress=true")

    def test_shadow_needs_its_own_way_out(self):
        with self.assertRaisesRegex(Refused, "its models: add a rule to networkPolicy.egress.sh"):
            with_set(f"halo.checkEgress=true,{SHADOW}")
        synced = (f"--set=server.enabled=false,{SHADOW},shadow.policy.source=gitSync,"
                  "halo.checkEgress=true,policy.gitSync.repo=git@git.example.com:p.git",)
        with self.assertRaisesRegex(Refused, r"port 22\): add a rule to networkPolicy.egress.sh"):
            render(allowing("shadow", port=443), flags=synced)
        render(allowing("shadow", port=22), flags=synced)

    def test_kc29_replicas_on_a_database_get_a_budget_and_no_claim(self):
        objects = render({
            "server": {"replicas": 3, "persistence": {"enabled": False},
                       "database": {"existingSecret": "acme-pg", "key": "url"}},
            "networkPolicy": {"databaseEgress": {"to": [{"ipBlock": {"cidr": "10.1.0.0/24"}}]}}})
        self.assertEqual(objects["Deployment/halo-halos-server"]["spec"]["replicas"], 3)
        budget = objects["PodDisruptionBudget/halo-halos-server"]
        self.assertEqual(budget["spec"]["maxUnavailable"], 1)
        self.assertNotIn("PersistentVolumeClaim", {one["kind"] for one in objects.values()})
        self.assertRaisesRegex(Refused, "need a database", with_set, "server.replicas=2")

    def test_kc30_hyperfleet_keeps_its_service_and_starts_native_sidecars_first(self):
        # The published chart's defaults, where they are present, change nothing of this.
        values = (*PUBLISHED.glob("hyperfleet/values.yaml"),
                  {"image": {"registry": "example.com", "repository": "api", "tag": "1"},
                   "config": {"server": {"jwt": {"enabled": False}}},
                   "database": {"postgresql": {"persistence": {"enabled": False}}},
                   "nativeSidecars": [{"name": "proxy", "image": "p", "restartPolicy": "Always"}],
                   "sidecars": [{"name": "logs", "image": "l"}]})
        objects = render(*values)
        ports = objects["Service/hyperfleet-api"]["spec"]["ports"]
        self.assertEqual([one["port"] for one in ports], [8000, 8080, 9090])
        pod = pod_spec(objects["Deployment/halo-hyperfleet-api"])
        self.assertEqual(names(pod["initContainers"]), ["proxy", "wait-for-db", "db-migrate"])
        self.assertEqual(names(pod["containers"]), ["hyperfleet-api", "logs"])
        with self.assertRaisesRegex(Refused, "Kubernetes 1.29"):
            render(*values, flags=("--kube-version=1.27.16",))
        render(*values, flags=("--kube-version=1.28.0",))

    def test_compat_follows_the_keys(self):
        for settings, service in [("labels.a=b", "halo-halos-server"),
                                  ("replicaCount=1", "hyperfleet-api"),
                                  ("ports.api=1", "hyperfleet-api"),
                                  ("replicaCount=1,shadow.queue=1", "halo-halos-server"),
                                  (f"{HYPERFLEET},server.replicas=2", "hyperfleet-api"),
                                  (f"{HYPERFLEET},compat=halos", "halo-halos-server")]:
            if service == "hyperfleet-api":
                self.assertRaisesRegex(Refused, "compat: hyperfleet", with_set, settings)
                settings += f",{OPEN}"
            self.assertIn(f"Service/{service}", with_set(settings), settings)

    def test_either_name_of_a_setting_counts(self):
        for settings in ("replicaCount=4", "server.replicas=4", "replicaCount=4,server.replicas=4"):
            objects = with_set(f"{DATABASE},{settings}")
            self.assertEqual(objects["Deployment/halo-halos-server"]["spec"]["replicas"], 4)

    def test_null_removes_a_default(self):
        for version in HELM_VERSIONS:
            objects = render(OWN_VALUES / "hyperfleet-sidecar.yaml",
                             {"podSecurityContext": {"runAsUser": None}}, version=version)
            self.assertEqual(pod_spec(objects["Deployment/halo-hyperfleet-api"])["securityContext"],
                             {"fsGroup": 65532, "runAsNonRoot": True})
            budget = objects["PodDisruptionBudget/halo-hyperfleet-api"]["spec"]
            self.assertEqual((budget.get("minAvailable"), budget["maxUnavailable"]), (None, "25%"))

    def test_a_mirror_has_every_image_and_the_old_keys_name_none(self):
        objects = with_set("global.imageRegistry=mirror.example,halo.image.tag=7,"
                           f"server.image.repository=old,{SHADOW},halo.checkEgress=false")
        pods = [pod_spec(one) for one in objects.values() if one["kind"] == "Deployment"]
        self.assertEqual({one["image"] for pod in pods for one in pod["containers"]},
                         {"mirror.example/halo:7", "mirror.example/git-sync/git-sync:v4.4.0"})

    def test_default_image_has_the_projects_version(self):
        version = re.search(r"\bversion: '(.+?)'", (ROOT / "meson.build").read_text())[1]
        server = pod_spec(render()["Deployment/halo-halos-server"])["containers"][0]
        self.assertEqual(server["image"], f"halo:{version}")

    def test_config_file_has_no_password(self):
        objects = render(OWN_VALUES / "hyperfleet-tls.yaml")
        config = yaml.safe_load(objects["ConfigMap/halo-fleet-config"]["data"]["config.yaml"])
        self.assertEqual(set(config["database"]), {"host", "pool"})

    def test_traces_go_to_the_http_port(self):
        objects = render(OWN_VALUES / "hyperfleet-sidecar.yaml")
        server = pod_spec(objects["Deployment/halo-hyperfleet-api"])["containers"][0]
        self.assertIn({"name": "OTEL_EXPORTER_OTLP_ENDPOINT", "value": "http://localhost:4318"},
                      server["env"])

    def test_network_policies_allow_only_the_named_peers(self):
        objects = render(OWN_VALUES / "halos-on-postgres.yaml")
        database = {"to": [{"ipBlock": {"cidr": "10.77.0.0/24"}}],
                    "ports": [{"protocol": "TCP", "port": 5432}]}
        server = objects["NetworkPolicy/halo-halos-server"]["spec"]
        git = allowing("server", protocol="TCP", port=443)["networkPolicy"]["egress"]["server"]
        self.assertEqual((server.get("ingress"), server["egress"]), (None, [database, *git]))
        self.assertIn(database, objects["NetworkPolicy/halo-halos-migrate"]["spec"]["egress"])
        for file in [*own_values(), *PUBLISHED.glob("*/*.yaml")]:
            for policy in (one for one in render(file).values() if one["kind"] == "NetworkPolicy"):
                for rule in policy["spec"].get("ingress", []) + policy["spec"].get("egress", []):
                    self.assertTrue(rule.get("from") or rule.get("to"), file)

    def test_job_has_the_charts_account_only_once_that_exists(self):
        for flags, account in [((), None), (("--is-upgrade",), "halo-halos")]:
            objects = render(OWN_VALUES / "halos-on-postgres.yaml", flags=flags)
            job = objects["Job/halo-halos-migrate"]
            self.assertEqual(pod_spec(job).get("serviceAccountName"), account)

    def test_alerts_take_the_values_of_hyperfleet(self):
        rule = render(OWN_VALUES / "hyperfleet-sidecar.yaml")["PrometheusRule/halo-hyperfleet-api"]
        self.assertEqual(rule["metadata"]["labels"]["release"], "prometheus")
        warning = alerts(rule)["HyperFleetResourceReconciliationStuckWarning"]
        self.assertEqual((warning["for"], warning["annotations"]["runbook_url"]),
                         ("7m", "https://wiki.example.com/stuck"))
        self.assertRegex(alerts(rule)["HyperFleetResourceReconciliationStuckCritical"]["expr"],
                         r'\{job=~"hyperfleet-api",namespace="halo"\}\) > 3600000$')
        if not shutil.which("promtool"):
            self.skipTest("promtool is missing")
        (SCRATCH / "rules.yaml").write_text(yaml.safe_dump(rule["spec"]))
        run("promtool", "check", "rules", "rules.yaml")

    def test_alerts_take_the_values_of_halos(self):
        settings = ("server.metrics.enabled=true,halo.runbookBaseURL=https://git.example.com/halo/,"
                    "monitoring.prometheusRule.enabled=true,"
                    "monitoring.prometheusRule.additionalRuleLabels.team=platform,"
                    "monitoring.prometheusRule.disabledAlerts={HaloPolicyRefused}")
        self.assertNotIn("PrometheusRule/halo-halos", with_set(settings))
        objects = with_set(settings, "--api-versions=monitoring.coreos.com/v1/PrometheusRule")
        found = alerts(objects["PrometheusRule/halo-halos"])
        self.assertEqual(found["HaloServerDown"]["labels"]["team"], "platform")
        self.assertEqual(found["HaloServerDown"]["annotations"]["runbook_url"],
                         "https://git.example.com/halo/docs/operations.md#haloserverdown")
        self.assertNotRegex(" ".join(found), "PolicyRefused|HaloController|Shadow|HyperFleet")

    def test_dashboards_are_the_files(self):
        objects = render(OWN_VALUES / "hyperfleet-sidecar.yaml")
        found = objects["ConfigMap/halo-hyperfleet-api-grafana-dashboard"]["data"]
        files = {one.name: one.read_text() for one in CHART.glob("monitoring/dashboards/*.json")}
        self.assertEqual({name: text.strip() for name, text in found.items()},
                         {name: text.strip() for name, text in files.items()})
