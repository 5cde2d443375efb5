// Edits one document of a YAML text and keeps every other byte. Thread-safe; never blocks.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/json.h"

namespace api::proposals {

// For example: {"Experiment", "opus-canary", {"variants", "control", "weight"}, 75}.
struct Edit {
  // Stored proposals hold these numbers.
  enum class Action {
    kSet = 0,     // `value` is a text, a number or a boolean.
    kAppend = 1,  // `value` is an array. Entries that the list already has are skipped.
    kRemove = 2,  // `value` is an array of texts. Each must be there, and another must remain.
  };

  std::string kind;
  std::string name;
  // A step into a list is an entry's `name`, or else its index. Missing keys are added.
  std::vector<std::string> path;
  JsonValue value;
  Action action = Action::kSet;
};

// Edits the first document of that kind and name in `text`, which is UTF-8 without a byte-order
// mark. The result is parsed again, and it must differ in the edited value only. Fails with
// kNotFound if there is no such document, and otherwise with kInvalidArgument, naming `file`.
absl::StatusOr<std::string> EditYaml(const std::string& file, const std::string& text,
                                     const Edit& edit);

}  // namespace api::proposals
