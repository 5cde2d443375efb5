"""Three servers roll from the preceding release to this build while clients write."""

import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import sys
import threading
import unittest

from builds import RELEASED_COMMIT, ROOT, released_programs

sys.path.append(str(ROOT / "tests/operations"))
from machine import CLUSTERS, Folder, until  # noqa: E402
from postgres import start_on_one_postgres  # noqa: E402

STORE = '--database-url-file "$etc/database-url"'
ACTIONS = ("resource.create", "resource.patch", "experiment.kill")
CLIENTS = 4
# Between two steps, each replica must acknowledge so many writes of each action.
WRITES_PER_STEP = 30


class Clients:
    """They write to all replicas in turn, also to one that is stopping, and repeat no request."""

    def __init__(self, replicas):
        self.ports = [replica.port for replica in replicas]
        token = replicas[0].run('echo "$HALO_TOKEN"').strip()
        self.headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        self.numbers = itertools.count()
        # The port, the action and the audit's target of each acknowledged write.
        self.acknowledged = []
        # The members that each acknowledged create or patch has set, by the cluster's id.
        self.clusters = {}
        self.unacknowledged = []
        self.running = []

    @contextlib.contextmanager
    def writing(self):
        stopping = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as threads:
            self.running = [threads.submit(self.write_until, stopping) for _ in range(CLIENTS)]
            try:
                self.await_writes()
                yield
            finally:
                stopping.set()
        for client in self.running:
            client.result()

    def await_writes(self):
        start = len(self.acknowledged)

        def has_enough():
            for client in self.running:
                if client.done():
                    client.result()
            counts = collections.Counter(write[:2] for write in self.acknowledged[start:])
            return all(counts[port, action] >= WRITES_PER_STEP
                       for port in self.ports for action in ACTIONS)
        until(has_enough, "each replica has acknowledged further writes")

    def write_until(self, stopping):
        while not stopping.is_set():
            number = next(self.numbers)
            creator, patcher, killer = (self.ports[(number + step) % 3] for step in range(3))
            name = f"write-{number}"
            cluster = {"kind": "Cluster", "name": name, "spec": {"number": number}}
            if made := self.send(creator, "POST", CLUSTERS, cluster):
                target = f"clusters/{made['id']}"
                self.clusters[made["id"]] = cluster
                self.acknowledged.append((creator, "resource.create", target))
                patch = {"labels": {"patched": name}}
                if self.send(patcher, "PATCH", made["href"], patch):
                    self.clusters[made["id"]] |= patch
                    self.acknowledged.append((patcher, "resource.patch", target))
            if self.send(killer, "POST", f"/api/v1/experiments/{name}/kill", {"reason": name}):
                self.acknowledged.append((killer, "experiment.kill", name))

    def send(self, port, method, path, body):
        """Returns None if the replica is down or unavailable. Any other refusal fails the test."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, 60)) as connection:
            try:
                connection.request(method, path, json.dumps(body), self.headers)
                response = connection.getresponse()
                text = response.read()
            except (ConnectionError, http.client.HTTPException) as error:
                self.unacknowledged.append(type(error).__name__)
                return None
        if response.status == 503:
            self.unacknowledged.append("503")
            return None
        assert response.status < 300, f"{method} {path}: {response.status} {text}"
        return json.loads(text)


def clusters_of(replica):
    clusters = {}
    for page in itertools.count(1):
        listed = replica.call(f"{CLUSTERS}?size=100&page={page}")
        clusters |= {item["id"]: item for item in listed["items"]}
        if page * 100 >= listed["total"]:
            return clusters


def audit_of(replica):
    entries = []
    while page := replica.call(f"/api/v1/audit?limit=500&since={len(entries)}")["entries"]:
        entries += page
    return entries


class RollTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        self.old = released_programs()
        self.new = pathlib.Path(os.environ["HALO_BUILT_PROGRAMS"].split(":")[0]).absolute().parent
        self.replicas = [Folder(cleanup, list(self.old.iterdir())) for _ in "abc"]
        start_on_one_postgres(cleanup, self.replicas)
        self.clients = Clients(self.replicas)

    def test_no_acknowledged_write_is_lost_and_one_replica_can_go_back(self):
        first = self.replicas[0]
        self.assertEqual(self.which_are_old(), [True, True, True])
        with self.clients.writing():
            first.run('"$new/halo-server" migrate --database-url-file "$etc/owner-url" '
                      "--grant-to halo_app", new=self.new)
            self.clients.await_writes()
            for replica in self.replicas:
                self.replace(replica, self.new)
        self.assertEqual(self.which_are_old(), [False, False, False])
        self.check_writes()

        with self.clients.writing():
            self.replace(first, self.old)
        self.assertEqual(self.which_are_old(), [True, False, False])
        self.check_writes()

    def which_are_old(self):
        return [f'commit="{RELEASED_COMMIT}' in each.call("/metrics") for each in self.replicas]

    def replace(self, replica, programs):
        # The restart resets these counters.
        self.check_agreement(replica)
        replica.run('ln -sf "$programs"/{halo,halo-server} "$bin"; systemctl restart halo && ready',
                    programs=programs, bin=replica.root / "bin")
        self.clients.await_writes()

    def check_agreement(self, replica):
        metrics = replica.call("/metrics")
        for counter in ("halo_replica_digest_mismatch_total", "halo_history_changes_total"):
            self.assertIn(f"\n{counter} 0\n", metrics)

    def check_writes(self):
        clients = self.clients
        writes = [write[1:] for write in clients.acknowledged]
        kills = {target for action, target in writes if action == "experiment.kill"}
        audit = audit_of(self.replicas[0])
        audited = collections.Counter((entry["action"], entry["target"]) for entry in audit)
        self.assertEqual([write for write in writes if audited[write] != 1], [])
        for replica in self.replicas:
            stored = clusters_of(replica)
            self.assertEqual([members for key, members in clients.clusters.items()
                              if not members.items() <= stored.get(key, {}).items()], [])
            killed = replica.call("/api/v1/killswitch")["killed"]
            self.assertEqual(kills - {kill["experiment"] for kill in killed}, set())
            summary = replica.call("/api/v1/audit?limit=1")
            self.assertEqual((summary["verified"], summary["head"]), (True, audit[-1]["hash"]))
            self.assertFalse(replica.call("/api/v1/recovery")["open"])
            self.check_agreement(replica)
        for programs in (self.old, self.new):
            self.replicas[0].run(f'"$halo" journal verify {STORE}; "$halo" audit verify {STORE}',
                                 halo=programs / "halo")
        print(f"\nacknowledged: {collections.Counter(action for action, _ in writes)}",
              f"\nnot acknowledged: {collections.Counter(clients.unacknowledged)}")
