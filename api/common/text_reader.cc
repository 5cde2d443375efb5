#include "api/common/text_reader.h"

#include <utility>

#include <absl/strings/str_format.h>
#include <unicode/unistr.h>

#include "engine/base/status_macros.h"

namespace api {

TextReader::TextReader(std::string name, Source source)
    : name_(std::move(name)), source_(std::move(source)) {}

std::string_view TextReader::Next() {
  text_.clear();
  while (text_.empty() && !has_ended_ && fault_.ok()) {
    fault_ = ReadPart();
  }
  return text_;
}

TextReader::int_type TextReader::underflow() {
  const std::size_t size = Next().size();
  setg(text_.data(), text_.data(), text_.data() + size);
  return size == 0 ? traits_type::eof() : traits_type::to_int_type(text_.front());
}

absl::Status TextReader::ReadPart() {
  // A pipe may deliver even the mark in pieces.
  const std::size_t wanted_bytes = has_begun_ ? 1 : 4;
  std::string bytes;
  while (bytes.size() < wanted_bytes && !has_ended_) {
    ASSIGN_OR_RETURN(const std::string more, source_());
    bytes += more;
    has_ended_ = more.empty();
  }
  if (!std::exchange(has_begun_, true)) {
    RETURN_IF_ERROR(TakeMark(bytes));
  }
  if (converter_.isValid() != 0) {
    return Convert(bytes);
  }
  text_ = std::move(bytes);
  return absl::OkStatus();
}

absl::Status TextReader::TakeMark(std::string& bytes) {
  UErrorCode error = U_ZERO_ERROR;
  std::int32_t size = 0;
  const char* found = ucnv_detectUnicodeSignature(
      bytes.data(), static_cast<std::int32_t>(bytes.size()), &size, &error);
  encoding_ = found == nullptr ? "" : found;
  // ICU knows further marks, but a key in base64 can begin like that of UTF-7.
  const bool is_wide = encoding_.starts_with("UTF-16") || encoding_.starts_with("UTF-32");
  bytes.erase(0, is_wide || encoding_ == "UTF-8" ? static_cast<std::size_t>(size) : 0);
  if (is_wide) {
    converter_.adoptInstead(ucnv_open(found, &error));
    ucnv_setToUCallBack(converter_.getAlias(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr,
                        &error);
  }
  return U_SUCCESS(error) != 0 ? absl::OkStatus() : absl::InternalError(u_errorName(error));
}

absl::Status TextReader::Convert(std::string_view bytes) {
  // Even a single byte can complete a character of two units.
  std::u16string units(bytes.size() + 2, u'\0');
  char16_t* out = units.data();
  const char* in = bytes.data();
  UErrorCode error = U_ZERO_ERROR;
  ucnv_toUnicode(converter_.getAlias(), &out, out + units.size(), &in, in + bytes.size(), nullptr,
                 static_cast<UBool>(has_ended_), &error);
  icu::UnicodeString(units.data(), static_cast<std::int32_t>(out - units.data()))
      .toUTF8String(text_);
  if (U_FAILURE(error) != 0) {
    return absl::FailedPreconditionError(
        absl::StrFormat("%s has the byte-order mark of %s, but is cut off or not valid in that "
                        "encoding; save it as UTF-8",
                        name_, encoding_));
  }
  return absl::OkStatus();
}

}  // namespace api
