#include "api/cli/adapter/program.h"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/cli/core/terminal.h"

namespace api::cli::adapter {

absl::StatusOr<std::filesystem::path> FindProgram(const std::string& program) {
  const bool is_path = program.find('/') != std::string::npos;
  const char* variable = std::getenv("PATH");
  std::istringstream folders(is_path ? "." : variable == nullptr ? "/bin:/usr/bin" : variable);
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::filesystem::path file = std::filesystem::path(folder) / program;
    std::error_code ignored;
    if (std::filesystem::is_regular_file(file, ignored) && access(file.c_str(), X_OK) == 0) {
      return file;
    }
  }
  return absl::NotFoundError(
      absl::StrFormat("%s is not an executable file%s", program, is_path ? "" : " in PATH"));
}

std::string FlawOfFirstLine(const std::string& program) {
  constexpr std::size_t kBytesThatLinuxReads = 256;
  std::ifstream file(FindProgram(program).value_or(""));
  std::string line(kBytesThatLinuxReads, '\0');
  line.resize(static_cast<std::size_t>(file.read(line.data(), std::ssize(line)).gcount()));
  line = line.substr(0, line.find('\n'));
  if (line.empty() || line.starts_with("\177ELF")) {
    return "";
  }
  if (!line.starts_with("#!")) {
    return "the script does not begin with a line such as #!/bin/sh";
  }
  if (line.ends_with('\r')) {
    return "the script has Windows line endings (CRLF)";
  }
  std::string interpreter;
  std::istringstream(line.substr(2)) >> interpreter;
  return access(interpreter.c_str(), X_OK) == 0
             ? ""
             : absl::StrFormat("the script's interpreter %s is missing", Printable(interpreter));
}

}  // namespace api::cli::adapter
