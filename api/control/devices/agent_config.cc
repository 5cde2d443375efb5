#include "api/control/devices/agent_config.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"

namespace api {

std::string AgentConfig(const Portal& portal, const Enrolled& enrolled) {
  const std::string keys = enrolled.os == "darwin"    ? "/Library/Halos/etc/"
                           : enrolled.os == "windows" ? R"(C:\Program Files\Halos\etc\)"
                                                      : "/etc/halos/";
  const auto route = [&portal](const char* name) {
    return YamlString(portal.base_url + "/api/v1/fleet/" + name);
  };
  const engine::Timestamp whole_second = {enrolled.at.micros / 1'000'000 * 1'000'000};
  const std::string registry =
      portal.registry.empty() ? "" : "registry: " + YamlString(portal.registry) + "\n";
  std::string yaml = absl::StrFormat(
      "# enrolled %s, device %s, keep mode 0600\n"
      "%s"
      "org: %s\n"
      "ringEndpoint: %s\n"
      "deviceToken: %s\n"
      "pubkey: %srelease.pub\n"
      "interval: 15m\n"
      "reportURL: %s\n",
      engine::FormatTimestamp(whole_second), enrolled.device_id, registry, YamlString(enrolled.org),
      route("ring"), enrolled.device_token, keys, route("report"));
  if (portal.registry_plain_http) {
    yaml += "plainHTTP: true\n";
  }
  if (enrolled.has_kill_key) {
    absl::StrAppendFormat(&yaml, "killSwitch:\n  url: %s\n  pubkey: %skillswitch.pub\n",
                          route("killswitch"), keys);
  }
  return yaml;
}

}  // namespace api
