// The use of libcurl that Transfer and Uplink share. Only this folder includes it.

#pragma once

#include <memory>

#include <curl/curl.h>

#include "api/http_client/transfer.h"

namespace api {

using Curl = std::unique_ptr<CURL, decltype(&curl_easy_cleanup)>;
using HeaderList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

struct AnswerBody {
  std::string text;
  std::size_t max_bytes;
  bool is_too_long = false;
};
// Makes `curl` append its answer to `body`. An answer that is too long fails the transfer.
void KeepAnswer(CURL* curl, AnswerBody& body);

// Returns null if libcurl cannot be used.
Curl NewCurl();
// Applies the request and the rules of transfer.h. The result must outlive the transfer.
HeaderList PrepareCurl(CURL* curl, const TransferRequest& request);
// Makes `curl` trust the authorities of SSL_CERT_FILE and SSL_CERT_DIR, beside the system's and the
// request's. Each new connection reads them.
void TrustAuthorities(CURL* curl, const TransferRequest& request);
// Returns a header of the last answer, or an empty text.
std::string AnswerHeader(CURL* curl, const char* name);
// Returns the wait that the last answer asks for, and starts that pause after a 403, 429 or 5xx.
// Call it after a failed transfer too, whose headers may have arrived.
engine::Duration ObeyRetryAfter(CURL* curl, const TransferRequest& request);
// Says why a transfer with this CA file failed.
std::string CurlErrorText(CURLcode code, const std::string& ca_file);

}  // namespace api
