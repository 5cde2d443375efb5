// Says how an issuer's documents are fetched. Thread-safe; never blocks.

#pragma once

#include "api/control/shared/portal.h"
#include "api/identity/fetch.h"

namespace api {

inline FetchOptions AccessToIssuer(const std::string& url, const std::string& ca_file,
                                   const Portal& portal) {
  const auto file = portal.issuer_token_files.find(url);
  return {.url = url,
          .ca_file = ca_file,
          .token_file = file == portal.issuer_token_files.end() ? "" : file->second};
}

}  // namespace api
