#include "api/shadow/sealing.h"

#include <algorithm>
#include <istream>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <unistd.h>

#include "api/common/json.h"
#include "api/common/text_file.h"
#include "api/common/text_reader.h"
#include "api/identity/base64.h"
#include "api/policy/messages.h"
#include "engine/base/bytes.h"
#include "engine/base/disk.h"
#include "engine/base/gcm.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

std::string KeyIdOf(const std::string& key) {
  return engine::ToHex(engine::Sha256Of(key).substr(0, 8));
}

}  // namespace

absl::Status PairKeys::Add(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, ReadSecretFile(path, nullptr));
  std::string key = DecodeBase64(text).value_or("");
  if (key.size() != 32) {
    return absl::FailedPreconditionError("the pair key in " + path +
                                         " must be the base64 of 32 bytes");
  }
  keys_.push_back(std::move(key));
  return absl::OkStatus();
}

std::string PairKeys::id() const {
  return keys_.empty() ? "" : KeyIdOf(keys_.back());
}

std::string PairKeys::Seal(const std::string& row_id, engine::Timestamp time, std::string row,
                           engine::Random& random) const {
  if (GUARD("shadow.sealed", keys_.empty())) {
    return row;
  }
  std::string nonce(engine::kGcmNonceBytes, '\0');
  random.Fill(nonce.data(), nonce.size());
  std::string sealed;
  JsonWriter json(sealed);
  json.BeginObject().Key("id").String(row_id).Key("time").String(engine::FormatTimestamp(time));
  json.Key("kid").String(id());
  json.Key("enc")
      .String(EncodeBase64(engine::GcmEncrypt(keys_.back(), nonce, row_id, row)))
      .EndObject();
  return sealed;
}

absl::StatusOr<std::string> PairKeys::Open(std::string_view row, bool allow_plaintext) const {
  RETURN_IF_ERROR(CheckJson(row, kMaxRowDepth));
  const RawObject object(row);
  if (object.members.empty()) {
    return absl::InvalidArgumentError("the row is not a pair");
  }
  if (object.Find("kid").empty() && object.Find("enc").empty()) {
    if (!GUARD("shadow.plaintext", keys_.empty() || allow_plaintext)) {
      return absl::InvalidArgumentError(
          "the row is plaintext although a key is given; --allow-plaintext-pairs accepts it");
    }
    return CompactJson(row);
  }
  const std::string key_id = object.Text("kid");
  const auto key = std::ranges::find(keys_, key_id, KeyIdOf);
  if (key == keys_.end()) {
    return absl::InvalidArgumentError("no key given with --pair-key-file has the kid " +
                                      policy::Quoted(key_id));
  }
  auto plain =
      engine::GcmDecrypt(*key, object.Text("id"), DecodeBase64(object.Text("enc")).value_or(""));
  if (!plain) {
    return absl::DataLossError("the row cannot be decrypted; it was changed or damaged");
  }
  return *std::move(plain);
}

absl::Status DecryptPairs(const std::string& path, const PairKeys& keys, bool allow_plaintext,
                          const std::function<absl::Status(std::string_view row)>& take) {
  const std::string name = path == "-" ? "standard input" : path;
  const engine::Fd file(path == "-" ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) {
    return FileUnreadable(name);
  }
  TextReader reader(name, [&] { return ReadSomeBytes(name, file.get()); });
  std::istream input(&reader);
  constexpr std::size_t kMaxRowBytes = std::size_t{256} << 20;
  std::string line;
  for (std::int64_t number = 1; ReadBoundedLine(input, line, kMaxRowBytes); ++number) {
    RETURN_IF_ERROR(reader.status());
    if (line.size() > kMaxRowBytes) {
      return absl::DataLossError(absl::StrFormat("line %d is longer than 256 MiB", number));
    }
    line.erase(0, line.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    if (engine::Trim(line, " \t\r").empty()) {
      continue;
    }
    const absl::StatusOr<std::string> row = keys.Open(line, allow_plaintext);
    if (!row.ok()) {
      return absl::DataLossError(
          absl::StrFormat("line %d: %s", number, engine::MessageOf(row.status())));
    }
    RETURN_IF_ERROR(take(*row));
  }
  return reader.status();
}

}  // namespace api::shadow
