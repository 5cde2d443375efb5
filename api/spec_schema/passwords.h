// Finds the values of a spec that its schema declares as `format: password`.
// Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/spec_schema.h"

namespace api {

// Returns a mask (schemas/mask.h) that hides them. A value is hidden if any schema that may apply
// to it has the format, such as one branch of a `oneOf`. `schema` may be null.
JsonValue PasswordsIn(const SpecSchema* schema, const JsonValue& spec);

// Returns the path of a field that `before` hides and `after` does not, or an empty text. In the
// path, `*` stands for the items of a list and the members of a map. Either schema may be null.
std::string DroppedPassword(const SpecSchema* before, const SpecSchema* after);

}  // namespace api
