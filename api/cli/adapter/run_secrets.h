// Finds the secrets that an adapter's command can know, so that they are hidden in what it writes.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "api/spec_schema/spec_schema.h"
#include "schemas/text_mask.h"

namespace api::cli::adapter {

// It returns null for a kind whose schema is unknown.
using SchemaOfKind = std::function<const SpecSchema*(const std::string& kind)>;

// Returns the values of this process's secret variables, and the secrets in `input`, which is the
// command's standard input. Thread-safe; never blocks.
std::vector<std::string> SecretsOfRun(const std::string& input, const SchemaOfKind& schema_of);

// The next two functions first remove escape sequences and control characters, which could separate
// a secret from its name or split it. A byte that is not UTF-8 becomes U+FFFD.

// Masks the next line of a command's output. Never blocks.
std::string MaskedLine(const std::string& written, schemas::TextMask& mask);

// Hides the usual forms of secrets in a command's output, and the given ones. If the output is
// JSON, it also hides the members that have sensitive names. Thread-safe; never blocks.
std::string MaskedOutput(const std::string& written, const std::vector<std::string>& secrets);

}  // namespace api::cli::adapter
