#include "api/control/releases/registry.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/http_client/head.h"
#include "api/http_client/rate_limit.h"
#include "api/identity/base64.h"
#include "api/identity/fetch.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::releases {
namespace {

constexpr std::size_t kMaxManifestBytes = std::size_t{1} << 20;
// A token, an error page or a redirect may be this long even where the content is shorter.
constexpr std::size_t kMaxNoticeBytes = std::size_t{64} << 10;
constexpr std::size_t kMaxTagLength = 128;
constexpr int kMaxRedirects = 5;
constexpr std::size_t kMaxKeptManifestBytes = std::size_t{16} << 20;
// A token lasts this long unless its service says otherwise.
constexpr std::chrono::seconds kUsualTokenLife(60);
// A token must still be valid when its request arrives.
constexpr std::chrono::seconds kTokenLifeMargin(5);
// Docker Hub counts pulls over this time.
constexpr engine::Duration kMaxRegistryPause = std::chrono::hours(6);
constexpr char kRegistryLoginHint[] = "; check registryUser and registryPasswordFile";

absl::Status RegistryRefusal(int status, const std::string& path) {
  return {status == 404 ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
          absl::StrFormat("the registry answered %d for %s%s", status, path,
                          status == 401 || status == 403 ? kRegistryLoginHint : "")};
}

}  // namespace

std::string DigestOf(std::string_view bytes) {
  return "sha256:" + engine::ToHex(engine::Sha256Of(bytes));
}

bool IsDigest(std::string_view text) {
  static const RE2 digest("sha256:[0-9a-f]{64}");
  return RE2::FullMatch(std::string(text), digest);
}

std::string TokenUrl(const std::string& challenge, const std::string& repository) {
  static const RE2 scheme(R"((?i)(?:^|,)\s*bearer\s)");
  static const RE2 parameter(R"re([\s,]*([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"]+)))re");
  re2::StringPiece rest(challenge);
  if (!RE2::FindAndConsume(&rest, scheme)) {
    return "";
  }
  std::map<std::string, std::string> values;
  for (std::string name, quoted, bare; RE2::Consume(&rest, parameter, &name, &quoted, &bare);) {
    values[engine::LowerCase(name)] = Substitute(quoted, {{"\\\\", "\\"}, {"\\", ""}}) + bare;
  }
  std::string url = values["realm"];
  if (url.empty()) {
    return url;
  }
  url += url.find('?') == std::string::npos ? "?scope=" : "&scope=";
  url +=
      QueryEscape(values.try_emplace("scope", "repository:" + repository + ":pull").first->second);
  return values.contains("service") ? url + "&service=" + QueryEscape(values["service"]) : url;
}

Registry::Registry(const std::string& name, bool plain_http)
    : host_(name.substr(0, name.find('/'))),
      repository_(name.substr(name.find('/') + 1)),
      plain_http_(plain_http),
      is_loopback_(IsSecureUrl("http://" + host_)),
      uses_tls_(!plain_http_ && !is_loopback_) {}

Registry::Registry(const Portal& portal) : Registry(portal.registry, portal.registry_plain_http) {
  user_ = portal.registry_user;
  password_ = portal.registry_password;
  password_file_ = portal.registry_password_file;
}

absl::StatusOr<std::string> Registry::Tagged(const std::string& tag, const FetchLimit& limit) {
  if (tag.size() > kMaxTagLength || !IsWordWith(tag, "._-")) {
    return absl::InvalidArgumentError(absl::StrFormat("%.200s is not a valid tag", tag));
  }
  const std::string path = "manifests/" + tag;
  // A registry that refuses HEAD, or names no digest, is asked with GET.
  ASSIGN_OR_RETURN(const TransferAnswer head, Ask(path, kDigestOnly, limit));
  if (head.status == 404) {
    return RegistryRefusal(head.status, path);
  }
  if (const auto kept = manifests_.find(head.body);
      head.status == 200 && kept != manifests_.end()) {
    return kept->second;
  }
  ASSIGN_OR_RETURN(std::string manifest, Get(path, kMaxManifestBytes, limit));
  KeepManifest(manifest);
  return manifest;
}

absl::StatusOr<std::string> Registry::Manifest(const Descriptor& descriptor,
                                               const FetchLimit& limit) {
  if (const auto kept = manifests_.find(descriptor.digest);
      kept != manifests_.end() && kept->second.size() == descriptor.size) {
    return kept->second;
  }
  ASSIGN_OR_RETURN(std::string manifest,
                   Content("manifests/", descriptor, kMaxManifestBytes, limit));
  KeepManifest(manifest);
  return manifest;
}

void Registry::KeepManifest(const std::string& manifest) {
  if (manifest_bytes_ > kMaxKeptManifestBytes) {
    manifests_.clear();
    manifest_bytes_ = 0;
  }
  if (manifests_.try_emplace(DigestOf(manifest), manifest).second) {
    manifest_bytes_ += manifest.size();
  }
}

absl::StatusOr<std::string> Registry::Blob(const Descriptor& descriptor, std::size_t max_bytes,
                                           const FetchLimit& limit) {
  return Content("blobs/", descriptor, max_bytes, limit);
}

absl::StatusOr<std::string> Registry::Content(const std::string& folder,
                                              const Descriptor& descriptor, std::size_t max_bytes,
                                              const FetchLimit& limit) {
  if (!IsDigest(descriptor.digest)) {
    return absl::DataLossError("a descriptor has no valid SHA-256 digest");
  }
  const std::string path = folder + descriptor.digest;
  if (descriptor.size > max_bytes) {
    return absl::ResourceExhaustedError(
        absl::StrFormat("%s has %d bytes, but the limit is %d", path, descriptor.size, max_bytes));
  }
  ASSIGN_OR_RETURN(std::string bytes,
                   Get(path, std::max<std::size_t>(descriptor.size, kMaxNoticeBytes), limit));
  if (!GUARD("releases.content-digest",
             bytes.size() == descriptor.size && DigestOf(bytes) == descriptor.digest)) {
    return absl::DataLossError(path + " does not have the expected size and digest");
  }
  return bytes;
}

absl::StatusOr<std::string> Registry::Get(const std::string& path, std::size_t max_bytes,
                                          const FetchLimit& limit) {
  ASSIGN_OR_RETURN(TransferAnswer answer, Ask(path, max_bytes, limit));
  if (answer.status != 200) {
    return RegistryRefusal(answer.status, path);
  }
  return std::move(answer.body);
}

absl::StatusOr<TransferAnswer> Registry::Ask(const std::string& path, std::size_t max_bytes,
                                             const FetchLimit& limit) {
  if (GUARD_AGAINST("releases.token-life", authorization_ends_.HasPassed())) {
    authorization_.clear();
  }
  const auto ask = [&] {
    return Follow(absl::StrFormat("%s/v2/%s/%s", Origin(), repository_, path), authorization_,
                  max_bytes, limit);
  };
  absl::StatusOr<TransferAnswer> answer = ask();
  // ECR answers a dead token with 400 or 403, and challenges only a request that has none.
  if (answer.ok() && !authorization_.empty() && (answer->status == 400 || answer->status == 403)) {
    authorization_.clear();
    answer = ask();
  }
  // A TLS port closes the connection or answers 400 when it gets plain http.
  if (is_loopback_ && !plain_http_ && (!answer.ok() || answer->status == 400)) {
    uses_tls_ = !uses_tls_;
    absl::StatusOr<TransferAnswer> other = ask();
    if (!other.ok()) {
      uses_tls_ = !uses_tls_;
    }
    if (other.ok() || answer.ok()) {
      answer = std::move(other);
    }
  }
  if (answer.ok() && answer->status == 401) {
    RETURN_IF_ERROR(Authorize(answer->challenge, limit));
    answer = ask();
  }
  return answer;
}

absl::StatusOr<std::string> Registry::LoginFor(const std::string& url) const {
  if (user_.empty()) {
    return "";
  }
  if (!GUARD("releases.login-https", IsSecureUrl(Origin()) && IsSecureUrl(url))) {
    return absl::UnavailableError("the login is not sent to " + OriginText(url) + " without TLS");
  }
  const std::string password =
      password_file_.empty() ? password_ : ReadSecretFile(password_file_).value_or(password_);
  return "Basic " + EncodeBase64(user_ + ":" + password);
}

absl::Status Registry::Authorize(const std::string& challenge, const FetchLimit& limit) {
  static const RE2 basic(R"((?i)(?:^|,)\s*basic\b)");
  authorization_.clear();
  const std::string url = TokenUrl(challenge, repository_);
  if (url.empty()) {
    if (user_.empty() || !RE2::PartialMatch(challenge, basic)) {
      return absl::UnavailableError(
          user_.empty() ? std::string("the registry answered 401 and offers no anonymous access") +
                              kRegistryLoginHint
                        : "the registry answered 401 and asks for neither Basic nor Bearer");
    }
    authorization_ends_ = engine::Deadline::After(kUsualTokenLife);
    ASSIGN_OR_RETURN(authorization_, LoginFor(Origin()));
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::string login, LoginFor(url));
  ASSIGN_OR_RETURN(const TransferAnswer answer, Follow(url, login, kMaxNoticeBytes, limit));
  const JsonFields fields(answer.body);
  for (const char* member : {"token", "access_token"}) {
    const std::string token = fields.Text(member);
    if (answer.status == 200 && !token.empty() &&
        std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) {
      const std::chrono::seconds life(std::min<std::int64_t>(fields.Integer("expires_in"), 86400));
      authorization_ends_ =
          engine::Deadline::After((life.count() > 0 ? life : kUsualTokenLife) - kTokenLifeMargin);
      authorization_ = "Bearer " + token;
      return absl::OkStatus();
    }
  }
  return absl::UnavailableError(
      absl::StrFormat("the registry's token service answered %d without a token%s", answer.status,
                      answer.status == 401 || answer.status == 403 ? kRegistryLoginHint : ""));
}

absl::StatusOr<TransferAnswer> Registry::Follow(std::string url, const std::string& authorization,
                                                std::size_t max_bytes, const FetchLimit& limit) {
  const std::string first_origin = OriginText(url);
  for (int redirects = 0; redirects <= kMaxRedirects; ++redirects) {
    const std::string origin = OriginText(url);
    const bool allows_http = plain_http_ || (is_loopback_ && IsSecureUrl(origin));
    if (!GUARD("releases.https", origin.starts_with("https:") || allows_http)) {
      return absl::UnavailableError("the registry refers to " + origin + ", which is not https");
    }
    TransferRequest request = {
        .url = url,
        .timeout = limit.deadline.Remaining(),
        .max_answer_bytes = max_bytes,
        .headers = {{"Accept", "application/vnd.oci.image.manifest.v1+json, */*"}},
        .rate_limit_scope = "registry " + host_ + "/" + repository_,
        .max_pause = kMaxRegistryPause};
    // A timeout below a millisecond would mean none.
    if (limit.stop || request.timeout < std::chrono::milliseconds(1)) {
      return absl::DeadlineExceededError("the registry has not answered in time");
    }
    if (!authorization.empty() && GUARD("releases.token-origin", origin == first_origin)) {
      request.headers.emplace_back("Authorization", authorization);
    }
    absl::StatusOr<TransferAnswer> answer =
        max_bytes == kDigestOnly ? TransferHead(request, "Docker-Content-Digest", limit.stop)
                                 : Transfer(request, limit.stop);
    if (!answer.ok()) {
      return absl::UnavailableError(
          Substitute(engine::MessageOf(answer.status()), {{url, origin}}));
    }
    if (answer->status >= 400 && !CheckNotPaused(request).ok()) {
      return absl::UnavailableError(
          absl::StrFormat("the registry answered %d and asked for a pause of %d s", answer->status,
                          std::min(answer->wait, kMaxRegistryPause) / std::chrono::seconds(1)));
    }
    // Storage behind a redirect could otherwise name a token service, and so get the login.
    if (answer->status == 401 && !GUARD("releases.challenge-origin", origin == first_origin)) {
      return absl::UnavailableError("the registry refers to " + origin + ", which answered 401");
    }
    if (answer->location.empty()) {
      return answer;
    }
    url = answer->location;
  }
  return absl::UnavailableError(
      absl::StrFormat("the registry redirects more than %d times", kMaxRedirects));
}

}  // namespace api::releases
