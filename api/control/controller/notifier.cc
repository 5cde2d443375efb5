#include "api/control/controller/notifier.h"

#include "api/control/controller/leader.h"
#include "api/control/controller/notices.h"
#include "api/control/controller/outbox.h"
#include "engine/base/backoff.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "schemas/streams.h"

namespace api::controller {
namespace {

constexpr engine::Duration kNoticePoll = std::chrono::milliseconds(250);
constexpr engine::Duration kFirstNoticeRetry = std::chrono::seconds(1);
constexpr engine::Duration kLongestNoticeRetry = std::chrono::minutes(1);
constexpr std::size_t kMaxEndedNotices = 1000;
constexpr std::chrono::microseconds kNoticeRetention = std::chrono::days(30);

// Returns the oldest pending notice of each subject, so that no decision overtakes its request.
// Those with fewer attempts come first, so that one which is refused holds up no other subject.
std::vector<const OutboxEntry*> NoticesInTurn(const std::map<std::string, OutboxEntry>& entries) {
  const auto age = [](const OutboxEntry* entry) {
    return std::pair(entry->created_at, entry->verdict != "created");
  };
  std::map<std::string, const OutboxEntry*> oldest;
  for (const auto& [id, entry] : entries) {
    if (entry.is_pending()) {
      const OutboxEntry*& first = oldest[entry.subject()];
      first = first == nullptr || age(&entry) < age(first) ? &entry : first;
    }
  }
  std::vector<const OutboxEntry*> ranked;
  ranked.reserve(oldest.size());
  for (const auto& [subject, entry] : oldest) {
    ranked.push_back(entry);
  }
  std::ranges::sort(ranked, {}, [](const OutboxEntry* entry) {
    return std::pair(entry->attempts, entry->created_at);
  });
  return ranked;
}

void ForgetOldNotices(const std::map<std::string, OutboxEntry>& entries, Records& records) {
  std::multimap<std::int64_t, const std::string*, std::greater<>> newest_first;
  for (const auto& [id, entry] : entries) {
    if (!entry.is_pending()) {
      newest_first.emplace(entry.ended_at.micros, &id);
    }
  }
  const std::int64_t oldest = engine::SystemClock().Now().micros - kNoticeRetention.count();
  std::size_t count = 0;
  for (const auto& [ended_at, id] : newest_first) {
    if (++count > kMaxEndedNotices ||
        (ended_at < oldest && records.ConfirmsAge({ended_at}, kNoticeRetention))) {
      records.Defer({Stream::kControllerState, {kNoticeKind, *id}, std::nullopt});
    }
  }
}

}  // namespace

class Notifier::Leadership {
 public:
  Leadership(Notifier& notifier, TermStore& term)
      : notifier_(notifier),
        settings_(notifier.settings_),
        term_(term),
        setup_{.channels = {{settings_.channel, settings_.send}}},
        watches_{BudgetWatch(notifier.store_.engine().budgets(), settings_.policy, false),
                 BudgetWatch(notifier.store_.engine().budgets(), settings_.policy, true)} {}

  // Returns whether more work waits. One part that fails does not stop the others.
  absl::StatusOr<bool> RunRound() {
    // The last view has this term's writes unless one failed, so an idle round costs no query.
    engine::ViewPtr view = notifier_.store_.main().Last();
    if (!std::exchange(is_current_, false)) {
      ASSIGN_OR_RETURN(view, term_.CatchUp());
      read_at_.reset();
    }
    RETURN_IF_ERROR(ReadEntries(*view));
    Records records(term_, view);
    NoticeRound round{settings_.channel, settings_.topics, records, entries_};
    absl::Status status = PlanRequestNotices(round, notifier_.store_.journal(), notifier_.start_);
    for (BudgetWatch& watch : watches_) {
      status.Update(watch.PlanNotices(round));
    }
    status.Update(Deliver(round));
    ForgetOldNotices(entries_, records);
    records.Flush();
    RETURN_IF_ERROR(status);
    RETURN_IF_ERROR(records.flush_status());
    is_current_ = true;
    return round.has_more;
  }

 private:
  absl::Status ReadEntries(const engine::View& view) {
    const engine::Position position = view.Find(schemas::kControllerStateStream)->position;
    if (read_at_ != position) {
      ASSIGN_OR_RETURN(entries_, ReadOutbox(view, kNoticeKind));
      std::erase_if(entries_,
                    [this](const auto& row) { return row.second.channel != settings_.channel; });
      read_at_ = position;
    }
    return absl::OkStatus();
  }

  // Stops at the first failure. New notices do not wait for the pause between retries.
  absl::Status Deliver(NoticeRound& round) {
    const auto end = engine::Deadline::After(std::chrono::seconds(2));
    for (const OutboxEntry* entry : NoticesInTurn(entries_)) {
      if (end.HasPassed() || (entry->attempts > 0 && !retry_at_.HasPassed())) {
        break;
      }
      absl::Status status;
      Outbox(setup_, round.records, "", {{entry->id, *entry}}, unrecorded_)
          .Deliver(engine::Deadline::After(std::chrono::minutes(1)),
                   [&status](const std::string&, const absl::Status& why) { status = why; });
      retry_pause_ = status.ok()
                         ? engine::Duration::zero()
                         : engine::NextPause(retry_pause_, kFirstNoticeRetry, kLongestNoticeRetry);
      retry_at_ = engine::Deadline::After(retry_pause_);
      RETURN_IF_ERROR(status);
      round.has_more = true;
    }
    return absl::OkStatus();
  }

  Notifier& notifier_;
  const Settings& settings_;
  TermStore& term_;
  const Setup setup_;
  std::array<BudgetWatch, 2> watches_;
  bool is_current_ = false;
  std::map<std::string, OutboxEntry> entries_;
  std::optional<engine::Position> read_at_;
  TextMap unrecorded_;
  engine::Duration retry_pause_ = {};
  engine::Deadline retry_at_ = engine::Deadline::After({});
};

Notifier::Notifier(Store& store, Settings settings)
    : store_(store),
      settings_(std::move(settings)),
      start_(store.main().Last()->Find(schemas::kRequestsStream)->position),
      job_(store, {"notify-" + settings_.channel, settings_.lease_ttl},
           std::bind_front(&Notifier::Lead, this)) {}

void Notifier::Lead(engine::Term& term) {
  FencedStore fenced(store_, term);
  Leadership leadership(*this, fenced);
  engine::Duration pause = {};
  do {
    const absl::StatusOr<bool> has_more = leadership.RunRound();
    ++rounds_;
    if (has_more.ok()) {
      pause = *has_more ? engine::Duration::zero() : kNoticePoll;
    } else if (fenced.leads()) {
      ++errors_;
      engine::Log(
          engine::Severity::kWarning, "a notification failed and will be retried",
          {{"channel", settings_.channel}, {"error", engine::MessageOf(has_more.status())}});
      pause = engine::NextPause(pause, kFirstNoticeRetry, 5 * kFirstNoticeRetry);
    }
  } while (fenced.LeadsAfter(pause));
}

void Notifier::AddMetrics(Samples& samples) const {
  const MetricLabels labels = {{"channel", settings_.channel}};
  job_.AddMetrics(samples);
  samples.Counter("halo_notifier_rounds_total", "Looks for new requests, decisions and budgets.",
                  rounds_.load(), labels);
  samples.Counter("halo_notifier_errors_total", "Those looks in which the store or a send failed.",
                  errors_.load(), labels);
}

}  // namespace api::controller
