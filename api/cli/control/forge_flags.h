// The flags of the commands that call a forge.

#pragma once

#include "api/cli/core/command.h"
#include "api/policy/proposals/forge_settings.h"

namespace api::cli {

inline void AddForgeFlags(Command& command, proposals::ForgeSettings& forge) {
  command.Add(forge.kind_name, &forge.kind, "what hosts origin: github, gitlab, gitea or forgejo",
              {.variable = "HALO_FORGE"});
  command.Add(forge.url_name, &forge.url, "the forge's URL, if it does not follow from origin",
              {.variable = "HALO_FORGE_URL"});
  command.Add(forge.token_name, &forge.token_file,
              "holds the forge's token; without it, halo runs gh",
              {.variable = "HALO_FORGE_TOKEN_FILE"});
}

}  // namespace api::cli
