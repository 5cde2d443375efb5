"""Runs a server that has the teams `pay` and `web`, and takes every kind of credential."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import sys
import tempfile

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS / "deploy"))
from decision_policies import Json  # noqa: E402
from decision_servers import Server, Site, bearer, session  # noqa: E402

API = "/api/hyperfleet/v1"
FLEET_TOKEN = os.urandom(32).hex()
KINDS = [
    {"kind": "Database", "plural": "databases", "required_adapters": ["dns"],
     "references": [{"ref_type": "source", "target_kind": "Database"}]},
    {"kind": "Backup", "plural": "backups", "parent_kind": "Database",
     "on_parent_delete": "cascade"},
]
TEAMS = [{"groups": [f"{team}-{role}s"], "role": role, "tenant": {"team": team}}
         for team in ("pay", "web") for role in ("editor", "viewer")]


def logged_in(user: str, *groups: str) -> Json:
    return {"Cookie": f"halo_session={session(user, list(groups))}"}


def write_policy(folder: pathlib.Path, site: Site) -> None:
    roles = {role: [f"{role}s"] for role in ("viewer", "operator", "approver", "auditor")}
    (folder / "halos.yaml").write_text(json.dumps({
        "kind": "Halos", "org": "acme",
        "identity": {"adminGroups": ["admins"], "roles": roles, "teams": TEAMS},
        "selfService": {"enabled": True, "launchers": ["laptop"]},
        "workloads": {
            "audience": "halo",
            "issuers": [{"name": "ci", "url": site.issuer, "tenantClaim": "repository"}],
            "rules": [{"name": "main", "issuer": "ci", "match": {"repository": "acme/app"},
                       "subject": "workload:ci:app"}]},
        "agents": {"actors": [{"name": "helper"}]}}))


class TeamServer(Server):
    def __init__(self, cleanup: contextlib.ExitStack, site: Site | None = None) -> None:
        site = site or Site(cleanup)
        policy = pathlib.Path(tempfile.mkdtemp(dir=site.root))
        shutil.copy(TESTS / "control_plane/policy.yaml", policy)
        write_policy(policy, site)
        (site.root / "fleet").write_text(FLEET_TOKEN)
        (site.root / "teams.yaml").write_text(json.dumps({
            "logging": {"output": "stderr", "level": "error"}, "entities": KINDS, "server": {
                "jwt": {"configs": [{"issuer_url": site.issuer, "audience": "halo",
                                     "jwk_cert_url": f"{site.issuer}/keys"}]},
                "tenant": {"enabled": True, "claims_enabled": True, "system_header": "X-System",
                           "dimensions": [{"header": "X-Team", "key": "team", "required": True}]}},
        }))
        programs = pathlib.Path(os.environ["HALO_TEST_PROGRAMS"]).parent
        super().__init__(cleanup, site, programs, policy, {
            "config": "teams.yaml", "token-file": "fleet", "trusted-proxy-cidrs": "127.0.0.1"})
        self.cleanup = cleanup

    def service_token(self, role: str, **limits: object) -> Json:
        made = self.call("service-tokens", {"name": role, "role": role, **limits})
        assert made.status == 201, made
        return bearer(made.body["token"])

    def issuer_token(self, user: str, **claims: str) -> Json:
        return bearer(self.site.token(email=user, **claims))

    def enrollment_token(self, login: Json) -> str:
        return str(self.call("launch/laptop", {}, login).body["token"])

    def enroll(self, login: Json) -> Json:
        config = self.call("enroll", {"token": self.enrollment_token(login)}, {}).body
        return bearer(re.findall(r"deviceToken: (\S+)", config)[0])

    def send(self, method: str, path: str, body: str, headers: Json) -> tuple[int, Json, str]:
        """Returns the status, the headers and the text. It hangs up on a stream of events."""
        self.connection.request(method, path, body.encode() or None,
                                {"Content-Type": "application/json", **headers})
        with self.connection.getresponse() as response:
            if response.headers.get_content_type() == "text/event-stream":
                self.connection.close()
                return response.status, dict(response.headers), ""
            return response.status, dict(response.headers), response.read().decode(errors="replace")

    def listen(self, path: str, headers: Json) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", self.connection.port, 60)
        self.cleanup.callback(connection.close)
        connection.request("GET", path, headers=headers)
        response = connection.getresponse()
        assert response.status == 200, response.read()
        return response
