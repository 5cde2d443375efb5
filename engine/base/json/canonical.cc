#include "engine/base/json/canonical.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include <absl/container/inlined_vector.h>

#include "engine/base/json/text.h"

namespace engine::inline libhalo {
namespace {

// UTF-16 order differs from byte order only where a character beyond U+FFFF (lead byte F0 to F4,
// surrogates D800 to DFFF) meets one of U+E000 to U+FFFF (lead byte EE or EF).
bool Utf16Less(std::string_view a, std::string_view b) {
  const auto [in_a, in_b] = std::mismatch(a.begin(), a.end(), b.begin(), b.end());
  if (in_a == a.end() || in_b == b.end()) {
    return in_a == a.end() && in_b != b.end();
  }
  const auto byte_a = static_cast<unsigned char>(*in_a);
  const auto byte_b = static_cast<unsigned char>(*in_b);
  const bool a_is_beyond = byte_a >= 0xF0;
  const bool b_is_beyond = byte_b >= 0xF0;
  if (a_is_beyond != b_is_beyond && byte_a >= 0xEE && byte_b >= 0xEE) {
    return a_is_beyond;
  }
  return byte_a < byte_b;
}

void AppendObject(const JsonObject& object, std::string& out) {
  absl::InlinedVector<const boost::json::key_value_pair*, 16> members;
  members.reserve(object.size());
  for (const auto& member : object) {
    members.push_back(&member);
  }
  std::sort(members.begin(), members.end(), [](const auto* a, const auto* b) {
    return Utf16Less({a->key().data(), a->key().size()}, {b->key().data(), b->key().size()});
  });
  out.push_back('{');
  bool first = true;
  for (const auto* member : members) {
    if (!std::exchange(first, false)) {
      out.push_back(',');
    }
    AppendJsonText({member->key().data(), member->key().size()}, out);
    out.push_back(':');
    AppendCanonicalJson(member->value(), out);
  }
  out.push_back('}');
}

void AppendArray(const JsonArray& array, std::string& out) {
  out.push_back('[');
  bool first = true;
  for (const JsonValue& element : array) {
    if (!std::exchange(first, false)) {
      out.push_back(',');
    }
    AppendCanonicalJson(element, out);
  }
  out.push_back(']');
}

}  // namespace

void AppendCanonicalJson(const JsonValue& value, std::string& out) {
  switch (value.kind()) {
    case boost::json::kind::null:
      out += "null";
      break;
    case boost::json::kind::bool_:
      out += value.get_bool() ? "true" : "false";
      break;
    case boost::json::kind::int64:
      AppendInteger(value.get_int64(), out);
      break;
    case boost::json::kind::uint64:
      AppendInteger(value.get_uint64(), out);
      break;
    case boost::json::kind::double_:
      AppendJsonNumber(value.get_double(), out);
      break;
    case boost::json::kind::string:
      AppendJsonText({value.get_string().data(), value.get_string().size()}, out);
      break;
    case boost::json::kind::array:
      AppendArray(value.get_array(), out);
      break;
    case boost::json::kind::object:
      AppendObject(value.get_object(), out);
      break;
  }
}

std::string CanonicalJson(const JsonValue& value) {
  std::string out;
  AppendCanonicalJson(value, out);
  return out;
}

bool JsonEquals(const JsonValue& a, const JsonValue& b) {
  return CanonicalJson(a) == CanonicalJson(b);
}

}  // namespace engine::inline libhalo
