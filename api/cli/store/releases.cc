// `halo releases`.

#include <algorithm>
#include <limits>

#include <unistd.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/program_store.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct ReleaseFlags {
  StorageFlags store;
  std::uint64_t release = 0;
  bool is_confirmed = false;
};

// The number 0 stands for none.
JsonValue JsonOfRelease(std::uint32_t release) {
  return release == 0 ? JsonValue() : JsonValue(release);
}

void PrintReleases(const JsonValue& result, std::ostream& out) {
  if (ValueAt(result, "oldest").is_null()) {
    out << "no release has been retired\n";
  }
  PrintFields(result,
              {{"oldest release", "oldest"},
               {"newest release", "newest"},
               {"next oldest", "candidate"},
               {"nothing older has run since", "since"}},
              out);
  if (!ValueAt(result, "candidate").is_null()) {
    out << "the next becomes the oldest at that time plus the program's rollback_time\n";
  }
  if (!ValueAt(result, "running").is_null()) {
    out << "\n";
    PrintList(ListAt(result, "running"), {{"PROCESS", "process"}, {"RELEASE", "release"}},
              "no process runs", out);
  }
}

absl::Status ReleasesList(const ReleaseFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenProgramStore(flags.store));
  ASSIGN_OR_RETURN(const engine::ReleaseReport report, engine::ListReleases(*store));
  JsonObject result{{"oldest", JsonOfRelease(report.row.oldest)},
                    {"newest", JsonOfRelease(report.row.newest)}};
  if (report.row.candidate > report.row.oldest) {
    result["candidate"] = report.row.candidate;
    result["since"] = engine::FormatTimestamp(report.row.since);
  }
  if (flags.store.data_dir.empty()) {
    JsonArray running;
    for (const engine::RunningProcess& process : report.running) {
      running.push_back(
          JsonObject{{"process", process.host}, {"release", JsonOfRelease(process.release)}});
    }
    result["running"] = std::move(running);
  }
  return PrintResult(JsonValue(std::move(result)), format, out, PrintReleases);
}

void PrintRetirement(const JsonValue& result, std::ostream& out) {
  out << "release " << Cell(result, "oldest")
      << (FlagAt(result, "changed") ? " is now" : " was already") << " the oldest that may run\n";
}

absl::Status ReleasesRetire(const ReleaseFlags& flags, Format format, std::ostream& out) {
  if (flags.release == 0 || flags.release > std::numeric_limits<std::uint32_t>::max()) {
    return absl::InvalidArgumentError("a release's number is 1 to 4294967295");
  }
  const auto release = static_cast<std::uint32_t>(flags.release);
  ASSIGN_OR_RETURN(const auto opened, OpenProgramStoreForWriting(flags.store));
  if (!flags.is_confirmed && isatty(STDIN_FILENO) == 1) {
    RETURN_IF_ERROR(AskToConfirm("No release before " + std::to_string(release) +
                                 " can ever open this store again. Retire them?"));
  }
  ASSIGN_OR_RETURN(auto store, engine::OperatorStore::Open(opened));
  ASSIGN_OR_RETURN(const std::uint32_t before, store.RetireReleasesBefore(release));
  return PrintResult(
      JsonValue(JsonObject{{"oldest", std::max(before, release)}, {"changed", before < release}}),
      format, out, PrintRetirement);
}

}  // namespace

void AddReleaseCommands(Command& halo) {
  Command& releases = halo.AddCommand("releases", "list or retire a program's releases",
                                      "halo releases --database-url-file url");
  auto& flags = releases.Bind(ReleasesList);
  AddStorageFlags(releases, flags.store);
  Command& retire = AddProgramCommand(releases, flags, ReleasesRetire, "retire",
                                      "keep all releases before this one from ever running again",
                                      "halo releases retire --database-url-file url 7");
  retire.Add("RELEASE", &flags.release, "the oldest release that may still run",
             {.required = true});
  retire.Add("-y,--yes", &flags.is_confirmed, "do not ask, even on a terminal");
}

}  // namespace api::cli
