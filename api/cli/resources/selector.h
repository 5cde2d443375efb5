// Reads a selector of labels, as Kubernetes writes it. Thread-safe; never blocks.

#pragma once

#include "api/cli/resources/resource_client.h"

namespace api::cli::resources {

class Selector {
 public:
  // Fails with kInvalidArgument.
  static absl::StatusOr<Selector> Parse(const std::string& text);

  std::string Search() const;
  bool Matches(const JsonObject& labels) const;
  // Returns the keys for which the selector demands certain values, and `labels` has another.
  std::vector<std::string> KeysWithOtherValues(const JsonObject& labels) const;

 private:
  struct Requirement {
    std::string key;
    bool is_negated = false;            // It then also matches a resource without the label.
    std::set<std::string> values = {};  // If there are none, any value counts.
  };

  std::vector<Requirement> requirements_;
};

}  // namespace api::cli::resources
