#include "engine/tables/disk/disk_values.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_keys.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// A number has seven bits in each byte, lowest first. The highest bit says that more follow.
constexpr unsigned kBitsOfDigit = 7;
constexpr unsigned kMoreDigits = 1U << kBitsOfDigit;

void AppendNumber(std::uint64_t number, std::string& out) {
  for (; number >= kMoreDigits; number >>= kBitsOfDigit) {
    out.push_back(static_cast<char>(number | kMoreDigits));
  }
  out.push_back(static_cast<char>(number));
}

void AppendSizedText(std::string_view text, std::string& out) {
  AppendNumber(text.size(), out);
  out.append(text);
}

// After the end of its bytes it returns zeros and empty texts, and is no longer whole.
class ValueReader {
 public:
  explicit ValueReader(std::string_view bytes) : rest_(bytes) {}

  std::uint64_t Number() {
    std::uint64_t number = 0;
    for (unsigned shift = 0; shift < 64 && !rest_.empty(); shift += kBitsOfDigit) {
      const auto digit = static_cast<unsigned char>(std::exchange(rest_, rest_.substr(1)).front());
      number |= std::uint64_t{digit % kMoreDigits} << shift;
      if (digit < kMoreDigits) {
        return number;
      }
    }
    is_whole_ = false;
    return 0;
  }
  // Reads the number of the bytes or items that follow.
  std::size_t Size() {
    const std::uint64_t size = Number();
    is_whole_ = is_whole_ && size <= rest_.size();
    return is_whole_ ? size : 0;
  }
  std::string_view Text() {
    const std::size_t size = Size();
    return std::exchange(rest_, rest_.substr(size)).substr(0, size);
  }
  absl::Status Fault() {
    const std::string_view message = Text();
    return message.empty() ? absl::OkStatus() : absl::DataLossError(std::string(message));
  }

  std::string_view rest() const { return rest_; }
  absl::Status CheckWhole() const {
    return is_whole_ ? absl::OkStatus() : DiskFaultError(DiskFault::kDamage, "a value is cut off");
  }

 private:
  std::string_view rest_;
  bool is_whole_ = true;
};

std::uint64_t HashInFolder(const std::vector<Stream>& declared, std::uint64_t build) {
  return HashOfFunctions(absl::StrFormat("%d %d", kDiskFormat, Raw(declared.front().id())),
                         declared, build);
}

}  // namespace

std::uint64_t FunctionsOf(const TableSpec& table, std::uint64_t build) {
  std::vector<Stream> all = {table.stream};
  all.insert(all.end(), table.derived.begin(), table.derived.end());
  all.insert(all.end(), table.indexes.begin(), table.indexes.end());
  return HashInFolder(all, build);
}

std::vector<std::uint64_t> FunctionsOfEachTable(const TableSpec& table, std::uint64_t build) {
  std::vector<std::uint64_t> hashes;
  for (std::size_t slot = 0; slot <= table.derived.size(); ++slot) {
    hashes.push_back(HashInFolder({table.TableIn(slot)}, build));
  }
  return hashes;
}

absl::StatusOr<std::string> EncodeDiskRow(const Stream& table, const TableRow& row) {
  std::string value;
  AppendNumber(Raw(row.position), value);
  AppendNumber(Raw(row.digest), value);
  AppendNumber(row.records, value);
  AppendSizedText(MessageOf(row.fault), value);
  AppendSizedText(MessageOf(row.index_fault), value);
  AppendNumber(row.index_keys.size(), value);
  for (const RowIndexKey& own : row.index_keys) {
    AppendNumber(own.index, value);
    AppendSizedText(own.key, value);
  }
  if (row.fault.ok()) {
    ASSIGN_OR_RETURN(const std::string state, SaveState(table, row));
    value += state;
  }
  return value;
}

absl::StatusOr<TableRowPtr> DecodeDiskRow(const Stream& table, std::string_view key,
                                          std::string_view value) {
  ValueReader reader(value);
  auto row = std::make_shared<TableRow>();
  row->key = key;
  row->position = Position{reader.Number()};
  row->digest = Digest{reader.Number()};
  row->records = reader.Number();
  row->fault = reader.Fault();
  row->index_fault = reader.Fault();
  row->index_keys.resize(reader.Size());
  for (RowIndexKey& own : row->index_keys) {
    own.index = reader.Number();
    own.key = reader.Text();
  }
  RETURN_IF_ERROR(reader.CheckWhole());
  if (!row->fault.ok()) {
    return row;
  }
  absl::StatusOr<Stream::Definition::State> state = LoadState(table, reader.rest());
  if (!state.ok()) {
    return DiskFaultError(IsOutOfMemory(state.status()) ? DiskFault::kOutage : DiskFault::kDamage,
                          MessageOf(UnsavedStateError(table, *row, state.status())));
  }
  row->state = *std::move(state);
  return row;
}

std::string EncodePlace(const SavedPlace& place) {
  const SavedStream& stream = place.stream;
  std::string value;
  for (const std::uint64_t number :
       {place.functions, Raw(stream.cursor.position), Raw(stream.cursor.digest), Raw(stream.tx),
        static_cast<std::uint64_t>(stream.at.micros), stream.state_digest,
        place.index_faults.size()}) {
    AppendNumber(number, value);
  }
  for (const IndexFaults& faults : place.index_faults) {
    AppendNumber(faults.refused, value);
    AppendNumber(faults.clashes.size(), value);
    for (const SharedKey& shared : faults.clashes) {
      AppendSizedText(shared.key, value);
      AppendNumber(shared.rows, value);
    }
  }
  AppendNumber(place.build, value);
  AppendNumber(place.tables.size(), value);
  for (const std::uint64_t functions : place.tables) {
    AppendNumber(functions, value);
  }
  return value;
}

absl::StatusOr<SavedPlace> DecodePlace(std::string_view value) {
  ValueReader reader(value);
  SavedPlace place{.functions = reader.Number()};
  place.stream.cursor.position = Position{reader.Number()};
  place.stream.cursor.digest = Digest{reader.Number()};
  place.stream.tx = Tx{reader.Number()};
  place.stream.at.micros = static_cast<std::int64_t>(reader.Number());
  place.stream.state_digest = reader.Number();
  place.index_faults.resize(reader.Size());
  for (IndexFaults& faults : place.index_faults) {
    faults.refused = reader.Number();
    SharedKeyTree clashes;
    for (std::size_t left = reader.Size(); left > 0; --left) {
      clashes.Insert({std::string(reader.Text()), reader.Number()});
    }
    faults.clashes = clashes.Snapshot();
  }
  if (!reader.rest().empty()) {
    place.build = reader.Number();
    place.tables.resize(reader.Size());
    std::ranges::generate(place.tables, [&reader] { return reader.Number(); });
  }
  RETURN_IF_ERROR(reader.CheckWhole());
  return place;
}

absl::StatusOr<SavedPlace> ReadPlace(const DiskSnapshot& disk, StreamId stream) {
  ASSIGN_OR_RETURN(const std::optional<std::string> saved, disk.Get(kSavedPlaceKey));
  ASSIGN_OR_RETURN(SavedPlace place, saved ? DecodePlace(*saved) : SavedPlace());
  place.stream.cursor.stream = stream;
  return place;
}

}  // namespace engine::inline libhalo
