"""Release 0.4.0 knows no grants. It must refuse them, and its own roles must keep their rights."""

import contextlib
import os
import pathlib
import sys
import unittest

from builds import RELEASES, ROOT, released_programs
from decision_servers import SECRETS, Site

sys.path += [str(ROOT / "tests/operations"), str(ROOT / "tests/rights")]
import callers  # noqa: E402
from machine import Folder, until  # noqa: E402
from postgres import Postgres, move_to_postgres  # noqa: E402
from route_table import ADMINS, full_paths  # noqa: E402
from team_server import API, TeamServer, logged_in, write_policy  # noqa: E402

DATABASES = f"{API}/databases"
OF_PAY = {"kind": "Database", "name": "main", "spec": {}, "tenancy": {"team": "pay"}}
# Each item is a route, a caller, and whether only this build admits it.
CHANGES = {
    ("GET /api/v1/users/erase/{id}", "token:admin", False),
    ("POST /api/v1/undo", "issuer", True),
    *((f"GET /api/v1/{path}", caller, True) for caller in ("issuer", "issuer:system")
      for path in ("me", "capabilities", "search", "kinds", "pending-resources")),
    # The release refuses a create without a tenant's header before it reads the body.
    *((f"POST {path}", caller, True) for caller in ADMINS for path in full_paths("KIND")),
}


def described_routes(server):
    return [f"{method.upper()} {path}" for document in ("openapi.json", f"{API}/openapi")
            for path, item in server.call(document).body["paths"].items()
            for method in item if method != "parameters"]


class GrantsBesideTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.cleanup = self.enterContext(contextlib.ExitStack())
        self.site = Site(self.cleanup)
        self.released = released_programs(RELEASES["0.4.0"])
        self.built = pathlib.Path(os.environ["HALO_BUILT_PROGRAMS"].split(":")[0]).parent

    def start_both(self, flags=None):
        return [TeamServer(self.cleanup, self.site, programs, has_teams=False, more=flags)
                for programs in (self.released, self.built)]

    def shared_database(self):
        machine = Folder(self.cleanup, list(self.released.iterdir()))
        machine.configure()
        Postgres(self.cleanup, machine)
        move_to_postgres(machine)
        machine.run('systemctl stop halo && "$built/halo-server" migrate --grant-to halo_app '
                    '--database-url-file "$etc/owner-url"', built=self.built)
        return {"data-dir": None, "database-url-file": machine.etc / "database-url"}

    def test_the_release_refuses_confined_tokens_and_new_roles(self):
        old, new = self.start_both(self.shared_database())
        self.assertEqual(new.call(DATABASES, OF_PAY).status, 201)
        for maker, reader in ((old, new), (new, old)):
            listed = reader.call(DATABASES, None, maker.service_token("viewer"))
            self.assertEqual(listed.pick("total"), {"status": 200, "total": 1})
        # With this header the check of a proxy also judges the token.
        tokens = {name: token | {"X-Halo-Gateway-Token": SECRETS["gateway"]}
                  for name, token in callers.tokens_with_grants(new).items()}
        admitted = callers.admitted_callers(old, described_routes(old), tokens | {"none": {}})
        self.assertEqual({route: names for route, names in admitted.items()
                          if names and "none" not in names}, {})
        self.assertEqual({new.call("me", None, token).status for token in tokens.values()}, {200})

        for row in old.call("service-tokens").body["tokens"]:
            old.call(f"service-tokens/{row['id']}/revoke", {"reason": "r"})
        self.assertEqual({new.call("me", None, token).status for token in tokens.values()}, {401})

    def test_the_release_grants_nothing_by_teams(self):
        old, new = self.start_both()
        for server in (old, new):
            write_policy(server.policy, self.site, has_teams=True)
        admin = logged_in("carol", "admins")
        until(lambda: "X-Policy-Stale" in old.send("GET", "/api/v1/policy", "", admin)[1],
              "the release refuses the policy")
        members = callers.members()
        self.assertEqual(new.call(DATABASES, OF_PAY, members["member:editor"]).status, 201)
        people = members | {"stranger": logged_in("stranger")}
        admitted = callers.admitted_callers(old, described_routes(old), people)
        self.assertEqual({route: names for route, names in admitted.items()
                          if names not in (set(), set(people))}, {})
        self.assertEqual(admitted[f"GET {DATABASES}"], set())

    def test_released_credentials_keep_their_rights_on_every_route(self):
        old, new = self.start_both()
        self.assertEqual([each.call(DATABASES, OF_PAY).status for each in (old, new)], [403, 201])
        routes = described_routes(old)
        before, now = (callers.admitted_callers(server, routes, callers.released_callers(server))
                       for server in (old, new))
        self.assertEqual({(route, name, name in now[route]) for route in routes
                          for name in before[route] ^ now[route]}, CHANGES)
