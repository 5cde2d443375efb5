// The JSON library (engine/base/json) under the short names that all of `api` uses.

#pragma once

#include <string>
#include <vector>

#include "engine/base/json/access.h"
#include "engine/base/json/canonical.h"
#include "engine/base/json/parser.h"
#include "engine/base/json/text.h"
#include "engine/base/json/writer.h"

namespace api {

using engine::CanonicalJson;
using engine::JsonArray;
using engine::JsonEquals;
using engine::JsonErrorKind;
using engine::JsonNumbers;
using engine::JsonObject;
using engine::JsonParse;
using engine::JsonValue;
using engine::JsonWriter;
using engine::kMaxJsonDepth;
using engine::ParseJson;
using engine::Present;
using engine::TextIn;
using engine::ViewOf;

// Leaves the member out if `text` is empty.
inline void WriteIfSet(std::string_view key, std::string_view text, JsonWriter& json) {
  if (!text.empty()) {
    json.Key(key).String(text);
  }
}

inline JsonArray JsonTexts(const std::vector<std::string>& texts) {
  return JsonArray(texts.begin(), texts.end());
}

}  // namespace api
