"""Leases, retry keys and runners, each through the disruptions of two replicas on Postgres."""

import contextlib
import http.client
import json
import signal
import unittest

from adapter_site import API, OPERATOR, AdapterSite, Balancer
from machine import Folder, until
from postgres import PRIMARY, STANDBY, Postgres
from runbook import blocks

LEASE = "/api/v1/leases/job"
ZONES = f"{API}/zones"


class DisruptionCase(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        self.postgres = Postgres(cleanup, Folder(cleanup))
        self.postgres.sql(PRIMARY, "create database halo")
        self.site = AdapterSite(cleanup, f"host={PRIMARY},{STANDBY} port={self.postgres.port} "
                                         "user=postgres dbname=halo", 2)
        self.zone = self.site.create("zone", size=1)

    def send_once(self, method, path, body=None, headers=None, replica=0):
        port = self.site.ports[replica]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
            link.request(method, path, json.dumps(body) if body else None,
                         {"Authorization": f"Bearer {OPERATOR}", **(headers or {})})
            response = link.getresponse()
            response.json = json.loads(response.read() or "null")
        return response

    def send(self, *request, **options):
        """Repeats the request until its answer is not 503."""
        answers = []
        until(lambda: answers.append(self.send_once(*request, **options))
              or answers[-1].status != 503, "the replica serves")
        return answers[-1]

    def size(self):
        return self.site.call(self.zone)["spec"]["size"]

    def await_loss(self):
        for replica in (0, 1):
            until(lambda replica=replica: self.send("GET", "/api/v1/recovery", replica=replica)
                  .json["writes"] and self.send("GET", "/readyz", replica=replica), "it is listed")

    @contextlib.contextmanager
    def lost_by_restore(self):
        """A dump from before the block is restored after it, as the runbook says."""
        self.postgres.shell("pg_dump --format=custom --file=dump halo")
        yield
        restore, exchange, _ = blocks("Restore Postgres under running replicas")
        self.postgres.shell(restore + exchange, backup="dump", role="postgres")
        self.await_loss()

    @contextlib.contextmanager
    def lost_by_failover(self):
        """The standby starts after the crash, so it lacks all that follows its copy."""
        self.postgres.copy_to_standby()
        yield
        self.postgres.crash(PRIMARY)
        self.postgres.start(STANDBY)
        self.postgres.sql(STANDBY, "select pg_promote()")
        self.await_loss()

    @contextlib.contextmanager
    def outage(self):
        self.postgres.crash(PRIMARY)
        yield
        self.postgres.start(PRIMARY)

    def rolling_restart(self):
        """Yields the replica that serves while the other one is down."""
        site = self.site
        for replica, port in enumerate(site.ports):
            site.replicas[replica].send_signal(signal.SIGINT)
            site.replicas[replica].wait()
            yield 1 - replica
            site.replicas[replica] = site.serve(port)


class LeaseDisruptionTest(DisruptionCase):
    def take(self, holder, ttl="1h", replica=0, **token):
        """Returns the term's token, or None for a refusal."""
        response = self.send("PUT", LEASE, {"holder": holder, "ttl": ttl, **token}, replica=replica)
        self.assertIn(response.status, (200, 409))
        return response.json.get("token")

    def release(self, token):
        self.assertEqual(self.send("DELETE", f"{LEASE}?token={token}").status, 204)

    def write(self, token, size, replica=0):
        """Returns whether the fence let the write through."""
        response = self.send("PATCH", self.zone, {"spec": {"size": size}},
                             {"X-Halo-Fence": f"job:{token}"}, replica=replica)
        self.assertIn((response.status, response.getheader("X-Halo-Fenced")),
                      [(200, None), (409, "true")])
        return response.status == 200

    def lose_a_term(self, loss):
        self.release(self.take("earlier"))
        with loss:
            lost = self.take("a")
            self.assertTrue(self.write(lost, 2))
        self.assertFalse(self.write(lost, 3))
        self.assertIsNone(self.take("a", token=lost))
        # The same holder must not get the lost token again.
        later = self.take("a")
        self.assertGreater(int(later), int(lost))
        self.assertFalse(self.write(lost, 3, replica=1))
        self.assertEqual(self.size(), 1)
        self.assertTrue(self.write(later, 4))

    def test_a_term_that_a_restore_lost_writes_nothing(self):
        self.lose_a_term(self.lost_by_restore())

    def test_a_term_that_a_failover_lost_writes_nothing(self):
        self.lose_a_term(self.lost_by_failover())

    def test_a_term_outlasts_an_outage(self):
        token = self.take("a")
        with self.outage():
            self.assertEqual(self.send_once("PUT", LEASE, {"holder": "b", "ttl": "1h"}).status, 503)
        self.assertIsNone(self.take("b", replica=1))
        self.assertEqual(self.take("a", token=token), token)
        self.assertTrue(self.write(token, 2))

    def test_a_term_outlasts_a_rolling_restart(self):
        ended = self.take("a")
        self.release(ended)
        token = self.take("b")
        for replica in self.rolling_restart():
            self.assertIsNone(self.take("a", replica=replica))
            self.assertEqual(self.take("b", token=token, replica=replica), token)
            self.assertTrue(self.write(token, 2 + replica, replica))
            self.assertFalse(self.write(ended, 9, replica))


class RetryKeyDisruptionTest(DisruptionCase):
    def create(self, name, send=None, replica=0):
        zone = {"kind": "Zone", "name": name, "spec": {}, "tenancy": {"team": "pay"}}
        return (send or self.send)("POST", ZONES, zone, {"Idempotency-Key": name}, replica=replica)

    def assert_replays(self, name, first, replica=0):
        again = self.create(name, replica=replica)
        self.assertEqual((again.status, again.getheader("Idempotent-Replayed"), again.json),
                         (201, "true", first.json))

    def names(self):
        return sorted(zone["name"] for zone in self.site.call(ZONES)["items"])

    def lose_keys(self, loss):
        kept = self.create("kept")
        with loss:
            self.create("retried")
            self.create("recovered")
        self.assert_replays("kept", kept)
        # No replica may answer with a success that the store no longer has.
        retried = self.create("retried")
        self.assertEqual((retried.status, retried.getheader("Idempotent-Replayed")), (201, None))
        self.assert_replays("retried", retried, replica=1)
        self.send("POST", "/api/v1/recovery/apply", {"all": True})
        self.assertEqual(self.create("recovered").status, 409)
        self.assertEqual(self.names(), ["kept", "recovered", "retried", "zone"])

    def test_a_create_that_a_restore_lost_is_made_once(self):
        self.lose_keys(self.lost_by_restore())

    def test_a_create_that_a_failover_lost_is_made_once(self):
        self.lose_keys(self.lost_by_failover())

    def test_a_key_outlasts_an_outage_and_a_refusal_uses_none_up(self):
        before = self.create("before")
        with self.outage():
            self.assertEqual(self.create("during", self.send_once).status, 503)
        self.assert_replays("before", before, replica=1)
        self.assert_replays("during", self.create("during"), replica=1)
        self.assertEqual(self.names(), ["before", "during", "zone"])

    def test_a_key_outlasts_a_rolling_restart(self):
        first = self.create("first")
        for replica in self.rolling_restart():
            self.assert_replays("first", first, replica)


class RunnerDisruptionTest(DisruptionCase):
    SCRIPT = """grep -o '"generation":[0-9]*' | head -n 1 | cut -d: -f2 >>runs"""

    def test_it_resumes_after_an_outage_and_repeats_nothing(self):
        site = self.site
        runner = site.runner(self.SCRIPT, "--lease-ttl=1s", "--backoff=100ms")
        site.report(self.zone)
        before = site.lines("runs")
        with self.outage():
            site.await_log(runner, "stepped down")
        until(lambda: site.log(runner).count('"leading"') > 1, "the runner leads again")
        site.report(site.create("later"))
        self.assertEqual(site.lines("runs"), [*before, "1"])

    def test_a_script_outlasts_an_outage(self):
        site = self.site
        runner = site.runner("echo >>runs; until [ -e go ]; do sleep 0.05; done")
        site.lines("runs", 1)
        with self.outage():
            site.await_log(runner, "could not renew the lease, which has time left")
        (site.root / "go").touch()
        self.assertEqual(site.message(self.zone), "")
        self.assertEqual((site.lines("runs"), site.log(runner).count('"leading"')), ([""], 1))

    def test_it_keeps_its_term_through_a_rolling_restart(self):
        site = self.site
        balancer = Balancer(site.cleanup, site.ports)
        runner = site.runner(self.SCRIPT, "--lease-ttl=1h", "--backoff=100ms", port=balancer.port)
        site.report(self.zone)
        for generation, replica in enumerate(self.rolling_restart(), 2):
            self.send("PATCH", self.zone, {"spec": {"size": generation}}, replica=replica)
            site.lines("runs", generation)
        site.report(self.zone)
        self.assertEqual(site.lines("runs"), ["1", "2", "3"])
        self.assertEqual(site.log(runner).count('"leading"'), 1)
