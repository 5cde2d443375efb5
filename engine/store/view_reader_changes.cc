// A committed record that a function refuses would stop every process for good. So a write runs all
// functions of its records first. That also tells which facts it changes.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/store/user_code.h"
#include "engine/store/view_reader.h"

namespace engine::inline libhalo {
namespace {

constexpr char kKeyTakenMark[] = "halo/key-taken";

absl::Status CheckChange(const Change& change) {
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

absl::Status RefusalOfTrial(const Stream& stream, const absl::Status& why) {
  return {why.code(), stream.name() + " refuses the record: " + MessageOf(why)};
}

}  // namespace

bool IsKeyTaken(const Stream& index, const absl::Status& status) {
  return status.GetPayload(kKeyTakenMark) == absl::Cord(index.name());
}

struct ViewReader::Trial {
  std::size_t max_bytes;
  // Each has a fact, and what `changed_` had for it before.
  std::vector<std::pair<std::string, std::optional<TableRowPtr>>> replaced = {};
  // These are the keys of unique indexes that a row has gained.
  std::map<const Place*, std::vector<std::string>> claims = {};
};

absl::Status ViewReader::Decide(absl::FunctionRef<Decision()> decide, std::size_t spare_bytes) {
  Changes changes;
  const absl::Status decided = RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(changes, decide());
    return absl::OkStatus();
  });
  RETURN_IF_ERROR(std::exchange(error_, {}));
  RETURN_IF_ERROR(decided);
  const std::size_t records_before = records_.size();
  const std::size_t bytes_before = bytes_;
  Trial trial{kMaxTransactionBytes - spare_bytes};
  absl::Status status;
  for (auto change = changes.begin(); change != changes.end() && status.ok(); ++change) {
    status = Add(std::move(*change), trial);
  }
  // Two rows may exchange their keys in one write.
  status = status.ok() ? CheckUnique(trial) : status;
  if (status.ok()) {
    return status;
  }
  for (; records_.size() > records_before; records_.pop_back()) {
    --counts_[records_.back().stream];
  }
  bytes_ = bytes_before;
  for (; !trial.replaced.empty(); trial.replaced.pop_back()) {
    if (auto& [fact, row] = trial.replaced.back(); row) {
      changed_[fact] = *row;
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
  RETURN_IF_ERROR(TryRecord(place, before, record, trial));
  RETURN_IF_ERROR(TryDerived(*place.table, record, trial));
  ++counts_[stream.id()];
  records_.push_back({stream.id(), std::move(record.key), record.previous, record.flags,
                      std::move(change.payload)});
  return absl::OkStatus();
}

absl::Status ViewReader::TryRecord(const Place& table, const TableRow* before, const Record& record,
                                   Trial& trial) {
  if (record.key.empty()) {
    // Appends to a log do not conflict with each other, only with a reader of its end.
    context_->footprint.Write(FactOf(table, {}, ToHex(Raw(record.position))));
    return absl::OkStatus();
  }
  const absl::StatusOr<TableRowPtr> evolved = EvolveRow(*table.table, before, record);
  if (!GUARD("library.trial", evolved.ok())) {
    return RefusalOfTrial(table.declared, evolved.status());
  }
  TableRowPtr row = evolved.value_or(nullptr);
  if (row != nullptr && !row->index_fault.ok()) {
    return RefusalOfTrial(table.declared, row->index_fault);
  }
  NoteIndexEntries(*table.table, before, row.get(), trial);
  SetRow(FactOf(table, {}, record.key), std::move(row), trial);
  return absl::OkStatus();
}

absl::Status ViewReader::TryDerived(const TableSpec& table, const Record& event, Trial& trial) {
  for (const Stream& derived : table.derived) {
    const Place& place = *declared_.Locate(derived).value();
    if (!GUARD("library.derived-trial", false) &&
        TableImage::In(view_, derived).derived[place.slot].fault.ok()) {
      const auto keys = DerivedKeysOf(derived, event);
      RETURN_IF_ERROR(keys.ok() ? keys.status() : RefusalOfTrial(table.stream, keys.status()));
      for (const std::string& key : *keys) {
        auto row = EvolveDerivedRow(derived, key, FindRow(place, key), event);
        RETURN_IF_ERROR(row.ok() ? row.status() : RefusalOfTrial(table.stream, row.status()));
        SetRow(FactOf(place, {}, key), *std::move(row), trial);
      }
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
      if (GUARD_AGAINST("library.tracks-entries", true)) {
        context_->footprint.Write(FactOf(*index, own.key, row->key));
      }
      if (is_gained && index->declared.definition().is_unique) {
        trial.claims[index].push_back(own.key);
      }
    }
  }
}

void ViewReader::SetRow(std::string fact, TableRowPtr row, Trial& trial) {
  if (GUARD_AGAINST("library.tracks-writes", true)) {
    context_->footprint.Write(fact);
  }
  const auto [changed, is_first] = changed_.try_emplace(fact);
  trial.replaced.emplace_back(std::move(fact),
                              is_first ? std::nullopt : std::optional(changed->second));
  changed->second = std::move(row);
}

absl::Status ViewReader::CheckUnique(const Trial& trial) const {
  for (const auto& [index, keys] : trial.claims) {
    const IndexTree::Snapshots entries = EntriesOf(*index);
    RETURN_IF_ERROR(CheckComplete(entries));
    for (const std::string& key : keys) {
      TrackPrefix(*index, key, "");
      if (!GUARD("library.unique", entries.Count(IndexProbe{{key}}) <= 1)) {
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
