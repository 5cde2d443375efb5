// AuditIndex finds audit entries by actor, action, target, name or time without reading the
// journal.
//
// It keeps 40 bytes per entry in blocks of 1,024, and for each block a Bloom filter and a time
// range that let a search skip it: 42 bytes per entry in all. All images of one history share it,
// so an older image may find that a cut has taken its oldest entries. It is not part of the state
// digest.
//
// Older snapshots have no index, or one without the words `verb` and `about`. After a start from
// one, blocks are incomplete until a reader adds their entries from the journal.
//
// Thread-safe; never waits for the store.

#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "engine/audit/audit_chain.h"
#include "engine/base/mutex.h"

namespace projections {

// An entry matches if it has every value that is set.
struct AuditFilter {
  std::optional<std::string> actor = {};
  std::optional<std::string> action = {};
  std::optional<std::string> target = {};
  // The action, or one of the words between its dots.
  std::optional<std::string> verb = {};
  // The target, its part after the last slash, or the detail `name`.
  std::optional<std::string> about = {};
  // An actor who goes by one of these names counts as `actor`.
  std::vector<std::string> actor_names = {};
  // These targets count as `about`.
  std::vector<std::string> about_targets = {};

  bool has_words() const { return verb || about; }
  bool empty() const { return !actor && !action && !target && !has_words(); }
  // `names` are those that the entry's actor goes by.
  bool Matches(const engine::AuditDraft& entry, std::span<const std::string> names = {}) const;
};

class AuditIndex {
 public:
  static constexpr std::uint64_t kBlockEntries = 1024;

  // Returns the first `seq` of the block that `seq` belongs to. REQUIRES: seq > 0.
  static std::uint64_t BlockStart(std::uint64_t seq) { return seq - (seq - 1) % kBlockEntries; }

  // Adds a verified entry with its AuditHash. Does nothing unless it is the next one of its block,
  // or is indexed without its words.
  void Add(const engine::AuditEntry& entry, std::string_view hash);

  // Notes the names that an actor goes by. Until then, all of the actor's entries are candidates
  // for a filter with `actor_names`. Snapshots do not keep the names.
  void NameActor(std::string_view actor, std::span<const std::string> names);

  // Forgets the entries before `first`, which a cut has taken.
  void StartAt(std::uint64_t first);
  // The oldest entry that no cut has taken.
  std::uint64_t first() const;
  // Whether an indexed entry up to `last` is later than `time`.
  bool HasLaterThan(engine::Timestamp time, std::uint64_t last) const;

  // Whether this entry is indexed. If so, the earlier ones of its block from first() on are too.
  bool Has(std::uint64_t seq) const;
  // Whether this entry and the earlier ones of its block are indexed with their words.
  bool HasWords(std::uint64_t seq) const;
  // Whether the entry is indexed with this AuditHash, judged by its first 64 bits.
  bool HasHash(std::uint64_t seq, std::string_view hash) const;

  // Returns the entries from `first` to `last` that may match, ascending. Hashes can collide, so
  // check each with Matches. REQUIRES: both are in one block, and Has(last) was true.
  std::vector<std::uint64_t> Candidates(const AuditFilter& filter, std::uint64_t first,
                                        std::uint64_t last) const;

  // Returns the `seq` at which the chain stood at `time`, or 0 if that is before first(). A clock
  // can be set back, so times are not sorted: this takes the indexed entry whose time is closest to
  // `time` without being later, and moves on until the next entry is later.
  std::uint64_t SeqAt(engine::Timestamp time) const;

  // Returns the first `seq` of each block that has entries, ascending.
  std::vector<std::uint64_t> BlockStarts() const;
  // Returns a snapshot part with the block that starts at `first`, cut off after entry `total`.
  std::string SaveBlock(std::uint64_t first, std::uint64_t total) const;
  // Whether a part of a snapshot is for LoadBlock. REQUIRES: it has at least 8 bytes.
  static bool IsBlock(std::string_view part);
  // Fails with kDataLoss if SaveBlock cannot have made `part` for this `total`.
  absl::Status LoadBlock(std::string_view part, std::uint64_t total);

 private:
  struct Keys {
    engine::Timestamp time;
    std::uint64_t hash = 0;
    std::array<std::uint32_t, 3> values = {};  // Hashes of actor, action and target.
    // Hashes of the verb, the end of the target and the name. They are 0 only if unknown.
    std::array<std::uint32_t, 3> words = {};
  };
  struct Block {
    std::vector<Keys> entries;  // Never empty.
    std::bitset<16384> values;  // Each half of a value's hash sets one bit.
    engine::Timestamp earliest;
    std::size_t latest = 0;         // The last entry that has the greatest time.
    mutable std::size_t named = 0;  // So many entries from the start have actors with names.
  };

  void Append(std::uint64_t seq, const Keys& keys) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  const Keys* Find(std::uint64_t seq) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the hashes of the filter's actor, and of the actors who are known to count as it.
  std::vector<std::uint32_t> ActorsOf(const AuditFilter& filter) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasUnnamedActors(const Block& block) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable engine::Mutex mutex_;
  std::uint64_t first_ ABSL_GUARDED_BY(mutex_) = 1;
  std::map<std::uint64_t, Block> blocks_ ABSL_GUARDED_BY(mutex_);  // By their first `seq`.
  // These two have only hashes.
  std::set<std::uint32_t> named_actors_ ABSL_GUARDED_BY(mutex_);
  std::map<std::uint32_t, std::set<std::uint32_t>> actors_by_name_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace projections
