#include "api/common/json_fields.h"
#include "api/common/shortened.h"
#include "api/control/devices/handlers.h"
#include "api/control/shared/limiter.h"
#include "engine/base/guard.h"
#include "projections/devices/host_renewals.h"
#include "projections/removals.h"

namespace api {
namespace {

constexpr std::size_t kMaxHostReportBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxDriftEntries = 256;
constexpr std::size_t kMaxDriftBytes = std::size_t{64} << 10;

// Returns the first entries. One is enough to tell that the host has drifted.
std::vector<std::string> KeptDrift(const std::vector<std::string>& entries) {
  std::vector<std::string> kept;
  std::size_t bytes = 0;
  for (const std::string& entry : entries) {
    if (kept.size() == kMaxDriftEntries || bytes >= kMaxDriftBytes) {
      break;
    }
    bytes += kept.emplace_back(ShortenedToBytes(entry, 4096)).size();
  }
  return kept;
}

// A text that is only for show is cut, because a refusal would lose the report's drift.
projections::NewReport ReadHostReport(const JsonFields& body) {
  projections::NewReport report;
  report.time = body.Text("time");
  report.hostname = body.Text("hostname");
  report.user = ShortenedToBytes(body.Text("user"), 256);
  report.ring = body.Text("ring");
  report.digest = body.Text("digest");
  report.drift = KeptDrift(body.Texts("drift"));
  report.last_error = ShortenedToBytes(body.Text("lastError"), 4096);
  report.error_code = ShortenedToBytes(body.Text("errorCode"), 64);
  report.experiment = ShortenedToBytes(body.Text("experiment"), 256);
  report.variant = ShortenedToBytes(body.Text("variant"), 256);
  report.killed = body.Bool("killed");
  if (!report.time.empty() && (report.time.size() > 64 || !engine::ParseTimestamp(report.time))) {
    body.Fail("time must be an RFC 3339 time");
  }
  const JsonFields harnesses = body.Object("harnesses");
  for (const std::string& name : harnesses.Names()) {
    const JsonFields sent = harnesses.Object(name);
    report.harnesses[name] = {ShortenedToBytes(sent.Text("want"), 128),
                              ShortenedToBytes(sent.Text("installed"), 128)};
  }
  return report;
}

// Returns the text of the 422, or nothing.
std::string ExcessOf(const projections::NewReport& report) {
  if (report.hostname.empty() || report.hostname.size() > 253) {
    return "hostname required (at most 253 bytes)";
  }
  if (report.digest.size() > 256) {
    return "field too long: digest may have 256 bytes";
  }
  if (report.ring.size() > 128) {
    return "field too long: ring may have 128 bytes";
  }
  if (report.harnesses.size() > 32) {
    return "too many harnesses: a report may have 32";
  }
  for (const auto& [name, versions] : report.harnesses) {
    if (name.empty() || name.find('\0') != std::string::npos || name.size() > 64) {
      return "invalid harness " + CanonicalJson(JsonValue(ShortenedToBytes(name, 80))) +
             ": a name has 1 to 64 bytes and no NUL";
    }
  }
  return "";
}

absl::StatusOr<Decision> DecideHostReport(const projections::NewReport& report, const Call& call,
                                          const engine::DecideContext& context) {
  if (!call.caller.device.empty()) {
    // The device may have been removed since the gate admitted it.
    ASSIGN_OR_RETURN(const bool is_stored,
                     projections::IsDeviceStored(context, call.caller.device));
    if (!GUARD("report.removed-device", is_stored)) {
      return Decision{Unauthorized("unauthorized")};
    }
  }
  ASSIGN_OR_RETURN(const auto* reports, engine::ImageIn<projections::Reports>(context.view));
  Decision decision{NoContent()};
  decision.proposal.records =
      DraftReportOrRenewal(*reports, report, context.clock, context.footprint);
  return decision;
}

}  // namespace

Prepared PrepareHostReport(const Call& call) {
  if (call.request->body().size() > kMaxHostReportBytes) {
    return ControlError(413, "report exceeds 1 MiB");
  }
  // An error text is some tool's raw output. It must not cost the report, which may tell of drift.
  const auto body =
      JsonFields::OfBody(call.request->body(), kMaxHostReportBytes, /*allow_nul=*/true);
  projections::NewReport report = ReadHostReport(body);
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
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
