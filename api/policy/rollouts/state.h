// State holds the hash-chained history of one rollout, and the result of replaying it.
// It is a document of the stream `documents`, named after the rollout. Never blocks.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/json.h"
#include "api/policy/rollouts/rollout.h"
#include "engine/state/view.h"

namespace api::rollouts {

inline constexpr char kStateKind[] = "rollout-state";
inline constexpr char kNever[] = "0001-01-01T00:00:00Z";

// Times are RFC 3339 texts, because hashes cover more digits than a Timestamp keeps.
struct HistoryEntry {
  std::string at;
  std::string event;  // It is `enter`, `halt`, `action` or `resume`.
  std::int64_t index = 0;
  std::string step = {};
  std::string detail = {};
  std::string key = {};
  std::string source = {};
  std::string reason = {};
  std::string hash = {};  // Append sets it.
};

// An Exposure says what the live step gives traffic to, and since when. exposure.h keeps it.
struct Exposure {
  bool operator==(const Exposure&) const = default;
  bool Continues(const Exposure& other) const {
    return treatment == other.treatment && since == other.since;
  }

  std::string treatment;                             // See ExposedTreatment.
  std::optional<engine::Timestamp> since = {};       // The experiment's run began then.
  engine::Timestamp bake_start = {};                 // Time without traffic moves it forward.
  std::optional<engine::Timestamp> stopped_at = {};  // It is set while there is no traffic.
};

struct State {
  // Fails with kDataLoss unless the chain verifies, the name is `rollout`, and the state is the one
  // that the history leads to.
  static absl::StatusOr<State> Parse(const std::string& rollout, std::string_view text);
  // Parses the rollout's document, or returns a state without history if there is none.
  static absl::StatusOr<State> In(const engine::View& view, const std::string& rollout);
  std::string Encode() const;

  // Links the entry to the history and applies it.
  void Append(HistoryEntry entry);
  // Returns the actions of the live step by their keys.
  std::map<std::string, std::string> DoneInStep() const;
  // Whether the policy's live step is the one that the history entered last.
  bool IsAt(const Rollout& live) const;

  std::string rollout;
  JsonValue last = nullptr;  // The latest evaluation is only for display.
  std::string last_at = kNever;
  // The history does not cover it, and a controller that does not know it drops it.
  std::optional<Exposure> exposure = {};

  // Only Append changes the rest.
  std::int64_t step = -1;
  std::string step_name = {};
  std::string entered_at = kNever;
  std::string halted = {};  // It is `rollback`, `pause` or empty.
  std::string halt_source = {};
  std::string halt_reason = {};
  std::map<std::string, std::string> done = {};  // The keys are `<index>/<key>`.
  std::vector<HistoryEntry> history = {};
};

}  // namespace api::rollouts
