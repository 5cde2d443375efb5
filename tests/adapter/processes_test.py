"""A run ends when its processes and their output have ended, and its report names the cause."""

import contextlib
import json
import pathlib
import signal
import sys
import unittest

from adapter_site import OPERATOR, AdapterSite, is_alive
from machine import until

# The shell dies of SIGTERM at once. The tool that it has called needs a while to release its lock.
TOOL = """sh -c 'trap "{}; echo releasing >&2; rm lock; exit" TERM
    echo $$ >>tools; touch lock; while :; do sleep 0.05; done'; true"""
# It inherits orphans, as process 1 of a container does.
AS_INIT = """import ctypes, os, sys
PR_SET_CHILD_SUBREAPER = 36
ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
os.execv(sys.argv[1], sys.argv[1:])"""


class ProcessesTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))
        self.lock = self.site.root / "lock"

    def start_tool(self, cleanup, *flags):
        self.site.create("zone")
        runner = self.site.runner(TOOL.format(cleanup), *flags)
        until(self.lock.exists, "the tool has its lock")
        return runner

    def test_a_stop_gives_the_whole_session_its_time(self):
        runner = self.start_tool("sleep 0.3", "--lease-ttl=1h")
        runner.terminate()
        self.assertEqual(runner.wait(60), 0)
        self.assertFalse(self.lock.exists())

    def test_the_session_of_a_killed_runner_gets_its_time_too(self):
        self.start_tool("sleep 3", "--grace-period=1m").kill()
        until(lambda: not is_alive(self.site.lines("tools")[0]), "the tool ends")
        self.assertFalse(self.lock.exists())

    def test_a_grace_period_outlasts_the_ttl_and_no_successor_starts_meanwhile(self):
        site = self.site
        runner = self.start_tool("sleep 3.5", "--lease-ttl=3s", "--grace-period=1h")
        site.runner("if [ -e lock ]; then echo locked; else echo free; fi >>seen", "--lease-ttl=3s")
        runner.terminate()
        self.assertEqual(site.lines("seen", 1), ["free"])

    def test_a_grace_period_ends_with_the_lease(self):
        runner = self.start_tool("sleep 600", "--lease-ttl=1s", "--grace-period=1h")
        self.assertIn("a command gets only", self.site.log(runner))
        runner.terminate()
        self.site.replicas[0].send_signal(signal.SIGSTOP)
        until(lambda: not is_alive(self.site.lines("tools")[0]), "the tool is killed")
        self.assertTrue(self.lock.exists())

    def test_a_filter_delivers_its_message_after_the_exit(self):
        self.site.runner("""bash -c 'exec 2> >(sleep 0.2; cat >&2); echo no quota >&2; exit 2'""",
                         "--backoff=1h")
        self.assertEqual(self.site.message(self.site.create("zone")),
                         "the command exited with 2: no quota")

    def test_a_process_that_keeps_the_pipes_open_is_ended(self):
        site = self.site
        site.runner("""(sleep 1; echo still working; exec sleep 600) &
                       echo $! >>children; echo '{"ip": 7}'""")
        self.assertEqual(site.report(site.create("zone"))["data"], {"ip": 7})
        self.assertFalse(is_alive(site.lines("children")[0]))

    def test_a_runner_that_inherits_orphans_reaps_them(self):
        site = self.site
        agent = """setsid sh -c 'echo $$ >>agents; until [ -e go ]; do sleep 0.02; done' >out 2>&1 &
                   until [ -s agents ]; do sleep 0.02; done"""
        runner = site.client([sys.executable, "-c", AS_INIT, site.halo, "adapter", "run", "dns",
                              "--kind=Zone", "--", "sh", "-c", agent])
        site.report(site.create("zone"))
        orphan = pathlib.Path("/proc", site.lines("agents")[0])
        self.assertEqual((orphan / "stat").read_text().split()[3], str(runner.pid))
        (site.root / "go").touch()
        until(lambda: not orphan.exists(), "the orphan is reaped")
        runner.terminate()
        self.assertEqual(runner.wait(60), 0)

    def test_a_failure_quotes_standard_output_too(self):
        site = self.site
        site.runner("""case $(cat) in *both*) echo a warning >&2;; esac
                       echo '{"error": "no quota", "token": "hush"}'; exit 2""", "--backoff=1h")
        said = '{"error":"no quota","token":"***"}'
        self.assertEqual(site.message(site.create("one")), f"the command exited with 2: {said}")
        self.assertEqual(site.message(site.create("both")),
                         f"the command exited with 2: {said}\nstandard error: a warning")

    def test_a_script_that_cannot_start_is_explained(self):
        site, script = self.site, self.site.root / "script"
        script.touch(0o700)
        site.client([site.halo, "adapter", "run", "dns", "--kind=Zone", "--backoff=1h", "--",
                     script])
        for number, (text, cause) in enumerate({
                "#!/bin/sh\r\ntrue\r\n": "Windows line endings",
                "#!/usr/bin/env sh\r\ntrue\r\n": "Windows line endings",
                "#!/bin/nosh -e\ntrue\n": "interpreter /bin/nosh is missing",
                "\ufeff#!/bin/sh\ntrue\n": "does not begin with",
                "#!/bin/sh\nnosuchtool\n": "exited with 127: .*nosuchtool"}.items()):
            script.write_bytes(text.encode())
            self.assertRegex(site.message(site.create(f"zone-{number}")), cause)

    def test_not_yet_is_no_failure(self):
        site = self.site
        runner = site.runner("echo the registrar is busy >&2; exit 75", "--backoff=1h")
        conditions = site.report(site.create("zone"))["conditions"]
        self.assertEqual({(one["status"], one["reason"], one["message"]) for one in conditions},
                         {("False", "NotYet", "not yet: the registrar is busy")})
        site.await_log(runner, "not yet")
        self.assertNotIn('"warn', site.log(runner))
        table = site.client([site.halo, "get", "zones", "--reports"], token=OPERATOR)
        table.wait(60)
        self.assertRegex(site.log(table), r"zone +dns +1 +not yet: the registrar is busy +- ")

    def test_the_log_has_the_start_the_tenant_and_the_fence(self):
        site = self.site
        runner = site.runner("echo $HALO_FENCE >fence; exec sleep 600")
        site.create("zone")
        fence, = site.lines("fence", 1)
        start = json.loads(site.log(runner).splitlines()[-1])
        self.assertIn("the command starts", start.values())
        self.assertEqual([start[key] for key in ("action", "name", "tenant", "fence")],
                         ["apply", "zone", "team=pay", fence])

    def test_neither_the_report_nor_the_log_has_a_password(self):
        site = self.site
        runner = site.runner("""bash -xc 'true "$0"' "host=h password='a hush'"
            bash -xc 'export PGPASSWORD="$0"' "it's a hush"
            echo "pg://u:hush@h refused" >&2; echo '{"pwd": "hush"}'; false""", "--backoff=1h")
        message = site.message(site.create("zone"))
        site.await_log(runner, "refused")
        self.assertIn("pg://u:***@h refused", message)
        self.assertNotIn("hush", message + site.log(runner))

    def test_the_end_of_standard_error_does_not_begin_in_a_password(self):
        self.site.runner("""printf 'password="a long\\nhush"\\n%01990d' 0 >&2; false""",
                         "--backoff=1h")
        message = self.site.message(self.site.create("zone"))
        self.assertTrue(message.endswith("***\n" + "0" * 1990), message)
