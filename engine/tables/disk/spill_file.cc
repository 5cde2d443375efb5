#include "engine/tables/disk/spill_file.h"

#include <algorithm>

#include <fcntl.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_store.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kSpillChecksumBytes = sizeof(std::uint64_t);

// With the offset in it, a block in another one's place is damage too.
std::uint64_t ChecksumOfSpilled(std::string_view block, std::uint64_t offset) {
  return Checksum64(block) + offset;
}

absl::Status SpillOutage(const absl::Status& why) {
  return DiskFaultError(DiskFault::kOutage, "the spill file of its replay: " + MessageOf(why));
}

absl::Status SpillDamage() {
  return DiskFaultError(DiskFault::kDamage, "the spill file of its replay is damaged");
}

}  // namespace

// A crash before the removal leaves an empty file, which goes with the folder.
absl::StatusOr<SpillFile> SpillFile::Create(Disk& disk, const std::string& folder,
                                            std::size_t block_bytes) {
  const std::string name = "spill-" + ToHex(SystemRandom().NextU64());
  const Fd directory(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  Fd file(directory.get() < 0 ? -1 : disk.Create(directory.get(), name));
  if (file.get() < 0 || disk.Remove(directory.get(), name) != 0) {
    return SpillOutage(DiskError("making it in " + folder));
  }
  return SpillFile(disk, std::move(file), block_bytes);
}

absl::Status SpillFile::Append(std::string_view bytes) {
  block_.reserve(block_bytes_ + kSpillChecksumBytes);
  while (block_.size() + bytes.size() >= block_bytes_) {
    const std::size_t room = block_bytes_ - block_.size();
    block_.append(bytes.substr(0, room));
    bytes.remove_prefix(room);
    RETURN_IF_ERROR(WriteBlock());
  }
  block_.append(bytes);
  return absl::OkStatus();
}

absl::StatusOr<SpillFile::Run> SpillFile::EndRun() {
  RETURN_IF_ERROR(block_.empty() ? absl::OkStatus() : WriteBlock());
  return std::exchange(run_, {run_.end, run_.end});
}

absl::Status SpillFile::WriteBlock() {
  AppendU64(ChecksumOfSpilled(block_, run_.end), block_);
  if (const absl::Status written = WriteAll(*disk_, file_.get(), block_, run_.end); !written.ok()) {
    return SpillOutage(written);
  }
  run_.end += block_.size();
  block_.clear();
  return absl::OkStatus();
}

absl::Status SpillFile::Reader::Read(std::size_t size, std::string& bytes) {
  bytes.clear();
  while (bytes.size() < size) {
    if (used_ == block_.size()) {
      RETURN_IF_ERROR(ReadBlock());
    }
    const std::size_t taken = std::min(size - bytes.size(), block_.size() - used_);
    bytes.append(block_, used_, taken);
    used_ += taken;
  }
  return absl::OkStatus();
}

absl::Status SpillFile::Reader::ReadBlock() {
  const std::size_t size = std::min<std::uint64_t>(file_->block_bytes_ + kSpillChecksumBytes,
                                                   unread_.end - unread_.begin);
  block_.resize(size);
  const absl::StatusOr<std::size_t> read =
      ReadAt(file_->file_.get(), block_.data(), size, unread_.begin);
  if (!read.ok()) {
    return SpillOutage(read.status());
  }
  if (*read != size || size <= kSpillChecksumBytes) {
    return SpillDamage();
  }
  const std::uint64_t checksum =
      ReadU64(std::string_view(block_).substr(size - kSpillChecksumBytes));
  block_.resize(size - kSpillChecksumBytes);
  if (!GUARD("disk.spill-checksum", checksum == ChecksumOfSpilled(block_, unread_.begin))) {
    return SpillDamage();
  }
  unread_.begin += size;
  used_ = 0;
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
