"""Makes one credential of each kind, and calls routes with them."""

import ipaddress
import itertools
import json
import re
from collections.abc import Iterable

from team_server import FLEET_TOKEN, TeamServer, logged_in

from decision_policies import Json
from decision_servers import SECRETS, bearer, session

RELEASED_ROLES = ("viewer", "operator", "approver", "auditor", "admin")
UNKNOWN_ID = "01900000-0000-7000-8000-000000000000"
# Each call names another client, so that the limit on failed attempts hides no answer.
CLIENTS = (str(ipaddress.ip_address("198.18.0.1") + number) for number in itertools.count())


def exchange(server: TeamServer, token: str, kind: str, **more: str) -> Json:
    return bearer(server.call("token/exchange", {
        "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange",
        "subject_token": token, "subject_token_type": kind, **more}, {}).body["access_token"])


def released_callers(server: TeamServer) -> dict[str, Json]:
    """Returns the headers of each kind of caller that release 0.4.0 knows."""
    revoked = server.call("service-tokens", {"name": "revoked", "role": "admin"}).body
    server.call(f"service-tokens/{revoked['serviceToken']['id']}/revoke", {"reason": "r"})
    _, login, _ = server.send("POST", "/auth/token", json.dumps({"token": SECRETS["operator"]}), {})
    # What an admin enrolls or delegates to must not get her rights.
    owner = logged_in("owner", "admins")
    device = server.enroll(owner)
    return {
        "none": {},
        "wrong-token": bearer("wrong" * 8),
        "wrong-cookie": {"Cookie": owner["Cookie"][:-8] + "A" * 8},
        "revoked-token": bearer(revoked["token"]),
        "operators-token": bearer(SECRETS["operator"]),
        "operators-session": {"Cookie": login["Set-Cookie"].split(";")[0]},
        "session": logged_in("person"),
        **{f"session:{role}": logged_in(f"some-{role}", f"{role}s") for role in RELEASED_ROLES},
        **{f"token:{role}": server.service_token(role) for role in RELEASED_ROLES},
        "issuer": server.issuer_token("ci@example.com", team="pay"),
        "issuer:system": server.issuer_token("adapter@example.com", hf_system="true"),
        "issuer:no-tenant": server.issuer_token("stranger@example.com"),
        "device": device,
        "enrollment": bearer(server.enrollment_token(owner)),
        "fleet": bearer(FLEET_TOKEN),
        "gateway": bearer(SECRETS["gateway"]),
        "proxied-device": {"X-Halo-Gateway-Token": SECRETS["gateway"], **device},
        "scim": bearer(SECRETS["scim"]),
        "workload": exchange(server, server.site.token(repository="acme/app"),
                             "urn:ietf:params:oauth:token-type:jwt"),
        "agent": exchange(server, session("owner", ["admins"]),
                          "urn:halos:params:oauth:token-type:session", actor_id="helper"),
    }


def tokens_with_grants(server: TeamServer) -> dict[str, Json]:
    """Returns the service tokens that release 0.4.0 does not know."""
    pay = {"team": "pay"}
    return {
        "token:flags": server.service_token("flags"),
        "token:editor": server.service_token("editor"),
        "token:adapter": server.service_token("adapter", adapter="dns"),
        "team-token:viewer": server.service_token("viewer", tenant=pay),
        "team-token:editor": server.service_token("editor", tenant=pay),
        "team-token:adapter": server.service_token("adapter", adapter="dns", tenant=pay),
        "kind-token:viewer": server.service_token("viewer", kinds=["Database"]),
    }


def members() -> dict[str, Json]:
    return {f"member:{role}": logged_in(f"pay-{role}", f"pay-{role}s")
            for role in ("viewer", "editor")}


def served_routes(server: TeamServer) -> list[str]:
    return [f"{route['method']} {route['path']}" for route in server.call("routes").body["routes"]]


def is_admitted(server: TeamServer, route: str, headers: Json) -> bool:
    """Sends unknown ids and an empty body, so a caller who is admitted mostly gets 400 or 404."""
    method, path = route.replace("*", "GET").split()
    body = "{}" if method in ("POST", "PUT", "PATCH") else ""
    if path == "/api/v1/enroll":
        body = json.dumps({"token": headers.get("Authorization", "none").removeprefix("Bearer ")})
    status, _, text = server.send(method, re.sub(r"\{\w+\}", UNKNOWN_ID, path), body,
                                  {"X-Forwarded-For": next(CLIENTS), **headers})
    assert status not in (405, 429, 500), f"{route}: {status} {text}"
    return status not in (401, 403)


def admitted_callers(server: TeamServer, routes: Iterable[str],
                     callers: dict[str, Json]) -> dict[str, set[str]]:
    """Returns the callers that each route admits. The logout comes last, as it ends sessions."""
    return {route: {name for name in callers if is_admitted(server, route, callers[name])}
            for route in sorted(routes, key=lambda route: route == "POST /auth/logout")}
