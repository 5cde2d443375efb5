#include "engine/store/erasures.h"

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_message.h"
#include "engine/store/core.h"
#include "engine/store/fetch.h"
#include "engine/store/padding.h"
#include "engine/store/write.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kErasuresOfWrite = 1000;
constexpr Duration kErasureStepTimeout = std::chrono::seconds(5);
// A process that has called Store::Erase has mostly purged by then.
constexpr Duration kTimeForOwnPurge = std::chrono::seconds(2);
constexpr Duration kPurgeLockTime = std::chrono::seconds(30);

std::vector<Stream> TablesOfKeys(std::vector<Stream> streams) {
  std::erase_if(streams, [](const Stream& one) { return !one.definition().holds_person_keys; });
  return streams;
}

std::uint64_t CountDeadRows(const View& view, const Stream& table) {
  return Raw(view.Find(table.id())->position) - TableImage::In(view, table).rows_in_memory().size();
}

bool HasKeyWithId(const ViewReader& state, const Stream& table, const std::string& person,
                  const std::string& id) {
  bool has_it = false;
  state.VisitRange(table, {}, {.from = person, .limit = 1},
                   [&](std::string_view /*index_key*/, std::string_view key, const void* row) {
                     has_it =
                         key == person && static_cast<const std::string*>(row)->starts_with(id);
                     return false;
                   });
  return has_it;
}

absl::Status Unfinished(const absl::Status& status) {
  return status.ok() || absl::IsInvalidArgument(status)
             ? status
             : absl::Status(status.code(),
                            "the erasure is not finished, so repeat it: " + MessageOf(status));
}

absl::Status CheckErasure(const StoreCore& core, const PersonKeys& keys,
                          std::optional<Duration> timeout) {
  RETURN_IF_ERROR(CheckTimeout(timeout));
  return core.declared().CheckHasRecords(keys);
}

}  // namespace

struct Erasures::Request {
  PersonKeys keys;
  std::vector<std::string> persons;
  WriteOptions options;
  Store::Callback<absl::Status> done;
  std::size_t removed = 0;
};

Erasures::Erasures(StoreCore& core) : core_(core), known_keys_(TablesOfKeys(core.streams())) {}

void Erasures::Erase(const PersonKeys& keys, std::vector<std::string> persons, Duration timeout,
                     Store::Callback<absl::Status> done) {
  const WriteOptions options{.fence = core_.callbacks().default_fence(), .timeout = timeout};
  RemoveSome(
      std::make_shared<Request>(Request{keys, std::move(persons), options, std::move(done)}));
}

// One write at a time lets the other writes of the store go in between.
void Erasures::RemoveSome(const std::shared_ptr<Request>& request) {
  if (request->removed == request->persons.size()) {
    return AwaitPurge(request);
  }
  Changes removals;
  while (removals.size() < kErasuresOfWrite && request->removed < request->persons.size()) {
    removals.push_back(request->keys.Erase(request->persons[request->removed++]));
  }
  const auto remove = [removals = std::move(removals)](ViewReader& state) {
    return state.Decide([&] { return removals; });
  };
  const auto go_on = [this, request](const absl::StatusOr<WriteResult>& written) {
    if (!written.ok()) {
      return request->done(Unfinished(written.status()));
    }
    core_.timers().Add(core_.timers().NewKey(Deadline::After({})),
                       [this, request] { RemoveSome(request); });
  };
  StartCommitWrite(core_, remove, request->options, go_on);
}

// Waiting for an earlier purge is a step too, and so has the timeout.
void Erasures::AwaitPurge(const std::shared_ptr<Request>& request) {
  const Duration timeout = *request->options.timeout;
  auto queued =
      QueuedCall::Start(core_.timers(), Deadline::After(timeout),
                        [request](const absl::Status& why) { request->done(Unfinished(why)); });
  {
    const MutexLock lock(mutex_);
    waiters_[request->keys.id()].push_back({timeout, request, std::move(queued)});
  }
  purger_.Post([this, table = request->keys] { PurgeForWaiters(table); });
}

// The purge has the shortest of the timeouts. If it fails, the others try for the rest of theirs.
void Erasures::PurgeForWaiters(const Stream& table) {
  std::vector<Waiter> waiters;
  {
    const MutexLock lock(mutex_);
    waiters.swap(waiters_[table.id()]);
  }
  std::erase_if(waiters, [](const Waiter& waiter) { return !waiter.queued->Take(); });
  if (waiters.empty()) {
    return;
  }
  SaveIfRemoved();
  std::ranges::stable_sort(waiters, {}, &Waiter::timeout);
  Duration tried = {};
  absl::Status purged = absl::UnknownError("no purge has run");
  for (const Waiter& waiter : waiters) {
    if (!purged.ok() && CheckTimeout(waiter.timeout - tried).ok()) {
      purged = Purge(core_, table, waiter.timeout - tried);
      tried = waiter.timeout;
    }
    waiter.request->done(Unfinished(purged));
  }
}

// Every process sees a removal, so they take turns, and the later ones find nothing to purge.
absl::Status Erasures::PurgeIfNobodyHas(const Stream& table) {
  KeyValue& rows = core_.runtime().engine().key_value();
  ASSIGN_OR_RETURN(bool is_due, HasRemovalToPurge(core_, table, kErasureStepTimeout));
  if (!is_due) {
    return absl::OkStatus();
  }
  const std::string lock = "purging/" + std::to_string(Raw(table.id()));
  const std::string owner = NewUuidV7(SystemClock().Now(), SystemRandom());
  ASSIGN_OR_RETURN(is_due, rows.TryLock(lock, owner, kPurgeLockTime, core_.NewDeadline()));
  if (!is_due) {
    return absl::AbortedError("another process purges the table");
  }
  const absl::Status purged = Purge(core_, table, core_.options().timeout);
  rows.Unlock(lock, owner, Deadline::After(kErasureStepTimeout)).IgnoreError();
  return purged;
}

void Erasures::PlanPurges(const View& view) {
  const MutexLock lock(mutex_);
  for (const Stream& table : known_keys_.tables()) {
    Progress& progress = progress_[table.id()];
    const std::uint64_t dead = CountDeadRows(view, table);
    if (progress.is_purging || GUARD("library.purges-keys", dead == progress.purged)) {
      continue;
    }
    progress.purge_at = progress.purge_at.value_or(Deadline::After(kTimeForOwnPurge));
    if (!progress.purge_at->HasPassed()) {
      continue;
    }
    progress.is_purging = true;
    purger_.Post([this, table, dead] {
      const bool is_done = PurgeIfNobodyHas(table).ok();
      const MutexLock done(mutex_);
      Progress& then = progress_[table.id()];
      // A restore has reset the progress if the flag is gone.
      then.purged = is_done && then.is_purging ? dead : then.purged;
      then.purge_at.reset();
      then.is_purging = false;
    });
  }
}

absl::Status Erasures::Repeat(const View& view, const Stream& table) {
  using Erased = std::map<std::string, std::string>;
  ASSIGN_OR_RETURN(const Erased erased, known_keys_.FindErased(core_.runtime().journal(), view,
                                                               table, core_.NewDeadline()));
  for (auto next = erased.begin(); next != erased.end();) {
    const auto first = next;
    std::ranges::advance(next, static_cast<std::ptrdiff_t>(kErasuresOfWrite), erased.end());
    // A person who has come back since has a key with another id.
    const auto remove = [&](ViewReader& state) {
      return state.Decide([&] {
        Changes removals;
        for (const auto& [person, id] : std::ranges::subrange(first, next)) {
          if (HasKeyWithId(state, table, person, id)) {
            removals.push_back({table, person, "", true});
          }
        }
        return removals;
      });
    };
    RETURN_IF_ERROR(CommitWrite(core_, remove, {.timeout = kErasureStepTimeout}).status());
  }
  if (!erased.empty()) {
    Log(Severity::kWarning, "erased persons again whom a restore had brought back",
        {{"stream", table.name()}, {"persons", erased.size()}});
  }
  return absl::OkStatus();
}

// A backup that continues the present history drops no state, so each incarnation counts.
absl::Status Erasures::RepeatLostErasures() {
  Runtime& runtime = core_.runtime();
  const std::pair now(runtime.main().Last()->origin, runtime.history_changes());
  if (repeated_in_ == now) {
    return absl::OkStatus();
  }
  if (GUARD_AGAINST("library.erases-again", known_keys_.remembers_any())) {
    ASSIGN_OR_RETURN(const Fetched latest,
                     FetchAndWait(core_, {runtime.main(), Deadline::After(kErasureStepTimeout)}));
    for (const Stream& table : known_keys_.tables()) {
      RETURN_IF_ERROR(Repeat(*latest.view, table));
    }
  }
  repeated_in_ = now;
  const MutexLock lock(mutex_);
  progress_.clear();
  return absl::OkStatus();
}

void Erasures::SaveIfRemoved() {
  const MutexLock saving(saving_);
  const ViewPtr view = core_.runtime().main().Last();
  const Snapshots* snapshots = core_.runtime().snapshots();
  if (snapshots == nullptr || !CheckHealthy(*view).ok()) {
    return;
  }
  const auto is_saved = [&](const Stream& table) {
    const MutexLock lock(mutex_);
    return progress_[table.id()].saved == CountDeadRows(*view, table);
  };
  if (GUARD("library.saves-erasures", std::ranges::all_of(known_keys_.tables(), is_saved))) {
    return;
  }
  const absl::Status saved = known_keys_.Save(*snapshots->directory(), *view);
  if (!std::exchange(is_saving_failing_, !saved.ok()) && !saved.ok()) {
    Log(Severity::kWarning, "the erasures could not be noted beside the snapshots",
        {{"why", saved.ToString()}});
  }
  const MutexLock lock(mutex_);
  for (const Stream& table : saved.ok() ? known_keys_.tables() : std::vector<Stream>()) {
    progress_[table.id()].saved = CountDeadRows(*view, table);
  }
}

void Erasures::Look() {
  if (known_keys_.tables().empty() || !CheckHealthy(*core_.runtime().main().Last()).ok() ||
      !RepeatLostErasures().ok()) {
    return;
  }
  SaveIfRemoved();
  if (const ViewPtr view = core_.runtime().main().Last(); CheckHealthy(*view).ok()) {
    PlanPurges(*view);
  }
}

void Erasures::Finish() {
  purger_.Finish();
  SaveIfRemoved();
}

absl::Status Store::Erase(const PersonKeys& keys, const std::string& person,
                          std::optional<Duration> timeout) {
  return Erase(keys, std::vector{person}, timeout);
}

absl::Status Store::Erase(const PersonKeys& keys, std::vector<std::string> persons,
                          std::optional<Duration> timeout) {
  return core_->watch().Run("Erase", [&]() -> absl::Status {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kAll));
    RETURN_IF_ERROR(CheckErasure(*core_, keys, timeout));
    const auto erased = std::make_shared<Awaited<bool>>();
    core_->erasures().Erase(keys, std::move(persons), timeout.value_or(core_->options().timeout),
                            [erased](const absl::Status& status) {
                              erased->Set(status.ok() ? absl::StatusOr<bool>(true) : status);
                            });
    return erased->Take().status();
  });
}

void Store::EraseAsync(const PersonKeys& keys, std::string person, std::optional<Duration> timeout,
                       Callback<absl::Status> done) {
  EraseAsync(keys, std::vector{std::move(person)}, timeout, std::move(done));
}

void Store::EraseAsync(const PersonKeys& keys, std::vector<std::string> persons,
                       std::optional<Duration> timeout, Callback<absl::Status> done) {
  absl::Status refusal = CheckCallAllowed(AllowedCalls::kReads);
  refusal.Update(CheckErasure(*core_, keys, timeout));
  const auto start = [&](Callback<absl::Status> end) {
    core_->erasures().Erase(keys, std::move(persons), timeout.value_or(core_->options().timeout),
                            std::move(end));
  };
  core_->callbacks().Run(core_->watch().Begin("Erase"), refusal, std::move(done), start);
}

}  // namespace engine::inline libhalo
