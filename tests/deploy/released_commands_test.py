"""Every command of the preceding release prints the same through a pipe as it does in this build.

Both programs get the newest recorded policy and store, and one server that serves them. A relay
before the server repeats its first answer, so a change and a new token are the same for both.
"""

import base64
import contextlib
import difflib
import hashlib
import http.client
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import unittest

from builds import ROOT, released_programs
from command_cases import CASES, CORRECTED, REMOVED, VARYING, WRITES_FILES

sys.path += [str(ROOT / "tools"), str(ROOT / "tests/operations")]
from from_help import read_commands  # noqa: E402
from machine import until  # noqa: E402
from postgres import start_without_machine  # noqa: E402
from release import releases  # noqa: E402

ALICE = "alice@example.com"
TOKEN = "4be07d19c3a85f62e9170cb4d8a36f25"

ROLLOUT = """\
apiVersion: halos.dev/v1
kind: Rollout
name: next
axis: traffic
status: active
step: some
experiment: opus-canary
change: {alias: default}
steps:
  - {name: some, strategy: canary, percent: 10, bake: 1d}
  - {name: most, strategy: canary, percent: 50, gates: {approval: true}}
"""
# The server's policy lacks this toggle, as it does while a pull request is open.
UNMERGED = "{apiVersion: halos.dev/v1, kind: Toggle, name: old, expires: 2020-01-01}"
CLUSTER = "{kind: Cluster, name: cluster-05, spec: {replicas: 50}}"
KIND = "{kind: Topic, plural: topics, required_adapters: [broker], deletion_delay: 1h}"
TOPIC = "{kind: Topic, name: %s, labels: {repo: topics}, spec: {partitions: 3}}"
# This script does not finish, so no report changes what the next runner gives it.
ADAPTER = '{ echo "$HALO_ACTION"; cat; } >partial; mv partial given; exec sleep 60'

# The server has no forge and no ClickHouse, so the relay answers for them.
PULL_REQUEST = {"prURL": "https://git.example.com/acme/policy/pull/1"}
CANNED = {"/clickhouse": "", "/propose": json.dumps(PULL_REQUEST),
          "/status": json.dumps(PULL_REQUEST),
          "/requests/.*/approve": json.dumps({"id": "a", "status": "approved", **PULL_REQUEST})}


class Relay(http.server.BaseHTTPRequestHandler):
    def answer(self, body):
        path = self.path.split("?")[0].rstrip("/")
        for end, text in CANNED.items():
            if self.command == "POST" and re.search(end + "$", path):
                return 200, {}, text.encode()
        with contextlib.closing(http.client.HTTPConnection(self.server.target)) as connection:
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            headers = {name: response.headers[name] for name in ("ETag", "X-Halo-Cursor")
                       if name in response.headers}
            return response.status, headers, response.read()

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        # A preview and the change that follows it can have the same path.
        # This build may ask for more fields of the same resources.
        request = (self.command, re.sub(r"fields=[^&]*", "", self.path))
        key = (request, self.server.requests.count(request))
        self.server.requests.append(request)
        if key not in self.server.answers:
            self.server.answers[key] = self.answer(body)
        status, headers, text = self.server.answers[key]
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def log_message(self, *_):
        pass


def clock(setting):
    return {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME": setting, "TZ": "UTC",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


def private_key(name):
    der = bytes.fromhex("302e020100300506032b657004220420") + hashlib.sha256(name.encode()).digest()
    label = " PRIVATE KEY-----\n"
    return f"-----BEGIN{label}{base64.b64encode(der).decode()}\n-----END{label}"


def run_adapter(argv, folder, env):
    """Stops the runner once it has started ADAPTER. What that script got counts as output."""
    given = folder / "given"
    with subprocess.Popen(argv, cwd=folder, env=env, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as runner:
        try:
            until(lambda: given.exists() or runner.poll() is not None, "the script has run")
        finally:
            runner.terminate()
        output, log = runner.communicate()
    assert given.exists(), log
    return subprocess.CompletedProcess(argv, runner.returncode, output + given.read_text(), log)


def newest_recorded(name):
    """A release has recorded only the stores with facts that the one before could not write."""
    return next(file for commit in releases().values()
                if (file := ROOT / "tests/released" / commit / name).exists())


def parts_of(case):
    code, user, words = re.fullmatch(r"(\d?) ?(alice )?(.*)", case).groups()
    return int(code or 0), bool(user), words


class ReleasedCommandsTest(unittest.TestCase):
    def setUp(self):
        self.old = released_programs() / "halo"
        self.server, self.new = os.environ["HALO_BUILT_PROGRAMS"].split(":")

    def write_files(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        kept = newest_recorded("files.tar.gz").parent
        _, mirror_url = start_without_machine(self.enterContext(contextlib.ExitStack()))
        self.recorded = json.loads((kept / "expected.json").read_text())
        requests = self.recorded["files_requests"]
        self.session = requests["live login"]["headers"]["Cookie"].split("=", 1)[1]
        files = {**self.recorded["config"], "policy/next.yaml": ROLLOUT, "admins": f"ops:{TOKEN}",
                 "cluster.yaml": CLUSTER, "kind.yaml": KIND, "adapter.sh": ADAPTER,
                 "orders.yaml": TOPIC % "orders", "refunds.yaml": TOPIC % "refunds",
                 "mirror-url": mirror_url,
                 "kill.pem": private_key("kill"), "workload.pem": private_key("workload"),
                 "credential": requests["live credential"]["headers"]["Authorization"].split()[1]}
        # This is the changelog's upgrade step for a budget without an action.
        files["policy/policy.yaml"] = re.sub(r"(limit\w+: \d+)}", r"\1, action: enforce}",
                                             files["policy/policy.yaml"])
        for name, text in files.items():
            (self.top / name).parent.mkdir(exist_ok=True)
            (self.top / name).write_text(text.replace("$DIR", str(self.top)))
            (self.top / name).chmod(0o600)
        for archive, folder in (("files", "."), ("files", "fresh"), ("kept", "fresh")):
            shutil.unpack_archive(kept / f"{archive}.tar.gz", self.top / folder)
        shutil.unpack_archive(newest_recorded("library.tar.gz"), self.top / "fresh")
        shutil.copytree(self.top / "policy", self.top / "fresh/checkout")
        (self.top / "fresh/checkout/old.yaml").write_text(UNMERGED)

    def start_server(self):
        flags = [flag.replace("$DIR", str(self.top)) for flag in self.recorded["flags"]]
        server = self.enterContext(subprocess.Popen(
            [self.server, "serve", "--listen=127.0.0.1:0", "--log-level=error", "--data-dir=data",
             "--admin-token-file=admins", *flags], cwd=self.top, stdout=subprocess.PIPE, text=True,
            env=clock(f"{self.recorded['time'] - int(time.time()):+}")))
        self.addCleanup(server.kill)
        self.relay = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Relay))
        self.relay.target = next(line for line in server.stdout
                                 if line.startswith("listening on")).split("//")[1].strip()
        threading.Thread(target=self.relay.serve_forever, args=[0.01]).start()
        self.addCleanup(self.relay.shutdown)

    def get(self, path):
        with contextlib.closing(http.client.HTTPConnection(self.relay.target)) as connection:
            connection.request("GET", "/api/v1/" + path, None, {"Authorization": f"Bearer {TOKEN}"})
            return json.load(connection.getresponse())

    def expand(self, words):
        """Asks the server for ids, which differ in each store and may come from an earlier case."""
        def id_in(path, **members):
            return next(item["id"] for item in self.get(path) if members.items() <= item.items())

        values = {
            "SERVER": lambda: f"http://127.0.0.1:{self.relay.server_port}",
            # The relay cannot pass a watch on.
            "DIRECT": lambda: f"http://{self.relay.target}",
            "START": lambda: time.strftime("%FT%TZ", time.gmtime(self.recorded["time"])),
            "DEVICE": lambda: id_in("devices", userID=ALICE),
            "REQUEST": lambda: id_in("requests", user=ALICE, status="pending"),
            "ENTRY": lambda: str(self.get("audit?limit=500")["entries"][2]["seq"]),
            "LOST_WRITE": lambda: self.get("recovery")["writes"][0]["id"]}
        return re.sub(r"\$(\w+)", lambda name: values[name[1]](), words)

    def run_halo(self, program, words, as_alice):
        """The clock stands still, and a command that writes files gets new copies of them."""
        folder = self.top / "fresh"
        if re.match(WRITES_FILES, words):
            shutil.rmtree(self.top / "work", ignore_errors=True)
            folder = shutil.copytree(folder, self.top / "work")
        url = self.expand("$SERVER")
        now = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(self.recorded["time"] + 300))
        login = {"HALO_SESSION": self.session} if as_alice else {"HALO_TOKEN": TOKEN}

        def run(halo, line):
            argv, checkout = [halo, *shlex.split(line)], folder / "checkout"
            env = {"HOME": str(folder), "PATH": os.defpath, "TERM": "xterm", "HALO_SERVER": url,
                   **login, **clock(now)}
            if line.startswith("adapter run"):
                return run_adapter(argv, checkout, env)
            return subprocess.run(
                argv, cwd=checkout, env=env, input=TOKEN if "--with-token" in line else "",
                capture_output=True, text=True, timeout=60, check=False)

        self.relay.requests = []
        if words.startswith("context"):
            run(self.old, f"login {url} --with-token --name prod").check_returncode()
        return run(program, words)

    def test_every_released_command_has_a_case_that_succeeds(self):
        tried = {re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)?|", words)[0]
                 for code, _, words in map(parts_of, CASES) if code == 0}
        for command in read_commands([str(self.old)])[1:]:
            name = command.name.removeprefix("halo ")
            if not command.usage.endswith(" SUBCOMMAND") and name not in REMOVED:
                first_words = set() if command.subcommands else {t.split(" ")[0] for t in tried}
                self.assertIn(name, tried | first_words)
        self.assertLessEqual(set(VARYING | CORRECTED), set(CASES))

    def test_only_the_named_commands_are_removed(self):
        old, new = ({command.name.removeprefix("halo ") for command in read_commands([str(halo)])}
                    for halo in (self.old, self.new))
        self.assertEqual(old - new, REMOVED)

    def test_output_and_exit_code_are_the_same(self):
        self.write_files()
        self.start_server()
        for case in CASES:
            code, as_alice, words = parts_of(self.expand(case))
            self.relay.answers = {}
            # A script for a shell has no JSON.
            for output in [""] if words.startswith("completion") else ["", " --output json"]:
                with self.subTest(case + output):
                    old, new = (self.run_halo(program, words + output, as_alice)
                                for program in (self.old, self.new))
                    self.assertEqual((old.returncode, new.returncode), (code, code),
                                     old.stderr + new.stderr)
                    _, differing = (VARYING | CORRECTED).get(case, ("", "^$"))
                    before, after = (re.sub(differing, "", run.stdout).splitlines(keepends=True)
                                     for run in (old, new))
                    changes = "".join(difflib.unified_diff(before, after, n=0))
                    self.assertFalse(changes, "\n" + changes[:3000])
