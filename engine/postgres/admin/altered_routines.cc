#include "engine/postgres/admin/altered_routines.h"

#include <set>
#include <string_view>
#include <utility>

#include <absl/strings/str_format.h>

namespace engine::postgres::inline libhalo {
namespace {

// It takes the schema. Each row has a name, and the text from `language` to the end of the body,
// as the files spell it.
constexpr char kStoredRoutinesSql[] = R"sql(select p.proname,
  pg_catalog.concat('language ', l.lanname,
    case p.provolatile when 's' then ' stable' when 'i' then ' immutable' end,
    case when p.proisstrict then ' strict' end, case when p.prosecdef then ' security definer' end,
    ' set ' || pg_catalog.array_to_string(p.proconfig, ' set '), ' as $$', p.prosrc)
from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid = p.pronamespace
  join pg_catalog.pg_language l on l.oid = p.prolang
where n.nspname = %s and p.proname ~ '^halo_')sql";

std::string DefinitionOf(const Routine& routine) {
  const std::size_t body = routine.sql.find("$$");
  const std::size_t begin = routine.sql.rfind("language ", body);
  std::string text = routine.sql.substr(begin, routine.sql.rfind("$$") - begin);
  constexpr std::string_view kDefault = " volatile";
  if (const std::size_t at = text.find(kDefault); at < body - begin) {
    text.erase(at, kDefault.size());
  }
  return text;
}

}  // namespace

std::vector<Routine> FindAlteredRoutines(pqxx::transaction_base& work, const std::string& schema,
                                         const std::vector<Routine>& routines) {
  std::set<std::pair<std::string, std::string>> stored;
  for (const auto& row : work.exec(absl::StrFormat(kStoredRoutinesSql, work.quote(schema)))) {
    stored.emplace(row[0].as<std::string>(), row[1].as<std::string>());
  }
  std::vector<Routine> altered = routines;
  std::erase_if(altered, [&stored](const Routine& routine) {
    return stored.contains({routine.name, DefinitionOf(routine)});
  });
  return altered;
}

}  // namespace engine::postgres::inline libhalo
