// Turns the rows of any store into the lines of `halo journal cat`. One thread.

#pragma once

#include <map>
#include <optional>
#include <string>

#include "api/cli/core/command.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/record_schema.h"

namespace api::cli {

// Adds --schema and the flags that go with it.
void AddSchemaFlags(Command& command, CatFlags& flags);

class RowPrinter {
 public:
  // Reads the schema, if the flags name one. Fails with kInvalidArgument if that or a root type is
  // wrong, or if the store is the server's, and with kNotFound for a missing file or stream.
  static absl::StatusOr<RowPrinter> Make(const CatFlags& flags, const engine::Catalogue& catalogue);

  // Takes a row that `store` has annotated. Fails with kDataLoss if a record of the server or of
  // the library does not decode. If the schema cannot show all of a record, the line has its bytes
  // and the member `error`.
  absl::StatusOr<std::string> Line(const FollowedStore& store, const engine::Record& row);
  // Fails with kAborted if there was such a line.
  absl::Status CheckAllFitted() const;

  // Returns the schema's table for the stream's records, or an empty text.
  std::string TypeOf(const std::string& stream) const;
  // Returns a text that changes with that table and with the schema. REQUIRES: there is a table.
  std::string DecodingOf(const std::string& stream) const {
    return TypeOf(stream) + " " + schema_->Hash();
  }

 private:
  explicit RowPrinter(schemas::SensitiveWords sensitive) : sensitive_(std::move(sensitive)) {}

  absl::Status ChooseRootTypes(const CatFlags& flags, const engine::Catalogue& catalogue);

  schemas::SensitiveWords sensitive_;
  std::optional<RecordSchema> schema_;
  std::map<std::string, std::string> root_types_;  // The keys are streams.
  std::string type_of_others_;  // It also stands for the streams that appear later.
  std::uint64_t misfits_ = 0;
};

}  // namespace api::cli
