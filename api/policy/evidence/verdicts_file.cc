#include "api/policy/evidence/verdicts_file.h"

#include <cerrno>
#include <cstdlib>

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/common/durable_file.h"
#include "api/common/text_file.h"
#include "api/policy/document.h"
#include "api/policy/evidence/foreign_json.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::evidence {
namespace {

constexpr std::int64_t kMaxVerdictsBytes = 16 << 20;

absl::Status BadVerdictsFile(const std::string& path, const std::string& fault) {
  return absl::FailedPreconditionError("the verdicts file " + path + " " + fault);
}

absl::Status CheckVerdictsFile(const std::string& path) {
  struct stat file = {};
  return stat(path.c_str(), &file) != 0 ||
                 (S_ISREG(file.st_mode) && file.st_size <= kMaxVerdictsBytes)
             ? absl::OkStatus()
             : BadVerdictsFile(path, "must be a regular file of at most 16 MiB");
}

absl::StatusOr<JsonArray> ReadVerdictRows(const std::string& path) {
  if (access(path.c_str(), F_OK) != 0 && errno == ENOENT) {
    return JsonArray();
  }
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  const JsonParse parsed = ParseForeignJson(engine::Trim(text, " \t\r\n").empty() ? "[]" : text);
  if (!parsed.ok()) {
    return BadVerdictsFile(path, "is not JSON: " + parsed.error.message);
  }
  if (!GUARD("verdicts.array", parsed.value->is_array() || parsed.value->is_null())) {
    return BadVerdictsFile(path, "must hold a JSON array");
  }
  return ListAt(*parsed.value, "");
}

std::string MergeVerdictRows(const JsonArray& rows, const std::vector<Report>& reports) {
  std::map<std::string, std::string> fresh;
  for (const Report& report : reports) {
    fresh[report.experiment] = report.Encode();
  }
  std::string text = "[";
  // A fresh row is emptied once it is written, which also drops duplicates of the old one.
  const auto append = [&text](const std::string& row) {
    if (!row.empty()) {
      text.append(text.size() == 1 ? "\n  " : ",\n  ").append(row);
    }
  };
  for (const JsonValue& row : rows) {
    const auto found = fresh.find(TextAt(row, "experiment"));
    append(found == fresh.end() ? CanonicalJson(row) : std::exchange(found->second, ""));
  }
  for (const auto& [name, row] : fresh) {
    append(row);
  }
  return text + "\n]\n";
}

absl::StatusOr<engine::Fd> LockVerdicts(const std::string& path, engine::Deadline deadline) {
  const std::string name = path + ".lock";
  engine::Fd lock(open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  // A local file system also locks another user's file, which this one can only read.
  if (lock.get() < 0 && errno == EACCES) {
    lock = engine::Fd(open(name.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0666));
  }
  engine::LeaveToOwner(name);
  while (lock.get() < 0 || !GUARD("verdicts.lock", flock(lock.get(), LOCK_EX | LOCK_NB) == 0)) {
    if (errno != EWOULDBLOCK) {
      return engine::DiskError("cannot lock the verdicts file " + path);
    }
    if (deadline.HasPassed()) {
      return absl::DeadlineExceededError("another writer holds the lock " + name);
    }
    poll(nullptr, 0, 10);
  }
  return lock;
}

}  // namespace

absl::StatusOr<ReportsByName> ReadVerdicts(const std::string& path) {
  RETURN_IF_ERROR(CheckVerdictsFile(path));
  ASSIGN_OR_RETURN(const JsonArray rows, ReadVerdictRows(path));
  ReportsByName reports;
  bool has_warned = false;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (const auto report = Report::Decode(CanonicalJson(rows[i])); report.ok()) {
      reports[report->experiment] = *report;
    } else if (!std::exchange(has_warned, true)) {
      engine::Log(engine::Severity::kWarning, "a row of the verdicts file is ignored",
                  {{"row", i + 1}, {"error", engine::MessageOf(report.status())}});
    }
  }
  return reports;
}

absl::Status UpsertVerdicts(const std::string& path, const std::vector<Report>& reports,
                            engine::Deadline deadline) {
  RETURN_IF_ERROR(CheckVerdictsFile(path));
  // A symbolic link stays one, and its writers share the lock of its target.
  ASSIGN_OR_RETURN(const std::string target, ResolveLinks(path));
  ASSIGN_OR_RETURN(const engine::Fd lock, LockVerdicts(target, deadline));
  ASSIGN_OR_RETURN(const JsonArray rows, ReadVerdictRows(target));
  const std::string text = MergeVerdictRows(rows, reports);
  return std::ssize(text) > kMaxVerdictsBytes
             ? BadVerdictsFile(path, "would exceed 16 MiB")
             : ReplaceFile(target, target + ".halo-tmp", text,
                           "cannot write the verdicts file " + target);
}

}  // namespace api::evidence
