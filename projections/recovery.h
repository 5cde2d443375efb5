// Recovery: the losses of history that the store has had, and the lost writes that wait for a
// person's decision (docs/internals/lost-writes.md).

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "projections/keyed/drafts.h"
#include "schemas/recovery_generated.h"
#include "schemas/streams.h"

namespace projections {

// A transaction, and the time of its rows.
struct HistoryPoint {
  engine::Tx tx = engine::Tx::kBeforeFirst;
  engine::Timestamp at = {};
};

// These three are copies of the records of schemas/recovery.fbs.
struct LostBranch {
  bool Has(const engine::StreamCursor& row) const {
    return Raw(row.stream) < listed_positions.size() && Raw(row.position) > 0 &&
           Raw(row.position) <= listed_positions[Raw(row.stream)];
  }

  engine::Tx listed_tx = engine::Tx::kBeforeFirst;
  std::vector<std::uint64_t> listed_positions = {};
};

struct Loss {
  static Loss From(const schemas::Loss& record);

  std::string id;
  std::string denials;
  bool is_open = true;
  engine::Timestamp recorded_at = {};
  engine::Tx recorded_after = engine::Tx::kBeforeFirst;
  HistoryPoint common = {};
  HistoryPoint head = {};
  engine::Timestamp listed_through = {};
  std::vector<std::string> streams = {};
  std::map<std::string, LostBranch> branches = {};
};

struct LostWrite {
  static LostWrite From(const schemas::LostWrite& record);
  static std::string IdOf(engine::StreamId stream, std::string_view key);

  // Returns the time of the write, or else the latest that it can have.
  engine::Timestamp Latest() const { return at.micros == 0 ? lost_at : at; }

  std::string action;
  std::string target;
  engine::Payload payload = {};
  std::string by = {};
  engine::Timestamp at = {};
  std::string reason = {};
  std::string user = {};
  bool is_denial = false;
  std::string id = {};
  engine::Timestamp lost_at = {};
  bool is_uncertain = false;
  std::optional<std::int64_t> deprovisioned_epoch = {};
  engine::Timestamp redone_at = {};
  // These two are not stored: the lost record, and the action of a lifting that the write
  // overrides.
  engine::StreamCursor row = {};
  std::string overrides = {};
};

struct LossTable : TableSpec<schemas::Loss> {
  static std::string KeyFor(std::string_view id) { return "loss/" + std::string(id); }
  static std::string KeyOf(const State& state) { return KeyFor(schemas::Text(state.id())); }
  static bool IsCounted(const Entry& entry) { return entry.table().open(); }
};
struct LostWriteTable : TableSpec<schemas::LostWrite> {
  static std::string KeyFor(std::string_view id) { return "write/" + std::string(id); }
  static std::string KeyOf(const State& state) { return KeyFor(schemas::Text(state.id())); }
};
struct DenialWaiverTable : TableSpec<schemas::DenialWaiver> {
  static constexpr std::string_view kKey = "waiver";
  static std::string_view KeyOf(const State& /*state*/) { return kKey; }
};
struct RecoveryStream : RemovableStream<LossTable, LostWriteTable, DenialWaiverTable> {
  static constexpr std::string_view kNoun = "recovery record";
};

struct Recovery final : KeyedImage<RecoveryStream> {
  static constexpr engine::StreamId kStream = schemas::kRecoveryStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  // Returns them in the order in which they were recorded.
  std::vector<Loss> Losses() const;
  std::size_t CountOpenLosses() const { return counted(); }
  const auto& writes() const { return tree<ByRecordKey<LostWriteTable::Entry>>(); }
  // Returns null if the list has no such write.
  const schemas::LostWrite* FindWrite(std::string_view id) const;
  // Whether anything waits for a person.
  bool IsOpen() const { return counted() > 0 || !writes().empty(); }
  const schemas::DenialWaiver* FindWaiver() const;  // Null if there is none.

  // Each of these adds, replaces or removes one record.
  engine::RecordDraft Draft(const Loss& loss, engine::Footprint& footprint) const;
  engine::RecordDraft Draft(const LostWrite& write, engine::Footprint& footprint) const;
  engine::RecordDraft DraftWaiver(engine::Timestamp through,
                                  const std::vector<std::string>& branches,
                                  engine::Footprint& footprint) const;
  engine::RecordDraft DraftLossRemoval(std::string_view id, engine::Footprint& footprint) const;
  engine::RecordDraft DraftWriteRemoval(std::string_view id, engine::Footprint& footprint) const;
};

}  // namespace projections
