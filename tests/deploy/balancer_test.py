"""The recipe for HAProxy runs in front of three replicas."""

import contextlib
import os
import re
import subprocess
import sys
import unittest

from builds import ROOT, run

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder, reserve_port, until  # noqa: E402
from postgres import start_on_one_postgres  # noqa: E402


def requests_to(replica, method):
    lines = re.findall(r"^hyperfleet_api_requests_total\{(.*)\} (\d+)", replica.call("/metrics"),
                       re.MULTILINE)
    return sum(int(count) for labels, count in lines if method in labels and CLUSTERS in labels)


class BalancerTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        programs = os.environ["HALO_BUILT_PROGRAMS"].split(":")
        self.replicas = [Folder(cleanup, programs) for _ in "abc"]
        start_on_one_postgres(cleanup, self.replicas)

        root, self.port = self.replicas[0].root, reserve_port(cleanup)
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=balancer",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "halo.pem", "-out", "halo.pem",
            cwd=root)
        text = (ROOT / "deploy/examples/haproxy.cfg").read_text()
        text = text.replace(":443", f"127.0.0.1:{self.port}").replace("/etc/haproxy", str(root))
        for name, replica in zip("abc", self.replicas):
            text = text.replace(f"halo-{name}.example.com:8080", f"127.0.0.1:{replica.port}")
        (root / "haproxy.cfg").write_text(text)
        haproxy = cleanup.enter_context(
            subprocess.Popen(["/usr/sbin/haproxy", "-q", "-db", "-f", root / "haproxy.cfg"]))
        cleanup.callback(haproxy.kill)
        self.created = 0
        self.send("--retry 9 --retry-connrefused")

    def send(self, flags=""):
        return self.replicas[0].run(
            f'curl -fsS --cacert "$cert" -H "Authorization: Bearer $HALO_TOKEN" {flags} "$url"',
            cert=self.replicas[0].root / "halo.pem", url=f"https://127.0.0.1:{self.port}{CLUSTERS}")

    def create_and_read(self, count):
        for _ in range(count):
            self.created += 1
            self.send(f"""-d '{{"kind": "Cluster", "name": "c-{self.created}", "spec": {{}}}}'""")
            self.assertIn(f'"total":{self.created}', self.send())

    def test_writes_go_to_the_first_ready_replica_and_reads_to_all(self):
        first, *others = self.replicas
        self.create_and_read(6)
        self.assertEqual([requests_to(one, "POST") for one in self.replicas], [6, 0, 0])
        self.assertTrue(all(requests_to(one, "GET") >= 2 for one in self.replicas))

        first.run("systemctl kill --signal=KILL halo")
        self.create_and_read(6)
        self.assertEqual([requests_to(one, "POST") for one in others], [6, 0])

        first.configure()
        until(lambda: self.create_and_read(1) or requests_to(first, "POST"), "it writes again")
