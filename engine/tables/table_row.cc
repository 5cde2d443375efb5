#include "engine/tables/table_row.h"

#include <array>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

constexpr char kRemoveRowMark[] = "halo/remove-row";

// The error keeps its payloads, because IsOutOfMemory reads one.
absl::Status Named(const Stream& model, const absl::Status& status) {
  if (status.ok()) {
    return status;
  }
  absl::Status named(status.code(), model.name() + ": " + MessageOf(status));
  status.ForEachPayload(
      [&named](absl::string_view url, const absl::Cord& value) { named.SetPayload(url, value); });
  return named;
}

template <class Function, class Argument>
absl::StatusOr<std::vector<std::string>> RunKeysOf(const Stream& model, const Function& keys_of,
                                                   const Argument& argument) {
  std::vector<std::string> keys;
  RETURN_IF_ERROR(Named(model, RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
                          ASSIGN_OR_RETURN(keys, keys_of(argument));
                          return absl::OkStatus();
                        })));
  std::erase(keys, "");
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return keys;
}

absl::Status FoldInto(TableRow& row, const Stream::Definition& definition, const TableRow* before,
                      const Record& record, bool may_consume) {
  row.position = record.position;
  row.digest = record.digest;
  row.records = before == nullptr ? 1 : before->records + 1;
  const void* state = before == nullptr ? nullptr : before->state.get();
  return RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(row.state, may_consume && state != nullptr && definition.consume
                                    ? definition.consume(const_cast<void*>(state), row.key, record)
                                    : definition.evolve(state, row.key, record));
    return absl::OkStatus();
  });
}

// Returns how often each byte occurs, which does not depend on their order.
std::string CountsOfBytes(std::string_view bytes) {
  std::array<std::uint32_t, 256> counts = {};
  for (const char byte : bytes) {
    ++counts[static_cast<unsigned char>(byte)];
  }
  std::string text;
  for (std::size_t byte = 0; byte < counts.size(); ++byte) {
    if (counts[byte] > 0) {
      AppendU64(byte << 32 | counts[byte], text);
    }
  }
  return text;
}

}  // namespace

absl::Status RemoveRow() {
  absl::Status removal = absl::InvalidArgumentError("only a derived table can remove a row");
  removal.SetPayload(kRemoveRowMark, absl::Cord());
  return removal;
}

absl::Status RefusalOf(const Stream& stream, const Record& record, const absl::Status& why) {
  return absl::DataLossError(
      absl::StrFormat("record %d of %s: %s", Raw(record.position), stream.name(), MessageOf(why)));
}

absl::StatusOr<TableRowPtr> EvolveRow(const TableSpec& table, const TableRow* before,
                                      const Record& record, bool may_consume) {
  if ((record.flags & kTombstone) != 0) {
    return TableRowPtr();
  }
  auto row = std::make_shared<TableRow>();
  row->key = record.key;
  RETURN_IF_ERROR(FoldInto(*row, table.stream.definition(), before, record, may_consume));
  return row;
}

absl::Status SetIndexKeys(const TableSpec& table, const TableRow& row) {
  row.index_keys.reserve(table.indexes.size());
  for (std::size_t i = 0; i < table.indexes.size(); ++i) {
    const Stream& index = table.indexes[i];
    auto keys = RunKeysOf(index, index.definition().keys_of_state, row.state.get());
    if (IsOutOfMemory(keys.status())) {
      return keys.status();
    }
    if (!keys.ok()) {
      row.index_fault.Update(keys.status());
      keys.emplace(1);
    }
    row.index_keys.reserve(row.index_keys.size() + keys->size());
    for (std::string& key : *keys) {
      row.index_keys.push_back({i, std::move(key)});
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> SaveState(const Stream& table, const TableRow& row) {
  const Stream::Definition& codec = table.definition();
  std::string bytes;
  RETURN_IF_ERROR(RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    bytes = codec.save(row.state.get());
    ASSIGN_OR_RETURN(const Stream::Definition::State loaded, codec.load(bytes));
    // Open lets only a store that keeps no saved state do without `equal`.
    return !codec.equal || GUARD("library.saved-state", codec.equal(row.state.get(), loaded.get()))
               ? absl::OkStatus()
               : absl::InternalError("it loads as another state; mend the StateCodec");
  }));
  return bytes;
}

absl::Status UnsavedStateError(const Stream& table, const TableRow& row, const absl::Status& why) {
  return absl::InvalidArgumentError(absl::StrFormat(
      "the state after record %d in %s: %s", Raw(row.position), table.name(), MessageOf(why)));
}

absl::StatusOr<Stream::Definition::State> LoadState(const Stream& table, std::string_view bytes) {
  Stream::Definition::State state;
  RETURN_IF_ERROR(RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(state, table.definition().load(bytes));
    return absl::OkStatus();
  }));
  return state;
}

absl::StatusOr<std::uint64_t> HashState(const Stream& table, const TableRow& row) {
  const Stream::Definition& codec = table.definition();
  // With the record's digest in it, nobody can guess a state from its hash after a purge.
  const auto hash = [&](const std::string& saved) {
    return Checksum64(ToHex(Raw(row.digest)) + (codec.may_reorder ? CountsOfBytes(saved) : saved));
  };
  std::uint64_t result = 0;
  RETURN_IF_ERROR(RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    const std::string saved = codec.save(row.state.get());
    ASSIGN_OR_RETURN(const Stream::Definition::State loaded, codec.load(saved));
    result = hash(saved);
    return result == hash(codec.save(loaded.get()))
               ? absl::OkStatus()
               : absl::FailedPreconditionError("its codec saves a loaded state in other bytes");
  }));
  return result;
}

absl::StatusOr<std::vector<std::string>> DerivedKeysOf(const Stream& derived, const Record& event) {
  return RunKeysOf(derived, derived.definition().keys_of_event, event);
}

absl::StatusOr<TableRowPtr> EvolveDerivedRow(const Stream& derived, const std::string& key,
                                             const TableRow* before, const Record& event,
                                             bool may_consume) {
  auto row = std::make_shared<TableRow>();
  row->key = key;
  const absl::Status folded = FoldInto(*row, derived.definition(), before, event, may_consume);
  if (folded.GetPayload(kRemoveRowMark)) {
    return TableRowPtr();
  }
  RETURN_IF_ERROR(Named(derived, folded));
  return row;
}

}  // namespace engine::inline libhalo
