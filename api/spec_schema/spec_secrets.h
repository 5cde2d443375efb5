// Finds the values of a spec's secrets, so that they can be hidden where adapters repeat them.
// Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "api/spec_schema/spec_schema.h"
#include "schemas/mask.h"

namespace api {

using SecretValues = std::set<std::string>;

// A report outlives the spec that it is about. So it is masked with the secrets of this many of the
// resource's newest states.
inline constexpr int kStatesForMasking = 20;

// Returns what the mask of the spec hides. `schema` may be null.
SecretValues SecretsOfSpec(const SpecSchema* schema, const JsonValue& spec,
                           const schemas::SensitiveWords& words);

// Whether the earlier states of a resource are worth reading. `present` has the secrets of its
// spec.
bool MayHaveEarlierSecrets(const SpecSchema* schema, std::int64_t generation,
                           const SecretValues& present);

// Returns the secrets as they are, and as a script writes them in a URL, in JSON, in a shell's
// trace and in Base64. These are the values for a TextMask.
std::vector<std::string> WithEncodings(const SecretValues& secrets);

}  // namespace api
