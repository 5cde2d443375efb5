// Runs `halo` with a home of its own, and plays the console's part in a login.

#pragma once

#include "tests/control_plane/plane.h"

namespace plane::cli_login {

using testing::AllOf;
using testing::EndsWith;
using testing::StartsWith;

inline constexpr char kContexts[] = "config/halo-contexts/contexts.json";

class CliLoginPlane : public Plane {
 protected:
  // The script has the command `halo`, the URLs $A and $B, and the contexts' file $FILE.
  std::unique_ptr<support::Process> Spawn(const std::string& script) {
    const auto url = [](const Replica& replica) {
      return replica.server == nullptr ? "" : replica.server->url();
    };
    return Must(support::Process::Start(
        {{"sh", "-ec", R"(halo() { "$HALO" "$@"; }; unset HALO_SERVER HALO_TOKEN; )" + script},
         {"HALO=" + support::Program("halo"), "A=" + url(a()), "B=" + url(b()),
          "FILE=" + PathOf(kContexts), "HOME=" + PathOf("user"),
          "XDG_CONFIG_HOME=" + PathOf("config"), "HALO_SESSION=", "HALO_CONTEXT=", "BROWSER=",
          "DISPLAY=", "WAYLAND_DISPLAY=", "SSH_CONNECTION="},
         PathOf("")}));
  }

  static engine::Deadline Soon() { return engine::Deadline::After(std::chrono::seconds(60)); }

  // Returns the exit code, a blank, standard output and standard error.
  static std::string Outcome(support::Process& process) {
    const int code = Must(process.Wait(Soon())).code;
    return std::to_string(code) + " " + process.Stdout() + process.Stderr();
  }
  std::string Run(const std::string& script) { return Outcome(*Spawn(script)); }

  static std::string CodeOf(support::Process& login) {
    const std::string mark = "Your code is ";
    return Must(login.WaitForErrorLine(mark, Soon())).substr(mark.size(), 9);
  }

  // `verb` is lookup, confirm or deny.
  Answer Enter(const std::string& verb, const std::string& code, const HttpHeaders& person) {
    return b().Post("/api/v1/cli-logins/" + verb, R"({"code":")" + code + "\"}", person);
  }
};

}  // namespace plane::cli_login
