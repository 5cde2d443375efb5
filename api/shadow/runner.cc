#include "api/shadow/runner.h"

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::shadow {
namespace {

using engine::Deadline;
using engine::Log;
using engine::MessageOf;
using engine::MutexLock;
using engine::Severity;

constexpr engine::Duration kHeartbeatInterval = std::chrono::seconds(1);
constexpr engine::Duration kRetryInterval = std::chrono::milliseconds(250);

Deadline StoreDeadline() {
  return Deadline::After(std::chrono::seconds(5));
}

}  // namespace

Runner::Runner(const Config& config, ShadowStore& store, PolicySource& policy, JobCounts& counts)
    : config_(config),
      store_(store),
      policy_(policy),
      counts_(counts),
      clock_({std::bind_front(&ShadowStore::Now, &store),
              std::bind_front(&ShadowStore::LoadClockCheckpoint, &store),
              std::bind_front(&ShadowStore::SaveClockCheckpoint, &store)}) {
  clock_.Confirm(config.confirmed_time);
  PruneIfDue();
  threads_.emplace_back("prune", [this] {
    while (Pause(std::chrono::minutes(1))) {
      PruneIfDue();
    }
  });
  threads_.emplace_back("heartbeat", [this] { TendUntilDrained(); });
  for (std::size_t i = 0; i < config.workers; ++i) {
    threads_.emplace_back("replay", [this] {
      while (const std::optional<Task> task = NextTask()) {
        Run(*task);
        Release(task->id);
      }
    });
  }
}

Runner::~Runner() {
  Drain(Deadline::After({}));
  cancels_calls_ = true;
  threads_.clear();
  store_.HandOver(StoreDeadline()).IgnoreError();  // The missing heartbeats have the same effect.
  for (const Task& task : queue_) {
    Log(Severity::kInfo, "the job is left for the next worker", {{"job", task.id}});
  }
}

absl::StatusOr<Runner::Intake> Runner::Submit(const std::string& id, Plan plan, Deadline deadline) {
  const std::int64_t cap = NanoUsd(config_.budget_usd);
  ShadowJob job{id, plan.job.experiment, plan.Reservation()};
  if (!Hold(id)) {
    // An exhausted budget is reported before a full queue.
    ASSIGN_OR_RETURN(const ShadowTotals totals, store_.Totals(deadline));
    return totals.Admits(job.reserved, cap) ? Intake::kQueueFull : Intake::kOverBudget;
  }
  job.payload = config_.keys.Seal(id, engine::SystemClock().Now(), plan.job.Encode());
  const absl::StatusOr<bool> reserved = store_.Reserve(job, cap, deadline);
  if (!reserved.value_or(false)) {
    Release(id);
    RETURN_IF_ERROR(reserved.status());
    return Intake::kOverBudget;
  }
  Enqueue({id, std::move(plan)});
  return Intake::kQueued;
}

void Runner::Drain(Deadline deadline) {
  MutexLock lock(mutex_);
  is_draining_ = true;
  changed_.SignalAll();
  while (held_.size() > queue_.size() && changed_.WaitUntil(mutex_, deadline)) {
  }
}

bool Runner::HasRoom() const {
  return GUARD("shadow.queue", held_.size() < config_.queue + config_.workers);
}

bool Runner::Hold(const std::string& id) {
  MutexLock lock(mutex_);
  return HasRoom() && held_.insert(id).second;
}

void Runner::Release(const std::string& id) {
  MutexLock lock(mutex_);
  held_.erase(id);
  changed_.SignalAll();
}

void Runner::Enqueue(Task task) {
  MutexLock lock(mutex_);
  queue_.push_back(std::move(task));
  changed_.SignalAll();
}

bool Runner::Pause(engine::Duration time) {
  const Deadline end = Deadline::After(time);
  MutexLock lock(mutex_);
  while (!is_draining_ && changed_.WaitUntil(mutex_, end)) {
  }
  return !is_draining_;
}

std::optional<Runner::Task> Runner::NextTask() {
  MutexLock lock(mutex_);
  while (!is_draining_ && queue_.empty()) {
    changed_.Wait(mutex_);
  }
  if (is_draining_) {
    return std::nullopt;
  }
  Task task = std::move(queue_.front());
  queue_.pop_front();
  return task;
}

void Runner::Run(const Task& task) {
  absl::StatusOr<bool> started = store_.Start(task.id, StoreDeadline());
  if (!started.ok()) {
    ++counts_.errors;
    Log(Severity::kWarning, "the job waits for the store",
        {{"job", task.id}, {"error", MessageOf(started.status())}});
  }
  while (!started.ok() && Pause(kRetryInterval)) {
    started = store_.Start(task.id, StoreDeadline());
  }
  if (!started.value_or(false)) {
    Log(Severity::kInfo, "the job passes to another worker", {{"job", task.id}});
    return;
  }
  const Sides sides = Replay(task.plan, config_.upstream_headers, cancels_calls_);
  for (const Side* side : {&sides.control, &sides.candidate}) {
    if (!side->error.empty()) {
      ++counts_.errors;
      Log(Severity::kWarning, "a call failed",
          {{"job", task.id},
           {"side", side == &sides.control ? "control" : "candidate"},
           {"error", side->error}});
    }
  }
  auto pair = MakePair(task.id, engine::SystemClock().Now(), task.plan, sides);
  pair.row = config_.keys.Seal(pair.id, pair.time, std::move(pair.row));
  Settle(pair);
}

void Runner::Settle(const ShadowPair& pair) {
  const Deadline deadline = StoreDeadline();
  auto settled = store_.Settle(pair, deadline);
  while (!settled.ok() && deadline.Remaining() > 2 * kRetryInterval) {
    {
      MutexLock lock(mutex_);  // Pause would end the attempts during a shutdown.
      changed_.WaitUntil(mutex_, Deadline::After(kRetryInterval));
    }
    settled = store_.Settle(pair, deadline);
  }
  if (!settled.ok()) {
    ++counts_.errors;
    Log(Severity::kError, "the pair cannot be stored",
        {{"job", pair.id}, {"cost_usd", Usd(pair.cost)}, {"error", MessageOf(settled.status())}});
    // If this fails too, the job is charged later as an abandoned one.
    ChargeLost(pair.id, "its pair could not be stored").IgnoreError();
    return;
  }
  ++counts_.mirrored;
  if (*settled == ShadowStore::Settlement::kAlreadyCharged) {
    Log(Severity::kWarning, "the pair is stored; its job was already charged", {{"job", pair.id}});
  }
}

void Runner::TendUntilDrained() {
  bool was_ok = true;
  do {
    const absl::Status status = Tend();
    if (std::exchange(was_ok, status.ok()) && !status.ok()) {
      Log(Severity::kWarning, "the heartbeat failed", {{"error", MessageOf(status)}});
    }
  } while (Pause(kHeartbeatInterval));
}

absl::Status Runner::Tend() {
  std::vector<std::string> ids;
  {
    MutexLock lock(mutex_);
    ids.assign(held_.begin(), held_.end());
  }
  RETURN_IF_ERROR(store_.Heartbeat(ids, StoreDeadline()));
  // A backlog must not hold up the next heartbeat.
  const Deadline end = Deadline::After(kHeartbeatInterval);
  for (bool found = true; found && !end.HasPassed();) {
    ASSIGN_OR_RETURN(found, ChargeLost("", "its worker stopped"));
    if (!found) {
      ASSIGN_OR_RETURN(found, AdoptOne());
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Runner::AdoptOne() {
  const auto policy = policy_.Get();
  {
    MutexLock lock(mutex_);
    if (policy == nullptr || is_draining_ || !HasRoom()) {
      return false;
    }
  }
  ASSIGN_OR_RETURN(const auto job, store_.Adopt(StoreDeadline()));
  if (!job) {
    return false;
  }
  const absl::StatusOr<std::string> text = config_.keys.Open(job->payload);
  absl::StatusOr<Plan> plan =
      text.ok() ? PlanJob(*text, policy.get(), config_.prices)
                : absl::DataLossError("it is damaged, or the pair key has changed");
  if (!plan.ok()) {
    return ChargeLost(job->id, MessageOf(plan.status()));
  }
  if (!GUARD("shadow.adopt-dearer", plan->Reservation() <= job->reserved)) {
    return ChargeLost(job->id, "it may now cost more than it reserved");
  }
  ASSIGN_OR_RETURN(const ShadowTotals totals, store_.Totals(StoreDeadline()));
  if (!GUARD("shadow.adopt-lower-cap", totals.Admits(0, NanoUsd(config_.budget_usd)))) {
    return ChargeLost(job->id, "this worker's budget has no room for it");
  }
  {
    MutexLock lock(mutex_);
    if (!held_.insert(job->id).second) {
      return true;  // The job has come back while it was still in this queue.
    }
  }
  ++counts_.adopted;
  Log(Severity::kInfo, "the job is adopted", {{"job", job->id}, {"experiment", job->experiment}});
  Enqueue({job->id, *std::move(plan)});
  return true;
}

absl::StatusOr<bool> Runner::ChargeLost(const std::string& id, const std::string& reason) {
  ASSIGN_OR_RETURN(const auto job, store_.ChargeLost(id, StoreDeadline()));
  if (job) {
    ++counts_.lost;
    Log(Severity::kError,
        job->reserved > 0 ? "the job is lost and charged in full" : "the job is lost at no charge",
        {{"job", job->id},
         {"experiment", job->experiment},
         {"usd", Usd(job->reserved)},
         {"reason", reason}});
  }
  return job.has_value();
}

void Runner::PruneIfDue() {
  if (GUARD("shadow.retention", config_.retention == engine::Duration::zero())) {
    return;
  }
  const absl::StatusOr<engine::Timestamp> now = clock_.Now();
  if (absl::IsOutOfRange(now.status()) || !next_prune_.HasPassed()) {
    return;
  }
  next_prune_ = Deadline::After(std::chrono::hours(1));
  const absl::StatusOr<std::int64_t> removed =
      now.ok() ? store_.Prune({now->micros - config_.retention / std::chrono::microseconds(1)})
               : now.status();
  if (!removed.ok()) {
    ++counts_.errors;
    Log(Severity::kError, "pruning failed", {{"error", MessageOf(removed.status())}});
  } else if (*removed > 0) {
    Log(Severity::kInfo, "old pairs are pruned", {{"pairs", *removed}});
  }
}

}  // namespace api::shadow
