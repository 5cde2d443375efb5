// Refuses a validation rule that compares values of different types. Thread-safe; blocks while a
// stored schema is compiled.

#pragma once

#include "api/dispatch/kind_catalog.h"
#include "api/spec_schema/kind_definition.h"
#include "projections/kinds.h"

namespace api {

// Fails with kInvalidArgument if `wanted` has such a rule that the kind does not have already, in
// the journal or in the file.
absl::Status CheckNoNewMistakes(const KindDefinition& wanted,
                                const projections::StoredKinds& stored, const Kinds& of_file);

}  // namespace api
