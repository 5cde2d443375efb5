#include "engine/base/owner.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"

namespace engine::inline libhalo {

void LeaveToOwner(const std::string& path) {
  if (GUARD("owner.leave", geteuid() != 0)) {
    return;
  }
  const std::filesystem::path whole = (std::filesystem::path(path) / "").parent_path();
  // Closing a descriptor of O_PATH keeps SQLite's locks on the file.
  const Fd folder(open((whole.parent_path() / ".").c_str(), O_PATH | O_CLOEXEC));
  const Fd entry(openat(folder.get(), whole.filename().c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat above = {};
  struct stat own = {};
  if (fstat(folder.get(), &above) != 0 || fstat(entry.get(), &own) != 0 || above.st_uid == 0 ||
      own.st_uid != 0) {
    return;
  }
  const bool has_one_name = S_ISDIR(own.st_mode) || (S_ISREG(own.st_mode) && own.st_nlink == 1);
  if (GUARD("owner.no-links", has_one_name) &&
      fchownat(entry.get(), "", above.st_uid, above.st_gid, AT_EMPTY_PATH) != 0) {
    Log(Severity::kWarning, "root could not give a file to the owner of its directory",
        {{"path", path}, {"why", std::strerror(errno)}});
  }
}

}  // namespace engine::inline libhalo
