#include "api/import/foreign_tables.h"

#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"

namespace api::importing {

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

absl::Status NoteOtherSessions(engine::SqlTransaction& database, Report& report) {
  constexpr char kOthers[] =
      "pg_stat_activity where datname = current_database() and usename is not null and "
      "application_name <> current_setting('application_name')";
  ASSIGN_OR_RETURN(const std::int64_t sessions, CountForeignRows(database, kOthers));
  if (sessions > 0) {
    report.notes.push_back(absl::StrFormat(
        "%d other sessions use the source; what they write from now on is not copied", sessions));
  }
  return absl::OkStatus();
}

}  // namespace api::importing
