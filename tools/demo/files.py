"""Makes the demo's policy, keys, tokens and releases in the working directory."""

import contextlib
import hashlib
import json
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import tarfile
import time
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
RINGS = ("team", "early", "stable")


def prepare() -> None:
    """Renews the SCIM token and keeps the rest of an earlier run, edits of the policy included."""
    scim_token = secrets.token_hex(32)
    pathlib.Path("scim-token").write_text(scim_token)
    pathlib.Path("scim-hashes").write_text(hashlib.sha256(scim_token.encode()).hexdigest())
    if pathlib.Path("policy").exists():
        return
    for name in ("gateway-token", "session-key"):
        pathlib.Path(name).write_text(secrets.token_hex(32))
    for command in ("genpkey -algorithm ed25519 -out kill.key",
                    "genpkey -algorithm ed25519 -out release.key",
                    "pkey -in release.key -pubout -out release.pub"):
        subprocess.run(["openssl", *command.split()], check=True)
    pathlib.Path("manifest.json").write_text("{}")
    with tarfile.open("release.tar", "w") as release:
        release.add("manifest.json")
    shutil.copytree(HERE / "policy", "policy")


def release_digest() -> str:
    return "sha256:" + hashlib.sha256(pathlib.Path("release.tar").read_bytes()).hexdigest()


@contextlib.contextmanager
def registry() -> Iterator[str]:
    """Runs an OCI registry on loopback with a release for each ring, and yields its repository."""
    pathlib.Path("registry.yaml").write_text(
        'version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: "127.0.0.1:0"}\n')
    log = pathlib.Path("registry.log")
    with log.open("w") as output, subprocess.Popen(
            ["setpriv", "--pdeathsig", "TERM", "docker-registry", "serve", "registry.yaml"],
            stdout=output, stderr=output) as process:
        try:
            while not (address := re.search(r'listening on ([\d.:]+)"', log.read_text())):
                if process.poll() is not None:
                    raise SystemExit(f"demo: the registry did not start; see {log.resolve()}")
                time.sleep(0.05)
            for ring in RINGS:
                subprocess.run([HERE.parent / "publish-release"], check=True, stdout=output, env={
                    **os.environ, "REPOSITORY": f"http://{address[1]}/v2/releases",
                    "ORG": "example", "RING": ring})
            yield f"{address[1]}/releases"
        finally:
            process.terminate()


def server_flags(base_url: str, repository: str) -> list[str]:
    """Halo does not ship the agent, so its download is only an example."""
    pathlib.Path("portal.json").write_text(json.dumps({
        "baseURL": base_url,
        "registry": repository,
        "registryPlainHTTP": True,
        "pubKeyFile": os.path.abspath("release.pub"),
        "sessionKeyFile": os.path.abspath("session-key"),
        "halodURL": "https://downloads.example.com/halod-{os}-{arch}",
        "halodSHA256": {"linux-amd64": "0" * 64},
    }, indent=2))
    paths = {"policy-dir": "policy", "portal-config": "portal.json",
             "scim-token-sha256-file": "scim-hashes",
             "gateway-token-file": "gateway-token", "killswitch-key-file": "kill.key"}
    return [f"--{flag}={os.path.abspath(path)}" for flag, path in paths.items()]
