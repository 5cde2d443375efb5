// Finds the values that a schema declares as `format: password`, in specs and in the schema itself.
// Thread-safe; never blocks.

#pragma once

#include "api/spec_schema/program.h"
#include "api/spec_schema/spec_schema.h"
#include "schemas/mask.h"

namespace api {

// `schema` may be null.
bool HasPasswords(const SpecSchema* schema);

// Returns a mask (schemas/mask.h) that hides them. A value is hidden if any schema that may apply
// to it has the format, such as one branch of a `oneOf`. `schema` may be null.
JsonValue PasswordsIn(const SpecSchema* schema, const JsonValue& spec);
// Does the same for a value to which these nodes of the schema apply.
JsonValue PasswordsAt(const SpecSchema& schema, const std::vector<NodeId>& nodes,
                      const JsonValue& value);

// Returns a mask for the JSON form of a kind. It hides the defaults, examples, constants and
// allowed values that would be hidden in a spec. It compiles the schema, which takes long for a
// large one.
JsonValue MaskOfKind(const JsonValue& definition, const schemas::SensitiveWords& words);

// Returns the path of a field that `before` hides and `after` does not, or an empty text. In the
// path, `*` stands for the items of a list and the members of a map. Either schema may be null.
std::string DroppedPassword(const SpecSchema* before, const SpecSchema* after);

}  // namespace api
