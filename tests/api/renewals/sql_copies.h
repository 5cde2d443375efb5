// SqlCopies keeps a store's mirror, and its export to HyperFleet's tables, in one database.

#pragma once

#include "api/replica/store.h"
#include "engine/postgres/postgres.h"

namespace renewals_test {

class SqlCopies {
 public:
  SqlCopies();

  // Writes the changes since the last call to the mirror, and replaces the export.
  absl::Status Update(api::Store& store);
  // Returns the reports and conditions of both as JSON, without the ids of reports.
  std::vector<std::string> Rows() const;

 private:
  engine::postgres::Options options_;
  engine::Cursors mirrored_;
};

}  // namespace renewals_test
