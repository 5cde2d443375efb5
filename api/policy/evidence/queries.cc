#include "api/policy/evidence/queries.h"

#include <absl/strings/str_format.h>

#include "api/policy/evidence/source.h"
#include "engine/base/guard.h"

namespace api::evidence {
namespace {

struct Measure {
  std::string_view metric;
  std::string_view source;
  const char* rows = "metric = {metric:String}";
  const char* value = "avg(value)";  // It aggregates the rows of one unit.
  const char* histogram_quantile = nullptr;
};

// Arrays count from 1. The first bucket starts at 0, and the overflow bucket has no width.
constexpr char kHistogramTerms[] =
    "WITH sumForEach(buckets) AS hits, arrayCumSum(hits) AS reached, "
    "arrayConcat([0.], any(bounds), [any(bounds)[-1]]) AS edges, %s * arraySum(hits) AS wanted, "
    "arrayFirstIndex(total -> total >= wanted, reached) AS i ";
constexpr char kInterpolation[] =
    "edges[i] + (edges[i + 1] - edges[i]) * (wanted - (reached[i] - hits[i])) / hits[i]";
constexpr char kGatewayLatencies[] =
    "metric = 'halo.gateway.latency_ms' AND attrs['status_class'] = '2xx' AND notEmpty(bounds)";
constexpr char kCliLatencies[] = "metric = 'halo.api.request' AND attrs['error'] = '0'";
constexpr char kShareOfErrors[] = "avg(attrs['error'] = '1')";

constexpr Measure kMeasures[] = {
    {"halo.api.error_rate", kGateway, "metric = 'halo.gateway.requests'",
     "sumIf(value, attrs['status_class'] != '2xx') / sum(value)"},
    {"halo.api.error_rate", kCli, "metric = 'halo.api.request'", kShareOfErrors},
    {"halo.latency.p50_ms", kGateway, kGatewayLatencies, kInterpolation, "0.5"},
    {"halo.latency.p50_ms", kCli, kCliLatencies, "quantileExact(0.5)(value)"},
    {"halo.latency.p95_ms", kGateway, kGatewayLatencies, kInterpolation, "0.95"},
    {"halo.latency.p95_ms", kCli, kCliLatencies, "quantileExact(0.95)(value)"},
    {"halo.cost.usd_per_session", kCli, "metric = 'halo.cost.usd'",
     "sum(value) / uniqExact(session_id)"},
    {"halo.tokens.per_session", kCli, "metric = 'halo.tokens'",
     "sumIf(value, if(attrs['type'] = '', attrs['gen_ai.token.type'], attrs['type']) "
     "IN ('input', 'output')) / uniqExact(session_id)"},
    {"halo.edit.accept_rate", kCli, "metric = 'halo.edit.decision'",
     "sumIf(value, attrs['decision'] = 'accept') / sum(value)"},
    {"halo.tool.error_rate", kCli, "metric = 'halo.tool.call'", kShareOfErrors},
    {"halo.eval.judge.score", kEval},
    {"halo.eval.agent.fidelity", kEval},
    {"halo.eval.agent.invalid_call_rate", kEval},
};

Measure MeasureOf(std::string_view metric, std::string_view source) {
  for (const Measure& measure : kMeasures) {
    if (measure.metric == metric && measure.source == source) {
      return measure;
    }
  }
  return {metric, kCli};
}

std::string RowsOfRun(bool is_bounded) {
  return std::string("experiment = {exp:String}") +
         (is_bounded ? " AND ts >= fromUnixTimestamp64Milli({since:Int64})" : "");
}

}  // namespace

std::vector<std::string> SourcesOf(std::string_view metric) {
  std::vector<std::string> sources;
  for (const Measure& measure : kMeasures) {
    if (measure.metric == metric) {
      sources.emplace_back(measure.source);
    }
  }
  if (sources.empty()) {
    sources.emplace_back(kCli);
  }
  return sources;
}

bool IsEvalMetric(std::string_view metric) {
  return SourcesOf(metric).front() == kEval;
}

std::string WindowQuery(bool is_bounded) {
  return "SELECT count() AS n, toUnixTimestamp(min(ts)) AS start, "
         "sumIf(value, metric = 'halo.cost.usd' AND isFinite(value)) AS spend, "
         "countIf(metric = 'halo.refused.cumulative') AS refused FROM halo_metrics WHERE " +
         RowsOfRun(is_bounded) + " FORMAT JSONEachRow";
}

std::string SampleQuery(std::string_view metric, std::string_view source, bool is_bounded) {
  const Measure measure = MeasureOf(metric, source);
  std::string rows = measure.rows;
  // Only the collector sets this attribute, so a client cannot pose as the gateway.
  if (!GUARD("evidence.stamped-rows", measure.source == kCli)) {
    rows.append(" AND attrs['halo.source'] = '").append(measure.source).append("'");
  }
  const char* quantile = measure.histogram_quantile;
  // A division by zero gives no finite value, so such a unit does not count.
  return absl::StrFormat(
      "%sSELECT variant, %s AS v FROM halo_metrics WHERE %s AND unit_id != '' AND %s "
      "GROUP BY variant, unit_id HAVING isFinite(v) FORMAT JSONEachRow",
      quantile == nullptr ? "" : absl::StrFormat(kHistogramTerms, quantile), measure.value,
      RowsOfRun(is_bounded), rows);
}

}  // namespace api::evidence
