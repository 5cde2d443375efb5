#include "api/common/json_fields.h"
#include "api/control/fleet/handlers.h"
#include "engine/base/guard.h"
#include "projections/fleet/reports.h"

namespace api {
namespace {

constexpr std::size_t kMaxHostReportBytes = std::size_t{64} << 10;

projections::NewReport ReadHostReport(const JsonFields& body) {
  projections::NewReport report;
  report.time = body.Text("time");
  report.hostname = body.Text("hostname");
  report.user = body.Text("user");
  report.ring = body.Text("ring");
  report.digest = body.Text("digest");
  report.drift = body.Texts("drift");
  report.last_error = body.Text("lastError");
  report.error_code = body.Text("errorCode");
  report.experiment = body.Text("experiment");
  report.variant = body.Text("variant");
  report.killed = body.Bool("killed");
  if (!report.time.empty() && !engine::ParseTimestamp(report.time)) {
    body.Fail("time must be an RFC 3339 time");
  }
  const JsonFields harnesses = body.Object("harnesses");
  for (const std::string& name : harnesses.Names()) {
    const JsonFields sent = harnesses.Object(name);
    report.harnesses[name] = {sent.Text("want"), sent.Text("installed")};
  }
  return report;
}

// Returns the text of the 422, or nothing.
std::string ExcessOf(const projections::NewReport& report) {
  if (report.hostname.empty() || report.hostname.size() > 253) {
    return "hostname required (<=253 chars)";
  }
  if (report.user.size() > 256 || report.digest.size() > 256 || report.ring.size() > 128 ||
      report.last_error.size() > 4096 || report.error_code.size() > 64) {
    return "field too long";
  }
  if (report.harnesses.size() > 32 || report.drift.size() > 256) {
    return "too many harnesses or drift entries";
  }
  for (const auto& [name, versions] : report.harnesses) {
    if (name.empty() || name.find('\0') != std::string::npos || name.size() > 64 ||
        versions.want.size() > 128 || versions.installed.size() > 128) {
      return "invalid harness " + CanonicalJson(JsonValue(name));
    }
  }
  return "";
}

absl::StatusOr<Decision> DecideHostReport(const projections::NewReport& report,
                                          const Call& /*call*/,
                                          const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* reports, engine::ImageIn<projections::Reports>(context.view));
  Decision decision{NoContent()};
  decision.proposal.records.push_back(
      DraftHostReport(*reports, report, context.clock, context.footprint));
  return decision;
}

}  // namespace

Prepared PrepareHostReport(const Call& call) {
  if (call.request->body().size() > kMaxHostReportBytes) {
    return ControlError(413, "report exceeds 64KB");
  }
  // An error text is some tool's raw output. It must not cost the report, which may tell of drift.
  const auto body =
      JsonFields::OfBody(call.request->body(), kMaxHostReportBytes, /*allow_nul=*/true);
  projections::NewReport report = ReadHostReport(body);
  if (!body.fault().empty()) {
    return ControlError(400, "invalid JSON: " + body.fault());
  }
  if (const std::string excess = ExcessOf(report); !excess.empty()) {
    return ControlError(422, excess);
  }
  if (GUARD("report.bound", call.caller.device.empty())) {
    report.host = "host:" + report.hostname;
  } else {
    report.host = std::string(projections::kDeviceHostPrefix) + call.caller.device;
    report.user = call.caller.actor;
  }
  return std::bind_front(DecideHostReport, std::move(report));
}

}  // namespace api
