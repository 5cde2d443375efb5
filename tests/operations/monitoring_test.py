"""The alerts and dashboards, against promtool and against what the programs export."""

import collections
import contextlib
import json
import os
import pathlib
import re
import subprocess
import unittest

import runbook
from machine import Folder, scratch, until
from portal import add_portal
from postgres import PRIMARY, Postgres, move_to_postgres
from receiver import Receiver
from runbook import ROOT, blocks
from shadow import add_shadow, shadow_token, worker

RULES = ROOT / "deploy/helm/halo/monitoring/alerts.yaml"
DASHBOARDS = [json.loads(file.read_text()) for file in RULES.parent.glob("dashboards/*.json")]
ALERTS = {name: dict(re.findall(r"^ +(\w+): '?(.+?)'?$", rule, re.MULTILINE)) for name, rule in
          re.findall(r"- alert: (\w+)\n((?: {8}.*\n)+)", RULES.read_text())}
TARGETS = [target for dashboard in DASHBOARDS for panel in dashboard["panels"]
           for target in panel["targets"]]

# Series have one sample a minute, and the alerts are looked at after 90 minutes.
ZERO, ONE, RISING = "0x90", "1x90", "0+1x90"
BLIP = "0x89 1"
LEADER = 'halo_leader{lease="controller",instance="%s"}'
REQUESTS = 'halo_server_requests_total{status="%s"}'
LOOKUPS = 'halo_server_gateway_lookups_total{kind="killswitch",outcome="%s"}'
POLLS = 'halo_server_requests_total{route="GET /api/v1/gateway/killswitch",status="%s"}'
POLICY = 'halo_server_policy_info{digest="%s",instance="%s"}'
LAG = 'halo_server_audit_forward_lag_entries{sink="%s"}'
SENT = 'halo_server_audit_forward_sent_total{sink="%s"}'
MIRROR_LAG, MIRROR_LEADER = "halo_mirror_lag_seconds", 'halo_leader{lease="mirror"}'
BLOCKED, ROW_WORK = "halo_db_vacuum_blocked_seconds", "halo_db_row_work_seconds_total"
TICKS, STUCK = "halo_controller_ticks_total", "hyperfleet_api_resource_pending_reconciliation_stuck"


def one(metric, firing, quiet):
    return [{metric: values} for values in firing], [{metric: values} for values in quiet]


def once(minutes_ago):
    return f"0x{89 - minutes_ago} 1x{minutes_ago}"


# For each alert, the sets of series that must fire it, and those that must not.
CASES = {
    "HaloHistoryLost": one("halo_history_changes_total", [BLIP, "_x89 1"], [ZERO, "1x80 0x9"]),
    "HaloLostWritesOpen": one("halo_recovery_open_losses", [once(1)], [ZERO, BLIP]),
    "HaloReplicaDigestMismatch": one("halo_replica_digest_mismatch", [once(1)], [ZERO, BLIP]),
    "HaloHeartbeatsFailing": one("halo_heartbeats_failed_total", [RISING], [ONE, once(1)]),
    "HaloReplicaNotReady": one("halo_ready", ["1x87 0x2", "_x87 0x2"], [ONE, "1x88 0x1"]),
    "HaloVacuumBlocked": (
        [{BLOCKED: "3700x90", ROW_WORK: ZERO}, {BLOCKED: "0x89 40", ROW_WORK: "0+16x90"}],
        [{BLOCKED: "3000x90", ROW_WORK: RISING}, {BLOCKED: "20x90", ROW_WORK: "0+50x90"}]),
    "HaloAuditEntriesOwed": one("halo_audit_entries_owed", [once(5)], [ZERO, once(4)]),
    "HaloAuditAppendFailing": one("halo_server_audit_append_errors_total", [BLIP], [once(20)]),
    "HaloAuditSigningFailing": one("halo_audit_signing_errors_total", ["0+0.2x90"], [once(8)]),
    "HaloPolicyStale": one("halo_server_policy_stale", [once(15)], [ZERO, once(14)]),
    "HaloPolicyDiffers": ([{POLICY % ("x", "a"): ONE, POLICY % ("y", "b"): ONE}],
                          [{POLICY % ("x", "a"): ONE, POLICY % ("x", "b"): ONE}]),
    "HaloKindsDiffer": one("halo_kinds_differing", [once(30)], [ZERO, once(29)]),
    "HaloClockSetBack": one("halo_order_time_ahead_seconds", ["61x90"], ["60x90"]),
    "HaloRemovalPaused": one("halo_removal_paused", [once(10)], [ZERO, once(9)]),
    "HaloServiceTokenExpiring": one("halo_service_tokens_due", [once(10)], [ZERO, once(9)]),
    "HaloCompactionBehind": one("halo_compaction_lag_seconds", ["0x59 3601x30"],
                                ["3600x90", "0x60 9999x29"]),
    "HaloCheckpointFault": one("halo_checkpoint_faults", [once(1)], [ZERO]),
    "HaloShadowRemovalPaused": one("halo_shadow_removal_paused", [once(10)], [ZERO, once(9)]),
    "HaloOverloaded": one("halo_http_refused_total", [RISING], [ONE, once(3)]),
    "HaloIssuerKeysUnavailable": one("halo_jwks_fetch_failures_total", [RISING], [once(10)]),
    "HaloMirrorBehind": ([{MIRROR_LAG: "0x84 61x5"}, {MIRROR_LEADER: ZERO}],
                         [{MIRROR_LAG: "60x90", MIRROR_LEADER: ONE}, {MIRROR_LAG: "0x85 61x4"}]),
    "HaloShadowJobsLost": one("halo_shadow_lost_total", [BLIP, "_x85 1x5"], [ONE, "_x85 0x5"]),
    "HaloServerDown": one("halo_heartbeats_total", ["0+1x83 stale"], [RISING, "0+1x87 stale"]),
    "HaloServerErrorRateHigh": ([{REQUESTS % "5xx": "0+6x90", REQUESTS % "2xx": "0+94x90"}],
                                [{REQUESTS % "5xx": "0+4x90", REQUESTS % "4xx": "0+96x90"},
                                 {REQUESTS % "5xx": ONE}]),
    "HaloServerGatewayLookupErrors": (
        [{LOOKUPS % "error": RISING}, {LOOKUPS % "error": ONE, POLLS % "5xx": RISING}],
        [{LOOKUPS % "error": once(3), LOOKUPS % "ok": RISING, POLLS % "2xx": RISING}]),
    "HaloAuditExportStalled": ([{LAG % "a": ONE, SENT % "a": "0+1x74 74x15", SENT % "b": RISING}],
                               [{LAG % "a": ONE, SENT % "a": RISING},
                                {LAG % "a": ZERO, SENT % "a": ONE}]),
    "HaloPolicyRefused": one("halo_server_policy_refused_total", [once(10)], [once(20)]),
    "HaloControllerStalled": ([{TICKS: once(21), LEADER % "a": ONE}],
                              [{TICKS: once(18), LEADER % "a": ONE}, {TICKS: ZERO}]),
    "HaloControllerErrors": one("halo_controller_errors_total", ["0x80 4x9"], ["0x80 2x9"]),
    "HaloNoControllerLeader": ([{LEADER % "a": ZERO, LEADER % "b": ZERO}],
                               [{LEADER % "a": ZERO, LEADER % "b": ONE}, {TICKS: ZERO}]),
    "HaloTwoControllerLeaders": ([{LEADER % "a": ONE, LEADER % "b": ONE}],
                                 [{LEADER % "a": ONE, LEADER % "b": BLIP}]),
    "HaloLeaderFlapping": ([{'halo_leader_changes_total{lease="a"}': "0x80 7x9"}],
                           [{f'halo_leader_changes_total{{lease="a",instance="{name}"}}': "0x80 5x9"
                             for name in "ab"}]),
    "HaloDatabaseErrors": one("halo_db_errors_total", ["0+7x90"], ["0+5x90"]),
    "HaloShadowBudgetNearlyExhausted": (
        [{"halo_shadow_spend_usd": "46x90", "halo_shadow_budget_usd": "50x90"}],
        [{"halo_shadow_spend_usd": "44x90", "halo_shadow_budget_usd": "50x90"}]),
    "HyperFleetResourceReconciliationStuckWarning": one(STUCK, [once(5)], [once(4)]),
    "HyperFleetResourceReconciliationStuckCritical": one(
        STUCK + "_duration_seconds", ["1801x90"], ["1800x90"]),
}


def with_label(series, label):
    name, _, labels = series.partition("{")
    return f'{name}{{{label}{"," if labels else "}"}{labels}'


class RulesTest(unittest.TestCase):
    def promtool(self, *arguments, document=None):
        """JSON is YAML, so the document needs no other library."""
        with contextlib.ExitStack() as cleanup:
            file = RULES
            if document:
                file = scratch(cleanup) / "document.yaml"
                file.write_text(json.dumps(document))
            done = subprocess.run(["promtool", *arguments, file], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_rules_are_valid(self):
        self.assertIn(f" {len(ALERTS)} rules found", self.promtool("check", "rules"))

    def test_each_alert_fires_and_keeps_quiet(self):
        self.assertEqual(set(CASES), set(ALERTS))
        # Each case is a job of its own, so most can share one run. An absence cannot.
        runs = collections.defaultdict(lambda: {"input_series": [], "promql_expr_test": []})
        for name, (firing, quiet) in CASES.items():
            self.assertTrue(firing and quiet, name)
            for number, series in enumerate(firing + quiet):
                job, is_alone = f'job="{name}-{number}"', "absent(" in ALERTS[name]["expr"]
                run = runs[job if is_alone else ""]
                run["input_series"] += [{"series": with_label(key, job), "values": values}
                                        for key, values in series.items()]
                alert = f'ALERTS{{alertname="{name}",alertstate="firing"}}'
                run["promql_expr_test"].append({
                    "expr": f"count({alert if is_alone else with_label(alert, job)})",
                    "eval_time": "90m",
                    "exp_samples": [{"labels": "{}", "value": 1}] if series in firing else []})
        tests = [{"interval": "1m", **run} for run in runs.values()]
        self.promtool("test", "rules", document={"rule_files": [str(RULES)], "tests": tests})

    def test_rules_have_the_form_that_templates_expect(self):
        for name, rule in ALERTS.items():
            with self.subTest(name):
                self.assertEqual(set(rule), {"expr", "for", "severity", "summary", "runbook_url"})
                self.assertRegex(rule["expr"], r" [<>] [\d.]+$")
                self.assertNotRegex(rule["expr"], r'\b(halo|hyperfleet)_\w+\b(?!\{job=~"\.\+")')
                self.assertEqual(name.startswith("HaloShadow"), "halo_shadow_" in rule["expr"])

    def test_each_alert_links_to_its_section(self):
        self.assertEqual({name: rule["runbook_url"] for name, rule in ALERTS.items()},
                         {heading: f"docs/operations.md#{runbook.anchor(heading)}"
                          for heading in runbook.sections(runbook.TEXT.split("\n## Alerts\n")[1])})

    def test_rules_and_dashboards_are_installed(self):
        program = pathlib.Path(os.environ["HALO_TEST_PROGRAMS"].split(":")[0]).resolve()
        build = next(folder for folder in program.parents if (folder / "meson-info").is_dir())
        installed = json.loads((build / "meson-info/intro-installed.json").read_text())
        self.assertRegex(installed[str(RULES.parent)], "/share/halo/monitoring$")

    def test_dashboard_queries_parse(self):
        rules = [{"record": f"query{n}", "expr": target["expr"].replace("$__rate_interval", "5m")}
                 for n, target in enumerate(TARGETS)]
        self.promtool("check", "rules", document={"groups": [{"name": "all", "rules": rules}]})

    def test_dashboards_define_their_variables(self):
        self.assertEqual(len({dashboard["uid"] for dashboard in DASHBOARDS}), 3)
        for dashboard in DASHBOARDS:
            self.assertEqual(set(re.findall(r"\$\{?([a-z]\w*)", json.dumps(dashboard))),
                             {variable["name"] for variable in dashboard["templating"]["list"]})
            self.assertEqual({panel["datasource"]["uid"] for panel in dashboard["panels"]},
                             {"${datasource}"})


class ExportsTest(unittest.TestCase):
    def scrape(self):
        """The metrics of a server that has used every part and then lost Postgres, and a worker."""
        cleanup = self.enterContext(contextlib.ExitStack())
        receiver, machine = Receiver(cleanup), Folder(cleanup)
        machine.configure()
        postgres = Postgres(cleanup, machine)
        move_to_postgres(machine)
        make, name = blocks("Make the keys")
        machine.run(make + name + "openssl genpkey -algorithm ed25519 | put workload.pem")
        settings = add_portal(machine, receiver.address)
        add_shadow(machine, receiver.url)
        (machine.etc / "audit.json").write_text(json.dumps(
            {"export": {"sinks": [{"name": "siem", "type": "webhook", "url": receiver.url}]}}))
        (machine.etc / "config.yaml").write_text(json.dumps({"server": {"jwt": {"configs": [
            {"issuer_url": receiver.url, "jwk_cert_url": receiver.url, "audience": "halo"}]}}}))
        (machine.etc / "mirror-url").write_text(f"postgres://postgres@{PRIMARY}:{postgres.port}")
        machine.configure(
            HALO_CONTROLLER="true", HALO_CLICKHOUSE_URL=receiver.url,
            HALO_CONFIG=machine.etc / "config.yaml", HALO_AUDIT_CONFIG=machine.etc / "audit.json",
            HALO_MIRROR_URL_FILE=machine.etc / "mirror-url",
            HALO_WORKLOAD_KEY_FILE=machine.etc / "workload.pem",
            HALO_METRICS_RECONCILIATION_STUCK_THRESHOLD="1ms", **settings)
        machine.add_cluster("unreconciled")
        with worker(machine) as address:
            text = machine.run(f'curl -fsS -H "$token" {address}/metrics',
                               token=shadow_token(machine))
        until(lambda: STUCK + "_duration" in machine.call("/metrics"), "the cluster is stuck")
        machine.request("/api/v1/gateway/killswitch", header="Authorization: Bearer wrong")
        postgres.crash(PRIMARY)
        token = (machine.etc / "gateway-token").read_text().strip()
        for lookup in ("killswitch", "directory?revocations=1"):
            machine.request(f"/api/v1/gateway/{lookup}", header=f"Authorization: Bearer {token}")
        return text + machine.call("/metrics")

    def test_programs_export_every_metric_and_label(self):
        text, exported = self.scrape(), collections.defaultdict(set)
        reference = (ROOT / "docs/reference/metrics.md").read_text()
        self.assertEqual([line for line in re.findall(r"^# HELP (\w+) (.*)", text, re.MULTILINE)
                          if "| `%s` | %s |" % line not in reference], [])
        for metric, labels in re.findall(r"^(\w+)(.*) \S+$", text, re.MULTILINE):
            exported[metric] |= set(re.findall(r'(\w+)="(.*?)"', labels))
        queries = [(rule["expr"], rule["summary"]) for rule in ALERTS.values()]
        queries += [(target["expr"], target["legendFormat"]) for target in TARGETS]
        queries += [(variable["query"].replace(", job", "{}"), "") for dashboard in DASHBOARDS
                    for variable in dashboard["templating"]["list"] if variable["type"] == "query"]
        for query, text in queries:
            shown = set(re.findall(r"\{\{(?: \$labels\.)?(\w+)", text))
            groups = [set(labels.split(", ")) for labels in re.findall(r"by \((.*?)\)", query)]
            selectors = re.findall(r"(\w+)\{(.*?)\}", query)
            with self.subTest(query):
                self.assertTrue(selectors)
                self.assertLessEqual(shown, groups[0] if groups else shown)
                for metric, matchers in selectors:
                    self.assertTrue(metric in exported, metric)
                    self.assertLessEqual(set(re.findall(r'(\w+)="(.*?)"', matchers)),
                                         exported[metric])
                    # Prometheus adds the job and the instance.
                    self.assertLessEqual(shown.union(*groups) - {"job", "instance"},
                                         {label for label, _ in exported[metric]})
