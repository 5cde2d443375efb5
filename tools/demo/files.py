"""Makes the demo's policy, keys, tokens and releases in the working directory."""

import contextlib
import fcntl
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
MARK = "scim-token"  # Every demo has had this file.
ORG = "halo-demo"  # With this name the console says that it is a demo.
RINGS = ("team", "early", "stable")
TENANTS = ("payments", "search")


def enter_afresh(folder: pathlib.Path) -> None:
    """Empties the folder of an earlier demo, locks it until this process ends, and enters it."""
    folder.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        raise OSError(f"another demo runs in {folder}") from error
    found = list(folder.iterdir())
    if found and folder / MARK not in found:
        raise OSError(f"{folder} has files that are not the demo's")
    for path in found:
        if path.is_dir() and not path.is_symlink():
            shutil.rmtree(path)
        elif path.name != MARK:
            path.unlink()
    os.chdir(folder)
    pathlib.Path(MARK).touch()


def prepare() -> None:
    for name in ("scim-token", "gateway-token", "forge-token", "session-key", "webhook-secret"):
        pathlib.Path(name).write_text(secrets.token_hex(32))
    pathlib.Path("scim-hashes").write_text(
        hashlib.sha256(pathlib.Path("scim-token").read_bytes()).hexdigest())
    for command in ("genpkey -algorithm ed25519 -out kill.key",
                    "genpkey -algorithm ed25519 -out audit.key",
                    "genpkey -algorithm ed25519 -out release.key",
                    "pkey -in audit.key -pubout -out audit.pub",
                    "pkey -in release.key -pubout -out release.pub"):
        subprocess.run(["openssl", *command.split()], check=True)
    pathlib.Path("manifest.json").write_text("{}")
    with tarfile.open("release.tar", "w") as release:
        release.add("manifest.json")
    # Tests share the example policy, so what only the demo needs is added here.
    shutil.copytree(HERE / "policy", "policy")
    shutil.copy(HERE / "canary.yaml", "policy")
    root = pathlib.Path("policy/halos.yaml")
    teams = "".join(f"    - {{groups: [{team}], role: editor, tenant: {{team: {team}}}}}\n"
                    for team in TENANTS)
    text = root.read_text().replace("identity:\n", f"identity:\n  teams:\n{teams}")
    root.write_text(re.sub(r"(?m)^org: .*", f"org: {ORG}", text))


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
                    "ORG": ORG, "RING": ring})
            yield f"{address[1]}/releases"
        finally:
            process.terminate()


def shared_flags(clickhouse: str, sink: str) -> list[str]:
    """Short intervals let the visitor see within a minute what takes longer by default."""
    pathlib.Path("webhook-url").write_text(f"{sink}/events")
    pathlib.Path("audit.json").write_text(json.dumps({"export": {"sinks": [{
        "name": "siem", "type": "webhook", "url": f"{sink}/audit",
        "hmacSecret": {"file": os.path.abspath("webhook-secret")}}]}}, indent=2))
    paths = {"policy-dir": "policy", "scim-token-sha256-file": "scim-hashes",
             "gateway-token-file": "gateway-token", "killswitch-key-file": "kill.key",
             "audit-config": "audit.json", "audit-signing-key-file": "audit.key",
             "forge-token-file": "forge-token", "notify-webhook-url-file": "webhook-url",
             "notify-webhook-secret-file": "webhook-secret"}
    return [*(f"--{flag}={os.path.abspath(path)}" for flag, path in paths.items()),
            "--controller", "--interval=1m", f"--clickhouse-url={clickhouse}", "--forge=gitea",
            "--notify-webhook-events=verdicts,requests,decisions,budgets",
            "--audit-checkpoint-interval=1m"]


def portal_flags(clone: str, base_url: str, repository: str) -> list[str]:
    """Halo does not ship the agent, so its download is only an example."""
    portal = pathlib.Path(f"{clone}.json").absolute()
    portal.write_text(json.dumps({
        "baseURL": base_url,
        "registry": repository,
        "registryPlainHTTP": True,
        "pubKeyFile": os.path.abspath("release.pub"),
        "sessionKeyFile": os.path.abspath("session-key"),
        "halodURL": "https://downloads.example.com/halod-{os}-{arch}",
        "halodSHA256": {"linux-amd64": "0" * 64},
        "policyRepoDir": os.path.abspath(clone),
        "forge": "gitea",
        "forgeTokenFile": os.path.abspath("forge-token"),
    }, indent=2))
    return [f"--portal-config={portal}", f"--policy-repo-dir={os.path.abspath(clone)}"]
