// Reads what the receivers of audit entries and notifications answer. Thread-safe; never blocks.

#pragma once

#include "api/http_client/transfer.h"

namespace api {

// A receiver may echo all that it got.
inline constexpr std::size_t kMaxReceiverAnswerBytes = std::size_t{16} << 20;

// Returns the status of a refusal with the receiver's own explanation, as in `403: Invalid token`.
//
// The explanation is one line of about 200 bytes at most. It lacks the words of the request's URL
// and headers, which can be secrets, and long words with digits, which differ at each attempt.
std::string DescribeRefusal(const TransferRequest& request, const TransferAnswer& answer);

}  // namespace api
