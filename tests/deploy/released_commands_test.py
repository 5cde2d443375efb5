"""Every command of the last release prints the same through a pipe as it does in this build.

Both programs get the release's recorded policy and store, and one server that serves them. A relay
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

from builds import LAST_RELEASE, ROOT, released_programs

sys.path.append(str(ROOT / "tools"))
from from_help import read_commands  # noqa: E402

KEPT = ROOT / "tests/released" / LAST_RELEASE
TOKEN = "0123456789abcdef0123456789abcdef"
DEVICE = "1b73a8ec-4765-4038-bf39-872a638498f3"
STORE = "--data-dir ../data"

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

# The commands run in this order in a checkout, with HALO_SERVER set. A number at the start is the
# exit code, and `alice` stands for her session instead of the operator's token.
COMMANDS = f"""\
--version
2
2 exp
2 devics
2 kill opus-canary
policy check
1 policy check nowhere
policy compile
whoami --user alice@example.com --groups platform
whoami --user alice@example.com --groups Platform
toggle list
toggle stale
toggle eval --user alice@example.com
toggle eval --user alice@example.com --policy-dir . --ring team --killed old
exp list
exp list --server $SERVER
exp show opus-canary
exp show opus-canary --server $SERVER
exp analyze opus-canary --clickhouse-url $SERVER/clickhouse
exp start checkout
exp pause opus-canary
exp conclude opus-canary
1 exp start opus-canary
rollout list
rollout plan next
rollout status next
rollout status next {STORE}
rollout status next --server $SERVER --policy-dir .
rollout simulate next
rollout advance next --reason r --dry-run
rollout pause next --reason r --dry-run
rollout rollback next --reason r --dry-run
controller run --once --no-pr --data-dir ../new --clickhouse-url $SERVER/clickhouse
agents list
audit verify {STORE} --public-key-file ../../audit.pub
audit verify --file ../kept/files-audit.jsonl
audit prove 3 {STORE}
audit check ../kept/files-proof.jsonl --public-key-file ../../audit.pub
backup ../copy.db {STORE}
doctor --policy-dir . {STORE}
journal streams {STORE}
journal cat {STORE}
journal tail {STORE} --stream killswitch --from 4 --to 5
journal export {STORE} --stream resources --file ../out
journal trim {STORE} --stream resources --older-than 1d --file ../out
journal diff {STORE} --compare ../data
journal verify {STORE}
replay {STORE} --print
kills
devices
devices list
devices show {DEVICE}
1 devices show none
users show alice@example.com
requests
requests list --status pending
effects
alice me
alice me devices
alice catalog
alice launch laptop
console
budget
budget status --key org
scim
scim status
scim users
scim groups
scim token
agents revocations
alice agents delegate planner
agents egress search --credential-file ../../credential
agents revoke --subject agent:planner --reason r
kill opus-canary --reason r
unkill opus-canary
toggle kill github-mcp --unkill
toggle propose github-mcp --default on --reason r
exp propose opus-canary --status paused
requests approve wgxzxe8uxfmo
requests deny wgxzxe8uxfmo --note r
alice requests create mcp-server wiki --justification r
devices revoke {DEVICE}
users revoke-sessions bob@example.com
alice logout
""".splitlines()

# These results differ on purpose. Each has its reason, and a pattern for the part that differs.
LINE_SEPARATOR = ("JSON now escapes a line separator, which keeps its value", r"\u2028|\\u2028")
NEW_STREAM = ("the stream `recovery` is new",
              r'recovery  .*\n|,\{"name":"recovery"[^{}]*(\{\})?\}|\{\}\n\Z')
CORRECTED = {
    "toggle eval --user alice@example.com": (
        "a toggle that the server has killed was shown as on",
        r'(on |off)(?=  github-mcp)| +(the toggle is killed|killed by .*)\n'
        r'|\{"kill(ed)?":[^\]]*"name":"github-mcp".*?"why":"[^"]*"\}'),
    f"doctor --policy-dir . {STORE}": (
        "it has more checks to skip, and `1 issues` lost its s; free space changes by itself",
        r'skip .*\n|\{"advice":"","area":"\w+","grade":"skip"[^}]*\},|(?<=1 issue)s|\d+ of \d+'),
    "whoami --user alice@example.com --groups Platform": (
        "JSON has a new member for names in another case", r',"warnings":\[.*?matters"\]'),
    f"journal cat {STORE}": LINE_SEPARATOR,
    f"journal streams {STORE}": NEW_STREAM,
    f"journal diff {STORE} --compare ../data": NEW_STREAM,
    f"journal verify {STORE}": NEW_STREAM,
    f"replay {STORE} --print": tuple(map("|".join, zip(LINE_SEPARATOR, NEW_STREAM))),
    "scim token": ("each token is random", r"[\w-]{43,64}"),
}
WRITES_FILES = "exp (start|pause|conclude)|backup|controller|journal (export|trim)"

# The server has no forge and no ClickHouse, so the relay answers for them.
PULL_REQUEST = {"prURL": "https://git.example.com/acme/policy/pull/1"}
CANNED = {"/clickhouse": "", "/propose": json.dumps(PULL_REQUEST),
          "/status": json.dumps(PULL_REQUEST),
          "/approve": json.dumps({"id": "a", "status": "approved", **PULL_REQUEST})}


class Relay(http.server.BaseHTTPRequestHandler):
    def answer(self, body):
        path = self.path.split("?")[0].rstrip("/")
        for end, text in CANNED.items():
            if self.command == "POST" and path.endswith(end):
                return 200, text.encode()
        with contextlib.closing(http.client.HTTPConnection(self.server.target)) as connection:
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            return response.status, response.read()

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        key = (self.command, self.path)
        if key not in self.server.answers:
            self.server.answers[key] = self.answer(body)
        status, text = self.server.answers[key]
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_GET

    def log_message(self, *_):
        pass


def clock(setting):
    return {"LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1", "FAKETIME": setting, "TZ": "UTC",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


def private_key(name):
    der = bytes.fromhex("302e020100300506032b657004220420") + hashlib.sha256(name.encode()).digest()
    label = " PRIVATE KEY-----\n"
    return f"-----BEGIN{label}{base64.b64encode(der).decode()}\n-----END{label}"


def parts_of(case):
    code, user, words = re.fullmatch(r"(\d?) ?(alice )?(.*)", case).groups()
    return int(code or 0), bool(user), words


class ReleasedCommandsTest(unittest.TestCase):
    def setUp(self):
        self.old = released_programs(LAST_RELEASE) / "halo"
        self.server, self.new = os.environ["HALO_BUILT_PROGRAMS"].split(":")

    def write_files(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.recorded = json.loads((KEPT / "expected.json").read_text())
        requests = self.recorded["files_requests"]
        self.session = requests["live login"]["headers"]["Cookie"].split("=", 1)[1]
        files = {**self.recorded["config"], "policy/next.yaml": ROLLOUT, "admins": f"ops:{TOKEN}",
                 "kill.pem": private_key("kill"), "workload.pem": private_key("workload"),
                 "credential": requests["live credential"]["headers"]["Authorization"].split()[1]}
        (self.top / "policy").mkdir()
        for name, text in files.items():
            (self.top / name).write_text(text.replace("$DIR", str(self.top)))
            (self.top / name).chmod(0o600)
        for archive, folder in (("files", "."), ("files", "fresh"), ("kept", "fresh")):
            shutil.unpack_archive(KEPT / f"{archive}.tar.gz", self.top / folder)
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

    def run_halo(self, program, words, as_alice):
        """The clock stands still, and a command that writes files gets new copies of them."""
        folder = self.top / "fresh"
        if re.match(WRITES_FILES, words):
            shutil.rmtree(self.top / "work", ignore_errors=True)
            folder = shutil.copytree(folder, self.top / "work")
        url = f"http://127.0.0.1:{self.relay.server_port}"
        now = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(self.recorded["time"] + 300))
        login = {"HALO_SESSION": self.session} if as_alice else {"HALO_TOKEN": TOKEN}
        return subprocess.run(
            [program, *shlex.split(words.replace("$SERVER", url))], cwd=folder / "checkout",
            env={"HOME": str(self.top), "PATH": os.defpath, "TERM": "xterm", "HALO_SERVER": url,
                 **login, **clock(now)},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)

    def test_every_released_command_has_a_case_that_succeeds(self):
        tried = {re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)?|", words)[0]
                 for code, _, words in map(parts_of, COMMANDS) if code == 0}
        for command in read_commands([str(self.old)])[1:]:
            name = command.name.removeprefix("halo ")
            if not command.usage.endswith(" SUBCOMMAND"):
                first_words = set() if command.subcommands else {t.split(" ")[0] for t in tried}
                self.assertIn(name, tried | first_words)
        self.assertLessEqual(set(CORRECTED), set(COMMANDS))

    def test_output_and_exit_code_are_the_same(self):
        self.write_files()
        self.start_server()
        for case in COMMANDS:
            code, as_alice, words = parts_of(case)
            self.relay.answers = {}
            for output in ("", " --output json"):
                with self.subTest(case + output):
                    old, new = (self.run_halo(program, words + output, as_alice)
                                for program in (self.old, self.new))
                    self.assertEqual((old.returncode, new.returncode), (code, code),
                                     old.stderr + new.stderr)
                    _, differing = CORRECTED.get(case, ("", "^$"))
                    before, after = (re.sub(differing, "", run.stdout).splitlines(keepends=True)
                                     for run in (old, new))
                    changes = "".join(difflib.unified_diff(before, after, n=0))
                    self.assertFalse(changes, "\n" + changes[:3000])
