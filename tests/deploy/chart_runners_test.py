"""The chart's runners: what it renders, what it refuses, and their pods beside the server's."""

import base64
import contextlib
import http.client
import json
import re
import select
import socket
import socketserver
import ssl
import subprocess
import threading
import time
import unittest

from builds import ROOT, run
from chart_secrets import OPERATOR, Namespace
from chart_tools import CHART, HELM_VERSIONS, Refused, pod_spec, programs, render, yaml
from kube_machine import ADDRESS, ApiServer, Machine, api_server_programs, wait_for
from kube_pod import Pod

MANUAL = (ROOT / "docs/operate/kubernetes.md").read_text().split("\n## Run an adapter\n")[1]
FROM_MANUAL = yaml.safe_load(MANUAL.split("```yaml")[1].split("```")[0])["halo"]["runners"]["files"]
RUNNER, SERVER = "halo-halos-runner-files", "halo-halos-server"
HOST = f"{SERVER}.halo.svc"
NOTES = "/api/hyperfleet/v1/notes"
ISSUER = {"issuer_url": "https://kubernetes.default.svc", "jwk_cert_file": "/etc/keys.json",
          "audience": "halo", "identity_claim": "sub"}
TLS = {"enabled": True, "cert_file": "/etc/tls.crt", "key_file": "/etc/tls.key"}
# The script of the manual's image. A slow run needs some time after SIGTERM, and leaves a mark.
SCRIPT = """#!/bin/sh
name=$(jq -r .resource.name)
env >/tmp/env
if [ "$name" = slow ] && [ ! -e /tmp/hurry ]; then
  trap 'sleep 3; touch /tmp/drained; exit 1' TERM
  touch /tmp/started
  while true; do sleep 0.1; done
fi
"""


def values(runner=None, server=None, **more):
    """The manual's runner with these changes, beside a server in memory that has its kind."""
    return {"compat": "halos", "policy": {"gitSync": {"repo": ""}},
            "server": {"persistence": {"enabled": False}},
            "halo": {"adminTokens": {"existingSecret": "operators"}, "checkEgress": True,
                     "runners": {"files": FROM_MANUAL | (runner or {})}},
            "config": {"server": {"jwt": {"enabled": True}} | (server or {}),
                       "entities": [{"kind": "Note", "plural": "notes",
                                     "required_adapters": ["files"]}]}} | more


class ChartRunnersTest(unittest.TestCase):
    def test_values_that_cannot_work_or_would_expose_the_token_are_refused(self):
        for runner, message in [
                ({"insecureHTTP": False}, "in plain text"),
                ({"insecureHTTP": False, "url": "http://halo.example.com"}, "in plain text"),
                ({"url": "https://halo.example.com"}, "would block the calls of halo.runners"),
                ({"url": "halo.example.com"}, "url"),
                ({"token": {}}, "needs a token"),
                ({"token": {"audience": "halo"}}, "needs the cluster as an issuer"),
                ({"token": {"audience": "halo", "existingSecret": "a"}}, "only one of them"),
                ({"ca": {"existingConfigMap": "a", "existingSecret": "a"}}, "only one of them"),
                ({"command": []}, "needs kind and command"),
                ({"image": {"tag": "1"}}, "needs a repository"),
                ({"args": ["--grace-period=5m"]}, "set gracePeriodSeconds"),
                ({"args": ["--server", "http://halo.example.com"]}, "set url"),
                ({"tokn": {}}, "tokn")]:
            with self.subTest(runner), self.assertRaisesRegex(Refused, message):
                render(values(runner))
        with self.assertRaisesRegex(Refused, "has no server"):
            render(values() | {"server": {"enabled": False}})

    def test_only_a_plain_url_gets_the_flag_for_it(self):
        for runner, server, is_plain in [({}, {}, True), ({}, {"tls": TLS}, False),
                                         ({"url": f"https://{HOST}.cluster.local"}, {}, False)]:
            pod = pod_spec(render(values(runner, server))[f"Deployment/{RUNNER}"])
            self.assertEqual("--insecure-http" in pod["containers"][0]["args"], is_plain)

    def test_it_listens_in_the_servers_family_but_never_on_loopback(self):
        for host, address in [("0.0.0.0", ":9090"), ("127.0.0.1", ":9090"), ("::", "[::]:9090")]:
            pod = pod_spec(render(values(server={"host": host}))[f"Deployment/{RUNNER}"])
            self.assertIn(f"--listen={address}", pod["containers"][0]["args"])

    def test_the_policies_join_the_runner_with_the_server_and_its_targets(self):
        target = {"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}
        objects = render(values({"egress": [target]}))

        def rule(direction, name, port):
            return {direction: [{"podSelector": objects[f"Deployment/{name}"]["spec"]["selector"]}],
                    "ports": [{"protocol": "TCP", "port": port}]}

        runner, server = (objects[f"NetworkPolicy/{name}"]["spec"] for name in (RUNNER, SERVER))
        self.assertEqual(runner["egress"], [rule("to", SERVER, 8080), target])
        self.assertEqual(server["ingress"], [rule("from", RUNNER, 8080)])
        self.assertEqual([one["ports"] for one in runner["ingress"]],
                         [[{"protocol": "TCP", "port": 9090}]])

    def test_the_policies_take_rules_under_the_name_of_a_runner_only(self):
        rules = {"egress": {"runner-files": [{"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}]}}
        self.assertIn("192.0.2.0/24", json.dumps(render(values(networkPolicy=rules))))
        with self.assertRaisesRegex(Refused, "networkPolicy.egress.runner-files is unknown"):
            render({"networkPolicy": rules})

    def test_several_runners_keep_apart_and_are_scraped(self):
        given = values({"replicas": 2}, fullnameOverride="a" * 63, serviceMonitor={"enabled": True})
        given["halo"]["runners"] |= {"other": FROM_MANUAL | {"serviceAccountName": "own"},
                                     "removed": None}
        objects, same = (render(given, version=version) for version in HELM_VERSIONS)
        self.assertEqual(objects, same)
        files, other = (f"{'a' * 50}-runner-{key}" for key in ("files", "other"))
        shared = {"Deployment", "Service", "ServiceMonitor", "NetworkPolicy"}
        self.assertEqual({name for name in objects if "-runner-" in name},
                         {f"{kind}/{name}" for kind in shared for name in (files, other)} |
                         {f"ServiceAccount/{files}", f"PodDisruptionBudget/{files}"})
        self.assertEqual([port["name"] for port in objects[f"Service/{files}"]["spec"]["ports"]],
                         ["metrics"])
        pods = [pod_spec(objects[f"Deployment/{name}"]) for name in (files, other)]
        self.assertEqual([(pod["serviceAccountName"], pod.get("automountServiceAccountToken"))
                          for pod in pods], [(files, False), ("own", None)])

    def test_the_schema_has_the_documented_keys(self):
        schema = json.loads((CHART / "values.schema.json").read_text())
        self.assertEqual(schema["definitions"]["runner"]["properties"].keys(),
                         yaml.safe_load((CHART / "defaults/runner.yaml").read_text()).keys())


class Service(socketserver.ThreadingTCPServer):
    """Passes connections from the Service's port on to `pod`, as a node would."""

    daemon_threads = allow_reuse_address = True

    def __init__(self, service):
        self.port, self.pod = service["spec"]["ports"][0], None
        super().__init__((ADDRESS, self.port["port"]), socketserver.BaseRequestHandler)
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def finish_request(self, request, client_address):
        if pod := self.pod:
            target = pod.address, pod.port(self.port["targetPort"])
            with contextlib.suppress(OSError), socket.create_connection(target) as server:
                peers = {request: server, server: request}
                while data := (source := select.select([*peers], [], [])[0][0]).recv(65536):
                    peers[source].sendall(data)


def encode(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class ChartRunnerPodsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        programs()
        api_server_programs()
        cls.machine = cls.enterClassContext(Machine())
        cls.namespace = Namespace(cls.machine)
        cls.key, cls.certificate = (cls.machine.folder / name for name in ("tls.key", "tls.crt"))
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=halo",
            "-addext", f"subjectAltName=DNS:{HOST}", "-out", cls.certificate, "-keyout", cls.key)

    def install(self, runner=None, server=None):
        """Renders the release, and opens its Service."""
        # The pods get Halo's programs by this name, and the script as a file of their root.
        image = {"image": {"repository": "tools/halo"}, "command": ["sh", "/app/files.sh"]}
        self.objects = render(values(image | (runner or {}), server))
        self.around = self.namespace.empty_database(self.objects)
        modulus = run("openssl", "rsa", "-in", self.key, "-noout", "-modulus").split("=")[1]
        key = {"kty": "RSA", "kid": "k", "e": "AQAB", "n": encode(bytes.fromhex(modulus))}
        self.around.files |= {
            "etc/hosts": f"{ADDRESS} {HOST}\n", "app/files.sh": SCRIPT,
            "etc/tls.crt": self.certificate.read_text(), "etc/tls.key": self.key.read_text(),
            "etc/keys.json": json.dumps({"keys": [key]})}
        self.namespace.special["ConfigMap/authority"] = {"ca.crt": self.certificate.read_text()}
        self.service = self.enterContext(Service(self.objects[f"Service/{SERVER}"]))
        self.addCleanup(self.service.shutdown)
        self.is_tls = "tls" in (server or {})

    def pod(self, name):
        pod = Pod(self.machine, self.objects[f"Deployment/{name}"], self.around)
        self.addCleanup(pod.close)
        return pod

    def ready(self, pod):
        pod.start()
        pod.wait_until_ready()
        return pod

    def serve(self):
        self.server = self.service.pod = self.ready(self.pod(SERVER))

    def call(self, path, body=None):
        link = http.client.HTTPConnection(self.server.address, self.server.port("http"))
        with contextlib.closing(link):
            link.connect()
            if self.is_tls:
                context = ssl.create_default_context(cafile=self.certificate)
                link.sock = context.wrap_socket(link.sock, server_hostname=HOST)
            link.request("POST" if body else "GET", path, body and json.dumps(body),
                         OPERATOR | {"Content-Type": "application/json"})
            answer = link.getresponse()
            text = answer.read()
        self.assertLess(answer.status, 300, text)
        return json.loads(text)

    def put_token(self):
        """Writes a new token to the Secret, and returns its id."""
        made = self.call("/api/v1/service-tokens", {"name": "files", "role": "adapter",
                                                    "adapter": "files", "kinds": ["Note"]})
        self.namespace.special["Secret/files-token"] = {"token": made["token"]}
        return made["serviceToken"]["id"]

    def create(self, name):
        return self.call(NOTES, {"kind": "Note", "name": name, "spec": {}})["href"]

    def await_success(self, pod, href):
        try:
            wait_for("a report", lambda: self.call(f"{href}/statuses")["items"] and all(
                one["status"] == "True"
                for one in self.call(f"{href}/statuses")["items"][0]["conditions"]), 60)
        except AssertionError:
            self.fail(pod.log())

    def test_the_manuals_runner_follows_its_secret_and_hands_over_in_time(self):
        # Nothing listens at the proxy's address, so the runner must not use it.
        self.install({"extraEnv": [{"name": "http_proxy", "value": f"http://{ADDRESS}:3128"}]})
        self.serve()
        old = self.put_token()
        first = self.ready(self.pod(RUNNER))
        self.await_success(first, self.create("before"))
        self.assertNotIn("halo_sat_", (first.volumes["tmp"] / "env").read_text())
        self.put_token()
        first.make_volume(first.spec["volumes"][1])
        self.call(f"/api/v1/service-tokens/{old}/revoke", {"reason": "rotated"})
        self.await_success(first, self.create("after"))
        self.assertIn("\nhalo_runner_leading 1\n", first.get("metrics", "/metrics")[1])

        slow = self.create("slow")
        wait_for("the slow run", (first.volumes["tmp"] / "started").exists)
        second = self.pod(RUNNER)
        (second.volumes["tmp"] / "hurry").touch()
        self.ready(second)
        first.terminate()
        self.assertTrue((first.volumes["tmp"] / "drained").exists())
        self.await_success(second, slow)

    def test_it_checks_the_servers_certificate(self):
        self.install({"insecureHTTP": False, "ca": {"existingConfigMap": "authority"}},
                     {"tls": TLS})
        self.serve()
        self.put_token()
        self.await_success(self.ready(self.pod(RUNNER)), self.create("hello"))
        stranger = self.pod(RUNNER)
        (stranger.volumes["halo-access"] / "ca.crt").write_text(self.namespace.usual["tls.crt"])
        stranger.start()
        wait_for("the refusal", lambda: re.search("waiting for the server.*SSL", stranger.log()))
        self.assertFalse(stranger.passes("readiness"))

    def test_it_gets_in_with_the_token_of_its_service_account(self):
        self.install({"token": {"audience": "halo"}},
                     {"jwt": {"enabled": True, "configs": [ISSUER]}})
        self.serve()
        runner = self.pod(RUNNER)
        (source,) = runner.spec["volumes"][1]["projected"]["sources"]
        asked = source["serviceAccountToken"]
        claims = {"iss": ISSUER["issuer_url"], "aud": [asked["audience"]],
                  "sub": f"system:serviceaccount:halo:{runner.spec['serviceAccountName']}",
                  "exp": int(time.time()) + asked["expirationSeconds"]}
        text = ".".join(encode(json.dumps(part).encode())
                        for part in ({"alg": "RS256", "kid": "k"}, claims))
        signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key],
                                            input=text.encode())
        (runner.volumes["halo-access"] / asked["path"]).write_text(f"{text}.{encode(signature)}")
        self.await_success(self.ready(runner), self.create("hello"))

    def test_without_a_token_it_waits_for_an_open_server(self):
        self.install({"token": {}}, {"jwt": {"enabled": False}})
        runner = self.pod(RUNNER)
        runner.start()
        wait_for("an attempt", lambda: "waiting for the server" in runner.log())
        wait_for("the probes", lambda: runner.passes("startup") and runner.passes("liveness"))
        self.assertFalse(runner.passes("readiness"))
        self.serve()
        runner.wait_until_ready()
        self.await_success(runner, self.create("hello"))

    def test_its_probes_answer_over_ipv6_if_the_servers_do(self):
        self.install({"token": {}}, {"host": "::", "jwt": {"enabled": False}})
        runner = self.pod(RUNNER)
        runner.start()
        wait_for("the probe over IPv4", lambda: runner.passes("startup"))
        connect = f"exec 3<>/dev/tcp/::1/{runner.port('metrics')}"
        self.assertEqual(runner.spawn(runner.main, ["bash", "-c", connect]).wait(), 0, runner.log())

    def test_a_command_gets_no_addresses_of_services(self):
        self.install({"token": {}}, {"jwt": {"enabled": False}})
        self.serve()
        runner = self.ready(self.pod(RUNNER))
        self.await_success(runner, self.create("hello"))
        self.assertNotIn("_SERVICE_HOST", (runner.volumes["tmp"] / "env").read_text())

    def test_ssh_finds_the_pods_user_in_the_manuals_image(self):
        self.install({"token": {}}, {"jwt": {"enabled": False}})
        added = "".join(re.findall(r"RUN echo '(.*)' >>/etc/passwd", MANUAL))
        for users, status in ("", 255), (added, 0):
            self.around.files["etc/passwd"] = f"{users}\n"
            runner = self.pod(RUNNER)
            # With -G, ssh only prints its settings.
            self.assertEqual(runner.spawn(runner.main, ["ssh", "-G", "localhost"]).wait(), status)

    def test_the_api_server_accepts_its_objects(self):
        api = ApiServer(self.machine)
        api.call("POST", "/api/v1/namespaces", {"metadata": {"name": "halo"}})
        given = values({"replicas": 2, "token": {"audience": "halo"},
                        "ca": {"existingSecret": "tls"}}, {"jwt": {"enabled": True,
                                                                   "configs": [ISSUER]}})
        given["halo"]["runners"]["other"] = FROM_MANUAL
        for thing in render(given).values():
            api.create(thing, "dryRun=All")
