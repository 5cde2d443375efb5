// Reads text files that people write: configuration, tokens, keys. Thread-safe.

#pragma once

#include <iosfwd>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

namespace api {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

inline constexpr std::size_t kMaxSecretFileBytes = std::size_t{1} << 20;
inline constexpr std::size_t kMaxTextFileBytes = std::size_t{64} << 20;
// This is for files that programs write, such as exports.
inline constexpr std::size_t kMaxDataFileBytes = std::size_t{2} << 30;
// Files are read in parts of this size.
inline constexpr std::size_t kFilePartBytes = std::size_t{64} << 10;

// Fails with kFailedPrecondition if the file is too large, or is a device such as /dev/zero. It
// opens nothing, so it suits files that a library reads, and a missing file passes. Blocks.
absl::Status CheckFileSize(const std::string& path, std::size_t max_bytes = kMaxTextFileBytes);

// Returns kNotFound with the cause that errno has.
absl::Status FileUnreadable(const std::string& path);

// Returns the next bytes of an open file, or none at its end. Blocks. Fails with kNotFound.
absl::StatusOr<std::string> ReadSomeBytes(const std::string& name, int fd);

// Returns the whole file as TextReader decodes it. `path` may be a pipe. Blocks. Fails with
// kNotFound, naming the cause, or as CheckFileSize and TextReader do.
absl::StatusOr<std::string> ReadTextFile(const std::string& path,
                                         std::size_t max_bytes = kMaxTextFileBytes);

// Does the same for standard input, which may be a socket or a file that this user cannot open.
absl::StatusOr<std::string> ReadStandardInput(std::size_t max_bytes);

// Works like std::getline, but stops once the line has more than `max_bytes`. Blocks.
bool ReadBoundedLine(std::istream& input, std::string& line, std::size_t max_bytes);

// Returns that text without the white space around it. Also fails with kInvalidArgument and the
// message `if_empty` if nothing is left, unless that is null.
absl::StatusOr<std::string> ReadSecretFile(
    const std::string& path, const char* if_empty = "must be a file that is not empty");

// Returns a suffix for the error message about a YAML text, which names the first line that is
// indented with a tab. Empty if there is no such line. Never blocks.
std::string TabHint(std::string_view yaml);

}  // namespace api
