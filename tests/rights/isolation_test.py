"""Whatever the team `web` does, the answers of the team `pay` stay the same.

`pay` sends the same random requests to two servers. It is alone on one, and `web` works beside it
on the other. Both teams also ask for the other's resources. HALO_SEED repeats a run.
"""

import contextlib
import json
import os
import random
import re
import unittest

from team_requests import SEARCHES, USER, Request, Team, with_query
from team_server import API, TeamServer, logged_in

ROUNDS = 200
ACTIONS = {"create", "patch", "delete", "force-delete", "revert", "restore", "report", "undo",
           "preview", "retry", "list", "next page", "search", "referrers", "get", "history",
           "statuses", "removed", "console search", "pending", "counts", "self"}
ID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
# Times, positions, cursors, and the random ids of requests and tokens may differ.
VARYING = re.compile(r'\d{4}-\d\d-\d\dT[\d:.]+Z|\b[0-9a-f]{16}\b'
                     r'|"(position|etag|tx|until|next|next_cursor|trace_id)":[^,}]+')
# They change the length too, and only a long answer has Vary.
VARYING_HEADERS = {"Date", "Content-Length", "Vary", "ETag", "X-Halo-Cursor", "X-Request-ID"}
WATCHES = [("member", {"streams": "resources,statuses"}), ("backups", {}),
           ("issuer", {"kind": "backups"}),
           *(("adapter", {"streams": "resources,statuses", "search": f"{search} or name = 'last'"})
             for search in (SEARCHES[1], SEARCHES[-1]))]


def events_until(stream, word):
    events = []
    for line in stream:
        if line.startswith((b"data:", b"event:")):
            events.append(line.decode())
            if word in events[-1]:
                return events
    raise AssertionError(f"the stream ended after {events[-2:]}")


def certain_events(stream, translate):
    """Returns the events without the two effects of timing.

    A team's watch skips the statuses of a resource that is gone by the time it sends them. And the
    changes of an undo commit concurrently, so only the order per stream and resource is certain.
    """
    lines = sorted(map(translate, events_until(stream, '"last"')),
                   key=lambda line: ID.findall(line)[:1])
    removed = {ID.search(line)[0] for line in lines if '"action":"remove"' in line}
    statuses = [line for line in lines if '"stream":"statuses"' in line]
    return ([line for line in statuses if ID.search(line)[0] not in removed]
            + [line for line in lines if line not in statuses])


def creation(name, owner=None):
    kind = "Backup" if owner else "Database"
    path = owner["href"] + "/backups" if owner else f"{API}/databases"
    return Request("create", "editor", "POST", path,
                   json.dumps({"kind": kind, "name": name, "spec": {}}))


class Client:
    """Holds a team's credentials on one server, and the resources that it has written."""

    def __init__(self, server, team):
        self.server, self.resources, tenant = server, {}, {"team": team}
        self.team = team
        self.callers = {
            "member": logged_in(USER, f"{team}-editors"),
            "issuer": server.issuer_token(USER, team=team),
            "editor": server.service_token("editor", tenant=tenant),
            "adapter": server.service_token("adapter", tenant=tenant, adapter="dns"),
            "backups": server.service_token("viewer", tenant=tenant, kinds=["Backup"])}

    def send(self, request):
        sent = self.callers[request.caller] | request.headers
        # A person's key is hers in all her teams, because her grants can change before a retry.
        if request.caller == "member" and "Idempotency-Key" in sent:
            sent["Idempotency-Key"] += self.team
        status, headers, text = self.server.send(request.method, request.path, request.body, sent)
        assert status < 500 and status != 401, f"{request}: {text}"
        body = json.loads(text or "{}")
        if "generation" in body and "dryRun" not in request.path:
            self.resources[body["id"]] = body
        kept = {name: value for name, value in headers.items() if name not in VARYING_HEADERS}
        return status, body, f"{status} {kept} {text}"

    def watch(self, **more):
        return [self.server.listen(with_query("/api/v1/watch", **query, **more), self.callers[name])
                for name, query in WATCHES]

    def cursor(self):
        _, headers, _ = self.server.send("GET", f"{API}/resources", "", self.callers["member"])
        return headers["X-Halo-Cursor"]


class IsolationTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        seed = int(os.environ.get("HALO_SEED") or random.randrange(2**32))
        print(f"HALO_SEED={seed}", flush=True)
        self.rng = random.Random(seed)
        cleanup = self.enterContext(contextlib.ExitStack())
        self.shared = TeamServer(cleanup)
        self.pay, self.web = Client(self.shared, "pay"), Client(self.shared, "web")
        self.alone = Client(TeamServer(cleanup, self.shared.site), "pay")
        self.twins = {}  # It maps an id on the shared server to that on the other.
        self.succeeded = set()
        self.of_pay = Team(self.rng, self.pay.resources, self.web.resources)
        self.of_web = Team(self.rng, self.web.resources, self.pay.resources)
        self.web.send(creation("main"))
        self.compare(creation("main"))

    def translated(self, text):
        return ID.sub(lambda found: self.twins.get(found[0], found[0]), text)

    def assert_same(self, beside, alone, what):
        self.assertEqual(VARYING.sub("*", self.translated(beside)).split(","),
                         VARYING.sub("*", alone).split(","), what)

    def compare(self, request, cursors=("", "")):
        """Sends a request of `pay` to both servers, and follows its pages."""
        status, body, beside = self.pay.send(request._replace(path=request.path + cursors[0]))
        _, twin, alone = self.alone.send(request._replace(
            path=self.translated(request.path) + cursors[1], body=self.translated(request.body)))
        if status == 201 and "id" in body and "id" in twin:
            self.twins.setdefault(body["id"], twin["id"])
        self.assert_same(beside, alone, request)
        if status < 300:
            self.succeeded.add(request.action)
        for name in ("next_cursor", "next"):
            if body.get(name):
                path = request.path.removesuffix("&cursor=") + "&cursor="
                self.compare(request._replace(action="next page", path=path),
                             (str(body[name]), str(twin[name])))
        return body

    def play_round(self):
        write, foreign = self.of_pay.write(), self.of_web.write()
        self.web.send(foreign)
        if self.rng.random() < 0.2:
            self.web.send(write)
        self.compare(write)
        if "Idempotency-Key" in write.headers and self.rng.random() < 0.3:
            self.compare(write._replace(action="retry"))
        for _ in range(2):
            self.compare(self.of_pay.read())

    def test_a_team_gets_the_same_answers_and_events_as_if_it_were_alone(self):
        sides = [(client, client.watch(), client.cursor()) for client in (self.pay, self.alone)]
        for played in range(10 * ROUNDS):
            self.play_round()
            if played >= ROUNDS and self.succeeded == ACTIONS:
                break
        self.assertEqual(self.succeeded, ACTIONS)
        self.compare(creation("last", self.compare(creation("owner"))))
        beside, alone = (live + client.watch(cursor=first) for client, live, first in sides)
        for watch, *streams in zip(2 * WATCHES, beside, alone):
            for pair in zip(*(certain_events(stream, self.translated) for stream in streams)):
                self.assert_same(*pair, watch)

    def test_a_console_hears_nothing_of_the_other_team(self):
        member = self.pay.callers["member"]
        changes = self.shared.listen("/api/v1/changes", member)
        self.web.send(creation("first"))
        for _ in range(40):
            self.web.send(self.of_web.write())
        self.shared.enroll(member)
        heard = [json.loads(line.removeprefix("data:")) for line in events_until(changes, "devices")
                 if line.startswith("data:")]
        self.assertEqual([event for event in heard if event], [{"lists": ["me/devices"]}])
