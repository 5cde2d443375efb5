#include "api/cli/store/program_store.h"

#include "api/cli/store/storage.h"
#include "engine/base/status_message.h"

namespace api::cli {

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenProgramStore(const StorageFlags& flags) {
  return OpenStore(flags, Stores::kProgramOnly);
}

absl::StatusOr<std::shared_ptr<engine::Engine>> OpenProgramStoreForWriting(
    const StorageFlags& flags) {
  auto opened = OpenStoreForWriting(flags, Stores::kProgramOnly);
  if (opened.ok()) {
    return std::shared_ptr<engine::Engine>(*std::move(opened));
  }
  const std::string why = engine::MessageOf(opened.status());
  if (why.find("is in use by another process") == std::string::npos) {
    return opened.status();
  }
  return absl::FailedPreconditionError(
      why + "; on a data directory, the program must be stopped for this command");
}

}  // namespace api::cli
