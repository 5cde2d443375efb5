#include "engine/sqlite/journal_tables.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/compaction_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::sqlite::inline libhalo {

absl::StatusOr<Catalogue> ReadCatalogue(Connection& connection) {
  Catalogue catalogue;
  const auto add = [&](ResultRow& row) {
    catalogue.push_back({row.Number<StreamId>(0), std::string(row.Bytes(1)), row.Number<bool>(2),
                         row.Number<bool>(3)});
  };
  RETURN_IF_ERROR(connection.Run(
      "select stream_id, name, keyed, chained from halo_streams order by 1", {}, add));
  return catalogue;
}

absl::StatusOr<Catalogue> MergeCatalogue(Connection& connection, const Catalogue& wanted) {
  ASSIGN_OR_RETURN(Catalogue stored, ReadCatalogue(connection));
  for (const StreamSpec& spec : wanted) {
    const auto same = std::ranges::find(stored, spec.id, &StreamSpec::id);
    if (same != std::ranges::find(stored, spec.name, &StreamSpec::name)) {
      return absl::FailedPreconditionError(absl::StrFormat(
          "stream %d is called %s here, but not in the data directory", Raw(spec.id), spec.name));
    }
    if (same != stored.end()) {
      *same = spec;
      continue;
    }
    RETURN_IF_ERROR(connection.Run(
        "insert into halo_streams values (?, cast(? as text), 0, null, null, null, ?, ?)",
        {Signed(spec.id), spec.name, Signed(spec.keyed), Signed(spec.chained)}));
    stored.push_back(spec);
  }
  std::ranges::sort(stored, {}, &StreamSpec::id);
  return stored;
}

absl::StatusOr<std::vector<StreamRenaming>> RenameEmptyStreams(Connection& connection,
                                                               const Catalogue& wanted) {
  ASSIGN_OR_RETURN(const Catalogue stored, ReadCatalogue(connection));
  ASSIGN_OR_RETURN(std::vector<StreamRenaming> renamings, FindRenamings(stored, wanted));
  for (const StreamRenaming& renaming : renamings) {
    const StreamSpec& spec = renaming.wanted;
    ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, ReadTails(connection, {spec}));
    if (!GUARD("sqlite.renames-empty", tails.front().position == Position::kBeforeFirst &&
                                           tails.front().floor == Floor())) {
      return RenamingWithRowsError(renaming);
    }
    RETURN_IF_ERROR(connection.Run(
        "update halo_streams set name = cast(? as text), keyed = ? where stream_id = ?",
        {spec.name, Signed(spec.keyed), Signed(spec.id)}));
  }
  return renamings;
}

absl::StatusOr<std::vector<StreamTail>> ReadTails(Connection& connection,
                                                  const Catalogue& catalogue) {
  std::vector<StreamTail> tails;
  for (const StreamSpec& spec : catalogue) {
    StreamTail& tail = tails.emplace_back();
    tail.stream = spec.id;
    ASSIGN_OR_RETURN(tail.floor, ReadFloor(connection, spec.id));
    const absl::Status status = connection.Run(
        "select position, tx, at, digest, iif(?, record, null) from halo_journal "
        "where stream_id = ? order by position desc limit 1",
        {Signed(spec.chained), Signed(spec.id)}, [&tail](ResultRow& row) {
          tail = {tail.stream,
                  row.Number<Position>(0),
                  row.Number<Tx>(1),
                  {row.Number(2)},
                  row.Number<Digest>(3),
                  tail.floor,
                  row.IsNull(4) ? Payload() : Payload(row.Bytes(4))};
        });
    if (!status.ok()) {
      return absl::Status(status.code(), absl::StrFormat("the last row of stream %s: %s", spec.name,
                                                         MessageOf(status)));
    }
  }
  return tails;
}

absl::StatusOr<Floor> ReadFloor(Connection& connection, StreamId stream) {
  Floor floor;
  const auto read = [&floor](ResultRow& row) {
    floor = {row.Number<Position>(0), row.Number<Digest>(1), row.Number<std::uint64_t>(2),
             row.Number<std::uint64_t>(3)};
  };
  RETURN_IF_ERROR(connection.Run(
      "select floor, floor_digest, floor_rows, floor_sum from halo_streams where stream_id = ?",
      {Signed(stream)}, read));
  return floor;
}

absl::Status WriteFloor(Connection& connection, StreamId stream, const Floor& floor) {
  return connection.Run(
      "update halo_streams set floor = ?, floor_digest = ?, floor_rows = ?, floor_sum = ? "
      "where stream_id = ?",
      {Signed(floor.position), Signed(floor.digest), Signed(floor.rows), Signed(floor.sum),
       Signed(stream)});
}

absl::Status Insert(Connection& connection, const Appending& appending) {
  // A statement costs as much as a row, so rows go in eight at a time.
  static constexpr char kRow[] = "(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)";
  static const auto& one =
      *new std::string(absl::StrFormat("insert or fail into halo_journal values %s", kRow));
  static const auto& eight =
      *new std::string(one + absl::StrFormat(",%1$s,%1$s,%1$s,%1$s,%1$s,%1$s,%1$s", kRow));
  std::vector<Value> values;
  for (std::span<const Record> rest = appending.rows; !rest.empty(); values.clear()) {
    const std::size_t count = rest.size() < 8 ? 1 : 8;
    for (const Record& row : rest.first(count)) {
      const Value key = row.key.empty() ? Value() : Value(row.key);
      const Value previous = Raw(row.previous) == 0 ? Value() : Value(Signed(row.previous));
      values.insert(values.end(), {Signed(row.stream), Signed(row.position), Signed(row.tx), key,
                                   previous, Signed(row.flags), row.at.micros, Signed(row.checksum),
                                   Signed(row.digest), row.payload.view()});
    }
    RETURN_IF_ERROR(connection.Run(count == 1 ? one : eight, values));
    rest = rest.subspan(count);
  }
  for (const KeptAnswer& kept : appending.answers) {
    RETURN_IF_ERROR(
        connection.Run("replace into halo_idempotency values (?, ?, ?, ?, ?)",
                       {kept.key, kept.request, kept.answer, Signed(kept.tx), kept.at.micros}));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<KeptAnswer>> ReadAnswers(Connection& connection,
                                                    std::span<const std::string> keys) {
  std::vector<KeptAnswer> answers;
  for (const std::string& key : keys) {
    const auto add = [&](ResultRow& row) {
      answers.push_back({key, std::string(row.Bytes(0)), std::string(row.Bytes(1)),
                         row.Number<Tx>(2), Timestamp{row.Number(3)}});
    };
    RETURN_IF_ERROR(connection.Run(
        "select request, answer, tx, at from halo_idempotency where key = ?", {key}, add));
  }
  return answers;
}

absl::StatusOr<Floor> ApplyCompaction(Connection& connection, const CompactionStep& step) {
  std::uint64_t found = 0;
  std::uint64_t sum = 0;
  const auto count = [&](ResultRow& row) {
    ++found;
    sum += row.Number<std::uint64_t>(0);
  };
  for (const RowKey& row : step.remove) {
    RETURN_IF_ERROR(connection.Run(
        "delete from halo_journal where stream_id = ? and position = ? and coalesce(key, x'') = ? "
        "returning checksum",
        {Signed(step.stream), Signed(row.position), row.key}, count));
  }
  if (!GUARD("sqlite.removed-rows", found == step.remove.size())) {
    return RowsAreMissing(step, found);
  }
  const Floor floor = FloorAfter(step, found, sum);
  RETURN_IF_ERROR(WriteFloor(connection, step.stream, floor));
  return floor;
}

}  // namespace engine::sqlite::inline libhalo
