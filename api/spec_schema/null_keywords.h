// Removes the keywords whose value is null, which generators print for those that are not set.
// Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/schema_index.h"

namespace api {

// Does so in `schema` and in all schemas that stand in it, also among its `components`. The result
// is what a kind stores.
void DropNullKeywords(JsonValue& schema, SchemaDialect dialect);

}  // namespace api
