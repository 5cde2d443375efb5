#include "api/control/shared/halos_forge.h"

#include <re2/re2.h>

#include "engine/base/text.h"

namespace api {

absl::StatusOr<std::string> ForgeKindOfHalos(const std::string& kind) {
  const std::string word = engine::LowerCase(engine::Trim(kind));
  return word == "gh" || word == "auto" ? "" : word;
}

absl::StatusOr<std::string> ForgeUrlOfHalos(const std::string& api_url) {
  static const RE2 own_host(R"(https://api\.(github\.com|[\w.-]+\.ghe\.com))");
  static const RE2 below_site(R"((.+)/api/v[34])");
  const std::string url(engine::Trim(api_url, " /"));
  std::string site;
  if (RE2::FullMatch(url, own_host, &site)) {
    return "https://" + site;
  }
  if (RE2::FullMatch(url, below_site, &site)) {
    return site;
  }
  return absl::InvalidArgumentError(
      "must end in /api/v3 or /api/v4; otherwise give the forge's own URL, in --forge-url or in "
      "the portal's forgeURL");
}

}  // namespace api
