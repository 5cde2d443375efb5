// Checks a data directory, and the journal of either backend.

#include <filesystem>
#include <fstream>
#include <sstream>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "api/cli/core/client.h"
#include "api/cli/doctor/checks.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store_layout.h"
#include "api/common/quoting.h"
#include "api/control/audit/export/forwarder.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/sqlite/directory.h"
#include "engine/sqlite/load.h"
#include "engine/sqlite/moved_mark.h"
#include "engine/sqlite/wal_reset.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "schemas/streams.h"

namespace api::cli::doctor {
namespace {

namespace fs = std::filesystem;

void CheckSpace(const std::string& dir, Findings& findings) {
  constexpr std::uintmax_t kLeast = 64 << 20;
  std::error_code error;
  const fs::space_info space = fs::space(dir, error);
  const std::uintmax_t size = fs::file_size(fs::path(dir) / engine::sqlite::kDatabaseName, error);
  const std::uintmax_t used = error ? 0 : size;
  const std::string what = absl::StrFormat("the store has %d MiB, and %d of %d MiB are free",
                                           used >> 20, space.available >> 20, space.capacity >> 20);
  const char* advice = findings.Either(
      "Enlarge the volume, or shorten --retention. A full disk stops all writes.",
      "Enlarge the volume, or shorten the tables' retention. A full disk stops all writes.");
  if (space.available < kLeast) {
    findings.Fail("disk", what, advice);
  } else if (space.available < std::max(used, std::min(space.capacity / 10, 64 * kLeast))) {
    findings.Warn("disk", what, advice);
  } else {
    findings.Ok("disk", what);
  }
}

void CheckOwners(const std::string& dir, Findings& findings) {
  const char* give_files = findings.Either("Give all files to the server's user with chown.",
                                           "Give all files to the program's user with chown.");
  struct stat database = {};
  stat((fs::path(dir) / engine::sqlite::kDatabaseName).c_str(), &database);
  std::error_code error;
  for (const fs::path& entry : fs::directory_iterator(dir, error)) {
    struct stat file = {};
    if (stat(entry.c_str(), &file) != 0 || !S_ISREG(file.st_mode) || database.st_mode == 0) {
      continue;
    }
    if (file.st_uid != database.st_uid) {
      findings.Warn("rights", entry.string() + " has another owner than the store", give_files);
    } else if ((file.st_mode & S_IRWXO) != 0) {
      findings.Warn("rights", entry.string() + " is open to all users", "Run chmod 600 on it.");
    }
  }
  const std::string path = fs::path(dir) / engine::sqlite::kDatabaseName;
  if ((database.st_mode & S_IWUSR) == 0) {
    findings.Fail("rights", path + " is read-only", "Run chmod 600 on it.");
  }
  struct stat folder = {};
  if (stat(dir.c_str(), &folder) == 0 && folder.st_uid != 0 && S_ISREG(database.st_mode) &&
      database.st_uid == 0) {
    findings.Warn("rights", path + " belongs to root, so the directory's owner cannot open it",
                  give_files);
  }
  findings.Ok("rights", "the files of the store are private");
}

// Taking the lock, even for a moment, could keep a server from starting.
bool IsLocked(const std::string& dir) {
  struct stat lock = {};
  std::ifstream locks("/proc/locks");
  const std::string held(std::istreambuf_iterator<char>(locks), {});
  return stat((fs::path(dir) / engine::sqlite::kLockName).c_str(), &lock) == 0 &&
         held.find(absl::StrFormat(":%d ", lock.st_ino)) != std::string::npos;
}

absl::Status CheckSinks(const std::string& config_file, engine::Journal& journal,
                        std::uint64_t audit_total, Findings& findings) {
  const auto config = ReadAuditConfig(config_file, [](std::string_view name) {
    return TrimmedVariable(std::string(name).c_str());
  });
  if (!config.ok()) {
    return absl::OkStatus();  // CheckFiles reports it.
  }
  auto documents = projections::MainProjections();
  std::erase_if(documents,
                [](const auto& one) { return one->stream() != schemas::kDocumentsStream; });
  engine::Follower follower(std::move(documents));
  RETURN_IF_ERROR(follower.Replay(journal, std::nullopt, engine::Deadline::Infinite()));
  for (const SinkConfig& sink : config->sinks) {
    ASSIGN_OR_RETURN(const SinkState state, ReadSinkState(*follower.view(), sink.name));
    JudgeSink(sink.name, state.LagBehind(audit_total), state.error, findings);
  }
  return absl::OkStatus();
}

// These two return what they have verified.
absl::StatusOr<std::string> VerifyServedStore(engine::Engine& store, Findings& findings) {
  ASSIGN_OR_RETURN(const auto left_out, VerifyServedStreams(store.journal(), findings));
  CheckReportedFaults(store.key_value(), findings);
  return left_out.empty()
             ? "the rows of all streams verify"
             : "the rows verify, but only `halo journal verify` reads " + JoinTexts(left_out, ", ");
}

absl::StatusOr<std::string> VerifyStoppedStore(const StorageFlags& store, bool is_program) {
  std::ostringstream unused;
  AuditVerifyFlags audit;
  audit.store = store;
  RETURN_IF_ERROR(JournalVerify({store}, Format::kText, unused));
  // For a program, that has checked the chain too.
  RETURN_IF_ERROR(is_program ? absl::OkStatus() : AuditVerify(audit, Format::kText, unused));
  return "all records and the chain verify";
}

absl::Status ReadJournal(const DoctorFlags& flags, bool is_served, Findings& findings) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAny));
  ASSIGN_OR_RETURN(const auto tails,
                   store->journal().Tails(engine::Deadline::After(std::chrono::seconds(30))));
  const StoreLayout layout = StoreLayout::Of(store->journal().catalogue());
  engine::Timestamp newest;
  std::uint64_t audit_total = 0;
  for (const engine::StreamTail& tail : tails) {
    newest = std::max(newest, tail.at);
    audit_total = tail.stream == layout.audit ? Raw(tail.position) : audit_total;
  }
  JudgeOrderTime(static_cast<double>(newest.micros - engine::SystemClock().Now().micros) / 1e6,
                 findings);
  RETURN_IF_ERROR(CheckLineage(*store, flags.expected_store, findings));
  if (!layout.is_program) {
    NoteKindsOfJournal(store->journal(), findings);
  }
  const auto resources =
      std::ranges::find(tails, schemas::kResourcesStream, &engine::StreamTail::stream);
  if (!layout.is_program && flags.config.grant_targets && resources != tails.end() &&
      (!is_served || IsShortStream(*resources))) {
    CheckTenantsOfJournal(store->journal(), flags.config.grant_targets->tenants, findings);
  }
  if (!layout.is_program && !flags.audit_config.empty()) {
    RETURN_IF_ERROR(CheckSinks(flags.audit_config, store->journal(), audit_total, findings));
  }
  ASSIGN_OR_RETURN(const std::string verified,
                   is_served ? VerifyServedStore(*store, findings)
                             : VerifyStoppedStore(flags.store, layout.is_program));
  findings.Ok("journal", absl::StrFormat("the audit has %d entries; %s", audit_total, verified));
  const absl::Status sized =
      ReportStreamSizes(store->journal(), engine::SystemClock().Now(), findings);
  if (!sized.ok()) {
    findings.Warn("streams", "their sizes are unknown: " + engine::MessageOf(sized),
                  "Try again. If it still fails, run `halo journal verify`.");
  }
  return absl::OkStatus();
}

}  // namespace

StoreAccess CheckDataDirectory(const std::string& dir, Findings& findings) {
  const engine::Fd folder(open(dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) {
    findings.Fail("disk", engine::MessageOf(engine::DiskError("cannot open " + dir)),
                  "Check the path, and run this as the server's user.");
    return {};
  }
  const absl::Status local =
      engine::sqlite::CheckFileSystem(dir, engine::SystemDisk().FileSystemType(folder.get()));
  if (!local.ok()) {
    findings.Fail("disk", engine::MessageOf(local), "Move it to a local disk, or use Postgres.");
  }
  findings.is_program = IsProgramStore({dir, ""});
  CheckSpace(dir, findings);
  if (!engine::sqlite::HoldsStore(dir)) {
    const absl::Status readable = engine::sqlite::Directory::OpenForReading(dir).status();
    if (absl::IsFailedPrecondition(readable)) {
      findings.Fail("journal", engine::MessageOf(readable),
                    "Correct the other findings first. Then stop Halos, and run the import.");
    } else {
      findings.Fail("journal", dir + " holds no Halo store", "Check the path.");
    }
    return {};
  }
  if (const absl::Status present = engine::sqlite::CheckNotMoved(dir); !present.ok()) {
    findings.Fail("journal", engine::MessageOf(present),
                  "Delete it once the new store has a backup, because no erasure reaches it.");
  }
  CheckOwners(dir, findings);
  // CheckJournal reports a store that cannot be read.
  if (const auto warning = engine::sqlite::WalResetWarning(dir).value_or(""); !warning.empty()) {
    findings.Warn("journal", warning, engine::sqlite::kWalResetAdvice);
  }
  return {true, IsLocked(dir)};
}

void CheckJournal(const DoctorFlags& flags, bool is_served, Findings& findings) {
  if (const absl::Status status = ReadJournal(flags, is_served, findings); !status.ok()) {
    const char* advice =
        findings.Either("Run this as the server's user, with its release.",
                        "Run this as the program's user, with its library's release.");
    if (absl::IsDataLoss(status) && findings.is_program) {
      advice = kProgramDamageAdvice;
    } else if (absl::IsDataLoss(status)) {
      advice = is_served ? kDamageAdvice
                         : "Keep a copy, and restore a backup (docs/operate/restore.md).";
    } else if (absl::IsDeadlineExceeded(status) || absl::IsUnavailable(status)) {
      advice = "Look for a session that locks the journal, in pg_stat_activity on Postgres.";
    }
    findings.Fail("journal", engine::MessageOf(status), advice);
  }
}

}  // namespace api::cli::doctor
