// Starts the jobs that follow streams from a stored checkpoint: SubscribeAsLeader and RunOutbox.

#include "engine/store/jobs/parallel_outbox.h"
#include "engine/store/jobs/subscriber.h"

namespace engine::inline libhalo {
namespace {

constexpr int kMaxParallelKeys = 1000;

absl::Status CheckFitsFunction(const JobOptions& options, const EventFunction& function) {
  if (options.parallel_keys < 1 || options.parallel_keys > kMaxParallelKeys) {
    return absl::InvalidArgumentError("parallel_keys must be 1 to 1000");
  }
  if (options.parallel_keys > 1 && !function.send_one) {
    return absl::InvalidArgumentError(
        "parallel_keys is only for an outbox whose function takes one event");
  }
  if (!options.metadata.all().empty() && (function.send || function.send_one)) {
    return absl::InvalidArgumentError(
        "an outbox takes no metadata; pass it to the writes that its function makes");
  }
  return absl::OkStatus();
}

absl::Status CheckParking(const StoreCore& core, const JobOptions& options,
                          const std::vector<Stream>& events) {
  if (options.park_after < 0 || options.parked.has_value() != (options.park_after > 0)) {
    return absl::InvalidArgumentError("to park events, set both `park_after` and `parked`");
  }
  if (options.parked && std::ranges::count(events, options.parked->id(), &Stream::id) > 0) {
    return absl::InvalidArgumentError("a job cannot follow the log in which it parks events");
  }
  return options.parked ? core.declared().CheckHasRecords(*options.parked) : absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Job>> StartSubscriber(const std::shared_ptr<StoreCore>& core,
                                                     const std::string& name,
                                                     std::vector<Stream> events,
                                                     const JobOptions& options,
                                                     EventFunction function) {
  ASSIGN_OR_RETURN(const auto stored, CheckpointOfJob(*core, name, std::move(events)));
  RETURN_IF_ERROR(RetriedWork::CheckOptions(*core, options));
  RETURN_IF_ERROR(CheckFitsFunction(options, function));
  RETURN_IF_ERROR(CheckParking(*core, options, stored.streams));
  // Two jobs with one checkpoint would each get only some of the events.
  std::vector<std::string> names = stored.Keys();
  names.push_back(stored.lease);
  ASSIGN_OR_RETURN(const JobList::Claim claim, core->jobs().ClaimNames(std::move(names)));
  ASSIGN_OR_RETURN(JobStart start, JobStart::Make(*core, stored, options));
  EventWork::Setup setup{*core, stored, std::move(start), options};
  return std::make_unique<LeasedJob>(
      core, claim, stored.lease,
      options.parallel_keys > 1 ? MakeParallelOutbox(std::move(setup), std::move(function.send_one))
                                : MakeSubscriber(std::move(setup), std::move(function)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              const Stream& events, React react,
                                                              const JobOptions& options) {
  return SubscribeAsLeader(name, std::vector{events}, std::move(react), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::SubscribeAsLeader(const std::string& name,
                                                              std::vector<Stream> events,
                                                              React react,
                                                              const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.react = std::move(react)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name, const Stream& events,
                                                      Send send, const JobOptions& options) {
  return RunOutbox(name, std::vector{events}, std::move(send), options);
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutbox(const std::string& name,
                                                      std::vector<Stream> events, Send send,
                                                      const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.send = std::move(send)});
}

absl::StatusOr<std::unique_ptr<Job>> Store::RunOutboxOfEvents(const std::string& name,
                                                              std::vector<Stream> events,
                                                              SendOne send,
                                                              const JobOptions& options) {
  return StartSubscriber(core_, name, std::move(events), options, {.send_one = std::move(send)});
}

}  // namespace engine::inline libhalo
