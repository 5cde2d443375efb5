// Implements Kubernetes' named formats, as in format.dns1123Label().validate(name).

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/cel/library.h"
#include "projections/cel/text_formats.h"

namespace projections::cel {
namespace {

bool IsSubdomain(const std::string& text) {
  static const auto* const syntax =
      new re2::RE2(R"([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)");
  return text.size() <= 253 && re2::RE2::FullMatch(text, *syntax);
}

bool IsDnsLabel(const std::string& text) {
  return text.size() <= 63 && text.find('.') == std::string::npos && IsSubdomain(text);
}

bool IsDns1035Label(const std::string& text) {
  return IsDnsLabel(text) && !engine::IsDigit(text[0]);
}

// A prefix may end in a dash. Kubernetes then also ignores the character before it.
template <bool (*IsValid)(const std::string&)>
bool IsPrefixOf(const std::string& text) {
  return IsValid(text.size() > 1 && text.ends_with('-') ? text.substr(0, text.size() - 2) + "a"
                                                        : text);
}

bool IsLabelValue(const std::string& text) {
  static const auto* const syntax = new re2::RE2(R"(([[:alnum:]]([\w.-]*[[:alnum:]])?)?)");
  return text.size() <= 63 && re2::RE2::FullMatch(text, *syntax);
}

bool IsQualifiedName(const std::string& text) {
  const std::size_t slash = text.find('/');
  const std::string name = text.substr(slash + 1);
  return !name.empty() && IsLabelValue(name) &&
         (slash == std::string::npos || IsSubdomain(text.substr(0, slash)));
}

bool IsUuid(const std::string& text) {
  static const auto* const syntax = new re2::RE2("(?i)[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}");
  return re2::RE2::FullMatch(text, *syntax);
}

bool IsDateText(const std::string& text) {
  return ParseDate(text).ok();
}

struct NamedFormat {
  std::string_view function;
  bool (*is_valid)(const std::string&);
};
constexpr auto kNamedFormats = std::to_array<NamedFormat>({
    {"format.dns1123Label", IsDnsLabel},
    {"format.dns1123Subdomain", IsSubdomain},
    {"format.dns1035Label", IsDns1035Label},
    {"format.dns1123LabelPrefix", IsPrefixOf<IsDnsLabel>},
    {"format.dns1123SubdomainPrefix", IsPrefixOf<IsSubdomain>},
    {"format.dns1035LabelPrefix", IsPrefixOf<IsDns1035Label>},
    {"format.qualifiedName", IsQualifiedName},
    {"format.labelValue", IsLabelValue},
    {"format.uuid", IsUuid},
    {"format.uri", IsRequestUri},
    {"format.byte", IsBase64Text},
    {"format.date", IsDateText},
    {"format.datetime", IsDateTimeText},
});

// Returns an optional. A format holds its index in the table.
Value FindFormat(std::string_view function) {
  const auto found = std::ranges::find(kNamedFormats, function, &NamedFormat::function);
  return found == kNamedFormats.end()
             ? Value::Nothing()
             : Value::Something(
                   Value::Opaque(kNamedFormatType, {IntValue(found - kNamedFormats.begin())}));
}

Outcome CalledFormat(const Args& args) {
  return *FindFormat(args.function).optional();
}

Outcome FormatByName(const Args& args) {
  return FindFormat("format." + args[0].text());
}

Outcome Validate(const Args& args) {
  constexpr std::size_t kValidationSteps = 20;
  RETURN_IF_ERROR(args.budget.Spend(kValidationSteps));
  const NamedFormat& format =
      kNamedFormats[static_cast<std::size_t>(args[0].fields()[0].integer())];
  if (format.is_valid(args[1].text())) {
    return Value::Nothing();
  }
  return Value::Something(
      Value(Value::List{Value(absl::StrFormat("must match %s()", format.function))}));
}

}  // namespace

bool IsBase64Text(const std::string& text) {
  return !text.empty() && ParseBase64(text).ok();
}

bool IsDateTimeText(const std::string& text) {
  std::string upper = text;
  std::ranges::replace(upper, 't', 'T');
  std::ranges::replace(upper, 'z', 'Z');
  return ParseTimestamp(upper).ok();
}

Library NamedFormatLibrary() {
  Library library = {{"format.named", "s", FormatByName}, {".validate", "Fs", Validate}};
  for (const NamedFormat& format : kNamedFormats) {
    library.push_back({format.function, "", CalledFormat});
  }
  return library;
}

}  // namespace projections::cel
