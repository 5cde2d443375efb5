#include "engine/sqlite/backend.h"

#include <algorithm>
#include <cstdlib>

#include <sys/statvfs.h>

#include "engine/backend/activity.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/memory/key_value.h"
#include "engine/sqlite/budgets.h"
#include "engine/sqlite/catalogue.h"
#include "engine/sqlite/create.h"
#include "engine/sqlite/disk_vfs.h"
#include "engine/sqlite/head_mark.h"
#include "engine/sqlite/journal.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/open.h"
#include "engine/sqlite/presence.h"
#include "engine/sqlite/schema.h"
#include "engine/sqlite/state_rows.h"
#include "engine/sqlite/wal_reset.h"

namespace engine::file::inline libhalo {
namespace {

// A read-only engine has neither `vfs` nor `mark`.
struct OpenFiles {
  sqlite::Directory directory;
  std::unique_ptr<sqlite::DiskVfs> vfs = {};
  Fd mark = {};
  std::uint64_t lost_streams = 0;
};

class FileEngine final : public Engine, public ActivityReader {
 public:
  FileEngine(OpenFiles files, std::unique_ptr<sqlite::Connection> connection, Catalogue catalogue,
             const Options& options)
      : files_(std::move(files)),
        database_(std::move(connection), options.on_fatal),
        rows_(database_, *options.clock),
        presence_(database_, *options.clock, {"file"}),
        budgets_(sqlite::MakeBudgets(database_, *options.clock)),
        journal_(database_, std::move(catalogue), *options.clock, leases_,
                 [this](std::span<const StreamTail> tails) { Mark(tails); }) {}

  sqlite::SqliteJournal& journal() override { return journal_; }
  KeyValue& key_value() override { return key_value_; }
  Leases& leases() override { return leases_; }
  Presence& presence() override { return presence_; }
  Budgets* budgets() override { return budgets_.get(); }
  std::uint64_t history_changes_at_open() const override { return files_.lost_streams; }
  std::string backend() const override { return "file"; }

  // This process has the directory's lock, so no older release is running on it.
  absl::StatusOr<bool> RaiseBarrier(Deadline deadline) override {
    return RaiseFormatTo(sqlite::kBarrierFormat, deadline);
  }
  absl::Status RaiseRetirementBarrier(Deadline deadline) override {
    return RaiseFormatTo(sqlite::kRetirementFormat, deadline).status();
  }

  absl::StatusOr<std::uint64_t> ClearFreeSpace(std::uint64_t done, Deadline deadline) override {
    return database_.ClearFreeSpace(done, deadline);
  }

  absl::StatusOr<Activity> ReadActivity(Deadline /*deadline*/) override {
    Activity activity;
    activity.pulse.now = rows_.Now();
    const auto add = [&activity](sqlite::ResultRow& row) {
      activity.leases.push_back(
          {std::string(row.Bytes(0)), std::string(row.Bytes(1)), Timestamp{row.Number(2)}});
    };
    RETURN_IF_ERROR(database_.Read([&add](sqlite::Connection& reader) {
      return reader.Run("select name, holder, expires_at from halo_leases", {}, add);
    }));
    return activity;
  }

  absl::Status CheckReady(Deadline /*deadline*/) override {
    RETURN_IF_ERROR(database_.CheckWritable());
    const std::string& path = files_.directory.path();
    struct statvfs info = {};
    if (fstatvfs(files_.directory.fd(), &info) != 0) {
      return DiskError("asking for space in " + path);
    }
    if ((info.f_flag & ST_RDONLY) != 0) {
      return absl::UnavailableError(path + " is mounted for reading only");
    }
    if (info.f_bavail * info.f_frsize < kMaxTransactionBytes) {
      return WithReason(Reason::kDiskFull,
                        absl::UnavailableError("the disk of " + path + " is full"));
    }
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<bool> RaiseFormatTo(int format, Deadline deadline) {
    bool is_new = false;
    const auto raise = [&](sqlite::Connection& writer) -> absl::Status {
      ASSIGN_OR_RETURN(is_new, sqlite::RaiseFormat(writer, format));
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(database_.Write(raise, deadline));
    return is_new;
  }

  // A mark that lags detects less and loses nothing.
  void Mark(std::span<const StreamTail> tails) const {
    if (files_.mark.get() >= 0) {
      WriteAll(files_.directory.disk(), files_.mark.get(), sqlite::EncodeMark(tails), 0)
          .IgnoreError();
    }
  }

  const OpenFiles files_;
  sqlite::Database database_;
  sqlite::StateRows rows_;
  memory::RowKeyValue key_value_{rows_};
  memory::RowLeases leases_{rows_};
  sqlite::StoredPresence presence_;
  const std::unique_ptr<Budgets> budgets_;
  sqlite::SqliteJournal journal_;
};

absl::StatusOr<std::unique_ptr<Engine>> OpenForWriting(const Catalogue& catalogue, Options options,
                                                       bool renames) {
  if (!options.on_fatal) {
    options.on_fatal = [](const absl::Status&) { std::_Exit(EXIT_FAILURE); };
  }
  Disk& disk = options.disk != nullptr ? *options.disk : SystemDisk();
  ASSIGN_OR_RETURN(auto directory, sqlite::Directory::OpenForWriting(options.dir, disk));
  OpenFiles files{std::move(directory)};
  std::string parameters = "mode=rw";
  if (&disk != &SystemDisk()) {
    files.vfs = std::make_unique<sqlite::DiskVfs>(disk);
    parameters += "&vfs=" + files.vfs->name();
  }
  RETURN_IF_ERROR(sqlite::CreateIfMissing(files.directory, catalogue, parameters));
  ASSIGN_OR_RETURN(auto writer,
                   sqlite::OpenWriter(files.directory, parameters, &files.lost_streams));
  ASSIGN_OR_RETURN(const std::string warning, sqlite::WalResetWarning(*writer));
  if (!warning.empty()) {
    Log(Severity::kWarning, warning, {{"advice", sqlite::kWalResetAdvice}});
  }
  RETURN_IF_ERROR(writer->Run("begin immediate"));
  ASSIGN_OR_RETURN(const std::vector<StreamRenaming> renamings,
                   sqlite::RenameEmptyStreams(*writer, renames ? catalogue : Catalogue()));
  ASSIGN_OR_RETURN(Catalogue merged, sqlite::MergeCatalogue(*writer, catalogue));
  RETURN_IF_ERROR(sqlite::RaiseFormat(*writer, sqlite::kCurrentFormat).status());
  // The head mark reports a loss only once.
  RETURN_IF_ERROR(files.lost_streams > 0 ? sqlite::MarkAsBackup(*writer) : absl::OkStatus());
  RETURN_IF_ERROR(writer->Run("commit"));
  LogRenamings(renamings);
  ASSIGN_OR_RETURN(files.mark, sqlite::OpenMark(files.directory, merged.size()));
  auto engine =
      std::make_unique<FileEngine>(std::move(files), std::move(writer), std::move(merged), options);
  RETURN_IF_ERROR(engine->journal().Refresh(Deadline::Infinite()));
  return engine;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Engine>> Open(const Catalogue& catalogue, Options options) {
  return OpenForWriting(catalogue, std::move(options), /*renames=*/false);
}

absl::StatusOr<std::unique_ptr<Engine>> OpenAndRename(const Catalogue& catalogue, Options options) {
  return OpenForWriting(catalogue, std::move(options), /*renames=*/true);
}

absl::StatusOr<std::unique_ptr<Engine>> OpenReadOnly(const std::string& dir) {
  return OpenReadOnlyWith({}, dir);
}

absl::StatusOr<std::unique_ptr<Engine>> OpenReadOnlyWith(const Catalogue& streams,
                                                         const std::string& dir) {
  ASSIGN_OR_RETURN(auto directory, sqlite::Directory::OpenForReading(dir));
  ASSIGN_OR_RETURN(auto snapshot, sqlite::OpenSnapshot(directory));
  ASSIGN_OR_RETURN(Catalogue catalogue, sqlite::ReadCatalogue(*snapshot));
  for (const StreamSpec& spec : streams) {
    const auto place = std::ranges::lower_bound(catalogue, spec.id, {}, &StreamSpec::id);
    if (place == catalogue.end() || place->id != spec.id) {
      catalogue.insert(place, spec);
    }
  }
  auto engine = std::make_unique<FileEngine>(OpenFiles{std::move(directory)}, std::move(snapshot),
                                             std::move(catalogue), Options());
  RETURN_IF_ERROR(engine->journal().Refresh(Deadline::Infinite()));
  return engine;
}

absl::StatusOr<Catalogue> ReadCatalogue(const std::string& dir) {
  ASSIGN_OR_RETURN(const auto directory, sqlite::Directory::OpenForReading(dir));
  ASSIGN_OR_RETURN(const auto snapshot, sqlite::OpenSnapshot(directory, /*mark=*/{}));
  return sqlite::ReadCatalogue(*snapshot);
}

}  // namespace engine::file::inline libhalo
