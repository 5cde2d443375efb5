#include "api/common/text_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <optional>
#include <utility>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <iconv.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

// Returns nothing if `bytes` is not valid UTF-16.
std::optional<std::string> FromUtf16(std::string bytes) {
  iconv_t converter = iconv_open("UTF-8", "UTF-16");
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    return std::nullopt;
  }
  std::string text(2 * bytes.size(), '\0');
  char* in = bytes.data();
  char* out = text.data();
  std::size_t in_left = bytes.size();
  std::size_t out_left = text.size();
  iconv(converter, &in, &in_left, &out, &out_left);
  iconv_close(converter);
  text.resize(text.size() - out_left);
  // The mark of UTF-32 begins like that of UTF-16 and leaves a NUL.
  if (in_left != 0 || text.starts_with('\0')) {
    return std::nullopt;
  }
  return text;
}

std::string DecodeText(const std::string& bytes) {
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    return FromUtf16(bytes).value_or(bytes);
  }
  return bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
}

}  // namespace

absl::StatusOr<std::string> ReadTextFile(const std::string& path) {
  const engine::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string bytes;
  std::array<char, 4096> buffer{};
  while (file.get() >= 0) {
    const ssize_t size = read(file.get(), buffer.data(), buffer.size());
    if (size == 0) {
      return DecodeText(bytes);
    }
    if (size > 0) {
      bytes.append(buffer.data(), static_cast<std::size_t>(size));
    } else if (errno != EINTR) {
      break;
    }
  }
  if (path.find("://") != std::string::npos) {  // It may hold a password.
    return absl::NotFoundError("the path of a file is needed here, not a URL");
  }
  return absl::NotFoundError(absl::StrFormat("cannot read %s: %s", path, std::strerror(errno)));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path, const char* if_empty) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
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
