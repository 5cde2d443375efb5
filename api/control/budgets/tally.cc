#include "api/control/budgets/tally.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr std::int64_t kTallyHour = 3'600'000'000;
constexpr std::int64_t kTallyDay = 24 * kTallyHour;

// A long window reads the coarse marks, so that no check reads more than a hundred.
struct WindowMarkSeries {
  const char* companion;
  std::int64_t size_micros;
  std::int64_t reach_micros;

  engine::Timestamp StartOf(engine::Timestamp time) const {
    return {time.micros - time.micros % size_micros};
  }
};
constexpr WindowMarkSeries kHourMarks{"hours", kTallyHour, 2 * kTallyDay};
constexpr WindowMarkSeries kDayMarks{"days", kTallyDay, 95 * kTallyDay};

const WindowMarkSeries& MarksFor(const BudgetRule& rule, engine::Timestamp now) {
  const bool is_short = now.micros - rule.window.From(now).micros <= kHourMarks.reach_micros;
  return is_short ? kHourMarks : kDayMarks;
}

std::string CompanionOf(const BudgetRule& rule, const char* companion) {
  const bool fits = rule.name.size() <= engine::kMaxBudgetNameBytes / 2;
  return absl::StrFormat("~%s:%s", companion,
                         fits ? rule.name : engine::ToHex(engine::Sha256Of(rule.name)));
}

std::string WindowMarkKey(const BudgetRule& rule) {
  return rule.window_name + ":" + rule.period;
}

// Neither member falls below zero.
engine::Spend SpendLess(engine::Spend spend, engine::Spend less) {
  return {spend.nano_usd - std::min(spend.nano_usd, less.nano_usd),
          spend.tokens - std::min(spend.tokens, less.tokens)};
}

const engine::BudgetCounter& CounterOrEmpty(const engine::BudgetCounters& counters,
                                            const std::string& key) {
  static const engine::BudgetCounter empty;
  const auto found = counters.find(key);
  return found == counters.end() ? empty : found->second;
}

}  // namespace

absl::Status BudgetTally::ReadTallies(engine::Budgets& store, std::vector<BudgetTally>& tallies,
                                      engine::Deadline deadline) {
  std::vector<engine::BudgetRange> ranges;
  for (const BudgetTally& tally : tallies) {
    tally.AddRanges(ranges);
  }
  std::map<const BudgetRule*, std::size_t> marks;
  for (const BudgetTally& tally : tallies) {
    if (marks.emplace(tally.rule_, ranges.size()).second) {
      ranges.push_back(tally.MarkRange());
    }
  }
  ASSIGN_OR_RETURN(auto found, store.Read(ranges, deadline));
  ranges.clear();
  bool has_changed = false;
  for (BudgetTally& tally : tallies) {
    tally.TakeMarks(found[marks[tally.rule_]]);
    tally.AddRanges(ranges);
    has_changed |= !tally.others_.empty();
  }
  if (GUARD_AGAINST("budgets.changed-window", has_changed)) {
    ASSIGN_OR_RETURN(found, store.Read(ranges, deadline));
  }
  for (std::size_t i = 0; i < tallies.size(); ++i) {
    tallies[i].stored_ = std::move(found[2 * i]);
    tallies[i].credits_ = std::move(found[2 * i + 1]);
  }
  return absl::OkStatus();
}

std::vector<engine::BudgetBucket> BudgetTally::WindowMarks(const BudgetRules& rules,
                                                           engine::Timestamp now) {
  std::vector<engine::BudgetBucket> marks;
  for (const BudgetRule& rule : rules) {
    for (const WindowMarkSeries& series : {kHourMarks, kDayMarks}) {
      const engine::Timestamp start = series.StartOf(now);
      const engine::Timestamp expiry{start.micros + series.size_micros + series.reach_micros};
      marks.push_back(
          {CompanionOf(rule, series.companion), WindowMarkKey(rule), start, expiry, {}});
    }
  }
  return marks;
}

engine::BudgetRange BudgetTally::MarkRange() const {
  const WindowMarkSeries& series = MarksFor(*rule_, now_);
  return {CompanionOf(*rule_, series.companion), "", series.StartOf(rule_->window.From(now_))};
}

void BudgetTally::TakeMarks(const engine::BudgetCounters& marks) {
  for (const auto& [name, uses] : marks) {
    const std::size_t colon = name.find(':');
    const auto window = BudgetWindow::Parse(name.substr(0, colon), name.substr(colon + 1));
    if (window && name != WindowMarkKey(*rule_) && !uses.buckets.empty()) {
      const std::int64_t last = uses.buckets.back().first.micros;
      others_.push_back({*window, {last + MarksFor(*rule_, now_).size_micros}});
    }
  }
}

void BudgetTally::AddRanges(std::vector<engine::BudgetRange>& ranges) const {
  const engine::Timestamp own = rule_->window.From(now_);
  engine::Timestamp from = own;
  for (const OtherWindow& other : others_) {
    from = std::min(from, other.window.BucketOf(own));
  }
  ranges.push_back({rule_->name, key_, from});
  ranges.push_back({CompanionOf(*rule_, "credits"), key_, from});
}

engine::Timestamp BudgetTally::PlaceOf(engine::Timestamp start) const {
  engine::Timestamp place = start;
  for (const auto& [window, used_until] : others_) {
    if (window.BucketOf(start) == start) {
      const engine::Timestamp last{std::min(window.EndOf(start), used_until).micros - 1};
      place = std::max(place, rule_->window.BucketOf(last));
    }
  }
  return place;
}

engine::BudgetCounter BudgetTally::Net(const std::string& key) const {
  engine::BudgetCounter counter = CounterOrEmpty(stored_, key);
  const auto& credits = CounterOrEmpty(credits_, key).buckets;
  const std::map<engine::Timestamp, engine::Spend> credit_at(credits.begin(), credits.end());
  for (auto& [start, spent] : counter.buckets) {
    // A bucket that has overflowed no longer grows, so a credit would hide all further spending.
    if (const auto credit = credit_at.find(start);
        credit != credit_at.end() && !spent.Reaches({engine::kMaxSpend, engine::kMaxSpend})) {
      spent = SpendLess(spent, credit->second);
    }
  }
  const engine::Timestamp from = rule_->window.From(now_);
  std::erase_if(counter.buckets, [&](const auto& bucket) {
    return bucket.second == engine::Spend() || PlaceOf(bucket.first) < from;
  });
  return counter;
}

std::vector<std::string> BudgetTally::Keys() const {
  std::vector<std::string> keys;
  keys.reserve(stored_.size());
  for (const auto& [key, counter] : stored_) {
    keys.push_back(key);
  }
  return keys;
}

engine::BudgetCounter BudgetTally::Counter(const std::string& key) const {
  engine::BudgetCounter counter = Net(key);
  for (auto& [start, spent] : counter.buckets) {
    start = PlaceOf(start);
  }
  std::ranges::sort(counter.buckets, {}, &std::pair<engine::Timestamp, engine::Spend>::first);
  return counter;
}

std::optional<engine::BudgetRange> BudgetTally::RangeToReserve() const {
  engine::BudgetRange range{rule_->name, key_, rule_->window.From(now_), rule_->limit};
  engine::Spend plain;
  for (const auto& [start, spent] : CounterOrEmpty(stored_, key_).buckets) {
    plain += start < range.from ? engine::Spend() : spent;
  }
  const engine::Spend moved = SpendLess(range.limit, Net(key_).Spent()) += plain;
  range.limit = {range.limit.nano_usd > 0 ? moved.nano_usd : 0,
                 range.limit.tokens > 0 ? moved.tokens : 0};
  // The store would take a limit that has fallen to zero for no limit.
  const bool is_gone = (rule_->limit.nano_usd > 0 && range.limit.nano_usd == 0) ||
                       (rule_->limit.tokens > 0 && range.limit.tokens == 0);
  if (rule_->is_closed || GUARD_AGAINST("budgets.carried-is-full", is_gone)) {
    return std::nullopt;
  }
  return range;
}

engine::BudgetRange BudgetTally::VersionRange() const {
  return {CompanionOf(*rule_, "corrections"), key_};
}

std::optional<engine::BudgetBatch> BudgetTally::Correction(engine::Spend wanted,
                                                           std::int64_t version) const {
  constexpr engine::Spend kTooMuch{engine::kMaxSpend / 2, engine::kMaxSpend / 2};
  if (GUARD_AGAINST("budgets.correction-overflow",
                    CounterOrEmpty(stored_, key_).Spent().Reaches(kTooMuch))) {
    return std::nullopt;
  }
  const BudgetWindow& window = rule_->window;
  const engine::BudgetCounter net = Net(key_);
  engine::BudgetBatch batch{
      engine::ToHex(engine::Sha256Of(absl::StrFormat("%s\n%s\n%d", rule_->name, key_, version))),
      WindowMarks({*rule_}, now_)};
  // The version outlives the store's memory of the batch's id.
  const engine::Timestamp forgotten{now_.micros + 2 * engine::kBudgetBatchMemoryMicros};
  batch.increments.push_back({VersionRange().budget, key_, {}, forgotten, {.tokens = 1}});
  if (const engine::Spend more = SpendLess(wanted, net.Spent()); more != engine::Spend()) {
    const engine::Timestamp start = window.BucketOf(now_);
    batch.increments.push_back({rule_->name, key_, start, window.ExpiryOf(start), more});
  }
  // The oldest spending goes first, so what remains counts for as long as it can.
  engine::Spend excess = SpendLess(net.Spent(), wanted);
  for (const auto& [start, spent] : net.buckets) {
    const engine::Spend credit = SpendLess(spent, SpendLess(spent, excess));
    excess = SpendLess(excess, credit);
    if (credit != engine::Spend()) {
      batch.increments.push_back({CompanionOf(*rule_, "credits"), key_, start,
                                  window.ExpiryOf(window.BucketOf(PlaceOf(start))), credit});
    }
  }
  return batch;
}

bool BudgetTally::HadOtherWindowAfter(engine::Timestamp time) const {
  return std::ranges::any_of(others_,
                             [time](const OtherWindow& other) { return other.used_until > time; });
}

void BudgetTally::KeepCarried(std::vector<engine::BudgetBucket>& increments) const {
  const BudgetWindow& window = rule_->window;
  const auto keep = [&](const std::string& budget, const engine::BudgetCounters& counters) {
    for (const auto& [key, counter] : counters) {
      for (const auto& [start, spent] : counter.buckets) {
        if (HadOtherWindowAfter(start)) {
          const engine::Timestamp expiry = window.ExpiryOf(window.BucketOf(PlaceOf(start)));
          increments.push_back({budget, key, start, expiry, {}});
        }
      }
    }
  };
  keep(CompanionOf(*rule_, "credits"), credits_);
  keep(rule_->name, stored_);
}

}  // namespace api
