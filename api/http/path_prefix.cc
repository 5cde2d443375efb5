#include "api/http/path_prefix.h"

#include <algorithm>

namespace api {
namespace {

// Works for an absolute URL and for a path.
std::size_t StartOfUrlPath(std::string_view url) {
  const std::size_t scheme = url.starts_with('/') ? std::string_view::npos : url.find("://");
  return scheme == std::string_view::npos
             ? 0
             : std::min(url.find_first_of("/?", scheme + 3), url.size());
}

bool BeginsLikeOwnRoute(std::string_view path) {
  constexpr std::string_view kBeginnings[] = {"/api/",    "/auth/",   "/console/", "/enroll/",
                                              "/enroll.", "/healthz", "/metrics",  "/oauth/",
                                              "/ofrep/",  "/readyz",  "/scim/"};
  return std::ranges::any_of(kBeginnings,
                             [path](std::string_view own) { return path.starts_with(own); });
}

}  // namespace

std::string PathPrefixOf(std::string_view base_url) {
  return std::string(base_url.substr(StartOfUrlPath(base_url)));
}

void RemovePathPrefix(std::string_view prefix, std::string& target) {
  if (prefix.empty()) {
    return;
  }
  const std::size_t start = StartOfUrlPath(target);
  const std::string_view path = std::string_view(target).substr(start, target.find('?') - start);
  if (!path.starts_with(prefix)) {
    return;
  }
  const std::string_view rest = path.substr(prefix.size());
  // Under the prefix `/api`, `/api/v1/me` has already lost its prefix, and `/api/api/v1/me` has
  // not.
  if (rest.empty() || rest == "/") {
    target.replace(start, path.size(), "/");
  } else if (rest.starts_with('/') && (!BeginsLikeOwnRoute(path) || BeginsLikeOwnRoute(rest))) {
    target.erase(start, prefix.size());
  }
}

}  // namespace api
