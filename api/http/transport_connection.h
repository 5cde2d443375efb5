// Connection: one client's socket and the requests that come through it, one after the other.
// Part of the transport; nothing else includes it.
//
// A state machine of plain callbacks on the I/O thread. Nearly always one read is outstanding,
// also while a request is parked: that is how a client that goes away is noticed.

#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "api/http/response.h"
#include "api/http/tls.h"
#include "api/http/transport_core.h"
#include "api/http/transport_parser.h"

namespace api {

// One request and the right to answer it. Outlives connection and transport where a handler
// keeps its responder that long; the answer is dropped then.
class Exchange final : public AnswerSink, public std::enable_shared_from_this<Exchange> {
 public:
  Exchange(std::shared_ptr<TransportCore> core, std::weak_ptr<Connection> connection,
           std::shared_ptr<Request> request, std::size_t bytes);
  ~Exchange() override { core_->CountRequest(bytes_, 0); }
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  void Answer(Response response) override { Deliver(std::move(response)); }
  void Abandon() override { Deliver(std::nullopt); }
  bool Gone() const override { return gone_.load(std::memory_order_acquire); }
  void SetGone() { gone_.store(true, std::memory_order_release); }

  const std::shared_ptr<Request>& request() const { return request_; }

 private:
  void Deliver(std::optional<Response> response);

  std::shared_ptr<TransportCore> core_;
  std::weak_ptr<Connection> connection_;
  std::shared_ptr<Request> request_;
  const std::size_t bytes_;  // The request counts this much in the budget.
  std::atomic<bool> gone_{false};
};

// One thread (the I/O thread). What waits for its socket holds it, and the core holds what waits:
// so it does not own the core, which ends after it.
class Connection final : public std::enable_shared_from_this<Connection> {
 public:
  // `tls`: null for a connection in the clear.
  Connection(TransportCore& core, const Router& router, TcpSocket socket,
             std::unique_ptr<TlsSession> tls);

  void Start();
  // From the exchange. An empty response means that the handler dropped its responder.
  void OnAnswer(const Exchange& exchange, std::optional<Response> response);
  // Sends the answers that were left for TransportCore::SendSoon, and reads on.
  void SendDue();
  // Sends the next piece of its stream. TransportCore::PumpSoon calls it.
  void Pump();
  // Starts the read that was left for TransportCore::ReadSoon.
  void ReadInTurn();
  // Closes what has waited too long. Called about once a second.
  void OnTick(engine::Duration now);
  // Closes after a grace period when idle, else after the answer in flight.
  void Drain();
  // The transport is gone: no callback follows.
  void Abort();
  bool is_settled() const { return is_settled_; }
  // Returns its bytes in the budget, times the seconds since its client last sent or took any.
  double Burden(engine::Duration now) const;
  // Frees those bytes: it refuses the request that is arriving, or else closes.
  void CutOff();

 private:
  enum class Wait { kHandshake, kIdle, kHead, kBody, kAnswer, kWrite, kLinger };

  void Read();
  void OnRead(const boost::system::error_code& error, std::size_t size);
  void OnEnd();
  void MakeRoom();
  void Advance();
  void SendAndRead();
  bool MayParse() const;
  bool ParseOne();
  void Flush();
  bool WriteAll();
  void FreeOutput();
  void OnWritable(const boost::system::error_code& error);
  void BeginStream(std::shared_ptr<BodySource> source);
  void EndStream();
  void AskForTurn();
  void Linger();
  void Close();
  void SetWait(Wait wait);
  engine::Duration IdleTimeout() const;
  // transport_exchange.cc.
  void Dispatch();
  // `detail` by value: it mostly comes from the parser, which ends here.
  void Refuse(Refusal refusal, std::string detail);
  void FinishExchange();
  void Unpark();
  void Render(const Request& request, Response response);
  // transport_memory.cc. It may cut off any connection, this one too.
  void CountMemory();
  // transport_tls.cc.
  bool Decrypt(std::size_t size);
  void Encrypt();
  void EndTls();

  TransportCore& core_;
  const Router& router_;
  TcpSocket socket_;
  std::string remote_address_;
  const std::unique_ptr<TlsSession> tls_;
  bool is_secure_ = false;     // The handshake is done.
  bool is_encrypted_ = false;  // `out_` holds bytes as they go over the wire, unlike `tail_`.
  bool has_said_end_ = false;  // The peer has announced its last byte.

  std::string in_;  // Bytes read are those from `in_begin_` to `in_end_`.
  std::size_t in_begin_ = 0;
  std::size_t in_end_ = 0;
  std::optional<WireParser> parser_;  // Of the request that is coming in.
  engine::Duration arrival_{};        // When its first byte came; before that, the connection.

  std::shared_ptr<Exchange> exchange_;  // Of the request that is being answered.
  bool is_answered_ = false;            // Its answer has come; empty when it was dropped.
  std::optional<Response> answer_;
  bool is_dispatching_ = false;
  bool is_parked_ = false;
  bool was_full_ = false;  // Whether there was no room to park it.
  bool has_answered_once_ = false;
  bool keeps_alive_ = true;
  bool is_http_1_0_ = false;

  std::shared_ptr<BodySource> source_;  // Of the answer that is being sent piece by piece.
  // Pump will be called. The source's thread sets it too, and may outlive the connection.
  std::shared_ptr<std::atomic<bool>> has_turn_;

  std::string out_;   // Heads and small bodies on their way out.
  std::string tail_;  // A large body, sent after `out_` without a copy.
  std::size_t out_sent_ = 0;
  std::size_t tail_sent_ = 0;  // With TLS, this much has moved to `out_`.

  // The core knows of these two.
  std::size_t unsent_ = 0;
  std::size_t buffer_bytes_ = 0;
  engine::Duration progress_at_{};  // When a request or an answer last moved on.

  Wait wait_ = Wait::kIdle;
  engine::Duration wait_until_{};
  bool is_reading_ = false;
  bool has_read_much_ = false;  // Its next read waits for a turn.
  bool is_writing_ = false;
  bool is_due_ = false;  // The core will call SendDue.
  bool sent_continue_ = false;
  bool has_ended_ = false;   // The client has sent its last byte.
  bool is_closing_ = false;  // After what is on its way out.
  bool is_settled_ = false;
  bool is_closed_ = false;
};

}  // namespace api
