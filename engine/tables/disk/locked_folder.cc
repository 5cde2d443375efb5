#include "engine/tables/disk/locked_folder.h"

#include <cerrno>
#include <filesystem>
#include <vector>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "engine/base/bytes.h"
#include "engine/base/logging.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {
namespace {

constexpr std::string_view kFolderPrefix = "halo-table-";

absl::Status FolderError(const std::string& what) {
  return DiskFaultError(DiskFault::kOutage, MessageOf(DiskError(what)));
}

absl::StatusOr<std::vector<std::filesystem::path>> EntriesOfFolder(const std::string& path) {
  std::vector<std::filesystem::path> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; at != end; at.increment(error)) {
    entries.push_back(at->path());
  }
  if (error) {
    return DiskFaultError(DiskFault::kOutage, "listing " + path + ": " + error.message());
  }
  return entries;
}

absl::Status RemoveWhole(const std::filesystem::path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? DiskFaultError(DiskFault::kOutage,
                                "removing " + path.string() + ": " + error.message())
               : absl::OkStatus();
}

}  // namespace

std::uint64_t FreeBytesAt(const std::string& path) {
  std::error_code error;
  return std::filesystem::space(path, error).available;
}

std::string LockedFolder::NameOf(StreamId stream, std::optional<std::uint64_t> functions) {
  return std::string(kFolderPrefix) + std::to_string(Raw(stream)) +
         (functions ? "-" + ToHex(*functions) : "");
}

LockedFolder LockedFolder::Of(const std::string& directory, StreamId stream,
                              std::uint64_t functions) {
  return {directory + "/" + NameOf(stream, functions), false};
}

LockedFolder LockedFolder::Temporary(const std::string& directory) {
  return {directory + "/" + std::string(kFolderPrefix) + "past-" + ToHex(SystemRandom().NextU64()),
          true};
}

void LockedFolder::RemoveUnlocked(const std::string& directory, const std::set<std::string>& kept) {
  for (const auto& path :
       EntriesOfFolder(directory).value_or(std::vector<std::filesystem::path>())) {
    LockedFolder folder(path, false);
    const std::string name = path.filename();
    if (name.starts_with(kFolderPrefix) && !kept.contains(name) && folder.Lock().ok()) {
      folder.RemoveAndLog("neither this build nor the previous one uses it");
    }
  }
}

std::vector<LockedFolder> LockedFolder::LockOthers() const {
  const std::filesystem::path own = path_;
  const std::string name = own.filename();
  const std::string of_stream = name.substr(0, name.rfind('-') + 1);
  std::vector<LockedFolder> others;
  for (const auto& path :
       EntriesOfFolder(own.parent_path()).value_or(std::vector<std::filesystem::path>())) {
    LockedFolder other(path, false);
    if (!is_temporary_ && path.filename() != name &&
        (path.filename().string() + "-").starts_with(of_stream) && other.Lock().ok()) {
      others.push_back(std::move(other));
    }
  }
  return others;
}

void LockedFolder::MakeRoom(std::uint64_t bytes) const {
  if (FreeBytesAt(std::filesystem::path(path_).parent_path()) < bytes) {
    for (const LockedFolder& other : LockOthers()) {
      other.RemoveAndLog("the disk is full");
    }
  }
}

void LockedFolder::RemoveAndLog(std::string_view why) const {
  const absl::Status removed = RemoveWhole(path_);
  Log(removed.ok() ? Severity::kInfo : Severity::kWarning, "removing the folder of a table",
      {{"folder", path_}, {"why", why}, {"result", removed.ToString()}});
}

LockedFolder::~LockedFolder() {
  if (is_temporary_ && lock_.get() >= 0) {
    RemoveWhole(path_).IgnoreError();  // The next start removes what is left.
  }
}

absl::Status LockedFolder::Lock() {
  for (const std::string& path : {path_.substr(0, path_.rfind('/')), path_}) {
    if (mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
      return FolderError("making " + path);
    }
  }
  lock_ = Fd();
  Fd folder(open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) {
    return FolderError("opening " + path_);
  }
  if (flock(folder.get(), LOCK_EX | LOCK_NB) != 0) {
    return errno == EWOULDBLOCK
               ? DiskFaultError(DiskFault::kOutage,
                                "another store is using " + path_ +
                                    "; give each process a snapshot_dir of its own")
               : FolderError("locking " + path_);
  }
  lock_ = std::move(folder);
  return absl::OkStatus();
}

absl::Status LockedFolder::RemoveFiles() const {
  ASSIGN_OR_RETURN(const auto files, EntriesOfFolder(path_));
  for (const std::filesystem::path& file : files) {
    RETURN_IF_ERROR(RemoveWhole(file));
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
