#include "api/policy/file_events.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <sys/inotify.h>
#include <unistd.h>

#include "engine/base/logging.h"

namespace api::policy {
namespace {

constexpr unsigned kEntryEvents = IN_CREATE | IN_DELETE | IN_MOVE | IN_ATTRIB;
constexpr unsigned kContentEvents = IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB;

}  // namespace

FileEvents::FileEvents() : inotify_(inotify_init1(IN_NONBLOCK | IN_CLOEXEC)) {}

void FileEvents::Add(const std::filesystem::path& path, unsigned mask, const std::string& name) {
  const int watch = inotify_add_watch(inotify_.get(), path.c_str(), mask | IN_MASK_ADD);
  if (watch >= 0) {
    const engine::MutexLock lock(mutex_);
    watches_[watch].names.insert(name);
  } else if ((errno == ENOSPC || errno == EBADF) && !std::exchange(has_warned_, true)) {
    engine::Log(engine::Severity::kWarning,
                "the fs.inotify limits are reached, so policy changes are seen a few seconds late");
  }
}

std::filesystem::path FileEvents::Follow(const std::filesystem::path& path, int& links_left) {
  std::filesystem::path resolved = "/";
  for (const std::filesystem::path& name : path.relative_path()) {
    if (name.empty()) {
      continue;
    }
    Add(resolved, kEntryEvents, name);
    std::error_code error;
    const std::filesystem::path target = std::filesystem::read_symlink(resolved / name, error);
    if (error && error != std::errc::invalid_argument) {
      return resolved / name;
    }
    resolved = error || --links_left < 0 ? resolved / name : Follow(resolved / target, links_left);
  }
  return resolved;
}

void FileEvents::Watch(const std::string& path) {
  std::error_code error;
  int links_left = 40;  // The kernel gives up after as many.
  Follow(std::filesystem::absolute(path, error), links_left);
  Add(path, std::filesystem::is_directory(path, error) ? kEntryEvents : kContentEvents, "");
}

void FileEvents::DropUnused() {
  std::vector<int> unused;
  {
    const engine::MutexLock lock(mutex_);
    for (auto& [watch, interest] : watches_) {
      interest.is_being_written = false;
      if (interest.names.empty()) {
        unused.push_back(watch);
      }
      // Names of old revisions would pile up beside a link that is swapped again and again.
      interest.old_names = std::exchange(interest.names, {});
    }
    for (const int watch : unused) {
      watches_.erase(watch);
    }
  }
  for (const int watch : unused) {
    inotify_rm_watch(inotify_.get(), watch);
  }
}

bool FileEvents::TakeChanges() {
  bool has_changed = false;
  alignas(inotify_event) char buffer[4096];
  const engine::MutexLock lock(mutex_);
  for (ssize_t size = 0; (size = read(inotify_.get(), buffer, sizeof(buffer))) > 0;) {
    for (const char* next = buffer; next < buffer + size;) {
      const auto& event = *reinterpret_cast<const inotify_event*>(next);
      const std::string_view name = event.len > 0 ? next + sizeof(event) : "";
      next += sizeof(event) + event.len;
      if ((event.mask & IN_Q_OVERFLOW) != 0) {
        has_changed = true;
      } else if (const auto found = watches_.find(event.wd); found != watches_.end()) {
        Interest& interest = found->second;
        has_changed = has_changed || interest.Covers("") || interest.Covers(name);
        if ((event.mask & IN_ATTRIB) == 0) {
          interest.is_being_written = (event.mask & IN_MODIFY) != 0;
        }
      }
    }
  }
  return has_changed;
}

bool FileEvents::HasOpenWriter() const {
  const engine::MutexLock lock(mutex_);
  return std::ranges::any_of(watches_,
                             [](const auto& watch) { return watch.second.is_being_written; });
}

}  // namespace api::policy
