// FileEvents tells through inotify whether files and directories may have changed.

#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "api/policy/document.h"
#include "engine/base/disk.h"
#include "engine/base/mutex.h"

namespace api::policy {

class FileEvents {
 public:
  FileEvents();

  // One thread calls these two, and they block on the disk. Watch follows a file's content or a
  // directory's entries, and every name and link that leads there. `path` need not exist.
  void Watch(const std::string& path);
  // Ends the watches that were not renewed since the last call, and forgets open writers.
  void DropUnused();

  // These are thread-safe and never block. TakeChanges consumes the events since its last call.
  bool TakeChanges();
  // Whether a file was modified and not yet closed, as of the last TakeChanges.
  bool HasOpenWriter() const;

 private:
  struct Interest {
    NameSet names;      // The entries that matter. The empty name stands for all of them.
    NameSet old_names;  // Those from before the last DropUnused.
    bool is_being_written = false;

    bool Covers(std::string_view name) const {
      return names.contains(name) || old_names.contains(name);
    }
  };

  // Returns `path` with links resolved, and watches each step on the way.
  std::filesystem::path Follow(const std::filesystem::path& path, int& links_left);
  void Add(const std::filesystem::path& path, unsigned mask, const std::string& name);

  const engine::Fd inotify_;
  bool has_warned_ = false;
  mutable engine::Mutex mutex_;
  std::map<int, Interest> watches_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api::policy
