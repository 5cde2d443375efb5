// Delivers a batch of audit entries to a webhook, to Splunk or to a syslog server.

#pragma once

#include <span>

#include "api/export/config.h"
#include "api/export/entry.h"
#include "api/http_client/uplink.h"

namespace api {

// Returns the bytes that `sink` gets. `host` is this machine's name, or empty. Never blocks.
std::string RenderBatch(const SinkConfig& sink, const std::string& host,
                        std::span<const ExportedEntry> entries);

// Blocks and fails as Uplink does. An answer other than 2xx is kUnavailable.
absl::Status DeliverBatch(const SinkConfig& sink, std::span<const ExportedEntry> entries,
                          Uplink& uplink);

}  // namespace api
