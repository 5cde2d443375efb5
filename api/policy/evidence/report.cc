#include "api/policy/evidence/report.h"

#include "api/common/json_fields.h"
#include "api/policy/evidence/foreign_json.h"

namespace api::evidence {
namespace {

constexpr std::pair<const char*, double GuardrailResult::*> kResultMembers[] = {
    {"regression", &GuardrailResult::regression},
    {"lower", &GuardrailResult::lower},
    {"upper", &GuardrailResult::upper},
    {"maxRegression", &GuardrailResult::max_regression}};

constexpr std::pair<const char*, double Estimate::*> kEstimateMembers[] = {
    {"effect", &Estimate::effect},
    {"lower", &Estimate::lower},
    {"upper", &Estimate::upper},
    {"confidence", &Estimate::confidence},
    {"controlMean", &Estimate::control_mean},
    {"treatmentMean", &Estimate::treatment_mean}};

void WriteGuardrail(const GuardrailReport& guardrail, JsonWriter& json) {
  json.BeginObject().Key("metric").String(guardrail.metric);
  WriteIfSet("source", guardrail.source, json);
  json.Key("result").BeginObject().Key("status").String(guardrail.result.status);
  for (const auto& [name, member] : kResultMembers) {
    json.Key(name).Double(guardrail.result.*member);
  }
  json.EndObject();
  if (guardrail.result.is_absolute) {
    json.Key("absolute").Bool(true);
  }
  json.EndObject();
}

GuardrailReport ReadGuardrail(const JsonFields& fields) {
  const JsonFields result = fields.Object("result");
  GuardrailReport guardrail{fields.Text("metric"), fields.Text("source")};
  guardrail.result.status = result.Text("status");
  for (const auto& [name, member] : kResultMembers) {
    guardrail.result.*member = result.Number(name);
  }
  guardrail.result.is_absolute = fields.Bool("absolute");
  return guardrail;
}

}  // namespace

std::string Report::Encode() const {
  std::string text;
  JsonWriter json(text);
  json.BeginObject().Key("experiment").String(experiment);
  json.Key("verdict").String(verdict).Key("reason").String(reason);
  json.Key("control").String(control).Key("treatment").String(treatment);
  json.Key("nControl").Int(n_control).Key("nTreatment").Int(n_treatment);
  json.Key("pValue").Double(p_value).Key("effect").Double(effect);
  json.Key("guardrails").BeginArray();
  for (const GuardrailReport& guardrail : guardrails) {
    WriteGuardrail(guardrail, json);
  }
  json.EndArray();
  WriteIfSet("source", source, json);
  json.Key("evaluatedAt").String(engine::FormatTimestamp(evaluated_at));
  if (since) {
    json.Key("since").String(engine::FormatTimestamp(*since));
  }
  if (primary) {
    json.Key("primary").BeginObject();
    for (const auto& [name, member] : kEstimateMembers) {
      json.Key(name).Double(*primary.*member);
    }
    json.EndObject();
  }
  json.EndObject();
  return text;
}

JsonValue Report::ToJson() const {
  return ParseForeignJson(Encode()).value.value_or(nullptr);
}

absl::StatusOr<Report> Report::Decode(std::string_view json) {
  const JsonFields row(json);
  Report report{.experiment = row.Text("experiment"),
                .verdict = row.RequiredText("verdict"),
                .reason = row.Text("reason"),
                .control = row.Text("control"),
                .treatment = row.Text("treatment"),
                .n_control = row.Integer("nControl"),
                .n_treatment = row.Integer("nTreatment"),
                .p_value = row.Has("pValue") ? row.Number("pValue") : 1,
                .effect = row.Number("effect"),
                .source = row.Text("source"),
                .evaluated_at = row.Time("evaluatedAt").value_or(engine::Timestamp()),
                .since = row.Time("since")};
  for (const JsonFields& guardrail : row.Objects("guardrails")) {
    report.guardrails.push_back(ReadGuardrail(guardrail));
  }
  if (row.Has("primary")) {
    Estimate& estimate = report.primary.emplace();
    for (const auto& [name, member] : kEstimateMembers) {
      estimate.*member = row.Object("primary").Number(name);
    }
  }
  if (!row.fault().empty()) {
    return absl::InvalidArgumentError("the report is not valid: " + row.fault());
  }
  return report;
}

bool Report::IsPrimaryWorse() const {
  return verdict == kRollback && (guardrails.empty() || guardrails.back().result.status != kFail);
}

std::string Report::FailedMetric(const std::string& primary_metric) const {
  if (verdict != kRollback) {
    return "";
  }
  return IsPrimaryWorse() ? primary_metric : guardrails.back().metric;
}

}  // namespace api::evidence
