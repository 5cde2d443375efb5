"""Tests what a runner needs under a supervisor: the token file, the probes and the metrics."""

import collections
import contextlib
import http.client
import http.server
import itertools
import os
import re
import threading
import unittest

from adapter_site import AdapterSite
from machine import reserve_port, until
from runbook import ROOT

# It notes the resource's name and generation, and waits while the file `hold` exists.
NOTE_RUN = """run=$(jq -r '.resource | "\\(.name) \\(.generation)"'); echo "$run" >>runs
while [ -e hold ]; do sleep 0.05; done"""


class Relay(http.server.ThreadingHTTPServer):
    """Passes requests on to a server, and first calls `before` with each one's path."""

    def __init__(self, cleanup, port):
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(handler):
                self.before(handler.path)
                link = http.client.HTTPConnection("127.0.0.1", port)
                with contextlib.closing(link):
                    link.request("GET", handler.path, headers=handler.headers)
                    answer = link.getresponse()
                    handler.send_response_only(answer.status)
                    handler.end_headers()
                    handler.wfile.write(answer.read())

        super().__init__(("127.0.0.1", 0), Handler)
        self.before = lambda path: None
        cleanup.enter_context(self)
        threading.Thread(target=self.serve_forever, args=[0.02]).start()
        cleanup.callback(self.shutdown)


class SupervisedTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))
        self.file, self.tokens_adapter = self.site.root / "token", "dns"
        self.token_id = self.put_token()

    def put_token(self):
        """Replaces the file at once, as a kubelet does. Returns the new token's id."""
        made = self.site.new_token(self.tokens_adapter)
        self.file.with_name("next").write_text(made["token"] + "\n")
        self.file.with_name("next").rename(self.file)
        return made["serviceToken"]["id"]

    def revoke(self, token_id):
        self.site.call(f"/api/v1/service-tokens/{token_id}/revoke", "POST", {"reason": "test"})

    def rotate(self):
        old, self.token_id = self.token_id, self.put_token()
        self.revoke(old)

    def start(self, script, *flags, url="", **variables):
        return self.site.start(
            [self.site.halo, "adapter", "run", "dns", "--kind=Zone", "--token-file=token", *flags,
             "--", "sh", "-c", script],
            HALO_SERVER=url or f"http://127.0.0.1:{self.site.ports[0]}", **variables)

    def start_listening(self, script, *flags):
        """Returns the runner, and a function that gets a path of its listener."""
        port = reserve_port(self.site.cleanup)
        runner = self.start(script, f"--listen=127.0.0.1:{port}", *flags)

        def get(path):
            self.assertIsNone(runner.poll(), self.site.log(runner))
            link = http.client.HTTPConnection("127.0.0.1", port)
            with contextlib.suppress(ConnectionRefusedError), contextlib.closing(link):
                link.request("GET", path)
                answer = link.getresponse()
                return answer.status, answer.read().decode()
            return 0, ""

        until(lambda: get("/healthz")[0] == 200, "the runner listens")
        return runner, get

    def await_metric(self, get, line):
        until(lambda: f"\nhalo_runner_{line}\n" in get("/metrics")[1], line)

    def test_no_resource_misses_a_run_while_the_token_rotates(self):
        site, hold = self.site, self.site.root / "hold"
        runner = self.start(NOTE_RUN, "--parallel=2", "--lease-ttl=1h")
        zones = {f"zone-{number}": site.create(f"zone-{number}") for number in range(4)}
        for generation in range(1, 5):
            for href in zones.values():
                self.assertEqual(site.report(href)["conditions"][0]["status"], "True")
            if generation < 4:
                # The token changes while two commands run and two resources wait.
                hold.touch()
                for href in zones.values():
                    site.patch(href, generation=generation)
                site.lines("runs", 4 * generation + 2)
                self.rotate()
                hold.unlink()
        self.assertEqual(collections.Counter(site.lines("runs")),
                         {f"{name} {generation}": 1
                          for name, generation in itertools.product(zones, range(1, 5))})
        self.assertEqual(site.log(runner).count('"leading"'), 1)
        self.assertNotRegex(site.log(runner), "answered 401|halo_sat_")

    def test_a_request_that_a_rotation_overtakes_is_repeated(self):
        relay = Relay(self.site.cleanup, self.site.ports[0])
        rotations = ["/api/v1/me", "/api/hyperfleet/v1/resources?size=1"]

        def rotate_once(path):
            if path in rotations:
                rotations.remove(path)
                self.rotate()

        relay.before = rotate_once
        self.tokens_adapter = "other"
        runner = self.start("true", url=f"http://127.0.0.1:{relay.server_port}")
        # Only a runner that got both answers knows this.
        self.site.await_log(runner, "cannot report on zones")
        self.assertEqual(rotations, [])

    def test_it_outlasts_an_empty_file_and_a_token_that_is_revoked_too_early(self):
        site = self.site
        runner, get = self.start_listening("true", "--lease-ttl=3s")
        zone = site.create("shop")
        site.report(zone)
        self.file.write_text("")
        site.patch(zone, size=1)
        site.report(zone)
        site.await_log(runner, "the last token stays")
        self.revoke(self.token_id)
        site.patch(zone, size=2)
        self.await_metric(get, "leading 0")
        until(lambda: get("/readyz")[0] == 503, "the runner is not ready")
        self.assertEqual(get("/healthz")[0], 200)
        self.put_token()
        self.assertEqual(site.report(zone)["conditions"][0]["status"], "True")
        until(lambda: get("/readyz")[0] == 200, "the runner is ready")

    def test_a_script_outlasts_a_short_time_without_the_watch(self):
        site, hold = self.site, self.site.root / "hold"
        hold.touch()
        zone = site.create("shop")
        runner = self.start(NOTE_RUN)
        site.lines("runs", 1)
        self.revoke(self.token_id)
        site.await_log(runner, "could not watch")
        site.await_log(runner, "could not renew the lease, which has time left")
        self.put_token()
        hold.unlink()
        self.assertEqual((site.message(zone), site.lines("runs")), ("", ["shop 1"]))

    def test_a_named_pipe_is_read_once(self):
        site = self.site
        self.file.rename(site.root / "kept")
        os.mkfifo(self.file)
        site.start(["sh", "-c", "exec cat kept >token"])
        runner = self.start("true")
        site.await_log(runner, '"leading"')
        self.assertEqual(site.message(site.create("shop")), "")
        self.assertNotIn("token file", site.log(runner))
        self.revoke(self.token_id)
        self.assertEqual(runner.wait(60), 1)

    def test_it_stays_alive_while_the_server_is_away(self):
        site = self.site
        site.replicas[0].kill()
        site.replicas[0].wait()
        self.assertEqual(self.start("true").wait(60), 1)
        runner, get = self.start_listening("true", "--lease-ttl=3s")
        site.await_log(runner, "waiting for the server")
        self.assertEqual(get("/readyz")[0], 503)
        server = site.serve(site.ports[0])
        until(lambda: get("/readyz")[0] == 200, "the runner is ready")
        server.kill()
        until(lambda: get("/readyz")[0] == 503, "the runner is not ready")
        self.assertEqual(get("/healthz")[0], 200)

    def test_metrics_count_the_runs_and_tell_the_leader(self):
        site, hold = self.site, self.site.root / "hold"
        hold.touch()
        leader, get = self.start_listening(
            f'{NOTE_RUN}; case $run in bad*) exit 3;; odd*) echo odd;; esac', "--backoff=1h",
            "--lease-ttl=1h")
        for name in ("good", "bad", "odd"):
            site.create(name)
        self.await_metric(get, "running_commands 3")
        hold.unlink()
        for reason in ("Succeeded", "Failed", "InvalidOutput"):
            self.await_metric(get, f'runs_total{{action="apply",reason="{reason}"}} 1')
        self.await_metric(get, "running_commands 0")
        self.await_metric(get, "leading 1")
        self.assertGreater(float(re.findall(r"\nhalo_runner_run_seconds_total (.*)",
                                            get("/metrics")[1])[0]), 0)
        _, other = self.start_listening("true")
        self.await_metric(other, "ready 1")
        self.await_metric(other, "leading 0")
        leader.terminate()
        self.assertEqual(leader.wait(60), 0)

    def test_the_file_wins_and_the_script_inherits_no_token(self):
        self.start("{ env; ls -l /proc/$$/fd; } >inherited", "--listen=127.0.0.1:0",
                   HALO_TOKEN=self.site.new_token("other")["token"])
        self.site.report(self.site.create("shop"))
        self.assertNotRegex((self.site.root / "inherited").read_text(),
                            "halo_sat_|/token\n|socket:")

    def test_the_units_command_runs_with_the_manuals_settings(self):
        site = self.site
        unit = (ROOT / "deploy/systemd/halo-adapter@.service.in").read_text()
        for old, new in {"%i": "dns", "@BINDIR@/halo": site.halo, "/etc/halo/adapters": ".",
                         "8080": str(site.ports[0])}.items():
            unit = unit.replace(old, new)
        unit = dict(re.findall(r"(?m)^(\w+)=(.*)", unit))
        page = (ROOT / "docs/operate/install.md").read_text()
        settings = re.search(r"printf '(.*)\\n'", page)[1].replace("Note", "Zone").split("\\n")
        variables = dict(one.split("=") for one in unit["Environment"].split() + settings)
        self.file.rename(site.root / "dns.token")
        # A shell expands these variables as systemd does.
        site.start(["sh", "-c", f"exec {unit['ExecStart']}"],
                   **variables | {"COMMAND": variables["COMMAND"].replace(
                       "/usr/local/bin/files.sh", "echo {}")})
        self.assertEqual(site.report(site.create("shop"))["conditions"][0]["status"], "True")

    def test_without_a_token_it_says_that_the_server_needs_one(self):
        runner = self.site.start([self.site.halo, "adapter", "run", "dns", "--kind=Zone", "--",
                                  "true"], HALO_SERVER=f"http://127.0.0.1:{self.site.ports[0]}")
        self.assertEqual(runner.wait(60), 1)
        self.assertIn("set HALO_TOKEN", self.site.log(runner))

    def test_wrong_use_runs_nothing(self):
        # This is the test's server, under a spelling that does not count as this machine's.
        plain = f"http://127.1:{self.site.ports[0]}"
        taken = f"--listen=127.0.0.1:{self.site.ports[0]}"
        token = self.file.read_text()
        for text, flags, url, cause in [(token, [], plain, "pass --insecure-http"),
                                        (token, [taken], "", "in use"),
                                        ("", [], "", "--token-file: "),
                                        ("one\ntwo\n", [], "", "expected one token"),
                                        (f"halo_sat_{'0' * 80}", [], "", "answered 401")]:
            self.file.write_text(text)
            runner = self.start("true", *flags, url=url)
            self.assertEqual(runner.wait(60), 1, cause)
            self.assertIn(cause, self.site.log(runner))
