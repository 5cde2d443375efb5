// Finds the keywords of a compiled schema that have no effect. Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/compiler.h"

namespace api {

// Whether the keyword has an effect in this dialect. Annotations have none.
bool IsKeywordOf(SchemaDialect dialect, std::string_view key);

// Adds a text to a program's `unsupported` or `warnings`, which list only so many.
void AddFinding(std::vector<std::string>& texts, const SchemaPlace& place, std::string_view cause);

// With rules, it adds to `program.unsupported`.
void FindIgnoredKeywords(const std::vector<SchemaPlace>& places, const SchemaOptions& options,
                         SchemaProgram& program);

}  // namespace api
