"""Makes the page of permissions from the routes of a server that takes every credential."""

import base64
import json
import os
import pathlib
import re
import subprocess
import tempfile
import urllib.request
from typing import Any

import openapi

Route = dict[str, Any]

COLLECTION = re.compile(r"^/api/hyperfleet/v1/(?!openapi)(\w+/\{\w+_id\}/)*\w+(?=$|/\{id\})")
# The page has the classes of access in this order. Each text says who passes without a role.
CLASSES = {
    "resources": "", "browse": "", "edit": "", "undo": "", "report": "", "force-delete": "",
    "self": "any session", "session": "any session",
    "read": "", "operate": "", "approve": "", "audit": "", "admin": "",
    "flags": "any session; a gateway, a device, a workload or an agent",
    "gateway": "a gateway's token",
    "proxy": "a gateway's token in `X-Halo-Gateway-Token`",
    "device": "a device's token",
    "fleet-or-device": "the fleet's or a device's token",
    "enrollment": "an enrollment token in the body",
    "workload": "a workload's or an agent's credential",
    "scim": "the SCIM token",
    "public": "anybody",
}
TEMPLATE = """\
# Permissions

This page says which role or credential may call which route. `./dev openapi` generates it from
`GET /api/v1/routes`, which an admin can call.

## Who has which access

Each route demands one class of access. Sessions and service tokens have
[roles](../control-plane/people.md#credentials-and-roles), and an operator's token has `admin`.
[An issuer's token](../fleet/tenancy.md#tokens) has `client`, or `system` for a system caller.
A role that is [confined](../fleet/teams.md#grants) to a tenant or to kinds has only the classes
that say yes under "if confined". The last column names who has the access without any role.

| access | roles | if confined | without a role |
| --- | --- | --- | --- |
{classes}

## Routes

A path without a leading slash is below `/api/v1/`. `KIND` is `/api/hyperfleet/v1/resources` or the
collection of any kind. A route with † refuses every service token.

| access | method | paths |
| --- | --- | --- |
{routes}

- The probes and `/metrics` need no credential. Nor do `resources`, `edit`, `report` and
  `force-delete` on [an open server](../fleet/tenancy.md#without-an-issuer).
- A route can demand more: `login-links` needs an operator's token, `cli-logins` a session, and
  `as_of` or a watch of the control plane's streams an admin.
"""


def new_private_key() -> str:
    """Returns an Ed25519 key as PKCS #8 in PEM."""
    key = base64.b64encode(bytes.fromhex("302e020100300506032b657004220420") + os.urandom(32))
    label = "PRIVATE KEY-----"
    return f"-----BEGIN {label}\n{key.decode()}\n-----END {label}\n"


def served_routes(program: pathlib.Path) -> list[Route]:
    token = os.urandom(32).hex()
    files = {"admin-token-file": f"operator:{token}", "gateway-token-file": os.urandom(32).hex(),
             "scim-token-sha256-file": os.urandom(32).hex(),
             "workload-key-file": new_private_key(), "killswitch-key-file": new_private_key()}
    with tempfile.TemporaryDirectory(prefix="halo.") as folder:
        for flag, text in files.items():
            pathlib.Path(folder, flag).write_text(text)
        store = f"--data-dir={folder}/data"
        subprocess.run([program.absolute(), "migrate", "--new-store", store],
                       env=dict[str, str](), stdout=subprocess.DEVNULL, check=True)
        flags = [f"--{flag}={folder}/{flag}" for flag in files]
        with openapi.serving(program, store, *flags) as url:
            return list(json.loads(openapi.fetch(urllib.request.Request(
                f"{url}/api/v1/routes", headers={"Authorization": f"Bearer {token}"})))["routes"])


def short_path(route: Route) -> str:
    path = re.sub(r"^(/console|/scim/v2)/.*", r"\1/*", route["path"]).removeprefix("/api/v1/")
    if not re.search(r"/\{id\}/(pause|resume)", path):  # No kind has these as its own routes.
        path = COLLECTION.sub("KIND", path)
    return f"`{path}`" + ("†" if route["needsPerson"] else "")


def page(program: pathlib.Path) -> str:
    routes = served_routes(program)
    if unknown := {route["access"] for route in routes} ^ set(CLASSES):
        raise ValueError(f"the server and CLASSES differ in {', '.join(sorted(unknown))}")
    class_rows, route_rows = [], []
    for access, others in CLASSES.items():
        own = [route for route in routes if route["access"] == access]
        confined = "yes" if own[0]["admitsConfined"] else ""
        class_rows.append(f"| `{access}` | {', '.join(own[0]['roles'])} | {confined} | {others} |")
        for method in sorted({route["method"] for route in own}):
            paths = dict.fromkeys(short_path(route) for route in own if route["method"] == method)
            route_rows.append(f"| `{access}` | {method.replace('*', 'any')} | {', '.join(paths)} |")
    return TEMPLATE.format(classes="\n".join(class_rows), routes="\n".join(route_rows))
