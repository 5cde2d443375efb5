"""The manual's restores keep later denials, although a pod's cache ends with the pod."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from builds import ROOT
from chart_secrets import ADMIN_TOKEN, OPERATOR, Namespace
from chart_tools import (CHART, INSTALLING, Refused, helm_program, parse, programs, render, tool,
                         yaml)
from kube_machine import ApiServer, Machine, api_server_programs, wait_for
from kube_pod import Pod

sys.path.append(str(ROOT / "tests/operations"))
from runbook import blocks  # noqa: E402

MANUAL = (ROOT / "docs/operate/kubernetes.md").read_text()
VALUES = yaml.safe_load(MANUAL.split("```yaml")[1].split("```")[0])
RESOURCES = {"config": {"server": {"jwt": {"enabled": False}},
                        "entities": [{"kind": "Channel", "plural": "channels"}]}}
SERVER = "Deployment/halo-halos-server"


class ChartRestoreTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        api_server_programs()
        cls.path = (f"{programs()}:{helm_program(4).parent}:"
                    f"{tool('kubernetes-client', 'kubectl').parent}:{os.environ['PATH']}")
        cls.machine = cls.enterClassContext(Machine())
        cls.api = ApiServer(cls.machine)
        cls.namespace = Namespace(cls.machine)

    def setUp(self):
        """Leaves two pinned pods, and a dump that lacks a kill."""
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.machine.folder))
        (self.folder / "deploy").symlink_to(ROOT / "deploy")
        objects = render(VALUES, flags=INSTALLING)
        self.around = self.namespace.empty_database(objects)
        [self.job] = (one for one in objects.values() if one["kind"] == "Job")
        Pod(self.machine, self.job, self.around).complete()
        self.api.helm(4, "default", "install", "--no-hooks", "halo", CHART,
                      values=(VALUES | RESOURCES,))
        self.addCleanup(self.api.helm, 4, "default", "uninstall", "--no-hooks", "halo")
        first = self.ready_pod()
        [pin] = blocks("Prepare for a restore", MANUAL)
        self.shell("halo kill early --kind experiment --reason errors\n" + pin, first)
        first.close()
        self.pods = [self.ready_pod(), self.ready_pod()]
        self.shell("pg_dump --format=custom --file halo.dump halo\n"
                   "halo kill harmful --kind experiment --reason errors", self.pods[0])

    def shell(self, script, pod=None):
        """`halo` reaches the pod as through a port-forward. No controller runs Helm's hooks."""
        prelude = 'helm() { command helm "$@" --no-hooks; }\n'
        env = {"PATH": self.path, "HOME": self.folder, "KUBECONFIG": self.api.kubeconfig,
               "PGHOST": self.namespace.postgres.folder, "PGUSER": "postgres",
               "backup": "halo.dump", "role": "owner", "claim": "saved"}
        if pod:
            prelude += "".join(f'{name}() {{ nsenter -t{pod.network.pid} --net {name} "$@"; }}\n'
                               for name in ("halo", "timeout"))
            env |= {"HALO_TOKEN": ADMIN_TOKEN,
                    "HALO_SERVER": f"http://127.0.0.1:{pod.port('http')}"}
        done = subprocess.run(["bash", "-euc", prelude + script], cwd=self.folder, env=env,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{script}\n{done.stderr}"
        return done.stdout

    def start_pod(self):
        self.around.objects = parse(self.api.helm(4, "default", "get", "manifest", "halo"))
        pod = Pod(self.machine, self.api.stored(self.around.objects[SERVER]), self.around)
        self.addCleanup(pod.close)
        if "--recover-from=/secrets/saved-state" in pod.main["args"]:
            secret = json.loads(self.shell("kubectl get secret halo-state -o json"))
            (pod.volumes["halo-secrets"] / "saved-state").write_bytes(
                base64.b64decode(secret["data"]["state"]))
        pod.start()
        return pod

    def ready_pod(self):
        pod = self.start_pod()
        pod.wait_until_ready()
        return pod

    def assert_killed(self, pod, name="harmful"):
        self.assertIn(name, pod.get("http", "/api/v1/killswitch", OPERATOR)[1])

    def test_running_pods_keep_the_denials(self):
        [save] = blocks("With running pods", MANUAL)
        restore, exchange, wait = blocks("Restore Postgres under running replicas")
        kill = "halo kill unsaved --kind experiment --reason errors\n"
        self.shell(restore + save + kill + exchange, self.pods[1])
        for pod in reversed(self.pods):
            self.assertTrue(pod.passes("liveness"))
            self.shell(wait, pod)
            self.assert_killed(pod)
            pod.close()
        new = self.ready_pod()
        self.assert_killed(new, "unsaved")
        self.assertIn("history was lost", self.shell("halo recover", new))

    def restore_without_pods(self):
        """Returns the remaining blocks."""
        [save] = blocks("With running pods", MANUAL)
        remove, *rest = blocks("Without a running pod", MANUAL)
        labels = self.around.objects[SERVER]["spec"]["selector"]["matchLabels"]
        for label in remove.split()[-1].split(","):
            self.assertIn(tuple(label.split("=")), labels.items())
        self.shell("dropdb --force halo\n" + save + remove, self.pods[0])
        for pod in self.pods:
            pod.close()
        self.shell('createdb --owner "$role" halo; pg_restore --dbname halo "$backup"')
        return rest

    def check_recovers(self, start, confirm, end):
        self.shell(start)
        pod = self.start_pod()
        wait_for("the hold", lambda: "halo recover confirm" in pod.log())
        self.shell(confirm, pod)
        pod.wait_until_ready()
        self.assert_killed(pod)
        self.shell(end)
        pod = self.ready_pod()
        self.assertNotIn("recover", json.dumps(pod.spec))
        self.assert_killed(pod)

    def test_new_pods_recover_from_a_secret(self):
        from_secret, _, *rest = self.restore_without_pods()
        self.namespace.special["Secret/halo-state"] = {"state": "start_pod writes the bytes"}
        self.check_recovers(from_secret, *rest)

    def test_a_state_that_no_secret_holds_comes_from_a_claim(self):
        (self.folder / "large.yaml").write_text(yaml.dump_all(
            {"kind": "Channel", "name": f"large-{n}", "spec": {"text": "x" * 100_000}}
            for n in range(15)))
        self.shell("halo apply -f large.yaml", self.pods[0])
        from_secret, from_claim, *rest = self.restore_without_pods()
        with self.assertRaisesRegex(AssertionError, "1048576"):
            self.shell(from_secret)
        file = self.around.claims / "saved/state"
        file.parent.mkdir()
        shutil.copy(self.folder / "halo.state", file)
        os.chown(file, 0, self.pods[0].spec["securityContext"]["fsGroup"])
        file.chmod(0o640)
        self.check_recovers(from_claim, *rest)

    def test_without_a_saved_state_new_pods_wait_for_the_confirmation(self):
        self.restore_without_pods()
        start, confirm = blocks("Without a saved state", MANUAL)
        self.shell(start)
        pod = self.start_pod()
        wait_for("the hold", lambda: "halo recover confirm" in pod.log())
        self.assertEqual((pod.passes("liveness"), pod.passes("readiness")), (True, False))
        self.shell("halo kill harmful --kind experiment --reason errors\n" + confirm, pod)
        pod.wait_until_ready()
        self.assert_killed(pod)

    def test_a_new_pod_refuses_an_empty_database_until_it_is_accepted(self):
        self.shell('dropdb --force halo; createdb --owner "$role" halo')
        Pod(self.machine, self.job, self.around).complete()
        pod = self.start_pod()
        wait_for("the refusal", lambda: "refused the store" in pod.log())
        self.assertEqual((pod.passes("liveness"), pod.passes("readiness")), (True, False))
        self.shell("helm upgrade halo deploy/helm/halo --reuse-values --set halo.acceptStore=none")
        self.ready_pod()


class ChartRestoreValuesTest(unittest.TestCase):
    def test_refuses_values_that_cannot_work(self):
        in_memory = {"server": {"persistence": {"enabled": False}}}
        for own, more, message in (
                ({"expectStore": "none"}, {}, "expectStore"),
                ({"acceptStore": "yes"}, {}, "acceptStore"),
                ({"recoverFrom": {"existingSecret": "a", "existingClaim": "b"}}, {}, "only one"),
                ({"recoverFrom": {"existingSecret": "a"}}, in_memory, "outlives a pod")):
            with self.assertRaisesRegex(Refused, message):
                render({"halo": own} | more)
