#include "api/shadow/pair_file.h"

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <unistd.h>

#include "api/common/durable_file.h"
#include "api/shadow/sealing.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"

namespace api::shadow {
namespace {

absl::Status SyncFolderOf(const std::string& path) {
  const std::string name = std::filesystem::path(path).parent_path();
  return SyncFolder(name) ? absl::OkStatus() : engine::DiskError("cannot sync " + name);
}

std::string TextInRow(const std::string& row, std::string_view name) {
  return CheckJson(row, kMaxRowDepth).ok() ? RawObject(row).Text(name) : "";
}

}  // namespace

absl::Status AppendLines(const std::string& path, std::string_view text) {
  const engine::Fd file(open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (file.get() < 0) {
    return engine::DiskError("cannot open " + path);
  }
  ASSIGN_OR_RETURN(const std::uint64_t size, engine::FileSize(file.get()));
  char last = '\n';
  if (size == 0) {
    RETURN_IF_ERROR(SyncFolderOf(path));
  } else if (!text.empty()) {
    RETURN_IF_ERROR(engine::ReadAt(file.get(), &last, 1, size - 1).status());
  }
  engine::Disk& disk = engine::SystemDisk();
  absl::Status status =
      engine::WriteAll(disk, file.get(), std::string(last == '\n' ? "" : "\n").append(text), size);
  if (status.ok() && disk.SyncData(file.get()) != 0) {
    status = engine::DiskError("cannot sync " + path);
  }
  if (!status.ok()) {
    disk.Truncate(file.get(), size);
  }
  return status;
}

absl::Status RenameDurably(const std::string& from, const std::string& to) {
  return rename(from.c_str(), to.c_str()) == 0 ? SyncFolderOf(to)
                                               : engine::DiskError("cannot write " + to);
}

absl::StatusOr<std::set<std::string>> RecoverPairs(const std::string& path,
                                                   const std::set<std::string>& ids) {
  std::set<std::string> stored;
  std::ifstream file(path);
  std::string row;
  for (off_t start = 0; std::getline(file, row); start += std::ssize(row) + 1) {
    const std::string id = TextInRow(row, "id");
    if (ids.contains(id)) {
      stored.insert(id);
    } else if (id.empty() && file.eof() && truncate(path.c_str(), start) != 0) {
      return engine::DiskError("cannot repair " + path);
    }
  }
  if (!file.eof()) {
    return engine::DiskError("cannot read " + path);
  }
  return stored;
}

bool IsRowOlder(const std::string& row, engine::Timestamp time) {
  return engine::ParseTimestamp(TextInRow(row, "time")).value_or(time) < time;
}

absl::StatusOr<std::int64_t> PrunePairs(const std::string& path, const std::string& scratch,
                                        engine::Timestamp before) {
  std::ifstream file(path);
  std::string row;
  bool has_old_row = false;
  while (!has_old_row && std::getline(file, row)) {
    has_old_row = IsRowOlder(row, before);
  }
  if (!has_old_row) {
    return 0;
  }
  file.seekg(0);
  ASSIGN_OR_RETURN(const std::string target, ResolveLinks(path));
  // The target of a link may be on another file system.
  const std::string draft = target == path ? scratch : target + ".halo-tmp";
  RETURN_IF_ERROR(AppendLines(draft, ""));
  std::ofstream kept(draft);
  std::int64_t removed = 0;
  while (kept && std::getline(file, row)) {
    if (IsRowOlder(row, before)) {
      ++removed;
    } else {
      kept << row << '\n';
    }
  }
  kept.close();
  absl::Status status =
      kept && file.eof() ? AppendLines(draft, "") : engine::DiskError("cannot rewrite " + path);
  if (status.ok()) {
    status = RenameDurably(draft, target);
  }
  unlink(draft.c_str());
  RETURN_IF_ERROR(status);
  return removed;
}

}  // namespace api::shadow
