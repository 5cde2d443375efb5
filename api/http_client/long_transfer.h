// A Transfer whose server may be silent for minutes, and bills what it has received.

#pragma once

#include "api/http_client/transfer.h"

namespace api {

struct LongTransfer {
  absl::StatusOr<TransferAnswer> answer;
  bool was_sent = false;  // False if no part of the request has left this machine.
};

// As Transfer. TCP keepalives stop a NAT from dropping the silent connection.
LongTransfer TransferLong(const TransferRequest& request, const std::atomic<bool>& stop);

}  // namespace api
