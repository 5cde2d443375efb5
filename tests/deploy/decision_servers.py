"""Runs the programs of any release with the same keys, issuer and settings."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import http.server
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import urllib.parse
from typing import Any, NamedTuple

from builds import run
from decision_policies import Json

SECRETS = {name: hashlib.sha256(name.encode()).hexdigest()
           for name in ("operator", "gateway", "scim", "session")}


def bearer(token: str) -> Json:
    return {"Authorization": f"Bearer {token}"}


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def session(user: str, groups: list[str]) -> str:
    now = time.time_ns()
    body = encode(json.dumps({"s": user, "g": groups, "t": now, "e": now // 10**9 + 3600}).encode())
    return body + "." + encode(hmac.digest(SECRETS["session"].encode(), body.encode(), "sha256"))


class Site:
    """The files that all servers share, and an issuer. Its registry has no release."""

    def __init__(self, cleanup: contextlib.ExitStack) -> None:
        self.root = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="halo.")))
        run("sh", "-ec", """openssl genrsa -out issuer.pem 2048
            openssl genpkey -algorithm ed25519 -out workload.pem
            openssl genpkey -algorithm ed25519 -out kill.pem
            openssl genpkey -algorithm ed25519 | openssl pkey -pubout -out release.pub""",
            cwd=self.root)
        documents: Json = {}

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_HEAD(self) -> None:
                self.send_response(200 if self.path in documents else 404)
                self.end_headers()

            def do_GET(self) -> None:
                with contextlib.suppress(ConnectionError):
                    self.do_HEAD()
                    self.wfile.write(json.dumps(documents.get(self.path, {})).encode())

            def log_message(self, format: str, *args: object) -> None:
                pass

        web = cleanup.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=web.serve_forever, args=[0.02]).start()
        cleanup.callback(web.shutdown)
        url = self.issuer = f"http://127.0.0.1:{web.server_port}"
        modulus = run("openssl", "rsa", "-in", self.root / "issuer.pem", "-noout", "-modulus")
        documents["/.well-known/openid-configuration"] = {"issuer": url, "jwks_uri": f"{url}/keys"}
        documents["/keys"] = {"keys": [{"kty": "RSA", "kid": "k", "e": "AQAB",
                                        "n": encode(bytes.fromhex(modulus.split("=")[1]))}]}
        for name, text in {
            **SECRETS, "operator": f"operator:{SECRETS['operator']}",
            "scim": hashlib.sha256(SECRETS["scim"].encode()).hexdigest(),
            "portal.json": json.dumps({
                "baseURL": "http://localhost", "sessionKeyFile": "session",
                "registry": f"127.0.0.1:{web.server_port}/releases", "registryPlainHTTP": True,
                "pubKeyFile": "release.pub", "halodURL": f"{url}/halod",
                "halodSHA256": {"linux-amd64": "0" * 64}}),
            "config.yaml": json.dumps({"logging": {"output": "stderr"}, "server": {
                "jwt": {"configs": [{"issuer_url": url, "jwk_cert_url": f"{url}/keys",
                                     "audience": "halo", "identity_header": "X-Identity"}]},
                "tenant": {"enabled": True, "system_header": "X-System",
                           "dimensions": [{"header": "X-Org", "key": "org", "required": True}]}}}),
        }.items():
            (self.root / name).write_text(text)
        self.now = int(time.time())
        self.signatures: dict[str, bytes] = {}

    def token(self, **claims: Any) -> str:
        claims |= {"iss": self.issuer, "aud": "halo", "iat": self.now, "exp": self.now + 3600}
        text = ".".join(encode(json.dumps(part).encode())
                        for part in ({"alg": "RS256", "kid": "k"}, claims))
        if text not in self.signatures:
            self.signatures[text] = subprocess.check_output(
                ["openssl", "dgst", "-sha256", "-sign", "issuer.pem"], input=text.encode(),
                cwd=self.root)
        return f"{text}.{encode(self.signatures[text])}"


class Answer(NamedTuple):
    status: int
    body: Any

    def pick(self, *members: str) -> Json:
        """The status, and those of the members that a success has."""
        return {"status": self.status, **{name: self.body[name] for name in members
                                          if self.status < 300 and name in self.body}}


class Server:
    """A server with an empty store. `more` adds flags or changes them."""

    def __init__(self, cleanup: contextlib.ExitStack, site: Site, programs: pathlib.Path,
                 policy: pathlib.Path, more: Json | None = None) -> None:
        self.site, self.programs, self.policy = site, programs, policy
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(dir=site.root)))
        flags = {"config": "config.yaml", "data-dir": folder / "data", "policy-dir": policy,
                 "portal-config": "portal.json", "admin-token-file": "operator",
                 "gateway-token-file": "gateway", "scim-token-sha256-file": "scim",
                 "workload-key-file": "workload.pem", "killswitch-key-file": "kill.pem",
                 "trusted-proxy-cidrs": "127.0.0.1", "gateway-trust-subject": "true",
                 **dict.fromkeys(["listen", "metrics-listen", "health-listen"], "127.0.0.1:0"),
                 **(more or {})}
        inherited = {name: value for name, value in os.environ.items()
                     if name == "HALO_MUTANT" or name.endswith("SAN_OPTIONS")}
        subprocess.run([programs / "halo-server", "migrate", "--new-store",
                        f"--data-dir={flags['data-dir']}"],
                       env=dict[str, str](), capture_output=True, check=True)
        process = cleanup.enter_context(subprocess.Popen(
            [programs / "halo-server", "serve", *(f"--{k}={v}" for k, v in flags.items())],
            cwd=site.root, env={"HOME": str(site.root), **inherited}, stdout=subprocess.PIPE,
            text=True, stderr=cleanup.enter_context((folder / "log").open("w"))))
        cleanup.callback(process.kill)
        line = next((line for line in process.stdout or [] if line.startswith("listening on")), "")
        assert line, (folder / "log").read_text()
        self.connection = http.client.HTTPConnection("127.0.0.1", int(line.split(":")[-1]), 60)
        cleanup.callback(self.connection.close)

    def call(self, path: str, body: Json | None = None, headers: Json | None = None,
             method: str = "") -> Answer:
        """Sends the operator's token unless there are other headers. A body makes it a POST."""
        is_form = path == "token/exchange"
        kind = "application/x-www-form-urlencoded" if is_form else "application/json"
        text = urllib.parse.urlencode(body or {}) if is_form else json.dumps(body)
        headers = bearer(SECRETS["operator"]) if headers is None else headers
        deadline = time.monotonic() + 30
        while True:
            self.connection.request(
                method or ("GET" if body is None else "POST"),
                path if path.startswith("/") else f"/api/v1/{path}",
                None if body is None else text.encode(),
                {"Content-Type": kind, **{name: value.encode() for name, value in headers.items()}})
            response = self.connection.getresponse()
            got = response.read().decode()
            # A server that is starting or starved asks its clients to try again.
            if response.status != 503:
                return Answer(response.status, json.loads(got) if got[:1] in ("{", "[") else got)
            assert time.monotonic() < deadline, f"{self.programs} {path}: {got}"
            time.sleep(0.02)

    def halo(self, words: list[str], variables: list[str]) -> Answer:
        """Runs the command line in the policy's folder. The status is its exit code."""
        values = {"HALO_SERVER": f"http://127.0.0.1:{self.connection.port}",
                  "HALO_TOKEN": SECRETS["operator"]}
        done = subprocess.run(
            [self.programs / "halo", *words, "--output", "json"], cwd=self.policy, check=False,
            env={"HOME": str(self.site.root), **{name: values[name] for name in variables}},
            capture_output=True, timeout=60)
        return Answer(done.returncode, json.loads(done.stdout or "{}"))
