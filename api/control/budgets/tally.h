// BudgetTally is what the counters of one budget hold in its current window.
//
// The store only adds, and knows nothing of windows. So a budget NAME has companions there:
//   ~hours:NAME, ~days:NAME   one empty bucket for each window and each hour or day of its use
//   ~credits:NAME             what corrections have taken off each bucket
//   ~corrections:NAME         the number of recent corrections of each counter
// One thread; only ReadTallies blocks.

#pragma once

#include "api/control/budgets/rule.h"

namespace api {

class BudgetTally {
 public:
  // An empty key stands for all counters of the budget.
  BudgetTally(const BudgetRule& rule, std::string key, engine::Timestamp now)
      : rule_(&rule), key_(std::move(key)), now_(now) {}

  // Fills the tallies. It asks the store once, and twice if a window has changed.
  static absl::Status ReadTallies(engine::Budgets& store, std::vector<BudgetTally>& tallies,
                                  engine::Deadline deadline);
  // Returns the increments that say which windows are in use. They change once an hour.
  static std::vector<engine::BudgetBucket> WindowMarks(const BudgetRules& rules,
                                                       engine::Timestamp now);
  // Returns the range whose tokens are the `version` for Correction.
  engine::BudgetRange VersionRange() const;

  const BudgetRule& rule() const { return *rule_; }
  const std::string& key() const { return key_; }
  std::vector<std::string> Keys() const;
  engine::BudgetCounter Counter(const std::string& key) const;

  // The store adds up plain buckets, so this moves the limit by what they lack or have too much.
  // Returns nothing if the store cannot be told that no room is left.
  std::optional<engine::BudgetRange> RangeToReserve() const;

  // Returns the batch that brings the counter to `wanted`. Of the batches for one version, the
  // store applies only the first. Returns nothing if the counter is too close to overflowing.
  std::optional<engine::BudgetBatch> Correction(engine::Spend wanted, std::int64_t version) const;

  // Whether another window was in use after `time`.
  bool HadOtherWindowAfter(engine::Timestamp time) const;
  // Appends empty increments that keep the buckets of other windows while they count in this one.
  void KeepCarried(std::vector<engine::BudgetBucket>& increments) const;

 private:
  struct OtherWindow {
    BudgetWindow window;
    engine::Timestamp used_until;
  };

  engine::BudgetRange MarkRange() const;
  void TakeMarks(const engine::BudgetCounters& marks);
  void AddRanges(std::vector<engine::BudgetRange>& ranges) const;
  // Returns the bucket of this window in which a stored bucket counts: that of its last moment.
  engine::Timestamp PlaceOf(engine::Timestamp start) const;
  // Returns the stored buckets that count, less their credits.
  engine::BudgetCounter Net(const std::string& key) const;

  const BudgetRule* rule_;
  std::string key_;
  engine::Timestamp now_;
  std::vector<OtherWindow> others_;
  engine::BudgetCounters stored_;
  engine::BudgetCounters credits_;
};

}  // namespace api
