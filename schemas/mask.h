// Finds the secrets in JSON that is shown to people: specs, labels and adapters' data. The console,
// the command line and the adapter runner all hide what this file and text_mask.h find.
//
// A *mask* says what to show in place of a value's secrets. It is null if the value has none, and a
// text if that replaces the value. Otherwise it is an object with a mask for each member, or each
// index of a list, that has secrets:
//
//   value: {"size": 1, "users": [{"password": "x"}], "url": "pg://ann:x@db"}
//   mask:  {"users": {"0": {"password": "***"}}, "url": "pg://ann:***@db"}
//
// Thread-safe; never blocks. The time is linear in the size of the value.

#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "engine/base/json/parser.h"

namespace schemas {

// A name is sensitive if it contains one of these lower-case words, in any case. Without any words,
// nothing is hidden.
using SensitiveWords = std::vector<std::string>;

inline constexpr char kHidden[] = "***";

// Reads a comma-separated list such as engine::kDefaultMaskedFields.
SensitiveWords ParseSensitiveWords(std::string_view list);

// Whether it is one of the usual names of a password, such as `PGPASSWORD` or `db_pass`.
bool IsPasswordName(std::string_view name);

// Also true for the usual names of passwords, credentials and private keys.
bool IsSensitive(std::string_view name, const SensitiveWords& words);

// A member is a secret if its key is sensitive, or if it is the `value` beside a sensitive `name`
// or `key`, as in a list of variables.
bool IsSecretMember(const engine::JsonObject& object, std::string_view key,
                    const SensitiveWords& words);

// Returns a mask that hides secret members, the secrets within texts, and all that the mask
// `passwords` hides. A schema gives that one (api/spec_schema/passwords.h).
engine::JsonValue MaskOf(const engine::JsonValue& value, const SensitiveWords& words,
                         const engine::JsonValue& passwords = nullptr);

// Returns the mask of a member, or of the item with this index.
const engine::JsonValue& MaskAt(const engine::JsonValue& mask, std::string_view key);

// Returns the value as it is shown. REQUIRES: the mask was made for this value.
engine::JsonValue Masked(engine::JsonValue value, const engine::JsonValue& mask);

// Returns the texts, and the parts of texts, that MaskOf hides. It leaves out the values of fields
// that only refer to a secret, such as `secretName`.
std::vector<std::string> SecretsIn(const engine::JsonValue& value, const SensitiveWords& words,
                                   const engine::JsonValue& passwords = nullptr);

// Masks a JSON text, and keeps it as it is if it has no secrets. It hides all of a text that it
// cannot read.
std::string MaskJson(std::string_view json, const SensitiveWords& words,
                     const engine::JsonValue& passwords = nullptr);

}  // namespace schemas
