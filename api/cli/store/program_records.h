// Prints and checks the records of a program that uses the library. One thread; never blocks.

#pragma once

#include <string>
#include <unordered_map>

#include "api/cli/store/store_layout.h"

namespace api::cli {

// Returns the JSON member that shows a row's payload: `record` for the library's own streams,
// `removed` for a tombstone, and otherwise `text` or `hex`. Fails with kDataLoss if a record of the
// library does not decode.
absl::StatusOr<std::string> PayloadMember(const StoreLayout& layout, const engine::Record& row);

// Returns a row as one line of JSON that ends with `members`.
std::string ProgramRowJson(const engine::Record& row, const std::string& stream,
                           const std::string& members);

// Checks what engine::Store promises of one stream's rows. It keeps every live key in memory.
class TableCheck {
 public:
  // Takes the stream's next row. Returns what is wrong with it, or an empty text.
  std::string Take(const engine::Record& row, engine::Position floor);

 private:
  std::string TakeLink(const engine::Record& row, engine::Position floor);

  int kind_ = 0;  // It is kEventRecord or kStateRecord after the first row.
  std::unordered_map<std::string, engine::Position> newest_;
};

}  // namespace api::cli
