#include "api/import/lines.h"

#include <fcntl.h>

#include "api/common/text_file.h"
#include "api/common/text_reader.h"
#include "api/import/import.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::importing {
namespace {

constexpr std::size_t kMaxImportLineBytes = std::size_t{16} << 20;

struct LineSplitter {
  absl::Status Feed(std::string_view bytes) {
    while (!bytes.empty()) {
      std::string_view part = bytes.substr(0, 1024);  // This bounds the search for a missing LF.
      part = part.substr(0, std::min(part.find('\n'), part.find('\r')));
      line += part;
      bytes.remove_prefix(part.size());
      if (line.size() > kMaxImportLineBytes) {
        return absl::InvalidArgumentError("the line is over 16 MiB");
      }
      if (bytes.starts_with('\n') || bytes.starts_with('\r')) {
        RETURN_IF_ERROR(EndLine());
        number += bytes.front() == '\n' ? 1 : 0;
        bytes.remove_prefix(1);
      }
    }
    return absl::OkStatus();
  }

  absl::Status EndLine() {
    // Files that were joined can have a mark at the start of any line.
    line.erase(0, line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    const std::string_view text = engine::Trim(line);
    RETURN_IF_ERROR(text.empty() ? absl::OkStatus() : take(text));
    line.clear();
    return absl::OkStatus();
  }

  const LineTaker& take;
  std::string line = {};
  std::uint64_t number = 1;
};

absl::Status SplitFile(int fd, LineSplitter& lines) {
  TextReader reader("the file", [fd] { return ReadSomeBytes("the file", fd); });
  std::string_view part = reader.Next();
  if (part.starts_with("\x1F\x8B")) {
    return absl::InvalidArgumentError("the file is compressed; unpack it with gunzip");
  }
  for (; !part.empty(); part = reader.Next()) {
    RETURN_IF_ERROR(lines.Feed(part));
  }
  RETURN_IF_ERROR(reader.status());
  return lines.EndLine();
}

}  // namespace

absl::Status ForEachLine(const std::string& path, const LineTaker& take) {
  const engine::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) {
    return engine::DiskError("cannot read the file");
  }
  LineSplitter lines{take};
  const absl::Status status = SplitFile(file.get(), lines);
  return At("line " + std::to_string(lines.number), status);
}

}  // namespace api::importing
