// A committed record that a function refuses would stop every process for good. So a write runs all
// functions of its records first. That also tells which facts it changes.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/tables/metadata_log.h"
#include "engine/tables/sealing_keys.h"
#include "engine/tables/unique_indexes.h"
#include "engine/tables/user_code.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {
namespace {

constexpr char kKeyTakenMark[] = "halo/key-taken";

absl::Status RefusalOfTrial(const Stream& stream, const absl::Status& why) {
  return {why.code(), stream.name() + " refuses the record: " + MessageOf(why)};
}

}  // namespace

absl::Status CheckChange(const Change& change) {
  RETURN_IF_ERROR(change.fault);
  const Stream::Definition& stream = change.stream.definition();
  if (change.key.empty() == stream.spec.keyed || change.key.size() > kMaxKeyBytes) {
    return absl::InvalidArgumentError(
        absl::StrFormat("a key of %s has %d bytes; a table takes 1 to %d, and a log none",
                        stream.spec.name, change.key.size(), kMaxKeyBytes));
  }
  if (change.payload.size() > kMaxRecordBytes) {
    return absl::InvalidArgumentError(
        absl::StrFormat("a record of %s has %d bytes; the limit is %d", stream.spec.name,
                        change.payload.size(), kMaxRecordBytes));
  }
  if (change.removes && stream.holds_events) {
    return absl::InvalidArgumentError("the events of " + stream.spec.name + " cannot be removed");
  }
  return absl::OkStatus();
}

bool IsKeyTaken(const Stream& index, const absl::Status& status) {
  return status.GetPayload(kKeyTakenMark) == absl::Cord(index.name());
}

struct ViewReader::Trial {
  // A row as it was before the decision.
  struct Replaced {
    const Place* place;
    const TableRow* row;
    std::optional<TableRowPtr> changed;  // What `changed_` had for it.
  };

  std::size_t max_bytes;
  // The keys are facts. Nobody else has seen their present rows, so a fold may consume those.
  std::map<std::string, Replaced> replaced = {};
  const Place* last_put = nullptr;  // Its unique indexes have been checked.
  // These are the keys of unique indexes that a row has gained.
  std::map<const Place*, std::vector<std::string>> claims = {};
};

Decision ViewReader::RunDecision(AllowedCalls allowed, absl::FunctionRef<Decision()> decide) {
  Changes changes;
  SealingKeys keys;
  sealing_keys_ = &keys;
  absl::Status decided = RunUserCode(allowed, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(changes, decide());
    return absl::OkStatus();
  });
  sealing_keys_ = nullptr;
  RETURN_IF_ERROR(std::exchange(error_, {}));
  RETURN_IF_ERROR(std::move(decided));
  return std::move(keys).Complete(std::move(changes));
}

absl::Status ViewReader::Decide(absl::FunctionRef<Decision()> decide, std::size_t spare_bytes,
                                const Metadata& metadata) {
  return DecideAndCheck(decide, [] { return absl::OkStatus(); }, spare_bytes, metadata);
}

absl::Status ViewReader::DecideAndCheck(absl::FunctionRef<Decision()> decide,
                                        absl::FunctionRef<absl::Status()> check,
                                        std::size_t spare_bytes, const Metadata& metadata) {
  ASSIGN_OR_RETURN(Changes changes, RunDecision(AllowedCalls::kNone, decide));
  const std::size_t records_before = records_.size();
  const std::size_t bytes_before = bytes_;
  Trial trial{kMaxTransactionBytes - spare_bytes};
  absl::Status status = AddAll(std::move(changes), metadata, trial);
  status = status.ok() ? TryIndexes(trial) : status;
  status = status.ok() ? TrySaving(trial) : status;
  // Two rows may exchange their keys in one write.
  status = status.ok() ? CheckUnique(trial) : status;
  status = status.ok() ? check() : status;
  if (status.ok()) {
    if (records_before > 0 && records_.size() > records_before) {
      records_[records_before].begins_transaction = true;
    }
    return status;
  }
  for (; records_.size() > records_before; records_.pop_back()) {
    --counts_[records_.back().stream];
  }
  bytes_ = bytes_before;
  for (const auto& [fact, replaced] : trial.replaced) {
    if (replaced.changed) {
      changed_.at(fact).row = *replaced.changed;
    } else {
      changed_.erase(fact);
    }
  }
  return status;
}

void ViewReader::AddPadding(const Stream& table, std::string key) {
  const Place& place = *declared_.Locate(table).value();
  while (FindRow(place, key) != nullptr) {
    key += "+";
  }
  context_->footprint.Write(FactOf(place, {}, key));
  ++counts_[table.id()];
  records_.push_back(
      {table.id(), std::move(key), Position::kBeforeFirst, kStateRecord | kTombstone, ""});
}

absl::Status ViewReader::AddAll(Changes changes, const Metadata& metadata, Trial& trial) {
  const std::size_t first = records_.size();
  for (Change& change : changes) {
    RETURN_IF_ERROR(Add(std::move(change), trial));
  }
  if (metadata.all().empty() || records_.size() == first) {
    return absl::OkStatus();
  }
  for (RecordDraft& record : std::span(records_).subspan(first)) {
    record.flags |= kHasMetadata;
  }
  ASSIGN_OR_RETURN(Change stored, ChangeOfMetadata(metadata));
  return Add(std::move(stored), trial);
}

absl::Status ViewReader::Add(Change change, Trial& trial) {
  const Stream& stream = change.stream;
  RETURN_IF_ERROR(declared_.CheckHasRecords(stream));
  RETURN_IF_ERROR(CheckChange(change));
  bytes_ += RowCost(change.key.size(), change.payload.size());
  if (bytes_ > trial.max_bytes) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the records of one write exceed %d bytes", trial.max_bytes));
  }
  const Place& place = *declared_.Locate(stream).value();
  if (!change.key.empty() && !change.removes && std::exchange(trial.last_put, &place) != &place) {
    Decision indexes = KeepUniqueIndexes(*place.table, *this);
    if (!indexes.ok()) {
      barred_tables_.insert(place.table.get());
      return indexes.status();
    }
    for (Change& record : *indexes) {
      RETURN_IF_ERROR(Add(std::move(record), trial));
    }
  }
  const TableRow* before = change.key.empty() ? nullptr : FindRow(place, change.key);
  RETURN_IF_ERROR(std::exchange(error_, {}));
  if (change.removes && before == nullptr) {
    return absl::OkStatus();
  }
  Record record;
  record.stream = stream.id();
  const auto tail = std::ranges::find(context_->tails, stream.id(), &StreamTail::stream);
  record.position = Position{Raw(tail->position) + counts_[stream.id()] + 1};
  record.key = std::move(change.key);
  record.previous = before == nullptr ? Position::kBeforeFirst : before->position;
  record.flags = stream.definition().holds_events ? kEventRecord : kStateRecord;
  record.flags |= change.removes ? kTombstone : 0;
  record.at = context_->now;
  if (!record.key.empty() || !place.table->derived.empty()) {
    record.payload = Payload(change.payload);
  }
  NoteFunctionsOf(*place.table);
  RETURN_IF_ERROR(TryRecord(place, before, record, trial));
  RETURN_IF_ERROR(TryDerived(*place.table, record, trial));
  ++counts_[stream.id()];
  records_.push_back({stream.id(), std::move(record.key), record.previous, record.flags,
                      std::move(change.payload)});
  return absl::OkStatus();
}

void ViewReader::NoteFunctionsOf(const TableSpec& table) const {
  const auto needs_place = [](const Stream& stream) { return stream.definition().needs_place; };
  if (GUARD_AGAINST("placed.table-pins", needs_place(table.stream)) ||
      GUARD_AGAINST("placed.derived-pins", std::ranges::any_of(table.derived, needs_place))) {
    context_->footprint.NeedPlace(Pin::kTable);
  }
  if (table.indexes.empty() && table.derived.empty()) {
    return;
  }
  // Another process may have the model that this one has lost.
  const TableImage& image = TableImage::In(view_, table.stream);
  if (!CheckIndexesKnown(image).ok() ||
      !std::ranges::all_of(image.derived_faults, &absl::Status::ok)) {
    context_->footprint.NoteUnknownWrites();
  }
}

absl::Status ViewReader::TryRecord(const Place& table, const TableRow* before, const Record& record,
                                   Trial& trial) {
  if (record.key.empty()) {
    // Appends to a log do not conflict with each other, only with a reader of its end.
    context_->footprint.Write(FactOf(table, {}, ToHex(Raw(record.position))));
    return absl::OkStatus();
  }
  std::string fact = FactOf(table, {}, record.key);
  const absl::StatusOr<TableRowPtr> evolved =
      EvolveRow(*table.table, before, record, trial.replaced.contains(fact));
  if (!GUARD("library.trial", evolved.ok())) {
    return RefusalOfTrial(table.declared, evolved.status());
  }
  SetRow(table, std::move(fact), before, evolved.value_or(nullptr), trial);
  return absl::OkStatus();
}

absl::Status ViewReader::TryDerived(const TableSpec& table, const Record& event, Trial& trial) {
  for (const Stream& derived : table.derived) {
    const auto keys = DerivedKeysOf(derived, event);
    RETURN_IF_ERROR(keys.ok() ? keys.status() : RefusalOfTrial(table.stream, keys.status()));
    const Place& place = *declared_.Locate(derived).value();
    // A derived table with a fault has no states on which its second function could be tried.
    if (GUARD("library.derived-trial",
              !TableImage::In(view_, derived).derived_faults[place.slot].ok())) {
      continue;
    }
    for (const std::string& key : *keys) {
      std::string fact = FactOf(place, {}, key);
      const TableRow* before = FindRow(place, key);
      RETURN_IF_ERROR(std::exchange(error_, {}));
      auto row = EvolveDerivedRow(derived, key, before, event, trial.replaced.contains(fact));
      RETURN_IF_ERROR(row.ok() ? row.status() : RefusalOfTrial(table.stream, row.status()));
      SetRow(place, std::move(fact), before, *std::move(row), trial);
    }
  }
  return absl::OkStatus();
}

// An index has only the state that a write leaves, and not those between its records.
absl::Status ViewReader::TryIndexes(Trial& trial) {
  for (const auto& [fact, replaced] : trial.replaced) {
    const TableSpec& table = *replaced.place->table;
    if (replaced.place->kind != Place::Kind::kStream || table.indexes.empty()) {
      continue;
    }
    const TableRow* row = changed_.at(fact).row.get();
    if (row != nullptr) {
      absl::Status indexed = SetIndexKeys(table, *row);
      indexed.Update(row->index_fault);
      RETURN_IF_ERROR(indexed.ok() ? indexed : RefusalOfTrial(table.stream, indexed));
    }
    NoteIndexEntries(table, replaced.row, row, trial);
  }
  return absl::OkStatus();
}

// A state that its codec changes would stop the table at its next flush, in every process.
absl::Status ViewReader::TrySaving(const Trial& trial) const {
  for (const auto& [fact, replaced] : trial.replaced) {
    const TableRow* row = changed_.at(fact).row.get();
    const Stream& table = replaced.place->declared;
    const bool is_tested = declared_.tries_all_codecs() && table.definition().save;
    if (row == nullptr ||
        (!is_tested && GUARD("disk.trial-saves", replaced.place->table->disk == nullptr))) {
      continue;
    }
    if (const auto saved = SaveState(table, *row); !saved.ok()) {
      return IsOutOfMemory(saved.status())
                 ? saved.status()
                 : absl::InvalidArgumentError(absl::StrFormat("a new state of %s: %s", table.name(),
                                                              MessageOf(saved.status())));
    }
  }
  return absl::OkStatus();
}

// An entry counts as written even if its key stays, because a look-up also returns the row's state.
void ViewReader::NoteIndexEntries(const TableSpec& table, const TableRow* before,
                                  const TableRow* after, Trial& trial) {
  for (const TableRow* row : {before, after}) {
    if (row == nullptr) {
      continue;
    }
    for (const RowIndexKey& own : row->index_keys) {
      const bool is_gained = row == after;
      if (is_gained && before != nullptr && before->Has(own)) {
        continue;
      }
      const Place* index = declared_.Locate(table.indexes[own.index]).value();
      context_->footprint.Write(FactOf(*index, own.key, row->key));
      if (is_gained && index->declared.definition().is_unique) {
        trial.claims[index].push_back(own.key);
      }
    }
  }
}

void ViewReader::SetRow(const Place& place, std::string fact, const TableRow* before,
                        TableRowPtr row, Trial& trial) {
  context_->footprint.Write(fact);
  const auto [changed, is_first] = changed_.try_emplace(fact, ChangedRow{nullptr, before});
  trial.replaced.try_emplace(
      std::move(fact),
      Trial::Replaced{&place, before,
                      is_first ? std::nullopt : std::optional(changed->second.row)});
  changed->second.row = std::move(row);
}

// A row whose state the index refuses has no key, so it cannot clash. It is checked when it gets
// one.
absl::Status ViewReader::CheckUnique(const Trial& trial) const {
  for (const auto& [index, keys] : trial.claims) {
    RETURN_IF_ERROR(CheckIndexesKnown(TableImage::In(view_, index->declared)));
    std::optional<Layer> changes;
    const Layer& layer = LayerOf(*index, "", changes);
    for (const std::string& key : keys) {
      TrackPrefix(*index, key, "");
      ASSIGN_OR_RETURN(const std::size_t rows, layer.Count(TablePart::Of(*index), key, ""));
      if (!GUARD("library.unique", rows <= 1)) {
        absl::Status taken = absl::AlreadyExistsError(
            absl::StrFormat("another row of %s has the same key in the unique index %s",
                            index->table->stream.name(), index->declared.name()));
        taken.SetPayload(kKeyTakenMark, absl::Cord(index->declared.name()));
        return taken;
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
