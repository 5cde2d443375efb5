#include "engine/startup/checkpoint_store.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr char kIndexKey[] = "halo/checkpoint/1/index";
constexpr std::size_t kHeadNumbers = 8;
constexpr std::size_t kNumberBytes = sizeof(std::uint64_t);
constexpr Duration kFaultLifetime = std::chrono::hours(24);

Deadline RowDeadline(Deadline latest = Deadline::Infinite()) {
  return latest.EarlierOf(Deadline::After(std::chrono::seconds(5)));
}

std::string PartKey(StreamId stream, const CheckpointHead& head, std::size_t offset) {
  return absl::StrFormat("halo/checkpoint/1/%d/%d/%d", Raw(stream), head.slot,
                         offset / kMaxKeyValueValueBytes);
}

std::string FaultsKey(CheckpointFault kind) {
  return kind == CheckpointFault::kDamagedRow ? "halo/checkpoint/1/damaged"
                                              : "halo/checkpoint/1/wrong";
}

std::string VerifiedPartKey(StreamId stream) {
  return absl::StrFormat("halo/checkpoint/1/%d/verified", Raw(stream));
}

absl::Status DamagedRowError(const std::string& key) {
  return absl::DataLossError("the key-value row " + key + " is damaged or missing");
}

void AppendVarint(std::uint64_t number, std::string& bytes) {
  for (; number >= 0x80; number >>= 7) {
    bytes.push_back(static_cast<char>(number | 0x80));
  }
  bytes.push_back(static_cast<char>(number));
}

// Returns UINT64_MAX for a number that is cut off or has over 63 bits.
std::uint64_t TakeVarint(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (int shift = 0; shift < 63 && !bytes.empty(); shift += 7) {
    const std::uint64_t byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) {
      return number;
    }
  }
  return UINT64_MAX;
}

// After a failover the first calls may meet dead connections, and a whole replay costs much more.
std::vector<StreamCheckpoint> FetchWithRetries(
    const std::function<absl::Status(std::vector<StreamCheckpoint>&)>& fetch) {
  constexpr int kAttempts = 3;
  std::vector<StreamCheckpoint> found;
  absl::Status status = fetch(found);
  for (int attempt = 1; attempt < kAttempts && absl::IsUnavailable(status); ++attempt) {
    found.clear();
    status = fetch(found);
  }
  if (!status.ok()) {
    Log(Severity::kWarning, "could not read a checkpoint", {{"why", MessageOf(status)}});
  }
  return found;
}

}  // namespace

std::string EncodePositions(std::span<const PositionRange> ranges) {
  std::string bytes;
  Position before = Position::kBeforeFirst;
  for (const PositionRange& range : ranges) {
    AppendVarint(Raw(range.first) - Raw(before) - 1, bytes);
    AppendVarint(Raw(range.last) - Raw(range.first) + 1, bytes);
    before = range.last;
  }
  return bytes;
}

absl::StatusOr<std::vector<PositionRange>> DecodePositions(std::string_view bytes,
                                                           const Floor& floor) {
  std::vector<PositionRange> ranges;
  const std::uint64_t end = std::min<std::uint64_t>(Raw(floor.position), INT64_MAX);
  std::uint64_t last = 0;
  std::uint64_t rows = 0;
  while (!bytes.empty()) {
    const std::uint64_t skipped = TakeVarint(bytes);
    const std::uint64_t kept = TakeVarint(bytes);
    if (skipped > end - last || kept == 0 || kept > end - last - skipped) {
      return absl::DataLossError("a checkpoint has an invalid range of positions");
    }
    ranges.push_back({Position{last + skipped + 1}, Position{last + skipped + kept}});
    last += skipped + kept;
    rows += kept;
  }
  if (rows == 0 || rows != floor.rows || last != Raw(floor.position)) {
    return absl::DataLossError("the positions of a checkpoint do not match its index");
  }
  return ranges;
}

absl::StatusOr<std::vector<std::uint64_t>> CheckpointStore::ReadNumbers(
    const std::string& key) const {
  ASSIGN_OR_RETURN(const std::optional<Entry> row, rows_.Get(key, RowDeadline(deadline_)));
  std::vector<std::uint64_t> numbers;
  if (!row) {
    return numbers;
  }
  const std::string_view bytes = row->value;
  if (bytes.empty() || bytes.size() % kNumberBytes != 0 ||
      !GUARD("checkpoint.index-checksum",
             ReadU64(bytes) == Checksum64(bytes.substr(kNumberBytes)))) {
    return DamagedRowError(key);
  }
  for (std::size_t offset = kNumberBytes; offset < bytes.size(); offset += kNumberBytes) {
    numbers.push_back(ReadU64(bytes.substr(offset)));
  }
  return numbers;
}

absl::Status CheckpointStore::WriteNumbers(const std::string& key,
                                           std::span<const std::uint64_t> numbers,
                                           TimeToLive ttl) const {
  std::string body;
  for (const std::uint64_t number : numbers) {
    AppendU64(number, body);
  }
  std::string checksum;
  AppendU64(Checksum64(body), checksum);
  return rows_.Put(key, checksum + body, ttl, RowDeadline(deadline_));
}

absl::StatusOr<CheckpointIndex> CheckpointStore::ReadIndex() const {
  ASSIGN_OR_RETURN(const std::vector<std::uint64_t> numbers, ReadNumbers(kIndexKey));
  if (numbers.size() % kHeadNumbers != 0) {
    return DamagedRowError(kIndexKey);
  }
  CheckpointIndex index;
  for (std::span head(numbers); !head.empty(); head = head.subspan(kHeadNumbers)) {
    index[static_cast<StreamId>(head[0])] = {
        {Position{head[1]}, Digest{head[2]}, head[3], head[4]}, head[5], head[6], head[7]};
  }
  return index;
}

absl::Status CheckpointStore::WriteIndex(const CheckpointIndex& index) const {
  std::vector<std::uint64_t> numbers;
  for (const auto& [stream, head] : index) {
    numbers.insert(numbers.end(),
                   {Raw(stream), Raw(head.floor.position), Raw(head.floor.digest), head.floor.rows,
                    head.floor.sum, head.bytes, head.checksum, head.slot});
  }
  return WriteNumbers(kIndexKey, numbers, std::nullopt);
}

absl::StatusOr<StreamCheckpoint> CheckpointStore::Read(StreamId stream,
                                                       const CheckpointHead& head) const {
  std::string bytes;
  while (bytes.size() < head.bytes) {
    const std::string key = PartKey(stream, head, bytes.size());
    ASSIGN_OR_RETURN(const std::optional<Entry> part, rows_.Get(key, RowDeadline(deadline_)));
    if (!part || part->value.size() !=
                     std::min<std::uint64_t>(head.bytes - bytes.size(), kMaxKeyValueValueBytes)) {
      return DamagedRowError(key);
    }
    bytes += part->value;
  }
  if (!GUARD("checkpoint.positions-checksum", Checksum64(bytes) == head.checksum)) {
    return absl::DataLossError(
        absl::StrFormat("the checkpoint of stream %d does not match its checksum", Raw(stream)));
  }
  ASSIGN_OR_RETURN(std::vector<PositionRange> ranges, DecodePositions(bytes, head.floor));
  return StreamCheckpoint{stream, head.floor, std::move(ranges)};
}

absl::StatusOr<CheckpointHead> CheckpointStore::WritePositions(const StreamCheckpoint& checkpoint,
                                                               const CheckpointIndex& index) const {
  const std::string bytes = EncodePositions(checkpoint.rows);
  const auto old = index.find(checkpoint.stream);
  const bool is_first_free =
      GUARD("checkpoint.other-slot", old == index.end() || old->second.slot != 0);
  const CheckpointHead head{checkpoint.floor, bytes.size(), Checksum64(bytes),
                            is_first_free ? 0U : 1U};
  for (std::size_t offset = 0; offset < bytes.size(); offset += kMaxKeyValueValueBytes) {
    RETURN_IF_ERROR(rows_.Put(PartKey(checkpoint.stream, head, offset),
                              bytes.substr(offset, kMaxKeyValueValueBytes), std::nullopt,
                              RowDeadline(deadline_)));
  }
  return head;
}

absl::StatusOr<std::set<StreamId>> CheckpointStore::ReadFaults(CheckpointFault kind) const {
  ASSIGN_OR_RETURN(const std::vector<std::uint64_t> numbers, ReadNumbers(FaultsKey(kind)));
  std::set<StreamId> streams;
  for (const std::uint64_t number : numbers) {
    streams.insert(static_cast<StreamId>(number));
  }
  return streams;
}

absl::Status CheckpointStore::WriteFaults(CheckpointFault kind,
                                          const std::set<StreamId>& streams) const {
  std::vector<std::uint64_t> numbers(streams.size());
  std::ranges::transform(streams, numbers.begin(), [](StreamId stream) { return Raw(stream); });
  return WriteNumbers(FaultsKey(kind), numbers, kFaultLifetime);
}

absl::StatusOr<std::optional<VerifiedPart>> CheckpointStore::ReadVerifiedPart(
    StreamId stream) const {
  const absl::StatusOr<std::vector<std::uint64_t>> numbers = ReadNumbers(VerifiedPartKey(stream));
  RETURN_IF_ERROR(absl::IsDataLoss(numbers.status()) ? absl::OkStatus() : numbers.status());
  if (!numbers.ok() || numbers->size() != 3) {
    return std::nullopt;
  }
  return VerifiedPart{{stream, Position{(*numbers)[0]}, Digest{(*numbers)[1]}},
                      {static_cast<std::int64_t>((*numbers)[2])}};
}

absl::Status CheckpointStore::WriteVerifiedPart(const VerifiedPart& part) const {
  const std::uint64_t numbers[] = {Raw(part.cursor.position), Raw(part.cursor.digest),
                                   static_cast<std::uint64_t>(part.expiry.micros)};
  return WriteNumbers(VerifiedPartKey(part.cursor.stream), numbers, kFaultLifetime);
}

std::vector<StreamCheckpoint> LoadCheckpoints(const CheckpointStore& store,
                                              const std::vector<StreamId>& allowed,
                                              std::uint64_t least_rows,
                                              std::span<const StreamId> streams) {
  return FetchWithRetries([&](std::vector<StreamCheckpoint>& found) -> absl::Status {
    ASSIGN_OR_RETURN(const CheckpointIndex index, store.ReadIndex());
    if (index.empty()) {
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(auto faults, store.ReadFaults(CheckpointFault::kDamagedRow));
    ASSIGN_OR_RETURN(auto wrong, store.ReadFaults(CheckpointFault::kWrongCheckpoint));
    faults.merge(wrong);
    absl::Status status;
    for (const auto& [stream, head] : index) {
      if (std::ranges::count(streams, stream) == 0 || Raw(head.floor.position) < least_rows ||
          !GUARD("checkpoint.only-states", std::ranges::count(allowed, stream) > 0) ||
          GUARD_AGAINST("checkpoint.has-fault", faults.contains(stream))) {
        continue;
      }
      absl::StatusOr<StreamCheckpoint> checkpoint = store.Read(stream, head);
      status.Update(checkpoint.status());
      if (checkpoint.ok()) {
        found.push_back(*std::move(checkpoint));
      }
    }
    return status;
  });
}

std::vector<StreamCheckpoint> SkipToNewestRows(Journal& journal, std::uint64_t newest,
                                               std::span<const StreamId> streams) {
  constexpr std::uint64_t kLeastSaving = 5;
  return FetchWithRetries([&](std::vector<StreamCheckpoint>& found) -> absl::Status {
    ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(RowDeadline()));
    for (const StreamTail& tail : tails) {
      if (std::ranges::count(streams, tail.stream) == 0 ||
          Raw(tail.position) <= Raw(tail.floor.position) + kLeastSaving * newest) {
        continue;
      }
      const Position first{Raw(tail.position) - newest + 1};
      const absl::StatusOr<Record> row = ReadRowAt(journal, tail.stream, first, RowDeadline());
      if (absl::IsDataLoss(row.status())) {
        continue;  // The replay of the whole stream reports it.
      }
      RETURN_IF_ERROR(UnavailableIfHistoryChanged(row.status()));
      found.push_back({.stream = tail.stream,
                       .floor = {first, row->digest, 1, row->checksum},
                       .rows = {{first, first}},
                       .is_partial = true});
    }
    return absl::OkStatus();
  });
}

}  // namespace engine::inline libhalo
