// Prints and checks the records of a program that uses the library. One thread.

#pragma once

#include <string>
#include <unordered_map>

#include "api/cli/store/store_layout.h"
#include "engine/backend/engine.h"

namespace api::cli {

// No tool shows a person's key, because Store::Erase could not reach that copy. This member stands
// in place of such a payload.
inline constexpr char kWithheldMember[] = R"("withheld":true)";

// Returns whether a page of one stream is of a table of PersonKeys. A program marks that table
// before it writes a key, so this cannot miss one that was read earlier. Blocks.
absl::StatusOr<bool> ArePersonKeys(engine::Engine& store, std::span<const engine::Record> page);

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
