#include "api/http_client/kept_connection.h"

#include "api/http_client/curl_rules.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

struct KeptAnswer {
  int status() const {
    long code = 0;
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &code);
    return static_cast<int>(code);
  }

  CURL* curl;
  const KeptConnection::Reader& reader;
  AnswerBody body;
  bool reader_is_done = false;
};

// Returning less than the size ends the transfer.
std::size_t ReceiveKeptAnswer(char* data, std::size_t size, std::size_t count, void* context) {
  auto& answer = *static_cast<KeptAnswer*>(context);
  const std::string_view bytes(data, size * count);
  if (answer.reader && answer.status() == 200) {
    answer.reader_is_done = !answer.reader(bytes);
    return answer.reader_is_done ? 0 : bytes.size();
  }
  answer.body.text += bytes;
  answer.body.is_too_long = answer.body.text.size() > answer.body.max_bytes;
  return answer.body.is_too_long ? 0 : bytes.size();
}

}  // namespace

absl::StatusOr<TransferAnswer> KeptConnection::Call(const char* method,
                                                    const TransferRequest& request,
                                                    const Reader& reader) {
  RETURN_IF_ERROR(CheckNotPaused(request));
  if (curl_ == nullptr) {
    curl_ = NewCurl();
  }
  if (curl_ == nullptr) {
    return absl::UnavailableError("libcurl cannot be used");
  }
  CURL* curl = curl_.get();
  // This drops the body of the last request.
  curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
  const HeaderList headers = PrepareCurl(curl, request);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
  // A proxy would see the credential, and `http_proxy` may be meant for an adapter's script.
  if (request.url.starts_with("http://")) {
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  if (request.timeout < std::chrono::milliseconds(1)) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, 1L);  // Zero would mean no limit.
  }
  KeptAnswer answer{curl, reader, {{}, request.max_answer_bytes}};
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, ReceiveKeptAnswer);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer);
  const CURLcode code = curl_easy_perform(curl);
  const engine::Duration wait = ObeyRetryAfter(curl, request);
  if (code != CURLE_OK && !answer.reader_is_done) {
    return absl::UnavailableError(answer.body.is_too_long ? "the answer is too long"
                                                          : CurlErrorText(code, request.ca_file));
  }
  return TransferAnswer{answer.status(), std::move(answer.body.text), wait};
}

std::string KeptConnection::Header(const char* name) const {
  return curl_ == nullptr ? "" : AnswerHeader(curl_.get(), name);
}

}  // namespace api
