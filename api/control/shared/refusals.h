// RefusalAudit: audits refusals so that a client in a loop cannot fill the audit.
//
// The first of its kind gets an entry at once. Its repeats are counted in memory, and each minute
// one more entry gives their number as `repeats`. A crash loses the counts of that minute.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "engine/base/ticker.h"
#include "engine/write/committer.h"

namespace api {

// Thread-safe.
class RefusalAudit {
 public:
  // An actor's further kinds of refusal are counted together, by action.
  static constexpr std::size_t kMaxKindsOfActor = 20;

  explicit RefusalAudit(engine::Committer& committer);
  // Writes the counts that are left. Blocks for a second at most.
  ~RefusalAudit();

  // Blocks unless the refusal is only counted. One that cannot be written is counted too.
  void Record(const engine::AuditDraft& entry, engine::Deadline deadline);

 private:
  // The action, target, address and details.
  using Kind =
      std::tuple<std::string, std::string, std::string, std::map<std::string, std::string>>;
  using Counts = std::map<Kind, std::uint64_t>;

  // Returns false, and counts nothing, for the first of a kind.
  bool CountRepeat(const std::string& actor, const Kind& kind);
  void Add(const std::string& actor, const Kind& kind, std::uint64_t count);
  // Also forgets the kinds that were not repeated.
  void WriteCounts();

  engine::Committer& committer_;
  engine::Mutex mutex_;
  std::map<std::string, Counts> counts_by_actor_ ABSL_GUARDED_BY(mutex_);
  std::optional<Ticker> ticker_;
};

}  // namespace api
