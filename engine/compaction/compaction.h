// Compaction: runs the compactor again and again while this server holds the lease `compaction`,
// so that of all servers of one store one does it.
//
// The lease only spares work: a floor is raised from where it is, so two that compact at once do
// no harm.

#pragma once

#include <atomic>
#include <cstdint>

#include "engine/backend/engine.h"
#include "engine/base/ticker.h"
#include "engine/compaction/compactor.h"
#include "engine/compaction/retention_record.h"
#include "engine/compaction/trusted_clock.h"
#include "engine/heartbeat/roster.h"
#include "engine/leader/clock_skew.h"
#include "engine/leader/elector.h"

namespace engine::inline libhalo {

inline constexpr Duration kDefaultLeaseTtl = std::chrono::seconds(15);

struct CompactionOptions {
  // These count for a stream unless the store has recorded another (RetentionRecord).
  Retentions retentions = {};
  // The store records these for all processes. Zero keeps a stream's records for ever.
  Retentions named = {};
  // The store marks these streams as tables of person keys.
  std::vector<StreamId> person_keys = {};
  // The records of an import have older times, but their retention counts from this one.
  Timestamp imported_at = {};
  // Between two runs.
  Duration interval = std::chrono::minutes(1);
  Duration lease_ttl = kDefaultLeaseTtl;
  std::string lease = "compaction";
  // Optional. It ends each run, gets the trusted time, and may block.
  std::function<absl::Status(Timestamp now, const Retentions& in_force)> after_run = {};
  // It is false if the program has given the store a clock of its own, as a test does.
  bool expects_same_clock = true;
};

// Thread-safe. Works on threads of its own.
class Compaction {
 public:
  // `engine`, `clock` and `roster` must outlive the object.
  Compaction(
      Engine& engine, TrustedClock& clock, const CompactionOptions& options, Roster& roster,
      std::function<bool()> is_own_store = [] { return true; });

  // Records the marks and the named retentions now, and not only within a second. It blocks.
  absl::Status RecordRetentions();
  const RetentionRecord& retentions() const { return retentions_; }

  struct Counters {
    std::uint64_t runs = 0;
    std::uint64_t failed = 0;
    std::uint64_t removed = 0;  // Rows.
  };
  Counters counters() const { return {runs_, failed_, removed_}; }
  const Elector& elector() const { return elector_; }
  void RequestStop() { elector_.RequestStop(); }
  // What the answers about the lease said of the store's clock.
  const ClockSkew& clock_skew() const { return clock_skew_; }

 private:
  void Lead(Term& term);
  void RunOnce(Term& term);
  absl::Status Compact(Term& term, Timestamp now);

  Journal& journal_;
  TrustedClock& clock_;
  const Roster& roster_;
  const CompactionOptions options_;
  const std::function<bool()> is_own_store_;
  RetentionRecord retentions_;
  std::atomic<std::uint64_t> runs_ = 0;
  std::atomic<std::uint64_t> failed_ = 0;
  std::atomic<std::uint64_t> removed_ = 0;
  ClockSkew clock_skew_;
  std::optional<Ticker> recorder_;
  Elector elector_;  // Last: its destruction waits for the step under way.
};

}  // namespace engine::inline libhalo
