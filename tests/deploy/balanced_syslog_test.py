"""The audit log reaches the real rsyslog through the real HAProxy, whatever happens to the two."""

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import sys
import unittest

from builds import ROOT, run

sys.path.append(str(ROOT / "tests/operations"))
from machine import Folder, reserve_port, until  # noqa: E402

# HAProxy gives up on the backend after 1 s, which is within the sink's confirmSeconds.
HAPROXY = """
global
  hard-stop-after 1s
listen syslog
  mode tcp
  retries 1
  timeout connect 1s
  timeout client 1m
  timeout server 1m
  bind 127.0.0.1:{front} ssl crt {root}/both.pem
  server rsyslog 127.0.0.1:{back}
"""
RSYSLOG = """
global(workDirectory="{root}")
module(load="imtcp")
input(type="imtcp" address="127.0.0.1" port="{back}")
action(type="omfile" file="{root}/syslog")
"""
SINKS = """{{"export": {{"batchSize": 4, "pollIntervalSeconds": 1, "maxBackoffSeconds": 1,
  "sinks": [{{"name": "archive", "type": "syslog", "address": "127.0.0.1:{front}",
             "confirmSeconds": 3, "caFile": "{root}/cert.pem"}}]}}}}"""


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class BalancedSyslogTest(unittest.TestCase):
    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.halo = Folder(self.cleanup, os.environ["HALO_BUILT_PROGRAMS"].split(":"))
        root = self.root = self.halo.root
        self.front, self.back = reserve_port(self.cleanup), reserve_port(self.cleanup)
        self.kills = 0
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=balancer",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key.pem", "-out", "cert.pem",
            cwd=root)
        (root / "both.pem").write_text(
            (root / "cert.pem").read_text() + (root / "key.pem").read_text())
        for name, text in (("haproxy.cfg", HAPROXY), ("rsyslog.conf", RSYSLOG), ("sinks", SINKS)):
            (root / name).write_text(text.format(root=root, front=self.front, back=self.back))
        # Ubuntu's AppArmor profile is meant for the system's daemon and knows only its files.
        shutil.copy("/usr/sbin/rsyslogd", root)
        self.start_rsyslog()
        self.start_haproxy()
        self.halo.configure(HALO_AUDIT_CONFIG=root / "sinks")

    def start(self, port, *command):
        process = self.cleanup.enter_context(subprocess.Popen(command))
        self.cleanup.callback(process.kill)
        until(lambda: is_listening(port), f"{command[0]} listens")
        return process

    def start_rsyslog(self):
        self.rsyslog = self.start(self.back, self.root / "rsyslogd", "-n", "-iNONE", "-f",
                                  self.root / "rsyslog.conf")

    def stop_rsyslog(self):
        self.rsyslog.terminate()
        self.rsyslog.wait()

    def start_haproxy(self, *flags):
        self.haproxy = self.start(self.front, "/usr/sbin/haproxy", "-q", "-db", "-f",
                                  self.root / "haproxy.cfg", *flags)

    def act(self):
        """Appends five entries, and lets another program log a line with a brace."""
        for _ in range(5):
            self.kills += 1
            self.halo.call(f"/api/v1/experiments/exp-{self.kills}/kill", {"reason": "a } b"})
        with socket.socket() as other, contextlib.suppress(ConnectionError):
            other.connect(("127.0.0.1", self.back))
            other.sendall(b'<14>Dec 26 10:00:00 host app: cannot parse {"open\n')

    def sink(self):
        return self.halo.call("/api/v1/audit/sinks")["sinks"][0]

    def await_last_entry(self):
        log = self.root / "syslog"
        until(lambda: log.exists() and f'"exp-{self.kills}"' in log.read_text(), "it arrives")

    def test_every_entry_arrives_across_a_stop_a_pause_a_restart_and_a_reload(self):
        self.act()
        self.await_last_entry()

        self.stop_rsyslog()
        self.act()
        until(lambda: "lastError" in self.sink(), "the sink shows that rsyslog is away")
        self.assertGreaterEqual(self.sink()["lag"], 5)
        self.start_rsyslog()
        self.await_last_entry()

        self.rsyslog.send_signal(signal.SIGSTOP)
        self.act()
        self.rsyslog.send_signal(signal.SIGCONT)
        self.stop_rsyslog()
        self.start_rsyslog()
        self.act()
        self.await_last_entry()

        earlier = self.haproxy
        self.start_haproxy("-sf", str(earlier.pid))
        self.act()
        earlier.wait(60)
        self.act()
        self.await_last_entry()

        until(lambda: self.sink()["lag"] == 0 and "lastError" not in self.sink(), "all is sent")
        self.stop_rsyslog()
        run("gzip", self.root / "syslog")
        head = self.halo.call("/api/v1/audit")["head"]
        self.assertIn("entries 1 to", run(self.root / "bin/halo", "audit", "verify", "--file",
                                          self.root / "syslog.gz", "--expect-head", head))
