#include "api/dispatch/store.h"

#include <algorithm>
#include <string>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/dispatch/trusted_clock.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/history.h"
#include "engine/stream_name.h"
#include "projections/audit.h"
#include "projections/audit_debts.h"
#include "projections/resources/image.h"
#include "schemas/streams.h"

namespace api {
namespace {

// Between two lines about a replay under way.
constexpr engine::Duration kProgressInterval = std::chrono::seconds(2);
// Of getting the key of cursors.
constexpr engine::Duration kKeyTimeout = std::chrono::seconds(30);

engine::CoalescerOptions Flights(const StoreOptions& options, engine::Proof& proof) {
  return {options.flight_timeout, options.max_queue, options.loop, &proof,
          schemas::kKillSwitchStream};
}

engine::HeartbeatOptions Named(engine::HeartbeatOptions options) {
  if (options.replica.empty()) {
    options.replica = engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom());
  }
  return options;
}

// What a view has under the key of a record.
engine::Payload StateIn(const engine::View& view, const engine::Record& record) {
  if (record.stream != schemas::kResourcesStream || view.Find(record.stream) == nullptr) {
    return {};
  }
  const auto image = engine::ImageIn<projections::ResourcesImage>(view);
  const projections::ResourceEntry* entry = image.ok() ? (*image)->Find(record.key) : nullptr;
  return entry == nullptr ? engine::Payload() : entry->payload();
}

// From now on `recent` has what the follower folds.
std::unique_ptr<engine::Follower> Feeding(std::unique_ptr<engine::Follower> follower,
                                          Recent& recent) {
  recent.Start(*follower->view(), [&follower = *follower](const engine::Record& tombstone) {
    return StateIn(*follower.view(), tombstone);
  });
  follower->SetObserver([&recent](const engine::Record& record) { recent.Fold(record); },
                        [&recent](const engine::ViewPtr& view) { recent.Publish(*view); });
  return follower;
}

absl::Status Replay(engine::Follower& follower, engine::Journal& journal, std::string_view what) {
  const engine::Duration start = engine::SystemClock().SinceBoot();
  engine::Duration told = start;
  RETURN_IF_ERROR(follower.Replay(
      journal, std::nullopt, engine::Deadline::Infinite(), [&told, what](std::uint64_t rows) {
        const engine::Duration now = engine::SystemClock().SinceBoot();
        if (now - told < kProgressInterval) {
          return;
        }
        told = now;
        engine::Log(engine::Severity::kInfo, "replaying", {{"lane", what}, {"rows", rows}});
      }));
  const engine::Duration took = engine::SystemClock().SinceBoot() - start;
  engine::Log(engine::Severity::kInfo, "replayed",
              {{"lane", what},
               {"tx", engine::Raw(follower.view()->tx)},
               {"seconds", std::chrono::duration<double>(took).count()}});
  return absl::OkStatus();
}

std::optional<engine::Timestamp> LastWriteIn(const engine::View& view) {
  return view.tx == engine::Tx::kBeforeFirst ? std::nullopt : std::optional(view.at);
}

}  // namespace

Lane::Lane(engine::Journal& journal, std::unique_ptr<engine::Follower> follower,
           engine::CoalescerOptions options, std::function<void()> refolded)
    : follower_(std::move(follower)),
      coalescer_(journal, *follower_, std::move(options)),
      rebuilder_(journal, *follower_, {.refolded = [this, refolded = std::move(refolded)] {
                   coalescer_.Join([](const absl::StatusOr<engine::ViewPtr>&) {});
                   if (refolded) {
                     refolded();
                   }
                 }}) {}

void Lane::Wake() {
  if (wakes_->fetch_add(1) > 0) {
    return;
  }
  coalescer_.Join([this, wakes = wakes_](const absl::StatusOr<engine::ViewPtr>& view) {
    // A later call may stand for a commit that this catch-up did not see.
    if (wakes->exchange(0) > 1 && view.ok()) {
      Wake();
    }
  });
}

absl::StatusOr<std::unique_ptr<Store>> Store::Open(engine::Engine& engine, Projections main,
                                                   Projections audit, const StoreOptions& options) {
  Parts parts{std::make_unique<engine::Follower>(std::move(main)),
              std::make_unique<engine::Follower>(std::move(audit)),
              Snapshots::Open(options.snapshots)};
  if (parts.snapshots != nullptr) {
    RETURN_IF_ERROR(parts.snapshots->Restore("main", *parts.main, engine.journal()));
    RETURN_IF_ERROR(parts.snapshots->Restore("audit", *parts.audit, engine.journal()));
  }
  if (options.keeping.main && options.keeping.audit) {
    StartKeeping(parts, options.keeping, engine.journal().catalogue());
  }
  RETURN_IF_ERROR(Replay(*parts.main, engine.journal(), "main"));
  RETURN_IF_ERROR(Replay(*parts.audit, engine.journal(), "audit"));
  ASSIGN_OR_RETURN(parts.cursors,
                   CursorSeal::Open(engine.key_value(), engine::Deadline::After(kKeyTimeout)));
  return std::unique_ptr<Store>(new Store(engine, std::move(parts), options));
}

void Store::StartKeeping(Parts& parts, const KeepingOptions& options,
                         const engine::Catalogue& catalogue) {
  const auto keeper = [&parts](bool is_main) {
    return [kept = parts.kept, is_main](engine::ViewPtr view) {
      kept->Add({is_main, std::move(view)});
    };
  };
  parts.main->KeepLostHistory(keeper(true), options.withheld);
  parts.audit->KeepLostHistory(keeper(false), {});
  if (GUARD("store.loads-lost", parts.snapshots == nullptr)) {
    return;
  }
  const auto main = parts.snapshots->LoadLost("main", options.main, options.withheld, catalogue);
  for (const engine::ViewPtr& view : main) {
    parts.main->Withhold();
    parts.kept->Add({true, view, true});
  }
  for (const auto& view : parts.snapshots->LoadLost("audit", options.audit, {}, catalogue)) {
    parts.kept->Add({false, view, true});
  }
  // Before its replay, the audit lane has only entries that the earlier history had too.
  if (!main.empty()) {
    parts.kept->Add({false, parts.audit->view(), true});
  }
}

Store::Store(engine::Engine& engine, Parts parts, const StoreOptions& options)
    : engine_(engine),
      clock_(std::make_shared<TrustedClock>(
          ClockStore::Of(engine),
          std::max(LastWriteIn(*parts.main->view()), LastWriteIn(*parts.audit->view())),
          *options.local_clock)),
      cursors_(std::move(parts.cursors)),
      past_(options.past ? std::make_unique<Past>(engine.journal(), options.past) : nullptr),
      kept_(std::move(parts.kept)),
      recent_(options.recent_bytes),
      look_interval_(options.look_interval),
      main_(engine.journal(), Feeding(std::move(parts.main), recent_), Flights(options, proof_),
            [this] { kept_->Wake(); }),
      audit_(engine.journal(), std::move(parts.audit), Flights(options, proof_),
             [this] { kept_->Wake(); }),
      committer_(engine.journal(), main_.follower(), &audit_.follower(),
                 {.max_queue = options.max_queue,
                  .limits = {},
                  .audit_stream = schemas::kAuditStream,
                  .proof = &proof_,
                  .debts = &projections::StoredAuditDebts(),
                  .check_audit_tail = projections::CheckAuditTail}),
      heartbeat_(engine.presence(), proof_, {&main_.follower(), &audit_.follower()},
                 Named(options.heartbeat)),
      background_("background", options.look_interval, [this] { LookAtStore(); }),
      wake_ups_(
          engine.SubscribeToWakeUps({.catch_up = [this] { main_.Wake(); },
                                     .has_watchers = [this] { return recent_.HasSubscribers(); }})),
      snapshots_(std::move(parts.snapshots)) {
  if (snapshots_ != nullptr) {
    snapshots_->Start(engine.journal());
  }
}

void Store::LookAtStore() {
  engine::Follower* const followers[] = {&main_.follower(), &audit_.follower()};
  // A store that cannot be asked fails the flights below as well, and there it is counted.
  engine::CheckHeads(engine_.journal(), followers, engine::Deadline::After(std::chrono::seconds(2)))
      .IgnoreError();
  const auto nobody = [](const absl::StatusOr<engine::ViewPtr>&) {};
  audit_.coalescer().Join(nobody);
  if (main_.coalescer().Age() >= look_interval_) {
    main_.coalescer().Join(nobody);
  }
  std::vector<std::function<void()>> tasks;
  {
    engine::MutexLock lock(later_mutex_);
    tasks.swap(later_);
  }
  for (const std::function<void()>& task : tasks) {
    task();
  }
}

void Store::AfterNextLook(std::function<void()> task) {
  engine::MutexLock lock(later_mutex_);
  later_.push_back(std::move(task));
}

absl::Status Store::StreamHealth() const {
  absl::Status withheld;
  for (const Lane* lane : {&main_, &audit_}) {
    const engine::ViewPtr view = lane->Last();
    for (const engine::StreamView& stream : view->streams) {
      const std::string name =
          engine::NameInCatalogue(engine_.journal().catalogue(), stream.stream);
      if (stream.rebuilding == engine::Rebuilding::kWithheld) {
        withheld = stream.health;
        continue;
      }
      if (stream.rebuilding != engine::Rebuilding::kNo) {
        return absl::UnavailableError(
            absl::StrFormat("stream %s is being rebuilt: the store's history has changed", name));
      }
      if (!stream.health.ok()) {
        return absl::DataLossError(
            absl::StrFormat("stream %s is stopped: its history is damaged at position %d", name,
                            engine::Raw(engine::Next(stream.position))));
      }
    }
  }
  return withheld;
}

}  // namespace api
