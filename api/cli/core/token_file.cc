#include "api/cli/core/token_file.h"

#include <filesystem>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/typed_token.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api::cli {

absl::StatusOr<std::shared_ptr<TokenFile>> TokenFile::Open(const std::string& path) {
  absl::StatusOr<std::string> token = ReadTokenFile(path);
  if (!token.ok()) {
    return absl::FailedPreconditionError(
        absl::StrFormat("--token-file: %s", engine::MessageOf(token.status())));
  }
  return std::make_shared<TokenFile>(path, *std::move(token));
}

bool TokenFile::CanChange() const {
  std::error_code ignored;
  return !std::filesystem::is_other(path_, ignored);
}

std::string TokenFile::Read() {
  const engine::MutexLock lock(mutex_);
  // Opening a pipe again would wait for another writer.
  if (!CanChange()) {
    return token_;
  }
  const absl::StatusOr<std::string> token = ReadTokenFile(path_);
  const bool was_unusable = std::exchange(is_unusable_, !token.ok());
  if (!token.ok() && !was_unusable) {
    engine::Log(engine::Severity::kWarning, "the token file is unusable, so the last token stays",
                {{"file", path_}, {"why", engine::MessageOf(token.status())}});
  }
  if (token.ok() && std::exchange(token_, *token) != *token) {
    engine::Log(engine::Severity::kInfo, "the token file has a new token", {{"file", path_}});
  }
  return token_;
}

absl::StatusOr<TransferAnswer> CallWithTokenFile(TokenFile* file, KeptConnection& connection,
                                                 const char* method, TransferRequest request,
                                                 const KeptConnection::Reader& reader) {
  if (file == nullptr) {
    return connection.Call(method, request, reader);
  }
  const auto send = [&](const std::string& token) {
    std::erase_if(request.headers, [](const auto& one) { return one.first == "Authorization"; });
    request.headers.emplace_back("Authorization", "Bearer " + token);
    return connection.Call(method, request, reader);
  };
  const std::string sent = file->Read();
  absl::StatusOr<TransferAnswer> answer = send(sent);
  const std::string next = answer.ok() && answer->status == 401 ? file->Read() : sent;
  return next == sent ? std::move(answer) : send(next);
}

}  // namespace api::cli
