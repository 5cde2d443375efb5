"""The chart's defaults: after `--reuse-values`, on OpenShift and GKE, and for the probe."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

from builds import RELEASED_COMMIT, ROOT
from chart_tools import (CHART, HELM_VERSIONS, OWN_VALUES, Refused, helm, own_values, parse,
                         pod_spec, render, yaml)

ALL_PARTS = OWN_VALUES / "halos-all-parts.yaml"
WITH_JOB = OWN_VALUES / "halos-on-postgres.yaml"


def pods_of(objects):
    return [pod_spec(one) for one in objects.values() if one["kind"] in ("Deployment", "Job")]


def dns_rules(values):
    """The rules of the pods and of the migration's job."""
    objects = render(WITH_JOB, values)
    return [one["spec"]["egress"][0] for name, one in objects.items()
            if one["kind"] == "NetworkPolicy" and name.endswith(("-allow-dns", "-migrate"))]


def dns_rule(namespace, cidrs, ports):
    pods = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}}}
    return {"to": [pods] + [{"ipBlock": {"cidr": cidr}} for cidr in cidrs],
            "ports": [{"protocol": name, "port": port}
                      for port in ports for name in ("UDP", "TCP")]}


def render_reusing(old_defaults, *values, version=4):
    """`--reuse-values` puts the old chart's values in the place of values.yaml."""
    with tempfile.TemporaryDirectory() as folder:
        chart = shutil.copytree(CHART, pathlib.Path(folder) / "halo")
        (chart / "values.yaml").write_bytes(old_defaults)
        return parse(helm(version, "template", "halo", chart, "--namespace=halo", values=values))


class ChartReuseValuesTest(unittest.TestCase):
    def test_renders_the_same_with_the_old_defaults(self):
        old = subprocess.check_output(
            ["git", "show", f"{RELEASED_COMMIT}:deploy/helm/halo/values.yaml"], cwd=ROOT)
        # Helm keeps the old value of a default that has changed.
        changed = {"readinessPath": yaml.safe_load(old)["halo"]["readinessPath"]}
        for file in own_values():
            self.assertEqual(render_reusing(old, file), render(file, {"halo": changed}), file.name)
        new_keys = {"halo": {"forge": {"existingSecret": "forge"}, "retention": {"audit": "90d"},
                             **changed}}
        for version in HELM_VERSIONS:
            self.assertEqual(render_reusing(old, ALL_PARTS, new_keys, version=version),
                             render(ALL_PARTS, new_keys, version=version))


class ChartDefaultsTest(unittest.TestCase):
    def test_every_own_key_may_be_absent(self):
        self.assertEqual(render_reusing(b""), render())
        self.assertEqual(yaml.safe_load((CHART / "defaults/own.yaml").read_text()),
                         yaml.safe_load((CHART / "values.yaml").read_text()))

    def test_null_still_removes_the_poolers_limits(self):
        objects = render(OWN_VALUES / "hyperfleet-pooler.yaml",
                         {"halo": {"pooler": {"resources": {"limits": None}}}})
        sidecars = [one for pod in pods_of(objects) for one in pod.get("initContainers", [])
                    if "restartPolicy" in one]
        self.assertEqual([list(one["resources"]) for one in sidecars], [["requests"]])

    def test_openshift_assigns_the_ids(self):
        for file in ALL_PARTS, WITH_JOB, OWN_VALUES / "hyperfleet-pooler.yaml":
            pods = str(pods_of(render(file, {"halo": {"platform": "openshift"}})))
            self.assertNotRegex(pods, "runAsUser|runAsGroup|fsGroup|hostPath")
            self.assertIn("'runAsNonRoot': True", pods)

    def test_dns_reaches_each_platforms_resolver_on_its_ports_only(self):
        node = ["169.254.169.254/32", "169.254.20.10/32"]
        for platform, rule in [("", dns_rule("kube-system", [], [53])),
                               ("openshift", dns_rule("openshift-dns", [], [53, 5353])),
                               ("gke", dns_rule("kube-system", node, [53]))]:
            self.assertEqual(dns_rules({"halo": {"platform": platform}}), [rule] * 2)
        own = {"networkPolicy": {"dnsCIDRs": ["192.0.2.1/32"], "dnsPorts": []}}
        self.assertEqual(dns_rules(own), [dns_rule("kube-system", ["192.0.2.1/32"], [53])] * 2)
        self.assertRaises(Refused, render, {"halo": {"platform": "halos"}})

    def test_only_the_servers_readiness_probe_can_ask_for_reads(self):
        def paths(values):
            return sorted(pod["containers"][0]["readinessProbe"]["httpGet"]["path"]
                          for pod in pods_of(render(ALL_PARTS, values)))
        self.assertEqual(paths({}), ["/readyz", "/readyz/reads"])
        self.assertEqual(paths({"halo": {"readinessPath": "/readyz"}}), ["/readyz", "/readyz"])
