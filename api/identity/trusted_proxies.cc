#include "api/identity/trusted_proxies.h"

#include <algorithm>
#include <charconv>
#include <string>

#include <absl/strings/str_format.h>
#include <arpa/inet.h>

#include "api/http/request.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::array<std::uint8_t, 12> kV4Prefix = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};

// Without its port and brackets.
std::string_view HostOf(std::string_view remote_address) {
  if (remote_address.starts_with('[')) {
    const std::size_t end = remote_address.find(']');
    return end == std::string_view::npos ? remote_address : remote_address.substr(1, end - 1);
  }
  const std::size_t colon = remote_address.find(':');
  const bool is_bare_v6 = colon != remote_address.rfind(':');
  return is_bare_v6 ? remote_address : remote_address.substr(0, colon);
}

// Joins all `X-Forwarded-For` headers, with a comma before each.
std::string ForwardedHops(const Request& request) {
  std::string hops;
  for (const HeaderField& field : request.headers()) {
    if (EqualsIgnoreCase(field.name, "X-Forwarded-For")) {
      hops.append(",").append(field.value);
    }
  }
  return hops;
}

}  // namespace

bool TrustedProxies::ReadAddress(std::string_view text, Address& address, bool& is_v4) {
  const std::string terminated(text);
  is_v4 = text.find(':') == std::string_view::npos;
  if (is_v4) {
    std::ranges::copy(kV4Prefix, address.begin());
    return inet_pton(AF_INET, terminated.c_str(), address.data() + kV4Prefix.size()) == 1;
  }
  return inet_pton(AF_INET6, terminated.c_str(), address.data()) == 1;
}

bool TrustedProxies::ReadNetwork(std::string_view text, Network& network) {
  const std::size_t slash = text.find('/');
  bool is_v4 = false;
  if (!ReadAddress(text.substr(0, slash), network.address, is_v4)) {
    return false;
  }
  const int width = is_v4 ? 32 : 128;
  int bits = width;
  if (slash != std::string_view::npos) {
    const std::string_view digits = text.substr(slash + 1);
    const char* last = digits.data() + digits.size();
    const auto [end, error] = std::from_chars(digits.data(), last, bits);
    if (error != std::errc() || end != last || bits < 0 || bits > width) {
      return false;
    }
  }
  network.bits = bits + (128 - width);
  return true;
}

bool TrustedProxies::IsIn(const Network& network, const Address& address) {
  for (int bit = 0; bit < network.bits; ++bit) {
    const auto byte = static_cast<std::size_t>(bit / 8);
    const int mask = 0x80 >> bit % 8;
    if (((address[byte] ^ network.address[byte]) & mask) != 0) {
      return false;
    }
  }
  return true;
}

absl::StatusOr<TrustedProxies> TrustedProxies::Parse(std::string_view text) {
  TrustedProxies proxies;
  while (true) {
    const std::size_t comma = text.find(',');
    const std::string_view part = engine::Trim(text.substr(0, comma));
    if (!ReadNetwork(part, proxies.networks_.emplace_back())) {
      return absl::InvalidArgumentError(
          absl::StrFormat("'%s' is not a network such as 10.0.0.0/8", part));
    }
    if (comma == std::string_view::npos) {
      return proxies;
    }
    text.remove_prefix(comma + 1);
  }
}

bool TrustedProxies::Contains(std::string_view host) const {
  Address address;
  bool is_v4 = false;
  return ReadAddress(host, address, is_v4) &&
         std::ranges::any_of(networks_,
                             [&address](const Network& network) { return IsIn(network, address); });
}

bool TrustedProxies::Trust(std::string_view remote_address) const {
  return networks_.empty() || GUARD("tenant.trusted-proxy", Contains(HostOf(remote_address)));
}

std::string TrustedProxies::ClientOf(const Request& request) const {
  std::string client(HostOf(request.remote_address()));
  std::string hops = ForwardedHops(request);
  while (!hops.empty() && GUARD("audit.trusted-hop", Contains(client))) {
    const std::size_t comma = hops.rfind(',');
    const std::string_view hop = HostOf(engine::Trim(std::string_view(hops).substr(comma + 1)));
    Address address;
    bool is_v4 = false;
    if (!ReadAddress(hop.substr(0, hop.find('%')), address, is_v4)) {
      break;
    }
    // One client has one spelling, also where a proxy maps IPv4 into IPv6.
    is_v4 = std::equal(kV4Prefix.begin(), kV4Prefix.end(), address.begin());
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(is_v4 ? AF_INET : AF_INET6, address.data() + (is_v4 ? kV4Prefix.size() : 0),
              text.data(), text.size());
    client = text.data();
    hops.resize(comma);
  }
  return client;
}

bool IsForwarded(const Request& request) {
  static constexpr std::string_view kFamily = "X-Forwarded-";
  static constexpr std::string_view kNames[] = {"Forwarded", "Via", "X-Real-IP", "True-Client-IP",
                                                "CF-Connecting-IP"};
  return std::ranges::any_of(request.headers(), [](const HeaderField& field) {
    const std::string_view name = field.name;
    return EqualsIgnoreCase(name.substr(0, kFamily.size()), kFamily) ||
           std::ranges::any_of(
               kNames, [name](std::string_view known) { return EqualsIgnoreCase(name, known); });
  });
}

}  // namespace api
