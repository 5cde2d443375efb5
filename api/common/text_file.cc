#include "api/common/text_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <istream>
#include <utility>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "api/common/text_reader.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

absl::Status FileTooLarge(const std::string& path, std::size_t max_bytes) {
  return absl::FailedPreconditionError(
      absl::StrFormat("%s is larger than %d MiB", path, max_bytes >> 20));
}

// Returns whether a writer has sent something or has left. Other files than pipes pass at once.
bool AwaitPipeWriter(const std::string& path, int fd) {
  struct stat file{};
  const auto await = [fd](int timeout_ms) {
    pollfd wanted{fd, POLLIN, 0};
    return TEMP_FAILURE_RETRY(poll(&wanted, 1, timeout_ms)) != 0;
  };
  if (fstat(fd, &file) != 0 || !S_ISFIFO(file.st_mode) || await(1000)) {
    return true;
  }
  engine::Log(engine::Severity::kWarning, "waiting for a program to write to a pipe",
              {{"file", path}});
  return await(29'000);
}

absl::StatusOr<std::string> ReadToEnd(const std::string& name, int fd, std::size_t max_bytes) {
  std::size_t size = 0;
  TextReader reader(name, [&]() -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(std::string bytes, ReadSomeBytes(name, fd));
    size += bytes.size();
    if (!GUARD("text-file.bounded", size <= max_bytes)) {
      return FileTooLarge(name, max_bytes);
    }
    return bytes;
  });
  std::string text;
  for (std::string_view part = reader.Next(); !part.empty(); part = reader.Next()) {
    text += part;
  }
  RETURN_IF_ERROR(reader.status());
  return text;
}

}  // namespace

absl::Status FileUnreadable(const std::string& path) {
  if (path.find("://") != std::string::npos) {  // It may hold a password.
    return absl::NotFoundError("the path of a file is needed here, not a URL");
  }
  return absl::NotFoundError(absl::StrFormat("cannot read %s: %s", path, std::strerror(errno)));
}

absl::StatusOr<std::string> ReadSomeBytes(const std::string& name, int fd) {
  std::string bytes(kFilePartBytes, '\0');
  const ssize_t size = TEMP_FAILURE_RETRY(read(fd, bytes.data(), bytes.size()));
  if (size < 0) {
    return FileUnreadable(name);
  }
  bytes.resize(static_cast<std::size_t>(size));
  return bytes;
}

absl::Status CheckFileSize(const std::string& path, std::size_t max_bytes) {
  struct stat file{};
  if (stat(path.c_str(), &file) != 0) {
    return absl::OkStatus();
  }
  // Linux gives the number 1 to its memory devices, of which 3 is /dev/null.
  if (S_ISBLK(file.st_mode) ||
      (S_ISCHR(file.st_mode) && major(file.st_rdev) == 1 && minor(file.st_rdev) != 3)) {
    return absl::FailedPreconditionError(path + " is a device, not a file");
  }
  return std::cmp_greater(file.st_size, max_bytes) ? FileTooLarge(path, max_bytes)
                                                   : absl::OkStatus();
}

absl::StatusOr<std::string> ReadTextFile(const std::string& path, std::size_t max_bytes) {
  RETURN_IF_ERROR(CheckFileSize(path, max_bytes));
  // Otherwise opening a named pipe would wait for a writer for ever.
  const engine::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) {
    return FileUnreadable(path);
  }
  const bool had_writer = AwaitPipeWriter(path, file.get());
  // A writer that is there may take its time, for example to ask for a password.
  fcntl(file.get(), F_SETFL, 0);
  ASSIGN_OR_RETURN(std::string text, ReadToEnd(path, file.get(), max_bytes));
  if (text.empty() && !had_writer) {
    return absl::NotFoundError(absl::StrFormat("no program writes to the pipe %s", path));
  }
  return text;
}

absl::StatusOr<std::string> ReadStandardInput(std::size_t max_bytes) {
  return ReadToEnd("standard input", STDIN_FILENO, max_bytes);
}

bool ReadBoundedLine(std::istream& input, std::string& line, std::size_t max_bytes) {
  line.clear();
  std::array<char, 4096> part{};
  while (line.size() <= max_bytes) {
    input.getline(part.data(), part.size());
    const auto size = static_cast<std::size_t>(input.gcount());
    line.append(part.data(), input.good() ? size - 1 : size);
    // The stream also fails when the part is full.
    if (input.rdstate() != std::ios::failbit || size == 0) {
      return input.good() || (input.eof() && !line.empty());
    }
    input.clear();
  }
  return true;
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path, const char* if_empty) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path, kMaxSecretFileBytes));
  const std::string_view secret = engine::Trim(text, " \t\r\n\v\f");
  if (secret.empty() && if_empty != nullptr) {
    return absl::InvalidArgumentError(if_empty);
  }
  return std::string(secret);
}

std::string TabHint(std::string_view yaml) {
  for (int number = 1; !yaml.empty(); ++number) {
    const std::string_view line = yaml.substr(0, yaml.find('\n'));
    yaml.remove_prefix(std::min(yaml.size(), line.size() + 1));
    const std::size_t first = line.find_first_not_of(" \t\r");
    if (first != std::string_view::npos && line[first] != '#' && line.find('\t') < first) {
      return absl::StrFormat(" (line %d is indented with a tab; YAML needs spaces)", number);
    }
  }
  return "";
}

}  // namespace api
