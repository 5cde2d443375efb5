// `halo jobs`.

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/program_store.h"
#include "api/cli/store/time_flag.h"
#include "api/common/json_path.h"
#include "engine/base/bytes.h"
#include "engine/base/json/text.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

struct JobFlags {
  StorageFlags store;
  std::string job;
  std::uint64_t position = 0;
  std::string stream;
  std::string to;
  bool is_confirmed = false;
};

JsonObject JsonOfJob(const engine::StoredJob& job) {
  JsonObject row{{"job", job.lease}, {"paused", job.is_paused}};
  if (job.is_led) {
    row["leader"] = job.leader.empty() ? "a process" : job.leader;
  }
  std::uint64_t lag = 0;
  JsonArray streams;
  for (const engine::JobPlace& place : job.places) {
    lag += Raw(place.end) - std::min(Raw(place.end), Raw(place.after.position()));
    streams.push_back(JsonObject{{"stream", place.stream.name},
                                 {"position", Raw(place.after.position())},
                                 {"head", Raw(place.end)}});
  }
  if (!streams.empty()) {
    row["lag"] = lag;
    row["parked"] = job.parked;
    row["streams"] = std::move(streams);
  }
  if (!job.last_error.ok()) {
    row["error"] = Printable(engine::MessageOf(job.last_error));
  }
  return row;
}

void PrintJobs(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "jobs"),
            {{"JOB", "job"},
             {"PAUSED", "paused"},
             {"LAG", "lag"},
             {"PARKED", "parked"},
             {"LEADER", "leader"},
             {"ERROR", "error"}},
            "no jobs", out);
}

absl::Status JobsList(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenProgramStore(flags.store));
  ASSIGN_OR_RETURN(const std::vector<engine::StoredJob> stored, engine::ListJobs(*store));
  JsonArray jobs;
  for (const engine::StoredJob& job : stored) {
    jobs.push_back(JsonOfJob(job));
  }
  return PrintResult(JsonValue(JsonObject{{"jobs", std::move(jobs)}}), format, out, PrintJobs);
}

void PrintJobPause(const JsonValue& result, std::ostream& out) {
  const std::string job = Cell(result, "job");
  if (FlagAt(result, "changed")) {
    out << (FlagAt(result, "paused") ? "paused " : "resumed ") << job << "\n";
  } else {
    out << job << (FlagAt(result, "paused") ? " was paused already\n" : " was not paused\n");
  }
}

template <bool kPauses>
absl::Status JobsSetPaused(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  ASSIGN_OR_RETURN(const engine::StoredJob job, engine::FindJob(*opened, flags.job));
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const bool is_changed, store.SetPaused(job, kPauses));
  return PrintResult(
      JsonValue(JsonObject{{"job", job.lease}, {"paused", kPauses}, {"changed", is_changed}}),
      format, out, PrintJobPause);
}

absl::StatusOr<engine::StoredJob> FindJobWithPlaces(engine::Engine& store,
                                                    const std::string& name) {
  ASSIGN_OR_RETURN(engine::StoredJob job, engine::FindJob(store, name));
  if (job.places.empty()) {
    return absl::FailedPreconditionError(
        "the job " + job.lease +
        " has no place in a stream; only a subscriber or an outbox has one");
  }
  return job;
}

absl::StatusOr<engine::JobPlace> ChooseJobPlace(const engine::StoredJob& job,
                                                const std::string& stream) {
  std::string names;
  for (const engine::JobPlace& place : job.places) {
    if (place.stream.name == stream || (stream.empty() && job.places.size() == 1)) {
      return place;
    }
    names += (names.empty() ? "" : " or ") + place.stream.name;
  }
  return absl::InvalidArgumentError("for the job " + job.lease + ", --stream must be " + names);
}

JsonObject JsonOfJobEvent(const engine::StoredJob& job, const engine::Record& event) {
  const auto stream_of = [](const engine::JobPlace& place) { return place.stream.id; };
  JsonObject row{{"stream", std::ranges::find(job.places, event.stream, stream_of)->stream.name},
                 {"position", Raw(event.position)},
                 {"at", engine::FormatTimestamp(event.at)}};
  if (!engine::IsUtf8(event.key)) {
    row["keyHex"] = engine::ToHex(event.key);
  } else if (!event.key.empty()) {
    row["key"] = event.key;
  }
  return row;
}

void PrintSkippedEvent(const JsonValue& result, std::ostream& out) {
  const std::string key = Cell(result, "key") + Cell(result, "keyHex");
  out << Cell(result, "job") << " has skipped event " << Cell(result, "position") << " of "
      << Cell(result, "stream") << ", written at " << Cell(result, "at")
      << (key.empty() ? "" : " for the key " + key)
      << (FlagAt(result, "paused") ? ", and stays paused\n" : "\n");
}

absl::Status JobsSkip(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  ASSIGN_OR_RETURN(const engine::StoredJob job, FindJobWithPlaces(*opened, flags.job));
  ASSIGN_OR_RETURN(const engine::JobPlace place, ChooseJobPlace(job, flags.stream));
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const engine::Record event,
                   store.SkipEvent(job, place, engine::Position{flags.position}));
  JsonObject result = JsonOfJobEvent(job, event);
  result["job"] = job.lease;
  result["paused"] = job.is_paused;
  return PrintResult(JsonValue(std::move(result)), format, out, PrintSkippedEvent);
}

void PrintParkedEvents(const JsonValue& result, std::ostream& out) {
  const auto& events = ListAt(result, "events");
  PrintList(events,
            {{"STREAM", "stream"}, {"POSITION", "position"}, {"WRITTEN", "at"}, {"KEY", "key"}},
            "no parked events", out);
  if (NumberAt(result, "parked") > static_cast<double>(events.size())) {
    out << Cell(result, "parked") << " events are parked in all\n";
  }
}

absl::Status JobsParked(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenProgramStore(flags.store));
  ASSIGN_OR_RETURN(const engine::StoredJob job, FindJobWithPlaces(*store, flags.job));
  ASSIGN_OR_RETURN(const std::vector<engine::Record> parked, engine::ListParked(*store, job));
  JsonArray events;
  for (const engine::Record& event : parked) {
    events.push_back(JsonOfJobEvent(job, event));
  }
  return PrintResult(
      JsonValue(
          JsonObject{{"job", job.lease}, {"parked", job.parked}, {"events", std::move(events)}}),
      format, out, PrintParkedEvents);
}

void PrintRetryOfParked(const JsonValue& result, std::ostream& out) {
  const double events = NumberAt(result, "parked");
  if (events == 0) {
    out << Cell(result, "job") << " has no parked events\n";
    return;
  }
  out << Cell(result, "job") << " will try " << Cell(result, "parked")
      << (events > 1 ? " parked events" : " parked event") << " again"
      << (FlagAt(result, "paused") ? ", once it is resumed\n" : "\n");
}

absl::Status JobsRetryParked(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  ASSIGN_OR_RETURN(const engine::StoredJob job, FindJobWithPlaces(*opened, flags.job));
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const std::uint64_t parked, store.RetryParked(job));
  return PrintResult(
      JsonValue(JsonObject{{"job", job.lease}, {"parked", parked}, {"paused", job.is_paused}}),
      format, out, PrintRetryOfParked);
}

JsonValue JsonOfReset(const engine::StoredJob& job, const engine::MergedCheckpoint& before,
                      const engine::MergedCheckpoint& after) {
  JsonArray streams;
  for (const engine::JobPlace& place : job.places) {
    const std::uint64_t from = Raw(before.Of(place.stream.id).position());
    const std::uint64_t to = Raw(after.Of(place.stream.id).position());
    streams.push_back(JsonObject{{"stream", place.stream.name},
                                 {"next", to + 1},
                                 {"repeats", from - std::min(from, to)},
                                 {"skips", to - std::min(from, to)}});
  }
  return JsonObject{{"job", job.lease}, {"streams", std::move(streams)}};
}

void PrintJobReset(const JsonValue& result, std::ostream& out) {
  for (const JsonValue& stream : ListAt(result, "streams")) {
    out << Cell(result, "job") << " goes on with event " << Cell(stream, "next") << " of "
        << Cell(stream, "stream");
    for (const char* verb : {"repeats", "skips"}) {
      if (const double events = NumberAt(stream, verb); events > 0) {
        out << ", and so " << verb << " " << Cell(stream, verb)
            << (events > 1 ? " events" : " event");
      }
    }
    out << "\n";
  }
}

absl::Status JobsReset(const JobFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const engine::Timestamp time, ReadTimeFlag("--to", flags.to));
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  ASSIGN_OR_RETURN(const engine::StoredJob job, FindJobWithPlaces(*opened, flags.job));
  ASSIGN_OR_RETURN(const engine::MergedCheckpoint after, engine::FindPlaceAt(*opened, job, time));
  if (!flags.is_confirmed) {
    engine::MergedCheckpoint present;
    for (const engine::JobPlace& place : job.places) {
      present.Set(place.stream.id, place.after);
    }
    std::cerr << "After this reset:\n";
    PrintJobReset(JsonOfReset(job, present, after), std::cerr);
    RETURN_IF_ERROR(AskToConfirm("Reset the job?"));
  }
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const engine::MergedCheckpoint before, store.ResetJob(job, after));
  return PrintResult(JsonOfReset(job, before, after), format, out, PrintJobReset);
}

}  // namespace

void AddJobCommands(Command& halo) {
  Command& jobs = halo.AddCommand("jobs", "list, pause or move a program's jobs",
                                  "halo jobs --database-url-file url");
  auto& flags = jobs.Bind(JobsList);
  AddStorageFlags(jobs, flags.store);
  const auto add = [&](CommandFunction<JobFlags> function, const std::string& word,
                       const char* summary, const char* arguments) -> Command& {
    Command& command =
        AddProgramCommand(jobs, flags, function, word, summary,
                          "halo jobs " + word + " --database-url-file url " + arguments);
    command.Add("JOB", &flags.job, "the job as the list shows it, or only its name",
                {.required = true});
    return command;
  };
  add(JobsSetPaused<true>, "pause", "stop a job in all processes, until it is resumed", "mail");
  add(JobsSetPaused<false>, "resume", "let a paused job go on", "mail");
  Command& skip =
      add(JobsSkip, "skip", "make a job give up its next event, or a parked one", "mail 42");
  skip.Add("POSITION", &flags.position, "that event; any other is refused", {.required = true});
  skip.Add("--stream", &flags.stream, "its stream, if the job follows several");
  add(JobsParked, "parked", "list the first 1,000 events that a job has parked", "mail");
  add(JobsRetryParked, "retry-parked", "let a job try its parked events again, in order", "mail");
  Command& reset = add(JobsReset, "reset", "let a job go on with the first event after a time",
                       "mail --to 2026-11-30T09:00:00Z");
  reset.Add("--to", &flags.to, "a time, a date (UTC) or an age (2h, 7d)",
            {.required = true, .value_name = "TIME"});
  reset.Add("-y,--yes", &flags.is_confirmed, "do not ask");
}

}  // namespace api::cli
