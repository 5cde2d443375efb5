// Lives decides which incarnation of the database may answer.
//
// A server that was replaced can wake up and go on answering (a paused leader, a partition). Halo
// refuses it for as long as its successor answers, and for kSuccessorSilence after that.
//
// It can also boot again, with a new start time. A promotion raises the timeline, so Halo refuses a
// lower timeline of the same system. The exceptions are deliberate restores: the journal is another
// table, or it ends before a transaction that this process saw on that timeline.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace engine::postgres::inline libhalo {

inline constexpr Duration kSuccessorSilence = std::chrono::minutes(1);

struct Incarnation {
  Origin origin;
  std::int64_t system_identifier = 0;
  std::int32_t journal_oid = 0;
  std::int32_t timeline = 0;  // Zero if the server does not tell it.
  bool has_standby = false;   // Its commits wait for a synchronous standby.
};

// Thread-safe. Only Admit blocks, in `read_last_tx`.
class Lives {
 public:
  // `clock` must outlive it.
  explicit Lives(const Clock& clock = SystemClock()) : clock_(clock) {}

  // Makes the incarnation that has just answered the present one, or fails with kUnavailable and
  // the reason. Calls `read_last_tx` only for a lower timeline, and fails as that does.
  absl::Status Admit(const Incarnation& incarnation,
                     const std::function<absl::StatusOr<Tx>()>& read_last_tx);

  // Judges an answer by who gave it. Fails with kUnavailable unless that is the present server.
  absl::Status Judge(const Origin& origin);

  // Whether `origin` is the present server. Unlike Judge, this does not count as its answer.
  bool IsPresent(const Origin& origin);

  // Notes whether the commits of `origin` wait for a synchronous standby. A reload changes that.
  void NoteStandby(const Origin& origin, bool has_standby);
  // Returns false only if `origin` is the present server, and its commits wait for no standby.
  bool MayHaveStandby(const Origin& origin);

  // Notes where the journal of `origin` ended.
  void NoteLastTx(const Origin& origin, Tx tx);

 private:
  // The last transaction seen on each admitted timeline of one journal table.
  using Timelines = std::map<std::int32_t, Tx>;

  Timelines& TimelinesOf(const Incarnation& incarnation) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsBehind(const Incarnation& incarnation) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool WasReplaced(const Origin& origin) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void MakePresent(const Incarnation& incarnation) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Clock& clock_;
  Mutex mutex_;
  std::optional<Incarnation> present_ ABSL_GUARDED_BY(mutex_);
  Duration heard_at_ ABSL_GUARDED_BY(mutex_) = {};  // From the present one.
  std::vector<Origin> replaced_ ABSL_GUARDED_BY(mutex_);
  // By system identifier and the journal's oid.
  std::map<std::pair<std::int64_t, std::int32_t>, Timelines> timelines_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::postgres::inline libhalo
