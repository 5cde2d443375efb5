#include "projections/recovery.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "projections/audit_cut.h"
#include "projections/record_fields.h"

namespace projections {
namespace {

// 0.4.0 listed these because a key was absent, without proof that it had been removed.
bool IsInferredRemoval(const LostWrite& write) {
  return write.at.micros == 0 &&
         (write.action.ends_with(".delete") || write.action == "scim.group.remove-members" ||
          write.by == kRetentionActor);
}

}  // namespace

Loss Loss::From(const schemas::Loss& record) {
  Loss loss{TextOf(record.id()),
            TextOf(record.denials()),
            record.open(),
            {record.recorded_at()},
            engine::Tx{record.recorded_after_tx()},
            {engine::Tx{record.common_tx()}, {record.common_at()}},
            {engine::Tx{record.lost_tx()}, {record.lost_at()}},
            {record.listed_through()},
            TextsOf(*record.streams())};
  for (std::uint32_t i = 0; i < flatbuffers::VectorLength(record.branches()); ++i) {
    const schemas::LostBranch& branch = *record.branches()->Get(i);
    const auto& positions = *branch.listed_positions();
    loss.branches[TextOf(branch.id())] = {engine::Tx{branch.listed_tx()},
                                          {positions.begin(), positions.end()}};
  }
  return loss;
}

LostWrite LostWrite::From(const schemas::LostWrite& record) {
  LostWrite write{.action = TextOf(record.action()),
                  .target = TextOf(record.target()),
                  .by = TextOf(record.by()),
                  .at = {record.at()},
                  .reason = TextOf(record.reason()),
                  .user = TextOf(record.user()),
                  .is_denial = record.denial(),
                  .id = TextOf(record.id()),
                  .lost_at = {record.lost_at()},
                  .deprovisioned_epoch = record.deprovisioned_epoch(),
                  .redone_at = {record.redone_at()}};
  write.is_uncertain =
      record.uncertain().value_or(GUARD_AGAINST("recovery.older-list", IsInferredRemoval(write)));
  if (const auto* bytes =
          record.payload() != nullptr ? record.payload() : record.uncertain_payload()) {
    write.payload = engine::Payload(
        std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size()));
  }
  return write;
}

std::string LostWrite::IdOf(engine::StreamId stream, std::string_view key) {
  return engine::ToHex(engine::Sha256Of(FactOf(stream, key)).substr(0, 8));
}

std::vector<Loss> Recovery::Losses() const {
  const auto& rows = tree<ByRecordKey<LossTable::Entry>>();
  std::vector<Loss> losses;
  losses.reserve(rows.size());
  for (const auto& row : rows) {
    losses.push_back(Loss::From(row.entry->table()));
  }
  std::ranges::stable_sort(losses, {}, &Loss::recorded_after);
  return losses;
}

const schemas::LostWrite* Recovery::FindWrite(std::string_view id) const {
  const auto* entry = Lookup<LostWriteTable>(LostWriteTable::KeyFor(id));
  return entry == nullptr ? nullptr : &entry->table();
}

const schemas::DenialWaiver* Recovery::FindWaiver() const {
  const auto* entry = Lookup<DenialWaiverTable>(DenialWaiverTable::kKey);
  return entry == nullptr ? nullptr : &entry->table();
}

engine::RecordDraft Recovery::Draft(const Loss& loss, engine::Footprint& footprint) const {
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(loss.id);
  const auto denials = body.CreateString(loss.denials);
  const auto streams = body.CreateVectorOfStrings(loss.streams);
  std::vector<flatbuffers::Offset<schemas::LostBranch>> branches;
  branches.reserve(loss.branches.size());
  for (const auto& [name, branch] : loss.branches) {
    branches.push_back(schemas::CreateLostBranchDirect(body, name.c_str(), Raw(branch.listed_tx),
                                                       &branch.listed_positions));
  }
  const auto record = schemas::CreateLoss(
      body, id, denials, loss.is_open, loss.recorded_at.micros, Raw(loss.recorded_after),
      Raw(loss.common.tx), loss.common.at.micros, Raw(loss.head.tx), loss.head.at.micros,
      loss.listed_through.micros, streams, body.CreateVector(branches));
  const std::string key = LossTable::KeyFor(loss.id);
  return DraftPut(kStream, key, PositionOf(Lookup<LossTable>(key)), schemas::Encode(body, record),
                  footprint);
}

engine::RecordDraft Recovery::Draft(const LostWrite& write, engine::Footprint& footprint) const {
  flatbuffers::FlatBufferBuilder body;
  const auto text = [&body](const std::string& value) { return body.CreateString(value); };
  const std::size_t texts =
      write.target.size() + write.by.size() + write.reason.size() + write.user.size();
  // A record near the limit does not fit into another one. Its write is listed without it.
  const std::string_view bytes = write.payload.view();
  flatbuffers::Offset<flatbuffers::Vector<std::uint8_t>> payload;
  if (!bytes.empty() && bytes.size() + texts + 1024 <= engine::kMaxRecordBytes) {
    payload = body.CreateVector(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
  }
  const decltype(payload) none;
  const auto record = schemas::CreateLostWrite(
      body, text(write.id), text(write.action), text(write.target),
      write.is_uncertain ? none : payload, write.is_denial, text(write.by), text(write.reason),
      text(write.user), write.at.micros, write.lost_at.micros, write.is_uncertain,
      write.is_uncertain ? payload : none, write.deprovisioned_epoch, write.redone_at.micros);
  const std::string key = LostWriteTable::KeyFor(write.id);
  return DraftPut(kStream, key, PositionOf(Lookup<LostWriteTable>(key)),
                  schemas::Encode(body, record), footprint);
}

engine::RecordDraft Recovery::DraftWaiver(engine::Timestamp through,
                                          const std::vector<std::string>& branches,
                                          engine::Footprint& footprint) const {
  flatbuffers::FlatBufferBuilder body;
  const auto record =
      schemas::CreateDenialWaiver(body, through.micros, body.CreateVectorOfStrings(branches));
  return DraftPut(kStream, DenialWaiverTable::kKey,
                  PositionOf(Lookup<DenialWaiverTable>(DenialWaiverTable::kKey)),
                  schemas::Encode(body, record), footprint);
}

engine::RecordDraft Recovery::DraftLossRemoval(std::string_view id,
                                               engine::Footprint& footprint) const {
  const std::string key = LossTable::KeyFor(id);
  return DraftRemoval(kStream, key, PositionOf(Lookup<LossTable>(key)), footprint);
}

engine::RecordDraft Recovery::DraftWriteRemoval(std::string_view id,
                                                engine::Footprint& footprint) const {
  const std::string key = LostWriteTable::KeyFor(id);
  return DraftRemoval(kStream, key, PositionOf(Lookup<LostWriteTable>(key)), footprint);
}

}  // namespace projections
