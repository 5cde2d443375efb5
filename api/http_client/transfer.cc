#include "api/http_client/transfer.h"

#include <algorithm>
#include <memory>

#include <absl/strings/str_format.h>

#include "api/http_client/curl_rules.h"
#include "api/http_client/head.h"
#include "api/http_client/long_transfer.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/deadline.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

// What is not taken ends the transfer.
std::size_t TakeBytes(char* bytes, std::size_t size, std::size_t count, void* context) {
  auto& body = *static_cast<AnswerBody*>(context);
  if (size * count > body.max_bytes - body.text.size()) {
    body.is_too_long = true;
    return 0;
  }
  body.text.append(bytes, size * count);
  return size * count;
}

struct StopRule {
  bool IsHeaderLate() const {
    long status = 0;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    return status < 200 && header_deadline.HasPassed();
  }

  CURL* curl;
  const std::atomic<bool>& stop;
  engine::Deadline header_deadline = engine::Deadline::Infinite();
};

int IsStopped(void* context, curl_off_t /*total_down*/, curl_off_t /*down*/,
              curl_off_t /*total_up*/, curl_off_t /*up*/) {
  const auto& rule = *static_cast<const StopRule*>(context);
  return rule.stop || rule.IsHeaderLate() ? 1 : 0;
}

void SetRules(CURL* curl, const TransferRequest& request) {
  const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(request.timeout);
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 0L);
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.count()));
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, long{request.connect_timeout.count()});
  curl_easy_setopt(curl, CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
  curl_easy_setopt(curl, CURLOPT_CERTINFO, request.wants_certificate ? 1L : 0L);
  curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 1L);
  curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 2L);
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "halo-server");
  // Loopback is trusted with tokens over plain http, so a proxy must not see those requests.
  const std::string host = OriginOfUrl(request.url).host;
  if (host == "localhost" || host == "127.0.0.1" || host == "[::1]") {
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  TrustAuthorities(curl, request);
}

void SetStop(CURL* curl, StopRule& rule) {
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, IsStopped);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &rule);
}

void SetBody(CURL* curl, std::string_view body) {
  curl_easy_setopt(curl, CURLOPT_POST, 1L);
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.data());
  curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
}

HeaderList HeadersOf(const TransferRequest& request) {
  // No `Expect`: a server that does not know it would cost a second a request.
  curl_slist* list = curl_slist_append(nullptr, "Expect:");
  for (const auto& [name, value] : request.headers) {
    // libcurl sends an empty header only in this form.
    const std::string line = value.empty() ? name + ";" : absl::StrFormat("%s: %s", name, value);
    list = curl_slist_append(list, line.c_str());
  }
  return {list, curl_slist_free_all};
}

std::string ChallengeOf(CURL* curl) {
  constexpr std::size_t kMaxChallenges = 16;
  std::string joined;
  for (std::size_t i = 0; i < kMaxChallenges; ++i) {
    curl_header* header = nullptr;
    if (curl_easy_header(curl, "WWW-Authenticate", i, CURLH_HEADER, -1, &header) != CURLHE_OK) {
      break;
    }
    joined.append(i == 0 ? "" : ", ").append(header->value);
  }
  return joined;
}

std::string CertificateOf(CURL* curl) {
  constexpr std::string_view kField = "Cert:";
  curl_certinfo* chain = nullptr;
  curl_easy_getinfo(curl, CURLINFO_CERTINFO, &chain);
  const bool has_one = chain != nullptr && chain->num_of_certs > 0;
  for (const curl_slist* field = has_one ? chain->certinfo[0] : nullptr; field != nullptr;
       field = field->next) {
    if (std::string_view(field->data).starts_with(kField)) {
      return field->data + kField.size();
    }
  }
  return "";
}

TransferAnswer AnswerOf(CURL* curl, std::string body, engine::Duration wait) {
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  const char* location = nullptr;
  curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &location);
  return {static_cast<int>(status), std::move(body),    wait, location == nullptr ? "" : location,
          ChallengeOf(curl),        CertificateOf(curl)};
}

}  // namespace

void KeepAnswer(CURL* curl, AnswerBody& body) {
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, TakeBytes);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
}

std::string AnswerHeader(CURL* curl, const char* name) {
  curl_header* header = nullptr;
  return curl_easy_header(curl, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                 : "";
}

Curl NewCurl() {
  static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
  return {ready == CURLE_OK ? curl_easy_init() : nullptr, curl_easy_cleanup};
}

HeaderList PrepareCurl(CURL* curl, const TransferRequest& request) {
  SetRules(curl, request);
  if (request.body.has_value()) {
    SetBody(curl, *request.body);
  }
  HeaderList headers = HeadersOf(request);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  return headers;
}

UrlOrigin OriginOfUrl(const std::string& url) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  if (curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK) {
    return {};
  }
  const auto get = [&parsed](CURLUPart part) {
    char* text = nullptr;
    curl_url_get(parsed.get(), part, &text, CURLU_DEFAULT_PORT);
    const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);
    return std::string(text == nullptr ? "" : text);
  };
  return {get(CURLUPART_SCHEME), get(CURLUPART_HOST), get(CURLUPART_PORT)};
}

std::string OriginText(const std::string& url) {
  const UrlOrigin origin = OriginOfUrl(url);
  return engine::LowerCase(origin.scheme + "://" + origin.host + ":" + origin.port);
}

bool IsHttpUrl(std::string_view url) {
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return false;
  }
  const auto is_odd = [](unsigned char c) { return c <= ' ' || c == 0x7F || c == '\\'; };
  // libcurl would skip a third slash, and take what precedes an `@` for a user.
  const std::string_view rest = url.substr(url.find("://") + 3);
  const std::size_t host_end = rest.find_first_of("/?#");
  return std::ranges::none_of(url, is_odd) && host_end != 0 && rest.find('@') >= host_end &&
         !OriginOfUrl(std::string(url)).host.empty();
}

namespace {

absl::StatusOr<TransferAnswer> TransferWith(const Curl& curl, const TransferRequest& request,
                                            const std::atomic<bool>& stop) {
  if (curl == nullptr) {
    return absl::UnavailableError("libcurl cannot be used");
  }
  if (const absl::Status paused = CheckNotPaused(request); !paused.ok()) {
    return absl::UnavailableError(request.url + ": " + engine::MessageOf(paused));
  }
  const HeaderList headers = PrepareCurl(curl.get(), request);
  StopRule rule{curl.get(), stop};
  if (request.header_timeout > engine::Duration::zero()) {
    rule.header_deadline = engine::Deadline::After(request.header_timeout);
  }
  SetStop(curl.get(), rule);
  AnswerBody body{{}, request.max_answer_bytes};
  KeepAnswer(curl.get(), body);
  const CURLcode code = curl_easy_perform(curl.get());
  const engine::Duration wait = ObeyRetryAfter(curl.get(), request);
  if (code == CURLE_WRITE_ERROR) {
    return absl::UnavailableError(
        absl::StrFormat("%s: more than %d bytes", request.url, request.max_answer_bytes));
  }
  if (rule.IsHeaderLate()) {
    return absl::UnavailableError(request.url + ": the response headers did not arrive in time");
  }
  if (code != CURLE_OK) {
    return absl::UnavailableError(
        absl::StrFormat("%s: %s", request.url, CurlErrorText(code, request.ca_file)));
  }
  return AnswerOf(curl.get(), std::move(body.text), wait);
}

}  // namespace

absl::StatusOr<TransferAnswer> Transfer(const TransferRequest& request,
                                        const std::atomic<bool>& stop) {
  return TransferWith(NewCurl(), request, stop);
}

LongTransfer TransferLong(const TransferRequest& request, const std::atomic<bool>& stop) {
  const Curl curl = NewCurl();
  curl_easy_setopt(curl.get(), CURLOPT_TCP_KEEPALIVE, 1L);
  absl::StatusOr<TransferAnswer> answer = TransferWith(curl, request, stop);
  long sent_bytes = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_REQUEST_SIZE, &sent_bytes);
  return {std::move(answer), sent_bytes > 0};
}

absl::StatusOr<TransferAnswer> TransferHead(const TransferRequest& request, const char* name,
                                            const std::atomic<bool>& stop) {
  const Curl curl = NewCurl();
  curl_easy_setopt(curl.get(), CURLOPT_NOBODY, 1L);
  ASSIGN_OR_RETURN(TransferAnswer answer, TransferWith(curl, request, stop));
  answer.body = AnswerHeader(curl.get(), name);
  return answer;
}

}  // namespace api
