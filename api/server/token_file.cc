#include "api/server/token_file.h"

#include "api/common/text_file.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {

std::optional<AdminTokens> TokenFileWatcher::Poll() {
  const absl::StatusOr<std::string> before = std::exchange(seen_, ReadTextFile(path_));
  if (!GUARD("admin.stable-file", seen_ == before) || seen_ == handled_) {
    return std::nullopt;
  }
  handled_ = seen_;
  absl::StatusOr<AdminTokens> tokens = seen_.ok() ? AdminTokens::Parse(*seen_) : seen_.status();
  if (!tokens.ok()) {
    engine::Log(engine::Severity::kWarning,
                "the token file cannot be used; the previous tokens stay valid",
                {{"file", path_}, {"error", engine::MessageOf(tokens.status())}});
    return std::nullopt;
  }
  engine::Log(engine::Severity::kInfo, "the token file was loaded", {{"file", path_}});
  return *std::move(tokens);
}

}  // namespace api
