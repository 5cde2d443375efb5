"""Each key of Halos' chart keeps its meaning in Halo's chart, or is refused by name."""

import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from chart_tools import (CHART, HELM_VERSIONS, OWN_VALUES, Refused, helm_program, pod_spec,
                         programs, render, yaml)

ALL_PARTS = OWN_VALUES / "halos-all-parts.yaml"
REPO = "server.controller.policyRepo"
NUMBERS = itertools.count()


def filled(tree):
    """A copy in which each null is a text that stands nowhere else."""
    if isinstance(tree, dict):
        return {key: filled(value) for key, value in tree.items()}
    if isinstance(tree, list):
        return [filled(one) for one in tree]
    return f"text{next(NUMBERS)}x" if tree is None else tree


def leaves(tree, path=""):
    """Yields each plain value with its key, in the form of --set."""
    if isinstance(tree, dict):
        for key, value in tree.items():
            yield from leaves(value, f"{path}.{key}".lstrip("."))
    elif isinstance(tree, list):
        for index, one in enumerate(tree):
            yield from leaves(one, f"{path}[{index}]")
    else:
        yield path, tree


def merged(under, over):
    if not (isinstance(under, dict) and isinstance(over, dict)):
        return over
    return under | {key: merged(under.get(key), value) for key, value in over.items()}


KEYS = filled(yaml.safe_load(pathlib.Path(__file__).with_name("halos_keys.yaml").read_text()))
ALL_ON = KEYS["obeyed"][0]


def with_set(settings, version=4):
    return render(ALL_PARTS, flags=(f"--set={settings}",), version=version)


def flags_of(objects):
    return set(pod_spec(objects["Deployment/halo-halos-server"])["containers"][0]["args"])


class ChartHalosKeysTest(unittest.TestCase):
    def refused_keys(self, *values, flags=(), version=4):
        """The first word of each line of the refusal."""
        with self.assertRaises(Refused) as refusal:
            render(*values, flags=flags, version=version)
        lines = re.search(r"refusals.yaml:[\d:]+\): (.*?)\n\n", str(refusal.exception), re.DOTALL)
        return {line.split()[0] for line in lines[1].splitlines()}

    def test_each_obeyed_value_reaches_an_object(self):
        for values in KEYS["obeyed"]:
            text = json.dumps(render(merged(ALL_ON, values)))
            # A policy's source only chooses between two ways, and gitSyncPath shows the choice.
            self.assertEqual([key for key, value in leaves(values) if "policy.source" not in key
                              and not isinstance(value, bool) and str(value) not in text], [])

    def test_each_obeyed_switch_changes_the_objects(self):
        seen = set()
        for values in KEYS["obeyed"]:
            whole = merged(ALL_ON, values)
            objects = render(whole)
            for key, value in leaves(values):
                if isinstance(value, bool) and key not in seen:
                    seen.add(key)
                    with self.subTest(key):
                        try:
                            flipped = render(whole, flags=(f"--set={key}={not value}",))
                            self.assertTrue(flipped != objects)
                        except Refused as refusal:
                            self.assertIn(key, str(refusal))

    def test_one_run_names_all_that_halo_lacks_and_all_misspelt_keys(self):
        misspelt = filled({
            "sever": {"replicas": None}, "server": {"retention": {"audits": None}, "samll": None},
            "shadow": {"budgetUsd": None}, "networkPolicy": {"egress": {"servers": None}},
            "autoscaling": {"enable": None}, "kong": {"enable": None}})
        expected = {key for key, _ in leaves(merged(KEYS["refused"], misspelt))}
        values = merged(merged(ALL_ON, KEYS["refused"]), misspelt)
        for version in HELM_VERSIONS:
            self.assertEqual(self.refused_keys(values, version=version),
                             expected - {"sever.replicas"} | {"sever"})

    def test_the_doctor_lists_the_refusals_of_the_chart_and_of_the_server_in_one_run(self):
        def failures(values, version):
            with tempfile.NamedTemporaryFile("w") as file:
                json.dump(merged(yaml.safe_load(ALL_PARTS.read_text()), values), file)
                file.flush()
                report = subprocess.run(
                    [programs() / "halo", "doctor", "--output=json", "--values", file.name,
                     "--chart", CHART], env={"PATH": helm_program(version).parent}, text=True,
                    stdout=subprocess.PIPE, check=False).stdout
            return [one["what"].removeprefix(f"{file.name}: ")
                    for one in json.loads(report)["findings"] if one["grade"] == "fail"]

        bad = {"server": {"saml": {"existingSecret": "idp"}, "retension": 1,
                          "args": ["--api-rate-limit=5"], "audit": {"exports": {}},
                          "extraEnv": [{"name": "HALO_FOO", "value": "1"}],
                          "portal": {"profile": "a", "pubKeyFile": "/only/in/the/pod"}}}
        names = ("server.retension", "server.saml", "HALO_FOO", "profile", "exports",
                 "--api-rate-limit")
        for version in HELM_VERSIONS:
            self.assertEqual(failures({}, version), [])
            found = failures(bad, version)
            self.assertEqual([[name for name in names if name in line] for line in found],
                             [[name] for name in names], found)

    def test_the_other_keys_pass_and_change_nothing(self):
        named = merged(ALL_ON, {"halo": {"image": {"tag": "ours"}}})
        self.assertEqual(render(merged(merged(named, KEYS["idle"]), KEYS["not_ours"])),
                         render(named))

    def test_chosen_images_of_halos_are_refused_until_halo_has_one(self):
        self.assertEqual(self.refused_keys(merged(ALL_ON, KEYS["not_ours"])),
                         {"image", "server.image", "shadow.image", f"{REPO}.image"})

    def test_halos_defaults_and_removed_keys_change_nothing(self):
        objects = render(ALL_PARTS)
        usual = ("server.session.ttl=12h,server.session.idleTimeout=1h,"
                 "server.serviceTokens.maxTTL=2160h,server.retention.interval=1h,"
                 "server.retention.audit=0,server.auditSigning.checkpointInterval=5m,"
                 "server.auditSigning.enableAtHead=0,server.breakGlass.enabled=false")
        alike = ("server.session.ttl=720m,server.session.idleTimeout=60m,"
                 f"server.retention.devices=0h,{REPO}.forge=gh,"
                 "server.controller.notify.slack.events=all")
        removed = "server.session=null,server.auditSigning=null,server.samll=null"
        for version, settings in itertools.product(HELM_VERSIONS, (usual, alike, removed)):
            self.assertEqual(with_set(settings, version), objects, settings)
        self.assertEqual(render(ALL_PARTS, {"server": {"retention": {"audit": "0"}}}), objects)

    def test_values_become_the_flags_that_mean_the_same(self):
        plain = flags_of(render(ALL_PARTS))
        token = "--forge-token-file=/secrets/forge-token"
        gitlab = f"{REPO}.gitlabToken.existingSecret=bot"
        for settings, flags in [
                ("server.retention.fleetReports=2h,server.retention.requests=3h,"
                 "server.retention.devices=4h,server.retention.audit=9528h,"
                 "server.retention.interval=5m,server.serviceTokens.maxTTL=6h",
                 {"--retention-fleet-reports=2h", "--retention-requests=3h",
                  "--retention-devices=4h", "--retention-audit=9528h", "--retention-interval=5m",
                  "--service-token-max-ttl=6h"}),
                ("server.session.ttl=8h,server.session.idleTimeout=0s",
                 {"--session-ttl=8h", "--session-idle-timeout=0"}),
                ("server.session.idleTimeout=0", {"--session-idle-timeout=0"}),
                ("server.auditSigning.checkpointInterval=1m", set()),
                ("server.auditSigning.keyURI=file:///a.pem,"
                 "server.auditSigning.checkpointInterval=1m",
                 {"--audit-signing-key-file=/a.pem", "--audit-checkpoint-interval=1m"}),
                (f"{REPO}.forge=github,{REPO}.forgeBaseURL=https://ghe.example.com/api/v3/",
                 {"--forge=github", "--forge-url=https://ghe.example.com", token}),
                (f"{REPO}.forge=github,{REPO}.forgeBaseURL=https://api.github.com",
                 {"--forge=github", "--forge-url=https://github.com", token}),
                (f"{gitlab},policy.gitSync.repo=git@gitlab.example.com:a/p.git",
                 {"--forge=gitlab", token}),
                (f"{gitlab},policy.gitSync.repo=https://git.example.com/gitlab/p.git", set())]:
            self.assertEqual(flags_of(with_set(settings)) - plain, flags, settings)

    def test_a_service_that_is_open_to_the_outside_has_no_metrics(self):
        self.assertEqual(flags_of(render(flags=("--set=server.service.type=LoadBalancer",)))
                         - flags_of(render()), {"--metrics-on-main-listener=false"})

    def test_a_value_that_the_server_could_not_obey_is_refused(self):
        given = {"server.retention.devices": "30m", "server.retention.audit": "700h",
                 "server.retention.requests": "soon", "server.retention.interval": "169h",
                 "server.session.idleTimeout": "never", "server.auditSigning.keyURI": "awskms://k",
                 f"{REPO}.forge": "gitlab", f"{REPO}.forgeBaseURL": "https://git.example.com/v4"}
        flags = tuple(f"--set={key}={value}" for key, value in given.items())
        self.assertEqual(self.refused_keys(ALL_PARTS, flags=flags), set(given))
        self.assertRaisesRegex(Refused, "retention", with_set, "server.retention=90d")

    def test_a_key_under_halo_wins(self):
        own = ("halo.retention.audit=90d,halo.auditSigningKey.existingSecret=key,"
               "halo.forge.existingSecret=bot,halo.notifyEvents.slack={verdicts}")
        theirs = ("server.retention.audit=9528h,server.auditSigning.keyURI=awskms://k,"
                  f"{REPO}.forge=gitlab,server.controller.notify.slack.events=rollout.pause")
        self.assertEqual(with_set(f"{own},{theirs}"), with_set(own))
