// The commands of `halo` for toggles, experiments and rollouts (docs/cli.md). They print and fail
// as the storage commands do.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "api/cli/control_commands.h"
#include "api/policy/evidence/clickhouse.h"
#include "api/policy/rollouts/moves.h"

namespace api::cli {

absl::Status ToggleList(const PolicyFlags& flags, Format format, std::ostream& out);
absl::Status ToggleStale(const PolicyFlags& flags, Format format, std::ostream& out);

struct ToggleEvalFlags : WhoamiFlags {
  std::string ring;  // Empty: the user's own.
  policy::Names killed;
};
absl::Status ToggleEval(const ToggleEvalFlags& flags, Format format, std::ostream& out);

struct ToggleProposeFlags {
  ServerFlags server;
  std::string name;
  std::string default_state;  // `on`, `off` or empty.
  std::optional<double> percent;
  // The keys are members of the request's body. Empty values are not sent.
  std::map<std::string, std::string> texts;
  std::map<std::string, policy::Names> lists;
};
absl::Status TogglePropose(const ToggleProposeFlags& flags, Format format, std::ostream& out);

struct ExperimentFlags : PolicyFlags {
  ServerFlags server;
  std::string name;
  std::string status;
  std::string verdicts_file;
  evidence::ClickHouseOptions clickhouse;
};
// These two ask the server if `server` has a URL.
absl::Status ExperimentList(const ExperimentFlags& flags, Format format, std::ostream& out);
absl::Status ExperimentShow(const ExperimentFlags& flags, Format format, std::ostream& out);
// Evaluates the experiment once, whatever its status, and acts on nothing.
absl::Status ExperimentAnalyze(const ExperimentFlags& flags, Format format, std::ostream& out);
// Writes the status into the policy's file.
absl::Status ExperimentSet(const ExperimentFlags& flags, Format format, std::ostream& out);
// Asks the server for a pull request that sets the status.
absl::Status ExperimentPropose(const ExperimentFlags& flags, Format format, std::ostream& out);

struct RolloutFlags : PolicyFlags {
  std::string name;
  // `status` and `advance` read the controller's state and the metrics from these, if they are set.
  ServerFlags server;
  std::string data_dir;
  evidence::ClickHouseOptions clickhouse;
};
absl::Status RolloutList(const PolicyFlags& flags, Format format, std::ostream& out);
absl::Status RolloutPlan(const RolloutFlags& flags, Format format, std::ostream& out);
absl::Status RolloutStatus(const RolloutFlags& flags, Format format, std::ostream& out);

struct SimulateFlags : RolloutFlags {
  std::string scenario = "healthy";
  std::string breach_step;  // A name or an index. It implies the scenario `regression`.
  std::string approve_after = "4h";
};
absl::Status RolloutSimulate(const SimulateFlags& flags, Format format, std::ostream& out);

struct MoveFlags : RolloutFlags {
  rollouts::Verb verb = rollouts::Verb::kAdvance;
  std::string reason;
  std::string base;
  bool dry_run = false;
  bool force = false;
};
// Opens a pull request with git and gh, and leaves the user's checkout as it is.
absl::Status RolloutMove(const MoveFlags& flags, Format format, std::ostream& out);

}  // namespace api::cli
