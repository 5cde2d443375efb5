// Reads a program's FlatBuffers schema, and prints its records as JSON. One thread.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/payload.h"

namespace api::cli {

class RecordSchema {
 public:
  // Parses a .fbs file, whose includes are relative to it or to one of `include_dirs`. Blocks.
  // Fails as ReadTextFile does, and with kInvalidArgument and the parser's message.
  static absl::StatusOr<RecordSchema> Read(const std::string& path,
                                           const std::vector<std::string>& include_dirs);

  // Returns the full name of the schema's root_type, or an empty text if it has none.
  std::string root_type() const;

  // Returns the full name of a table. `name` may leave the namespace out if that names only one.
  // Fails with kInvalidArgument.
  absl::StatusOr<std::string> FindTable(const std::string& name) const;

  // Returns a hash of what the schema declares. Comments and the files' names do not count.
  std::string Hash() const;

  struct Decoded {
    std::string json;
    std::string loss = {};  // Unless it is empty, it says what `json` lacks of the record.
  };
  // Verifies every part of the record before it reads it, so any bytes are safe. Fails with
  // kInvalidArgument and the cause, also for a member of a union that the schema lacks.
  // REQUIRES: `table` is the full name of a table.
  absl::StatusOr<Decoded> Json(const std::string& table, std::string_view record) const;

 private:
  explicit RecordSchema(engine::Payload binary) : binary_(std::move(binary)) {}

  engine::Payload binary_;  // It holds a reflection::Schema.
};

}  // namespace api::cli
