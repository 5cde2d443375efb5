"""Watches the demo's terminal as a visitor does, and checks each event with Halo itself."""

import http.cookiejar
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

DEMO = pathlib.Path(__file__).resolve().parents[2] / "tools/demo/demo.py"
TOKEN = "4be07d19c3a85f62e9170cb4d8a36f25"
CLUSTERS = "/api/hyperfleet/v1/clusters"


def until(condition, what):
    deadline = time.monotonic() + 200
    while not (found := condition()):
        assert time.monotonic() < deadline, f"gave up waiting for {what()}"
        time.sleep(0.2)
    return found


def descendants(pid):
    children = [int(child) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
                for child in read_if_there(file).split()]
    return children + [below for child in children for below in descendants(child)]


def read_if_there(file):
    try:
        return file.read_text()
    except OSError:
        return ""


class DemoTest(unittest.TestCase):
    def setUp(self):
        self.folder = self.scratch()
        self.server = pathlib.Path(os.environ["HALO_TEST_PROGRAMS"].split(":")[0]).resolve()
        (self.folder / "build").symlink_to(self.server.parent)
        (self.folder / "tokens").write_text(f"operator:{TOKEN}\n")
        self.browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))

    def scratch(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="halo.")))

    def spawn(self, command, log, **options):
        with log.open("w") as output:
            process = self.enterContext(
                subprocess.Popen(command, stdout=output, stderr=output, **options))
        self.addCleanup(process.send_signal, signal.SIGINT)
        return process

    def postgres(self):
        """Returns the flag that names it."""
        folder, user = self.scratch(), []
        if os.geteuid() == 0:
            shutil.chown(folder, "postgres")
            user = ["setpriv", "--init-groups", "--reuid=postgres", "--regid=postgres"]
        programs = os.environ.get("HALO_TEST_POSTGRES_BIN") or max(
            pathlib.Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: int(path.parts[-2]))
        subprocess.run([*user, f"{programs}/initdb", "-NDdata", "-Uhalo", "-Atrust", "-EUTF8",
                        "--locale=C"], cwd=folder, check=True, capture_output=True)
        log = self.folder / "postgres.log"
        self.spawn([*user, f"{programs}/postgres", "-FDdata", "-k", folder, "-h", ""], log,
                   cwd=folder)
        until(lambda: "ready to accept" in log.read_text(), log.read_text)
        (self.folder / "url").write_text(f"postgresql://halo@/postgres?host={folder}")
        return "--database-url-file=url"

    def command(self, *flags, state="demo"):
        return [sys.executable, DEMO, state, self.server, "serve", "--listen=127.0.0.1:0",
                "--log-level=warn", "--admin-token-file", "tokens", *flags]

    def start(self, *flags):
        self.terminal = self.folder / "terminal"
        self.demo = self.spawn(self.command(*flags), self.terminal, cwd=self.folder,
                               start_new_session=True)
        self.sees("Ctrl-C")
        self.link, self.url = self.sees(r"((http\S+)/auth/link\S+)").groups()

    def sees(self, pattern):
        def look():
            text = self.terminal.read_text()
            assert self.demo.poll() is None and "Traceback" not in text, text
            return re.search(pattern, text)
        return until(look, lambda: f"{pattern} in:\n{self.terminal.read_text()}")

    def press_ctrl_c(self):
        processes = descendants(self.demo.pid)
        self.assertGreaterEqual(len(processes), 2)
        os.killpg(self.demo.pid, signal.SIGINT)
        self.assertEqual(self.demo.wait(), 0, self.terminal.read_text())
        self.assertNotIn("Traceback", self.terminal.read_text())
        until(lambda: all(re.search(r"^$|\) Z ", read_if_there(pathlib.Path(f"/proc/{pid}/stat")))
                          for pid in processes), lambda: f"the end of {processes}")

    def shell(self, script):
        done = subprocess.run(["bash", "-ec", script], cwd=self.folder, capture_output=True,
                              text=True, env={**os.environ, "no_proxy": "*"})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def open(self, url, data=None, method=None):
        with self.browser.open(urllib.request.Request(url, data, method=method)) as response:
            return response.read().decode()

    def call(self, path, body=None, method=None):
        """It needs the session of the printed link."""
        data = None if body is None else json.dumps(body).encode()
        return json.loads(self.open(self.url + path, data, method) or "null")

    def cluster(self, name):
        found = self.call(f"{CLUSTERS}?search=name%3D'{name}'")["items"]
        return found[0] if found else None

    def assert_converges(self, name, generation):
        self.sees(f"Cluster {name} has converged at generation {generation}")
        self.assertIn(("Reconciled", "True"), [
            (one["type"], one["status"]) for one in self.cluster(name)["status"]["conditions"]])

    def spend(self):
        return self.call("/api/v1/budgets?budget=company")["budgets"][0]["spentUSD"]

    def assert_refused(self, command, why):
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=200)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(why, done.stderr)

    def test_each_event_happens_on_three_replicas_although_one_is_killed(self):
        self.start(self.postgres())
        self.assert_refused(self.command(), "another demo runs in demo")
        self.shell(self.sees(r"kill -9 .*")[0])
        # A request that reaches the replica while it dies gets no answer.
        self.sees("Replica 1 has ended")
        self.open(self.link)
        self.assertEqual(self.call("/api/v1/me")["org"], "halo-demo")
        spend = self.spend()
        self.assert_converges("asia-prod", 1)
        staging = self.sees(r"Cluster staging is gone, and waits to be restored: \S+/(\S+)")[1]
        self.assertIsNone(self.cluster("staging"))

        self.call(f"{CLUSTERS}/{staging}/restore", {})
        self.call(CLUSTERS, {"kind": "Cluster", "name": "mine", "spec": {"nodes": "many"},
                             "tenancy": {"team": "search"}})
        self.call(self.cluster("load-test")["href"], {"spec": {"nodes": 50}}, "PATCH")
        self.call(self.cluster("europe-prod")["href"], method="DELETE")
        self.assert_converges("staging", 3)
        self.assert_converges("mine", 1)
        self.assert_converges("load-test", 2)
        self.sees("Cluster europe-prod is gone")
        self.assertIsNone(self.cluster("europe-prod"))

        self.sees("Spend has risen")
        self.sees("ada@example.com has used up the budget each-user")
        self.assertNotEqual(self.spend(), spend)
        self.sees("halo-controller has killed large-2")
        self.sees("large-2 is killed, so it gets no more traffic")
        kills = self.call("/api/v1/killswitch")["killed"]
        self.assertEqual({kill["experiment"]: kill["by"] for kill in kills},
                         {"large-2": "halo-controller", "toggle:docs-search": "operator"})
        self.check_pull_request(self.sees(r"pull request .*large-2.*: (http\S+)")[1])
        self.sees("The audit log arrives")
        self.shell("build/halo audit verify --file demo/audit.jsonl "
                   "--public-key-file demo/audit.pub")
        self.sees("Replica 1 is back")
        until(lambda: self.call("/api/v1/summary")["replicas"] == 3, lambda: "three replicas")
        self.press_ctrl_c()

    def check_pull_request(self, url):
        until(lambda: url in json.dumps(self.call("/api/v1/effects")), lambda: "the effect")
        page = self.open(url)
        self.assertIn("<ins>+status: paused</ins>", page)
        self.assertIn("<b>Open.</b>", self.open(url, b"key=wrong"))
        key = re.search(r"name=key value=(\w+)", page)[1]
        self.assertIn("<b>Merged.</b>", self.open(url, f"key={key}".encode()))
        until(lambda: self.call("/api/v1/experiments/large-2")["status"] == "paused",
              lambda: "the merged policy")

    def check_member(self, link):
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            self.open(link[:-1])
        refusal.exception.close()
        self.open(link)
        self.assertIsNotNone(self.cluster("europe-prod"))
        self.assertIsNone(self.cluster("indexer"))
        created = self.call(CLUSTERS, {"kind": "Cluster", "name": "mine", "spec": {}})
        self.assertEqual(created["tenancy"], {"team": "payments"})

    def test_the_printed_commands_work_on_files_and_a_second_start_begins_afresh(self):
        self.start()
        printed = self.shell("grep '^  ' terminal | bash -e")
        for shown in ("europe-prod", "bruno@example.com", "of 20000.00", "Vera",
                      "event: killswitch", "The search index is down.", "too many errors",
                      "no longer killed", '"ring":"team"'):
            self.assertIn(shown, printed)
        self.assertEqual((printed.count("europe-prod"), printed.count("indexer")), (1, 2))
        self.check_member(self.sees(r"http\S+/member/\S+")[0])
        self.open(self.link)
        self.assertEqual({(token["role"], "tenant" in token, "kinds" in token)
                          for token in self.call("/api/v1/service-tokens")["tokens"]},
                         {("editor", True, True), ("adapter", False, True),
                          ("viewer", False, True), ("flags", False, False)})
        proposed = self.call("/api/v1/toggles/docs-search/propose",
                             {"reason": "<img src=x>", "default": True})
        self.assertIn("&lt;img src=x&gt;", self.open(proposed["prURL"]))
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            self.open(proposed["prURL"].replace("/example", "/api/v1/repos/example"))
        with refusal.exception:
            self.assertEqual(refusal.exception.code, 401)
        self.press_ctrl_c()

        self.start()
        self.open(self.link)
        self.assertIsNone(self.cluster("mine"))
        self.assertIsNotNone(self.cluster("europe-prod"))
        self.press_ctrl_c()

    def test_it_empties_no_other_folder_and_balances_only_on_loopback(self):
        self.assert_refused(self.command(state="."), "has files that are not the demo's")
        self.assertTrue((self.folder / "tokens").exists())
        self.assert_refused(self.command("--database-url-file=url", "--listen=0.0.0.0:0"),
                            "it is not a loopback address")
