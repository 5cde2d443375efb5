#include "projections/conditions/redaction.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "engine/base/guard.h"
#include "projections/cel/json.h"
#include "projections/search/json_scan.h"

namespace projections {
namespace {

constexpr auto kSecretWords = std::to_array<std::string_view>(
    {"password",    "secret",     "token",      "apikey",     "api_key",    "privatekey",
     "secretkey",   "accesskey",  "sshkey",     "accountkey", "servicekey", "encryptionkey",
     "registrykey", "signingkey", "credential", "passphrase", "private",    "auth",
     "connection",  "cert",       "kubeconfig", "bearer"});

cel::Value RedactedAt(const cel::Value& value, int depth) {
  if (!GUARD("conditions.redaction-depth", depth <= kMaxRedactionDepth)) {
    return cel::Value(std::string(kRedacted));
  }
  if (value.kind() == cel::Value::Kind::kList) {
    cel::Value::List list;
    for (const cel::Value& element : value.list()) {
      list.push_back(RedactedAt(element, depth + 1));
    }
    return cel::Value(std::move(list));
  }
  if (value.kind() != cel::Value::Kind::kMap) {
    return value;
  }
  cel::Value::Map map;
  for (const auto& [member, part] : value.map()) {
    map.emplace(member, GUARD("conditions.redaction", !SoundsSecret(member))
                            ? RedactedAt(part, depth + 1)
                            : cel::Value(std::string(kRedacted)));
  }
  return cel::Value(std::move(map));
}

// A shorter text is parsed at once, which is quicker than in parts.
constexpr std::size_t kLazyBytes = 256;
// Parsing and redacting so many bytes takes about as long as a step of an expression.
constexpr std::size_t kParsedBytesPerStep = 4;

cel::Value Parsed(std::string_view json, std::size_t& steps) {
  steps +=
      1 + json.size() / (json.starts_with('"') ? cel::kScannedBytesPerStep : kParsedBytesPerStep);
  return cel::ValueOfJson(json).value_or(cel::Value());
}

cel::Value RedactedJsonAt(std::string_view json, int depth, std::size_t& steps);

cel::Value::List ElementsOf(std::string_view array, int depth, std::size_t& steps) {
  steps += array.size() / cel::kScannedBytesPerStep;
  cel::Value::List list;
  for (search::JsonMembers element(array); element.Next();) {
    list.push_back(RedactedJsonAt(element.value().text, depth + 1, steps));
  }
  return list;
}

cel::Value::Map MembersOf(std::string_view object, int depth, std::size_t& steps) {
  steps += object.size() / cel::kScannedBytesPerStep;
  cel::Value::Map map;
  for (search::JsonMembers member(object); member.Next();) {
    std::string key(member.key());
    if (key.find('\\') != std::string::npos) {
      key = cel::ValueOfJson(std::string(1, '"').append(key).append(1, '"'))
                .value_or(cel::Value(key))
                .text();
    }
    map.emplace(key, GUARD("conditions.lazy-redaction", !SoundsSecret(key))
                         ? RedactedJsonAt(member.value().text, depth + 1, steps)
                         : cel::Value(std::string(kRedacted)));
  }
  return map;
}

cel::Value RedactedJsonAt(std::string_view json, int depth, std::size_t& steps) {
  const bool is_lazy =
      GUARD_AGAINST("conditions.lazy", json.size() >= kLazyBytes) && depth <= kMaxRedactionDepth;
  if (is_lazy && json.starts_with('{')) {
    return cel::Value::LazyMap([json, depth, &steps] { return MembersOf(json, depth, steps); });
  }
  if (is_lazy && json.starts_with('[')) {
    return cel::Value::LazyList([json, depth, &steps] { return ElementsOf(json, depth, steps); });
  }
  return RedactedAt(Parsed(json, steps), depth);
}

}  // namespace

cel::Value RedactedJson(std::string_view json, std::size_t& steps) {
  return RedactedJsonAt(json, 0, steps);
}

bool SoundsSecret(std::string_view member) {
  std::string lower(member);
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return std::ranges::any_of(kSecretWords, [&lower](std::string_view word) {
    return lower.find(word) != std::string::npos;
  });
}

}  // namespace projections
