// Finds out before the first write what the server would refuse, and whose work a document would
// overwrite. It prints warnings on standard error. One thread; blocks.

#pragma once

#include "api/cli/core/progress.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/defaults.h"

namespace api::cli::resources {

class Rehearsal {
 public:
  Rehearsal(ResourceClient& client, Plan& plan, SpecDefaults& defaults, const ApplyFlags& flags)
      : client_(client), plan_(plan), defaults_(defaults), flags_(flags) {}

  // Takes nodes that have passed CheckTenants with the same `access`. With kResources, a dry run
  // that does not get through is no failure. Fails with the file and the line of each refused
  // document.
  absl::Status Run(const std::vector<Node*>& nodes, Access access);

  // Fails if the document has a generation, and its resource has changed since or is gone.
  absl::Status CheckUnchanged(const Node& node);

 private:
  absl::Status Check(Node& node);
  bool GivesUpAfter(const absl::Status& answer);
  absl::Status CheckOwners(const Node& node);
  absl::Status CheckUnknownOwners(const Node& node);
  absl::Status RefuseForOwner(const std::string& label, const JsonValue& owner) const;
  absl::Status AskAboutCreate(Node& node);
  absl::Status AskAboutPatch(const Node& node);
  absl::StatusOr<bool> IsOfAnotherServer(const std::string& id);
  std::string ChangesSince(const Node& node, double generation);
  void WarnOfDeletions(const Node& node);
  void WarnOnce(const std::string& warning);

  ResourceClient& client_;
  Plan& plan_;
  SpecDefaults& defaults_;
  const ApplyFlags& flags_;
  bool only_reads_ = false;
  std::set<std::string> warnings_;
  std::set<std::string> restored_ids_;    // The run cancels their deletions.
  std::set<std::string> foreign_ids_;     // This server has never had them.
  std::set<const Node*> staying_owners_;  // Neither they nor their owners wait.
  Progress progress_{"checking", 0};
};

}  // namespace api::cli::resources
