#include "engine/runtime/runtime.h"

#include <absl/strings/str_format.h>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_name.h"
#include "engine/backend/verdict.h"
#include "engine/base/fair_queue.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/runtime/checkpoint_monitor.h"
#include "engine/startup/checkpoint_store.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
namespace {

// Between two lines about a replay under way.
constexpr Duration kProgressInterval = std::chrono::seconds(2);

// If the store was replaced after a snapshot was loaded, the replay has mixed two histories.
absl::Status CheckLoadedHistory(Journal& journal, const Cursors& loaded) {
  SnapshotHeader header;
  for (const StreamCursor& cursor : loaded) {
    if (cursor.position != Position::kBeforeFirst) {
      header.streams.push_back({.cursor = cursor, .at = {}});
    }
  }
  if (GUARD("runtime.loaded-history", header.streams.empty())) {
    return absl::OkStatus();
  }
  const absl::Status agrees = CheckAgrees(journal, header, Deadline::Infinite());
  return absl::IsFailedPrecondition(agrees)
             ? absl::UnavailableError("the store's history changed during the start (" +
                                      MessageOf(agrees) + "); start again")
             : agrees;
}

absl::Status Replay(Follower& follower, Journal& journal, std::string_view what,
                    const RuntimeOptions& options) {
  const Cursors loaded = follower.ViewForWriters()->cursors();
  const Duration start = SystemClock().SinceBoot();
  Duration told = start;
  const auto tell = [&](std::uint64_t rows) {
    const std::uint64_t total = std::max(rows, follower.rows_to_replay());
    if (options.on_start_progress) {
      options.on_start_progress(absl::StrFormat("replayed %d of about %d %s", rows, total,
                                                what == "audit" ? "audit entries" : "records"));
    }
    if (const Duration now = SystemClock().SinceBoot(); now - told >= kProgressInterval) {
      told = now;
      Log(Severity::kInfo, "replaying", {{"lane", what}, {"rows", rows}, {"total", total}});
    }
  };
  RETURN_IF_ERROR(follower.Replay(journal, std::nullopt, Deadline::Infinite(), tell));
  RETURN_IF_ERROR(CheckLoadedHistory(journal, loaded));
  const Duration took = SystemClock().SinceBoot() - start;
  Log(Severity::kInfo, "replayed",
      {{"lane", what},
       {"tx", Raw(follower.view()->tx)},
       {"seconds", std::chrono::duration<double>(took).count()}});
  return absl::OkStatus();
}

std::optional<Timestamp> LastWriteIn(const View& view) {
  return view.tx == Tx::kBeforeFirst ? std::nullopt : std::optional(view.at);
}

// Another store has not seen this one's clock jump, so its time must not become the trusted one.
ClockStore ClockOfOwnStore(Engine& engine, const Follower& main) {
  ClockStore store = ClockStore::Of(engine);
  store.now = [now = store.now, &main](Deadline deadline) -> absl::StatusOr<Timestamp> {
    const absl::Status refusal = main.view()->refusal;
    return GUARD("clock.own-store", refusal.ok()) ? now(deadline) : refusal;
  };
  return store;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Runtime>> Runtime::Start(Engine& engine, RuntimeSetup setup) {
  RETURN_IF_ERROR(CheckNotMoved(engine, Deadline::Infinite()));
  Parts parts{std::make_unique<Follower>(std::move(setup.main)),
              std::make_unique<Follower>(std::move(setup.audit)),
              Snapshots::Open(setup.options.snapshots, engine.history_changes_at_open() > 0)};
  if (parts.snapshots != nullptr) {
    RETURN_IF_ERROR(parts.snapshots->Restore("main", *parts.main, engine.journal()));
    RETURN_IF_ERROR(parts.snapshots->Restore("audit", *parts.audit, engine.journal()));
  }
  if (setup.before_replay) {
    setup.before_replay(*parts.main, *parts.audit, parts.snapshots.get());
  }
  if (const CheckpointOptions& options = setup.options.checkpoints; options.enabled) {
    parts.main->UseCheckpoints(std::bind_front(LoadCheckpoints, CheckpointStore(engine.key_value()),
                                               setup.checkpointed, options.rows));
    parts.audit->UseCheckpoints(
        std::bind_front(SkipToNewestRows, std::ref(engine.journal()), options.audit_rows));
  }
  RETURN_IF_ERROR(Replay(*parts.main, engine.journal(), "main", setup.options));
  RETURN_IF_ERROR(Replay(*parts.audit, engine.journal(), "audit", setup.options));
  RETURN_IF_ERROR(setup.after_replay(*parts.main, *parts.audit));
  return std::unique_ptr<Runtime>(new Runtime(engine, std::move(parts), setup));
}

Runtime::Runtime(Engine& engine, Parts parts, const RuntimeSetup& setup)
    : engine_(engine),
      clock_(ClockOfOwnStore(engine, *parts.main),
             std::max(LastWriteIn(*parts.main->view()), LastWriteIn(*parts.audit->view())),
             *setup.options.local_clock),
      look_interval_(setup.options.look_interval),
      checkpoint_options_(setup.options.checkpoints),
      checkpointed_(setup.checkpointed),
      wants_snapshots_(!setup.options.snapshots.dir.empty()),
      lineage_stream_(setup.lineage.format.stream),
      audit_(engine.journal(), std::move(parts.audit), CoalescerOptionsOf(setup), setup.on_rebuilt),
      main_(engine.journal(), std::move(parts.main), CoalescerOptionsOf(setup), setup.on_rebuilt),
      lineage_(setup.lineage, [this] { return history_changes(); }),
      committer_(engine.journal(), main_.follower(), &audit_.follower(), CommitterOptionsOf(setup)),
      heartbeat_(engine.presence(), proof_, {&main_.follower(), &audit_.follower()},
                 HeartbeatOptionsOf(setup)),
      background_("background", look_interval_, [this] { LookAtStore(); }),
      wake_ups_(engine.SubscribeToWakeUps(WakeUpTargetOf(setup))),
      snapshots_(std::move(parts.snapshots)) {
  if (snapshots_ != nullptr) {
    snapshots_->Start(engine.journal());
  }
  if (!setup.compared.empty()) {
    state_comparer_ = std::make_unique<StateComparer>(setup.compared, main_.follower(), roster_,
                                                      engine.key_value());
  }
}

Runtime::~Runtime() = default;

CoalescerOptions Runtime::CoalescerOptionsOf(const RuntimeSetup& setup) {
  return {.flight_timeout = setup.options.flight_timeout,
          .max_waiters = setup.options.max_queue + ReserveOf(setup.options.max_queue),
          .loop = setup.options.loop,
          .proof = &proof_,
          .stamped_stream = setup.stamped_stream,
          .times = &catch_up_times_};
}

CommitterOptions Runtime::CommitterOptionsOf(const RuntimeSetup& setup) {
  CommitterOptions options = setup.committer;
  options.max_queue = setup.options.max_queue;
  // An urgent command waits for a batch of each replica, so these bound its wait.
  options.batch_time = std::chrono::milliseconds(20);
  options.limits.commands = std::min<std::size_t>(options.limits.commands, 256);
  options.proof = &proof_;
  options.times = &commit_times_;
  options.lineage = &lineage_;
  return options;
}

HeartbeatOptions Runtime::HeartbeatOptionsOf(const RuntimeSetup& setup) {
  HeartbeatOptions options = setup.options.heartbeat;
  if (options.replica.empty()) {
    options.replica = NewUuidV7(SystemClock().Now(), SystemRandom());
  }
  options.roster = &roster_;
  return options;
}

WakeUpTarget Runtime::WakeUpTargetOf(const RuntimeSetup& setup) {
  WakeUpTarget target{.catch_up = [this](const WakeUp& news) { main_.Wake(news); },
                      .has_watchers = setup.has_watchers,
                      .listens_on_demand = setup.listens_on_demand};
  if (setup.listens_on_demand) {
    target.is_falling_behind = [this] { return main_.IsFallingBehind(); };
  }
  return target;
}

Compaction& Runtime::StartMaintenance(const CompactionOptions& options) {
  sweeper_ = std::make_unique<Sweeper>(engine_.key_value(), journal(), clock_);
  compaction_ = std::make_unique<Compaction>(engine_, clock_, options, roster_,
                                             [this] { return IsOwnStore(); });
  if (checkpoint_options_.enabled) {
    checkpoint_monitor_ = std::make_unique<CheckpointMonitor>(
        *this, checkpointed_, checkpoint_options_, options.lease_ttl);
  }
  return *compaction_;
}

void Runtime::StopMaintenance() {
  if (compaction_ != nullptr) {
    compaction_->RequestStop();
  }
  if (checkpoint_monitor_ != nullptr) {
    checkpoint_monitor_->RequestStop();
  }
}

Candidate::Options Runtime::CandidateOptions(Candidate::Options options) {
  options.on_term = std::bind_front(&Roster::AddTerm, &roster_);
  options.may_lead = [this] { return IsOwnStore(); };
  return options;
}

std::uint64_t Runtime::history_changes() {
  return engine_.history_changes_at_open() + main_.follower().history_changes() +
         audit_.follower().history_changes();
}

void Runtime::LookAtStore() {
  Follower* const followers[] = {&main_.follower(), &audit_.follower()};
  // A store that cannot be asked fails the flights below as well, and there it is counted.
  CheckHeads(engine_.journal(), followers, Deadline::After(std::chrono::seconds(2))).IgnoreError();
  const auto nobody = [](const absl::StatusOr<ViewPtr>&) {};
  audit_.coalescer().Join(nobody);
  if (main_.coalescer().Age() >= look_interval_) {
    main_.coalescer().Join(nobody);
  }
  std::vector<std::function<void()>> tasks;
  {
    MutexLock lock(later_mutex_);
    tasks.swap(later_);
  }
  for (const std::function<void()>& task : tasks) {
    task();
  }
}

void Runtime::AfterNextLook(std::function<void()> task) {
  MutexLock lock(later_mutex_);
  later_.push_back(std::move(task));
}

absl::Status Runtime::StreamHealth() const {
  absl::Status withheld;
  for (const Lane* lane : {&main_, &audit_}) {
    const ViewPtr view = lane->Last();
    for (const StreamView& stream : view->streams) {
      const std::string name = NameInCatalogue(engine_.journal().catalogue(), stream.stream);
      if (stream.rebuilding == Rebuilding::kWithheld) {
        withheld = stream.health;
        continue;
      }
      if (stream.rebuilding != Rebuilding::kNo) {
        return absl::UnavailableError(
            absl::StrFormat("stream %s is being rebuilt: the store's history has changed", name));
      }
      if (!stream.health.ok()) {
        return absl::DataLossError(
            absl::StrFormat("stream %s is stopped: its history is damaged at position %d", name,
                            Raw(DamagedPositionOf(stream.health).value_or(Next(stream.position)))));
      }
    }
  }
  return withheld;
}

}  // namespace engine::inline libhalo
