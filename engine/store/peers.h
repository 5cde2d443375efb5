// Each process says in its heartbeats which release and build it is, and which unique indexes and
// jobs it has. Peers answers questions about what the last heartbeat has heard of them
// (docs/internals/releases.md).

#pragma once

#include <optional>

#include "engine/heartbeat/roster.h"
#include "engine/tables/declarations.h"

namespace engine::inline libhalo {

// What a release has added ends after nobody has declared it for so long. Only tests change it.
inline std::atomic<Duration> absence_time = Duration(std::chrono::seconds(20));

// Returns the words that never change in a process. It may block on the disk.
std::vector<std::string> WordsOfProcess(const Declarations& declared, std::uint32_t release);
std::string WordOfUniqueIndex(const Stream& table, const std::string& index);
std::string WordOfJob(const std::string& name);

struct RunningProcess {
  std::string host;
  std::uint32_t release = 0;
};

// It leaves out the commands of `halo`. A process on the library of 0.7.0 says nothing, so it
// counts as release 0 of another build that declares everything. Immutable; never blocks.
class Peers {
 public:
  // Returns nothing unless a heartbeat has been acknowledged lately. It leaves out the processes of
  // retired releases, which have stopped although they still send heartbeats.
  static std::optional<Peers> Of(const Roster& roster, std::uint32_t oldest_release = 0);

  // The store's time at that heartbeat.
  Timestamp now() const { return heard_->pulse.now; }
  // Whether this process has listened for long enough to have heard every running one.
  bool has_heard_all() const { return heard_->steady_for >= heard_->patience; }
  // Returns the processes that were running at `time` or later. It knows only the last minute.
  std::vector<RunningProcess> RunningSince(Timestamp time) const;

  // Whether nobody has said the word for `absence_time`. The caller saw what the word stands for at
  // `noticed_at` on the boot clock, and whoever had added that gets time for a heartbeat.
  bool HasEnded(const std::string& word, Duration noticed_at) const;
  // Whether a running process of another build or release says the word.
  bool IsSaidByAnotherBuild(const std::string& word) const;

 private:
  Peers(std::shared_ptr<const Roster::Heard> heard, std::uint32_t oldest_release)
      : heard_(std::move(heard)), oldest_release_(oldest_release) {}

  std::vector<const Replica*> HeardAfter(Timestamp time) const;

  std::shared_ptr<const Roster::Heard> heard_;
  std::uint32_t oldest_release_;
};

}  // namespace engine::inline libhalo
