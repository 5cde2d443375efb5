// An exchange takes one parsed request to its handler and turns the answer into bytes. The handler
// may answer at once, later from any thread, or never. transport_connection.cc reads and writes the
// socket.

#include <utility>

#include "api/http/gzip.h"
#include "api/http/id_random.h"
#include "api/http/path_prefix.h"
#include "api/http/trace.h"
#include "api/http/transport_answer.h"
#include "api/http/transport_connection.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {
namespace {

// Bodies up to this size are copied behind their head; larger ones are sent from where they are.
constexpr std::size_t kSmallBody = std::size_t{16} << 10;

}  // namespace

Exchange::Exchange(std::shared_ptr<TransportCore> core, std::weak_ptr<Connection> connection,
                   std::shared_ptr<Request> request, std::size_t bytes)
    : core_(std::move(core)),
      connection_(std::move(connection)),
      request_(std::move(request)),
      bytes_(bytes) {
  core_->CountRequest(0, bytes_);
}

void Exchange::Deliver(std::optional<Response> response) {
  if (core_->OnIoThread()) {
    if (const auto connection = connection_.lock()) {
      connection->OnAnswer(*this, std::move(response));
    }
    return;
  }
  // The connection belongs to the I/O thread, so this thread must not drop its last reference.
  core_->Post([self = shared_from_this(), response = std::move(response)]() mutable {
    if (const auto connection = self->connection_.lock()) {
      connection->OnAnswer(*self, std::move(response));
    }
  });
}

void Connection::Dispatch() {
  keeps_alive_ = parser_->keeps_alive();
  is_http_1_0_ = parser_->is_http_1_0();
  RequestParts parts = parser_->TakeParts();
  parser_.reset();
  RemovePathPrefix(core_.options().path_prefix, parts.target);
  parts.remote_address = remote_address_;
  parts.id = RequestId(FindHeader(parts, "X-Request-ID"), IdRandom());
  parts.deadline = engine::Deadline::After(core_.options().request_timeout, core_.clock());
  const auto request = std::make_shared<Request>(std::move(parts));
  const std::size_t bytes = BytesHeldBy(*request);
  was_full_ = GUARD_AGAINST("http.max_queue", core_.IsFull(bytes));
  exchange_ =
      std::make_shared<Exchange>(core_.shared_from_this(), weak_from_this(), request, bytes);
  is_answered_ = false;
  is_dispatching_ = true;
  core_.Dispatch(router_, request, Responder(exchange_), was_full_);
  is_dispatching_ = false;
  if (is_answered_) {
    return FinishExchange();
  }
  is_parked_ = true;
  core_.CountPark();
  SetWait(Wait::kAnswer);
}

void Connection::OnAnswer(const Exchange& exchange, std::optional<Response> response) {
  if (is_closed_ || exchange_.get() != &exchange) {
    return;
  }
  is_answered_ = true;
  answer_ = std::move(response);
  if (is_writing_) {
    CountMemory();  // It waits for the answers before it.
  } else if (!is_dispatching_) {
    FinishExchange();
    Advance();
  }
}

void Connection::FinishExchange() {
  const std::shared_ptr<Exchange> exchange = std::exchange(exchange_, nullptr);
  Unpark();
  const Request& request = *exchange->request();
  if (!answer_) {
    if (!exchange->Gone()) {
      engine::Log(engine::Severity::kError, "request was not answered",
                  {{"method", request.method_name()},
                   {"path", request.path()},
                   {"request_id", request.id()},
                   {"trace_id", TraceIdOf(request)}});
    }
    answer_ = router_.Refuse(request, Refusal::kUnanswered, "The request was not answered");
  }
  Render(request, *std::exchange(answer_, std::nullopt));
}

void Connection::Unpark() {
  if (std::exchange(is_parked_, false)) {
    core_.CountUnpark();
  }
}

// Refuses a request before a handler has it. The connection closes afterwards, because the start of
// the next request cannot be found.
void Connection::Refuse(Refusal refusal, std::string detail) {
  is_http_1_0_ = parser_->is_http_1_0();
  RequestParts parts = parser_->TakeParts();
  parser_.reset();
  RemovePathPrefix(core_.options().path_prefix, parts.target);
  parts.remote_address = remote_address_;
  parts.id = RequestId(FindHeader(parts, "X-Request-ID"), IdRandom());
  const Request request(std::move(parts));
  was_full_ = refusal == Refusal::kOverloaded;
  keeps_alive_ = false;
  Render(request, router_.Refuse(request, refusal, std::move(detail)));
}

void Connection::Render(const Request& request, Response response) {
  has_answered_once_ = true;
  keeps_alive_ = keeps_alive_ && core_.keeps_alive() && response.source == nullptr;
  is_closing_ = !keeps_alive_;
  CompressFor(request, response);
  AppendAnswerHead(request, response,
                   {.date = core_.date(),
                    .common_headers = router_.FamilyOf(request.path()).common_headers,
                    .keeps_alive = keeps_alive_,
                    .is_http_1_0 = is_http_1_0_},
                   out_);
  if (AnswerHasBody(request, response.status)) {
    if (response.source != nullptr) {
      BeginStream(std::move(response.source));
    } else if (response.body.size() <= kSmallBody) {
      out_ += response.body;
    } else {
      tail_ = std::move(response.body);
    }
  }
  core_.CountAnswer(was_full_ && response.status == RefusalStatus(Refusal::kOverloaded));
  if (router_.observer()) {
    const std::chrono::duration<double> seconds = core_.Now() - arrival_;
    router_.observer()(request, response.status, seconds.count());
  }
}

}  // namespace api
