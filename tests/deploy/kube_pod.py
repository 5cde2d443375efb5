"""Runs the containers of a pod as processes, with a kubelet's variables, mounts, probes and hooks.

A pod has a network of its own, and each container a root with this machine's /usr and the image's
layout. Containers of other images run only if they name a command. git-sync is played by a copy.
"""

import base64
import contextlib
import dataclasses
import http.client
import os
import pathlib
import re
import shlex
import shutil
import ssl
import subprocess
import threading
import time
from collections.abc import Callable

from builds import ROOT, run
from chart_tools import Object, pod_spec
from kube_machine import ADDRESS, Machine, wait_for

POLICY = ROOT / "tests/console/policy"
OUR_IMAGE = re.compile(r"(^|/)halo:(?P<tag>.+)")
ACCOUNT_FILES = "var/run/secrets/kubernetes.io/serviceaccount"


@dataclasses.dataclass
class Surroundings:
    """What pods find in their namespace."""

    # The release's objects by `Kind/name`.
    objects: dict[str, Object]
    # The keys of a Secret or ConfigMap that is not part of the release, by `Kind/name`.
    outside: Callable[[str], dict[str, str]]
    # The folder of programs for the tag of our image.
    image: Callable[[str], pathlib.Path]
    # A folder for the claims, which outlive pods.
    claims: pathlib.Path
    # More files for each root by path: texts, and files to copy.
    files: dict[str, str]
    copies: dict[str, pathlib.Path] = dataclasses.field(default_factory=dict)

    def data(self, kind: str, name: str) -> dict[str, str]:
        thing = self.objects.get(f"{kind}/{name}")
        if thing is None:
            return self.outside(f"{kind}/{name}")
        return {key: base64.b64decode(text).decode() if kind == "Secret" else text
                for key, text in thing["data"].items()}


def expand(text: str, variables: dict[str, str]) -> str:
    """Replaces $(NAME) and $$ as Kubernetes does."""
    return re.sub(r"\$\$|\$\(([^)]*)\)",
                  lambda one: "$" if one[0] == "$$" else variables.get(one[1], one[0]), text)


class Pod(contextlib.ExitStack):
    def __init__(self, machine: Machine, workload: Object, around: Surroundings) -> None:
        super().__init__()
        machine.pods += 1
        self.spec = pod_spec(workload)
        self.main: Object = self.spec["containers"][0]
        self.around = around
        self.address = f"10.77.{1 + machine.pods // 250}.{1 + machine.pods % 250}"
        self.folder = machine.folder / f"pod-{machine.pods}"
        self.folder.mkdir()
        self.running: list[tuple[Object, subprocess.Popen[bytes]]] = []
        machine.callback(self.close)
        self.network = self.enter_context(subprocess.Popen(
            ["unshare", "--net", "sh", "-c", "echo; exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert self.network.stdout and self.network.stdout.readline()
        link, pid = f"pod{machine.pods}", self.network.pid
        run("sh", "-ec", f"ip link add {link} type veth peer eth0 netns {pid}; "
            f"ip link set {link} master pods up; nsenter -t{pid} --net sh -ec 'ip link set lo up; "
            f"ip address add {self.address}/16 dev eth0; ip link set eth0 up'")
        self.volumes = {one["name"]: self.make_volume(one) for one in self.spec["volumes"]}

    def make_volume(self, volume: Object) -> pathlib.Path:
        """The volume belongs to root and the pod's fsGroup."""
        claim = volume.get("persistentVolumeClaim")
        folder: pathlib.Path = (self.around.claims / claim["claimName"] if claim
                                else self.folder / "volumes" / volume["name"])
        folder.mkdir(parents=True, exist_ok=True)
        group = self.spec["securityContext"]["fsGroup"]
        os.chown(folder, 0, group)
        folder.chmod(0o2775)
        for source in volume.get("projected", {}).get("sources", [volume]):
            for field, kind in (("secret", "Secret"), ("configMap", "ConfigMap")):
                if named := source.get(field):
                    data = self.around.data(kind, named.get("secretName") or named["name"])
                    mode = volume.get("projected", named).get("defaultMode", 0o644)
                    for item in named.get("items") or [{"key": key, "path": key} for key in data]:
                        (folder / item["path"]).write_text(data[item["key"]])
                        (folder / item["path"]).chmod(mode | 0o440)
        return folder

    def environment(self, container: Object) -> dict[str, str]:
        variables = {"PATH": "/programs:/usr/sbin:/usr/bin:/sbin:/bin"}
        for name, thing in self.around.objects.items():
            if name.startswith("Service/") and self.spec.get("enableServiceLinks", True):
                prefix = thing["metadata"]["name"].upper().replace("-", "_")
                variables[f"{prefix}_SERVICE_HOST"] = ADDRESS
                variables[f"{prefix}_PORT"] = f"tcp://{ADDRESS}:{thing['spec']['ports'][0]['port']}"
        for one in container.get("env", []):
            if secret := one.get("valueFrom", {}).get("secretKeyRef"):
                variables[one["name"]] = self.around.data("Secret", secret["name"])[secret["key"]]
            elif mark := one.get("valueFrom", {}).get("configMapKeyRef"):
                assert mark["optional"]
                if found := self.around.objects.get(f"ConfigMap/{mark['name']}"):
                    variables[one["name"]] = found["data"][mark["key"]]
            elif "valueFrom" in one:
                assert one["valueFrom"]["fieldRef"]["fieldPath"] == "metadata.namespace"
                variables[one["name"]] = "halo"
            else:
                variables[one["name"]] = expand(one.get("value", ""), variables)
        return variables

    def make_root(self, container: Object) -> pathlib.Path:
        root: pathlib.Path = self.folder / container["name"]
        if root.exists():
            return root
        databases = [name.removeprefix("Service/") for name in self.around.objects
                     if re.fullmatch("Service/.*-postgresql", name)]
        files = {"etc/hosts": f"127.0.0.1 localhost\n{ADDRESS} {' '.join(['db', *databases])}\n",
                 "etc/nsswitch.conf": "hosts: files\n",
                 "etc/passwd": "halo:x:65532:65532::/nonexistent:/bin/sh\n",
                 "app/openapi/openapi.yaml": (ROOT / "deploy/image/openapi.yaml").read_text()}
        for path, text in (files | self.around.files).items():
            if self.spec.get("automountServiceAccountToken", True) or ACCOUNT_FILES not in path:
                (root / path).parent.mkdir(parents=True, exist_ok=True)
                (root / path).write_text(text)
        for path, source in self.around.copies.items():
            shutil.copy(source, root / path)
        for name in ("bin", "sbin", "lib", "lib64"):
            (root / name).symlink_to(f"usr/{name}")
        return root

    def spawn(self, container: Object, command: list[str]) -> subprocess.Popen[bytes]:
        root = self.make_root(container)
        binds = [("/usr", "/usr", True), ("/dev", "/dev", False), ("/proc", "/proc", False)]
        if ours := OUR_IMAGE.search(container["image"]):
            binds.append((str(self.around.image(ours["tag"])), "/programs", True))
        binds += sorted(((str(self.volumes[one["name"]]), one["mountPath"], one.get("readOnly"))
                         for one in container.get("volumeMounts", [])), key=lambda one: one[1])
        script, locks = "", ""
        for source, path, is_read_only in binds:
            target = shlex.quote(f"{root}{path}")
            script += f"mkdir -p {target}; mount --rbind {shlex.quote(source)} {target}\n"
            locks += f"mount -o remount,bind,ro {target}\n" if is_read_only else ""
        security = self.spec["securityContext"]
        user = f"{security['runAsUser']}:{security.get('runAsGroup', 65532)}"
        script += f'{locks}exec chroot --userspec={user} --groups={security["fsGroup"]} "$@"'
        with open(self.folder / f"{container['name']}.log", "ab") as log:
            process = subprocess.Popen(
                ["nsenter", f"-t{self.network.pid}", "--net", "unshare", "--mount", "sh", "-ec",
                 script, "sh", str(root), "env", "-C", container.get("workingDir", "/app"),
                 *command],
                env=self.environment(container), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def launch(self, container: Object) -> subprocess.Popen[bytes] | None:
        variables = self.environment(container)
        arguments = [expand(one, variables) for one in container.get("args", [])]
        if container["name"] == "git-sync-init":
            self.sync_policy(container, dict(one.partition("=")[::2] for one in arguments))
        is_ours = OUR_IMAGE.search(container["image"])
        command = container.get("command") or (["halo-server"] if is_ours else [])
        if not command:
            return None
        return self.spawn(container, [expand(one, variables) for one in command] + arguments)

    def sync_policy(self, container: Object, flags: dict[str, str]) -> None:
        """The repository has the policy at its root, and again in `policy`."""
        (volume,) = (self.volumes[one["name"]] for one in container["volumeMounts"]
                     if one["mountPath"] == flags["--root"])
        tree = shutil.copytree(POLICY, volume / ".worktrees/head")
        if any(one.endswith(f"/{flags['--link']}/policy") for one in self.main["args"]):
            shutil.copytree(POLICY, tree / "policy")
        for name, text in self.around.outside("ConfigMap/snapshot").items():
            (tree / name).write_text(text)
        (volume / flags["--link"]).symlink_to(".worktrees/head")

    def log(self) -> str:
        return "".join(f"\n{path.name}:\n{path.read_text()[-2500:]}"
                       for path in self.folder.glob("*.log"))

    def start(self) -> None:
        """Runs the init containers in order, and starts the others."""
        for container in self.spec.get("initContainers", []) + self.spec["containers"]:
            process = self.launch(container)
            if process and (container.get("restartPolicy") or container in self.spec["containers"]):
                self.running.append((container, process))
            elif process:
                assert process.wait(120) == 0, self.log()

    def complete(self) -> None:
        """Runs the pod of a job to its end."""
        self.start()
        (process,) = (process for container, process in self.running if container is self.main)
        assert process.wait(120) == 0, self.log()
        self.close()

    def port(self, name: str) -> int:
        return int(next(one["containerPort"] for one in self.main["ports"] if one["name"] == name))

    def get(self, port: str, path: str, headers: dict[str, str] | None = None,
            scheme: str = "HTTP", timeout: float = 30) -> tuple[int, str]:
        connection = http.client.HTTPConnection(self.address, self.port(port), timeout)
        if scheme == "HTTPS":  # A kubelet verifies no certificate.
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.address, self.port(port),
                                                     timeout=timeout, context=context)
        with contextlib.closing(connection):
            connection.request("GET", path, headers=headers or {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def passes(self, kind: str) -> bool:
        probe = self.main[f"{kind}Probe"]
        get = probe["httpGet"]
        with contextlib.suppress(OSError, http.client.HTTPException):
            return self.get(get["port"], get["path"], None, get["scheme"],
                            probe["timeoutSeconds"])[0] == 200
        return False

    def wait_until_ready(self) -> None:
        def passes(kind: str) -> bool:
            assert all(process.poll() is None for _, process in self.running), self.log()
            return self.passes(kind)

        startup = self.main["startupProbe"]
        try:
            wait_for("the startup probe", lambda: passes("startup"),
                     startup["periodSeconds"] * startup["failureThreshold"])
            wait_for("the readiness probe", lambda: passes("readiness"), 60)
        except AssertionError as error:
            raise AssertionError(f"{error}{self.log()}") from None
        assert passes("liveness"), self.log()

    def terminate(self) -> None:
        """Stops the containers at once, then the native sidecars, all within the grace period."""
        deadline = time.monotonic() + self.spec.get("terminationGracePeriodSeconds", 30)

        def stop(container: Object, process: subprocess.Popen[bytes]) -> None:
            if hook := container.get("lifecycle", {}).get("preStop"):
                self.spawn(container, hook["exec"]["command"]).wait()
            process.terminate()

        for is_native in (False, True):
            group = [one for one in self.running if bool(one[0].get("restartPolicy")) == is_native]
            threads = [threading.Thread(target=stop, args=one) for one in group]
            for thread in threads:
                thread.start()
            for thread, (container, process) in zip(threads, group):
                thread.join()
                status = process.wait(deadline - time.monotonic())
                assert status == 0 or container is not self.main, self.log()
        self.close()
