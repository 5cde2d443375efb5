// A Job is one request on its way through the dispatcher. One thread at a time has it.

#pragma once

#include "api/dispatch/dispatcher.h"
#include "api/dispatch/intent.h"
#include "engine/base/guard.h"

namespace api {

inline constexpr std::string_view kAtLeast = "X-Halo-At-Least";
inline constexpr std::string_view kAsOf = "as_of";

inline bool TakesAsOf(const Read& read) {
  return read.lanes == Read::Lanes::kMain && !read.is_stream;
}

// Kills and revocations must get through an overload. So must the writes that undo them, or a
// later kill could overtake an unkill.
inline bool IsUrgent(const Route& route) {
  const bool is_privileged = route.access == Access::kOperate || route.access == Access::kAdmin ||
                             route.access == Access::kScim;
  return GUARD_AGAINST("overload.urgent", is_privileged) && route.method != Method::kGet;
}

struct Dispatcher::Job {
  std::shared_ptr<const Route> route;
  Call call;
  Responder responder;
  bool has_fetched_keys = false;
  bool has_waited_for_policy = false;
  std::optional<engine::Deadline> backfill_deadline = {};
  // The proven view on which a gate confirmed the caller. A read needs no second catch-up.
  engine::ViewPtr confirmed = {};

  // ParseRead sets these from the request.
  Lane* lane = nullptr;
  bool wants_cached = false;
  std::optional<HistoryCursor> at_least = {};
  std::optional<PastPoint> as_of = {};
  // Later steps record the progress of the read here.
  bool has_asked_store = false;
  engine::ViewPtr view = {};
  std::optional<std::chrono::seconds> stale_for = {};
  ReadAnswer answer = LongRead();
  // A write is prepared on this pool, if it has one. Its refusal waits here for a catch-up.
  Workers* pool = nullptr;
  std::optional<Response> unconfirmed = {};

  const Request& request() const { return *call.request; }
  // Null for any other action, a proven read included.
  const Read* read() const { return std::get_if<Read>(&route->action); }
  bool reads_history() const {
    const auto* mutate = std::get_if<Mutate>(&route->action);
    return mutate != nullptr && mutate->reads_history;
  }
  // Only the audit's index can place a time at which the store's clock had been set back.
  bool needs_audit() const {
    return as_of ? std::holds_alternative<engine::Timestamp>(*as_of)
                 : read() != nullptr && read()->lanes != Read::Lanes::kMain &&
                       !read()->accepts_partial_audit;
  }
  // Whether the job lists the audit, has found it being rebuilt, and can still wait.
  bool waits_for_rebuild() const {
    return read()->lanes == Read::Lanes::kAudit && !view->Whole().ok() && !stale_for &&
           backfill_deadline && !backfill_deadline->HasPassed() && !responder.Gone();
  }
  Response FinishAnswer() {
    if (const auto* rest = std::get_if<LongRead>(&answer)) {
      return (*rest)([this] { return responder.Gone(); });
    }
    const auto* rest = std::get_if<ShortRead>(&answer);
    return rest == nullptr ? std::get<Response>(std::move(answer)) : (*rest)();
  }
  void Refuse(Response response) {
    const auto format = route->format_error;
    responder.Answer(format != nullptr ? format(std::move(response)) : std::move(response));
  }
  void Fail(const absl::Status& why) {
    const bool writes = IsMutation(request()) && !std::holds_alternative<ProvenRead>(route->action);
    Refuse(StoreFailure(request(), why, writes ? std::optional(Outcome::kNone) : std::nullopt));
  }
  void FailRead(const absl::Status& why) {
    const auto* proven = std::get_if<ProvenRead>(&route->action);
    Refuse(proven != nullptr && proven->without_store ? proven->without_store()
                                                      : StoreFailure(request(), why));
  }

  void JoinProven(Store& store, engine::Coalescer::Reader reader) const {
    const auto* proven = std::get_if<ProvenRead>(&route->action);
    engine::Coalescer& coalescer = store.main().coalescer();
    proven != nullptr && proven->is_stamped ? coalescer.JoinStamped(std::move(reader))
                                            : coalescer.JoinProven(std::move(reader));
  }

  // Fills in what a read asks for, or returns the refusal.
  std::optional<Response> ParseRead(Store& store) {
    lane =
        read() == nullptr || read()->lanes == Read::Lanes::kMain ? &store.main() : &store.audit();
    if (read() != nullptr) {
      if (auto refusal = read()->check ? read()->check(call) : std::nullopt) {
        return refusal;
      }
      if (TakesAsOf(*read()) && QueryValue(request(), kAsOf)) {
        return ParseAsOf(store);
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

  std::optional<Response> ParseAsOf(Store& store) {
    if (route->access != Access::kResources || store.past() == nullptr) {
      return RefuseRequest(request(), ProblemCode::kValidation,
                           "only resources can be shown as of an earlier time", kAsOf);
    }
    if (!GUARD("past.admin", call.caller.is_admin)) {
      return RefuseRequest(request(), ProblemCode::kPermissionDenied,
                           "as_of requires an operator token");
    }
    as_of = ParsePastPoint(*QueryValue(request(), kAsOf));
    if (!as_of) {
      return RefuseRequest(request(), ProblemCode::kValidation,
                           "as_of must be a transaction or a time (RFC 3339)", kAsOf, "format");
    }
    return std::nullopt;
  }
};

}  // namespace api
