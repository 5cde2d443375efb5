// Turns the JSON that a command prints into YAML. One thread.

#pragma once

#include <ostream>
#include <streambuf>
#include <string>

namespace api::cli {

// Writes each line of JSON that it gets to `out`, as one YAML document in block style. Readers of
// YAML 1.1 and of 1.2 both get the value of the JSON. A line that is not JSON becomes one text.
// Flushes and errors pass through, so a command that follows a stream works as it does with JSON.
class YamlOutput : public std::streambuf {
 public:
  explicit YamlOutput(std::ostream& out) : out_(out) {}

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type byte) override;
  int sync() override;

  void EndLine();

  std::ostream& out_;
  std::string line_;
  bool has_document_ = false;
};

}  // namespace api::cli
