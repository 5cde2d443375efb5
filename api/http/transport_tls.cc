// What a connection does about TLS, where its listener has it.

#include <algorithm>
#include <utility>

#include <boost/asio/buffer.hpp>

#include "api/http/transport_connection.h"

namespace api {
namespace {

// A large body is encrypted in slices, so that it is never in memory twice.
constexpr std::size_t kEncryptedAtOnce = std::size_t{256} << 10;

}  // namespace

// Turns what was just read into what was in it. False: the connection is closed.
bool Connection::Decrypt(std::size_t size) {
  std::string plain;
  const TlsSession::State state = tls_->Receive({in_.data() + in_end_, size}, plain);
  if (state == TlsSession::State::kBroken) {
    EndTls();  // Which tells the peer why.
    Close();
    return false;
  }
  is_secure_ = is_secure_ || state == TlsSession::State::kOpen;
  if (in_.size() - in_end_ < plain.size()) {
    in_.resize(in_end_ + plain.size());
  }
  std::ranges::copy(plain, in_.begin() + static_cast<std::ptrdiff_t>(in_end_));
  in_end_ += plain.size();
  has_said_end_ = state == TlsSession::State::kEnded;
  return true;
}

// Puts the next bytes for the wire into `out_`, unless it still has some. They begin with what the
// handshake has to say.
void Connection::Encrypt() {
  if (is_encrypted_ && out_sent_ < out_.size()) {
    return;
  }
  if (is_secure_) {
    const std::string_view slice = std::string_view(tail_).substr(tail_sent_, kEncryptedAtOnce);
    tls_->Send(is_encrypted_ ? std::string_view() : out_);
    tls_->Send(slice);
    tail_sent_ += slice.size();
  }
  tls_->TakeBytes().swap(out_);
  out_sent_ = 0;
  is_encrypted_ = true;
}

// Says that nothing follows. What the kernel does not take at once is left unsaid.
void Connection::EndTls() {
  if (tls_ == nullptr || is_writing_) {
    return;
  }
  tls_->End();
  const std::string bytes = tls_->TakeBytes();
  boost::system::error_code ignored;
  if (!bytes.empty()) {
    socket_.write_some(asio::buffer(bytes), ignored);
  }
}

}  // namespace api
