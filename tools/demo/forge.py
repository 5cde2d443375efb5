"""Plays a forge with one repository: git over HTTP, and the part of Gitea's API that Halo calls."""

import base64
import hmac
import json
import os
import pathlib
import re
import secrets
import subprocess
import threading
import urllib.parse
from typing import Any

import forge_page
import roles

PROJECT = "/example/policy"
API = f"/api/v1/repos{PROJECT}"
REPOSITORY = f"forge{PROJECT}.git"


def git(folder: str, *arguments: str) -> str:
    done = subprocess.run(
        ["git", "-C", folder, "-c", "user.name=Demo", "-c", "user.email=demo@example.com",
         *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise OSError(f"git {arguments[0]} failed: {(done.stdout + done.stderr).strip()}")
    return done.stdout


class Forge:
    def __init__(self) -> None:
        """Makes the folder `policy` a checkout of the new repository."""
        self.token = pathlib.Path("forge-token").read_text()
        self.form_key = secrets.token_hex(16)
        self.pulls: list[dict[str, Any]] = []
        self.lock = threading.Lock()
        git(".", "init", "--bare", "--initial-branch=main", REPOSITORY)
        git("policy", "init", "--initial-branch=main")
        git("policy", "add", ".")
        git("policy", "commit", "--message=Add the policy")
        git("policy", "remote", "add", "origin", os.path.abspath(REPOSITORY))
        git("policy", "push", "origin", "main")
        git(".", "clone", REPOSITORY, "forge/merges")
        self.url = roles.serve(self.respond)

    def make_clone(self, folder: str) -> None:
        git(".", "init", folder)
        git(folder, "remote", "add", "origin", f"{self.url}{PROJECT}.git")

    def respond(self, request: roles.Handler) -> None:
        url, body = urllib.parse.urlsplit(request.path), request.body()
        page = re.fullmatch(PROJECT + r"/pulls/([1-9]\d{0,8})", url.path)
        if f"http://{request.headers['Host']}" != self.url:
            request.answer_json(421, {"message": f"this forge is at {self.url}"})
        elif page and int(page[1]) <= len(self.pulls):
            with self.lock:
                self.serve_page(request, self.pulls[int(page[1]) - 1], body)
        elif not url.path.startswith((API, f"{PROJECT}.git/")):
            request.answer_json(404, {"message": "not found"})
        elif not self.has_token(request.headers.get("Authorization", "")):
            request.answer(401, headers={"WWW-Authenticate": 'Basic realm="forge"'})
        elif url.path.startswith(API):
            with self.lock:
                request.answer_json(*self.call(
                    f"{request.command} {urllib.parse.unquote(url.path.removeprefix(API))}",
                    dict(urllib.parse.parse_qsl(url.query)), json.loads(body or "{}")))
        else:
            serve_git(request, url, body)

    def has_token(self, given: str) -> bool:
        basic = base64.b64encode(f"oauth2:{self.token}".encode()).decode()
        return any(hmac.compare_digest(given.encode(), expected.encode())
                   for expected in (f"Bearer {self.token}", f"Basic {basic}"))

    def call(self, route: str, query: dict[str, str], fields: dict[str, str]) -> tuple[int, object]:
        newest_first = self.pulls[::-1]
        if route == "GET ":
            return 200, {"id": 1, "default_branch": "main"}
        if route == "GET /pulls":
            size, page = int(query.get("limit", 30)), int(query.get("page", 1))
            return 200, newest_first[(page - 1) * size:page * size]
        if route == "POST /pulls":
            return self.open(fields)
        for pull in newest_first:
            if route == f"GET /pulls/main/{pull['head']['ref']}":
                return 200, pull
            if route == f"PATCH /pulls/{pull['number']}":
                pull["state"] = fields.get("state", pull["state"])
                return 201, pull
        return 404, {"message": "not found"}

    def open(self, fields: dict[str, str]) -> tuple[int, object]:
        if any((pull["head"]["ref"], pull["state"]) == (fields["head"], "open")
               for pull in self.pulls):
            return 409, {"message": "the branch already has a pull request"}
        number = len(self.pulls) + 1
        pull = {"number": number, "title": fields["title"], "body": fields["body"],
                "state": "open", "merged_at": None,
                "html_url": f"{self.url}{PROJECT}/pulls/{number}",
                "head": {"ref": fields["head"], "repo": {"id": 1}},
                "base": {"ref": "main", "repo": {"id": 1}}}
        self.pulls.append(pull)
        roles.say("forge", f"Halo has opened the pull request \"{fields['title']}\": "
                  f"{pull['html_url']}")
        return 201, pull

    def serve_page(self, request: roles.Handler, pull: dict[str, Any], form: bytes) -> None:
        problem = ""
        try:
            if pull["state"] == "open":
                pull["diff"] = git(REPOSITORY, "diff", f"main...refs/heads/{pull['head']['ref']}")
                if hmac.compare_digest(form, f"key={self.form_key}".encode()):
                    self.merge(pull)
        except OSError as error:
            problem = str(error)
        request.answer(409 if problem else 200, forge_page.render(pull, self.form_key, problem),
                       forge_page.HEADERS)

    def merge(self, pull: dict[str, Any]) -> None:
        """Also does what a deployment does next: it updates the checkout that Halo serves."""
        git("forge/merges", "fetch", "origin")
        git("forge/merges", "reset", "--hard", "origin/main")
        git("forge/merges", "merge", "--no-ff", "--no-edit", f"origin/{pull['head']['ref']}")
        git("policy", "pull", "--ff-only", os.path.abspath("forge/merges"), "main")
        git("forge/merges", "push", "origin", "main")
        pull.update(state="closed", merged_at=git(REPOSITORY, "log", "-1", "--format=%cI").strip())
        roles.say("forge", f"Pull request {pull['number']} is merged, and Halo serves it.")


def serve_git(request: roles.Handler, url: urllib.parse.SplitResult, body: bytes) -> None:
    output = subprocess.run(["git", "http-backend"], input=body, capture_output=True, env={
        **os.environ, "GIT_PROJECT_ROOT": os.path.abspath("forge"), "GIT_HTTP_EXPORT_ALL": "1",
        "REMOTE_USER": "halo", "REQUEST_METHOD": request.command, "PATH_INFO": url.path,
        "QUERY_STRING": url.query, "CONTENT_TYPE": request.headers.get("Content-Type", ""),
        "HTTP_CONTENT_ENCODING": request.headers.get("Content-Encoding", "")}, check=False).stdout
    head, _, content = output.partition(b"\r\n\r\n")
    headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
    request.answer(int(headers.pop("Status", "200")[:3]), content, headers)
