// Runs the real `halo` from a shell, with pipes for its output. tests/shell has the terminals.

#pragma once

#include "engine/base/bytes.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane::shell_cases {

using testing::AllOf;
using testing::StartsWith;

class ShellCase : public Plane {
 protected:
  // Returns the exit code, a blank, standard output and standard error. The script runs in the
  // folder above `policy`.
  std::string Sh(const std::string& script) {
    const support::Finished run =
        RunToEnd({{"sh", "-c", R"(halo() { "$HALO" "$@"; }; )" + script},
                  {"HALO=" + support::Program("halo"), "HALO_TOKEN=" + engine::ToHex(kAlice),
                   "HALO_SERVER=" + (a().server ? a().server->url() : ""), "HOME=" + PathOf("home"),
                   "XDG_CONFIG_HOME=" + PathOf("home"), "TERM=xterm", "NO_COLOR="},
                  PathOf("policy/..")});
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
};

}  // namespace plane::shell_cases
