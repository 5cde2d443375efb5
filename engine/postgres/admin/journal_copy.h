// JournalCopy streams records into `halo_journal` by a binary COPY, so Postgres stores one batch
// while the caller makes the next. One thread; calls block. An error closes the connection.

#pragma once

#include <optional>
#include <span>

#include "engine/postgres/client/connection.h"

namespace engine::postgres::inline libhalo {

class JournalCopy {
 public:
  // The connection's search path must find the table.
  explicit JournalCopy(Connection& connection) : connection_(connection) {}

  // A later call may be the one that reports a refused record.
  absl::Status Add(std::span<const Record> records);
  // Waits until Postgres has taken all records. Call it before any other statement.
  absl::Status Finish();

 private:
  Connection& connection_;
  std::optional<CopyInput> input_;  // It is set while a COPY runs.
  std::size_t rows_ = 0;            // Of that COPY.
};

}  // namespace engine::postgres::inline libhalo
