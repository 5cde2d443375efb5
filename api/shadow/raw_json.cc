#include "api/shadow/raw_json.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <boost/json/parse.hpp>

#include "api/common/json.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

constexpr std::string_view kJsonBlanks = " \t\r\n";

// Returns the string that starts at `start`, or else the single character there.
std::string_view PieceAt(std::string_view json, std::size_t start) {
  std::size_t last = start;
  if (json[start] == '"') {
    for (++last; json[last] != '"'; ++last) {
      last += json[last] == '\\' ? 1 : 0;
    }
  }
  return json.substr(start, last + 1 - start);
}

// Calls `take` with each name and value inside an object or array, and the character that ends it.
void ForEachJsonPart(std::string_view json, const auto& take) {
  int depth = 0;
  for (std::size_t at = 1, start = 1; at < json.size(); at += PieceAt(json, at).size()) {
    const char c = json[at];
    if (depth == 0 && (c == ':' || c == ',' || c == '}' || c == ']')) {
      const std::string_view part = engine::Trim(json.substr(start, at - start), kJsonBlanks);
      start = at + 1;
      if (!part.empty()) {
        take(part, c);
      }
    }
    depth += static_cast<int>(c == '{' || c == '[') - static_cast<int>(c == '}' || c == ']');
  }
}

}  // namespace

absl::Status CheckJson(std::string_view text, std::size_t max_depth) {
  // Clients that cut a text inside an emoji send half a surrogate pair, which Boost refuses.
  std::string copy(text);
  for (auto at = copy.find("\\u"); at != std::string::npos; at = copy.find("\\u", at + 2)) {
    if (engine::LowerAscii(copy[at + 2]) == 'd') {
      copy[at + 2] = '0';
    }
  }
  boost::json::parse_options options;
  options.max_depth = max_depth;
  boost::system::error_code error;
  boost::json::parse(copy, error, {}, options);
  return error ? absl::InvalidArgumentError("invalid JSON: " + error.message()) : absl::OkStatus();
}

std::string CompactJson(std::string_view json) {
  std::string compact;
  for (std::size_t at = 0; at < json.size();) {
    const std::string_view piece = PieceAt(json, at);
    compact += json[at] > ' ' ? piece : "";
    at += piece.size();
  }
  return compact;
}

std::string Unquote(std::string_view json) {
  if (!json.starts_with('"')) {
    return "";
  }
  if (json.find('\\') == std::string_view::npos) {
    return std::string(json.substr(1, json.size() - 2));
  }
  const JsonParse parsed = ParseJson(json, JsonNumbers::kNearest, /*allow_nul=*/true);
  return std::string(parsed.ok() ? ViewOf(*parsed.value) : "");
}

std::vector<std::string_view> RawElements(std::string_view json) {
  std::vector<std::string_view> elements;
  if (json.starts_with('[')) {
    ForEachJsonPart(json, [&](std::string_view part, char) { elements.push_back(part); });
  } else if (!json.empty() && json != "null") {
    elements.push_back(json);
  }
  return elements;
}

void ForEachNestedMember(
    std::string_view json,
    const std::function<void(std::string_view quoted_name, std::string_view value)>& take) {
  std::string_view before_last;
  std::string_view last;
  for (std::size_t at = 0; at < json.size();) {
    const std::string_view piece = PieceAt(json, at);
    at += piece.size();
    if (piece.front() > ' ') {
      if (last == ":") {
        take(before_last, piece);
      }
      before_last = std::exchange(last, piece);
    }
  }
}

RawObject::RawObject(std::string_view json) {
  json = engine::Trim(json, kJsonBlanks);
  if (!json.starts_with('{')) {
    return;
  }
  std::string_view name;
  ForEachJsonPart(json, [&](std::string_view part, char end) {
    if (end == ':') {
      name = part;
    } else {
      members.push_back({Unquote(name), name, part});
    }
  });
}

std::string_view RawObject::Find(std::string_view name) const {
  std::string_view found;
  for (const Member& member : members) {
    found = member.name == name ? member.value : found;
  }
  return found == "null" ? "" : found;
}

std::int64_t RawObject::Largest(std::initializer_list<std::string_view> names) const {
  double largest = 0;
  for (const std::string_view name : names) {
    // Gemini takes a number in quotes too.
    std::string_view text = Find(name);
    text.remove_prefix(text.starts_with('"') ? 1 : 0);
    double number = 0;
    std::from_chars(text.begin(), text.end(), number);
    largest = std::max(largest, number);
  }
  return static_cast<std::int64_t>(std::min(largest, 1e15));
}

}  // namespace api::shadow
