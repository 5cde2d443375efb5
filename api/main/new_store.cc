#include "api/main/new_store.h"

#include <algorithm>
#include <array>

#include "api/main/unimported.h"
#include "api/main/values.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/directory.h"
#include "engine/sqlite/load.h"
#include "engine/sqlite/moved_mark.h"
#include "schemas/streams.h"

namespace api {
bool MayMakeStore(const Settings& settings) {
  constexpr std::array kOfOneStore = {"killswitch-key-file", "workload-key-file",
                                      "audit-signing-key-file", "expect-store"};
  bool requires_store = false;
  if (!ReadBool(settings, "require-store", requires_store).ok() ||
      GUARD_AGAINST("start.requires-store", requires_store)) {
    return false;
  }
  return std::ranges::none_of(kOfOneStore, [&settings](const char* flag) {
    const auto value = settings.Find(flag);
    return GUARD_AGAINST("start.makes-no-store", value && !value->text.empty());
  });
}

absl::Status CheckDataDirectory(const std::string& dir, bool may_make_store) {
  RETURN_IF_ERROR(engine::sqlite::CheckNotMoved(dir));
  if (!may_make_store && !engine::sqlite::HoldsStore(dir)) {
    // The files of Halos' server need an import, and this error says so.
    absl::Status readable = engine::sqlite::Directory::OpenForReading(dir).status();
    if (absl::IsFailedPrecondition(readable)) {
      return readable;
    }
    return absl::FailedPreconditionError(
        dir +
        " has no store, and a new one would lack all kills and revocations; mount its volume or "
        "restore a backup, or for a first installation run `halo-server migrate --new-store "
        "--data-dir " +
        dir + "`");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> MigrateDataDirectory(const std::string& dir, bool is_new_store) {
  RETURN_IF_ERROR(CheckNoHalosDataBeside(dir));
  RETURN_IF_ERROR(CheckDataDirectory(dir, is_new_store));
  // The server converts an older format when it opens the directory.
  if (engine::sqlite::HoldsStore(dir)) {
    return "nothing to apply\n";
  }
  RETURN_IF_ERROR(engine::file::Open(schemas::Streams(), {.dir = dir}).status());
  return "made a store in " + dir + "\n";
}

}  // namespace api
