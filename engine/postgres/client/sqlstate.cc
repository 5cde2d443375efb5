#include "engine/postgres/client/sqlstate.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/base/cures.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"

namespace engine::postgres::inline libhalo {
namespace {

using absl::StatusCode;

struct Entry {
  std::string_view prefix;  // Two characters for a class, five for one state.
  ErrorMeaning meaning;
  Reason reason = Reason::kNone;
};

constexpr Entry kEntries[] = {
    // Connections, poolers, authentication. A wrong password can be right again in a minute.
    {"08", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"28", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"3D", {StatusCode::kUnavailable, AfterError::kDrop}},  // The database is gone.
    // Statements that cannot be: the wrong plan or name on a connection that was switched under
    // us, a table that is gone or renamed (never an empty journal), a right that is missing.
    {"0A000", {StatusCode::kUnavailable, AfterError::kDrop}},  // The plan's columns changed.
    {"26000", {StatusCode::kUnavailable, AfterError::kDrop}},  // No such prepared statement.
    {"42P05", {StatusCode::kUnavailable, AfterError::kDrop}},  // Prepared by someone else.
    {"42P01", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"3F000", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"42883", {StatusCode::kUnavailable, AfterError::kDrop}},  // A routine is gone.
    {"42703", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"42501", {StatusCode::kPermissionDenied, AfterError::kKeep}, Reason::kForbidden},
    // Rows that may not be.
    {"22", {StatusCode::kInvalidArgument, AfterError::kKeep}},
    {"22003", {StatusCode::kDeadlineExceeded, AfterError::kKeep}},  // Our own check of the time.
    {"22012", {StatusCode::kInternal, AfterError::kKeep}},          // Our own row count check.
    {"23", {StatusCode::kInvalidArgument, AfterError::kKeep}},
    {"23505", {StatusCode::kAborted, AfterError::kKeep}},  // Another writer has the position.
    {"54", {StatusCode::kInvalidArgument, AfterError::kKeep}},
    // Sizes are checked before anything is sent, so this limit is the server's own: in practice it
    // has no transaction ids left.
    {"54000", {StatusCode::kUnavailable, AfterError::kKeep}, Reason::kLimitReached},
    // Transactions.
    // A session in another state than we think is of no use.
    {"25", {StatusCode::kInternal, AfterError::kDrop}},
    // This server is not the primary.
    {"25006", {StatusCode::kUnavailable, AfterError::kDrop}, Reason::kReadOnly},
    {"25P03", {StatusCode::kUnavailable, AfterError::kDrop}},  // Idle in a transaction too long.
    {"25P04", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"2D000", {StatusCode::kUnavailable, AfterError::kKeep}},  // A procedure may not commit.
    {"40", {StatusCode::kAborted, AfterError::kKeep}},
    {"40003", {StatusCode::kUnavailable, AfterError::kDrop}},  // Completion unknown.
                                                               // The lock_timeout has passed.
    {"55P03", {StatusCode::kDeadlineExceeded, AfterError::kKeep}, Reason::kLockBusy},
    {"57014", {StatusCode::kDeadlineExceeded, AfterError::kKeep}},  // statement_timeout, cancel
    // Servers that are short of something, stopping, broken or damaged.
    {"53", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"53100", {StatusCode::kResourceExhausted, AfterError::kKeep}, Reason::kDiskFull},
    {"57", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"72", {StatusCode::kAborted, AfterError::kKeep}},  // Snapshot too old.
    {"58", {StatusCode::kUnavailable, AfterError::kDrop}},
    {"XX", {StatusCode::kInternal, AfterError::kDrop}},
    {"XX001", {StatusCode::kDataLoss, AfterError::kDrop}},
    {"XX002", {StatusCode::kDataLoss, AfterError::kDrop}},
};

// Returns the entry with the longest matching prefix.
Entry EntryFor(std::string_view sqlstate) {
  Entry best;
  for (const Entry& entry : kEntries) {
    if (entry.prefix.size() > best.prefix.size() && sqlstate.starts_with(entry.prefix)) {
      best = entry;
    }
  }
  return best;
}

}  // namespace

ErrorMeaning MeaningOf(std::string_view sqlstate) {
  if (sqlstate.empty()) {
    return {StatusCode::kUnavailable, AfterError::kDrop};
  }
  return EntryFor(sqlstate).meaning;
}

bool MeansUnsupported(std::string_view sqlstate) {
  // Not supported, invalid value, no privilege, unknown setting, unknown function, prerequisite
  // missing, setting cannot be changed.
  constexpr std::string_view kStates[] = {"0A000", "22023", "42501", "42704",
                                          "42883", "55000", "55P02"};
  return std::ranges::count(kStates, sqlstate) != 0;
}

bool PrecedesCommit(std::string_view sqlstate) {
  // Data, constraints, a frozen database, a procedure that may not commit, conflicts, names and
  // rights, a full disk, limits, locks, and a trigger's own error. A cancel, a timeout or a lack of
  // memory can strike at any moment.
  constexpr std::string_view kPrefixes[] = {"22", "23", "25006", "2D000", "40001", "40P01",
                                            "3F", "42", "53100", "54",    "55",    "P0"};
  return std::ranges::any_of(kPrefixes, [&](auto prefix) { return sqlstate.starts_with(prefix); });
}

absl::Status ErrorFor(std::string_view sqlstate, std::string_view what, std::string_view message) {
  while (message.ends_with('\n')) {
    message.remove_suffix(1);
  }
  std::string text = sqlstate.empty()
                         ? absl::StrFormat("%s: %s", what, message)
                         : absl::StrFormat("%s: %s (SQLSTATE %s)", what, message, sqlstate);
  const Reason reason = EntryFor(sqlstate).reason;
  if (reason == Reason::kForbidden && message.find("row-level security") != std::string::npos) {
    text += absl::StrFormat("; %s", kRowSecurityCure);
  } else if (reason == Reason::kForbidden && message.find("halo_reader_") != std::string::npos) {
    text += "; the role may read only the streams that the owner of the tables has granted to it";
  } else if (reason == Reason::kForbidden) {
    text +=
        absl::StrFormat("; if rights were lost, as in a restore, run %s as the owner of the tables",
                        CuresOfProgram().grant);
  } else if (reason == Reason::kReadOnly) {
    text += "; the store takes no writes";
  } else if (sqlstate == "2D000") {
    text += absl::StrFormat(
        "; a routine was altered with SET or SECURITY DEFINER, so run %s as the tables' owner",
        CuresOfProgram().migrate);
  } else if (sqlstate == "26000" || sqlstate == "42P05") {
    text += absl::StrFormat("; a pooler in transaction mode causes this, so try %s",
                            CuresOfProgram().transaction_pooler);
  }
  return WithReason(reason, absl::Status(MeaningOf(sqlstate).code, text));
}

// libpq gives no SQLSTATE for a refused connection.
std::string WithAdviceIfFull(std::string message) {
  if (message.find("too many clients") == std::string::npos &&
      message.find("remaining connection slots") == std::string::npos) {
    return message;
  }
  return message.erase(message.find_last_not_of('\n') + 1) +
         "; each process needs about six connections, so raise max_connections or use a pooler";
}

absl::Status WithoutAdvice(const absl::Status& status) {
  const std::string message = MessageOf(status);
  const std::size_t end = message.find("); ", message.rfind("(SQLSTATE "));
  return end == std::string::npos
             ? status
             : WithReasonOf(status, absl::Status(status.code(), message.substr(0, end + 1)));
}

}  // namespace engine::postgres::inline libhalo
