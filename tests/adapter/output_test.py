"""The runner's log has a script's output, and the report shows a long run."""

import contextlib
import json
import unittest

from adapter_site import RUNNING, AdapterSite
from machine import until

WAIT = "until [ -e go ]; do sleep 0.05; done"
CUT = "(the rest of this output is not logged)"


class OutputTest(unittest.TestCase):
    def setUp(self):
        self.site = AdapterSite(self.enterContext(contextlib.ExitStack()))

    def logged(self, runner, href, stream):
        entries = map(json.loads, self.site.log(runner).split("\n")[:-1])
        return [entry["line"] for entry in entries
                if entry.get("stream") == stream and href.endswith(entry["id"])]

    def test_the_log_has_the_output_during_a_run_and_after_its_success(self):
        site = self.site
        runner = site.runner(r"""printf '\033[1mstep\033[0m\r1\007\377\n\n' >&2
            printf '\033[1mpassword\033[0m=hush\n' >&2
            printf '{\n "ip": 7,\n "password": [\n  "hush"\n ]\n}\n'
            printf 'pg://u:hu' >&2; """ + WAIT + "; printf 'sh@h done' >&2")
        zone = site.create("zone")
        site.await_log(runner, "password=")
        self.assertEqual(self.logged(runner, zone, "stderr"), ["step 1\ufffd", "password=***"])
        (site.root / "go").touch()
        self.assertEqual(site.message(zone), "")
        self.assertEqual(self.logged(runner, zone, "stderr")[2:], ["pg://u:***@h done"])
        data, = self.logged(runner, zone, "stdout")
        self.assertEqual(data, '{"ip":7,"password":"***"}')
        self.assertIn('"action":"apply","name":"zone","tenant":"team=pay"', site.log(runner))

    def test_neither_the_log_nor_the_report_has_a_secret_that_the_script_can_know(self):
        site = self.site
        site.call("/api/v1/kinds/Vault", "PUT", {
            "kind": "Vault", "plural": "vaults", "required_adapters": ["dns"],
            "schema": {"type": "object",
                       "properties": {"unlock": {"type": "string", "format": "password"}}}})
        script = """jq -r .resource.spec.unlock; echo "$DB_PASSWORD" >&2
                    echo 'Authorization: Bearer hush0123456789' >&2; echo gave up >&2; false"""
        runner = site.start(
            [site.halo, "adapter", "run", "dns", "--kind=Vault", "--backoff=1h", "--", "sh", "-c",
             script], HALO_SERVER=f"http://127.0.0.1:{site.ports[0]}", HALO_TOKEN=site.token,
            DB_PASSWORD="hush-first-line\nhush-second-line")
        vault = site.create("vault", "Vault", unlock="hush-of-the-spec")
        message = site.message(vault)
        self.assertIn("gave up", message)
        self.assertEqual(self.logged(runner, vault, "stdout"), ["***"])
        self.assertEqual(self.logged(runner, vault, "stderr")[:2], ["***", "***"])
        self.assertNotIn("hush", message + site.log(runner))

    def test_neither_colours_nor_quoting_hide_a_secret_from_the_mask(self):
        site = self.site
        runner = site.runner(r"""printf 'token:\033[32m hush\033[0m\n' >&2
            secret=$(jq -r .resource.spec.password)
            bash -xc 'true "$0"' "$secret"
            echo /login/it%27s%20a%2Fhush >&2
            echo '{"client_secret": "hush"}' | jq -C .; false""", "--backoff=1h")
        message = site.message(site.create("zone", password="it's a/hush"))
        self.assertIn("+ true '***'\n/login/***", message)
        self.assertNotIn("hush", message + site.log(runner))

    def test_a_summary_has_the_error_that_follows_much_progress(self):
        site = self.site
        site.runner("seq -f 'step %g of the work' 200 >&2; echo over quota >&2; false",
                    "--backoff=1h")
        self.assertRegex(site.message(site.create("zone")), "^the command exited with 1: step ")
        table = site.client([site.halo, "get", "zones", "--reports"])
        table.wait(60)
        self.assertIn("over quota", site.log(table))

    def test_a_summary_has_the_last_line_that_says_something(self):
        site = self.site
        site.runner(r"""exec >&2; case $(cat) in
            *framed*) printf '\033[31m%s\033[0m\n' ╷ '│ Error: no quota' '│ ' '│   on main.tf' ╵;;
            *plain*) printf '%s\n' 'Error: no zone' '  with a.b,' '  on a.tf line 1' '   1: x {';;
            *traced*) set -x; echo disk is full;;
            *silent*) set -ex; true; test -e key;; esac; exit 1""", "--backoff=1h")
        for name in ("framed", "plain", "traced", "silent"):
            site.report(site.create(name))
        table = site.client([site.halo, "get", "zones", "--reports"])
        table.wait(60)
        for row in ("framed.* False +Error: no quota ", "traced.* False +disk is full ",
                    "plain.* False +the command exited with 1: Error: no zone ",
                    r"silent.* False +\+ test -e key "):
            self.assertRegex(site.log(table), row)

    def test_bad_bytes_are_marked_and_whole_sequences_go_but_no_secret_shows(self):
        site = self.site
        lines = {r"ung\374ltig: password=hush": "ung\ufffdltig: password=***",
                 r"see \033]8;;http://docs\033\\this\033]8;;\033\\ page": "see this page",
                 r"\033]0;title\007\0337bold\033(B\033[m\0338": "bold",
                 r"token\033(B\033]8;;\007=hush": "token=***",
                 r"pass\377word=hush": "password=***",
                 r"a hush-\377gr\303\274n": "a ***",
                 r"b hush-gr\374n": "b ***",
                 r"c \033hush-\033]0;\007gr\303\274n": "c ***",
                 r"d \033]hush-gr\303\274n": "d ]***",
                 r"e \033Much-hush": "e ***"}
        runner = site.runner("".join(f"printf '{line}\\n' >&2; " for line in lines) + "false",
                             "--backoff=1h")
        zone = site.create("zone", password="hush-grün", token="Much-hush")
        self.assertEqual(site.message(zone).split(": ", 1)[1].split("\n"), [*lines.values()])
        self.assertEqual(self.logged(runner, zone, "stderr"), [*lines.values()])

    def test_a_byte_order_mark_before_the_data_is_skipped(self):
        site = self.site
        runner = site.runner(r"""printf '\357\273\277{\n"password": [\n"hush"\n]}\n'""")
        zone = site.create("zone")
        self.assertEqual(site.report(zone)["data"], {"password": ["hush"]})
        self.assertEqual(self.logged(runner, zone, "stdout"), ['{"password":"***"}'])

    def test_the_log_of_a_run_is_bounded(self):
        site = self.site
        runner = site.runner("""case $(cat) in *many*) seq 5000;;
                                *) for n in 1 2 3; do printf '%0100000d\\n' $n; done;; esac >&2""")
        many, long = site.create("many"), site.create("long")
        self.assertEqual((site.message(many), site.message(long)), ("", ""))
        self.assertEqual(self.logged(runner, many, "stderr"), [*map(str, range(1, 2001)), CUT])
        self.assertEqual(self.logged(runner, long, "stderr"), ["0" * 1997 + "…"] * 2 + [CUT])

    def test_a_long_run_is_reported_unless_that_would_replace_a_result(self):
        site = self.site
        site.runner(f"""case $(cat) in
            *do-wait*) echo >>began; {WAIT};;
            *do-fail*) [ -e failed ] || {{ touch failed; exit 1; }}; echo >>began; {WAIT};;
            esac""", "--backoff=10ms")
        changed = site.create("changed")
        success = site.report(changed)
        site.patch(changed, step="do-wait")
        failed = site.create("do-fail")
        failure = site.report(failed)
        site.lines("began", 2)
        first = site.create("do-wait")
        until(lambda: site.call(f"{first}/statuses")["items"], "the run is reported")
        for condition in site.call(f"{first}/statuses")["items"][0]["conditions"]:
            self.assertEqual((condition["status"], condition["reason"]), ("False", "NotYet"))
            self.assertIn(RUNNING, condition["message"])
        self.assertEqual(site.call(f"{changed}/statuses")["items"], [success])
        self.assertEqual(site.call(f"{failed}/statuses")["items"], [failure])
        (site.root / "go").touch()
        self.assertEqual(site.message(first), "")
