// ReadJob is the state of a read on its way through ReadRunner (read_runner.h).

#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <variant>

#include "api/dispatch/job.h"

namespace api {

inline constexpr std::string_view kAsOf = "as_of";

inline bool TakesAsOf(const Read& read) {
  return read.lanes == Read::Lanes::kMain && !read.is_stream;
}

// The route's action is a Read, a ProvenRead or an Immediate.
struct ReadJob : RouteJob {
  // Parse sets these from the request.
  Lane* lane = nullptr;
  bool wants_cached = false;
  std::optional<HistoryCursor> at_least = {};
  std::optional<PastPoint> as_of = {};

  // The view that answers, and whether the read has asked the store for it.
  engine::ViewPtr view = {};
  bool has_asked_store = false;
  // If the catch-up has failed, this is the age of the view.
  std::optional<std::chrono::seconds> stale_for = {};
  // What the route has shown: the response, or the rest of the work.
  ReadAnswer answer = LongRead();

  // It is null for a ProvenRead and for an Immediate, which both need a proven view.
  const Read* read() const { return std::get_if<Read>(&route->action); }

  // Fills in what the request asks for, or returns its refusal.
  std::optional<Response> Parse(Store& store);
  // Whether the read needs the audit's older entries.
  bool NeedsAudit() const;
  // Whether the read lists the audit, has found it being rebuilt, and can still wait.
  // REQUIRES: the action is a Read, and the job has a view.
  bool WaitsForRebuild() const;
  // Returns the response in `answer`, or runs the rest of the work, which may block.
  Response FinishAnswer();
  // Answers that there is no view to show.
  void FailRead(const absl::Status& why);
};

}  // namespace api
