#include "api/cli/adapter/worker.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/adapter/connection.h"
#include "api/cli/adapter/kind_schemas.h"
#include "api/cli/adapter/run_log.h"
#include "api/cli/adapter/run_secrets.h"
#include "api/cli/adapter/subject.h"
#include "api/cli/adapter/subprocess.h"
#include "api/cli/core/grants.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/pause.h"
#include "api/common/json_path.h"
#include "api/dispatch/adapter_headers.h"
#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/resources/tenant_scope.h"
#include "projections/statuses/not_yet.h"

namespace api::cli::adapter {
namespace {

constexpr std::chrono::seconds kRepeatTime(60);
constexpr engine::Duration kLongestRepeatPause = std::chrono::seconds(2);
// A page of reports, and an event of the watch, nest `data` in further levels.
constexpr std::size_t kLevelsAroundData = 4;

// Returns the data to report. Turns `result` into a failure if its output cannot be data.
JsonValue DataOf(const Subject& subject, RunResult& result) {
  if (result.ok() && !engine::Trim(result.output, " \t\r\n").empty()) {
    JsonParse parsed = ParseJson(result.output, JsonNumbers::kExact);
    const std::string nested =
        std::string(kLevelsAroundData, '[') + result.output + std::string(kLevelsAroundData, ']');
    if (!parsed.ok() || !parsed.value->is_object()) {
      result.Fail("InvalidOutput",
                  "the command's output is not a JSON object" +
                      (parsed.ok() ? "" : " (" + Printable(parsed.error.message) + ")"));
    } else if (!ParseJson(nested, JsonNumbers::kExact).ok()) {
      result.Fail("InvalidOutput", "the command's output is nested too deeply");
    } else {
      return *std::move(parsed.value);
    }
  }
  return ValueAt(subject.report, "data");
}

JsonArray ConditionsOf(const Subject& subject, const RunResult& result) {
  JsonObject condition;
  condition["status"] = result.ok() ? "True" : "False";
  condition["reason"] = result.ok() ? "Succeeded" : result.reason;
  if (!result.ok()) {
    condition["message"] = result.message;
  }
  // A teardown that waits leaves the thing as it is, and a child's command may need to know that.
  const bool is_untouched = subject.is_deleting() && result.reason == projections::kNotYetReason;
  JsonArray conditions;
  for (const char* type : {"Available", "Applied", "Health"}) {
    condition["type"] = type;
    const bool stays_true =
        is_untouched && TextAt(ConditionIn(subject.report, type), "status") == "True";
    conditions.emplace_back(
        stays_true ? JsonObject{{"type", type}, {"status", "True"}, {"reason", "Succeeded"}}
                   : condition);
  }
  if (subject.is_deleting()) {
    condition["type"] = "Finalized";
    conditions.emplace_back(condition);
  }
  return conditions;
}

// The real thing may be newer than the restored resource, and a person must say which is right.
bool IsHeld(const Subject& subject, Job& job, AppliedGenerations& applied) {
  const bool is_news = std::exchange(job.lost_write, subject.lost_write) != subject.lost_write;
  if (subject.lost_write.empty()) {
    return false;
  }
  const bool is_listed = subject.lost_write != kLostWriteUnknown;
  if (is_listed) {
    job.generation = 0;  // The command runs after the decision, whatever the old report says.
    applied.Forget(job.id);
  }
  if (is_news) {
    engine::Log(engine::Severity::kWarning,
                is_listed ? "the resource is left alone until `halo recover` applies or dismisses "
                            "its lost write"
                          : "the resource is left alone until the server knows its lost writes, or "
                            "its restore is confirmed",
                {{"name", TextAt(subject.resource, "name")},
                 {"id", job.id},
                 {"lost_write", subject.lost_write}});
  }
  return true;
}

std::string TenantTextOf(const Subject& subject) {
  return projections::TenancyText(TenancyAt(subject.resource, "tenancy"));
}

// A report about a run in progress must not withdraw a success, on which other scripts may depend,
// or hide a failure of this generation.
bool MayReportProgress(const Subject& subject) {
  const JsonValue goal = subject.CurrentCondition(subject.goal());
  return (goal.is_null() || TextAt(goal, "reason") == projections::kNotYetReason) &&
         TextAt(ConditionIn(subject.report, subject.goal()), "status") != "True";
}

class Worker {
 public:
  Worker(const Settings& settings, engine::Term& term, const std::string& token, WorkQueue& queue,
         AppliedGenerations& applied)
      : settings_(settings),
        term_(term),
        token_(token),
        queue_(queue),
        applied_(applied),
        connection_(settings.server) {}

  absl::StatusOr<JobEnd> Handle(Job& job) {
    const Getter get = [this](const std::string& path) { return Send("GET", path); };
    const IdHandler relate = [this, &job](const std::string& id) {
      job.related_ids.insert(id);
      queue_.Relate(job.id, id);
    };
    relate(job.id);
    ASSIGN_OR_RETURN(Subject subject, ReadSubject(settings_, get, job.id));
    ConfirmPause(subject);
    if (GUARD_AGAINST("adapter.lost-write", IsHeld(subject, job, applied_))) {
      return JobEnd::kHeld;
    }
    const bool was_paused = std::exchange(job.is_paused, resources::IsPaused(subject.resource));
    if (job.is_paused) {
      if (!was_paused) {
        LogAbout(subject, engine::Severity::kInfo, "the resource is paused");
      }
      return subject.is_deleting() ? Wait(subject, resources::kPausedDeletionAdvice)
                                   : JobEnd::kHeld;
    }
    const auto higher =
        applied_.HigherThan(job.id, subject.generation(),
                            subject.HasSuccess() ? subject.reported_at() : engine::Timestamp());
    if (GUARD_AGAINST("adapter.generation-fell", higher.has_value())) {
      job.generation = 0;
      return RefuseOlderState(subject, higher.value_or(0));
    }
    if (GUARD_AGAINST("adapter.skips-done", subject.HasSuccess()) &&
        GUARD("adapter.restored", job.generation == subject.generation())) {
      job.resync = subject.is_deleting() ? engine::Deadline::After(settings_.resync)
                                         : job.resync.value_or(ResyncAfter(subject.report));
      if (subject.is_deleting()) {
        return JobEnd::kSkipped;
      }
      RETURN_IF_ERROR(AddRelatives(get, relate, subject));
      if (subject.HasNewData()) {
        job.resync = job.resync->EarlierOf(job.next_echo);
      }
      if (!job.resync->HasPassed()) {
        return JobEnd::kSkipped;
      }
    }
    job.generation = 0;
    if (GUARD_AGAINST("adapter.namesake-first", !job.namesake.empty())) {
      return Wait(subject, "the earlier resource of this name, " + job.namesake + ", goes first");
    }
    if (GUARD_AGAINST("adapter.children-first", subject.has_children) &&
        !settings_.ignores_children) {
      return Wait(subject, "its children are deleted first");
    }
    if (subject.relatives.empty()) {
      RETURN_IF_ERROR(AddRelatives(get, relate, subject));
    }
    job.related_ids = subject.Ids();
    const std::size_t hash = subject.HashOfOtherReports();
    if (std::exchange(job.hash_of_other_reports, hash) == hash && job.is_early) {
      return JobEnd::kUnchanged;
    }
    RETURN_IF_ERROR(schemas_.FillDefaults(std::bind_front(&Worker::GetKind, this), subject));
    return Run(subject, job);
  }

 private:
  // No command runs for the resource now, because one worker has it at a time. A paused resource
  // is looked at again and again, which repeats a confirmation that has failed.
  void ConfirmPause(const Subject& subject) {
    if (resources::IsPaused(subject.resource) && HasLease()) {
      connection_.Send(
          "PUT", absl::StrFormat("/api/hyperfleet/v1/resources/%s/pause/confirmation?generation=%d",
                                 subject.id, subject.generation()));
    }
  }

  absl::StatusOr<JobEnd> Run(const Subject& subject, Job& job) {
    Invocation invocation = InvocationFor(subject);
    invocation.secrets =
        SecretsOfRun(invocation.input, std::bind_front(&KindSchemas::Find, &schemas_));
    RETURN_IF_ERROR(CheckMayRun(subject));
    LogAbout(subject, engine::Severity::kInfo, "the command starts");
    applied_.Note(job.id, subject.generation(), subject.reported_at());
    RunResult result;
    const RunCounts::Run counted(*settings_.counts, subject.action(), result.reason);
    result = RunWithLog(subject, std::move(invocation));
    RETURN_IF_ERROR(CheckMayRun(subject));
    RETURN_IF_ERROR(Report(subject, result));
    job.generation = subject.generation();
    job.resync = engine::Deadline::After(settings_.resync);
    if (!result.ok()) {
      return result.reason == kTimedOutReason ? JobEnd::kTimedOut : JobEnd::kFailed;
    }
    CountEcho(subject, DataOf(subject, result), job);
    return JobEnd::kSucceeded;
  }

  // Two adapters that answer each other's new data with new data would never rest. So the pause
  // before such an answer doubles, until the resync comes first.
  void CountEcho(const Subject& subject, const JsonValue& data, Job& job) const {
    if (subject.CurrentCondition(subject.goal()).is_null() || !subject.MayBeInLoop() ||
        JsonEquals(MapAt(data, ""), MapAt(subject.report, "data"))) {
      job.echoes = 0;
    } else if (subject.HasNewData()) {
      ++job.echoes;
    }
    job.next_echo = engine::Deadline::After(
        job.echoes == 0 ? engine::Duration()
                        : engine::NthPause(job.echoes, settings_.backoff, settings_.resync));
  }

  // The log's thread may use the connection, because this one does not until the log has ended.
  RunResult RunWithLog(const Subject& subject, Invocation invocation) {
    const std::string start = engine::FormatTimestamp(engine::SystemClock().Now());
    RunLog log(
        invocation.secrets,
        [&](const char* stream, const std::string& line) {
          engine::Log(engine::Severity::kInfo, "the command wrote",
                      {{"action", subject.action()},
                       {"name", TextAt(subject.resource, "name")},
                       {"tenant", TenantTextOf(subject)},
                       {"id", subject.id},
                       {"stream", stream},
                       {"line", line}});
        },
        [&] {
          RunResult running{projections::kNotYetReason,
                            "not yet: the command has been running since " + start};
          if (MayReportProgress(subject) && CheckMayRun(subject).ok()) {
            SendReport(subject, running);
          }
        });
    invocation.on_output = std::bind_front(&RunLog::AddOutput, &log);
    invocation.on_errors = std::bind_front(&RunLog::AddErrors, &log);
    return RunCommand(std::move(invocation));
  }

  // Reports once why the command does not run yet. The result of an earlier run says more.
  absl::StatusOr<JobEnd> Wait(const Subject& subject, const std::string& why) {
    RunResult result{projections::kNotYetReason, "not yet: " + why};
    const JsonValue stored = subject.CurrentCondition(subject.goal());
    if (stored.is_null() || (TextAt(stored, "reason") == projections::kNotYetReason &&
                             TextAt(stored, "message") != result.message)) {
      RETURN_IF_ERROR(Report(subject, result));
    }
    return JobEnd::kHeld;
  }

  // The failure replaces the restored report, which would call the resource reconciled.
  absl::StatusOr<JobEnd> RefuseOlderState(const Subject& subject, std::int64_t applied) {
    if (TextAt(subject.CurrentCondition(subject.goal()), "reason") != kGenerationFellReason) {
      RunResult result{
          kGenerationFellReason,
          absl::StrFormat("the store went back to generation %d after generation %d was applied; "
                          "correct the resource, or restart the runners to apply it as it is",
                          subject.generation(), applied)};
      RETURN_IF_ERROR(Report(subject, result));
    }
    return JobEnd::kHeld;
  }

  bool HasLease() const { return term_.valid() && queue_.IsOpen(); }

  absl::Status CheckMayRun(const Subject& subject) const {
    if (GUARD_AGAINST("adapter.stops-delete", subject.is_deleting()) &&
        queue_.IsActiveAfter(subject.id, subject.generation())) {
      return absl::CancelledError("the resource was restored during its deletion");
    }
    if (queue_.IsStopped()) {
      return absl::CancelledError("the runner is stopping");
    }
    return HasLease() ? absl::OkStatus() : absl::CancelledError("the term has ended");
  }

  void LogAbout(const Subject& subject, engine::Severity severity, const std::string& text) const {
    engine::Log(severity, text,
                {{"action", subject.action()},
                 {"name", TextAt(subject.resource, "name")},
                 {"owner", TextAt(subject.resource, "owner_references.id")},
                 {"tenant", TenantTextOf(subject)},
                 {"id", subject.id},
                 {"generation", subject.generation()},
                 {"fence", token_}});
  }

  // Repeats the request through a short outage, so that a command's result is not lost.
  Answer Send(const char* method, const std::string& path, const JsonValue& body = nullptr,
              const std::string& fence = "") {
    const auto deadline = engine::Deadline::After(kRepeatTime);
    for (engine::Duration pause{};;) {
      Answer answer = connection_.Send(method, path, body, deadline, fence);
      if (answer.is_fenced) {
        queue_.Close();
      }
      pause = engine::NextPause(pause, resources::kFirstPause, kLongestRepeatPause);
      if (!answer.is_temporary || term_.WaitUntilEnded(engine::Deadline::After(pause)) ||
          deadline.HasPassed() || queue_.IsStopped()) {
        return answer;
      }
    }
  }

  // An open server shows its resources to any caller, but not its kinds, so a 401 can be final.
  Answer GetKind(const std::string& path) {
    Answer answer = connection_.Send("GET", path);
    answer.is_temporary = answer.is_temporary && (answer.status != 401 || answer.has_retry_after);
    return answer.is_temporary ? Send("GET", path) : answer;
  }

  // The report's age counts, so that restarts neither repeat nor postpone a resync.
  engine::Deadline ResyncAfter(const JsonValue& report) const {
    const engine::Timestamp now = engine::SystemClock().Now();
    const auto then = engine::ParseTimestamp(TextAt(report, "last_report_time")).value_or(now);
    const std::chrono::microseconds age(std::clamp<std::int64_t>(
        now.micros - then.micros, 0, settings_.resync / std::chrono::microseconds(1)));
    return engine::Deadline::After(settings_.resync - age);
  }

  Invocation InvocationFor(const Subject& subject) const {
    return {.argv = settings_.command,
            .input = subject.Input(),
            .action = subject.action(),
            .fence = token_,
            .timeout = settings_.timeout,
            .grace = settings_.lease_times.grace,
            .grace_without_lease = settings_.lease_times.grace_without_lease,
            .may_continue = [this, &subject] { return CheckMayRun(subject).ok(); },
            .has_lease = [this] { return HasLease(); }};
  }

  // Turns `result` into a failure if the server refuses its output.
  absl::Status Report(const Subject& subject, RunResult& result) {
    Answer answer = SendReport(subject, result);
    if (result.ok() && (answer.status == 400 || answer.status == 413)) {
      result.Fail("InvalidOutput", "the command's output was refused (" + answer.error + ")");
      answer = SendReport(subject, result);
    }
    if (!answer.ok()) {
      return absl::UnavailableError("the report failed: " + answer.error);
    }
    const bool has_failed = !result.ok() && result.reason != projections::kNotYetReason;
    LogAbout(subject, has_failed ? engine::Severity::kWarning : engine::Severity::kInfo,
             result.ok() ? "the command succeeded" : result.message);
    return absl::OkStatus();
  }

  Answer SendReport(const Subject& subject, RunResult& result) {
    JsonObject body;
    body["adapter"] = settings_.adapter;
    body["observed_generation"] = subject.generation();
    body["data"] = DataOf(subject, result);
    body["conditions"] = ConditionsOf(subject, result);
    if (const std::string digest = subject.DigestOfOtherData(); !digest.empty()) {
      body["metadata"].emplace_object()["job_name"] = digest;
    }
    return Send("PUT", subject.path + "/statuses", body, settings_.lease + ":" + token_);
  }

  const Settings& settings_;
  engine::Term& term_;
  const std::string& token_;
  WorkQueue& queue_;
  AppliedGenerations& applied_;
  Connection connection_;
  KindSchemas schemas_;
};

}  // namespace

void Work(const Settings& settings, engine::Term& term, const std::string& token, WorkQueue& queue,
          AppliedGenerations& applied) {
  Worker worker(settings, term, token, queue, applied);
  while (std::optional<Job> job = queue.Take()) {
    const absl::StatusOr<JobEnd> end = worker.Handle(*job);
    // A 404 may come from a balancer, so only the watch removes a resource from the queue.
    if (!end.ok() && !absl::IsNotFound(end.status())) {
      engine::Log(engine::Severity::kWarning, engine::MessageOf(end.status()), {{"id", job->id}});
    }
    queue.Finish(*job, end.value_or(JobEnd::kFailed));
  }
}

}  // namespace api::cli::adapter
