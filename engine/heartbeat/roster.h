// Roster: which replica runs where, holds which leases and declares what, as told in heartbeats.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "engine/backend/presence.h"
#include "engine/base/mutex.h"

namespace engine::inline libhalo {

class Term;

// Thread-safe; never blocks.
class Roster {
 public:
  struct Member {
    Replica replica;
    bool is_self = false;
    bool is_live = false;
    // Empty if the replica has not told it. Its leases are unknown then.
    std::string host = {};
    // Empty if it is not live, because another replica may have them by now.
    std::vector<std::string> leases = {};
  };
  struct Heard {
    Pulse pulse;
    std::string self;  // This replica's name.
    Duration at = {};  // When the pulse arrived, on the boot clock.
    // A replica that was silent for longer is not live.
    Duration patience = {};
    // For so long, this replica's heartbeats have been acknowledged without a gap, by one
    // incarnation and without a jump of its clock. Only in that time does another's silence count.
    Duration steady_for = {};

    std::vector<Member> Members() const;
  };

  // Heartbeats name no host and no leases until this is called.
  void SetHost(std::string host);
  // Heartbeats name the term's lease for as long as the term is valid.
  void AddTerm(const std::shared_ptr<const Term>& term);
  // Heartbeats have the word among their declarations for as long as the result lives.
  using Announcement = std::shared_ptr<const std::string>;
  [[nodiscard]] Announcement Announce(std::string word);
  // Fills in the host and the leases, and adds the announced words.
  void Describe(Replica& self) const;

  // It fills in `steady_for`.
  void SetHeard(Heard heard);
  // Null before the first acknowledged heartbeat.
  std::shared_ptr<const Heard> heard() const;

 private:
  mutable Mutex mutex_;
  std::string host_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<const Term>> terms_ ABSL_GUARDED_BY(mutex_);
  std::vector<Announcement::weak_type> words_ ABSL_GUARDED_BY(mutex_);
  std::shared_ptr<const Heard> heard_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace engine::inline libhalo
