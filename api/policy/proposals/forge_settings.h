// ForgeSettings say how Halo calls the REST API of a forge (docs/reference/forges.md).

#pragma once

#include <string>

namespace api::proposals {

struct ForgeSettings {
  std::string kind = {};        // It may be empty for the public forges.
  std::string url = {};         // If it is empty, it follows from `origin`.
  std::string token_file = {};  // Without one, Halo runs gh.

  // Errors call the settings by these names.
  const char* kind_name = "--forge";
  const char* url_name = "--forge-url";
  const char* token_name = "--forge-token-file";
};

}  // namespace api::proposals
