// The job of RunWhenDue. It needs no checkpoint: a row's decision also takes the row out of its
// place in the index, so both commit together. Rows that have just become due and rows that are
// tried again take turns, so that neither can starve the other.

#include <charconv>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/store/fetch.h"
#include "engine/store/jobs/failed_rows.h"
#include "engine/store/jobs/retried_work.h"
#include "engine/store/write.h"
#include "engine/tables/metadata_log.h"

namespace engine::inline libhalo {
namespace {

// A write fires at most so many rows. It may try many more, because a failure writes nothing.
constexpr std::size_t kFiredRowsOfWrite = 100;
constexpr std::size_t kTriedRowsOfWrite = 4000;
// With more failed rows than this, a scan passes them only once in that time.
constexpr std::size_t kFewFailedRows = 200;
constexpr Duration kWholeScanInterval = std::chrono::milliseconds(250);
constexpr Duration kLongestDueWait = kJobErrorLifetime / 4;  // A shared error expires.
constexpr Duration kHandOverInterval = std::chrono::seconds(30);
constexpr Duration kLongestOverdue = std::chrono::years(100);
constexpr char kBeforeDueKeys[] = "0";  // A state that the index has refused lies before this.
constexpr std::uint64_t kSignOfTime = std::uint64_t{1} << 63;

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
        metadata_(options.metadata.all().empty() ? Metadata()
                                                 : MetadataOfJob(options.metadata, {}, lease)),
        word_(core.runtime().roster().Announce(WordOfJob(lease))) {}

  bool fires_timers() const override { return true; }
  JobOverdue overdue() const override {
    return [&core = core(), index = index_](const View& view) {
      const Timestamp now = core.Now();
      Timestamp first = now;
      const auto take = [&](const VisitedRow& entry) {
        first = std::min(first, TimeOfDueKey(entry.index_key));
        return false;
      };
      TableImage::In(view, index)
          .layer
          .Walk(TablePart::Of(*core.declared().Locate(index).value()), {},
                {.after = kBeforeDueKeys, .limit = 1}, take)
          .IgnoreError();
      // A row may be due since the earliest time that there is.
      return std::chrono::microseconds(now.micros -
                                       std::max(first.micros, (now + -kLongestOverdue).micros));
    };
  }

 private:
  // What a write has made of the first rows that it got. A row that is no longer due is Ok.
  using Results = std::vector<absl::Status>;

  absl::Status status() const override {
    return failed_.size() == 0 ? stopped_row_ : failed_.status();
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
    if ((stopped_row_.ok() && !failed_.has_hopeless()) || !next_hand_over_.HasPassed()) {
      return false;
    }
    const std::optional<Peers> peers = PeersOf(core());
    return peers && peers->IsSaidByAnotherBuild(*word_);
  }

  absl::StatusOr<JobWait> Attempt(const View& view, Term& term) override {
    stopped_row_ = TableImage::In(view, index_).CheckNoneStopped();
    const Timestamp now = core().Now();
    Timestamp next = now + kLongestDueWait;
    ASSIGN_OR_RETURN(const std::vector<DueRow> due, Scan(view, now, next));
    const std::vector<DueRow> retries = failed_.Ready(page_of_retries_);
    if (!due.empty() || !retries.empty()) {
      RETURN_IF_ERROR(AwaitReplication(core(), view));
      RETURN_IF_ERROR(Commit(due, term, page_of_due_));
      RETURN_IF_ERROR(Commit(retries, term, page_of_retries_));
      return JobWait();
    }
    const Digest end = view.Find(index_.id())->digest;
    const auto has_work = [this, next, end](const View& later) {
      return later.Find(index_.id())->digest != end || core().Now() >= next ||
             IsAnotherBuildBetter();
    };
    // A test's clock may stand still just before a row's time.
    const bool is_real =
        core().options().clock == nullptr || core().options().clock == &SystemClock();
    const Duration left =
        is_real ? std::chrono::microseconds(next.micros - now.micros) : kLongestDueWait;
    const Deadline work = failed_.first_pause_end().EarlierOf(
        end == wholly_scanned_ ? Deadline::Infinite() : next_whole_scan_);
    return JobWait{std::min(left, work.Remaining()), has_work, {*index_.definition().source}};
  }

  // Returns a page of the due rows that have not failed. It lowers `next` to the time of the first
  // row that is not due. It loads no row, and passes over the stopped ones, which have no entry.
  absl::StatusOr<std::vector<DueRow>> Scan(const View& view, Timestamp now, Timestamp& next) {
    const TableImage& image = TableImage::In(view, index_);
    RETURN_IF_ERROR(image.failure);
    // A write can put a row before the failed ones, or take one of those away.
    if (const Digest end = view.Find(index_.id())->digest;
        failed_.size() <= kFewFailedRows ||
        (end != wholly_scanned_ && next_whole_scan_.HasPassed())) {
      passed_ = {kBeforeDueKeys, ""};
      wholly_scanned_ = end;
      next_whole_scan_ = Deadline::After(kWholeScanInterval);
    }
    std::vector<DueRow> due;
    // Most scans end at their first entry, so the disk reads no further one ahead.
    const Range range = {.after = passed_.time, .after_row = passed_.key, .limit = 1};
    failed_.BeginScan({passed_.time, passed_.key + '\0'});
    const auto take = [&](const VisitedRow& entry) {
      if (const Timestamp time = TimeOfDueKey(entry.index_key); time > now) {
        next = std::min(next, time);
        return false;
      }
      if (!failed_.Meet(entry.index_key, entry.key)) {
        due.push_back({std::string(entry.index_key), std::string(entry.key)});
      } else if (due.empty()) {
        passed_.time = entry.index_key;
        passed_.key = entry.key;
      }
      return due.size() < page_of_due_;
    };
    const Place& place = *core().declared().Locate(index_).value();
    RETURN_IF_ERROR(image.layer.Walk(TablePart::Of(place), {}, range, take));
    if (due.size() < page_of_due_) {
      failed_.EndScan();
    }
    return due;
  }

  // It sets the size of the next page to about twice what this write has got through.
  absl::Status Commit(const std::vector<DueRow>& rows, const Term& term, std::size_t& page) {
    if (rows.empty()) {
      return absl::OkStatus();
    }
    Results results;
    RETURN_IF_ERROR(CommitWrite(core(),
                                [&](ViewReader& state) { return Decide(rows, state, results); },
                                {.fence = term.fence(), .timeout = kJobWriteTimeout})
                        .status());
    for (std::size_t i = 0; i < results.size(); ++i) {
      results[i].ok() ? failed_.Forget(rows[i]) : failed_.Note(rows[i], results[i], options());
    }
    page = std::clamp(2 * results.size(), kFiredRowsOfWrite, kTriedRowsOfWrite);
    return absl::OkStatus();
  }

  // It may run several times.
  absl::Status Decide(const std::vector<DueRow>& rows, ViewReader& state, Results& results) const {
    results.clear();
    // The history may have changed since the attempt began.
    RETURN_IF_ERROR(core().restore_watch().CheckJobMayRun(fires_timers()));
    if (IsPausedIn(state.view())) {
      return absl::OkStatus();
    }
    const Deadline until = Deadline::After(kJobWriteTime);
    std::size_t fired = 0;
    for (const DueRow& row : rows) {
      const absl::Status& result = results.emplace_back(DecideRow(row, state));
      RETURN_IF_ERROR(IsLocalFault(result) ? result : state.error());
      fired += result.ok() ? 1 : 0;
      if (fired == kFiredRowsOfWrite || state.bytes() >= kJobWriteBytes || until.HasPassed()) {
        break;
      }
    }
    return absl::OkStatus();
  }

  absl::Status DecideRow(const DueRow& row, ViewReader& state) const {
    const void* const due = state.FindWithEntry(index_, row.time, row.key);
    if (due == nullptr || TimeOfDueKey(row.time) > state.now()) {
      return absl::OkStatus();
    }
    const auto check_moved = [&] {
      return GUARD("library.due-once", state.FindWithEntry(index_, row.time, row.key) == nullptr)
                 ? absl::OkStatus()
                 : StaysDueError();
    };
    return state.DecideAndCheck([&] { return decide_(state, row.key, due); }, check_moved,
                                /*spare_bytes=*/0, metadata_);
  }

  static absl::Status StaysDueError() {
    return absl::FailedPreconditionError(
        "its decision must change or remove the time at which it is due");
  }

  const Stream index_;
  const Store::DecideDue decide_;
  const Metadata metadata_;
  const Roster::Announcement word_;
  std::size_t page_of_due_ = kFiredRowsOfWrite;
  std::size_t page_of_retries_ = kFiredRowsOfWrite;
  // When the stream ended in `wholly_scanned_`, all entries up to this one had failed.
  DueRow passed_;
  Digest wholly_scanned_ = Digest::kEmpty;
  Deadline next_whole_scan_ = Deadline::After({});
  // A wait reads these three too, while no attempt runs.
  FailedRows failed_;
  absl::Status stopped_row_;  // This build cannot tell when that row is due.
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
  RETURN_IF_ERROR(RetriedWork::CheckOptions(*core_, options));
  if (options.starts_at_end || options.park_after != 0 || options.parked ||
      !options.former_name.empty() || options.parallel_keys != 1) {
    return absl::InvalidArgumentError(
        "RunWhenDue follows no events, and takes only longest_pause and metadata");
  }
  ASSIGN_OR_RETURN(const JobList::Claim claim, core_->jobs().ClaimNames({lease}));
  return std::make_unique<LeasedJob>(
      core_, claim, lease,
      std::make_unique<DueRows>(*core_, lease, index, std::move(decide), options));
}

}  // namespace engine::inline libhalo
