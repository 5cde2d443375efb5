// BundleSchema copies a schema out of its document, with everything that it refers to.
// Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/compiler.h"

namespace api {

// The `$schema` that selects SchemaDialect::k202012.
inline constexpr std::string_view kDialect202012 = "https://json-schema.org/draft/2020-12/schema";

// `places` are those that CompileSchema gave with `program`.
JsonObject BundleSchema(const SchemaProgram& program, const std::vector<SchemaPlace>& places,
                        SchemaDialect dialect);

}  // namespace api
