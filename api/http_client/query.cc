#include "api/http_client/query.h"

#include <memory>

#include <curl/curl.h>

namespace api {

std::string WithQuery(const std::string& url,
                      const std::map<std::string, std::string>& parameters) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), curl_url_cleanup);
  curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0);
  for (const auto& [name, value] : parameters) {
    const std::string pair = std::string(name).append("=").append(value);
    curl_url_set(parsed.get(), CURLUPART_QUERY, pair.c_str(), CURLU_APPENDQUERY | CURLU_URLENCODE);
  }
  char* text = nullptr;
  curl_url_get(parsed.get(), CURLUPART_URL, &text, 0);
  const std::unique_ptr<char, decltype(&curl_free)> owned(text, curl_free);
  return text == nullptr ? "" : text;
}

}  // namespace api
