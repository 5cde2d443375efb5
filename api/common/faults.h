// Faults collects what is wrong with a file or a command line, so that one error can name all of
// it. Thread-compatible; never blocks.

#pragma once

#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "api/common/quoting.h"
#include "engine/base/status_message.h"

namespace api {

inline std::string BeforeEachLine(const std::string& prefix, std::string_view text) {
  return prefix + Substitute(text, {{"\n", "\n" + prefix}});
}

// Returns the faults that the message of `status` names.
inline std::vector<std::string> FaultsOf(const absl::Status& status) {
  std::vector<std::string> lines;
  std::istringstream message(engine::MessageOf(status));
  for (std::string line; std::getline(message, line);) {
    lines.push_back(line);
  }
  return lines;
}

class Faults {
 public:
  // Ignores a status that is OK. Each line of its message gets the prefix.
  void Add(const absl::Status& status, const std::string& prefix = "") {
    if (!status.ok()) {
      code_ = lines_.empty() ? status.code() : code_;
      lines_.push_back(BeforeEachLine(prefix, engine::MessageOf(status)));
    }
  }

  // It has the code of the first fault, and one line for each.
  absl::Status status() const { return {code_, JoinTexts(lines_, "\n")}; }

 private:
  absl::StatusCode code_ = absl::StatusCode::kOk;
  std::vector<std::string> lines_;
};

}  // namespace api
