// Turns the rows of any store into the lines of `halo journal cat`. One thread.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "api/cli/core/command.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/record_schema.h"
#include "api/cli/store/store_layout.h"

namespace api::cli {

// Adds --schema and the flags that go with it.
void AddSchemaFlags(Command& command, CatFlags& flags);

class RowPrinter {
 public:
  // Reads the schema, if the flags name one. Fails with kInvalidArgument if that or a root type is
  // wrong, or if the store is the server's, and with kNotFound for a missing file or stream.
  static absl::StatusOr<RowPrinter> Make(const CatFlags& flags, const engine::Catalogue& catalogue);

  // Fails with kDataLoss if a record of the server or of the library does not decode. A record that
  // does not fit the schema gets a line with its bytes and the member `error`.
  absl::StatusOr<std::string> Line(const engine::Record& row, const std::string& stream);

  // Returns the schema's table for the stream's records, or an empty text.
  std::string TypeOf(engine::StreamId stream) const {
    return root_types_.contains(stream) ? root_types_.at(stream) : "";
  }

  // Fails with kAborted if there was such a line.
  absl::Status CheckAllFitted() const;

 private:
  RowPrinter(StoreLayout layout, schemas::SensitiveWords sensitive)
      : layout_(layout), sensitive_(std::move(sensitive)) {}

  absl::Status ChooseRootTypes(const CatFlags& flags, const engine::Catalogue& catalogue);

  StoreLayout layout_;
  schemas::SensitiveWords sensitive_;
  std::optional<RecordSchema> schema_;
  std::map<engine::StreamId, std::string> root_types_;
  std::uint64_t misfits_ = 0;
};

}  // namespace api::cli
