#include "api/control/shared/receivers.h"

#include <algorithm>

#include "api/common/json_path.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

constexpr std::size_t kMaxExplanationBytes = 200;

// Returns the letters and digits at the start of `text`.
std::string_view LeadingWordOf(std::string_view text) {
  const auto is_in_word = [](char c) {
    return engine::IsDigit(c) || (engine::LowerAscii(c) >= 'a' && engine::LowerAscii(c) <= 'z');
  };
  return {text.begin(), std::ranges::find_if_not(text, is_in_word)};
}

std::vector<std::string_view> SecretWordsOf(const TransferRequest& request) {
  constexpr std::string_view kCommonWords[] = {"http",   "https", "services", "collector", "event",
                                               "Splunk", "Basic", "Bearer",   "channel"};
  std::vector<std::string_view> words;
  const auto add = [&](std::string_view text) {
    while (!text.empty()) {
      const std::string_view word = LeadingWordOf(text);
      if (word.size() >= 3 && std::ranges::count(kCommonWords, word) == 0) {
        words.push_back(word);
      }
      text.remove_prefix(std::max<std::size_t>(word.size(), 1));
    }
  };
  add(request.url);
  for (const auto& [name, value] : request.headers) {
    if (name != "Content-Type") {
      add(value);
    }
  }
  return words;
}

// Splunk answers with JSON, Slack with a word, and a proxy with a page.
std::string ExplanationIn(const std::string& body) {
  if (const JsonParse parsed = ParseJson(body); parsed.ok()) {
    for (const char* path :
         {"text", "message", "detail", "error", "error.message", "error.reason", "title", ""}) {
      if (std::string text = TextAt(*parsed.value, path); !text.empty()) {
        return text;
      }
    }
    return "";
  }
  if (!engine::Trim(body, " \t\r\n").starts_with('<')) {
    return body;
  }
  constexpr std::string_view kTitle = "<title>";
  const std::size_t tag = body.find(kTitle);
  const std::size_t begin = tag == std::string::npos ? body.size() : tag + kTitle.size();
  return body.substr(begin, body.find('<', begin) - begin);
}

}  // namespace

std::string DescribeRefusal(const TransferRequest& request, const TransferAnswer& answer) {
  const std::vector<std::string_view> secrets = SecretWordsOf(request);
  const auto is_hidden = [&secrets](std::string_view word) {
    // An echo can be percent-encoded, which joins a secret to the digits before it.
    const auto has = [word](std::string_view secret) {
      return word == secret || (secret.size() >= 6 && word.find(secret) != std::string_view::npos);
    };
    return GUARD_AGAINST("receivers.no-secret", std::ranges::any_of(secrets, has)) ||
           (word.size() >= 10 && std::ranges::any_of(word, engine::IsDigit));
  };
  const std::string whole = ExplanationIn(answer.body);
  std::string_view rest = engine::Trim(whole, " \t\r\n");
  rest = rest.substr(0, rest.find_first_of("\r\n"));
  std::string shown;
  while (!rest.empty() &&
         (shown.size() < kMaxExplanationBytes ||
          (engine::IsUtf8Continuation(rest[0]) && shown.size() < kMaxExplanationBytes + 3))) {
    const std::string_view word = LeadingWordOf(rest);
    const std::string_view next = word.empty() ? rest.substr(0, 1) : word;
    shown += is_hidden(word) ? "..." : next.substr(0, 40);
    rest.remove_prefix(next.size());
  }
  return std::to_string(answer.status) + (shown.empty() ? "" : ": " + policy::Printable(shown));
}

}  // namespace api
