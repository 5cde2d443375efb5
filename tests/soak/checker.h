// Checker decides, while a history grows, whether each object's operations are linearizable.
//
// It keeps every state that the answers so far allow, so its memory depends on the open operations
// and not on the length of the history. Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include <absl/status/status.h>

#include "engine/base/clock.h"
#include "engine/base/mutex.h"

namespace soak {

// Every object starts with the empty state.
using State = std::vector<std::int64_t>;

struct Operation {
  std::string object;
  std::string text;
  bool writes = false;
  // Changes the state as one correct server would, and returns that server's answer.
  std::function<std::string(State&)> rule;
};

enum class Outcome {
  kAnswered,
  kNone,     // It had no effect and never will.
  kUnknown,  // It may take effect once, until Expire.
  // It changed nothing, and its answer may rest on a write that a failover can still lose. The
  // answer must be possible, but does not bind later ones.
  kTentative,
};

struct Result {
  Outcome outcome = Outcome::kNone;
  std::string answer = {};
};

class Checker {
 public:
  // Each open write multiplies the possible states.
  static constexpr int kMaxOpenWrites = 4;

  struct Ticket {
    std::string object;
    std::int64_t id = 0;
  };
  using Backup = std::map<std::string, std::set<State>>;

  // Call it before the request is sent. Returns nothing if the object has too many open writes.
  std::optional<Ticket> Begin(Operation operation);
  // Call it after the answer has arrived. Fails with the object's recent history if no order of
  // the operations explains the answer.
  absl::Status End(const Ticket& ticket, const Result& result);

  // Unknown writes that ended before this boot time can no longer take effect.
  void Expire(engine::Duration ended_before);
  bool HasOpenOperations() const;

  // REQUIRES: no operation is open.
  Backup Save() const;
  // The store goes back to the backup. `rule` gives the states that may follow for an object, from
  // its state in the backup and the one that is lost.
  using LossRule = std::function<std::set<State>(const std::string& object, const State& saved,
                                                 const State& lost)>;
  void Restore(const Backup& backup, const LossRule& rule);
  static std::set<State> StatesIn(const Backup& backup, const std::string& object);
  // REQUIRES: every operation on the object has ended.
  void Forget(const std::string& object);

 private:
  // One possible present: the state, and the answers that open operations got on the way to it.
  // A write has at most one answer, and a read one for each state that it overlapped.
  struct World {
    State state;
    std::set<std::pair<std::int64_t, std::string>> answers;
    bool operator<(const World& other) const {
      return std::tie(state, answers) < std::tie(other.state, other.answers);
    }
  };
  struct Open {
    Operation operation;
    engine::Duration began;
    std::optional<engine::Duration> ended = {};  // Set if the outcome is unknown.
  };
  struct Object {
    std::set<World> worlds = {World()};
    std::map<std::int64_t, Open> open;
    // The last few operations that ended, as text. Those that failed must not push out the others.
    std::deque<std::string> writes;
    std::deque<std::string> failed_writes;
    std::deque<std::string> reads;
  };

  static void Explore(Object& object);
  static void Close(Object& object, std::int64_t id, const std::function<bool(const World&)>& keep);
  static std::set<std::string> AnswersOf(const World& world, std::int64_t id);
  std::string Line(const Open& open, const std::string& end) const;
  std::string Contradiction(const Object& object, std::int64_t id, const std::string& line) const;

  const engine::Duration start_ = engine::SystemClock().SinceBoot();
  mutable engine::Mutex mutex_;
  std::int64_t last_id_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<std::string, Object> objects_ ABSL_GUARDED_BY(mutex_);
};

inline double Seconds(engine::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

}  // namespace soak
