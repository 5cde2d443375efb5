// Registry: reads one repository of an OCI registry, anonymously.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "api/control/releases/ring_state.h"
#include "api/http_client/transfer.h"

namespace api::releases {

// Returns `sha256:HEX`.
std::string DigestOf(std::string_view bytes);
bool IsDigest(std::string_view text);

// Returns the URL at which a `WWW-Authenticate: Bearer` challenge offers a token to pull from
// `repository`. The result is empty for any other challenge.
std::string TokenUrl(const std::string& challenge, const std::string& repository);

// One thread. Calls block within their limit. They follow up to five redirects, but send the token
// only to the registry. Errors never quote a token or a URL's query, which may hold a credential.
class Registry {
 public:
  // `name` is `HOST[:PORT]/REPOSITORY`. A loopback host may speak http without `plain_http`.
  Registry(const std::string& name, bool plain_http);

  // Fails with kNotFound if, and only if, the tag does not exist.
  absl::StatusOr<std::string> Tagged(const std::string& tag, const FetchLimit& limit);
  // These return content only if it has the descriptor's size and digest.
  absl::StatusOr<std::string> Manifest(const Descriptor& descriptor, const FetchLimit& limit);
  absl::StatusOr<std::string> Blob(const Descriptor& descriptor, std::size_t max_bytes,
                                   const FetchLimit& limit);

 private:
  absl::StatusOr<std::string> Content(const std::string& folder, const Descriptor& descriptor,
                                      std::size_t max_bytes, const FetchLimit& limit);
  absl::StatusOr<std::string> Get(const std::string& path, std::size_t max_bytes,
                                  const FetchLimit& limit);
  absl::Status RenewToken(const std::string& challenge, const FetchLimit& limit);
  absl::StatusOr<TransferAnswer> Follow(std::string url, std::size_t max_bytes,
                                        const FetchLimit& limit) const;
  std::string Origin() const { return (uses_tls_ ? "https://" : "http://") + host_; }

  const std::string host_;
  const std::string repository_;
  const bool plain_http_;
  const bool is_loopback_;
  bool uses_tls_;
  std::string token_;
};

}  // namespace api::releases
