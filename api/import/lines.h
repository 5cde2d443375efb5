// Reads a text file line by line. Blocks.

#pragma once

#include <functional>
#include <string>

#include <absl/status/status.h>

namespace api::importing {

using LineTaker = std::function<absl::Status(std::string_view line)>;
// It calls the taker with each line of a file, or with each row of a table.
using LineSource = std::function<absl::Status(const LineTaker& take)>;

// Calls `take` with each line that is not blank, trimmed. Errors name the line's number. A line
// ends with LF, CRLF or CR and has at most 16 MiB. The file may exceed the memory.
absl::Status ForEachLine(const std::string& path, const LineTaker& take);

}  // namespace api::importing
