#include "api/http_client/uplink.h"

#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>

#include "api/http_client/curl_rules.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/backoff.h"
#include "engine/base/deadline.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

constexpr int kSliceMs = 50;
// Firewalls drop idle connections silently, and a write to such a connection would time out.
constexpr engine::Duration kMaxIdle = std::chrono::seconds(30);

absl::Status CurlStatus(CURLcode code, const std::string& ca_file = "") {
  return code == CURLE_OK ? absl::OkStatus() : absl::UnavailableError(CurlErrorText(code, ca_file));
}

absl::Status ConnectionClosed() {
  return absl::UnavailableError("the server closed the connection");
}

std::size_t DiscardBytes(char* /*bytes*/, std::size_t size, std::size_t count, void* /*context*/) {
  return size * count;
}

}  // namespace

class Uplink::Channel {
 public:
  explicit Channel(const Uplink& uplink) : uplink_(uplink) {}
  ~Channel() {
    curl_multi_remove_handle(multi_, curl_.get());
    curl_multi_cleanup(multi_);
  }

  absl::StatusOr<TransferAnswer> Post(const TransferRequest& request, AnswerBody* body = nullptr) {
    RETURN_IF_ERROR(CheckNotPaused(request));
    const absl::Status performed = Perform(request, body);
    const engine::Duration wait = ObeyRetryAfter(curl_.get(), request);
    RETURN_IF_ERROR(performed);
    long status = 0;
    curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status);
    curl_multi_remove_handle(multi_, curl_.get());
    return TransferAnswer{static_cast<int>(status), body == nullptr ? "" : std::move(body->text),
                          wait};
  }

  void UseMethod(const char* method) {
    curl_easy_setopt(curl_.get(), CURLOPT_CUSTOMREQUEST, method);
  }

  absl::Status Connect(const TransferRequest& request) {
    curl_easy_setopt(curl_.get(), CURLOPT_CONNECT_ONLY, 1L);
    curl_easy_setopt(curl_.get(), CURLOPT_SSL_ENABLE_ALPN, 0L);
    curl_easy_setopt(curl_.get(), CURLOPT_NOPROXY, "*");
    return Perform(request);
  }

  absl::Status Send(std::string_view bytes, engine::Deadline deadline) {
    while (!bytes.empty()) {
      std::size_t sent = 0;
      const CURLcode code = curl_easy_send(curl_.get(), bytes.data(), bytes.size(), &sent);
      if (code == CURLE_AGAIN) {
        RETURN_IF_ERROR(WaitFor(POLLOUT, kSliceMs, deadline));
      } else if (code != CURLE_OK) {
        return ConnectionClosed();
      }
      bytes.remove_prefix(sent);
    }
    // A write to a machine that has vanished succeeds too. No event tells of an acknowledgement.
    for (int wait_ms = 1; !GUARD("uplink.acknowledged", UnacknowledgedBytes() == 0);
         wait_ms = engine::NextPause(wait_ms, 1, kSliceMs)) {
      RETURN_IF_ERROR(IsOpen() ? WaitFor(POLLIN, wait_ms, deadline) : ConnectionClosed());
    }
    stale_ = engine::Deadline::After(kMaxIdle);
    return absl::OkStatus();
  }

  bool IsReusable() { return !stale_.HasPassed() && GUARD("uplink.closed", IsOpen()); }

  // The server has nothing to say, so anything but silence means that it is gone.
  bool IsOpen() {
    char byte = 0;
    std::size_t size = 0;
    return curl_easy_recv(curl_.get(), &byte, 1, &size) == CURLE_AGAIN;
  }

 private:
  absl::Status CheckWanted() const {
    return GUARD("uplink.cancel", uplink_.is_wanted_())
               ? absl::OkStatus()
               : absl::CancelledError("the transfer was cancelled");
  }

  absl::Status Perform(const TransferRequest& request, AnswerBody* body = nullptr) {
    CURL* const curl = curl_.get();
    headers_ = PrepareCurl(curl, request);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, DiscardBytes);
    if (body != nullptr) {
      KeepAnswer(curl, *body);
    }
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);  // Cancelling does not wait for a name server.
    if (!uplink_.cert_file_.empty()) {
      curl_easy_setopt(curl, CURLOPT_SSLCERT, uplink_.cert_file_.c_str());
      curl_easy_setopt(curl, CURLOPT_SSLKEY, uplink_.key_file_.c_str());
    }
    curl_multi_add_handle(multi_, curl);
    int count = 0;
    while (curl_multi_perform(multi_, &count) == CURLM_OK && count > 0) {
      RETURN_IF_ERROR(CheckWanted());
      curl_multi_poll(multi_, nullptr, 0, kSliceMs, nullptr);
    }
    const CURLMsg* done = curl_multi_info_read(multi_, &count);
    return CurlStatus(done == nullptr ? CURLE_FAILED_INIT : done->data.result, request.ca_file);
  }

  curl_socket_t Socket() const {
    curl_socket_t socket = CURL_SOCKET_BAD;
    curl_easy_getinfo(curl_.get(), CURLINFO_ACTIVESOCKET, &socket);
    return socket;
  }

  int UnacknowledgedBytes() const {
    int bytes = 0;
    return ioctl(Socket(), SIOCOUTQ, &bytes) == 0 ? bytes : 0;
  }

  absl::Status WaitFor(short events, int wait_ms, engine::Deadline deadline) const {
    if (deadline.HasPassed()) {
      return CurlStatus(CURLE_OPERATION_TIMEDOUT);
    }
    pollfd socket{.fd = Socket(), .events = events, .revents = 0};
    poll(&socket, 1, wait_ms);
    return CheckWanted();
  }

  const Uplink& uplink_;
  HeaderList headers_{nullptr, curl_slist_free_all};
  const Curl curl_ = NewCurl();
  CURLM* const multi_ = curl_multi_init();
  engine::Deadline stale_ = engine::Deadline::Infinite();
};

Uplink::Uplink(std::string cert_file, std::string key_file, std::function<bool()> is_wanted)
    : cert_file_(std::move(cert_file)),
      key_file_(std::move(key_file)),
      is_wanted_(std::move(is_wanted)) {}

Uplink::~Uplink() = default;

absl::StatusOr<int> Uplink::Post(const TransferRequest& request) {
  auto channel = channel_ == nullptr ? std::make_unique<Channel>(*this) : std::move(channel_);
  ASSIGN_OR_RETURN(const TransferAnswer answer, channel->Post(request));
  channel_ = std::move(channel);
  return answer.status;
}

absl::StatusOr<TransferAnswer> Uplink::Fetch(const TransferRequest& request) {
  AnswerBody body{{}, request.max_answer_bytes};
  auto channel = channel_ == nullptr ? std::make_unique<Channel>(*this) : std::move(channel_);
  absl::StatusOr<TransferAnswer> answer = channel->Post(request, &body);
  if (body.is_too_long) {
    return absl::UnavailableError("the answer has more than " + std::to_string(body.max_bytes) +
                                  " bytes");
  }
  RETURN_IF_ERROR(answer.status());
  channel_ = std::move(channel);
  return answer;
}

absl::StatusOr<TransferAnswer> Uplink::Call(const char* method, const TransferRequest& request) {
  channel_ = std::make_unique<Channel>(*this);
  channel_->UseMethod(method);
  absl::StatusOr<TransferAnswer> answer = Fetch(request);
  channel_.reset();
  return answer;
}

absl::Status Uplink::Write(const TransferRequest& request) {
  const auto deadline = engine::Deadline::After(request.timeout);
  std::unique_ptr<Channel> channel = std::move(channel_);
  if (channel == nullptr || !channel->IsReusable()) {
    channel = std::make_unique<Channel>(*this);
    RETURN_IF_ERROR(channel->Connect(request));
  }
  RETURN_IF_ERROR(channel->Send(*request.body, deadline));
  channel_ = std::move(channel);
  return absl::OkStatus();
}

absl::Status Uplink::WriteMore(const TransferRequest& request) {
  RETURN_IF_ERROR(CheckOpen());
  std::unique_ptr<Channel> channel = std::move(channel_);
  RETURN_IF_ERROR(channel->Send(*request.body, engine::Deadline::After(request.timeout)));
  channel_ = std::move(channel);
  return absl::OkStatus();
}

absl::Status Uplink::CheckOpen() {
  if (channel_ != nullptr && channel_->IsOpen()) {
    return absl::OkStatus();
  }
  channel_.reset();
  return ConnectionClosed();
}

}  // namespace api
