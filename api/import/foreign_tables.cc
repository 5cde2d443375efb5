#include "api/import/foreign_tables.h"

#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"

namespace api::importing {
namespace {

// Several replicas may start the same import, so sessions with our own name do not count. Nor does
// a spare connection of a pooler, which has never had a query.
constexpr char kOtherSessionsSql[] = R"sql(select string_agg(count || ' of ' || usename, ', ')
from (select usename, count(*) from pg_stat_activity
  where datname = current_database() and usename is not null
    and application_name <> current_setting('application_name')
    and (state = 'idle' and query = '') is not true
  group by usename order by usename) sessions)sql";

// The session of a program that has just ended takes a moment to go.
constexpr int kLooksAtSessions = 20;

absl::Status CheckNoOtherSessions(engine::SqlTransaction& database) {
  std::string others;
  for (int look = 0; look < kLooksAtSessions; ++look) {
    // A transaction would keep seeing the sessions that it saw first.
    RETURN_IF_ERROR(database.Run("select pg_stat_clear_snapshot()::text", {}).status());
    ASSIGN_OR_RETURN(const auto sessions, database.Run(kOtherSessionsSql, {}));
    others = sessions[0][0];
    if (others.empty()) {
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(database.Run("select pg_sleep(0.05)::text", {}).status());
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "the source has other sessions (%s), and the import would miss what they write; stop those "
      "programs, end their sessions, and try again",
      others));
}

}  // namespace

absl::StatusOr<bool> HasForeignTable(engine::SqlTransaction& database, const std::string& table) {
  ASSIGN_OR_RETURN(const auto found, database.Run("select to_regclass($1::text)::text", {table}));
  return !found[0][0].empty();
}

absl::StatusOr<std::int64_t> CountForeignRows(engine::SqlTransaction& database,
                                              const std::string& rows) {
  ASSIGN_OR_RETURN(const auto answer, database.Run("select count(*)::text from " + rows, {}));
  const std::string& text = answer[0][0];
  std::int64_t count = 0;
  std::from_chars(text.data(), text.data() + text.size(), count);
  return count;
}

absl::Status ForEachForeignRow(engine::SqlTransaction& database, const std::string& query,
                               const std::function<absl::Status(const engine::SqlRow&)>& take) {
  RETURN_IF_ERROR(database.Run("declare page no scroll cursor for " + query, {}).status());
  while (true) {
    ASSIGN_OR_RETURN(const auto rows, database.Run("fetch 250 from page", {}));
    if (rows.empty()) {
      return database.Run("close page", {}).status();
    }
    for (const engine::SqlRow& row : rows) {
      RETURN_IF_ERROR(take(row));
    }
  }
}

Source WhileUnused(engine::SqlTransaction& database, Source source) {
  return [&database, source = std::move(source)](engine::LoadSink& sink, engine::Timestamp now,
                                                 Report& report) -> absl::Status {
    RETURN_IF_ERROR(CheckNoOtherSessions(database));
    RETURN_IF_ERROR(source(sink, now, report));
    return CheckNoOtherSessions(database);
  };
}

}  // namespace api::importing
