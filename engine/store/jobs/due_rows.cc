// The job of RunWhenDue. It needs no checkpoint: a row's decision also takes the row out of its
// place in the index, so both commit together.

#include <charconv>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/store/fetch.h"
#include "engine/store/jobs/retried_work.h"
#include "engine/store/write.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kDueRowsOfWrite = 100;
constexpr Duration kLongestDueWait = kJobErrorLifetime / 4;  // A shared error expires.
constexpr Duration kHandOverInterval = std::chrono::seconds(30);
constexpr std::uint64_t kSignOfTime = std::uint64_t{1} << 63;

struct DueRow {
  friend auto operator<=>(const DueRow&, const DueRow&) = default;

  std::string time;  // It is the row's key in the index.
  std::string key;
};

Timestamp TimeOfDueKey(std::string_view key) {
  std::uint64_t bits = 0;
  std::from_chars(key.data(), key.data() + key.size(), bits, 16);
  return {static_cast<std::int64_t>(bits ^ kSignOfTime)};
}

class DueRows final : public RetriedWork {
 public:
  DueRows(StoreCore& core, const std::string& lease, Stream index, Store::DecideDue decide,
          const JobOptions& options)
      : RetriedWork(core, options),
        index_(std::move(index)),
        decide_(std::move(decide)),
        word_(core.runtime().roster().Announce(WordOfJob(lease))) {}

  bool fires_timers() const override { return true; }

 private:
  // A row that has failed waits by itself, so that it holds up no other.
  struct FailedRow {
    absl::Status why;
    JobPace pace;
    Deadline pause_end = Deadline::After({});
  };
  using Failures = std::vector<std::pair<DueRow, absl::Status>>;

  absl::Status status() const override {
    return failed_.empty() ? stopped_row_ : failed_.begin()->second.why;
  }

  bool GivesUpLease() override {
    if (GUARD_AGAINST("library.timers-hand-over", IsAnotherBuildBetter())) {
      next_hand_over_ = Deadline::After(kHandOverInterval);
      return true;
    }
    return false;
  }

  // Another build may have the index or the function that this one lacks.
  bool IsAnotherBuildBetter() const {
    if (!is_stuck_ || !next_hand_over_.HasPassed()) {
      return false;
    }
    const std::optional<Peers> peers = Peers::Of(core().runtime().roster());
    return peers && peers->IsSaidByAnotherBuild(*word_);
  }

  absl::StatusOr<JobWait> Attempt(const View& view, Term& term) override {
    const ViewReader seen(core().declared(), view);
    std::erase_if(failed_, [&](const auto& row) { return StateOf(seen, row.first) == nullptr; });
    stopped_row_ = TableImage::In(view, index_).CheckNoneStopped();
    is_stuck_ = !stopped_row_.ok() || std::ranges::any_of(failed_, [](const auto& row) {
      return row.second.pace.should_hand_over();
    });
    const Timestamp now = core().Now();
    std::vector<DueRow> due;
    Timestamp next = now + kLongestDueWait;
    const auto take = [&](std::string_view time, std::string_view key, const void* /*state*/) {
      if (TimeOfDueKey(time) > now) {
        next = std::min(next, TimeOfDueKey(time));
        return false;
      }
      DueRow row{std::string(time), std::string(key)};
      if (!failed_.contains(row)) {
        due.push_back(std::move(row));
      }
      return due.size() < kDueRowsOfWrite;
    };
    // Each decision reads its own row, so a stopped row holds up no other. Neither does a row whose
    // state the index has refused, which has the empty key.
    seen.VisitKnownEntries(index_, {}, {.from = "0", .forgets_rows = true}, take);
    RETURN_IF_ERROR(seen.error());
    // Failed rows get writes of their own, and only while no other row is due.
    const Deadline retry = due.empty() ? ChooseRetries(due) : Deadline::Infinite();
    if (!due.empty()) {
      RETURN_IF_ERROR(AwaitReplication(core(), view));
      RETURN_IF_ERROR(Commit(due, term));
      return JobWait();
    }
    const auto has_work = [this, next, end = view.Find(index_.id())->digest](const View& later) {
      return later.Find(index_.id())->digest != end || core().Now() >= next ||
             IsAnotherBuildBetter();
    };
    // A test's clock may stand still just before a row's time.
    const bool is_real =
        core().options().clock == nullptr || core().options().clock == &SystemClock();
    const Duration left =
        is_real ? std::chrono::microseconds(next.micros - now.micros) : kLongestDueWait;
    return JobWait{std::min(left, retry.Remaining()), has_work, {*index_.definition().source}};
  }

  // Adds the rows whose pauses have ended first, and returns when the first pause ends.
  Deadline ChooseRetries(std::vector<DueRow>& rows) const {
    std::multimap<Deadline, const DueRow*> by_end;
    for (const auto& [row, failed] : failed_) {
      by_end.emplace(failed.pause_end, &row);
    }
    for (const auto& [end, row] : by_end) {
      if (end.HasPassed() && rows.size() < kDueRowsOfWrite) {
        rows.push_back(*row);
      }
    }
    return by_end.empty() ? Deadline::Infinite() : by_end.begin()->first;
  }

  // Returns null unless the row still has that time.
  const void* StateOf(const ViewReader& state, const DueRow& row) const {
    const void* found = nullptr;
    state.VisitKnownEntries(
        index_, row.time, {.from = row.key, .limit = 1},
        [&](std::string_view /*time*/, std::string_view key, const void* of_key) {
          found = key == row.key ? of_key : nullptr;
          return false;
        });
    return found;
  }

  absl::Status Commit(const std::vector<DueRow>& rows, const Term& term) {
    Failures failures;
    const absl::Status written =
        CommitWrite(core(), [&](ViewReader& state) { return Decide(rows, state, failures); },
                    {.fence = term.fence(), .timeout = kJobWriteTimeout})
            .status();
    for (const auto& [row, why] : failures) {
      FailedRow& failed = failed_[row];
      failed.why = FailureAt("the row " + row.key, why);
      failed.pause_end = Deadline::After(failed.pace.PauseAfter(why, options()));
    }
    return written == StaysDueError() ? absl::OkStatus() : written;
  }

  // It may run several times.
  absl::Status Decide(const std::vector<DueRow>& rows, ViewReader& state,
                      Failures& failures) const {
    failures.clear();
    // The history may have changed since the attempt began.
    RETURN_IF_ERROR(core().restore_watch().CheckJobMayRun(fires_timers()));
    const Deadline until = Deadline::After(kJobWriteTime);
    for (const DueRow& row : rows) {
      const void* const due = StateOf(state, row);
      RETURN_IF_ERROR(state.error());
      if (due == nullptr || TimeOfDueKey(row.time) > state.now()) {
        continue;
      }
      absl::Status decided = state.Decide([&] { return decide_(state, row.key, due); });
      if (IsLocalFault(decided)) {
        return decided;
      }
      if (!decided.ok()) {
        failures.emplace_back(row, decided);
      } else if (!GUARD("library.due-once", StateOf(state, row) == nullptr)) {
        // Its changes cannot be taken back alone, so the other rows come again without it.
        failures.emplace_back(row, StaysDueError());
        return StaysDueError();
      }
      if (state.bytes() >= kJobWriteBytes || until.HasPassed()) {
        break;
      }
    }
    return state.error();
  }

  static absl::Status StaysDueError() {
    return absl::FailedPreconditionError(
        "its decision must change or remove the time at which it is due");
  }

  const Stream index_;
  const Store::DecideDue decide_;
  const Roster::Announcement word_;
  std::map<DueRow, FailedRow> failed_;
  absl::Status stopped_row_;  // This build cannot tell when that row is due.
  // A row is stopped, or has failed five times. No attempt runs while a wait reads these two.
  bool is_stuck_ = false;
  Deadline next_hand_over_ = Deadline::After({});
};

}  // namespace

std::string DueKeyOf(std::optional<Timestamp> time) {
  return time ? ToHex(static_cast<std::uint64_t>(time->micros) ^ kSignOfTime) : "";
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunForDueRows(const std::string& name,
                                                          const Stream& index, DecideDue decide,
                                                          const JobOptions& options) {
  const std::string lease = name + "/" + index.name();
  RETURN_IF_ERROR(LeasedJob::CheckStart(*core_, lease));
  RETURN_IF_ERROR(core_->declared().Locate(index).status());
  RETURN_IF_ERROR(RetriedWork::CheckPause(options));
  if (options.starts_at_end || options.park_after != 0 || options.parked ||
      !options.former_name.empty()) {
    return absl::InvalidArgumentError("RunWhenDue follows no events, and takes only longest_pause");
  }
  ASSIGN_OR_RETURN(const JobList::Claim claim, core_->jobs().ClaimNames({lease}));
  return std::make_unique<LeasedJob>(
      core_, claim, lease,
      std::make_unique<DueRows>(*core_, lease, index, std::move(decide), options));
}

}  // namespace engine::inline libhalo
