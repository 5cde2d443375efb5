// Records as JSON text, for people and tools (`halo journal cat`, the records API).
//
// Made by reflection on the schemas, which are embedded in the binary, so that a new record type
// needs no code here. Fields with the attribute `secret` are shown as "***", whatever is in them.
// With `sensitive` words, so are the secrets in labels, specs and reports (mask.h).
//
// Thread-safe; never blocks.

#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <absl/status/status.h>
#include <absl/status/statusor.h>
#include <flatbuffers/flatbuffers.h>

#include "engine/backend/journal.h"
#include "schemas/envelope_generated.h"
#include "schemas/mask.h"

namespace reflection {
struct Schema;
}  // namespace reflection

namespace schemas {

class TextMask;

// It finds the secrets that only the schemas of kinds can tell. Each member may be empty.
struct KindSecrets {
  // Returns a mask for the passwords that the schema of a kind declares in a spec.
  std::function<engine::JsonValue(std::string_view kind, std::string_view spec)> of_spec = {};
  // Returns the definition of a kind as it is shown.
  std::function<std::string(std::string_view definition)> shown_definition = {};
  // It knows the secrets of the resource that a report or a status is about.
  TextMask* of_resource = nullptr;
};

// One line of JSON about the payload of a record of `stream`:
//   {"type":"kill","record":{"name":"search","state":"killed","by":"ops"}}
//   {"type":4711,"skippable":true,"bytes":25}         of a type that this binary does not know
// A record of the audit is JSON already and comes out as it is.
//
// Fails with kDataLoss when the payload is no valid record.
absl::StatusOr<std::string> RecordJson(engine::StreamId stream, const engine::Payload& payload,
                                       const SensitiveWords& sensitive = {},
                                       const KindSecrets& secrets = {});

// A row with its record, as one line without its end:
//   {"stream":"resources","position":7,"tx":5,"at":"...","key":"...","previous":3,"flags":0,
//    "checksum":"...","digest":"...","record":{"type":...}}
// `key` and `previous` of keyed rows only. Fails as RecordJson does.
absl::StatusOr<std::string> RowJson(const engine::Record& row, std::string_view stream_name,
                                    const SensitiveWords& sensitive = {},
                                    const KindSecrets& secrets = {});

// A table as a JSON object, its fields in the order of their numbers. Texts, tables and lists
// that are absent are left out; bytes are shown in hexadecimal, values of enumerations by name
// (`kKilled` as "killed"). REQUIRES: `schema` has `table_name`, and `table` is a verified one.
std::string TableJson(const reflection::Schema& schema, std::string_view table_name,
                      const flatbuffers::Table& table, const SensitiveWords& sensitive = {},
                      const KindSecrets& secrets = {});

// The schema that has this table, as embedded in the binary; null when none has.
const reflection::Schema* FindSchema(std::string_view table_name);

// The table that records with this tag have, by convention the tag's name without the `k`:
// `schemas.Kill`.
std::string TableNameOf(Tag tag);

}  // namespace schemas
