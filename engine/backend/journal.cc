#include "engine/backend/journal.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "engine/backend/placement.h"
#include "engine/base/checksum.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

namespace {

std::size_t RowSize(const Record& record) {
  return 46 + record.key.size() + record.payload.size();
}

// The fields that a placed row gets from the database, and the flags.
struct RowPlace {
  Position position = Position::kBeforeFirst;
  Tx tx = Tx::kBeforeFirst;
  Position previous = Position::kBeforeFirst;
  Timestamp at = {};
  std::uint16_t flags = 0;
};

RowPlace PlaceOf(const Record& record) {
  return {record.position, record.tx, record.previous, record.at, record.flags};
}

// The build requires little-endian. REQUIRES: `out` has room for RowSize bytes.
// Inlined, it would copy with `rep movs`, which is slower than memcpy.
[[gnu::noinline]] void WriteRow(const Record& record, const RowPlace& place, char* out) {
  const auto put = [&out](auto number) {
    std::memcpy(out, &number, sizeof(number));
    out += sizeof(number);
  };
  put(static_cast<std::uint32_t>(record.stream));
  put(Raw(place.position));
  put(Raw(place.tx));
  put(static_cast<std::uint32_t>(record.key.size()));
  out = std::ranges::copy(record.key, out).out;
  put(Raw(place.previous));
  put(place.flags);
  put(place.at.micros);
  put(static_cast<std::uint32_t>(record.payload.size()));
  std::ranges::copy(record.payload.view(), out);
}

std::uint64_t HashRow(const Record& record, const RowPlace& place) {
  std::array<char, 4096> small;  // Most rows fit, and then need no allocation.
  std::string large(RowSize(record) > small.size() ? RowSize(record) : 0, '\0');
  char* const bytes = large.empty() ? small.data() : large.data();
  WriteRow(record, place, bytes);
  return Checksum64({bytes, RowSize(record)});
}

// Postgres has no XXH3, and it writes numbers with their highest byte first.
template <class... Numbers>
std::uint64_t HashAsPostgres(Numbers... numbers) {
  const std::uint64_t words[] = {__builtin_bswap64(static_cast<std::uint64_t>(numbers))...};
  return Sha256Head({reinterpret_cast<const char*>(words), sizeof(words)});
}

}  // namespace

std::size_t CostOf(std::span<const Record> rows) {
  std::size_t bytes = 0;
  for (const Record& row : rows) {
    bytes += RowCost(row.key.size(), row.payload.size());
  }
  return bytes;
}

std::string RowBytes(const Record& record) {
  std::string bytes(RowSize(record), '\0');
  WriteRow(record, PlaceOf(record), bytes.data());
  return bytes;
}

std::uint64_t ContentChecksum(const Record& record) {
  return HashRow(record, {.flags = static_cast<std::uint16_t>(record.flags | kPlaced)});
}

std::uint64_t RowChecksum(const Record& record) {
  return (record.flags & kPlaced) == 0
             ? HashRow(record, PlaceOf(record))
             : HashAsPostgres(ContentChecksum(record), record.position, record.previous, record.tx,
                              record.at.micros);
}

Digest ChainDigest(Digest before, const Record& row) {
  return (row.flags & kPlaced) == 0 ? CombineHashes(before, row.checksum)
                                    : Digest{HashAsPostgres(before, row.checksum)};
}

Digest CombineHashes(Digest first, std::uint64_t second) {
  const std::uint64_t words[] = {Raw(first), second};  // The build requires little-endian.
  return Digest{Checksum64({reinterpret_cast<const char*>(words), sizeof(words)})};
}

std::unique_ptr<PlacedTransaction> Journal::BeginPlaced() {
  return nullptr;
}

absl::StatusOr<std::vector<Timestamp>> Journal::ReplaceAnswers(Timestamp /*from*/,
                                                               Timestamp /*until*/,
                                                               const std::string& /*answer*/,
                                                               int /*limit*/,
                                                               Deadline /*deadline*/) {
  return absl::UnimplementedError("this journal cannot replace its stored responses");
}

absl::StatusOr<std::vector<Record>> Journal::ReadKeyHistory(StreamId stream, Position newest,
                                                            int limit, Deadline deadline) {
  std::vector<Record> rows;
  std::size_t bytes = 0;
  while (newest != Position::kBeforeFirst && std::ssize(rows) < limit && bytes <= kNewsPageBytes) {
    ASSIGN_OR_RETURN(std::vector<Record> found, ReadStream(stream, newest, 1, deadline));
    if (found.empty() || found.front().position != newest) {
      break;
    }
    bytes += CostOf(found);
    newest = rows.emplace_back(std::move(found.front())).previous;
  }
  return rows;
}

}  // namespace engine::inline libhalo
