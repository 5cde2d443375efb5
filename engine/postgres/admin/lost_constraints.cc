#include "engine/postgres/admin/lost_constraints.h"

#include <map>
#include <set>
#include <sstream>
#include <string_view>

#include <absl/strings/str_format.h>

#include "engine/postgres/sql/migration_file.h"
#include "engine/postgres/sql/rights.h"

namespace engine::postgres::inline libhalo {
namespace {

// It takes the schema. A row has a table, and its own name or that of a constraint or a usable
// index.
constexpr char kPresentPartsSql[] = R"sql(select t.relname, p.name
from pg_catalog.pg_class t join pg_catalog.pg_namespace n on n.oid = t.relnamespace, lateral (
  select t.relname
  union select c.conname from pg_catalog.pg_constraint c where c.conrelid = t.oid
  union select r.relname from pg_catalog.pg_index i
    join pg_catalog.pg_class r on r.oid = i.indexrelid where i.indrelid = t.oid and i.indisvalid
) p(name)
where n.nspname = %s and t.relname ~ '^halo_' and t.relkind in ('r', 'p'))sql";

// A running process notes its incarnation in the restored table before the dump's rows arrive. Only
// the highest epoch counts, and that stays.
constexpr char kRemoveDoubleEpochsSql[] =
    "delete from %1$s.halo_epoch a using %1$s.halo_epoch b"
    " where (a.epoch, a.since, a.ctid) < (b.epoch, b.since, b.ctid) and (a.epoch = b.epoch"
    " or (a.system_identifier, a.timeline, a.server_start)"
    " = (b.system_identifier, b.timeline, b.server_start)); ";

constexpr char kRestoreAgain[] =
    "restore the backup into a new database with pg_restore --single-transaction";

// A constraint or an index.
struct TablePart {
  std::string name;
  std::string definition;  // Such as "primary key (epoch)", or for an index "(at)".
  bool is_index = false;
};

// Returns the words before the end of a clause, which is a comma, a semicolon or a parenthesis.
std::string ReadClause(std::istream& sql) {
  std::string clause;
  int depth = 0;
  for (std::string word; sql >> word;) {
    clause += clause.empty() ? "" : " ";
    for (const char c : word) {
      depth += static_cast<int>(c == '(') - static_cast<int>(c == ')');
      if (depth < 0 || (depth == 0 && (c == ',' || c == ';'))) {
        return clause.substr(0, clause.find_last_not_of(' ') + 1);
      }
      clause += c;
    }
  }
  return clause;
}

// The migrations name each constraint and index, and begin that name with "halo_". A test compares
// the result with a new database.
std::map<std::string, std::vector<TablePart>> PartsByTable() {
  std::map<std::string, std::vector<TablePart>> parts;
  for (const Migration& migration : EmbeddedMigrations()) {
    std::istringstream sql(migration.sql);
    std::string table;
    std::string keyword;
    for (std::string word; sql >> word;) {
      if (word.starts_with("--")) {
        std::getline(sql, word);
      } else if (!word.starts_with("halo_")) {
        keyword = word == "if" || word == "not" || word == "exists" ? keyword : word;
      } else if (keyword == "table") {
        table = word;
      } else if (keyword == "constraint") {
        parts[table].push_back({word, ReadClause(sql)});
      } else if (keyword == "index") {
        sql >> keyword >> table;
        parts[table].push_back({word, ReadClause(sql), /*is_index=*/true});
      }
    }
  }
  return parts;
}

// A check is added without reading the table, and an index may be there but invalid.
std::string StatementThatAdds(const TablePart& part, const std::string& in,
                              const std::string& table) {
  if (part.is_index) {
    return absl::StrFormat("drop index if exists %1$s.%2$s; create index %2$s on %1$s.%3$s %4$s",
                           in, part.name, table, part.definition);
  }
  return absl::StrFormat("alter table %s.%s add constraint %s %s%s", in, table, part.name,
                         part.definition, part.definition.starts_with("check") ? " not valid" : "");
}

}  // namespace

std::vector<Concern> FindLostConstraints(pqxx::transaction_base& work, const std::string& schema) {
  std::map<std::string, std::set<std::string>> present;
  for (const auto& row : work.exec(absl::StrFormat(kPresentPartsSql, work.quote(schema)))) {
    present[row[0].as<std::string>()].insert(row[1].as<std::string>());
  }
  const std::string in = work.quote_name(schema);
  auto expected = PartsByTable();
  std::vector<Concern> concerns;
  for (const auto& [rights, table] : kRights) {
    if (!present.contains(table)) {
      concerns.push_back({absl::StrFormat("the table %s is missing", table), kRestoreAgain});
      continue;
    }
    std::string names;
    std::string sql =
        table == std::string_view("halo_epoch") ? absl::StrFormat(kRemoveDoubleEpochsSql, in) : "";
    for (const TablePart& part : expected[table]) {
      if (!present[table].contains(part.name)) {
        sql += (names.empty() ? "" : "; ") + StatementThatAdds(part, in, table);
        names += (names.empty() ? "" : ", ") + part.name;
      }
    }
    if (!names.empty()) {
      concerns.push_back(
          {absl::StrFormat("the table %s lacks %s", table, names),
           absl::StrFormat("unless a restore is still running, stop all processes of the store and "
                           "run `%s` as the tables' owner; if that finds duplicates, %s",
                           sql, kRestoreAgain)});
    }
  }
  return concerns;
}

}  // namespace engine::postgres::inline libhalo
