#include "engine/store/core.h"

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/store/call.h"
#include "engine/tables/metadata_log.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kReaderThreads = 8;
constexpr std::int64_t kHeartbeatLagMicros = 1'000'000;
// After Stop, calls may go on for this long.
constexpr Duration kCallsGrace = std::chrono::milliseconds(250);

absl::StatusOr<std::vector<Record>> ReadPageRows(Journal& journal, StreamId stream, Position from,
                                                 int limit, Deadline deadline) {
  std::vector<Record> rows;
  RETURN_IF_ERROR(CatchOutOfMemory([&]() -> absl::Status {
    ASSIGN_OR_RETURN(rows, ReadUncheckedRows(journal, stream, from, limit, deadline));
    return absl::OkStatus();
  }));
  return rows;
}

}  // namespace

StoreCore::StoreCore(std::shared_ptr<Engine> backend, Declarations declared, StoreOptions options)
    : backend_(std::move(backend)),
      declared_(std::move(declared)),
      options_(std::move(options)),
      callbacks_(options_.max_calls),
      readers_("store-reader", kReaderThreads),
      lease_calls_(backend_->leases(), options_.lease_ttl),
      background_("store-calls", kReaderThreads),
      replays_(std::max(1, options_.postgres.max_conns / 4)) {}

// Each step ends the threads that use what the next one destroys.
StoreCore::~StoreCore() {
  BeginShutdownOfBackend();
  callbacks_.Stop();
  timers_.Stop(kCallsGrace);
  timers_.Join();
  read_threads_.Finish();
  background_.Finish();
  if (repairer_ != nullptr) {
    repairer_.reset();
    erasures_.Finish();
  }
  callbacks_.Finish();
  readers_.Finish();
  lease_calls_.Finish();
  if (runtime_ != nullptr) {
    runtime_->EndCompaction();
  }
  runtime_.reset();
}

// A test's backend may serve other stores too.
void StoreCore::BeginShutdownOfBackend() {
  if (backend_.use_count() == 1) {
    backend_->BeginShutdown();
  }
}

void StoreCore::Stop() {
  BeginShutdownOfBackend();
  callbacks_.Stop();
  jobs_.Stop();
  runtime_->StopMaintenance();
  timers_.Stop(kCallsGrace);
  // The function of a read would wait for its own callback.
  if (!read_threads_.IsOwnThread()) {
    callbacks_.WaitForAdmitted();
  }
}

void Store::Stop() {
  if (const absl::Status allowed = CheckCallAllowed(AllowedCalls::kReads); !allowed.ok()) {
    return Log(Severity::kError, "Stop was ignored", {{"why", MessageOf(allowed)}});
  }
  core_->Stop();
}

absl::Status StoreCore::StartRuntime(RuntimeSetup setup) {
  ASSIGN_OR_RETURN(runtime_, Runtime::Start(*backend_, std::move(setup)));
  tx_at_start_ = runtime_->main().Last()->tx;
  pages_ = std::make_unique<PageCache>(
      PageCacheOptions{.read = std::bind_front(ReadPageRows, std::ref(runtime_->journal())),
                       .post = std::bind_front(&Workers::Post, &readers_)});
  return absl::OkStatus();
}

absl::Status StoreCore::Start(RuntimeSetup setup) {
  RETURN_IF_ERROR(StartRuntime(std::move(setup)));
  restore_watch_ = std::make_unique<RestoreWatch>(*this);
  // A process that remembers an erasure never shows that person's key.
  erasures_.Look();
  restore_watch_->Look();
  repairer_ = std::make_unique<Repairer>(*this);
  return absl::OkStatus();
}

// A heartbeat's time is a little old when it arrives, so a record can seem to lie just ahead of it.
Timestamp StoreCore::Now() {
  const auto heard = options_.clock == nullptr ? runtime_->roster().heard() : nullptr;
  if (heard == nullptr) {
    return (options_.clock == nullptr ? SystemClock() : *options_.clock).Now();
  }
  const std::int64_t estimate = heard->pulse.now.micros + (SystemClock().SinceBoot() - heard->at) /
                                                              std::chrono::microseconds(1);
  return {std::clamp(runtime_->main().Last()->at.micros, estimate, estimate + kHeartbeatLagMicros)};
}

Lane& StoreCore::LaneOf(const Stream& stream) {
  return stream.definition().spec.chained ? runtime_->audit() : runtime_->main();
}

absl::Status StoreCore::AddMetadata(const View& view, std::span<Record> records,
                                    Deadline deadline) {
  const StreamView* log = view.Find(kMetadataStream);
  return log == nullptr ? absl::OkStatus()
                        : AttachMetadata(runtime_->journal(), log->position, records, deadline);
}

void StoreCore::AfterChange(const std::vector<Stream>& streams, const View& seen, Deadline deadline,
                            Timers::Task then, const std::stop_token& stop) {
  // The calls that wait for the same thing share a condition, so a new view checks that only once.
  Lane& lane = LaneOf(streams.front());
  std::vector<Timers::Condition> changes;
  changes.reserve(streams.size() + 1);
  changes.push_back({{&lane}, [&lane] { return !CheckHealthy(*lane.Last()).ok(); }});
  for (const Stream& stream : streams) {
    const StreamId id = stream.id();
    const Digest end = seen.Find(id)->digest;
    changes.push_back({{&lane, Raw(id), Raw(end)},
                       [&lane, id, end] { return lane.Last()->Find(id)->digest != end; }});
  }
  timers_.Add(timers_.NewKey(deadline), std::move(then), std::move(changes), stop);
  runtime_->WantWakeUps();
}

absl::Status CheckHealthy(const View& view) {
  for (const StreamView& stream : view.streams) {
    if (!GUARD("library.healthy", stream.health.ok())) {
      return stream.health;
    }
    if (GUARD_AGAINST("library.backfill", stream.is_partial)) {
      return BackfillError();
    }
  }
  return absl::OkStatus();
}

absl::Status CheckTimeout(std::optional<Duration> timeout, std::string_view name) {
  if (timeout && (*timeout < std::chrono::milliseconds(1) || *timeout > std::chrono::days(1))) {
    return absl::InvalidArgumentError(std::string(name) + " must be 1 ms to 1 day");
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
