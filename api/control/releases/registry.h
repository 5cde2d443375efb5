// Registry: reads one repository of an OCI registry.

#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "api/control/releases/ring_state.h"
#include "api/control/shared/portal.h"
#include "api/http_client/transfer.h"

namespace api::releases {

// Returns `sha256:HEX`.
std::string DigestOf(std::string_view bytes);
bool IsDigest(std::string_view text);

// Returns the URL at which a `WWW-Authenticate: Bearer` challenge offers a token to pull from
// `repository`. The result is empty for any other challenge.
std::string TokenUrl(const std::string& challenge, const std::string& repository);

// One thread. Calls block within their limit. They follow up to five redirects, but send the token
// only to the registry, and the login only to it and its token service. Errors never quote either,
// or a URL's query, which may hold a credential. After an answer with `Retry-After`, calls fail at
// once until that time is over.
class Registry {
 public:
  // `name` is `HOST[:PORT]/REPOSITORY`. A loopback host may speak http without `plain_http`.
  Registry(const std::string& name, bool plain_http);
  // Also takes the login, if there is one. REQUIRES: the portal has a registry.
  explicit Registry(const Portal& portal);

  // Fails with kNotFound if, and only if, the tag does not exist.
  absl::StatusOr<std::string> Tagged(const std::string& tag, const FetchLimit& limit);
  // These return content only if it has the descriptor's size and digest.
  absl::StatusOr<std::string> Manifest(const Descriptor& descriptor, const FetchLimit& limit);
  absl::StatusOr<std::string> Blob(const Descriptor& descriptor, std::size_t max_bytes,
                                   const FetchLimit& limit);

 private:
  // As `max_bytes`, this sends HEAD. The body of the answer is then the digest of the content.
  static constexpr std::size_t kDigestOnly = 0;

  absl::StatusOr<std::string> Content(const std::string& folder, const Descriptor& descriptor,
                                      std::size_t max_bytes, const FetchLimit& limit);
  absl::StatusOr<std::string> Get(const std::string& path, std::size_t max_bytes,
                                  const FetchLimit& limit);
  void KeepManifest(const std::string& manifest);
  // Authorizes the request if the registry demands it.
  absl::StatusOr<TransferAnswer> Ask(const std::string& path, std::size_t max_bytes,
                                     const FetchLimit& limit);
  absl::Status Authorize(const std::string& challenge, const FetchLimit& limit);
  // Returns the header `Authorization` with the login for `url`; it is empty without a login.
  absl::StatusOr<std::string> LoginFor(const std::string& url) const;
  // Only the origin of `url` gets `authorization`, and only it may ask for one.
  absl::StatusOr<TransferAnswer> Follow(std::string url, const std::string& authorization,
                                        std::size_t max_bytes, const FetchLimit& limit);
  std::string Origin() const { return (uses_tls_ ? "https://" : "http://") + host_; }

  const std::string host_;
  const std::string repository_;
  const bool plain_http_;
  const bool is_loopback_;
  bool uses_tls_;
  std::string user_;
  std::string password_;
  std::string password_file_;
  // The header `Authorization` for the registry, or empty.
  std::string authorization_;
  engine::Deadline authorization_ends_ = engine::Deadline::Infinite();
  // Registries ration the downloads of manifests, so these are kept, by digest.
  std::map<std::string, std::string> manifests_;
  std::size_t manifest_bytes_ = 0;
};

}  // namespace api::releases
