// SqlSession is a connection to a database other than the store, for the SQL mirror. One thread;
// calls block. Destruction rolls an open transaction back.

#pragma once

#include <functional>
#include <memory>

#include "engine/backend/sql.h"
#include "engine/base/deadline.h"

namespace engine::inline libhalo {

// Parameters and columns must have the type `text`. A null reads as the empty text.
struct SqlStep {
  std::string sql;
  SqlRow parameters = {};
};

class SqlSession {
 public:
  virtual ~SqlSession() = default;

  // Runs the steps in one round trip, and returns the rows of the last one. After an error the
  // session is of no more use. REQUIRES: there is a step.
  virtual absl::StatusOr<std::vector<SqlRow>> Run(const std::vector<SqlStep>& steps,
                                                  Deadline deadline) = 0;
};

// Opens a session. Connecting and later calls fail with kCancelled within half a second after
// `is_wanted` has become false; only the lookup of a host's name cannot be cut short.
using SqlConnector = std::function<absl::StatusOr<std::unique_ptr<SqlSession>>(
    const std::function<bool()>& is_wanted)>;

}  // namespace engine::inline libhalo
