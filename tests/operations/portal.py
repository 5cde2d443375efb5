"""Gives a machine a policy and a portal, so that people can log in and enroll devices."""

import base64
import hmac
import json
import shutil
import time

from machine import Machine
from runbook import ROOT


def add_portal(machine: Machine, registry: str, **keys: str) -> dict[str, str]:
    """Writes the files, and returns the variables that name them."""
    etc = machine.etc
    shutil.copytree(ROOT / "tools/demo/policy", etc / "policy")
    base_url = machine.run('openssl rand -hex 32 | put session-key\n'
                           'openssl genpkey -algorithm ed25519 | openssl pkey -pubout | '
                           'put release.pub\necho "$HALO_SERVER"').strip()
    (etc / "portal.json").write_text(json.dumps({
        "baseURL": base_url, "registry": f"{registry}/releases", "registryPlainHTTP": True,
        "pubKeyFile": f"{etc}/release.pub", "sessionKeyFile": f"{etc}/session-key",
        "halodURL": "https://downloads.example.com/halod-{os}-{arch}",
        "halodSHA256": {"linux-amd64": "0" * 64}, **keys}))
    return {"HALO_POLICY_DIR": f"{etc}/policy", "HALO_PORTAL_CONFIG": f"{etc}/portal.json"}


def session(machine: Machine, user: str) -> str:
    """The value of the cookie that a login would give now."""
    def encode(data: bytes) -> bytes:
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    now = time.time_ns()
    body = encode(json.dumps({"s": user, "t": now, "e": now // 10**9 + 3600}).encode())
    key = (machine.etc / "session-key").read_bytes().strip()
    return (body + b"." + encode(hmac.digest(key, body, "sha256"))).decode()
