#include "api/control/controller/channels.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/http_client/uplink.h"
#include "api/http_client/webhook_signature.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/utf8.h"

namespace api::controller {
namespace {

// Slack refuses a section of more than 3,000 characters. A message has up to three long parts.
constexpr std::size_t kMaxSlackPartBytes = 800;

std::string SlackPart(const JsonValue& event, const char* name) {
  std::string text;
  for (const char c : TextAt(event, name)) {
    if (text.size() >= kMaxSlackPartBytes && !engine::IsUtf8Continuation(c)) {
      return text + "...";
    }
    text += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, c);
  }
  return text;
}

TransferRequest EventRequest(const std::string& url, const JsonValue& event,
                             const std::string& body) {
  return {
      .url = url,
      .headers = {{"Content-Type", "application/json"}, {"X-Halo-Event-Id", TextAt(event, "id")}},
      .body = body};
}

absl::Status PostEvent(const char* receiver, const TransferRequest& request,
                       const proposals::Limit& limit) {
  const auto status = Uplink("", "", [&limit] { return limit.Check().ok(); }).Post(request);
  if (!status.ok()) {
    return absl::UnavailableError(
        absl::StrFormat("%s did not answer: %s", receiver, engine::MessageOf(status.status())));
  }
  return GUARD("controller.delivered", *status / 100 == 2)
             ? absl::OkStatus()
             : absl::UnavailableError(absl::StrFormat("%s answered %d", receiver, *status));
}

}  // namespace

std::string SlackText(const JsonValue& event) {
  const char* noun = TextAt(event, "rollout").empty() ? "experiment" : "rollout";
  std::string text = absl::StrFormat("Halo %s `%s`: *%s*\n%s", noun, SlackPart(event, noun),
                                     SlackPart(event, "verdict"), SlackPart(event, "reason"));
  const auto add = [&](const char* label, const char* name) {
    const std::string part = SlackPart(event, name);
    text += part.empty() ? "" : label + part;
  };
  add("\nKill: ", "killOutcome");
  add(": ", "killError");
  if (!TextAt(event, "killOutcome").empty() && !FlagAt(event, "killed")) {
    text += "\nUsers may still get the treatment until somebody kills or pauses it.";
  }
  add("\nPull request: ", "prURL");
  add("\nThe pull request failed: ", "prError");
  return text;
}

Channel SlackChannel(const std::string& url) {
  return [url](const JsonValue& event, const proposals::Limit& limit) {
    const std::string body = absl::StrFormat(
        R"({"text":%1$s,"blocks":[{"type":"section","text":{"type":"mrkdwn","text":%1$s}}]})",
        CanonicalJson(JsonValue(SlackText(event))));
    return PostEvent("Slack", EventRequest(url, event, body), limit);
  };
}

Channel WebhookChannel(const std::string& url, const std::string& secret) {
  return [url, secret](const JsonValue& event, const proposals::Limit& limit) {
    std::string body;
    JsonWriter json(body);
    json.BeginObject();
    for (const char* name : {"id", "rollout", "experiment", "axis", "verdict", "reason", "killed",
                             "killOutcome", "killError", "prURL", "prError", "report", "at"}) {
      if (const JsonValue* value = event.get_object().if_contains(name)) {
        json.Key(name).Raw(CanonicalJson(*value));
      }
    }
    json.EndObject();
    TransferRequest request = EventRequest(url, event, body);
    if (!secret.empty()) {
      SignWebhook(secret, engine::SystemClock().Now(), request);
    }
    return PostEvent("the webhook", request, limit);
  };
}

}  // namespace api::controller
