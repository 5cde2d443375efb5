// SpecDefaults predicts the defaults that the server adds to a spec. One thread; blocks.
//
// It reads each kind's schema once. That also works for a viewer, who gets no dry run. A caller
// without a credential cannot read it, and asks by dry runs.

#pragma once

#include "api/cli/resources/plan.h"

namespace api::cli::resources {

class SpecDefaults {
 public:
  explicit SpecDefaults(ResourceClient& client) : client_(client) {}

  // Returns Node::Wanted as a change of the resource would store it. It adds nothing to a new
  // resource, or if the server does not tell.
  JsonObject Expected(const Node& node);
  // Whether the resource exists and is as Expected says.
  bool IsUnchanged(const Node& node);
  // Fails if the schema is known and does not list a field of the document's spec.
  absl::Status CheckFieldsAreListed(const Node& node);
  // Stands in for a dry run. Fails if the schema is known and refuses the wanted spec.
  absl::Status Validate(const Node& node);

 private:
  void FillByDryRun(const Node& node, JsonValue& spec);

  ResourceClient& client_;
};

}  // namespace api::cli::resources
