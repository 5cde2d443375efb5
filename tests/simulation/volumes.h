// The resources with a `deletion_delay` in one history. All times are true times.

#pragma once

#include <set>

#include "tests/simulation/database.h"
#include "tests/simulation/story.h"

namespace simulation {

struct VolumeKind {
  const char* kind;
  const char* plural;
  std::chrono::seconds delay;
};

// The first delay ends while days pass, and the second in the middle of other disasters.
inline constexpr std::array kVolumeKinds = {
    VolumeKind{"Volume", "volumes", std::chrono::days(10)},
    VolumeKind{"Ramdisk", "ramdisks", std::chrono::seconds(1)}};

struct Volume {
  std::string name;
  engine::Duration delay = {};
  std::optional<engine::Duration> requested = {};  // It is empty unless a deletion waits.
  engine::Tx changed = {};  // This transaction created it, or scheduled or cancelled its deletion.
  engine::Duration changed_at = {};
};

struct IncarnationStart {
  engine::Duration at = {};
  std::map<std::string, Volume> before = {};  // The previous incarnation ended with these.
};

class Volumes {
 public:
  // Tells the story what the node changes, and fails it if a deletion comes too early. `starts` has
  // the beginnings of all incarnations so far.
  void Take(const Node& node, std::span<const IncarnationStart> starts, Story& story);

  // The keys are the ids.
  const std::map<std::string, Volume>& all() const { return all_; }
  bool HasWaiting() const;

 private:
  // Returns what has changed, or an empty text.
  std::string TakeState(const engine::Record& row);
  void TakeRecovery(const engine::Record& row);
  void CheckDeletion(const std::string& id, std::span<const IncarnationStart> starts,
                     Story& story) const;

  std::map<std::string, Volume> all_;
  std::set<std::string> unsettled_;  // These are the keys of open losses and of lost writes.
  engine::Duration settled_ = {};
};

}  // namespace simulation
