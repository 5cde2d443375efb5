#include "engine/testing.h"

#include <atomic>
#include <cstdlib>

#include "engine/base/logging.h"
#include "engine/store/core.h"
#include "engine/store/internals.h"
#include "engine/tables/release_table.h"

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
  return *std::move(store);
}

}  // namespace

class Fixture::MovedClock final : public Clock {
 public:
  explicit MovedClock(Timestamp start) : micros_(start.micros) {}

  Timestamp Now() const override { return {micros_}; }
  Duration SinceBoot() const override { return SystemClock().SinceBoot(); }
  void Advance(Duration time) { micros_ += time / std::chrono::microseconds(1); }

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

absl::StatusOr<Changes> Fixture::When(const Store::Decide& decide) {
  Decision last;
  RETURN_IF_ERROR(
      store_->Write([&](const Reader& state) { return last = decide(state); }).status());
  return *std::move(last);
}

// A job's write can give another job work, so all must have caught up with the same view.
absl::Status Fixture::Advance(Duration time) {
  if (time < Duration::zero()) {
    return absl::InvalidArgumentError("the clock cannot go back");
  }
  clock_->Advance(time);
  StoreCore& core = StoreInternals::CoreOf(*store_);
  const Deadline deadline = core.NewDeadline();
  Mutex mutex;
  CondVar never;
  while (!deadline.HasPassed()) {
    const ViewPtr view = core.runtime().main().Last();
    if (const std::optional<absl::Status> status = core.jobs().StatusIfCaughtUp(*view);
        status && core.runtime().main().Last()->tx == view->tx) {
      return *status;
    }
    const MutexLock lock(mutex);
    never.WaitUntil(mutex, Deadline::After(std::chrono::microseconds(200)));
  }
  return absl::DeadlineExceededError("the jobs have not caught up");
}

}  // namespace engine::test::inline libhalo
