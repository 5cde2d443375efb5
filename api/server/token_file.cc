#include "api/server/token_file.h"

#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {

absl::StatusOr<AdminTokens> ReadOperatorTokens(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  std::vector<std::string> faults;
  absl::StatusOr<AdminTokens> tokens = AdminTokens::Parse(text, IsGuessable, &faults);
  if (faults.empty()) {
    return tokens;
  }
  return absl::FailedPreconditionError(path + ": " + JoinTexts(faults, "\n" + path + ": "));
}

std::optional<AdminTokens> TokenFileWatcher::Poll() {
  const absl::StatusOr<std::string> before = std::exchange(seen_, ReadTextFile(path_));
  if (!GUARD("admin.stable-file", seen_ == before) || seen_ == handled_) {
    return std::nullopt;
  }
  handled_ = seen_;
  if (!seen_.ok()) {
    engine::Log(engine::Severity::kWarning,
                "the token file cannot be read, so no operator's token is valid",
                {{"file", path_}, {"error", engine::MessageOf(seen_.status())}});
    return AdminTokens();
  }
  std::vector<std::string> faults;
  AdminTokens tokens = AdminTokens::Parse(*seen_, IsGuessable, &faults).value_or(AdminTokens());
  for (const std::string& fault : faults) {
    engine::Log(engine::Severity::kWarning, "a line of the token file is left out",
                {{"file", path_}, {"error", fault}});
  }
  engine::Log(engine::Severity::kInfo, "the token file was loaded", {{"file", path_}});
  return tokens;
}

}  // namespace api
