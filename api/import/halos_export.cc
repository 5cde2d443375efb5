#include "api/import/halos_export.h"

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/import/halos.h"
#include "api/import/halos_lines.h"
#include "engine/base/checksum.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"

namespace api::importing {
namespace {

namespace fs = std::filesystem;

// Each file has its number of lines and a checksum of them.
using FileSums = std::map<std::string, std::pair<std::uint64_t, std::uint64_t>>;

void AddToSums(FileSums& sums, const std::string& file, std::string_view line) {
  auto& [lines, checksum] = sums[file];
  ++lines;
  checksum = engine::Checksum64(std::to_string(checksum).append(line));
}

absl::Status SyncPath(const fs::path& path) {
  const engine::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return fsync(file.get()) == 0 ? absl::OkStatus()
                                : engine::DiskError("cannot write " + path.string());
}

// A Draft is the hidden folder inside the target, which may be a mount point.
class Draft {
 public:
  explicit Draft(fs::path target) : target_(std::move(target)) {}
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;
  ~Draft() {
    fs::remove_all(path(), error_);
    if (made_target_) {
      rmdir(target_.c_str());  // It stays if it has files.
    }
  }

  fs::path path() const { return target_ / ".exporting"; }

  absl::Status Create() {
    made_target_ = mkdir(target_.c_str(), 0700) == 0;
    for (const auto& entry : fs::directory_iterator(target_, error_)) {
      if (!GUARD("export.empty-directory",
                 entry.path() == path() || entry.path().filename() == "lost+found")) {
        return engine::TargetNotEmptyError(target_.string() + " has files");
      }
    }
    fs::remove_all(path(), error_);
    return mkdir(path().c_str(), 0700) == 0
               ? absl::OkStatus()
               : engine::DiskError("cannot create " + target_.string());
  }

  // The lines of one file come together.
  void Append(const std::string& name, std::string_view line) {
    if (name != open_name_) {
      Close().IgnoreError();  // The last call returns it.
      open_name_ = name;
      mkdir((path() / name).parent_path().c_str(), 0700);
      file_.open(path() / name, std::ios::app);
      chmod((path() / name).c_str(), 0600);
    }
    file_ << line << '\n';
  }

  // Returns the first failure of a write.
  absl::Status Close() {
    if (!open_name_.empty()) {
      file_.close();
      status_.Update(file_ ? SyncPath(path() / open_name_)
                           : engine::DiskError("cannot write " + open_name_));
      open_name_.clear();
    }
    return status_;
  }

  absl::Status MoveIntoPlace() {
    const std::vector<fs::path> entries(fs::directory_iterator(path(), error_), {});
    if (made_target_) {
      engine::LeaveToOwner(target_);
    }
    for (const fs::path& entry : entries) {
      const fs::path moved = target_ / entry.filename();
      RETURN_IF_ERROR(SyncPath(entry));
      // Once the new owner has the folder, it could be a link to another one.
      const std::vector<fs::path> files(fs::directory_iterator(entry, error_), {});
      if (rename(entry.c_str(), moved.c_str()) != 0) {
        return engine::DiskError("cannot move " + entry.string());
      }
      engine::LeaveToOwner(moved);
      for (const fs::path& file : files) {
        engine::LeaveToOwner(moved / file.filename());
      }
    }
    RETURN_IF_ERROR(SyncPath(target_));
    return SyncPath(target_ / "..");
  }

 private:
  const fs::path target_;
  bool made_target_ = false;
  std::string open_name_;
  std::ofstream file_;
  absl::Status status_;
  std::error_code error_;
};

// The files are right if an import of them would export the same files.
absl::Status VerifyHalosFiles(const std::string& dir, const FileSums& written) {
  ASSIGN_OR_RETURN(const Source copy, OpenHalosDirectory(dir, Covers::kAccept));
  FileSums again;
  RETURN_IF_ERROR(RenderHalosFiles(copy, std::bind_front(AddToSums, std::ref(again))).status());
  for (const auto& [file, sum] : written) {
    if (again[file] != sum) {
      return absl::DataLossError(file + " does not read back as it was written");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Report> ExportToHalos(const Source& store, const std::string& dir, bool is_dry_run) {
  Draft draft(dir);
  RETURN_IF_ERROR(draft.Create());
  FileSums written;
  ASSIGN_OR_RETURN(Report report,
                   RenderHalosFiles(store, [&](const std::string& file, std::string_view line) {
                     AddToSums(written, file, line);
                     draft.Append(file, line);
                   }));
  RETURN_IF_ERROR(draft.Close());
  RETURN_IF_ERROR(At("verify", VerifyHalosFiles(draft.path(), written)));
  std::map<std::string, std::uint64_t> counts;
  for (const auto& [file, sum] : written) {
    counts[file.substr(0, file.find('/'))] += sum.first;
  }
  report.copied.assign(counts.begin(), counts.end());
  RETURN_IF_ERROR(is_dry_run ? absl::OkStatus() : draft.MoveIntoPlace());
  return report;
}

}  // namespace api::importing
