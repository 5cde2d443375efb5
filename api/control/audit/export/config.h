// Reads the JSON file of --audit-config. Errors name the field and never a URL or a secret.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/clock.h"

namespace api {

struct SinkConfig {
  std::string name;
  std::string type;    // webhook, splunk-hec or syslog
  std::string format;  // native or ocsf
  std::string url;     // For syslog it is `https://` and the address.
  std::vector<std::pair<std::string, std::string>> headers;  // They include the token of Splunk.
  std::string hmac_secret;
  std::string index;
  std::string source_type;
  int facility = 13;
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  engine::Duration timeout = {};
  // A syslog connection must outlive a write by this time, and Splunk must acknowledge within it.
  engine::Duration confirm_after = {};
};

struct AuditConfig {
  bool rotates = false;
  int batch_size = 0;
  engine::Duration poll_interval = {};
  engine::Duration max_backoff = {};
  std::vector<SinkConfig> sinks;
};

// Returns the value of an environment variable, or an empty string.
using VariableReader = std::function<std::string(std::string_view name)>;

// Also reads the secrets and checks the certificates that the file names. Blocks.
absl::StatusOr<AuditConfig> ReadAuditConfig(const std::string& path,
                                            const VariableReader& variable);

}  // namespace api
