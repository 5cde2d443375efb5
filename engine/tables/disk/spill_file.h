// A SpillFile holds bytes that a replay has no memory for. It has no name, so nothing is left of it
// when it is closed or its process dies. Each block has a checksum.

#pragma once

#include <string>
#include <string_view>

#include "engine/base/disk.h"

namespace engine::inline libhalo {

// One thread. Its calls block, and fail with a DiskFaultError. After an error, destroy it.
class SpillFile {
 public:
  // The blocks from `begin` to `end` in the file. They were written one after another.
  struct Run {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  // Reads one run, with one block in memory. The file must outlive it.
  class Reader {
   public:
    Reader(const SpillFile& file, Run run) : file_(&file), unread_(run) {}

    bool has_ended() const { return used_ == block_.size() && unread_.begin == unread_.end; }
    // Replaces `bytes` by the next `size` bytes.
    absl::Status Read(std::size_t size, std::string& bytes);

   private:
    absl::Status ReadBlock();

    const SpillFile* file_;
    Run unread_;
    std::string block_;
    std::size_t used_ = 0;
  };

  // `disk` must outlive the file.
  static absl::StatusOr<SpillFile> Create(Disk& disk, const std::string& folder,
                                          std::size_t block_bytes);

  absl::Status Append(std::string_view bytes);
  // Returns the run of all that was appended since the last call.
  absl::StatusOr<Run> EndRun();

  std::uint64_t size() const { return run_.end; }

 private:
  SpillFile(Disk& disk, Fd file, std::size_t block_bytes)
      : disk_(&disk), file_(std::move(file)), block_bytes_(block_bytes) {}

  absl::Status WriteBlock();

  Disk* disk_;
  Fd file_;
  std::size_t block_bytes_;  // This leaves out the checksum. Only a run's last block has fewer.
  std::string block_;
  Run run_;
};

}  // namespace engine::inline libhalo
