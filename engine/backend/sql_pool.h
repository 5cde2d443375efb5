// SqlPool runs a program's own statements on tables beside the journal, with the store's sessions,
// limits and durability. Thread-safe. Each call is one round trip, and ends by its deadline.

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/deadline.h"

namespace engine::inline libhalo {

struct SqlQuery {
  // The SQL must cast these to `text` or `bytea`, `int8`, `timestamptz` and `text[]`.
  using Parameter = std::variant<std::string, std::int64_t, Timestamp, std::vector<std::string>>;

  std::string sql;
  std::vector<Parameter> parameters = {};
};

class SqlResult {
 public:
  virtual ~SqlResult() = default;

  virtual int rows() const = 0;
  // REQUIRES: the value is not null and has that type.
  virtual std::string_view Bytes(int row, int column) const = 0;
  virtual std::int64_t Int64(int row, int column) const = 0;
  virtual bool Bool(int row, int column) const = 0;
  virtual Timestamp Time(int row, int column) const = 0;
};

class SqlPool {
 public:
  using ResultOr = absl::StatusOr<std::unique_ptr<SqlResult>>;

  virtual ~SqlPool() = default;

  virtual ResultOr Read(const SqlQuery& query, Deadline deadline) = 0;
  // Reads on a reserved connection. On a standby it closes that and fails with kUnavailable.
  // REQUIRES: the query returns one row, whose last column is pg_is_in_recovery().
  virtual ResultOr ReadFromPrimary(const SqlQuery& query, Deadline deadline) = 0;

  // Runs the queries as one transaction, and returns the result of the last one. After an error
  // the transaction may have committed. REQUIRES: there is a query.
  virtual ResultOr Write(const std::vector<SqlQuery>& queries, Deadline deadline) = 0;
  // Writes on a reserved connection, so that a heartbeat does not queue behind other writes.
  virtual ResultOr WriteUrgent(const std::vector<SqlQuery>& queries, Deadline deadline) = 0;
};

}  // namespace engine::inline libhalo
