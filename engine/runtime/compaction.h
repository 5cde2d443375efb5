// Compaction: runs the compactor again and again while this server holds the lease `compaction`,
// so that of all servers of one store one does it.
//
// The lease only spares work: a floor is raised from where it is, so two that compact at once do
// no harm.

#pragma once

#include <atomic>
#include <cstdint>

#include "engine/clock_skew.h"
#include "engine/compactor.h"
#include "engine/elector.h"
#include "engine/engine.h"
#include "engine/runtime/trusted_clock.h"

namespace engine::inline libhalo {

inline constexpr Duration kDefaultLeaseTtl = std::chrono::seconds(15);

struct CompactionOptions {
  // Empty: nothing is ever compacted.
  Retentions retentions = {};
  // Between two runs.
  Duration interval = std::chrono::minutes(1);
  Duration lease_ttl = kDefaultLeaseTtl;
  std::string lease = "compaction";
  // Optional. It ends each run, gets the trusted time, and may block.
  std::function<absl::Status(Timestamp now)> after_run = {};
};

// Thread-safe. Works on threads of its own.
class Compaction {
 public:
  // `engine` and `clock` must outlive the object.
  Compaction(Engine& engine, TrustedClock& clock, const CompactionOptions& options,
             Elector::OnTerm on_term = {}, std::function<bool()> may_lead = {});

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

  TrustedClock& clock_;
  const Duration interval_;
  const std::function<absl::Status(Timestamp now)> after_run_;
  Compactor compactor_;
  std::atomic<std::uint64_t> runs_ = 0;
  std::atomic<std::uint64_t> failed_ = 0;
  std::atomic<std::uint64_t> removed_ = 0;
  ClockSkew clock_skew_;
  Elector elector_;  // Last: its destruction waits for the step under way.
};

}  // namespace engine::inline libhalo
