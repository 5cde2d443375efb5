// Finds the keywords of a compiled schema that have no effect. Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/compiler.h"

namespace api {

// Adds a text to `program.unsupported`, which lists only so many.
void AddUnsupported(SchemaProgram& program, const SchemaPlace& place, std::string_view cause);

// With rules, it adds to `program.unsupported`. Without them, it fills `program.needs_rules`.
void FindIgnoredKeywords(const std::vector<SchemaPlace>& places, const SchemaOptions& options,
                         SchemaProgram& program);

}  // namespace api
