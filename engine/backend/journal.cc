#include "engine/backend/journal.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "engine/base/checksum.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {

namespace {

std::size_t RowSize(const Record& record) {
  return 46 + record.key.size() + record.payload.size();
}

// The build requires little-endian. REQUIRES: `out` has room for RowSize bytes.
// Inlined, it would copy with `rep movs`, which is slower than memcpy.
[[gnu::noinline]] void WriteRow(const Record& record, char* out) {
  const auto put = [&out](auto number) {
    std::memcpy(out, &number, sizeof(number));
    out += sizeof(number);
  };
  put(static_cast<std::uint32_t>(record.stream));
  put(Raw(record.position));
  put(Raw(record.tx));
  put(static_cast<std::uint32_t>(record.key.size()));
  out = std::ranges::copy(record.key, out).out;
  put(Raw(record.previous));
  put(record.flags);
  put(record.at.micros);
  put(static_cast<std::uint32_t>(record.payload.size()));
  std::ranges::copy(record.payload.view(), out);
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
  WriteRow(record, bytes.data());
  return bytes;
}

std::uint64_t RowChecksum(const Record& record) {
  std::array<char, 4096> bytes;  // Most rows fit, and then need no allocation.
  if (RowSize(record) > bytes.size()) {
    return Checksum64(RowBytes(record));
  }
  WriteRow(record, bytes.data());
  return Checksum64({bytes.data(), RowSize(record)});
}

Digest ChainDigest(Digest before, std::uint64_t checksum) {
  const std::uint64_t words[] = {Raw(before), checksum};  // The build requires little-endian.
  return Digest{Checksum64({reinterpret_cast<const char*>(words), sizeof(words)})};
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
