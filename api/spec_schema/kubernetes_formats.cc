#include "api/spec_schema/kubernetes_formats.h"

#include <array>
#include <cmath>
#include <cstdlib>

#include <re2/re2.h>

#include "engine/base/text.h"
#include "projections/cel/text_formats.h"

namespace api {
namespace {

namespace cel = projections::cel;

template <std::size_t Size>
struct RegexText {
  // NOLINTNEXTLINE(google-explicit-constructor): a literal is the template's argument.
  constexpr RegexText(const char (&literal)[Size]) { std::copy_n(literal, Size, text); }
  char text[Size] = {};
};

template <RegexText Source>
const re2::RE2& Regex() {
  static const auto* const regex = new re2::RE2(Source.text);
  return *regex;
}

template <RegexText Source>
bool Spells(const std::string& text) {
  return re2::RE2::FullMatch(text, Regex<Source>());
}

// Kubernetes allows leading zeros.
bool IsIpv4Text(const std::string& text) {
  return Spells<R"((0*(1?\d?\d|2[0-4]\d|25[0-5])\.){4})">(text + ".");
}

// The format ipv4 also takes an IPv6 address that ends in one.
bool IsDottedIpText(const std::string& text) {
  const std::size_t start = text.rfind(':') + 1;
  return IsIpv4Text(text.substr(start)) &&
         (start == 0 || cel::IsIpv6Text(text.substr(0, start) + "0:0"));
}

bool IsCidrText(const std::string& text) {
  std::string address;
  int bits = 0;
  return re2::RE2::FullMatch(text, Regex<R"(([^/]+)/(\d+))">(), &address, &bits) &&
         (IsIpv4Text(address) ? bits <= 32 : cel::IsIpv6Text(address) && bits <= 128);
}

bool IsHostnameText(const std::string& text) {
  return text.size() <= 255 && Spells<R"(([^.]{1,63}\.)+)">(text + ".") &&
         Spells<R"(([\d\pL\pS]+(-+[\d\pL\pS]+)*\.)+)">(text + ".") &&
         !Spells<R"(.*\.(.|\d+))">(text);
}

bool IsEmailText(const std::string& text) {
  std::string address = text;
  // A comment may follow the address, and a name may precede it.
  re2::RE2::Replace(&address, Regex<R"(\([^()[:cntrl:]]*\) *$)">(), "");
  re2::RE2::Replace(&address,
                    Regex<R"(^(?:"(?:[^"\\[:cntrl:]]|\\.)*"|[^<>",:;@[:cntrl:]])*<(.*)> *$)">(),
                    R"(\1)");
  std::string ip;
  if (re2::RE2::PartialMatch(address, Regex<R"(@\[([^@]*)\] *$)">(), &ip) &&
      (IsIpv4Text(ip) || cel::IsIpv6Text(ip))) {
    address.replace(address.rfind('@'), std::string::npos, "@ip");
  }
  return Spells<R"( *("([^"\\[:cntrl:]]|\\.)+"|(\.?[^][:cntrl:] ()<>[;@\\,.":])+)@)"
                R"((\.?[^][:cntrl:] ()<>[;@\\,.":])+ *)">(address) &&
         !Spells<R"( *\..*|.*@\.[^@]*)">(address);
}

bool IsMacText(const std::string& text) {
  const auto digits = std::ranges::count_if(text, [](char c) { return c > '.' && c != ':'; });
  return (digits == 12 || digits == 16 || digits == 40) && Spells<R"([[:xdigit:]:.-]+)">(text) &&
         Spells<R"(\w\w(:\w\w)+|\w\w(-\w\w)+|\w{4}(\.\w{4})+)">(text);
}

// The version '\0' stands for any.
template <char Version>
bool IsUuidText(const std::string& text) {
  if (!Spells<"[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){4}[[:xdigit:]]{8}">(text)) {
    return false;
  }
  std::string digits = text;
  std::erase(digits, '-');
  return (Version == '\0' || digits[12] == Version) &&
         (Version < '4' || Spells<".{16}[89abAB].*">(digits));
}

bool IsLongNameText(const std::string& text) {
  return text.size() <= 253 && Spells<R"([a-z\d]+((-+|\.)[a-z\d]+)*)">(text);
}

constexpr auto kKubernetesFormats = std::to_array<KubernetesFormat>({
    {"bsonobjectid", Spells<"[[:xdigit:]]{24}">},
    {"byte", cel::IsBase64Text},
    {"cidr", IsCidrText},
    {"creditcard"},
    {"date-time", cel::IsDateTimeText},
    {"duration", [](const std::string& text) { return DurationNanoseconds(text).has_value(); }},
    {"email", IsEmailText},
    {"hexcolor", Spells<"#?([[:xdigit:]]{3}){1,2}">},
    {"hostname", IsHostnameText},
    {"ipv4", IsDottedIpText},
    {"ipv6", cel::IsIpv6Text},
    {"isbn"},
    {"isbn10"},
    {"isbn13"},
    {"k8s-long-name", IsLongNameText},
    {"k8s-short-name", Spells<R"([a-z\d]([a-z\d-]{0,61}[a-z\d])?)">},
    {"mac", IsMacText},
    {"password", [](const std::string& /*text*/) { return true; }},
    {"rgbcolor"},
    {"ssn"},
    {"uri", cel::IsRequestUri},
    {"uuid", IsUuidText<'\0'>},
    {"uuid3", IsUuidText<'3'>},
    {"uuid4", IsUuidText<'4'>},
    {"uuid5", IsUuidText<'5'>},
});

// Returns 0 for an unknown unit.
double NanosecondsPer(const std::string& unit) {
  using Unit = std::pair<bool (*)(const std::string&), double>;
  for (const auto& [names, length] :
       {Unit{&Spells<"ns|nano.*">, 1}, Unit{&Spells<R"([u\x{B5}\x{3BC}]s|micro.*)">, 1e3},
        Unit{&Spells<"ms|milli.*">, 1e6}, Unit{&Spells<"s|sec.*">, 1e9},
        Unit{&Spells<"m|min.*">, 60e9}, Unit{&Spells<"hr?|hour.*">, 3600e9},
        Unit{&Spells<"d|day.*">, 86'400e9}, Unit{&Spells<"wk?|week.*">, 604'800e9}}) {
    if (names(unit)) {
      return length;
    }
  }
  return 0;
}

}  // namespace

const KubernetesFormat* FindKubernetesFormat(std::string_view name) {
  const auto undashed = [](const KubernetesFormat& format) {
    std::string letters(format.name);
    std::erase(letters, '-');
    return letters;
  };
  const auto* const found = std::ranges::find(kKubernetesFormats, undashed({name}), undashed);
  return found == kKubernetesFormats.end() ? nullptr : found;
}

std::optional<std::int64_t> DurationNanoseconds(const std::string& text) {
  re2::StringPiece rest(text);
  re2::RE2::Consume(&rest, Regex<"[+-]">());
  if (rest == "0") {
    return 0;
  }
  long double total = 0;
  bool has_unit = false;
  std::string number;
  std::string unit;
  // Kubernetes skips all that is not a number with a known unit, and so reads `PT5M` and `1h, 2m`.
  while (re2::RE2::FindAndConsume(&rest, Regex<R"((\d+\.?\d*|\.\d+)\s*([a-zA-Z\x{B5}\x{3BC}]+))">(),
                                  &number, &unit)) {
    if (const double length = NanosecondsPer(engine::LowerCase(unit)); length > 0) {
      has_unit = true;
      total += std::strtold(number.c_str(), nullptr) * length;
    }
  }
  if (!has_unit || total > 0x1p63L - 1) {
    return std::nullopt;
  }
  return std::llround(text.starts_with('-') ? -total : total);
}

}  // namespace api
