#include "api/replica/store.h"

#include "api/replica/store_identity.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit.h"
#include "projections/audit_debts.h"
#include "projections/lineage.h"
#include "projections/resources/image.h"
#include "schemas/streams.h"

namespace api {
namespace {

// Of getting the key of cursors.
constexpr engine::Duration kKeyTimeout = std::chrono::seconds(30);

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
void Feed(engine::Follower& follower, Recent& recent) {
  recent.Start(*follower.view(), [&follower](const engine::Record& tombstone) {
    return StateIn(*follower.view(), tombstone);
  });
  follower.SetObserver([&recent](const engine::Record& record) { recent.Fold(record); },
                       [&recent](const engine::ViewPtr& view) { recent.Publish(*view); });
}

// A stream that was being rebuilt may be of another history than the rest, so it counts as unread.
engine::ViewPtr WithoutRebuiltStreams(const engine::View& view) {
  auto kept = std::make_shared<engine::View>(view);
  kept->tx = engine::Tx::kBeforeFirst;
  for (engine::StreamView& stream : kept->streams) {
    if (stream.rebuilding != engine::Rebuilding::kNo) {
      stream.position = engine::Position::kBeforeFirst;
      stream.tx = engine::Tx::kBeforeFirst;
    }
    kept->tx = std::max(kept->tx, stream.tx);
  }
  return kept;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> Store::Open(engine::Engine& engine, Projections main,
                                                   Projections audit, const StoreOptions& options) {
  std::unique_ptr<Store> store(new Store(engine, options));
  engine::RuntimeSetup setup;
  setup.options = static_cast<const engine::RuntimeOptions&>(options);
  if (const auto& home = options.keeping.cache_home) {
    RETURN_IF_ERROR(store->TakeCache(engine, *home, setup.options.snapshots.dir));
  }
  setup.main = std::move(main);
  setup.audit = std::move(audit);
  setup.committer = {.audit_stream = schemas::kAuditStream,
                     .debts = &projections::StoredAuditDebts(),
                     .check_audit_tail = projections::CheckAuditTail};
  setup.stamped_stream = schemas::kKillSwitchStream;
  setup.checkpointed = schemas::StreamsWhere([](engine::StreamId stream) {
    const auto row = schemas::FindStream(stream);
    return row && row->keyed;
  });
  setup.lineage = {projections::LineageFormat(),
                   std::bind_front(&StoreIdentity::known_id, store->identity_),
                   options.detached_id};
  const bool keeps = options.keeping.main && options.keeping.audit;
  if (keeps) {
    setup.before_replay = std::bind_front(&Store::StartKeeping, store.get(), options.keeping,
                                          engine.journal().catalogue());
  }
  setup.after_replay = [&](engine::Follower& follower, engine::Follower& of_audit) -> absl::Status {
    if (keeps) {
      store->identity_->Attach(follower, of_audit, store->kept_);
    }
    Feed(follower, store->recent_);
    ASSIGN_OR_RETURN(store->cursors_,
                     CursorSeal::Open(engine.key_value(), engine::Deadline::After(kKeyTimeout)));
    return absl::OkStatus();
  };
  setup.on_rebuilt = [&kept = store->kept_] { kept.Wake(); };
  setup.has_watchers = [&recent = store->recent_] { return recent.HasSubscribers(); };
  ASSIGN_OR_RETURN(store->running_, engine::Runtime::Start(engine, std::move(setup)));
  store->runtime_ = store->running_.get();
  return store;
}

absl::Status Store::TakeCache(engine::Engine& engine, const std::string& home,
                              std::string& directory) {
  if (directory.empty()) {
    ASSIGN_OR_RETURN(const auto cursors,
                     CursorSeal::Open(engine.key_value(), engine::Deadline::After(kKeyTimeout)));
    directory = MakeDefaultCacheDirectory(home, cursors->seal());
  }
  cache_ = TakeCacheFolder(directory);
  directory = cache_.path;
  return absl::OkStatus();
}

void Store::StartKeeping(const KeepingOptions& options, const engine::Catalogue& catalogue,
                         engine::Follower& main, engine::Follower& audit,
                         engine::Snapshots* snapshots) {
  const auto keeper = [this](bool is_main) {
    return [this, is_main](const engine::ViewPtr& view) {
      if (identity_->NoteDrop(is_main, *view)) {
        const engine::ViewPtr state = WithoutRebuiltStreams(*view);
        if (is_main) {
          identity_->NoteKept(state);
        }
        kept_.Add({is_main, state});
      }
    };
  };
  main.KeepLostHistory(keeper(true), options.withheld);
  audit.KeepLostHistory(keeper(false), {});
  std::vector<engine::ViewPtr> lost;
  if (!GUARD("store.loads-lost", snapshots == nullptr)) {
    lost = snapshots->LoadLost("main", options.main, options.withheld, catalogue);
    for (const auto& view : snapshots->LoadLost("audit", options.audit, {}, catalogue)) {
      kept_.Add({false, view, true});
    }
  }
  lost.insert(lost.end(), options.saved.begin(), options.saved.end());
  for (const engine::ViewPtr& view : lost) {
    main.Withhold();
    identity_->NoteKept(view);
    kept_.Add({true, view, true});
  }
  identity_->Begin(*main.view(), !lost.empty());
}

Store::Store(engine::Engine& engine, const StoreOptions& options)
    : past_(options.past ? std::make_unique<Past>(engine.journal(), options.past) : nullptr),
      recent_(options.recent_bytes),
      identity_(std::make_shared<StoreIdentity>(options.keeping)) {}

}  // namespace api
