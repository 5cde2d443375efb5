#include "api/control/controller/channels.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/control/shared/receivers.h"
#include "api/http_client/uplink.h"
#include "api/http_client/webhook_signature.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/utf8.h"

namespace api::controller {
namespace {

// Slack refuses a section of more than 3,000 characters. A message has up to three long parts.
constexpr std::size_t kMaxSlackPartBytes = 800;
constexpr std::size_t kMaxSlackNameBytes = 150;

// The result is one line, so that it cannot pass for a further line of the message.
std::string SlackPart(const JsonValue& event, const char* name,
                      std::size_t max_bytes = kMaxSlackPartBytes) {
  std::string text;
  for (const char c : TextAt(event, name)) {
    if (text.size() >= max_bytes && !engine::IsUtf8Continuation(c)) {
      return text + "...";
    }
    const char plain = static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    text += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string(1, plain);
  }
  return text;
}

// Slack links nothing by itself in a verbatim text. This URL comes from the forge.
std::string SlackPullRequestLine(const JsonValue& json) {
  const std::string url = SlackPart(json, "prURL");
  const bool links = IsHttpUrl(url) && url.find('|') == std::string::npos && !url.ends_with("...");
  return url.empty() ? "" : "\nPull request: " + (links ? "<" + url + ">" : url);
}

std::string SlackTextOfRequest(const JsonValue& event) {
  const JsonValue& request = ValueAt(event, "request");
  const auto name = [&request](const char* member) {
    return SlackPart(request, member, kMaxSlackNameBytes);
  };
  const std::string what = TextAt(event, "event");
  std::string text =
      absl::StrFormat("Halo access request `%s`: *%s*\n%s asked for %s %s\nJustification: %s",
                      name("id"), what.substr(what.find('.') + 1), name("user"), name("kind"),
                      name("item"), SlackPart(request, "justification", 600));
  if (!name("decidedBy").empty()) {
    text += "\nDecided by: " + name("decidedBy");
  }
  if (!name("note").empty()) {
    text += "\nNote: " + SlackPart(request, "note", 600);
  }
  return text + SlackPullRequestLine(request);
}

std::string SlackTextOfBudget(const JsonValue& event) {
  std::string text = absl::StrFormat("Halo budget `%s`: *exhausted*",
                                     SlackPart(event, "budget", kMaxSlackNameBytes));
  const JsonArray& counters = ListAt(event, "counters");
  for (const JsonValue& counter : counters) {
    absl::StrAppendFormat(&text, "\n%s has spent $%.2f and %.0f tokens; %s until %s",
                          SlackPart(counter, "key", kMaxSlackNameBytes),
                          NumberAt(counter, "spentUSD"), NumberAt(counter, "spentTokens"),
                          TextAt(counter, "action") == "enforce" ? "refused" : "over the limit",
                          SlackPart(counter, "resetAt"));
  }
  if (const double more = NumberAt(event, "count") - static_cast<double>(counters.size());
      more > 0) {
    absl::StrAppendFormat(&text, "\n%.0f more ran out, and %.0f are at the limit.", more,
                          NumberAt(event, "total"));
  }
  return text;
}

TransferRequest EventRequest(const std::string& url, const JsonValue& event,
                             const std::string& body) {
  return {
      .url = url,
      .max_answer_bytes = kMaxReceiverAnswerBytes,
      .headers = {{"Content-Type", "application/json"}, {"X-Halo-Event-Id", TextAt(event, "id")}},
      .body = body};
}

absl::Status PostEvent(const char* receiver, const TransferRequest& request,
                       const proposals::Limit& limit) {
  const auto answer = Uplink("", "", [&limit] { return limit.Check().ok(); }).Fetch(request);
  if (!answer.ok()) {
    return absl::UnavailableError(
        absl::StrFormat("%s did not answer: %s", receiver, engine::MessageOf(answer.status())));
  }
  return GUARD("controller.delivered", answer->status / 100 == 2)
             ? absl::OkStatus()
             : absl::UnavailableError(
                   absl::StrFormat("%s answered %s", receiver, DescribeRefusal(request, *answer)));
}

}  // namespace

std::string SlackText(const JsonValue& event) {
  if (const std::string what = TextAt(event, "event"); !what.empty()) {
    return what.starts_with("request.") ? SlackTextOfRequest(event) : SlackTextOfBudget(event);
  }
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
  text += SlackPullRequestLine(event);
  add("\nThe pull request failed: ", "prError");
  return text;
}

Channel SlackChannel(const std::string& url) {
  return [url](const JsonValue& event, const proposals::Limit& limit) {
    const std::string body = absl::StrFormat(
        R"({"text":%1$s,"blocks":[{"type":"section","text":{"type":"mrkdwn","text":%1$s,)"
        R"("verbatim":true}}],"parse":"none","unfurl_links":false,"unfurl_media":false})",
        CanonicalJson(JsonValue(SlackText(event))));
    return PostEvent("Slack", EventRequest(url, event, body), limit);
  };
}

Channel WebhookChannel(const std::string& url, const std::string& secret) {
  return [url, secret](const JsonValue& event, const proposals::Limit& limit) {
    std::string body;
    JsonWriter json(body);
    json.BeginObject();
    for (const char* name : {"id", "event", "request", "budget", "count", "total", "counters",
                             "rollout", "experiment", "axis", "verdict", "reason", "killed",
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
