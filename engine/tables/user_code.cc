#include "engine/tables/user_code.h"

#include <exception>
#include <new>
#include <string>
#include <utility>

#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

constexpr char kOutOfMemoryMark[] = "halo/out-of-memory";

thread_local AllowedCalls allowed_calls = AllowedCalls::kAll;

}  // namespace

absl::Status RunUserCode(AllowedCalls allowed, absl::FunctionRef<absl::Status()> function) {
  const AllowedCalls before = std::exchange(allowed_calls, allowed);
  absl::Status status;
  try {
    status = function();
  } catch (const std::exception& exception) {
    status = absl::InternalError(std::string("a function threw an exception: ") + exception.what());
    if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr) {
      status.SetPayload(kOutOfMemoryMark, absl::Cord());
    }
  } catch (...) {
    status = absl::InternalError("a function threw an exception");
  }
  allowed_calls = before;
  return status;
}

bool IsOutOfMemory(const absl::Status& status) {
  return status.GetPayload(kOutOfMemoryMark).has_value();
}

absl::Status CheckCallAllowed(AllowedCalls needed) {
  if (GUARD("library.nested-call", needed <= allowed_calls)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      allowed_calls == AllowedCalls::kNone
          ? "the function of a write or a table cannot call a store; use its arguments"
          : "Write cannot be called inside Read; read through the Reader that Write passes");
}

}  // namespace engine::inline libhalo
