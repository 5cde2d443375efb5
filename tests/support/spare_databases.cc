#include "tests/support/spare_databases.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "tests/support/postgres.h"
#include "tests/support/session.h"

namespace support {

void SpareDatabases::Add(const std::string& url) {
  const std::string path = url.substr(0, url.find('?'));
  engine::MutexLock lock(mutex_);
  names_.push_back(path.substr(path.rfind('/') + 1));
}

absl::StatusOr<std::string> SpareDatabases::TakeEmptied() {
  engine::MutexLock lock(mutex_);
  if (names_.empty()) {
    return "";
  }
  Session admin(SharedCluster().Url("postgres"));
  for (auto name = names_.begin(); name != names_.end(); ++name) {
    const std::string sessions = absl::StrFormat(
        "select count(*) from pg_stat_get_activity(null) where backend_type = 'client backend' "
        "and datid = (select oid from pg_database where datname = '%s')",
        *name);
    const std::string new_name = absl::StrFormat("halo_again_%d", ++renames_);
    // Postgres would refuse the rename too, but only after five seconds.
    if (admin.Run(sessions).Value() == "0" &&
        admin.Run(absl::StrFormat("alter database %s rename to %s", *name, new_name)).ok) {
      names_.erase(name);
      const std::string url = SharedCluster().Url(new_name);
      RETURN_IF_ERROR(EmptyTables(url));
      return url;
    }
  }
  return "";
}

}  // namespace support
