#include "engine/postgres/client/socket_wait.h"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <iterator>

#include <openssl/ssl.h>
#include <poll.h>

#include "engine/base/guard.h"

namespace engine::postgres::inline libhalo {
namespace {

int PollTimeout(Deadline deadline) {
  if (deadline.IsInfinite()) {
    return -1;
  }
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline.Remaining()).count();
  return static_cast<int>(std::min<std::int64_t>(left, INT_MAX));
}

bool HasDecryptedInput(PGconn* connection) {
  const auto* tls = static_cast<const SSL*>(PQsslStruct(connection, "OpenSSL"));
  return !GUARD("postgres.tls-pending", tls == nullptr || SSL_pending(tls) == 0);
}

}  // namespace

bool WaitForSocket(PGconn* connection, short events, Deadline deadline, int interrupt) {
  if ((events & POLLIN) != 0 && HasDecryptedInput(connection)) {
    return true;
  }
  for (;;) {
    pollfd entries[] = {{.fd = PQsocket(connection), .events = events, .revents = 0},
                        {.fd = interrupt, .events = POLLIN, .revents = 0}};
    if (poll(entries, std::size(entries), PollTimeout(deadline)) >= 0 || errno != EINTR) {
      return entries[0].revents != 0 && entries[1].revents == 0;
    }
  }
}

bool ConsumeInput(PGconn* connection) {
  while (PQconsumeInput(connection) == 1) {
    if (!HasDecryptedInput(connection)) {
      return true;
    }
  }
  return false;
}

}  // namespace engine::postgres::inline libhalo
