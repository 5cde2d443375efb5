#include "api/http_client/kept_connection.h"

#include <algorithm>

#include "api/http_client/curl_rules.h"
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
  if (curl_ == nullptr) {
    Curl fresh = NewCurl();
    if (fresh == nullptr) {
      return absl::UnavailableError("libcurl cannot be used");
    }
    RETURN_IF_ERROR(TrustAuthorities(fresh.get(), request));
    curl_ = std::move(fresh);
  }
  CURL* curl = curl_.get();
  // This drops the body of the last request.
  curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L);
  const HeaderList headers = PrepareCurl(curl, request);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
  if (request.timeout < std::chrono::milliseconds(1)) {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, 1L);  // Zero would mean no limit.
  }
  KeptAnswer answer{curl, reader, {{}, request.max_answer_bytes}};
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, ReceiveKeptAnswer);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer);
  const CURLcode code = curl_easy_perform(curl);
  if (code != CURLE_OK && !answer.reader_is_done) {
    return absl::UnavailableError(answer.body.is_too_long ? "the answer is too long"
                                                          : CurlErrorText(code));
  }
  curl_off_t wait = 0;
  curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &wait);
  return TransferAnswer{answer.status(), std::move(answer.body.text),
                        std::chrono::seconds(std::clamp<curl_off_t>(wait, 0, 3600))};
}

std::string KeptConnection::Header(const char* name) const {
  curl_header* header = nullptr;
  const bool is_there = curl_ != nullptr && curl_easy_header(curl_.get(), name, 0, CURLH_HEADER, -1,
                                                             &header) == CURLHE_OK;
  return is_there ? header->value : "";
}

}  // namespace api
