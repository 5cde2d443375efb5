#include "api/common/json_fields.h"
#include "api/control/budgets/status.h"
#include "api/control/budgets/tally.h"
#include "api/control/controller/notices.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::controller {
namespace {

constexpr std::size_t kMaxToldCounters = 1000;
constexpr std::size_t kMaxCountersInNotice = 10;
// A budget may send ten notices at once, and earns one more each minute.
constexpr std::int64_t kBudgetNoticeCostMicros = 60'000'000;
constexpr std::int64_t kBudgetNoticeSavingsMicros = 9 * kBudgetNoticeCostMicros;
// A spender at the limit of a rolling window falls just below it whenever a bucket leaves.
constexpr double kRollingRecoveredShare = 0.9;

// ToldCounters is what one channel has been told about one budget.
struct ToldCounters {
  static ToldCounters Parse(const std::optional<std::string>& text) {
    const JsonFields fields(text.value_or("{}"));
    const std::vector<std::string> marks = fields.Texts("marks");
    return {{marks.begin(), marks.end()},
            static_cast<std::size_t>(fields.Integer("flood")),
            fields.Integer("window"),
            fields.Integer("nextNotice")};
  }

  std::string Encode() const {
    return CanonicalJson(JsonObject{{"marks", JsonArray(marks.begin(), marks.end())},
                                    {"flood", flood},
                                    {"window", window_micros},
                                    {"nextNotice", next_notice_micros}});
  }

  bool operator==(const ToldCounters&) const = default;

  std::set<std::string> marks = {};
  // While too many counters are full to have a mark each, this is their number at the last notice.
  std::size_t flood = 0;
  std::int64_t window_micros = 0;  // It is the start of a calendar window.
  std::int64_t next_notice_micros = 0;
};

std::string MarkOfCounter(const std::string& key) {
  return TokenHash(key).substr(0, 12);
}

struct FullCounters {
  std::size_t total = 0;
  std::vector<std::string> untold;
  std::set<std::string> marks;  // These were told, and have not recovered.
};

FullCounters FindFullCounters(const BudgetTally& tally, const std::set<std::string>& told) {
  const BudgetRule& rule = tally.rule();
  FullCounters full;
  for (const std::string& key : tally.Keys()) {
    const engine::BudgetCounter counter = tally.Counter(key);
    const double used = rule.UsedShare(counter.Spent());
    if (counter.buckets.empty() || !rule.HasKey(key) ||
        used < (rule.period.empty() ? 1 : kRollingRecoveredShare)) {
      continue;
    }
    full.total += used >= 1 ? 1 : 0;
    if (GUARD_AGAINST("notices.budget-once", !told.empty() && told.contains(MarkOfCounter(key)))) {
      full.marks.insert(MarkOfCounter(key));
    } else if (used >= 1) {
      full.untold.push_back(key);
    }
  }
  return full;
}

// Returns the state after all of `full` has been told.
ToldCounters WithAllTold(ToldCounters told, const FullCounters& full) {
  told.marks = full.marks;
  told.flood = 0;
  if (GUARD_AGAINST("notices.flood", full.marks.size() + full.untold.size() > kMaxToldCounters)) {
    told.marks.clear();
    told.flood = full.total;
    return told;
  }
  for (const std::string& key : full.untold) {
    told.marks.insert(MarkOfCounter(key));
  }
  return told;
}

JsonArray CountersInNotice(const BudgetTally& tally, const std::vector<std::string>& keys,
                           engine::Timestamp now) {
  JsonArray counters;
  for (std::size_t i = 0; i < std::min(keys.size(), kMaxCountersInNotice); ++i) {
    std::string text;
    JsonWriter json(text);
    WriteBudgetStatus(tally.rule(), keys[i], tally.Counter(keys[i]), now, StatusReader::kPerson,
                      json);
    counters.push_back(ParseJson(text, JsonNumbers::kNearest, true).value.value_or(nullptr));
  }
  return counters;
}

absl::Status PlanBudgetNotice(NoticeRound& round, const BudgetTally& tally, engine::Timestamp now,
                              bool is_silent) {
  const BudgetRule& rule = tally.rule();
  const engine::DocumentId id = round.StateId("budget/" + TokenHash(rule.name).substr(0, 24));
  ASSIGN_OR_RETURN(const auto text, round.records.Find(Stream::kControllerState, id));
  const ToldCounters stored = ToldCounters::Parse(text);
  ToldCounters told = stored;
  const std::int64_t window = rule.period.empty() ? rule.window.From(now).micros : 0;
  if (window != told.window_micros) {
    told = {.window_micros = window, .next_notice_micros = told.next_notice_micros};
  }
  const FullCounters full = FindFullCounters(tally, told.marks);
  told.marks = full.marks;
  const bool is_news = told.flood == 0 ? !full.untold.empty() : full.total >= 2 * told.flood;
  Writes writes;
  // Which counters of a receding flood are new is not known.
  const bool recedes =
      !is_news && told.flood > 0 && full.total <= std::max(kMaxToldCounters, told.flood / 2);
  if (is_silent || recedes) {
    told = WithAllTold(told, full);
  } else if (is_news && told.next_notice_micros <= now.micros && round.RoomFor("budget") > 0) {
    OutboxEntry entry = round.NewEntry("budget", rule.name, "exhausted", now);
    entry.event["budget"] = rule.name;
    entry.event["count"] = told.flood == 0 ? full.untold.size() : full.total - told.flood;
    entry.event["total"] = full.total;
    entry.event["counters"] =
        told.flood == 0 ? CountersInNotice(tally, full.untold, now) : JsonArray();
    writes.push_back(entry.ToWrite());
    told = WithAllTold(told, full);
    told.next_notice_micros =
        std::max(told.next_notice_micros, now.micros - kBudgetNoticeSavingsMicros) +
        kBudgetNoticeCostMicros;
    round.has_more = true;
  }
  if (told != stored) {
    writes.push_back({Stream::kControllerState, id, told.Encode()});
  }
  return round.records.Commit(writes);
}

}  // namespace

absl::Status BudgetWatch::PlanNotices(NoticeRound& round) {
  // This document says that the counters which were full from the start are on record.
  const engine::DocumentId id = round.StateId(is_for_users_ ? "user-budgets" : "shared-budgets");
  ASSIGN_OR_RETURN(const auto has_begun, round.records.Find(Stream::kControllerState, id));
  if (!round.topics.contains("budgets")) {
    return has_begun ? round.records.Commit({{Stream::kControllerState, id, std::nullopt}})
                     : absl::OkStatus();
  }
  const auto policy = policy_source_ == nullptr ? nullptr : policy_source_->Get().good;
  if (store_ == nullptr || policy == nullptr || !due_.HasPassed()) {
    return absl::OkStatus();
  }
  if (policy != policy_) {
    rules_ = std::make_shared<BudgetRules>(BudgetRulesOf(*policy));
    policy_ = policy;
  }
  absl::Status status = Look(round, !has_begun);
  if (status.ok() && !has_begun) {
    status = round.records.Commit({{Stream::kControllerState, id, "{}"}});
  }
  if (!status.ok()) {
    due_ = engine::Deadline::After(std::chrono::seconds(15));
  }
  return status;
}

absl::Status BudgetWatch::Look(NoticeRound& round, bool is_first) {
  const auto is_mine = [this](const BudgetRule& rule) {
    return (rule.scope == "user") == is_for_users_;
  };
  if (std::ranges::none_of(*rules_, is_mine)) {
    return absl::OkStatus();
  }
  const auto deadline = engine::Deadline::After(std::chrono::seconds(15));
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_->Now(deadline));
  std::vector<BudgetTally> tallies;
  for (const BudgetRule& rule : *rules_) {
    if (is_mine(rule)) {
      tallies.emplace_back(rule, "", now);
    }
  }
  const engine::Duration began = engine::SystemClock().SinceBoot();
  RETURN_IF_ERROR(BudgetTally::ReadTallies(*store_, tallies, deadline));
  // However many counters there are, reading them takes a tenth of the time at most.
  due_ = engine::Deadline::After(std::max<engine::Duration>(
      std::chrono::seconds(1), 9 * (engine::SystemClock().SinceBoot() - began)));
  for (const BudgetTally& tally : tallies) {
    RETURN_IF_ERROR(PlanBudgetNotice(round, tally, now, is_first));
  }
  return absl::OkStatus();
}

}  // namespace api::controller
