#include "api/cli/adapter/runner.h"

#include <algorithm>
#include <atomic>
#include <csignal>

#include <unistd.h>

#include "api/cli/adapter/patient_leases.h"
#include "api/cli/adapter/remote_leases.h"
#include "api/cli/adapter/subject.h"
#include "api/cli/adapter/subprocess.h"
#include "api/cli/adapter/worker.h"
#include "api/cli/resources/follow.h"
#include "api/cli/resources/pause.h"
#include "api/common/json_path.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api::cli::adapter {
namespace {

using resources::Sighting;

JsonValue ConditionOfAdapter(const std::string& adapter, const JsonValue& resource) {
  return ConditionIn(ValueAt(resource, "status"), projections::AdapterConditionType(adapter));
}

// A runner that stands by learns from the reports what the others have applied.
void NoteApplied(const std::string& adapter, const JsonValue& resource,
                 AppliedGenerations& applied) {
  const std::string id = TextAt(resource, "id");
  const JsonValue condition = ConditionOfAdapter(adapter, resource);
  if (const auto time = engine::ParseTimestamp(TextAt(condition, "last_updated_time"))) {
    applied.Note(id, static_cast<std::int64_t>(NumberAt(condition, "observed_generation")), *time);
  }
}

Reported ReportedBy(const std::string& adapter, const JsonValue& resource) {
  const JsonValue condition = ConditionOfAdapter(adapter, resource);
  if (ValueAt(condition, "observed_generation") != ValueAt(resource, "generation")) {
    return Reported::kNothing;
  }
  if (TextAt(condition, "status") == "True") {
    return Reported::kSuccess;
  }
  return TextAt(condition, "reason") == kTimedOutReason ? Reported::kTimeout : Reported::kFailure;
}

// An owner whose name the token may not read stands there with its id.
std::string PathOfNames(const JsonValue& resource) {
  const JsonValue& owner = ValueAt(resource, "owner_references");
  return (owner.is_null() ? "" : PathOfNames(owner)) + "/" +
         TextOr(resource, "name", TextAt(resource, "id"));
}

void Enqueue(const std::string& adapter, const std::vector<Sighting>& sightings, bool is_whole_list,
             WorkQueue& queue, AppliedGenerations& applied) {
  std::set<std::string> gone = is_whole_list ? queue.Ids() : std::set<std::string>();
  std::vector<Observation> present;
  for (const auto& [type, resource] : sightings) {
    const std::string id = TextAt(resource, "id");
    NoteApplied(adapter, resource, applied);
    if (type == Sighting::Type::kRemoved) {
      gone.insert(id);
      continue;
    }
    gone.erase(id);
    const std::string tenant = CanonicalJson(ValueAt(resource, "tenancy"));
    present.push_back({.id = id,
                       .generation = static_cast<std::int64_t>(NumberAt(resource, "generation")),
                       .reported = ReportedBy(adapter, resource),
                       .is_deleting = resources::IsDeleting(resource),
                       .tenant = tenant,
                       .name = tenant + PathOfNames(resource),
                       .is_paused = resources::IsPaused(resource)});
  }
  std::ranges::stable_partition(present, &Observation::is_deleting);
  for (const Observation& seen : present) {
    queue.Observe(seen);
  }
  for (const std::string& id : gone) {
    queue.Remove(id);
    applied.NoteRemoval(id);
  }
}

// Returns the kinds of the owners and the targets.
std::set<std::string> KindsRelatedTo(const resources::Kind& kind,
                                     const resources::ResourceClient& client) {
  std::set<std::string> related;
  for (const resources::Kind* child = &kind;
       child != nullptr && !child->is_root() && related.insert(child->parent_kind).second;) {
    child = client.FindKind(child->parent_kind).value_or(nullptr);
  }
  for (const projections::ReferenceDescriptor& reference : kind.references) {
    related.insert(reference.target_kind);
  }
  return related;
}

void Lead(const Settings& settings, engine::Term& term, const std::string& token, WorkQueue& queue,
          AppliedGenerations& applied) {
  queue.Open();
  const engine::Term::Signal closer = term.OnEnd([&queue] { queue.Close(); });
  std::vector<engine::Thread> workers(settings.parallel);
  for (engine::Thread& worker : workers) {
    worker = engine::Thread("worker", [&] { Work(settings, term, token, queue, applied); });
  }
}

class Runner {
 public:
  explicit Runner(const Settings& settings)
      : settings_(settings),
        queue_(settings.parallel, settings.backoff),
        leases_(settings.server, [this](const std::string& why) { GiveUp(why); }),
        patient_leases_(leases_, settings.lease_times) {}

  // Keeps the queue current, and campaigns once it has the first list.
  void Watch(resources::ResourceClient& client) {
    resources::FollowRequest request;
    request.kind = &settings_.kind;
    request.query.is_brief = true;
    request.related_kinds = KindsRelatedTo(settings_.kind, client);
    request.on_report = [this](std::string_view id, std::string_view adapter) {
      queue_.ObserveReport(std::string(id), adapter == settings_.adapter);
    };
    for (engine::Duration pause = resources::kFirstPause; !has_failed_;) {
      const absl::Status ended =
          resources::Follow(client, request, [this](const std::vector<Sighting>& sightings) {
            Enqueue(settings_.adapter, sightings, !is_watching_, queue_, applied_);
            is_watching_ = true;
            Campaign();
            return true;
          });
      if (is_watching_) {
        leads_blind_until_ = engine::SystemClock().SinceBoot() + settings_.lease_times.patience;
      }
      is_watching_ = false;
      engine::Log(engine::Severity::kWarning, "could not watch",
                  {{"why", engine::MessageOf(ended)}});
      // Only the whole answer tells a revoked token from a store that is away.
      if (absl::IsPermissionDenied(ended)) {
        const Answer answer =
            Connection(settings_.server).Send("GET", "/api/hyperfleet/v1/" + settings_.kind.plural);
        if ((answer.status == 401 || answer.status == 403) && !answer.is_temporary) {
          GiveUp(answer.error);
        }
      }
      resources::BackOff(pause, engine::Deadline::Infinite());
    }
  }

  // A runner that stands by is ready too, or else a rolling update would wait for ever.
  RunnerState State() const {
    RunnerState state{.why_not_ready = "", .is_leading = queue_.IsOpen()};
    if (queue_.IsStopped()) {
      state.why_not_ready = "the runner is stopping";
    } else if (!is_watching_ || !leases_.is_answered()) {
      state.why_not_ready = "the server is away, or refuses the runner";
    }
    return state;
  }

  // Ends the commands while the lease is still renewed, releases it and exits.
  [[noreturn]] void Exit() {
    queue_.Stop();
    {
      const engine::MutexLock waits_for_commands(leading_);
    }
    const engine::MutexLock lock(mutex_);
    elector_.reset();
    _exit(has_failed_ ? 1 : 0);
  }

 private:
  // An outage of the database can end the watch too, and that alone must not end the commands.
  bool MayLead() const {
    return is_watching_ ||
           (queue_.IsOpen() && engine::SystemClock().SinceBoot() < leads_blind_until_.load());
  }

  void Campaign() {
    const engine::MutexLock lock(mutex_);
    if (!elector_) {
      elector_.emplace(patient_leases_,
                       engine::Elector::Options{.lease = settings_.lease,
                                                .ttl = settings_.lease_times.elector_ttl,
                                                .may_lead = [this] { return MayLead(); }},
                       [this](engine::Term& term) {
                         const engine::MutexLock leading(leading_);
                         Lead(settings_, term, leases_.token(), queue_, applied_);
                       });
    }
  }

  void GiveUp(const std::string& why) {
    if (!has_failed_.exchange(true)) {
      engine::Log(engine::Severity::kError, "giving up", {{"why", why}});
      kill(getpid(), SIGTERM);
    }
  }

  const Settings& settings_;
  WorkQueue queue_;
  AppliedGenerations applied_;
  RemoteLeases leases_;
  PatientLeases patient_leases_;
  std::atomic<bool> is_watching_ = false;
  std::atomic<engine::Duration> leads_blind_until_ = engine::Duration();  // Counted from the boot.
  std::atomic<bool> has_failed_ = false;
  engine::Mutex leading_;  // It is locked while the workers of a term exist.
  engine::Mutex mutex_;
  std::optional<engine::Elector> elector_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void RunUntilStopped(const Settings& settings, resources::ResourceClient& client,
                     Monitor& monitor) {
  sigset_t stops;
  sigemptyset(&stops);
  sigaddset(&stops, SIGTERM);
  sigaddset(&stops, SIGINT);
  // Under `nohup` the signal is ignored, and blocking it would undo that.
  struct sigaction hangup = {};
  if (sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) {
    sigaddset(&stops, SIGHUP);
  }
  pthread_sigmask(SIG_BLOCK, &stops, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  engine::SetLogLevel(engine::Severity::kInfo);
  Runner runner(settings);
  monitor.Follow([&runner] { return runner.State(); });
  const engine::Thread watcher("watcher", [&] { runner.Watch(client); });
  int number = 0;
  sigwait(&stops, &number);
  // Another Ctrl-C ends the process at once. Supervisors such as `timeout` send SIGTERM twice,
  // and a closed terminal sends SIGHUP twice.
  sigdelset(&stops, SIGTERM);
  sigdelset(&stops, SIGHUP);
  pthread_sigmask(SIG_UNBLOCK, &stops, nullptr);
  runner.Exit();
}

}  // namespace api::cli::adapter
