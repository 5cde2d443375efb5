// `halo backup`.

#include <algorithm>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/report.h"
#include "api/cli/store/commands.h"
#include "engine/base/status_macros.h"
#include "engine/file/file.h"
#include "engine/sqlite/backend.h"

namespace api::cli {

absl::Status Backup(const BackupFlags& flags, Format format, std::ostream& out) {
  if (!flags.store.database_url_file.empty()) {
    return absl::InvalidArgumentError(
        "this command copies a data directory; back up Postgres with pg_dump or pg_basebackup");
  }
  Progress progress("copying and verifying the store", 0);
  progress.ShowLabel();
  ASSIGN_OR_RETURN(const auto tails, engine::file::Backup(flags.store.data_dir, flags.file));
  progress.Clear();
  engine::Tx last{};
  for (const engine::StreamTail& tail : tails) {
    last = std::max(last, tail.tx);
  }
  const JsonValue result = JsonObject{{"file", flags.file}, {"tx", Raw(last)}, {"verified", true}};
  return PrintResult(result, format, out, [](const JsonValue& backup, std::ostream& text) {
    text << "wrote and verified " << Cell(backup, "file") << ", up to transaction "
         << Cell(backup, "tx") << "\n";
  });
}

void AddBackupCommand(Command& halo) {
  Command& backup = halo.AddCommand("backup", "copy a data directory's store, also while it serves",
                                    "halo backup --data-dir ./halo-data monday.db");
  auto& flags = backup.Bind(Backup);
  backup.Add("FILE", &flags.file, "the file to create", {.required = true});
  backup.Add("--data-dir", &flags.store.data_dir, "the data directory", {.shows_default = true});
  // This option only leads to advice.
  backup.Add("--database-url-file", &flags.store.database_url_file, "", {.hidden = true});
}

}  // namespace api::cli
