// Idempotency keys: what lets a client send a mutation again without doing it twice.
//
// A request with the header `Idempotency-Key` is done once. Whoever sends it again, to whichever
// replica, gets the first successful answer; another request under the same key is refused. Keys
// belong to their caller. Bytes of a kept answer: docs/formats/answer.md.
//
// Thread-safe; never blocks.

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <absl/status/statusor.h>

#include "api/access/caller.h"
#include "api/http/request.h"
#include "api/http/response.h"
#include "engine/write/command.h"

namespace api {

inline constexpr std::size_t kMaxIdempotencyKeyBytes = 255;

// The key of a request, as the store knows it; empty when it has no such header. A person's key
// does not depend on her grants, which can change before a retry. Its `former_key` does.
//
// Fails with kInvalidArgument and a sentence for the client: more than one key, or one that is not
// 1 to 255 visible ASCII characters.
absl::StatusOr<std::optional<engine::RetryKey>> RetryKeyOf(const Request& request,
                                                           const Caller& caller);

// Returns a hash of the request that does not depend on how its JSON body is written. Nor
// does `dictionary`, which gets what its response can be compressed against.
std::string ContentHashOf(const Request& request, std::string* dictionary = nullptr);

// Keeps that hash among the headers of an answer. RetryKey::request stays a hash of the bytes, so
// that older replicas recognise retries of our requests and we recognise retries of theirs.
Response WithContentHash(Response response, std::string hash);
// Removes the hash from a kept answer and returns it. Older answers have none.
std::optional<std::string> TakeContentHash(Response& response);

// An answer as it is kept: status, content type, headers, body. With a dictionary the body is
// compressed.
std::string EncodeAnswer(const Response& response, std::string_view dictionary = {});
// Returns the answer that takes the place of an erased one, whose key stays. It is a 409.
std::string ErasedAnswer();
inline constexpr char kAnswerIsGone[] =
    "the request with this Idempotency-Key was done, but its response is no longer available";
// Fails with kDataLoss when the bytes are no answer, or need another dictionary.
absl::StatusOr<Response> DecodeAnswer(std::string_view bytes, std::string_view dictionary = {});

}  // namespace api
