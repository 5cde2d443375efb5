// Footprint: what a command read and what it writes, so that a batch can be shown to equal some
// serial order.
//
// Facts are named by strings that the owner of a projection chooses, one scheme a projection
// (`r/<id>`, `n/<scope>/<name>`). A search reads a whole prefix: it depends on every fact that
// is, or could come to be, under it.

#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "engine/write/pin.h"

namespace engine::inline libhalo {

class ChangedFacts;

// Thread-compatible; never blocks.
class Footprint {
 public:
  void Read(std::string fact) { reads_.push_back(std::move(fact)); }
  void ReadPrefix(std::string prefix) { prefixes_.push_back(std::move(prefix)); }
  void Write(std::string fact) { writes_.push_back(std::move(fact)); }
  // Notes that the decision rests on the exact position or time of its records.
  void NeedPlace(Pin why) { pin_ = why; }
  // Notes that the command may change facts which it cannot name.
  void NoteUnknownWrites() { has_all_writes_ = false; }

  // If this is true, the decision will be discarded, so Decide may return at once.
  bool HasConflict() const;
  // HasConflict compares with `changed` until this is called with null.
  void CompareWith(const ChangedFacts* changed) { changed_ = changed; }

  const std::vector<std::string>& reads() const { return reads_; }
  const std::vector<std::string>& prefixes() const { return prefixes_; }
  const std::vector<std::string>& writes() const { return writes_; }
  Pin pin() const { return pin_; }
  bool has_all_writes() const { return has_all_writes_; }

 private:
  std::vector<std::string> reads_;
  std::vector<std::string> prefixes_;
  std::vector<std::string> writes_;
  Pin pin_ = Pin::kNone;
  bool has_all_writes_ = true;
  const ChangedFacts* changed_ = nullptr;
};

// The facts that earlier commands of a batch changed.
class ChangedFacts {
 public:
  // Whether a command with this footprint would have seen another world after them.
  bool Touch(const Footprint& footprint) const;
  void Add(const Footprint& footprint);
  void Merge(ChangedFacts other) { facts_.merge(other.facts_); }

 private:
  std::set<std::string, std::less<>> facts_;
};

}  // namespace engine::inline libhalo
