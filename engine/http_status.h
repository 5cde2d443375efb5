// The status of an HTTP answer for the result of a call to a Store (engine/store.h).

#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace engine::inline libhalo {

// After a 4xx or a 503 nothing was written. After a 504 the write may have committed, so the client
// should repeat it only with a retry key.
inline unsigned HttpStatusOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return 200;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return 400;
    case absl::StatusCode::kUnauthenticated:
      return 401;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
      return 409;
    case absl::StatusCode::kUnimplemented:
      return 501;
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kResourceExhausted:
    case absl::StatusCode::kUnavailable:
      return 503;
    case absl::StatusCode::kUnknown:
      return 504;
    default:
      return 500;
  }
}

// Private to Halo. It is for engine/beast.h, which cannot include the engine's logger.
void LogFailedHandler(std::string_view method, std::string_view path, std::string_view why);

// Private to Halo. Returns the arguments of a request that fits a pattern of engine/json_api.h, or
// kInvalidArgument for bad ones. Returns nothing if the method or the path does not fit.
using RouteArguments = std::map<std::string, std::string>;
std::optional<absl::StatusOr<RouteArguments>> MatchRoute(std::string_view pattern,
                                                         std::string_view method,
                                                         std::string_view target);
// Private to Halo. Whether it is UTF-8 without control characters.
bool IsLineOfText(std::string_view text);

}  // namespace engine::inline libhalo
