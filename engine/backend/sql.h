// SqlTransaction is a transaction in another program's database, for imports and exports. One
// thread; calls block. Destruction rolls it back.

#pragma once

#include <string>
#include <vector>

#include <absl/status/statusor.h>

namespace engine::inline libhalo {

using SqlRow = std::vector<std::string>;

class SqlTransaction {
 public:
  virtual ~SqlTransaction() = default;

  // Parameters and columns must have the type `text`. A null reads as the empty text.
  virtual absl::StatusOr<std::vector<SqlRow>> Run(const std::string& sql,
                                                  const SqlRow& parameters) = 0;
  // After kUnknown the database holds either everything or nothing.
  virtual absl::Status Commit() = 0;
};

}  // namespace engine::inline libhalo
