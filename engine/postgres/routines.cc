#include "engine/postgres/routines.h"

#include <utility>
#include <vector>

namespace engine::postgres::inline libhalo {

void AddRoutineSettings(const Connection& connection, const Statements& statements,
                        std::int64_t lock_ms, Params& params) {
  const std::string lock_text = std::to_string(lock_ms);
  std::vector<Setting> settings;
  if (connection.pooled()) {
    settings.push_back({"search_path", statements.schema_path});
    settings.insert(settings.end(), std::begin(kPins), std::end(kPins));
  }
  settings.push_back({"lock_timeout", lock_text});
  ArrayParam names(kTextOid, settings.size());
  ArrayParam values(kTextOid, settings.size());
  for (const Setting& setting : settings) {
    names.AddBytes(setting.name);
    values.AddBytes(setting.value);
  }
  params.Array(std::move(names)).Array(std::move(values));
}

}  // namespace engine::postgres::inline libhalo
