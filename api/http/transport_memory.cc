// How the transport stays within its part of the memory budget (api/http/memory_budget.h).

#include <algorithm>
#include <utility>

#include "api/http/process_memory.h"
#include "api/http/transport_connection.h"
#include "api/http/transport_core.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace api {
namespace {

// Buffers up to this size together are part of what any connection costs. So a small request, such
// as a kill, is never cut off while it arrives.
constexpr std::size_t kUncountedBytes = std::size_t{16} << 10;

}  // namespace

void Connection::CountMemory() {
  const std::size_t answer = answer_ ? answer_->body.size() : 0;
  std::size_t unsent = 0;
  std::size_t buffers = 0;
  if (!is_closed_ && !is_settled_) {
    buffers = in_.capacity() + (parser_ ? parser_->bytes() : 0);
  }
  // An answer counts only while it waits for the client to read it.
  if (is_writing_ && !is_closed_) {
    unsent = out_.size() - out_sent_ + tail_.size() - tail_sent_ + answer;
    buffers += out_.capacity() + tail_.size() + answer;
  }
  buffers = buffers > kUncountedBytes ? buffers : 0;
  if (unsent != unsent_) {
    core_.CountUnsent(std::exchange(unsent_, unsent), unsent);
  }
  if (buffers != buffer_bytes_) {
    core_.CountBuffers(std::exchange(buffer_bytes_, buffers), buffers);
  }
}

double Connection::Burden(engine::Duration now) const {
  if (buffer_bytes_ == 0 || is_dispatching_ || is_due_) {
    return 0;
  }
  const std::chrono::duration<double> idle =
      now - std::max(arrival_, progress_at_) + std::chrono::milliseconds(1);
  return static_cast<double>(buffer_bytes_) * idle.count();
}

void Connection::CutOff() {
  engine::Log(engine::Severity::kWarning,
              "a client was cut off, because --max-client-memory is used up",
              {{"remote_address", remote_address_}, {"bytes", buffer_bytes_}});
  if (!parser_ || is_writing_) {
    return Close();
  }
  Refuse(Refusal::kOverloaded, "The server has no memory left for this request; nothing was done");
  Flush();
}

bool TransportCore::IsFull(std::size_t bytes) const {
  const std::size_t others = request_bytes_.load(std::memory_order_relaxed);
  return parked_.load(std::memory_order_relaxed) >= options_.max_queue ||
         (bytes > kSmallRequestBytes && others > 0 &&
          (others + bytes > options_.budget.waiting() || !HasAddressSpaceForWorkers()));
}

void TransportCore::CountBuffers(std::size_t before, std::size_t now) {
  buffer_bytes_.fetch_add(now - before, std::memory_order_relaxed);
  if (now > before) {
    CutOffTheSlowest();
  }
}

void TransportCore::CutOffTheSlowest() {
  const std::size_t most =
      options_.budget.ForConnections(request_bytes_.load(std::memory_order_relaxed));
  if (is_cutting_off_ ||
      GUARD("http.max_unsent", buffer_bytes_.load(std::memory_order_relaxed) <= most)) {
    return;
  }
  const engine::Duration now = Now();
  std::vector<std::pair<double, std::shared_ptr<Connection>>> holders;
  for (const auto& connection : connections_) {
    if (const double burden = connection->Burden(now); burden > 0) {
      holders.emplace_back(burden, connection);
    }
  }
  std::ranges::sort(holders, {}, [](const auto& holder) { return holder.first; });
  is_cutting_off_ = true;
  // It frees an eighth more, so that a flood does not cause this search for each piece. The last
  // holder stays, so a request or an answer that is too large by itself still gets through.
  while (holders.size() > 1 && buffer_bytes_.load(std::memory_order_relaxed) > most - most / 8) {
    cut_off_.fetch_add(1, std::memory_order_relaxed);
    holders.back().second->CutOff();
    holders.pop_back();
  }
  is_cutting_off_ = false;
}

}  // namespace api
