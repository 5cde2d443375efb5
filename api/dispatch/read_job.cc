#include "api/dispatch/read_job.h"

#include <utility>

#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::string_view kAtLeast = "X-Halo-At-Least";

std::optional<Response> ParseAsOf(Store& store, ReadJob& job) {
  if (job.route->access != Access::kResources || store.past() == nullptr) {
    return RefuseRequest(job.request(), ProblemCode::kValidation,
                         "only resources can be shown as of an earlier time", kAsOf);
  }
  if (!GUARD("past.admin", job.call.caller.is_admin)) {
    return RefuseRequest(job.request(), ProblemCode::kPermissionDenied,
                         "as_of requires an operator token");
  }
  job.as_of = ParsePastPoint(*QueryValue(job.request(), kAsOf));
  if (!job.as_of) {
    return RefuseRequest(job.request(), ProblemCode::kValidation,
                         "as_of must be a transaction or a time (RFC 3339)", kAsOf, "format");
  }
  return std::nullopt;
}

}  // namespace

std::optional<Response> ReadJob::Parse(Store& store) {
  lane = read() == nullptr || read()->lanes == Read::Lanes::kMain ? &store.main() : &store.audit();
  if (read() != nullptr) {
    if (auto refusal = read()->check ? read()->check(call) : std::nullopt) {
      return refusal;
    }
    if (TakesAsOf(*read()) && QueryValue(request(), kAsOf)) {
      return ParseAsOf(store, *this);
    }
    const std::string_view freshness = QueryValue(request(), "freshness").value_or("latest");
    wants_cached = freshness == "cached";
    if (!wants_cached && freshness != "latest") {
      return RefuseRequest(request(), ProblemCode::kValidation,
                           "freshness must be latest or cached", "freshness", "enum");
    }
  }
  if (const auto header = request().Header(kAtLeast)) {
    at_least = store.cursors().Read(*header);
    if (!at_least) {
      return RefuseRequest(request(), ProblemCode::kValidation,
                           "X-Halo-At-Least is not a cursor of this store", kAtLeast, "format");
    }
  }
  return std::nullopt;
}

// Only the audit's index can place a time at which the store's clock had been set back.
bool ReadJob::NeedsAudit() const {
  return as_of ? std::holds_alternative<engine::Timestamp>(*as_of)
               : read() != nullptr && read()->lanes != Read::Lanes::kMain &&
                     !read()->accepts_partial_audit;
}

bool ReadJob::WaitsForRebuild() const {
  return read()->lanes == Read::Lanes::kAudit && !view->Whole().ok() && !stale_for &&
         backfill_deadline && !backfill_deadline->HasPassed() && !responder.Gone();
}

Response ReadJob::FinishAnswer() {
  if (const auto* rest = std::get_if<LongRead>(&answer)) {
    return (*rest)([this] { return responder.Gone(); });
  }
  const auto* rest = std::get_if<ShortRead>(&answer);
  return rest == nullptr ? std::get<Response>(std::move(answer)) : (*rest)();
}

void ReadJob::FailRead(const absl::Status& why) {
  const auto* proven = std::get_if<ProvenRead>(&route->action);
  Refuse(proven != nullptr && proven->without_store ? proven->without_store()
                                                    : StoreFailure(request(), why));
}

}  // namespace api
