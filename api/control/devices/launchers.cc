#include "api/control/devices/launchers.h"

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/http_client/transfer.h"
#include "engine/base/text.h"

namespace api {
namespace {

// This is Ubuntu 24.04 with curl and git.
constexpr char kDefaultImage[] = "buildpack-deps:noble-scm";

constexpr char kDevcontainer[] = R"({
  "name": %s,
  "image": %s,
  "features": {
    %s: {%s
      "firewall": true
    }
  },
  "runArgs": ["--cap-add=NET_ADMIN", "--cap-add=NET_RAW"]
}
)";

// Returns the checksums in the form that the Feature reads: `amd64=HEX,arm64=HEX`.
std::string LinuxChecksums(const Portal& portal) {
  std::string list;
  for (const std::string arch : {"amd64", "arm64"}) {
    if (const auto sum = portal.halod_sha256.find("linux-" + arch);
        sum != portal.halod_sha256.end()) {
      absl::StrAppendFormat(&list, "%s%s=%s", list.empty() ? "" : ",", arch, sum->second);
    }
  }
  return list;
}

std::string JsonString(std::string_view text) {
  std::string json;
  engine::AppendJsonText(text, json);
  return json;
}

std::string DevcontainerFile(const Portal& portal, const Launch& launch) {
  std::string options;
  const auto option = [&options](const char* name, std::string_view value) {
    absl::StrAppendFormat(&options, "\n      \"%s\": %s,", name, JsonString(value));
  };
  option("registry", portal.registry);
  option("org", launch.org);
  option("ring", launch.ring);
  option("halodUrl", portal.halod_url);
  option("halodSha256", LinuxChecksums(portal));
  // An option becomes an environment variable of one line. The Feature restores the line ends.
  option("pubkeyPem", Substitute(engine::Trim(portal.release_key_pem, "\n"), {{"\n", "\\n"}}));
  // The Feature refuses a port.
  if (const UrlOrigin gateway = OriginOfUrl(launch.gateway_url); !gateway.host.empty()) {
    option("gatewayHost", gateway.host);
  }
  return absl::StrFormat(
      kDevcontainer, JsonString(launch.org + "-dev"),
      JsonString(portal.devcontainer_image.empty() ? kDefaultImage : portal.devcontainer_image),
      JsonString(portal.devcontainer_feature), options);
}

}  // namespace

bool IsLauncher(std::string_view name) {
  return name == "laptop" || name == "devcontainer" || name == "codespaces" || name == "coder";
}

std::string MissingForLauncher(const Portal& portal, std::string_view launcher) {
  if (launcher == "codespaces") {
    return portal.codespaces_url.empty() ? "codespacesURL" : "";
  }
  if (launcher == "coder") {
    return portal.coder_url.empty() ? "coderURL" : "";
  }
  std::string missing;
  const auto lacks = [&missing](bool is_missing, const char* what) {
    if (is_missing) {
      missing.append(missing.empty() ? "" : ", ").append(what);
    }
  };
  const bool is_container = launcher == "devcontainer";
  lacks(!is_container && portal.base_url.empty(), "baseURL");
  lacks(is_container && portal.devcontainer_feature.empty(), "devcontainerFeature");
  lacks(portal.registry.empty(), "registry");
  lacks(portal.release_key_pem.empty(), "pubKeyFile");
  lacks(portal.halod_url.empty(), "halodURL");
  lacks(portal.halod_sha256.empty(), "halodSHA256");
  if (is_container) {
    lacks(!portal.halod_sha256.empty() && LinuxChecksums(portal).empty(),
          "halodSHA256 for linux-amd64 or linux-arm64");
    lacks(portal.halod_url.starts_with("http:"), "an https halodURL");
    // The Feature installs its download as the program.
    lacks(portal.halod_url.substr(0, portal.halod_url.find('?')).ends_with(".tar.gz"),
          "a halodURL that is not an archive");
    lacks(portal.registry_plain_http, "a TLS registry (no registryPlainHTTP)");
  }
  return missing;
}

JsonObject LaunchAnswer(const Portal& portal, std::string_view launcher, const Launch& launch) {
  JsonObject answer;
  if (launcher == "laptop") {
    answer["token"] = launch.token;
    answer["expiresAt"] = engine::FormatTimestamp(launch.expires_at);
    answer["ttlSeconds"] = launch.ttl_seconds;
    answer["bash"] =
        absl::StrFormat("curl -fsSL %s | sh -s -- %s", ShellWord(portal.base_url + "/enroll.sh"),
                        ShellWord(launch.token));
    answer["powershell"] = absl::StrFormat("& ([scriptblock]::Create((irm %s))) -Token %s",
                                           PowerShellString(portal.base_url + "/enroll.ps1"),
                                           PowerShellString(launch.token));
  } else if (launcher == "devcontainer") {
    answer["filename"] = ".devcontainer/devcontainer.json";
    answer["snippet"] = DevcontainerFile(portal, launch);
  } else {
    answer["url"] =
        Substitute(launcher == "coder" ? portal.coder_url : portal.codespaces_url,
                   {{"{ring}", QueryEscape(launch.ring)}, {"{user}", QueryEscape(launch.user)}});
  }
  return answer;
}

}  // namespace api
