// The channels that tell people of an event. A call has 10 seconds and follows no redirect. Errors
// have the receiver's explanation, but not the URL.

#pragma once

#include "api/control/controller/seams.h"

namespace api::controller {

Channel SlackChannel(const std::string& url);
// Requests are signed unless `secret` is empty.
Channel WebhookChannel(const std::string& url, const std::string& secret);

// Returns the message for Slack, in which no text of the event can mention or link.
std::string SlackText(const JsonValue& event);

}  // namespace api::controller
