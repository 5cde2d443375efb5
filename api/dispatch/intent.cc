#include "api/dispatch/intent.h"

#include <algorithm>
#include <utility>

#include "api/http/problem.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::optional<Response> CheckDryRun(const Request& request, const KnownParameters& known) {
  const auto refuse = [&request](std::string_view why) {
    return RefuseRequest(request, ProblemCode::kValidation, why, kDryRunParameter, "enum");
  };
  // Other parameters count as absent when they are blank, but that would make a real change here.
  for (const std::string_view value : request.QueryAll(kDryRunParameter)) {
    if (!GUARD("dry-run.value", value == "All" || value == "true" || value == "false")) {
      return refuse("dryRun must be All, true or false");
    }
  }
  for (const QueryParameter& parameter : request.query_parameters()) {
    std::string name = engine::LowerCase(parameter.name);
    std::erase_if(name, [](char c) { return c == '_' || c == '-'; });
    if (name == "dryrun" && parameter.name != kDryRunParameter) {
      return refuse("the parameter is spelled dryRun, so nothing was done");
    }
  }
  const bool has_dry_run = std::ranges::count(known.single, kDryRunParameter) > 0;
  if (IsDryRun(request) && !GUARD("dry-run.unsupported", has_dry_run)) {
    return refuse("this route has no dry run, so nothing was done");
  }
  return std::nullopt;
}

}  // namespace

std::optional<Response> ReadIntent(Call& call, const KnownParameters& known) {
  const Request& request = *call.request;
  bool has_reason = false;
  for (const HeaderField& field : request.headers()) {
    if (!EqualsIgnoreCase(field.name, kReasonHeader)) {
      continue;
    }
    const std::optional<std::string> reason = PercentDecode(field.value, /*plus_is_space=*/false);
    if (std::exchange(has_reason, true) || !reason || reason->size() > kMaxChangeReasonBytes) {
      return RefuseRequest(request, ProblemCode::kValidation,
                           "X-Halo-Reason must be sent once, as percent-encoded UTF-8 of at most "
                           "1,000 bytes",
                           kReasonHeader, "format");
    }
    call.reason = engine::Trim(*reason, " \t\r\n");
  }
  return CheckDryRun(request, known);
}

bool IsDryRun(const Request& request) {
  return std::ranges::any_of(request.query_parameters(), [](const QueryParameter& parameter) {
    return parameter.name == kDryRunParameter && parameter.value != "false";
  });
}

Mutation WithoutWriting(Mutation mutation) {
  return [mutation = std::move(mutation)](const Call& call, const engine::DecideContext& context) {
    absl::StatusOr<Decision> decision = mutation(call, context);
    if (GUARD_AGAINST("dry-run.writes-nothing", decision.ok())) {
      // No version is made, so the response gets no ETag.
      *decision = Decision{std::move(decision->response)};
    }
    return decision;
  };
}

void AddReason(const Call& call, engine::AuditDraft& entry) {
  if (!call.reason.empty() && entry.details["reason"].empty()) {
    entry.details["reason"] = call.reason;
  }
}

}  // namespace api
