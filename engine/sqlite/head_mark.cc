#include "engine/sqlite/head_mark.h"

#include <absl/strings/str_format.h>
#include <fcntl.h>

#include "engine/backend/row_damage.h"
#include "engine/backend/stream_name.h"
#include "engine/base/bytes.h"
#include "engine/base/file_head.h"
#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/schema.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr FileFormat kMark{.magic = "HALOSTRM", .version = 2, .name = "the head mark"};
constexpr std::size_t kCursorBytes = 20;

}  // namespace

std::string EncodeMark(std::span<const StreamTail> tails) {
  std::string bytes = FileHead(kMark, tails.size());
  for (const StreamTail& tail : tails) {
    AppendU32(static_cast<std::uint32_t>(tail.stream), bytes);
    AppendU64(Raw(tail.position), bytes);
    AppendU64(Raw(tail.digest), bytes);
  }
  AppendChecksum(bytes);
  return bytes;
}

absl::StatusOr<Fd> OpenMark(const Directory& directory, std::size_t streams) {
  const std::string empty = EncodeMark(std::vector<StreamTail>(streams));
  Fd file(openat(directory.fd(), kMarkName, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (file.get() < 0 || directory.disk().Truncate(file.get(), empty.size()) != 0) {
    return DiskError("opening " + directory.PathOf(kMarkName));
  }
  LeaveToOwner(directory.PathOf(kMarkName));
  RETURN_IF_ERROR(WriteAll(directory.disk(), file.get(), empty, 0));
  return file;
}

Cursors ReadMark(const Directory& directory) {
  const std::string bytes = directory.ReadFile(kMarkName).value_or("");
  Cursors cursors;
  if (HasMagic(kMark, bytes) && EndsWithChecksum(bytes) && CheckVersion(kMark, bytes).ok()) {
    for (auto rest = FileBody(bytes); rest.size() >= kCursorBytes;
         rest.remove_prefix(kCursorBytes)) {
      cursors.push_back({StreamId{ReadU32(rest)}, Position{ReadU64(rest.substr(4))},
                         Digest{ReadU64(rest.substr(12))}});
    }
  }
  return cursors;
}

absl::StatusOr<std::uint64_t> CheckMark(const Directory& directory, const Cursors& mark,
                                        Connection& connection) {
  ASSIGN_OR_RETURN(const Catalogue catalogue, ReadCatalogue(connection));
  std::uint64_t lost = 0;
  for (const StreamCursor& marked : mark) {
    std::optional<Digest> stored;
    RETURN_IF_ERROR(
        connection.Run("select digest from halo_journal where stream_id = ? and position = ?",
                       {Signed(marked.stream), Signed(marked.position)},
                       [&stored](ResultRow& row) { stored = row.Number<Digest>(0); }));
    ASSIGN_OR_RETURN(const Floor floor, ReadFloor(connection, marked.stream));
    if (GUARD("sqlite.head-mark", marked.position <= floor.position || stored == marked.digest)) {
      continue;
    }
    const std::string stream = NameInCatalogue(catalogue, marked.stream);
    if (!GUARD("sqlite.lost-tail", directory.SizeOf(kLogName) <= 0)) {
      return absl::DataLossError(absl::StrFormat(
          "%s is damaged or belongs to another copy: stream %s lacks position %d, which was "
          "acknowledged. Restore a backup, or remove %s to accept the loss",
          directory.PathOf(kLogName), stream, Raw(marked.position), directory.PathOf(kMarkName)));
    }
    if (lost++ == 0) {
      RETURN_IF_ERROR(CheckPages(connection));
    }
    ReportHistoryChange(stream, marked, stored, {"file"});
  }
  return lost;
}

}  // namespace engine::sqlite::inline libhalo
