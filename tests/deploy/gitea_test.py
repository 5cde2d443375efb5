"""Pull requests on the real Gitea, set up by the commands of docs/reference/forges.md."""

import contextlib
import http.client
import http.server
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Iterator
from typing import Any

from builds import ROOT, SCRATCH, run
from gitea_server import eventually, gitea_program, gitea_server

SETUP, SERVE, COMMANDS = re.findall(r"^```sh\n(.*?)^```",
                                    (ROOT / "docs/reference/forges.md").read_text(),
                                    re.MULTILINE | re.DOTALL)
TOKENS = {name: secrets.token_hex(32) for name in ("ann", "ben", "dan", "carol")}


class Front(http.server.ThreadingHTTPServer):
    """A proxy before Gitea. It can lose the answer to a creation, and then the API is down."""

    def __init__(self, target: str):
        super().__init__(("127.0.0.1", 0), Forward)
        self.target = target.removeprefix("http://")
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.loses_answer = self.is_down = False


class Forward(http.server.BaseHTTPRequestHandler):
    server: Front

    def forward(self) -> None:
        front = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(http.client.HTTPConnection(front.target)) as gitea:
            gitea.request(self.command, self.path, body, dict(self.headers))
            answer = gitea.getresponse()
            text = answer.read()
        if front.loses_answer and self.command == "POST" and self.path.endswith("/pulls"):
            front.loses_answer, front.is_down = False, True
        if front.is_down and self.path.startswith("/api/"):
            self.send_error(502)
            return
        self.send_response(answer.status)
        for name in "Content-Type", "WWW-Authenticate":
            if value := answer.getheader(name):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PATCH = forward

    def log_message(self, *_: Any) -> None:
        pass


class GiteaTest(unittest.TestCase):
    def setUp(self):
        gitea = self.enterContext(gitea_server())
        self.repository = gitea.repository("policy", ROOT / "tools/demo/policy")
        self.front = self.enterContext(Front(gitea.url))
        threading.Thread(target=self.front.serve_forever).start()
        self.addCleanup(self.front.shutdown)

        self.home = pathlib.Path(tempfile.mkdtemp(dir=SCRATCH))
        shutil.copy(gitea.token_file, self.home / "forge-token")
        (self.home / "policy").symlink_to(self.repository.checkout)
        (self.home / "people").write_text("".join(f"{name}:{TOKENS[name]}\n" for name in TOKENS))
        # The PATH has no gh, and a git that likes to detach its maintenance.
        programs = self.home / "bin"
        programs.mkdir()
        for program in (*os.environ["HALO_BUILT_PROGRAMS"].split(":"), "/bin/cat",
                        gitea_program().with_name("git")):
            (programs / pathlib.Path(program).name).symlink_to(pathlib.Path(program).resolve())
        self.shell = ["/usr/bin/env", "-i", f"PATH={programs}", f"HOME={self.home}", "FORGE=gitea",
                      f"REPOSITORY={self.repository.url.replace(gitea.url, self.front.url)}",
                      "ROLLOUT=medium-2-upgrade", "HALO_LISTEN=127.0.0.1:0",
                      "HALO_ADMIN_TOKEN_FILE=people", "HALO_LOG_LEVEL=warn", "/bin/sh", "-ec"]

    @contextlib.contextmanager
    def serving(self) -> Iterator[int]:
        """Runs the server as process 1, and gives the id that it has outside."""
        with subprocess.Popen(["unshare", "--pid", "--kill-child", *self.shell, "exec " + SERVE],
                              cwd=self.home, stdout=subprocess.PIPE, text=True) as outer:
            assert outer.stdout
            self.address = outer.stdout.readline().split()[2].removeprefix("http://")
            server = int(pathlib.Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text())
            try:
                yield server
            finally:
                os.kill(server, signal.SIGTERM)

    def post(self, person: str, path: str, **body: object) -> dict[str, Any]:
        with contextlib.closing(http.client.HTTPConnection(self.address)) as halo:
            halo.request("POST", f"/api/v1/{path}", json.dumps(body),
                         {"Authorization": f"Bearer {TOKENS[person]}"})
            answer: dict[str, Any] = json.load(halo.getresponse())
        return answer

    def ask(self, person: str) -> str:
        asked = self.post(person, "requests", kind="ring-opt-in", item="early", justification="x")
        return f"requests/{asked['id']}"

    def lose_approval(self, request: str) -> None:
        self.front.loses_answer = True
        self.assertIn("answered 502", self.post("carol", f"{request}/approve")["error"])
        self.front.is_down = False

    def test_pull_requests_go_from_proposal_to_merge(self):
        repository = self.repository
        self.assertRegex(run(*self.shell, SETUP, cwd=self.home), r"ok +forge")
        with self.serving() as server:
            # The answer is lost, and a reviewer commits before the retry.
            first = self.ask("ann")
            self.lose_approval(first)
            pull = repository.pulls()[0]
            repository.git("fetch")
            review = repository.git("commit-tree", "-m", "Review", "-p", pull["head"]["sha"],
                                    pull["head"]["sha"] + "^{tree}")
            repository.git("push", "origin", f"{review}:refs/heads/{pull['head']['ref']}")
            self.post("carol", f"{first}/approve")
            self.assertIn(review, repository.git("ls-remote", "origin", pull["head"]["ref"]))

            # The second opt-in conflicts with the first until Halo refreshes it.
            second = self.post("carol", f"{self.ask('ben')}/approve")
            self.assertEqual(second["prURL"], repository.pulls()[1]["html_url"])
            repository.merge(1)
            repository.merge(2)
            self.assertIn("- ann\n    - ben\n", (repository.checkout / "rings.yaml").read_text())

            denied = self.ask("dan")
            self.lose_approval(denied)
            self.assertEqual(self.post("carol", f"{denied}/deny")["status"], "denied")
            eventually(lambda: not repository.git("ls-remote", "origin", f"*-{denied[9:]}-*"))

            self.assertIn("prURL", self.post("carol", "toggles/docs-search/propose", reason="x",
                                             expires="2998-01-01"))
            children = pathlib.Path(f"/proc/{server}/task/{server}/children")
            eventually(lambda: not children.read_text())

        printed = run(*self.shell, COMMANDS, cwd=self.home)
        self.assertIn(repository.pulls()[4]["html_url"], printed)
        self.assertEqual([(pull["state"], pull["merged"]) for pull in repository.pulls()],
                         [("closed", True)] * 2 + [("closed", False)] + [("open", False)] * 2)
        self.assertRegex(run(self.home / "bin/halo", "doctor", *repository.controller_flags()),
                         r"ok +forge")
