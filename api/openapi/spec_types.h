// Describes a kind's schema in OpenAPI 3.0, for generated clients. Thread-safe; never blocks.

#pragma once

#include "api/openapi/schemas.h"
#include "api/spec_schema/spec_schema.h"

namespace api {

// Returns the component `name` and those that it refers to, which get their names from `names`.
// They have the schema's types, enums and bounds, and accept more than the schema does.
JsonObject SpecComponents(const SpecSchema& schema, const std::string& name, UniqueNames& names);

}  // namespace api
