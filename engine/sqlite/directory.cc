#include "engine/sqlite/directory.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <string_view>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/moved_mark.h"

namespace engine::sqlite::inline libhalo {

namespace {

constexpr mode_t kForeignModes = S_IRWXG | S_IRWXO;

// Makes `path` and what is missing above it; the entry of each is synced in its parent.
absl::Status MakeDirectories(const std::filesystem::path& path, Disk& disk) {
  struct stat info = {};
  if (stat(path.c_str(), &info) == 0) {
    return absl::OkStatus();
  }
  const std::filesystem::path parent = path.has_parent_path() ? path.parent_path() : ".";
  if (parent != path) {
    RETURN_IF_ERROR(MakeDirectories(parent, disk));
  }
  if (mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) {
    return DiskError(absl::StrFormat("making directory %s", path.string()));
  }
  LeaveToOwner(path);
  const Fd above(open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (above.get() < 0) {
    return DiskError(absl::StrFormat("opening directory %s", parent.string()));
  }
  if (disk.Sync(above.get()) != 0) {
    return SyncError(absl::StrFormat("syncing directory %s", parent.string()));
  }
  return absl::OkStatus();
}

absl::StatusOr<Fd> OpenDirectory(const std::string& path) {
  Fd fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.get() >= 0) {
    return fd;
  }
  const std::string what = absl::StrFormat("data directory %s", path);
  return errno == ENOENT ? absl::NotFoundError(what + ": there is none") : DiskError(what);
}

bool IsNetworkFileSystem(std::uint64_t type) {
  constexpr std::uint64_t kTypes[] = {
      0x6969,      // nfs
      0x517B,      // smb
      0xFF534D42,  // cifs
      0xFE534D42,  // smb2
      0x01021997,  // 9p
      0x00C36400,  // ceph
      0x5346414F,  // afs
      0x6B414653,  // kafs
      0x73757245,  // coda
      0x0BD00BD0,  // lustre
      0x47504653,  // gpfs
      0x7461636F,  // ocfs2
      0x01161970,  // gfs2
      0x19830326,  // BeeGFS
      0x786F4256,  // VirtualBox shared folder
      0xBACBACBC,  // VMware shared folder
  };
  return std::ranges::find(kTypes, type) != std::end(kTypes);
}

// This works by name, because closing a descriptor of the database would drop SQLite's locks.
absl::Status TightenMode(const std::string& path) {
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0 || (info.st_mode & kForeignModes) == 0) {
    return absl::OkStatus();
  }
  if (chmod(path.c_str(), info.st_mode & ~kForeignModes & 07777) == 0) {
    Log(Severity::kWarning, "took other users' access away", {{"path", path}});
  } else if (S_ISDIR(info.st_mode) && info.st_uid != geteuid()) {
    // Only its owner can change the mode of a mounted volume.
    Log(Severity::kWarning,
        "the data directory belongs to another user and stays open to others; its files are "
        "private",
        {{"path", path}, {"mode", absl::StrFormat("%04o", info.st_mode & 07777)}});
  } else {
    return absl::FailedPreconditionError(
        absl::StrFormat("%s can be reached by other users, and that could not be changed: %s", path,
                        std::strerror(errno)));
  }
  return absl::OkStatus();
}

bool IsStoreFile(const std::string& name) {
  return name.starts_with(kDatabaseName) || name.starts_with("journal-");
}

// Whether Halos' own server keeps data under this name.
bool IsHalosFile(const std::string& name) {
  constexpr std::string_view kNames[] = {"audit-forward",
                                         "audit.jsonl",
                                         "budgets.json",
                                         "controller-state.jsonl",
                                         "credential-revocations.jsonl",
                                         "devices.jsonl",
                                         "killswitch.jsonl",
                                         "reports.jsonl",
                                         "requests.jsonl",
                                         "rollouts",
                                         "scim.jsonl",
                                         "service-tokens.jsonl",
                                         "session-revocations.jsonl"};
  return std::ranges::find(kNames, name) != std::end(kNames) ||
         (name.starts_with("audit-0") && name.ends_with(".jsonl"));
}

// Halos' data directory would open as an empty store, with every kill switched off. A directory
// that also holds a journal has been served from before, so it only gets a warning.
absl::Status CheckLayout(int fd, const std::string& path) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(fd, path));
  const auto foreign = std::ranges::find_if(names, IsHalosFile);
  if (GUARD("file.foreign-layout", foreign == names.end())) {
    return absl::OkStatus();
  }
  const std::string message = absl::StrFormat(
      "data directory %s holds files of Halos' own server (%s), which this server does not read; "
      "convert them with `halo-server import --from-data-dir %s --data-dir NEW`",
      path, *foreign, path);
  if (std::ranges::none_of(names, IsStoreFile)) {
    return absl::FailedPreconditionError(message);
  }
  Log(Severity::kWarning, message, {});
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckFileSystem(const std::string& path, std::uint64_t type) {
  // FUSE serves local and remote filesystems alike, and the type does not tell which.
  constexpr std::uint64_t kFuse = 0x65735546;
  if (type == kFuse) {
    Log(Severity::kWarning,
        "the data directory is on a FUSE filesystem: acknowledged writes are safe only if it "
        "honours locks and syncs",
        {{"path", path}});
  }
  if (GUARD("file.local-disk", !IsNetworkFileSystem(type))) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "data directory %s is on a network filesystem (type %#x): its locks and syncs cannot be "
      "relied on",
      path, type));
}

absl::StatusOr<Directory> Directory::OpenForWriting(const std::string& path, Disk& disk) {
  if (path.empty()) {
    return absl::InvalidArgumentError("no data directory given");
  }
  std::filesystem::path normal = std::filesystem::path(path).lexically_normal();
  if (!normal.has_filename()) {
    normal = normal.parent_path();  // It ended in a slash.
  }
  RETURN_IF_ERROR(MakeDirectories(normal, disk));
  ASSIGN_OR_RETURN(Fd fd, OpenDirectory(path));
  Directory directory(path, disk, std::move(fd));
  RETURN_IF_ERROR(CheckFileSystem(path, disk.FileSystemType(directory.fd())));
  RETURN_IF_ERROR(CheckLayout(directory.fd(), path));
  RETURN_IF_ERROR(TightenMode(path));
  RETURN_IF_ERROR(directory.Lock());
  // A move may have ended just before the lock was free.
  RETURN_IF_ERROR(CheckNotMoved(path));
  for (const char* name : {kDatabaseName, kLogName, "halo.db-shm", kMarkName, kLockName}) {
    RETURN_IF_ERROR(directory.CheckRegular(name));
    RETURN_IF_ERROR(TightenMode(directory.PathOf(name)));
  }
  return directory;
}

absl::StatusOr<Directory> Directory::OpenForReading(const std::string& path) {
  ASSIGN_OR_RETURN(Fd fd, OpenDirectory(path));
  RETURN_IF_ERROR(CheckLayout(fd.get(), path));
  return Directory(path, SystemDisk(), std::move(fd));
}

absl::StatusOr<Directory> Directory::OpenStopped(const std::string& path) {
  ASSIGN_OR_RETURN(Directory directory, OpenForReading(path));
  directory.lock_ = Fd(openat(directory.fd(), kLockName, O_RDONLY | O_CLOEXEC));
  if (directory.lock_.get() >= 0 || errno != ENOENT) {
    RETURN_IF_ERROR(directory.LockStopped(LOCK_SH));
  }
  return directory;
}

absl::StatusOr<Directory> Directory::OpenForMoving(const std::string& path) {
  ASSIGN_OR_RETURN(Directory directory, OpenForReading(path));
  if (!directory.IsWritable()) {
    return OpenStopped(path);
  }
  directory.lock_ =
      Fd(openat(directory.fd(), kLockName, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  RETURN_IF_ERROR(directory.LockStopped(LOCK_EX));
  LeaveToOwner(directory.PathOf(kLockName));
  return directory;
}

absl::Status Directory::LockStopped(int operation) {
  if (lock_.get() < 0) {
    return DiskError("opening " + PathOf(kLockName));
  }
  if (!GUARD("import.stopped", flock(lock_.get(), operation | LOCK_NB) == 0)) {
    return absl::FailedPreconditionError("data directory " + path_ +
                                         " is in use by another process: stop its server first");
  }
  return absl::OkStatus();
}

absl::Status Directory::Lock() {
  lock_ = Fd(openat(fd(), kLockName, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (lock_.get() < 0) {
    return DiskError(absl::StrFormat("opening %s/%s", path_, kLockName));
  }
  LeaveToOwner(PathOf(kLockName));
  const bool locked = flock(lock_.get(), LOCK_EX | LOCK_NB) == 0;
  if (!locked && errno != EWOULDBLOCK) {
    return DiskError(absl::StrFormat("locking %s/%s", path_, kLockName));
  }
  if (!GUARD("file.one-process", locked)) {
    return absl::FailedPreconditionError(
        absl::StrFormat("data directory %s is in use by another process", path_));
  }
  return absl::OkStatus();
}

absl::Status Directory::CheckRegular(const std::string& name) const {
  struct stat info = {};
  if (fstatat(fd(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0 || S_ISREG(info.st_mode)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      PathOf(name) + (S_ISLNK(info.st_mode) ? " is a symbolic link" : " is not a regular file"));
}

std::int64_t Directory::SizeOf(const std::string& name) const {
  struct stat info = {};
  return fstatat(fd(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 ? info.st_size : -1;
}

bool Directory::IsWritable() const {
  return eaccess(path_.c_str(), W_OK) == 0;
}

absl::StatusOr<std::string> Directory::ReadFile(const std::string& name) const {
  constexpr std::int64_t kMaxBytes = std::int64_t{2} << 30;
  RETURN_IF_ERROR(CheckRegular(name));
  const Fd file(openat(fd(), name.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) {
    return errno == ENOENT ? absl::DataLossError(PathOf(name) + " is missing")
                           : DiskError("opening " + PathOf(name));
  }
  ASSIGN_OR_RETURN(const std::uint64_t size, FileSize(file.get()));
  if (size > kMaxBytes) {
    return absl::DataLossError(PathOf(name) + " is larger than its format allows");
  }
  std::string bytes(size, '\0');
  ASSIGN_OR_RETURN(const std::size_t got, ReadAt(file.get(), bytes.data(), bytes.size(), 0));
  bytes.resize(got);
  return bytes;
}

absl::StatusOr<Fd> Directory::Create(const std::string& name) const {
  if (Has(name)) {
    disk_->Remove(fd(), name);
  }
  Fd file(disk_->Create(fd(), name));
  if (file.get() < 0) {
    return DiskError("creating " + PathOf(name));
  }
  // SQLite gives the log and its index to the owner of the database.
  LeaveToOwner(PathOf(name));
  return file;
}

absl::Status Directory::Rename(const std::string& from, const std::string& to) const {
  if (disk_->Rename(fd(), from, to) != 0) {
    return DiskError(absl::StrFormat("renaming %s to %s", PathOf(from), to));
  }
  return disk_->Sync(fd()) == 0 ? absl::OkStatus() : SyncError("syncing directory " + path_);
}

}  // namespace engine::sqlite::inline libhalo
