// Finds audit entries by the words that people know: `delete` for `resource.delete`, and a name for
// `clusters/ID` (docs/watch.md).

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/audit_chain.h"
#include "engine/base/mutex.h"
#include "projections/audit_index.h"

namespace api {

// An entry matches if it has every word that is set.
struct AuditWords {
  // The action, or its part after the last dot.
  std::optional<std::string> verb = {};
  // The target, its part after the last slash, or the detail `name`.
  std::optional<std::string> about = {};

  bool empty() const { return !verb && !about; }
  bool Matches(const engine::AuditDraft& entry) const;
};

// Keeps hashes of each entry's words, 12 bytes in all, for the blocks of AuditIndex that searches
// have visited. No snapshot has them. Thread-safe; never waits for the store.
class AuditWordIndex {
 public:
  struct Hashes {
    explicit Hashes(const engine::AuditDraft& entry);

    std::uint32_t verb;
    std::uint32_t id;
    std::uint32_t name;
  };

  // Whether the block of `last` is indexed up to it, with the entries that `chain` has.
  bool Has(std::uint64_t last, const projections::AuditIndex& chain) const;
  // Replaces the block that starts at `first`. `head` is the AuditHash of its last entry.
  void Put(std::uint64_t first, std::vector<Hashes> entries, std::string head);
  // Drops the blocks that end before entry `first`.
  void ForgetBefore(std::uint64_t first);
  // Removes from `seqs` entries that cannot match. Hashes can collide, so check the others.
  // REQUIRES: all are in one block.
  void Narrow(const AuditWords& words, std::vector<std::uint64_t>& seqs) const;

 private:
  struct Block {
    std::vector<Hashes> entries;
    std::string head;
  };

  mutable engine::Mutex mutex_;
  std::map<std::uint64_t, Block> blocks_ ABSL_GUARDED_BY(mutex_);  // By their first `seq`.
};

}  // namespace api
