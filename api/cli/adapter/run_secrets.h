// Finds the secrets that an adapter's command can know, so that they are hidden in what it writes.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/spec_schema/spec_schema.h"
#include "engine/base/deadline.h"

namespace api::cli::adapter {

// One thread; blocks while it reads a kind's schema, which it does at most once a minute.
class RunSecrets {
 public:
  // Returns the answer to a GET of a path that starts at the server's root, or null if that fails.
  using ReadJson = std::function<JsonValue(const std::string& path)>;

  // Returns the values of this process's secret variables, and the secrets in `input`, which is the
  // command's standard input.
  std::vector<std::string> Of(const std::string& input, const ReadJson& read);

 private:
  struct KeptSchema {
    std::shared_ptr<const SpecSchema> schema;
    engine::Deadline expiry = engine::Deadline::After({});
  };

  // Returns a mask for the passwords of all resources within `value`.
  JsonValue PasswordsWithin(const JsonValue& value, const ReadJson& read);

  std::map<std::string, KeptSchema> schemas_;  // The keys are kinds.
};

// Removes colours and control characters, which could separate a secret from its name or split it.
// Thread-safe; never blocks.
std::string PlainText(std::string written);

// Hides the usual forms of secrets in a command's output, and the given ones. If the output is
// JSON, it also hides the members that have sensitive names. Thread-safe; never blocks.
std::string MaskedOutput(const std::string& written, const std::vector<std::string>& secrets);

}  // namespace api::cli::adapter
