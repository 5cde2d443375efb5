#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/control/devices/handlers.h"
#include "api/control/devices/launchers.h"
#include "api/control/devices/scripts_generated.h"
#include "api/http/problem.h"

namespace api {
namespace {

Response ScriptResponse(const Portal& portal, const scripts::EmbeddedFile& script) {
  if (!MissingForLauncher(portal, "laptop").empty()) {
    return ControlError(404, "enrollment not configured");
  }
  std::string checksums;
  for (const auto& [platform, hex] : portal.halod_sha256) {
    absl::StrAppendFormat(&checksums, "%s%s=%s", checksums.empty() ? "" : " ", platform, hex);
  }
  const bool is_shell = script.name.ends_with(".sh");
  const auto quote = is_shell ? ShellWord : PowerShellString;
  return {200,
          is_shell ? "text/x-shellscript; charset=utf-8" : "text/plain; charset=utf-8",
          {},
          Substitute(script.bytes, {{"@SERVER@", quote(portal.base_url)},
                                    {"@HALOD_URL@", quote(portal.halod_url)},
                                    {"@CHECKSUMS@", quote(checksums)}})};
}

void ServeFile(Host& host, const std::string& path, const Response& response) {
  host.routes.Add({{Method::kGet, path, Access::kPublic,
                    Immediate{[response](const Call& /*call*/) { return response; }}}});
}

}  // namespace

void AddEnrollmentScripts(Host& host, const Portal& portal) {
  for (const scripts::EmbeddedFile& script : scripts::kEmbeddedFiles) {
    ServeFile(host, "/" + std::string(script.name), ScriptResponse(portal, script));
  }
  ServeFile(host, "/enroll/release.pub",
            portal.release_key_pem.empty()
                ? ControlError(404, "release key not configured")
                : Response{200, "application/x-pem-file", {}, portal.release_key_pem});
}

}  // namespace api
