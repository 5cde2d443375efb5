// In OpenAPI 3.0, a property that is `required` and `readOnly` is required in responses only.
//
// Thread-compatible; never blocks.

#pragma once

#include "api/spec_schema/program.h"

namespace api {

// Removes read-only properties from the `required` lists, so that the program checks requests.
// Follows `$ref` and `allOf`, both for the object and for the property.
// It stops early once `steps` is exceeded.
void MakeReadOnlyOptional(SchemaProgram& program, WorkBudget& steps);

}  // namespace api
