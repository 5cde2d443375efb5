// Implements Kubernetes' IP and CIDR libraries. An IP holds its 4 or 16 bytes, and a CIDR holds
// an IP and a prefix length.

#include <absl/strings/str_format.h>
#include <arpa/inet.h>

#include "engine/base/status_macros.h"
#include "projections/cel/conversions.h"
#include "projections/cel/library.h"
#include "projections/cel/text_formats.h"

namespace projections::cel {
namespace {

const std::string& AddressOf(const Value& ip) {
  return ip.fields()[0].bytes();
}

Value IpValue(std::string address) {
  return Value::Opaque(kIpType, {Value::Bytes(std::move(address))});
}

Outcome ParseIp(std::string_view text) {
  const bool is_v6 = text.find(':') != std::string_view::npos;
  std::string address(is_v6 ? 16 : 4, '\0');
  if (text.find('\0') != std::string_view::npos ||
      inet_pton(is_v6 ? AF_INET6 : AF_INET, std::string(text).c_str(), address.data()) != 1) {
    return absl::InvalidArgumentError("the string is not an IP address");
  }
  if (address.starts_with(std::string(10, '\0') + "\xFF\xFF")) {
    return absl::InvalidArgumentError("an IPv4-mapped IPv6 address is not allowed");
  }
  return IpValue(std::move(address));
}

Outcome ParseCidr(std::string_view text) {
  ASSIGN_OR_RETURN(const Value ip, ParseIp(TakeUntil(text, '/')));
  const Outcome bits = ParseNumber<std::uint64_t>(text);
  if (!bits.ok() || bits->natural() > AddressOf(ip).size() * 8 ||
      (text.size() > 1 && text[0] == '0')) {
    return absl::InvalidArgumentError("the CIDR has no valid prefix length");
  }
  return Value::Opaque(kCidrType, {ip, IntValue(bits->natural())});
}

// Returns the 16 bits at an index.
unsigned GroupOf(const std::string& address, std::size_t index) {
  return static_cast<unsigned char>(address[2 * index]) * 256U +
         static_cast<unsigned char>(address[2 * index + 1]);
}

std::string IpText(const Value& ip) {
  const std::string& address = AddressOf(ip);
  // The C library would write these addresses with dots.
  if (address.starts_with(std::string(12, '\0')) && GroupOf(address, 6) != 0) {
    return absl::StrFormat("::%x:%x", GroupOf(address, 6), GroupOf(address, 7));
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(address.size() == 4 ? AF_INET : AF_INET6, address.data(), text.data(),
                   text.size());
}

Outcome CidrText(const Args& args) {
  const Value::List& fields = args[0].fields();
  return Value(absl::StrFormat("%s/%d", IpText(fields[0]), fields[1].integer()));
}

Outcome IsCanonical(const Args& args) {
  ASSIGN_OR_RETURN(const Value ip, ParseIp(args[0].text()));
  return Value(IpText(ip) == args[0].text());
}

std::string MaskedAddress(const Value& ip, std::int64_t bits) {
  std::string address = AddressOf(ip);
  for (char& byte : address) {
    byte = static_cast<char>(byte & (0xFF00 >> std::clamp<std::int64_t>(bits, 0, 8)));
    bits -= 8;
  }
  return address;
}

bool Covers(const Value& cidr, const Value& ip) {
  const std::int64_t bits = cidr.fields()[1].integer();
  return MaskedAddress(cidr.fields()[0], bits) == MaskedAddress(ip, bits);
}

Outcome Masked(const Args& args) {
  const Value::List& fields = args[0].fields();
  return Value::Opaque(kCidrType,
                       {IpValue(MaskedAddress(fields[0], fields[1].integer())), fields[1]});
}

Outcome ContainsIp(const Args& args) {
  ASSIGN_OR_RETURN(const Value ip,
                   args[1].kind() == Value::Kind::kText ? ParseIp(args[1].text()) : args[1]);
  return Value(Covers(args[0], ip));
}

Outcome ContainsCidr(const Args& args) {
  ASSIGN_OR_RETURN(const Value other,
                   args[1].kind() == Value::Kind::kText ? ParseCidr(args[1].text()) : args[1]);
  return Value(Covers(args[0], other.fields()[0]) &&
               args[0].fields()[1].integer() <= other.fields()[1].integer());
}

// Returns the name of the method that is true for the address, if there is one.
std::string_view AddressClass(const std::string& address) {
  const bool is_v4 = address.size() == 4;
  const unsigned first = GroupOf(address, 0);
  const std::size_t zeros = address.find_first_not_of('\0');
  if (zeros == std::string::npos) {
    return ".isUnspecified";
  }
  if (is_v4 ? first >> 8 == 127 : zeros == 15 && address.back() == 1) {
    return ".isLoopback";
  }
  if (is_v4 ? first == 0xA9FE : (first & 0xFFC0) == 0xFE80) {
    return ".isLinkLocalUnicast";
  }
  if (is_v4 ? first == 0xE000 && address[2] == 0 : (first & 0xFF0F) == 0xFF02) {
    return ".isLinkLocalMulticast";
  }
  const bool is_multicast = is_v4 ? first >> 12 == 0xE : first >> 8 == 0xFF;
  return is_multicast || address == "\xFF\xFF\xFF\xFF" ? "" : ".isGlobalUnicast";
}

Outcome IsOfClass(const Args& args) {
  return Value(AddressClass(AddressOf(args[0])) == args.function);
}

}  // namespace

bool IsIpv6Text(const std::string& text) {
  in6_addr address{};
  return text.find('\0') == std::string::npos && inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

Library NetworkLibrary() {
  return {
      {"ip", "s", Parsed<ParseIp>},
      {"isIP", "s", Parses<ParseIp>},
      {"ip.isCanonical", "s", IsCanonical},
      {"string", "I", [](const Args& args) -> Outcome { return Value(IpText(args[0])); }},
      {".family", "I",
       [](const Args& args) -> Outcome {
         return IntValue(AddressOf(args[0]).size() == 4 ? 4 : 6);
       }},
      {".isUnspecified", "I", IsOfClass},
      {".isLoopback", "I", IsOfClass},
      {".isLinkLocalUnicast", "I", IsOfClass},
      {".isLinkLocalMulticast", "I", IsOfClass},
      {".isGlobalUnicast", "I", IsOfClass},
      {"cidr", "s", Parsed<ParseCidr>},
      {"isCIDR", "s", Parses<ParseCidr>},
      {"string", "C", CidrText},
      {".ip", "C", GetField<0>},
      {".prefixLength", "C", GetField<1>},
      {".masked", "C", Masked},
      {".containsIP", "CI", ContainsIp},
      {".containsIP", "Cs", ContainsIp},
      {".containsCIDR", "CC", ContainsCidr},
      {".containsCIDR", "Cs", ContainsCidr},
  };
}

}  // namespace projections::cel
