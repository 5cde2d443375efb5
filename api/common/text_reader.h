// TextReader turns the bytes of a file into text, part by part, so the file may exceed the memory.
//
// It drops a leading byte-order mark, and converts UTF-16 and UTF-32 that have one to UTF-8. All
// other bytes stay as they are. One thread; its calls block as its source does.

#pragma once

#include <functional>
#include <streambuf>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>
#include <unicode/ucnv.h>

namespace api {

class TextReader : public std::streambuf {
 public:
  // It returns the next bytes, or none at the end.
  using Source = std::function<absl::StatusOr<std::string>()>;

  // Errors call the file `name`.
  TextReader(std::string name, Source source);

  // Returns the next part, which is valid until the next call. It is empty at the end and after a
  // failure. Use either this or the functions of std::streambuf.
  std::string_view Next();
  // Says why the text has ended early: the source's error, or kFailedPrecondition if the bytes do
  // not fit their mark. It is OK until all text before the fault has been read.
  absl::Status status() const { return text_.empty() ? fault_ : absl::OkStatus(); }

 private:
  int_type underflow() override;
  absl::Status ReadPart();
  absl::Status TakeMark(std::string& bytes);
  absl::Status Convert(std::string_view bytes);

  const std::string name_;
  const Source source_;
  bool has_begun_ = false;
  bool has_ended_ = false;
  std::string encoding_;
  icu::LocalUConverterPointer converter_;  // It is null if the bytes stay as they are.
  std::string text_;
  absl::Status fault_;
};

}  // namespace api
