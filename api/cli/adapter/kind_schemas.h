// KindSchemas has the schemas of the kinds in a command's input. One thread; blocks.

#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/cli/adapter/subject.h"
#include "api/spec_schema/spec_schema.h"

namespace api::cli::adapter {

class KindSchemas {
 public:
  // Reads the present schemas of the subject and its relatives, and gives their specs the defaults
  // that they lack. Fails with kUnavailable, so that no command runs with outdated defaults.
  absl::Status FillDefaults(const Getter& get, Subject& subject);

  // Returns the schema as it was last read, or null. Never blocks.
  const SpecSchema* Find(const std::string& kind) const;

 private:
  struct Kept {
    JsonValue definition;
    std::shared_ptr<const SpecSchema> schema;
    bool has_warned = false;
  };

  absl::Status Read(const Getter& get, const std::string& kind);

  std::map<std::string, Kept> kinds_;
};

}  // namespace api::cli::adapter
