#include "api/http/transport_connection.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>

#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::size_t kFirstBuffer = 4096;
// Pipelined input that is kept while an answer is awaited, and what a read takes at most.
constexpr std::size_t kMoreThanHead = std::size_t{32} << 10;
// Answers to pipelined requests are gathered up to this size.
constexpr std::size_t kGather = std::size_t{64} << 10;
// How long a closed connection is read on, so that the client gets the answer and no reset.
constexpr engine::Duration kLingerTime = std::chrono::seconds(2);

// Assigning an empty string would keep the buffer.
void FreeBuffer(std::string& buffer) {
  std::string().swap(buffer);
}

std::string AddressOf(const TcpSocket& socket) {
  boost::system::error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  return error ? "" : ShowEndpoint(endpoint);
}

}  // namespace

// ---- Life ---------------------------------------------------------------------------------------

Connection::Connection(TransportCore& core, const Router& router, TcpSocket socket,
                       std::unique_ptr<TlsSession> tls)
    : core_(core),
      router_(router),
      socket_(std::move(socket)),
      remote_address_(AddressOf(socket_)),
      tls_(std::move(tls)) {}

void Connection::Start() {
  arrival_ = core_.Now();
  SetWait(tls_ == nullptr ? Wait::kIdle : Wait::kHandshake);
  Read();
}

void Connection::SetWait(Wait wait) {
  const TransportOptions& options = core_.options();
  wait_ = wait;
  switch (wait) {
    case Wait::kIdle:
      wait_until_ = core_.Now() + IdleTimeout();
      break;
    case Wait::kHandshake:
    case Wait::kHead:
      wait_until_ = arrival_ + options.head_timeout;
      break;
    case Wait::kBody:
      wait_until_ = arrival_ + options.read_timeout;
      break;
    case Wait::kAnswer:
      // The handler has the request's deadline.
      wait_until_ = engine::Duration::max();
      break;
    case Wait::kWrite:
      progress_at_ = core_.Now();
      wait_until_ = progress_at_ + options.write_timeout;
      break;
    case Wait::kLinger:
      wait_until_ = core_.Now() + kLingerTime;
      break;
  }
}

void Connection::OnTick(engine::Duration now) {
  SendDue();
  AskForTurn();
  if (now < wait_until_ || is_closed_) {
    return;
  }
  if (wait_ == Wait::kHead || wait_ == Wait::kBody) {
    Refuse(Refusal::kTimeout, "The request came too slowly");
    Flush();
  } else {
    Close();
  }
}

void Connection::Close() {
  if (is_closed_) {
    return;
  }
  EndTls();
  Abort();
  core_.Forget(shared_from_this());
}

void Connection::Abort() {
  is_closed_ = true;
  EndStream();
  parser_.reset();
  FreeOutput();
  CountMemory();
  if (exchange_ != nullptr) {
    exchange_->SetGone();
    exchange_.reset();
  }
  answer_.reset();  // What its body comes from may end before the transport does.
  Unpark();
  boost::system::error_code ignored;
  socket_.close(ignored);
}

// The last answer is on its way: say so to the client and wait until it closes.
void Connection::Linger() {
  if (has_ended_) {
    return Close();
  }
  EndTls();
  boost::system::error_code error;
  socket_.shutdown(asio::ip::tcp::socket::shutdown_send, error);
  if (error) {
    return Close();
  }
  SetWait(Wait::kLinger);
  in_begin_ = in_end_ = 0;
  if (!is_settled_) {
    is_settled_ = true;
    core_.Settled();
  }
  Read();
}

// ---- Reading ------------------------------------------------------------------------------------

void Connection::MakeRoom() {
  if (in_begin_ == in_end_) {
    in_begin_ = in_end_ = 0;
    if (parser_ == std::nullopt && in_.size() > 2 * kFirstBuffer) {
      FreeBuffer(in_);  // An idle connection holds little.
    }
  }
  if (in_begin_ > 0 && in_.size() - in_end_ < kFirstBuffer / 2) {
    std::memmove(in_.data(), in_.data() + in_begin_, in_end_ - in_begin_);
    in_end_ -= in_begin_;
    in_begin_ = 0;
  }
  const std::size_t most = core_.options().max_head + kMoreThanHead;
  // A client that has only announced a body, or sends a small one, gets no large buffer.
  if (wait_ == Wait::kBody && parser_ && parser_->body_bytes() > kFirstBuffer / 2) {
    in_.resize(std::max(most, in_.size()));
  } else if (in_.size() - in_end_ < kFirstBuffer / 2) {
    in_.resize(std::min(most, std::max(kFirstBuffer, 2 * in_.size())));
  }
}

void Connection::Read() {
  if (is_reading_ || is_closed_ || has_ended_) {
    return;
  }
  if (std::exchange(has_read_much_, false)) {
    is_reading_ = true;
    const bool is_line_long = core_.ReadSoon(shared_from_this());
    if (in_begin_ == in_end_ && (is_line_long || !parser_)) {
      in_begin_ = in_end_ = 0;
      FreeBuffer(in_);
    }
    return;
  }
  MakeRoom();
  if (in_end_ == in_.size()) {
    return;  // Full of pipelined requests: read on when one of them has been answered.
  }
  is_reading_ = true;
  socket_.async_read_some(
      is_settled_ ? core_.discarded() : asio::buffer(in_.data() + in_end_, in_.size() - in_end_),
      [self = shared_from_this()](const boost::system::error_code& error, std::size_t size) {
        self->OnRead(error, size);
      });
}

void Connection::ReadInTurn() {
  is_reading_ = false;
  Read();
  CountMemory();
}

void Connection::OnRead(const boost::system::error_code& error, std::size_t size) {
  is_reading_ = false;
  if (is_closed_) {
    return;
  }
  if (error == asio::error::eof) {
    return OnEnd();
  }
  if (error) {
    return Close();
  }
  has_read_much_ = size > 2 * kFirstBuffer;
  if (wait_ == Wait::kLinger) {
    return Read();  // Over what came before: nobody looks at it.
  }
  if (parser_ && !is_writing_) {
    progress_at_ = core_.Now();
  }
  if (tls_ == nullptr) {
    in_end_ += size;
  } else if (!Decrypt(size)) {
    return;
  }
  Advance();
  if (has_said_end_ && !has_ended_ && !is_closed_) {
    OnEnd();
  }
}

// The client sends no more. It may still read, so what is in flight is answered; but nobody can
// tell that from a client that is gone, so the place it takes is given back.
void Connection::OnEnd() {
  has_ended_ = true;
  if (!GUARD("http.due-before-end", !is_due_)) {
    SendDue();
  }
  if (exchange_ != nullptr) {
    exchange_->SetGone();
    Unpark();
  } else if (source_ == nullptr && is_writing_) {
    is_closing_ = true;
  } else {
    Close();
  }
}

bool Connection::MayParse() const {
  return exchange_ == nullptr && source_ == nullptr && !is_writing_ && !is_closing_ && !is_closed_;
}

// Goes as far as possible: parses, dispatches, writes, reads.
void Connection::Advance() {
  // A large body goes out first, or the next answer would get between it and its head.
  do {
    if (out_.size() > kGather || !tail_.empty()) {
      Flush();
    }
  } while (MayParse() && ParseOne());
  if (out_.empty() || is_writing_ || is_closed_) {
    SendAndRead();
  } else if (!std::exchange(is_due_, true)) {
    core_.SendSoon(shared_from_this());
    CountMemory();
  }
}

void Connection::SendDue() {
  // A connection whose handler is running comes back to Advance.
  if (std::exchange(is_due_, false) && !is_dispatching_) {
    SendAndRead();
  }
}

void Connection::SendAndRead() {
  Flush();
  AskForTurn();
  if (is_closed_ || is_settled_) {
    return;
  }
  if (MayParse() && !parser_) {
    if (has_ended_) {
      return Close();
    }
    SetWait(tls_ == nullptr || is_secure_ ? Wait::kIdle : Wait::kHandshake);
  } else if (MayParse() && has_ended_) {
    return Close();  // In the middle of a request.
  }
  Read();
  CountMemory();
}

// Returns false when more bytes are needed.
bool Connection::ParseOne() {
  if (!parser_) {
    if (in_begin_ == in_end_) {
      return false;
    }
    parser_.emplace(WireLimits{core_.options().max_head, core_.options().max_body,
                               core_.options().large_body_paths});
    sent_continue_ = false;
    arrival_ = core_.Now();
    SetWait(Wait::kHead);
  }
  in_begin_ += parser_->Feed(std::string_view(in_).substr(in_begin_, in_end_ - in_begin_));
  switch (parser_->state()) {
    case WireParser::State::kComplete:
      Dispatch();
      return true;
    case WireParser::State::kRefused:
      Refuse(parser_->refusal(), parser_->refusal_detail());
      return true;
    case WireParser::State::kBody:
      SetWait(Wait::kBody);
      if (parser_->expects_continue() && !std::exchange(sent_continue_, true)) {
        out_ += "HTTP/1.1 100 Continue\r\n\r\n";
      }
      return false;
    case WireParser::State::kHead:
      break;
  }
  return false;
}

// ---- Writing ------------------------------------------------------------------------------------

// Tries at once; only what the kernel does not take now is waited for.
void Connection::Flush() {
  if (is_writing_ || is_closed_) {
    return;
  }
  if (WriteAll()) {
    FreeOutput();
    if (is_closing_ && !is_settled_ && source_ == nullptr) {
      Linger();
    }
  } else if (!is_closed_) {
    is_writing_ = true;
    SetWait(Wait::kWrite);
    socket_.async_wait(TcpSocket::wait_write,
                       [self = shared_from_this()](const boost::system::error_code& failed) {
                         self->OnWritable(failed);
                       });
    AskForTurn();
  }
  CountMemory();
}

// Returns false if the kernel takes no more for now, or the connection has closed.
bool Connection::WriteAll() {
  do {
    if (tls_ != nullptr) {
      Encrypt();
    }
    const std::array<asio::const_buffer, 2> buffers = {
        asio::buffer(out_) + out_sent_,
        tls_ == nullptr ? asio::buffer(std::as_const(tail_)) + tail_sent_ : asio::const_buffer()};
    const std::size_t due = buffers[0].size() + buffers[1].size();
    if (due == 0) {
      break;
    }
    boost::system::error_code error;
    // One buffer goes out with send(), which costs less than sendmsg().
    const std::size_t sent = buffers[1].size() == 0 ? socket_.write_some(buffers[0], error)
                                                    : socket_.write_some(buffers, error);
    if (error && error != asio::error::would_block && error != asio::error::try_again) {
      Close();
      return false;
    }
    const std::size_t of_out = std::min(sent, buffers[0].size());
    out_sent_ += of_out;
    tail_sent_ += sent - of_out;
    if (sent < due) {
      return false;
    }
  } while (tail_sent_ < tail_.size());
  return true;
}

void Connection::FreeOutput() {
  out_.capacity() > kFirstBuffer ? FreeBuffer(out_) : out_.clear();
  FreeBuffer(tail_);
  out_sent_ = tail_sent_ = 0;
  is_encrypted_ = false;
}

void Connection::OnWritable(const boost::system::error_code& error) {
  is_writing_ = false;
  if (is_closed_) {
    return;
  }
  if (error) {
    return Close();
  }
  Flush();
  if (is_writing_ || is_closed_ || is_settled_) {
    return;
  }
  if (exchange_ != nullptr) {
    SetWait(Wait::kAnswer);
    if (is_answered_) {
      FinishExchange();
    }
  } else if (source_ != nullptr) {
    SetWait(Wait::kAnswer);
  }
  Advance();
}

}  // namespace api
