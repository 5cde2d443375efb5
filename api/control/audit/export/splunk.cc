#include "api/control/audit/export/splunk.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/control/shared/receivers.h"
#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/mutex.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr engine::Duration kFirstAckPause = std::chrono::milliseconds(50);
constexpr engine::Duration kLongestAckPause = std::chrono::seconds(10);
constexpr int kSplunkAckIsDisabled = 14;

// Keeps the query, which can name the channel.
std::string SplunkAckUrl(const std::string& url) {
  constexpr char kCollector[] = "/services/collector";
  const std::size_t query = std::min(url.find('?'), url.size());
  const std::string base = url.substr(0, query);
  const std::size_t collector = base.rfind(kCollector);
  const std::size_t path = base.find('/', base.find("://") + 3);
  return base.substr(0, collector == std::string::npos ? path : collector) + kCollector + "/ack" +
         url.substr(query);
}

void PauseWhileWanted(engine::Deadline end, const std::function<bool()>& is_wanted) {
  engine::Mutex mutex;
  engine::CondVar never;
  const engine::MutexLock lock(mutex);
  while (!end.HasPassed() && is_wanted()) {
    never.WaitUntil(mutex, end.EarlierOf(engine::Deadline::After(kFirstAckPause)));
  }
}

}  // namespace

void SplunkChannel::Join(TransferRequest& request) {
  if (id_.empty()) {
    id_ = engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom());
  }
  if (request.url.find("?channel=") == std::string::npos &&
      request.url.find("&channel=") == std::string::npos) {
    request.headers.emplace_back("X-Splunk-Request-Channel", id_);
  }
}

absl::Status SplunkChannel::AwaitIndexing(TransferRequest request, const TransferAnswer& answer,
                                          engine::Duration patience, Uplink& uplink,
                                          const std::function<bool()>& is_wanted) {
  const JsonValue accepted = ParseJson(answer.body).value.value_or(nullptr);
  // Splunk's manual spells the member `ackID`, and Splunk itself `ackId`.
  const JsonValue& number =
      ValueAt(accepted, ValueAt(accepted, "ackId").is_null() ? "ackID" : "ackId");
  if (GUARD("export.indexed", number.is_null())) {
    return absl::OkStatus();
  }
  const std::string ack = number.is_string() ? TextAt(number, "") : CanonicalJson(number);
  const std::string body = R"({"acks":[)" + ack + "]}";
  request.url = SplunkAckUrl(request.url);
  request.body = body;
  // Each indexer counts from 0 on each channel. Only one batch is open at a time, and a channel is
  // left after a failure, so that no other batch's acknowledgment can be taken for this one's.
  std::string channel = std::exchange(id_, "");
  const auto end = engine::Deadline::After(patience);
  for (engine::Duration pause = {};;) {
    ASSIGN_OR_RETURN(const TransferAnswer status, uplink.Fetch(request));
    const JsonValue json = ParseJson(status.body).value.value_or(nullptr);
    if (FlagAt(json, "acks." + ack)) {
      id_ = std::move(channel);
      return absl::OkStatus();
    }
    if (status.status / 100 != 2) {
      const bool is_off = NumberAt(json, "code") == kSplunkAckIsDisabled;
      return is_off ? absl::OkStatus()
                    : absl::UnavailableError(absl::StrFormat(
                          "the receiver answered %s; the token has indexer acknowledgment, so "
                          "/services/collector/ack must be reachable",
                          DescribeRefusal(request, status)));
    }
    if (end.HasPassed()) {
      return absl::UnavailableError(
          "Splunk did not acknowledge the batch within confirmSeconds; check its indexers, and "
          "that a load balancer keeps a connection on one of them");
    }
    pause = engine::NextPause(pause, kFirstAckPause, kLongestAckPause);
    PauseWhileWanted(end.EarlierOf(engine::Deadline::After(pause)), is_wanted);
    if (!is_wanted()) {
      return absl::CancelledError("the transfer was cancelled");
    }
  }
}

}  // namespace api
