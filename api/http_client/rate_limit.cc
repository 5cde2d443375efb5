#include "api/http_client/rate_limit.h"

#include <algorithm>
#include <charconv>
#include <map>

#include <absl/strings/str_format.h>

#include "api/http_client/curl_rules.h"
#include "engine/base/deadline.h"
#include "engine/base/guard.h"
#include "engine/base/mutex.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxPauses = 4096;
constexpr std::int64_t kMaxWaitSeconds = 1'000'000'000;  // More would overflow a Duration.
// GitHub's window is an hour. A much later reset is in another unit, such as milliseconds.
constexpr std::int64_t kMaxResetSeconds = 86'400;

struct PauseTable {
  engine::Mutex mutex;
  std::map<std::string, engine::Deadline> ends ABSL_GUARDED_BY(mutex);
};

PauseTable& Pauses() {
  static PauseTable table;
  return table;
}

// The key is a hash, so that the table keeps no credential.
std::string PauseKey(const TransferRequest& request) {
  std::string scope = request.rate_limit_scope;
  if (scope.empty()) {
    scope = request.url.substr(0, request.url.find('?'));
    for (const auto& [name, value] : request.headers) {
      if (GUARD_AGAINST("outgoing.own-credential", engine::LowerCase(name) == "authorization")) {
        scope.append("\n").append(value);
      }
    }
  }
  return engine::Sha256Of(scope);
}

// Returns zero if `text` does not begin with a number.
std::int64_t ParseHeaderSeconds(const std::string& text) {
  std::uint32_t seconds = 0;
  const std::errc error = std::from_chars(text.data(), text.data() + text.size(), seconds).ec;
  return error == std::errc::result_out_of_range ? UINT32_MAX : seconds;
}

std::int64_t RequestedWaitSeconds(CURL* curl, bool is_rate_limit) {
  // The server means the times of its own clock, which may differ from ours.
  std::int64_t now = curl_getdate(AnswerHeader(curl, "Date").c_str(), nullptr);
  if (now < 0) {
    now = engine::SystemClock().Now().micros / 1'000'000;
  }
  const std::string retry_after = AnswerHeader(curl, "Retry-After");
  std::int64_t wait = retry_after.find(':') == std::string::npos
                          ? ParseHeaderSeconds(retry_after)
                          : curl_getdate(retry_after.c_str(), nullptr) - now;
  if (is_rate_limit && AnswerHeader(curl, "X-RateLimit-Remaining") == "0") {
    const std::int64_t reset = ParseHeaderSeconds(AnswerHeader(curl, "X-RateLimit-Reset")) - now;
    wait = reset <= kMaxResetSeconds ? std::max(wait, reset) : wait;
  }
  return std::clamp<std::int64_t>(wait, 0, kMaxWaitSeconds);
}

}  // namespace

void StartPause(const TransferRequest& request, engine::Duration pause) {
  const auto end = engine::Deadline::After(std::min(pause, request.max_pause));
  PauseTable& table = Pauses();
  const engine::MutexLock lock(table.mutex);
  engine::Deadline& known = table.ends.emplace(PauseKey(request), end).first->second;
  known = std::max(known, end);
  if (table.ends.size() > kMaxPauses) {
    table.ends.erase(std::ranges::min_element(
        table.ends, [](const auto& a, const auto& b) { return a.second < b.second; }));
  }
}

engine::Duration RemainingPause(const TransferRequest& request) {
  const std::string key = PauseKey(request);
  PauseTable& table = Pauses();
  const engine::MutexLock lock(table.mutex);
  const auto found = table.ends.find(key);
  return found == table.ends.end() ? engine::Duration::zero() : found->second.Remaining();
}

absl::Status CheckNotPaused(const TransferRequest& request) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(RemainingPause(request)).count();
  return GUARD("outgoing.retry-after", seconds == 0)
             ? absl::OkStatus()
             : absl::UnavailableError(
                   absl::StrFormat("the server asked for a pause, which ends in %d s", seconds));
}

engine::Duration ObeyRetryAfter(CURL* curl, const TransferRequest& request) {
  long status = 0;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  const bool is_rate_limit = status == 403 || status == 429;
  const std::chrono::seconds wait(RequestedWaitSeconds(curl, is_rate_limit));
  if ((is_rate_limit || status >= 500) && wait.count() > 0) {
    StartPause(request, wait);
  }
  return wait;
}

}  // namespace api
