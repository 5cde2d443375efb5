// Parses JSON that ClickHouse or a Go program wrote. Thread-safe; never blocks.

#pragma once

#include "api/common/json.h"

namespace api::evidence {

// They print doubles below 1e21 as integers, which only JsonNumbers::kExact accepts beyond 64 bits.
inline JsonParse ParseForeignJson(std::string_view text) {
  JsonParse parsed = ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (!parsed.ok()) {
    parsed = ParseJson(text, JsonNumbers::kExact, /*allow_nul=*/true);
  }
  return parsed;
}

}  // namespace api::evidence
