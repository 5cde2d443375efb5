// Everything that the controller reads or changes. Tests replace these parts. The controller calls
// them from one thread, and all calls may block.

#pragma once

#include <map>

#include "api/policy/proposals/pull_request.h"
#include "engine/base/random.h"
#include "engine/write/fenced.h"

namespace api::evidence {
class Source;
}  // namespace api::evidence

namespace api::controller {

// TermStore is the store as one leader sees it. Its views need the projections ControllerState,
// Documents and KillList.
class TermStore {
 public:
  virtual ~TermStore() = default;

  // Once this is false, the tick starts nothing more. Never blocks.
  virtual bool leads() const = 0;
  // Returns a view with all that was committed before the call.
  virtual absl::StatusOr<engine::ViewPtr> CatchUp() = 0;
  // Commits under the term's fence and returns a view with the result. Fails as FencedWriter does.
  virtual absl::StatusOr<engine::ViewPtr> Commit(const engine::FencedWriter::Body& body) = 0;
  // Returns whether `time` has certainly passed. Ask this before dropping anything for its age.
  virtual bool HasPassed(engine::Timestamp time) = 0;
};

// A forge behaves as proposals::OpenPullRequest does.
using Forge = std::function<absl::StatusOr<std::string>(const proposals::PullRequest& request,
                                                        const proposals::Limit& limit)>;

// A search behaves as proposals::FindByIntent does.
using Search = std::function<absl::StatusOr<std::string>(const std::string& intent,
                                                         const proposals::Limit& limit)>;

// A channel delivers one event, which has the form of a webhook's body. Errors name no secret.
using Channel = std::function<absl::Status(const JsonValue& event, const proposals::Limit& limit)>;

enum class KillSwitch {
  kNotConfigured,  // Nothing is killed, and killed experiments are not held.
  kRecorded,       // Kills are written, but nobody is known to serve them.
  kServed,
};

struct Setup {
  evidence::Source* evidence = nullptr;
  Forge forge = {};  // Without one, no pull request is opened.
  Search search = {};
  std::map<std::string, Channel> channels = {};  // The names are `slack` and `webhook`.
  KillSwitch kill_switch = KillSwitch::kServed;
  std::string policy_directory = {};  // Scorecards are read from it.
  std::string verdicts_file = {};     // If it is set, it gets a copy of each verdict.
  const engine::Clock* clock = &engine::SystemClock();
  engine::Random* random = &engine::SystemRandom();
};

}  // namespace api::controller
