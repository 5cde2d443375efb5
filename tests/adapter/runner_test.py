"""Tests `halo adapter run` and the example adapter against one server."""

import contextlib
import json
import os
import shutil
import signal
import sys
import time
import unittest

from adapter_site import API, OPERATOR, AdapterSite, Balancer, is_alive
from machine import until
from runbook import ROOT

RECORD = 'read -r input; printf "%s\\n" "$input" >>"$HALO_ACTION"; '
# `timeout` moves into a process group of its own.
HANG = """trap : TERM; timeout 60 sh -c 'trap "" TERM; echo $$ >>children; exec sleep 60'; true"""
FAILURES = {
    "exits": ("seq 9999 >&2; printf '\\377\\0quota exceeded' >&2; exit 3",
              r"(?s)exited with 3: .{1900,2000}quota exceeded$"),
    "crashes": ("kill -9 $$", "killed by signal 9"),
    "floods": ("yes", "over 512 KiB to standard output"),
    "shouts": ("yes >&2", "over 16 MiB to standard error"),
    "chats": ("echo a notice >&2; echo CREATE DATABASE",
              "not a JSON object .*: CREATE DATABASE\nstandard error: a notice$"),
    "lists": ("echo []", r"not a JSON object: \[\]$"),
    "nests": ("echo '" + '{"a":' * 62 + "1" + "}" * 62 + "'", 'nested too deeply: {"a"'),
}


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def runs(self, action, at_least=0):
        resources = [json.loads(line)["resource"] for line in self.site.lines(action, at_least)]
        return [(resource["name"], resource["generation"]) for resource in resources]

    def assert_ends(self, pid):
        deadline = time.monotonic() + 10
        until(lambda: not is_alive(pid) or time.monotonic() > deadline, "the command ends")
        self.assertFalse(is_alive(pid))

    def test_it_applies_and_finalizes_children_of_all_tenants(self):
        site, text = self.site, "$(touch run); `touch run`"
        site.token = site.new_token("dns", kinds=["Record"])["token"]
        site.runner(f"[ a,b ]; {RECORD}" + """env >>env; echo '{"ip": 7}'; [ a ]""", kind="records")
        for team in ("pay", "web"):
            zone = site.create("zone", team=team)
            record = site.create(team, "Record", zone, team, text=text)
            self.assertEqual(site.report(record)["data"], {"ip": 7})
            self.assertEqual(site.call(record)["status"]["conditions"][0]["status"], "True")
        site.call(zone, "DELETE")
        until(lambda: site.call(record) is None, "the record is removed")
        self.assertEqual(self.runs("apply"), [("pay", 1), ("web", 1)])
        self.assertEqual(self.runs("delete"), [("web", 2)])
        given = json.loads(site.lines("delete")[0])
        self.assertEqual(given["resource"]["spec"], {"text": text})
        self.assertEqual(given["report"]["data"], {"ip": 7})
        self.assertFalse((site.root / "run").exists())
        self.assertNotIn(site.token, str(site.lines("env")))

    def test_failures_name_their_cause_and_keep_the_data(self):
        site = self.site
        cases = "".join(f"*do-{name}*) {script};; " for name, (script, _) in FAILURES.items())
        site.runner(f"""case $(cat) in {cases} *do-hang*) {HANG};; *do-nothing*) ;;
                        *) echo '{{"ip": 7}}';; esac""", "--parallel=2", "--backoff=1h")
        site.create("do-hang")
        child, = site.lines("children", 1)
        zone = site.create("zone")
        site.report(zone)
        for name, (_, cause) in [*FAILURES.items(), ("nothing", ("", "^$"))]:
            site.patch(zone, step=f"do-{name}")
            report = site.report(zone)
            self.assertEqual({each["status"] for each in report["conditions"]},
                             {str(name == "nothing")})
            self.assertRegex(report["conditions"][0].get("message", ""), cause)
            self.assertEqual(report["data"], {"ip": 7})
        self.assertTrue(is_alive(child))

    def test_a_deletion_that_times_out_finalizes_nothing(self):
        zone = self.site.create("zone")
        self.site.call(zone, "DELETE")
        self.site.runner("exec sleep 60", "--timeout=50ms")
        last = self.site.report(zone)["conditions"][-1]
        self.assertEqual((last["type"], last["status"], last["message"]),
                         ("Finalized", "False", "the command timed out after 0.05s"))

    def test_a_successor_applies_a_new_resource_beside_commands_that_timed_out(self):
        site, script = self.site, RECORD + "case $input in *do-hang*) exec sleep 600;; esac"
        first = site.runner(script, "--timeout=50ms", "--backoff=1h")
        for number in range(2):
            site.report(site.create(f"do-hang-{number}"))
        first.terminate()
        first.wait(60)
        site.runner(script, "--parallel=2")
        self.assertEqual(site.message(site.create("healthy")), "")

    def test_it_retries_a_failure_and_resyncs_a_success(self):
        self.site.create("zone")
        self.site.runner(RECORD + "[ $(wc -l <apply) -gt 2 ]", "--backoff=10ms", "--resync=50ms")
        reports = [json.loads(line)["report"] for line in self.site.lines("apply", 4)[:4]]
        self.assertEqual([report and report["conditions"][0]["status"] for report in reports],
                         [None, "False", "False", "True"])

    def test_a_deletion_that_ends_while_it_is_queued_deletes_nothing(self):
        site = self.site
        site.runner(RECORD + "until [ -e go ]; do sleep 0.02; done", "--parallel=1")
        site.create("first")
        site.lines("apply", 1)
        for name in ("force-delete", "restore"):
            zone = site.create(name)
            site.call(zone, "DELETE")
            site.call(f"{zone}/{name}", "POST", {"reason": "test"} if name != "restore" else None)
        (site.root / "go").touch()
        site.report(zone)
        self.assertEqual([name for name, _ in self.runs("apply")], ["first", "restore"])
        self.assertEqual(self.runs("delete"), [])

    def test_a_restore_stops_the_running_deletion_and_no_other(self):
        site = self.site
        zones = [site.create(name) for name in ("deleted", "restored")]
        site.runner(f"[ $HALO_ACTION = apply ] || ({HANG}); true")
        for count, zone in enumerate(zones, 1):
            site.call(zone, "DELETE")
            children = site.lines("children", count)
        site.call(f"{zones[1]}/restore", "POST")
        self.assert_ends(children[1])
        self.assertEqual(site.report(zones[1])["conditions"][0]["status"], "True")
        self.assertTrue(is_alive(children[0]))

    def test_runners_with_different_credentials_share_the_lease(self):
        site = self.site
        admin = site.runner(RECORD, "--lease-ttl=1h", token=OPERATOR)
        self.assertIn("standing by", site.log(site.runner(RECORD)))
        site.report(site.create("first"))
        admin.terminate()
        self.assertEqual(admin.wait(60), 0)
        site.report(site.create("second"))
        self.assertEqual(self.runs("apply"), [("first", 1), ("second", 1)])

    def test_a_hangup_ends_the_commands_and_releases_the_lease(self):
        site = self.site
        self.addCleanup(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_DFL))
        site.create("zone")
        runner = site.runner("trap 'echo >>ended; exit' TERM; echo >>began; sleep 60 & wait",
                             "--lease-ttl=1h")
        site.lines("began", 1)
        runner.send_signal(signal.SIGHUP)
        self.assertEqual((runner.wait(60), len(site.lines("ended"))), (0, 1))
        signal.signal(signal.SIGHUP, signal.SIG_IGN)
        under_nohup = site.runner("true", "--lease-ttl=1h")
        self.assertNotIn("standing by", site.log(under_nohup))
        under_nohup.send_signal(signal.SIGHUP)
        site.report(site.create("later"))
        self.assertIsNone(under_nohup.poll())

    def test_a_resource_that_waits_for_its_deletion_is_applied(self):
        domain = self.site.create("domain", "Domain")
        self.assertIn("delete_after", self.site.call(domain, "DELETE"))
        self.site.runner(RECORD, kind="Domain")
        self.site.report(domain)
        self.assertEqual((self.runs("apply"), self.runs("delete")), ([("domain", 1)], []))

    def test_a_successor_repeats_nothing(self):
        site = self.site
        first = site.runner(RECORD + "[ ! -e fail ]", "--lease-ttl=1h", "--backoff=1h")
        site.report(site.create("done"))
        site.runner(RECORD, "--parallel=1")
        (site.root / "fail").touch()
        site.report(site.create("failed"))
        first.terminate()
        self.assertEqual(first.wait(60), 0)
        self.runs("apply", 3)
        for name in ("later", "last"):
            site.report(site.create(name))
        self.assertEqual([name for name, _ in self.runs("apply")],
                         ["done", "failed", "failed", "later", "last"])

    def test_commands_end_with_the_term(self):
        self.site.create("zone")
        self.site.runner(HANG, "--lease-ttl=1s")
        child = self.site.lines("children", 1)[-1]
        self.site.replicas[0].send_signal(signal.SIGSTOP)
        self.assert_ends(child)

    def test_commands_end_with_a_killed_runner(self):
        self.site.create("zone")
        runner = self.site.runner(HANG)
        child, = self.site.lines("children", 1)
        runner.kill()
        self.assert_ends(child)

    def test_a_late_report_of_an_ended_term_is_refused(self):
        site, zone = self.site, self.site.create("zone")
        balancer = Balancer(site.cleanup, site.ports)
        balancer.hold_next_report()
        site.runner("echo $HALO_FENCE >fence", port=balancer.port)
        late = balancer.held.get(timeout=60)
        site.deliver(f"DELETE /api/v1/leases/dns.zones?token={site.lines('fence')[0]} HTTP/1.1\r\n"
                     f"Host: localhost\r\nAuthorization: Bearer {site.token}\r\n\r\n".encode())
        self.assertEqual(site.deliver(late), 409)
        self.assertEqual(site.call(f"{zone}/statuses")["items"], [])

    def test_a_generation_that_fell_is_not_applied_until_somebody_changes_it(self):
        site = self.site
        zone, deleted = site.create("zone", size=20), site.create("deleted")
        site.runner(RECORD, "--parallel=1", "--lease-ttl=1h")
        site.report(zone)
        site.report(deleted)
        site.replicas[0].send_signal(signal.SIGSTOP)
        os.waitpid(site.replicas[0].pid, os.WUNTRACED)
        shutil.copytree(site.root / "data", site.root / "backup")
        site.replicas[0].send_signal(signal.SIGCONT)
        for size in (100, 200, 500):
            site.patch(zone, size=size)
            site.report(zone)
        site.call(deleted, "DELETE")
        until(lambda: site.call(deleted) is None, "the zone is removed")
        before = self.runs("apply")
        site.replicas[0].kill()
        site.replicas[0].wait()
        # No server can tell that a disk was rolled back together with all that it remembers.
        shutil.rmtree(site.root / "data")
        (site.root / "backup").rename(site.root / "data")
        site.serve(site.ports[0])
        until(lambda: self.runs("apply") != before or all(map(site.message, (zone, deleted))),
              "the runner has looked at both zones")
        site.report(site.create("other"))
        self.assertEqual(self.runs("apply"), [*before, ("other", 1)])
        self.assertIn("back to generation 1 after generation 4", site.message(zone))
        site.patch(zone, size=500)
        self.assertEqual(site.message(zone), "")
        self.assertEqual(self.runs("apply")[-1], ("zone", 2))

    def restore_and_serve(self):
        site = self.site
        site.replicas[0].send_signal(signal.SIGINT)
        site.replicas[0].wait()
        for words in (["restore-backup", "--keep-dir=old", "copy"],
                      ["recover", "confirm", "--reason=test", "--yes"]):
            self.assertEqual(site.start([site.halo, *words, "--data-dir=data"]).wait(), 0)
        site.serve(site.ports[0])

    def test_a_resource_with_a_lost_write_is_left_alone_until_a_person_decides(self):
        site = self.site
        applied, dismissed, deleted = map(site.create, ("applied", "dismissed", "deleted"))
        runner = site.runner(RECORD, "--parallel=1", "--lease-ttl=1h")
        for zone in (applied, dismissed, deleted):
            site.report(zone)
        self.assertEqual(site.start([site.halo, "backup", "--data-dir=data", "copy"]).wait(), 0)
        for zone in (applied, dismissed):
            site.patch(zone, size=2)
            site.report(zone)
        site.call(deleted, "DELETE")
        until(lambda: site.call(deleted) is None, "the zone is removed")
        before = len(self.runs("apply"))
        self.restore_and_serve()
        until(lambda: site.log(runner).count("until `halo recover`") == 3
              or self.runs("apply")[before:], "the runner has looked at all zones")
        site.report(site.create("other"))
        self.assertEqual(self.runs("apply")[before:], [("other", 1)])

        ids = {write["target"]: write["id"] for write in site.call("/api/v1/recovery")["writes"]}
        self.assertIn(ids["Zone/deleted"], site.log(runner))
        site.call("/api/v1/recovery/apply", "POST",
                  {"ids": [ids["Zone/applied"], ids["Zone/deleted"]]})
        site.call("/api/v1/recovery/dismiss", "POST", {"all": True, "reason": "test"})
        until(lambda: site.call(deleted) is None, "the zone is removed again")
        # A command runs twice if the watch shows the applied write only after it has started.
        until(lambda: len(set(self.runs("apply")[before:])) >= 3, "both zones are applied")
        self.assertEqual(set(self.runs("apply")[before:]),
                         {("other", 1), ("applied", 2), ("dismissed", 1)})

    def test_a_delayed_deletion_that_has_finished_since_the_backup_makes_nothing_again(self):
        site = self.site
        domain = site.create("doomed", "Domain")
        runner = site.runner(RECORD, "--lease-ttl=1h", kind="Domain")
        site.report(domain)
        site.call(domain, "DELETE")
        self.assertEqual(site.start([site.halo, "backup", "--data-dir=data", "copy"]).wait(), 0)
        site.call(f"{domain}?now=true", "DELETE")
        until(lambda: site.call(domain) is None, "the domain is removed")
        before = self.runs("apply")
        self.restore_and_serve()
        until(lambda: "until `halo recover`" in site.log(runner) or self.runs("apply") != before,
              "the runner has looked at the domain")
        [conflict] = site.call("/api/v1/recovery/apply", "POST", {"all": True})["conflicts"]
        site.call("/api/v1/recovery/apply", "POST", {"ids": [conflict["id"]]})
        until(lambda: site.call(domain) is None, "the domain is removed again")
        self.assertEqual(self.runs("apply"), before)

    def test_a_revoked_token_ends_the_runner(self):
        made = self.site.new_token("dns")
        self.site.token = made["token"]
        runner = self.site.runner("true", "--lease-ttl=1s")
        self.site.call(f"/api/v1/service-tokens/{made['serviceToken']['id']}/revoke", "POST",
                       {"reason": "test"})
        self.assertEqual(runner.wait(60), 1)
        self.assertRegex(self.site.log(runner), "giving up.*401")

    def test_wrong_use_runs_nothing(self):
        for words, cause in {"other --kind Zone -- true": 'cannot report on zones as "other"',
                             "dns --kind Zoo -- true": "has no kind",
                             "dns --kind Database -- true": 'add "dns" to its required_adapters',
                             "dns --kind Zone -- ./operator": "not an executable file",
                             "dns --kind Zone true": "after `--`",
                             "dns --kind Zone --parallel 0 -- true": "from 1 to 64",
                             "dns --kind Zone --grace-period 0 -- true": "--grace-period must be",
                             "dns --kind Zone --timeout 5 -- true": "--timeout must be"}.items():
            process = self.site.client([self.site.halo, "adapter", "run", *words.split()])
            self.site.await_log(process, "\n")
            self.assertIn(cause, self.site.log(process))
            self.assertIn(process.wait(60), (1, 2))

    def test_a_mistyped_name_is_refused_where_the_server_does_not_say_who_calls(self):
        site = self.site
        balancer = Balancer(site.cleanup, site.ports)
        balancer.hides_caller = True
        mistyped = site.client([site.halo, "adapter", "run", "dsn", "--kind=Zone", "--", "true"],
                               balancer.port, OPERATOR)
        site.await_log(mistyped, "\n")
        self.assertIn('add "dsn" to its required_adapters', site.log(mistyped))
        site.runner("true", port=balancer.port)
        self.assertEqual(site.message(site.create("zone")), "")

    def test_the_python_example_pages_and_skips_what_it_has_done(self):
        site, names = self.site, [f"db-{number:02}" for number in range(25)]
        oldest, *_ = [site.create(name, "Database") for name in names]
        paused = site.call(site.create("paused", "Database"))
        site.call(f"{API}/resources/{paused['id']}/pause", "POST")
        adapter = site.client([sys.executable, "-u", ROOT / "deploy/examples/adapter.py"],
                              token=site.new_token("provisioner")["token"])
        site.report(oldest)
        site.patch(oldest, size=2)
        site.report(oldest)
        self.assertCountEqual([line.split()[1] for line in site.log(adapter).splitlines()],
                              [*names, names[0]])
