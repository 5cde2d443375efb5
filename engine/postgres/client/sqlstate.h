// What an SQLSTATE means for us: one table, so that every statement treats an error alike.
//
// Thread-safe; never blocks.

#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

namespace engine::postgres::inline libhalo {

// What becomes of the connection that reported the error.
enum class AfterError {
  kKeep,  // It is sound: roll back and go on.
  kDrop,  // It is of no use, or talks to a server that is: close it. What became of a COMMIT that
          // was under way is unknown.
};

struct ErrorMeaning {
  absl::StatusCode code = absl::StatusCode::kInternal;
  AfterError after = AfterError::kKeep;
};

// The longest entry that `sqlstate` starts with; an unknown state is kInternal and keeps the
// connection, an empty one (the connection itself failed) kUnavailable and drops it.
ErrorMeaning MeaningOf(std::string_view sqlstate);

// Whether the error says that the server lacks or forbids a function or a setting.
bool MeansUnsupported(std::string_view sqlstate);

// Whether the append procedure can raise this error only before its commit.
bool PrecedesCommit(std::string_view sqlstate);

// A status of the code that `sqlstate` means. `what` says what was tried, `message` is the
// server's, which never reaches a client; what a client may know is the Reason on it.
absl::Status ErrorFor(std::string_view sqlstate, std::string_view what, std::string_view message);

// Adds what to do if the message of a failed connect says that the server has no room.
std::string WithAdviceIfFull(std::string message);

// Removes the advice that ErrorFor adds, which is meant for a server on Halo's own database.
absl::Status WithoutAdvice(const absl::Status& status);

inline constexpr char kRowSecurityCure[] =
    "revoke the rights of other roles, and run `alter table TABLE disable row level security` on "
    "Halo's tables as their owner; or give this role BYPASSRLS";

}  // namespace engine::postgres::inline libhalo
