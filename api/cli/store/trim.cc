// `halo journal export` and `trim`.

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <unistd.h>

#include "api/cli/core/progress.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/print.h"
#include "api/cli/store/program_records.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/stream_place.h"
#include "api/common/durable_file.h"
#include "engine/base/bytes.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/compactor.h"

namespace api::cli {
namespace {

using engine::Deadline;
using engine::Position;
using engine::Record;

constexpr engine::Duration kPatience = std::chrono::seconds(60);

// A row with all that its checksum is taken over, so that what was exported can be verified, and
// read back, without the store.
std::string ExportLine(const Record& row, const std::string& stream, bool is_of_person_keys) {
  const std::string payload = is_of_person_keys && (row.flags & engine::kTombstone) == 0
                                  ? kWithheldMember
                                  : R"("payload":")" + engine::ToHex(row.payload.view()) + '"';
  return absl::StrFormat(
      "{\"stream\":\"%s\",\"position\":%d,\"tx\":%d,\"at\":\"%s\",\"key\":\"%s\",\"previous\":%d,"
      "\"flags\":%d,\"checksum\":\"%s\",\"digest\":\"%s\",%s}\n",
      stream, Raw(row.position), Raw(row.tx), engine::FormatTimestamp(row.at),
      engine::ToHex(row.key), Raw(row.previous), row.flags, engine::ToHex(row.checksum),
      engine::ToHex(Raw(row.digest)), payload);
}

// A file that is there whole and durable after Finish, and not at all before.
class ExportFile {
 public:
  explicit ExportFile(const std::string& path) : path_(path), aside_(path + ".tmp") {}
  ~ExportFile() {
    if (file_.get() >= 0) {
      unlink(aside_.c_str());
    }
  }

  absl::Status Open() {
    std::error_code error;
    if (std::filesystem::exists(path_, error)) {
      return absl::FailedPreconditionError(path_.string() + " already exists");
    }
    file_ = engine::Fd(
        open(aside_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
    return file_.get() < 0 ? engine::DiskError("making " + aside_.string()) : absl::OkStatus();
  }

  absl::Status Append(std::string_view bytes) {
    RETURN_IF_ERROR(engine::WriteAll(engine::SystemDisk(), file_.get(), bytes, size_));
    size_ += bytes.size();
    return absl::OkStatus();
  }

  absl::Status Finish() {
    if (fsync(file_.get()) != 0) {
      return engine::SyncError("syncing " + aside_.string());
    }
    if (rename(aside_.c_str(), path_.c_str()) != 0) {
      return engine::DiskError("renaming " + aside_.string());
    }
    file_ = engine::Fd();
    const std::string above = path_.has_parent_path() ? path_.parent_path().string() : ".";
    return SyncFolder(above) ? absl::OkStatus() : engine::SyncError("syncing " + above);
  }

 private:
  const std::filesystem::path path_;
  const std::filesystem::path aside_;
  engine::Fd file_;
  std::uint64_t size_ = 0;
};

// Writes the rows of the range that the stream has, and returns their number.
absl::StatusOr<std::uint64_t> Export(engine::Engine& store, const engine::StreamSpec& spec,
                                     const RecordRange& range, const std::string& path) {
  engine::Journal& journal = store.journal();
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(Deadline::Infinite()));
  const engine::Checkpoint end = EndOfStream(tails, spec.id);
  RETURN_IF_ERROR(range.CheckBeginsBy(end.position()));
  StreamPlace place(spec.name, range);
  RETURN_IF_ERROR(place.TakeEnd(end));
  ASSIGN_OR_RETURN(const std::string target, ResolveLinks(path));
  ExportFile file(target);
  RETURN_IF_ERROR(file.Open());
  std::uint64_t count = 0;
  Progress progress("exporting records:", 0);
  while (place.has_more()) {
    ASSIGN_OR_RETURN(const std::vector<Record> rows, place.ReadPage(journal));
    ASSIGN_OR_RETURN(const bool are_keys, ArePersonKeys(store, rows));
    std::string lines;
    for (const Record& row : rows) {
      lines += ExportLine(row, spec.name, are_keys);
    }
    count += rows.size();
    RETURN_IF_ERROR(file.Append(lines));
    progress.Show(count);
  }
  RETURN_IF_ERROR(file.Finish());
  return count;
}

// The last position whose row is not younger than `age`, and not the stream's last one.
absl::StatusOr<Position> LastOlderThan(engine::Journal& journal, const engine::StreamSpec& spec,
                                       engine::Duration age) {
  engine::LockedState state;
  {
    ASSIGN_OR_RETURN(const auto transaction, journal.Begin(Deadline::After(kPatience)));
    ASSIGN_OR_RETURN(state, transaction->Read({}));
  }
  const engine::StreamTail tail = TailOf(state.tails, spec.id);
  const engine::Timestamp before{
      state.clock.value_or(state.now).micros -
      std::chrono::duration_cast<std::chrono::microseconds>(age).count()};
  const auto is_old = [&](const Record& row) {
    return row.at <= before && row.position < tail.position;
  };
  ASSIGN_OR_RETURN(
      const std::optional<Record> last,
      Explained(spec, FindLastRow(journal, spec.id, {Next(tail.floor.position), tail.position},
                                  Deadline::Infinite(), is_old)));
  return last ? last->position : tail.floor.position;
}

}  // namespace

absl::Status JournalExport(const ExportFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const RecordRange range, RecordRange::Parse(flags.from, flags.to));
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAny));
  ASSIGN_OR_RETURN(const engine::StreamSpec spec,
                   FindStream(store->journal().catalogue(), flags.stream));
  ASSIGN_OR_RETURN(const std::uint64_t rows, Export(*store, spec, range, flags.file));
  if (format == Format::kJson) {
    out << absl::StrFormat("{\"stream\":\"%s\",\"exported\":%d}\n", spec.name, rows);
  } else {
    out << absl::StrFormat("%s: exported %d records\n", spec.name, rows);
  }
  return absl::OkStatus();
}

absl::Status JournalTrim(const TrimFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenStoreForWriting(flags.store));
  engine::Journal& journal = store->journal();
  ASSIGN_OR_RETURN(const engine::StreamSpec spec, FindStream(journal.catalogue(), flags.stream));
  // Also says why a stream is never trimmed.
  const auto retentions = engine::ParseRetentions(
      journal.catalogue(), absl::StrFormat("%s=%s", spec.name, flags.older_than));
  RETURN_IF_ERROR(retentions.status());
  const engine::Duration age = retentions->at(spec.id);
  if (age == engine::Duration::zero()) {
    return absl::InvalidArgumentError("--older-than must be an age like 30d");
  }
  ASSIGN_OR_RETURN(const Position to, LastOlderThan(journal, spec, age));
  // First what will be gone is somewhere else, whole and durable.
  ASSIGN_OR_RETURN(const std::uint64_t exported,
                   Export(*store, spec, {.last = Raw(to)}, flags.file));
  engine::Compactor compactor(journal, {.retentions = {}});
  engine::CompactionReport report;
  if (exported > 0) {
    ASSIGN_OR_RETURN(report, compactor.RaiseTo(spec.id, to, kPatience));
  }
  if (format == Format::kJson) {
    out << absl::StrFormat("{\"stream\":\"%s\",\"exported\":%d,\"removed\":%d,\"floor\":%d}\n",
                           spec.name, exported, report.removed, Raw(to));
  } else {
    out << absl::StrFormat("%s: exported %d records, removed %d, floor %d\n", spec.name, exported,
                           report.removed, Raw(to));
  }
  return absl::OkStatus();
}

}  // namespace api::cli
