#include "api/control/releases/registry.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json.h"
#include "api/common/quoting.h"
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

std::string OriginText(const std::string& url) {
  const UrlOrigin origin = OriginOfUrl(url);
  return engine::LowerCase(absl::StrFormat("%s://%s:%s", origin.scheme, origin.host, origin.port));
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

absl::StatusOr<std::string> Registry::Tagged(const std::string& tag, const FetchLimit& limit) {
  if (tag.size() > kMaxTagLength || !IsWordWith(tag, "._-")) {
    return absl::InvalidArgumentError(absl::StrFormat("%.200s is not a valid tag", tag));
  }
  return Get("manifests/" + tag, kMaxManifestBytes, limit);
}

absl::StatusOr<std::string> Registry::Manifest(const Descriptor& descriptor,
                                               const FetchLimit& limit) {
  return Content("manifests/", descriptor, kMaxManifestBytes, limit);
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
  const auto ask = [&] {
    return Follow(absl::StrFormat("%s/v2/%s/%s", Origin(), repository_, path), max_bytes, limit);
  };
  absl::StatusOr<TransferAnswer> answer = ask();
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
    RETURN_IF_ERROR(RenewToken(answer->challenge, limit));
    answer = ask();
  }
  RETURN_IF_ERROR(answer.status());
  if (answer->status != 200) {
    return absl::Status(
        answer->status == 404 ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
        absl::StrFormat("the registry answered %d for %s", answer->status, path));
  }
  return std::move(answer->body);
}

absl::Status Registry::RenewToken(const std::string& challenge, const FetchLimit& limit) {
  token_.clear();
  const std::string url = TokenUrl(challenge, repository_);
  if (url.empty()) {
    return absl::UnavailableError("the registry answered 401 and offers no anonymous access");
  }
  ASSIGN_OR_RETURN(const TransferAnswer answer, Follow(url, kMaxNoticeBytes, limit));
  const JsonParse json = ParseJson(answer.body);
  if (answer.status == 200 && json.ok() && json.value->is_object()) {
    for (const char* member : {"token", "access_token"}) {
      std::string token = TextIn(json.value->get_object(), member);
      if (!token.empty() &&
          std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; })) {
        token_ = std::move(token);
        return absl::OkStatus();
      }
    }
  }
  return absl::UnavailableError(absl::StrFormat(
      "the registry's token service answered %d without an anonymous token", answer.status));
}

absl::StatusOr<TransferAnswer> Registry::Follow(std::string url, std::size_t max_bytes,
                                                const FetchLimit& limit) const {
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
        .headers = {{"Accept", "application/vnd.oci.image.manifest.v1+json, */*"}}};
    // A timeout below a millisecond would mean none.
    if (limit.stop || request.timeout < std::chrono::milliseconds(1)) {
      return absl::DeadlineExceededError("the registry has not answered in time");
    }
    if (!token_.empty() && GUARD("releases.token-origin", origin == OriginText(Origin()))) {
      request.headers.emplace_back("Authorization", "Bearer " + token_);
    }
    absl::StatusOr<TransferAnswer> answer = Transfer(request, limit.stop);
    if (!answer.ok()) {
      return absl::UnavailableError(
          Substitute(engine::MessageOf(answer.status()), {{url, origin}}));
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
