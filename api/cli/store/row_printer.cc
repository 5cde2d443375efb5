#include "api/cli/store/row_printer.h"

#include <absl/strings/str_format.h>

#include "api/cli/store/print.h"
#include "api/cli/store/program_records.h"
#include "engine/backend/row_damage.h"
#include "engine/base/json/text.h"
#include "engine/base/status_macros.h"
#include "engine/store/own_streams.h"
#include "schemas/json.h"

namespace api::cli {

void AddSchemaFlags(Command& command, CatFlags& flags) {
  command.Add("--schema", &flags.schema, "decode a program's records with this FlatBuffers schema",
              {.value_name = "FILE"});
  command.Add("--root-type", &flags.root_types,
              "their table, instead of the schema's root_type; repeat it for each stream",
              {.one_at_a_time = true, .value_name = "[STREAM=]TYPE", .needs = "--schema"});
  command.Add("-I,--include-dir", &flags.include_dirs,
              "also look for the schema's includes here; repeat it for each folder",
              {.one_at_a_time = true, .value_name = "DIR", .needs = "--schema"});
}

absl::StatusOr<RowPrinter> RowPrinter::Make(const CatFlags& flags,
                                            const engine::Catalogue& catalogue) {
  RowPrinter printer(flags.mask.words());
  if (!flags.schema) {
    return printer;
  }
  if (!StoreLayout::Of(catalogue).is_program) {
    return absl::InvalidArgumentError(kSchemaIsForPrograms);
  }
  ASSIGN_OR_RETURN(printer.schema_, RecordSchema::Read(*flags.schema, flags.include_dirs));
  RETURN_IF_ERROR(printer.ChooseRootTypes(flags, catalogue));
  return printer;
}

absl::Status RowPrinter::ChooseRootTypes(const CatFlags& flags,
                                         const engine::Catalogue& catalogue) {
  // Once a stream is named, the schema's own root type no longer stands for all the others.
  type_of_others_ = flags.root_types.empty() ? schema_->root_type() : "";
  for (const std::string& given : flags.root_types) {
    const std::size_t equals = given.find('=');
    if (equals == std::string::npos) {
      ASSIGN_OR_RETURN(type_of_others_, schema_->FindTable(given));
      continue;
    }
    ASSIGN_OR_RETURN(const engine::StreamSpec spec, FindStream(catalogue, given.substr(0, equals)));
    if (spec.name.starts_with(engine::kOwnStreamPrefix)) {
      return absl::InvalidArgumentError(spec.name + " is the library's stream, and needs no type");
    }
    ASSIGN_OR_RETURN(root_types_[spec.name], schema_->FindTable(given.substr(equals + 1)));
  }
  if (type_of_others_.empty() && root_types_.empty()) {
    return absl::InvalidArgumentError("the schema has no root_type; name a table with --root-type");
  }
  return absl::OkStatus();
}

std::string RowPrinter::TypeOf(const std::string& stream) const {
  if (const auto named = root_types_.find(stream); named != root_types_.end()) {
    return named->second;
  }
  return stream.starts_with(engine::kOwnStreamPrefix) ? "" : type_of_others_;
}

absl::StatusOr<std::string> RowPrinter::Line(const FollowedStore& store,
                                             const engine::Record& row) {
  const std::string& stream = NameOf(store.catalogue(), row.stream);
  if (!store.layout().is_program) {
    return schemas::RowJson(row, stream, sensitive_);
  }
  if (store.IsPersonKey(row)) {
    return ProgramRowJson(row, stream, kWithheldMember);
  }
  absl::StatusOr<std::string> members = PayloadMember(store.layout(), row);
  if (!members.ok()) {
    return engine::WithStreamName(store.catalogue(),
                                  engine::Damage(row, engine::MessageOf(members.status())));
  }
  const std::string type = TypeOf(stream);
  if (type.empty() || (row.flags & engine::kTombstone) != 0) {
    return ProgramRowJson(row, stream, *members);
  }
  const auto decoded = schema_->Json(type, row.payload.view());
  const std::string error = decoded.ok() ? decoded->loss : engine::MessageOf(decoded.status());
  if (decoded.ok()) {
    members = R"("record":)" + decoded->json + (error.empty() ? "" : "," + *members);
  }
  if (!error.empty()) {
    ++misfits_;
    engine::AppendJsonString(error, members->append(R"(,"error":)"));
  }
  return ProgramRowJson(row, stream, *members);
}

absl::Status RowPrinter::CheckAllFitted() const {
  if (misfits_ == 0) {
    return absl::OkStatus();
  }
  return absl::AbortedError(
      absl::StrFormat("the schema does not fit %d of the records; check that it is the program's "
                      "newest, and check --stream and --root-type",
                      misfits_));
}

}  // namespace api::cli
