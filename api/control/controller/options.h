// The settings that `halo-server serve --controller` and `halo controller run` share.

#pragma once

#include "api/common/flag.h"
#include "api/policy/proposals/forge_settings.h"

namespace api::proposals {
struct Repository;
}  // namespace api::proposals

namespace api::controller {

struct Setup;

struct Options {
  // The setters read files. Their errors never quote a secret or a URL.
  std::vector<Flag> Flags();
  // Gives `setup` its channels, and a forge if there is a clone. Blocks on the disk. Fails with
  // kFailedPrecondition and names the flag.
  absl::Status Apply(Setup& setup) const;
  // Its directory is empty if there is no clone. Never blocks.
  proposals::Repository Clone(const std::string& served_directory) const;

  engine::Duration interval = std::chrono::minutes(5);
  std::string repo_directory;
  std::string repo_subdirectory;
  std::string repo_base = "main";
  proposals::ForgeSettings forge;
  std::string slack_url;
  std::string webhook_url;
  std::string webhook_secret;
};

}  // namespace api::controller
