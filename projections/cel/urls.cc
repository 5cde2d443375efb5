// Implements Kubernetes' URL library. A URL is absolute, or is an absolute path.

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "engine/base/bytes.h"
#include "engine/base/percent.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/cel/library.h"
#include "projections/cel/text_formats.h"

namespace projections::cel {
namespace {

enum UrlField {
  kScheme,
  kHost,
  kHostname,
  kPort,
  kPath,
  kQuery,
  kUser,
  kOpaquePart,
  kFragment,
  kUrlFields
};

bool IsUnreservedOr(char c, std::string_view others) {
  const char lower = engine::LowerAscii(c);
  return (lower >= 'a' && lower <= 'z') || engine::IsDigit(c) || c == '-' || c == '_' || c == '.' ||
         c == '~' || others.find(c) != std::string_view::npos;
}

// The escapes in `path` must be valid.
Value EscapedPath(std::string_view path) {
  if (std::ranges::all_of(path, [](char c) { return IsUnreservedOr(c, "$&+,/:;=@!'()*[]%"); })) {
    return TextValue(path);
  }
  const std::string plain = engine::DecodePercents(path).bytes;
  std::string out;
  for (const char c : plain) {
    if (IsUnreservedOr(c, "$&+,/:;=@")) {
      out += c;
    } else {
      absl::StrAppendFormat(&out, "%%%02X", static_cast<unsigned char>(c));
    }
  }
  return Value(std::move(out));
}

Outcome Query(const Args& args) {
  std::string_view rest = args[0].fields()[kQuery].text();
  RETURN_IF_ERROR(args.budget.Spend(2 * rest.size()));
  std::map<std::string, Value::List> lists;
  while (!rest.empty()) {
    std::string_view pair = TakeUntil(rest, '&');
    // Go drops the pairs that it cannot read.
    if (pair.empty() || pair.find(';') != std::string_view::npos ||
        !engine::DecodePercents(pair).is_valid) {
      continue;
    }
    const std::string key = engine::DecodePercents(TakeUntil(pair, '='), ' ').bytes;
    const std::string value = engine::DecodePercents(pair, ' ').bytes;
    if (!engine::IsUtf8(key) || !engine::IsUtf8(value)) {
      return absl::InvalidArgumentError("the query is not UTF-8");
    }
    lists[key].emplace_back(value);
  }
  Value::Map query;
  for (auto& [key, list] : lists) {
    query.emplace(key, Value(std::move(list)));
  }
  return Value(std::move(query));
}

bool ReadAuthority(std::string_view authority, Value::List& fields) {
  static const auto* const syntax =
      new re2::RE2(R"(([\w.:~!$&'()*+,;=%@-]*@)?)"
                   R"(([\w.:~!$&'()*+,;=<>"\[\]-]|[^\x00-\x7F]|%25|%[89a-fA-F])*)");
  if (!re2::RE2::FullMatch(std::string(authority), *syntax) ||
      !engine::DecodePercents(authority).is_valid) {
    return false;
  }
  const std::string host = engine::DecodePercents(authority.substr(authority.rfind('@') + 1)).bytes;
  std::string_view name = host;
  const bool has_brackets = host.starts_with('[');
  const std::size_t colon = host.rfind(':');
  if (colon != std::string::npos && !(has_brackets && host.ends_with(']'))) {
    fields[kPort] = TextValue(name.substr(colon + 1));
    name = name.substr(0, colon);
  }
  if (has_brackets ? !name.ends_with(']') ||
                         !IsIpv6Text(host.substr(1, std::min(name.find('%'), name.size() - 1) - 1))
                   : host.find('[') != std::string::npos) {
    return false;
  }
  fields[kUser] = TextValue(authority.substr(0, authority.rfind('@') + 1));
  fields[kHost] = Value(host);
  fields[kHostname] = TextValue(has_brackets ? name.substr(1, name.size() - 2) : name);
  return engine::IsUtf8(host) && std::ranges::all_of(fields[kPort].text(), engine::IsDigit);
}

// Reads as Go's url.ParseRequestURI does, for which `#` is an ordinary character. In a reference,
// `//` starts a host even without a scheme.
bool ReadUri(std::string_view text, bool is_reference, Value::List& fields) {
  static const auto* const syntax =
      new re2::RE2(R"(\*|(/|[a-zA-Z][a-zA-Z0-9+.-]*:)[^\x00-\x1F\x7F]*)");
  if (!re2::RE2::FullMatch(std::string(text), *syntax)) {
    return false;
  }
  fields.assign(kUrlFields, TextValue(""));
  std::string_view rest = TakeUntil(text, '?');
  fields[kQuery] = TextValue(text);
  if (!rest.starts_with('/') && rest != "*") {
    fields[kScheme] = Value(engine::LowerCase(TakeUntil(rest, ':')));
    if (!rest.starts_with('/')) {
      fields[kOpaquePart] = TextValue(rest);
      return true;
    }
  }
  const bool has_scheme = !fields[kScheme].text().empty();
  if (rest.starts_with("//") && (has_scheme || (is_reference && !rest.starts_with("///")))) {
    const std::size_t end = std::min(rest.find('/', 2), rest.size());
    if (!ReadAuthority(rest.substr(2, end - 2), fields)) {
      return false;
    }
    rest.remove_prefix(end);
  }
  fields[kPath] = TextValue(rest);
  return engine::DecodePercents(rest).is_valid;
}

Outcome ReadUrl(const Args& args) {
  constexpr std::size_t kUrlSteps = 20;
  RETURN_IF_ERROR(args.budget.Spend(kUrlSteps));
  const bool is_valid = IsRequestUri(args[0].text());
  if (args.function == "isURL") {
    return Value(is_valid);
  }
  // Kubernetes checks the whole text, and then takes the fields from the text before the fragment.
  std::string_view rest = args[0].text();
  Value::List fields;
  if (!is_valid || !ReadUri(TakeUntil(rest, '#'), /*is_reference=*/true, fields) ||
      !engine::DecodePercents(rest).is_valid) {
    return absl::InvalidArgumentError("the string is not an absolute URL or path");
  }
  RETURN_IF_ERROR(args.budget.Spend(ByteLength(fields[kPath])));
  fields[kPath] = EscapedPath(fields[kPath].text());
  fields[kFragment] = TextValue(rest);
  return Value::Opaque(kUrlType, std::move(fields));
}

}  // namespace

bool IsRequestUri(const std::string& text) {
  Value::List fields;
  return ReadUri(text, /*is_reference=*/false, fields);
}

Library UrlLibrary() {
  return {
      {"url", "s", ReadUrl},
      {"isURL", "s", ReadUrl},
      {".getScheme", "U", GetField<kScheme>},
      {".getHost", "U", GetField<kHost>},
      {".getHostname", "U", GetField<kHostname>},
      {".getPort", "U", GetField<kPort>},
      {".getEscapedPath", "U", GetField<kPath>},
      {".getQuery", "U", Query},
  };
}

}  // namespace projections::cel
