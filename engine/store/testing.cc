#include "engine/testing.h"

#include <atomic>
#include <cstdlib>

#include "engine/base/await.h"
#include "engine/base/logging.h"
#include "engine/store/core.h"
#include "engine/store/internals.h"
#include "engine/tables/release_table.h"
#include "engine/tables/table_image.h"

namespace engine::test::inline libhalo {
namespace {

void EndUnlessOk(const char* what, const absl::Status& status) {
  if (!status.ok()) {
    Log(Severity::kError, what, {{"why", status.ToString()}});
    std::abort();
  }
}

std::unique_ptr<Store> OpenInMemoryOrEnd(std::vector<Stream> streams, const Clock& clock) {
  streams.push_back(ReleaseTable());
  auto store = Store::Open(":memory:", std::move(streams), {.clock = &clock});
  EndUnlessOk("the fixture's store could not be opened", store.status());
  StoreInternals::CoreOf(**store).declared().TryAllCodecs();
  return *std::move(store);
}

// Returns the first error of any job, or nothing at the deadline. A job's write can give another
// job work, so all must have caught up with the same view.
std::optional<absl::Status> AwaitIdleJobs(StoreCore& core, Deadline deadline) {
  while (!deadline.HasPassed()) {
    const ViewPtr view = core.runtime().main().Last();
    if (std::optional<absl::Status> status = core.jobs().StatusIfCaughtUp(*view);
        status && core.runtime().main().Last()->tx == view->tx) {
      return status;
    }
    SleepFor(std::chrono::microseconds(50));
  }
  return std::nullopt;
}

// Returns the first time after `now` at which a row is due, or `end` if that is earlier. Rows that
// have failed, or that no job fires, lie before it, so they stop the clock only once.
absl::StatusOr<Timestamp> NextStopOfClock(StoreCore& core, Timestamp now, Timestamp end) {
  const ViewPtr view = core.runtime().main().Last();
  for (const Place& place : core.declared().places()) {
    const auto& due_time = place.declared.definition().due_time;
    if (!due_time) {
      continue;
    }
    absl::StatusOr<TableRowPtr> first = TableRowPtr();
    const auto take = [&first](const VisitedRow& entry) {
      first = entry.Load();
      return false;
    };
    const Layer& rows = TableImage::In(*view, place.declared).layer;
    RETURN_IF_ERROR(
        rows.Walk(TablePart::Of(place), {}, {.after = DueKeyOf(now), .limit = 1}, take));
    RETURN_IF_ERROR(first.status());
    if (const auto time = *first == nullptr ? std::nullopt : due_time((*first)->state.get());
        time > now) {
      end = std::min(end, *time);
    }
  }
  return end;
}

}  // namespace

class Fixture::MovedClock final : public Clock {
 public:
  explicit MovedClock(Timestamp start) : micros_(start.micros) {}

  Timestamp Now() const override { return {micros_}; }
  Duration SinceBoot() const override { return SystemClock().SinceBoot(); }
  void Set(Timestamp time) { micros_ = time.micros; }

 private:
  std::atomic<std::int64_t> micros_;
};

Fixture::Fixture(std::vector<Stream> streams, Timestamp start)
    : clock_(std::make_unique<MovedClock>(start)),
      store_(OpenInMemoryOrEnd(std::move(streams), *clock_)) {}

Fixture::~Fixture() = default;

Timestamp Fixture::now() const {
  return clock_->Now();
}

void Fixture::Given(const Changes& changes) {
  EndUnlessOk("the given changes were refused",
              When([&changes](const Reader& /*state*/) { return changes; }).status());
}

void Fixture::SetOldestRelease(std::uint32_t release) {
  Given({ChangeOfReleases({.oldest = release, .candidate = release, .newest = release})});
}

absl::StatusOr<Changes> Fixture::When(const Store::Decide& decide, const WriteOptions& options) {
  Decision last;
  ASSIGN_OR_RETURN(
      const WriteResult written,
      store_->Write([&](const Reader& state) { return last = decide(state); }, options));
  return written.is_repeated ? Changes() : *std::move(last);
}

// A write without changes leaves its retry key unused. The real write reports any error.
bool Fixture::HasCommitted(const WriteOptions& options) {
  const auto nothing = [](const Reader& /*state*/) { return Changes(); };
  return !options.retry_key.empty() &&
         store_->Write(nothing, options).value_or(WriteResult()).is_repeated;
}

absl::Status Fixture::Advance(Duration time) {
  if (time < Duration::zero()) {
    return absl::InvalidArgumentError("the clock cannot go back");
  }
  const Timestamp end = now() + time;
  StoreCore& core = StoreInternals::CoreOf(*store_);
  Deadline deadline = core.NewDeadline();
  absl::Status failure;
  while (const std::optional<absl::Status> status = AwaitIdleJobs(core, deadline)) {
    if (now() >= end) {
      return *status;
    }
    // A job that retries many rows is seldom idle, so each stop could take nearly the timeout.
    failure = *status;
    deadline = failure.ok() ? core.NewDeadline() : deadline;
    ASSIGN_OR_RETURN(const Timestamp stop, NextStopOfClock(core, now(), end));
    clock_->Set(stop);
  }
  return absl::DeadlineExceededError("the jobs have not caught up at " + FormatTimestamp(now()) +
                                     (failure.ok() ? "" : "; one fails: " + failure.ToString()));
}

}  // namespace engine::test::inline libhalo
