"""The shipped schema and every query of Halo, on the engine of ClickHouse."""

import re
import shutil
import time
import unittest

from builds import ROOT
from chart_tools import yaml
from clickhouse_engine import (DATABASE, FINE_TIMES, WHOLE_SECONDS, QueryError,
                               running_clickhouse)
from evidence_site import (APPLY_SCHEMA, CUMULATIVE, EXPERIMENT, LIST_KILLS, NAME_FORGE,
                           EvidenceSite, days_ago, gateway_requests, point)
from gitea_server import eventually, gitea_server

WEEK_AGO = days_ago(7)
YESTERDAY = days_ago(1).replace(" ", "T") + "Z"
# A metric with its source, and the value that `rows_of_unit` gives a unit of the scale 1.
MEASURES = [
    ("halo.api.error_rate", "gateway", 0.1), ("halo.api.error_rate", "cli", 0.25),
    ("halo.latency.p50_ms", "gateway", 150), ("halo.latency.p50_ms", "cli", 200),
    ("halo.latency.p95_ms", "gateway", 350), ("halo.latency.p95_ms", "cli", 900),
    ("halo.cost.usd_per_session", "cli", 2), ("halo.tokens.per_session", "cli", 60),
    ("halo.edit.accept_rate", "cli", 0.75), ("halo.tool.error_rate", "cli", 0.5),
    ("halo.eval.judge.score", "eval", 0.5), ("halo.eval.agent.fidelity", "eval", 0.5),
    ("halo.eval.agent.invalid_call_rate", "eval", 0.5), ("halo.own", "cli", 0.5)]


def cli_point(name, variant, unit, attributes, **columns):
    """A CLI names its experiment in the resource, and its user in the point."""
    return point(name, variant, unit, {}, **{
        "ResourceAttributes": {"halo.experiment": EXPERIMENT, "halo.variant": variant},
        "Attributes": {"user.id": f"{variant}-{unit}", "user.email": "a@example.com",
                       "session.id": "s1", "halo.source": "cli", **attributes}, **columns})


def rows_of_unit(variant, unit, scale, at):
    """Yields tables with their rows."""
    def gateway(name, status, **columns):
        return point(name, variant, unit, {"halo.source": "gateway", "status_class": status},
                     TimeUnix=at, **columns)

    def cli(name, attributes, **columns):
        return cli_point(name, variant, unit, attributes, TimeUnix=at, **columns)

    def event(body, attributes):
        row = cli("", attributes)
        return "otel_logs", {"Timestamp": at, "Body": body, "LogAttributes": row["Attributes"],
                             "ResourceAttributes": row["ResourceAttributes"]}

    sums = [gateway("halo.gateway.requests", "2xx", Value=10 - scale),
            gateway("halo.gateway.requests", "5xx", Value=scale),
            cli("claude_code.cost.usage", {}, Value=scale),
            cli("claude_code.cost.usage", {"session.id": "s2"}, Value=3 * scale),
            cli("claude_code.cost.usage", {"session.id": "without a value"}, Flags=1),
            cli("claude_code.token.usage", {"type": "input"}, Value=40 * scale),
            cli("claude_code.token.usage", {"type": "cacheRead"}, Value=999),
            cli("claude_code.code_edit_tool.decision", {"decision": "accept"}, Value=3 * scale),
            cli("claude_code.code_edit_tool.decision", {"decision": "reject"}, Value=1)]
    yield from (("otel_metrics_sum", row) for row in sums)
    yield "otel_metrics_histogram", cli("gen_ai.client.token.usage",
                                        {"gen_ai.token.type": "output"}, Sum=20 * scale)
    for status, counts in (("2xx", [2, 6, 0, 0]), ("2xx", [0, 0, 2 * scale, 0]),
                           ("5xx", [50, 0, 0, 0])):
        yield "otel_metrics_histogram", gateway(
            "halo.gateway.latency_ms", status, BucketCounts=counts, ExplicitBounds=[100, 200, 400])
    for metric, source, _ in MEASURES[-4:]:
        for value in (0.25, 0.75):
            yield "otel_metrics_gauge", cli(metric, {"halo.source": source}, Value=value * scale)
    yield event("claude_code.api_request", {"event.name": "api_request", "duration_ms": "100"})
    yield event("", {"event.name": "gemini_cli.api_request"})
    yield event("", {"event.name": "gemini_cli.api_response", "duration_ms": f"{200 * scale}"})
    yield event("", {"event.name": "codex.api_request", "duration_ms": f"{900 * scale}"})
    for _ in range(scale):
        yield event("claude_code.api_error", {"event.name": "api_error", "duration_ms": "5"})
        yield event("claude_code.tool_result", {"event.name": "tool_result", "success": "false"})
    yield event("", {"event.name": "codex.tool_result", "success": "true"})


class EvidenceTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.clickhouse = cls.enterClassContext(running_clickhouse())

    def fresh_site(self, types=WHOLE_SECONDS):
        self.clickhouse.reset(types)
        return EvidenceSite(self.clickhouse)

    def test_the_docs_lead_from_exported_rows_to_a_kill(self):
        site = self.fresh_site()
        site.shell(APPLY_SCHEMA)
        site.add_failing_canary()
        self.assertEqual(self.clickhouse.query("SELECT count() FROM halo_metrics"), "400\n")
        with site.serving():
            self.assertRegex(site.shell(LIST_KILLS), f"{EXPERIMENT}.*halo-controller.*error_rate")

    def test_the_docs_lead_on_to_a_pull_request_in_gitea(self):
        site = self.fresh_site()
        site.add_failing_canary()
        with gitea_server() as gitea:
            repository = gitea.repository("policy", site.policy)
            site.env.update(REPOSITORY=repository.url, FORGE="gitea")
            shutil.copy(gitea.token_file, site.folder / "forge-token")
            with site.serving(before=NAME_FORGE):
                self.assertIn(EXPERIMENT, site.shell(LIST_KILLS))
                [pull] = eventually(repository.pulls)
            self.assertIn(EXPERIMENT, pull["title"])
            self.assertIn("error_rate", pull["body"])
            repository.merge(pull["number"])
            self.assertIn("+status: paused", repository.git("show", "HEAD"))

    def test_a_mended_experiment_is_not_killed_for_last_weeks_rows(self):
        site = self.fresh_site(FINE_TIMES)
        self.clickhouse.insert("otel_metrics_sum", [
            *gateway_requests("control", 0, TimeUnix=WEEK_AGO),
            *gateway_requests("treatment", 10, TimeUnix=WEEK_AGO),
            cli_point("claude_code.cost.usage", "control", 1, {}, Value=600, TimeUnix=WEEK_AGO)])
        with site.serving():
            self.assertIn(EXPERIMENT, site.shell(LIST_KILLS))
        site.shell(f"halo exp pause {EXPERIMENT} --policy-dir policy")
        with site.serving():
            site.shell(LIST_KILLS.replace("halo kills", f"halo unkill {EXPERIMENT}"))
        site.edit("large-1}}}", "large-2}}}")
        site.shell(f"halo exp start {EXPERIMENT} --policy-dir policy")
        with site.serving():
            self.assertNotIn(EXPERIMENT, site.shell(LIST_KILLS))
        self.assertEqual(site.analyze("--data-dir halo-data")["verdict"], "continue")
        self.clickhouse.insert("otel_metrics_sum", [
            {**row, "TimeUnix": f"{time.time():.3f}"}
            for row in gateway_requests("control", 0) + gateway_requests("treatment", 10)])
        with site.serving():
            self.assertIn(EXPERIMENT, site.shell(LIST_KILLS))

    def test_every_metric_has_the_value_that_the_docs_define(self):
        queries = (ROOT / "api/policy/evidence/queries.cc").read_text()
        for metric, source in re.findall(r'\{"(halo\.\S+)", k(\w+)', queries):
            self.assertIn((metric, source.lower()), [measure[:2] for measure in MEASURES])
        site = self.fresh_site()
        tables = {}
        now = days_ago(0)
        for unit in (1, 2):
            for table, row in (*rows_of_unit("control", unit, 1, now),
                               *rows_of_unit("treatment", unit, 2, now),
                               *rows_of_unit("control", unit, 5, WEEK_AGO)):
                tables.setdefault(table, []).append(row)
        for table, rows in tables.items():
            self.clickhouse.insert(table, rows)
        self.assertNotIn("@", self.clickhouse.query("SELECT * FROM halo_metrics"))
        # A metric falls back on the CLI's rows once the gateway's are gone.
        for metric, source, value in sorted(MEASURES, key=lambda measure: measure[1] == "cli"):
            with self.subTest(metric=metric, source=source):
                if source == "cli":
                    self.clickhouse.query("ALTER TABLE halo_metrics DELETE WHERE metric LIKE "
                                          "'halo.gateway.%' SETTINGS mutations_sync = 1")
                site.edit(r"primary: .*", f"primary: {{metric: {metric}, direction: decrease}}")
                report = site.analyze(f"--since {YESTERDAY}")
                self.assertEqual((report["nControl"], report["nTreatment"]), (2, 2))
                self.assertAlmostEqual(report["primary"]["controlMean"], value)
                self.assertNotAlmostEqual(site.analyze()["primary"]["controlMean"], value)

    def test_spend_counts_deltas_and_refuses_running_totals(self):
        site = self.fresh_site()
        site.edit("maxSpendUSD: 500", "maxSpendUSD: 5")
        totals = [cli_point("claude_code.cost.usage", "control", 1, {}, Value=minute / 15,
                            AggregationTemporality=CUMULATIVE) for minute in range(1, 61)]
        self.clickhouse.insert("otel_metrics_sum", totals)
        report = site.analyze()
        self.assertEqual(report["verdict"], "continue")
        self.assertIn("cumulative points were left out", report["reason"])
        self.clickhouse.insert("otel_metrics_sum", [
            cli_point("claude_code.cost.usage", "control", 1, {}, Value=2.5)] * 2)
        self.assertIn("the spend of $5.00", site.analyze()["reason"])

    def test_a_client_cannot_pose_as_the_gateway(self):
        site = self.fresh_site()
        rows = gateway_requests("control", 0, "cli") + gateway_requests("treatment", 10, "cli")
        self.clickhouse.insert("otel_metrics_sum", [
            {**row, "ResourceAttributes": {"halo.source": "gateway"}} for row in rows])
        self.assertEqual(site.analyze()["verdict"], "continue")

    def test_odd_names_and_errors_pass_through(self):
        site = self.fresh_site()
        site.edit(r"primary: .*", r"""primary: {metric: "halo.o'clock\\\\\\té", """
                                  "direction: decrease}")
        self.clickhouse.insert("otel_metrics_gauge", [
            point("halo.o'clock\\\té", "control", 1, {}, Value=1)])
        self.assertEqual(site.analyze()["nControl"], 1)
        self.assertRaises(QueryError, self.clickhouse.query, "SELECT 1; SELECT 2")
        self.clickhouse.reset(WHOLE_SECONDS)
        self.assertRaisesRegex(AssertionError, "Code: 60.*halo_metrics", site.analyze)


class CollectorExampleTest(unittest.TestCase):
    def test_each_receiver_stamps_its_source_and_sends_deltas(self):
        config = yaml.safe_load((ROOT / "deploy/examples/otel-collector.yaml").read_text())
        self.assertEqual(config["exporters"]["clickhouse"]["database"], DATABASE)
        for source in ("cli", "gateway", "eval"):
            pipeline = config["service"]["pipelines"][f"metrics/{source}"]
            self.assertEqual(pipeline["receivers"], [f"otlp/{source}"])
            self.assertEqual(pipeline["processors"], [f"attributes/{source}", "cumulativetodelta"])
            self.assertEqual(config["processors"][f"attributes/{source}"]["actions"],
                             [{"key": "halo.source", "value": source, "action": "upsert"}])
            http = config["receivers"][f"otlp/{source}"]["protocols"]["http"]
            self.assertEqual("auth" in http, source != "cli")
