// `halo indexes`.

#include <algorithm>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/program_store.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct IndexFlags {
  StorageFlags store;
  std::string table;
  std::string index;
};

void PrintIndexes(const JsonValue& result, std::ostream& out) {
  PrintList(ListAt(result, "indexes"),
            {{"TABLE", "table"}, {"INDEX", "index"}, {"IN FORCE", "inForce"}}, "no unique indexes",
            out);
}

absl::Status IndexesList(const IndexFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenProgramStore(flags.store));
  ASSIGN_OR_RETURN(const auto recorded, engine::ListUniqueIndexes(*store));
  JsonArray indexes;
  for (const engine::RecordedIndex& index : recorded) {
    indexes.push_back(
        JsonObject{{"table", index.table}, {"index", index.name}, {"inForce", index.is_in_force}});
  }
  return PrintResult(JsonValue(JsonObject{{"indexes", std::move(indexes)}}), format, out,
                     PrintIndexes);
}

void PrintDroppedIndex(const JsonValue& result, std::ostream& out) {
  const std::string index =
      "the unique index " + Cell(result, "index") + " of " + Cell(result, "table");
  out << (FlagAt(result, "changed") ? "dropped " + index : index + " was dropped already")
      << "\nprocesses that declare it still check their own writes, and the next start of one puts "
         "it back in force\n";
}

absl::Status IndexesDrop(const IndexFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  ASSIGN_OR_RETURN(const auto recorded, engine::ListUniqueIndexes(*opened));
  if (std::ranges::none_of(recorded, [&flags](const engine::RecordedIndex& index) {
        return index.table == flags.table && index.name == flags.index;
      })) {
    return absl::NotFoundError("the store has no unique index " + Printable(flags.index) + " of " +
                               Printable(flags.table) + "; `halo indexes` lists them");
  }
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const bool is_changed, store.DropUniqueIndex(flags.table, flags.index));
  return PrintResult(JsonValue(JsonObject{
                         {"table", flags.table}, {"index", flags.index}, {"changed", is_changed}}),
                     format, out, PrintDroppedIndex);
}

}  // namespace

void AddIndexCommands(Command& halo) {
  Command& indexes = halo.AddCommand("indexes", "list or drop a program's unique indexes",
                                     "halo indexes --database-url-file url");
  auto& flags = indexes.Bind(IndexesList);
  AddStorageFlags(indexes, flags.store);
  Command& drop = AddProgramCommand(indexes, flags, IndexesDrop, "drop",
                                    "let processes that lack a unique index write its table",
                                    "halo indexes drop --database-url-file url bookings by-seat");
  drop.Add("TABLE", &flags.table, "the index's table", {.required = true});
  drop.Add("INDEX", &flags.index, "the index", {.required = true});
}

}  // namespace api::cli
