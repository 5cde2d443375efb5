// A job is work that one process at a time does, under a lease. Store (engine/store.h) starts jobs,
// and docs/library/jobs.md is their manual.

#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "engine/checkpoint.h"
#include "engine/table.h"
#include "engine/term.h"

namespace engine::inline libhalo {

// Thread-safe. It keeps its store open. Destruction ends the term, waits for the work, and releases
// the lease.
class Job {
 public:
  virtual ~Job() = default;
  virtual bool is_leading() const = 0;
  // Returns how the last attempt in this process ended. Failures are logged too.
  virtual absl::Status status() const = 0;
};

struct JobOptions {
  // A job without a checkpoint skips the events that exist, instead of beginning with the first
  // that was not imported. Starting it then blocks, and fails as Write does.
  bool starts_at_end = false;
  // After a failure a job pauses for about half a second, and twice as long after each further one,
  // up to this time. It must be 1 ms to 1 day.
  Duration longest_pause = std::chrono::seconds(30);
  // After so many failures of one event in one process, the job parks it and goes on. By default it
  // never does. The later events of its key are parked behind it, until Store::RetryParked. The job
  // appends a ParkedEvent to `parked` for each.
  int park_after = 0;
  std::optional<EventLog> parked = {};
  // A job without a checkpoint takes that of the job with this name, which then waits. It takes its
  // place back once no process has run this one for 20 seconds.
  std::string former_name = {};
  // An outbox whose function takes one event sends the events of so many keys at once, 1 to 1,000.
  // Each key's stay in order, and so do those without a key. The function must be thread-safe then.
  int parallel_keys = 1;
  // It is stored with the changes of SubscribeAsLeader and RunWhenDue, as WriteOptions::metadata
  // is. These names replace those of the event, whose others follow as far as they fit. The name
  // `cause` has the event, or a timer's lease, such as `expire/by-expiry`. Without this option, a
  // timer's changes have no metadata, and nor has the reaction to an event without any.
  Metadata metadata = {};
};

struct ParkedEvent {
  // Parse reads the payload of a record in JobOptions::parked. It fails with kInvalidArgument.
  static absl::StatusOr<ParkedEvent> Parse(std::string_view payload);
  std::string ToString() const;
  Position position() const { return Next(before.position()); }  // Pass it to SkipEvent.

  std::string job;
  std::string stream;
  Checkpoint before;  // A subscription from here begins with the event.
  // The code, such as UNAVAILABLE. The text could name a person, so only the log has it. It is
  // BEHIND for an event that follows a parked one of its key.
  std::string error;
};

// A job's function can return this instead of `failure`, to choose the pause before its next
// attempt. That lasts at least as long as after a first failure, and at most a day.
absl::Status RetryAfter(Duration pause, absl::Status failure);

// The function of an outbox takes a page if it can, as one whose parameter is `const auto&` does.
template <class Function>
concept SendsOneEvent = !std::invocable<Function&, const std::vector<Record>&, Term&> &&
                        std::invocable<Function&, const Record&, Term&>;

}  // namespace engine::inline libhalo
