#include "api/import/halos.h"

#include <algorithm>
#include <filesystem>

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include "api/common/text_file.h"
#include "api/control/policy/first_policy.h"
#include "api/import/halos_files.h"
#include "api/import/lines.h"
#include "api/policy/evidence/verdicts_file.h"
#include "engine/audit/audit_text.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::importing {
namespace {

constexpr char kSigningRecordFile[] = "audit-signing.json";

struct HalosPart {
  const char* pattern;
  const char* label;
  absl::Status (*read)(HalosFile&);
};
constexpr HalosPart kHalosParts[] = {
    {"devices.jsonl", "journal/devices", ReadHalosDevices},
    {"requests.jsonl", "journal/requests", ReadHalosRequests},
    {"session-revocations.jsonl", "journal/session-revocations", ReadHalosSessions},
    {"killswitch.jsonl", "journal/killswitch", ReadHalosKills},
    {"controller-state.jsonl", "journal/controller-state", ReadHalosActions},
    {"scim.jsonl", "journal/scim", ReadHalosScim},
    {"reports.jsonl", "reports", ReadHalosReports},
    {"budgets.json", "budget-buckets", ReadHalosBudgets},
    {"audit-forward/*.json", "docs/audit-cursor", ReadHalosCursor},
    {"rollouts/*.json", "docs/rollout-state", ReadHalosRollout},
    {"approvals.jsonl", "docs/rollout-approvals", ReadHalosApprovals},
    {"credential-revocations.jsonl", "revocations", ReadHalosRevocations},
    {kHalosServiceTokensFile, "service-tokens", ReadHalosServiceTokens},
};

bool NameMatches(const char* pattern, const std::string& name) {
  return fnmatch(pattern, name.c_str(), FNM_EXTMATCH | FNM_PATHNAME | FNM_PERIOD) == 0;
}

bool IsAuditSegment(const std::string& name) {
  return NameMatches("audit?(-+([0-9])).jsonl", name);
}

bool IsImportable(const std::string& name) {
  return IsAuditSegment(name) || name == kSigningRecordFile ||
         std::ranges::any_of(
             kHalosParts, [&](const HalosPart& part) { return NameMatches(part.pattern, name); });
}

struct SourceEntry {
  mode_t type;
  std::int64_t size, seconds, nanos;
  bool operator==(const SourceEntry&) const = default;
};
using SourceListing = std::map<std::string, SourceEntry>;

// Lists the files of `dir` and the entries of its subdirectories. It leaves out hidden names.
absl::StatusOr<SourceListing> ListSource(const std::string& dir, const std::string& prefix = "") {
  const std::string path = dir + "/" + prefix;
  const engine::Fd fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.get() < 0) {
    return engine::DiskError("cannot read " + path);
  }
  ASSIGN_OR_RETURN(const auto names, engine::NamesIn(fd.get(), path));
  SourceListing listing;
  for (const std::string& name : names) {
    struct stat info = {};
    if (name.starts_with('.') || name == "lost+found") {
      continue;
    }
    if (fstatat(fd.get(), name.c_str(), &info, 0) != 0) {
      return engine::DiskError(std::string("cannot read ").append(path).append(name));
    }
    if (S_ISDIR(info.st_mode) && prefix.empty() && !IsImportable(name)) {
      ASSIGN_OR_RETURN(SourceListing inner, ListSource(dir, name + "/"));
      listing.merge(inner);
    } else {
      listing[prefix + name] = {info.st_mode & S_IFMT, info.st_size, info.st_mtim.tv_sec,
                                info.st_mtim.tv_nsec};
    }
  }
  return listing;
}

// Keys, notes, locks and the temporary files of interrupted writes hold no data.
bool MayHoldData(const std::string& name, const SourceEntry& entry) {
  const std::string lower = engine::LowerCase(name.substr(name.rfind('/') + 1));
  return S_ISDIR(entry.type) ||
         (entry.size > 0 && !NameMatches("*.@(tmp*|lock)", lower) &&
          NameMatches("*.@(json*|ndjson*|db|sqlite*|gz|tgz|tar|zip|zst|xz|bz2|7z)", lower));
}

// The file of --verdicts-file may lie here under any name. The next tick judges again.
bool IsVerdictsFile(const std::string& dir, const std::string& name) {
  return name.ends_with(".json") &&
         !evidence::ReadVerdicts(dir + "/" + name).value_or(evidence::ReportsByName()).empty();
}

absl::Status ReadHalosDirectory(const std::string& dir, const SourceListing& listing, Covers covers,
                                engine::LoadSink& sink, engine::Timestamp now, Report& report) {
  const std::string folder = dir + "/";
  // Rotated segments have numbers of equal width, and `-` sorts before the `.` of the newest.
  HalosAudit audit{{}, covers, "copy the archived segments back into " + dir};
  for (const auto& [name, entry] : listing) {
    if (IsAuditSegment(name)) {
      audit.segments.emplace_back(name, std::bind_front(ForEachLine, folder + name));
    } else if (name == kSigningRecordFile) {
      ASSIGN_OR_RETURN(audit.signing_record, ReadTextFile(folder + name));
    } else if (!IsImportable(name) && entry.size > 0) {
      report.ignored.push_back(name);
    }
  }
  report.is_new_store = true;
  RETURN_IF_ERROR(DemandSoundPolicy(sink));
  JournalBuilder journal(sink, now);
  RETURN_IF_ERROR(ReadHalosAudit(audit, journal, report).status());
  for (const HalosPart& part : kHalosParts) {
    std::uint64_t copied = 0;
    for (const auto& [name, entry] : listing) {
      if (!NameMatches(part.pattern, name)) {
        continue;
      }
      HalosFile file{
          std::bind_front(ForEachLine, folder + name), std::filesystem::path(name).stem(),
          std::bind_front(ReadTextFile, folder + name, kMaxDataFileBytes), journal, sink};
      file.keeps_all_approvals = covers == Covers::kAccept;
      RETURN_IF_ERROR(At(name, part.read(file)));
      copied += file.copied;
      ReportLossesOf(file, name, report);
    }
    report.AddCount(part.label, copied);
  }
  RETURN_IF_ERROR(journal.Flush());
  ASSIGN_OR_RETURN(const SourceListing afterwards, ListSource(dir));
  const auto is_new = [&listing](const SourceListing::value_type& file) {
    return IsImportable(file.first) &&
           (!listing.contains(file.first) || listing.at(file.first) != file.second);
  };
  return GUARD("import.source-unchanged", std::ranges::none_of(afterwards, is_new))
             ? absl::OkStatus()
             : absl::AbortedError(dir + " changed during the import: stop its server first");
}

}  // namespace

absl::Status DemandSoundPolicy(engine::LoadSink& sink) {
  const engine::SideRow mark = {kAwaitsSoundPolicyKey, "yes", std::int64_t{0}, std::monostate()};
  return sink.AddRows(engine::KeyValueTable(), {&mark, 1});
}

absl::Status CheckSkippedLine(std::string_view line) {
  const std::string text = engine::ValidAuditText(line);
  const JsonParse parsed = ParseJson(text);
  bool is_harmless = false;
  if (parsed.ok()) {
    const JsonArray* list = parsed.value->if_array();
    is_harmless = list == nullptr || list->empty() || !list->front().is_object();
  } else {
    // A power cut can leave zeros in the place of a line, and the next line can follow a torn one.
    const bool begins_well = line == "{" || line.starts_with("{\"") || line.starts_with("{{\"") ||
                             line.starts_with('\0');
    const bool may_be_cut = !line.ends_with('}') ||
                            (!line.ends_with(",}") && line.find('{', 1) != std::string_view::npos);
    const bool has_whole_object = ParseJson(text.substr(0, parsed.error.offset)).ok();
    is_harmless = begins_well && may_be_cut && !has_whole_object;
  }
  return GUARD("import.one-object-a-line", is_harmless)
             ? absl::OkStatus()
             : absl::DataLossError("expected one JSON object on each line, as Halos writes it (" +
                                   (parsed.ok() ? "this is an array" : parsed.error.message) + ")");
}

absl::Status CheckSomeLineRead(std::uint64_t copied, std::uint64_t skipped) {
  return GUARD("import.some-line", copied > 0 || skipped == 0)
             ? absl::OkStatus()
             : absl::DataLossError(
                   "no line is a record that belongs there; restore the original, or remove it to "
                   "go on without it");
}

void ReportLossesOf(const HalosFile& file, const std::string& name, Report& report) {
  if (file.skipped > 0) {
    report.skipped.emplace_back(name, file.skipped);
  }
  report.LeaveOut(file.void_approvals, "approvals in " + name + ", which people must give again");
}

absl::Status HalosFile::ReadLines(const std::function<absl::Status(const JsonFields&)>& take) {
  std::string last_fault;
  std::uint64_t torn = 0;  // A crash may have cut the only line.
  RETURN_IF_ERROR(lines([&](std::string_view bytes) {
    // Halos also reads a line that has invalid UTF-8.
    const JsonFields line(engine::ValidAuditText(bytes));
    RETURN_IF_ERROR(take(line));
    last_fault = line.fault();
    ++(last_fault.empty() ? copied : skipped);
    torn +=
        !last_fault.empty() && bytes.starts_with('{') && bytes.find('}') == std::string_view::npos
            ? 1U
            : 0U;
    return last_fault.empty() ? absl::OkStatus() : CheckSkippedLine(bytes);
  }));
  return At(last_fault, CheckSomeLineRead(copied, skipped - torn));
}

absl::StatusOr<std::set<std::string>> HalosFile::ReadLinesAndRemovals(
    const std::function<absl::Status(const JsonFields&)>& take) {
  std::set<std::string> removed;
  std::uint64_t records = 0;
  std::uint64_t unreadable = 0;
  RETURN_IF_ERROR(ReadLines([&](const JsonFields& line) {
    const std::vector<std::string> ids = line.Texts("erase");
    if (!line.fault().empty()) {
      // Skipping a removal would bring its devices back.
      return line.Has("erase") ? absl::DataLossError(line.fault()) : absl::OkStatus();
    }
    if (GUARD("import.removals", ids.empty())) {
      RETURN_IF_ERROR(take(line));
      ++(line.fault().empty() ? records : unreadable);
      return absl::OkStatus();
    }
    removed.insert(ids.begin(), ids.end());
    return absl::OkStatus();
  }));
  // A removal must not hide that no record could be read.
  RETURN_IF_ERROR(CheckSomeLineRead(records, unreadable));
  return removed;
}

absl::StatusOr<Source> OpenHalosDirectory(const std::string& dir, Covers covers) {
  ASSIGN_OR_RETURN(SourceListing listing, ListSource(dir));
  std::string refused;
  for (const auto& [name, entry] : listing) {
    if (IsImportable(name) && !S_ISREG(entry.type)) {
      return absl::FailedPreconditionError(name + " is not a regular file");
    }
    if (!GUARD("import.known-files",
               IsImportable(name) || !MayHoldData(name, entry) || IsVerdictsFile(dir, name))) {
      refused.append(refused.empty() ? "" : ", ").append(name);
    }
  }
  if (!refused.empty()) {
    return absl::FailedPreconditionError("this release cannot import " + refused +
                                         "; to go on without that data, move it out of " + dir);
  }
  return Source(std::bind_front(ReadHalosDirectory, dir, std::move(listing), covers));
}

absl::Status CheckHasHalosFiles(const std::string& dir) {
  ASSIGN_OR_RETURN(const SourceListing listing, ListSource(dir));
  std::string hint;
  for (const auto& [name, entry] : listing) {
    if (GUARD("import.right-folder", IsImportable(name))) {
      return absl::OkStatus();
    }
    const std::string inner = name.substr(name.find('/') + 1);
    if (IsImportable(inner) || inner == "halo.db") {
      hint = "; did you mean " + (std::filesystem::path(dir) / name).parent_path().string() + "?";
    } else if (hint.empty() && MayHoldData(name, entry)) {
      hint = "; it has " + name;
    }
  }
  return absl::FailedPreconditionError(
      dir + " has neither halo.db nor a file of Halos, such as killswitch.jsonl" + hint);
}

absl::Status CheckNoHalosFiles(const std::string& dir) {
  ASSIGN_OR_RETURN(const SourceListing listing, ListSource(dir));
  const auto found =
      std::ranges::find_if(listing, [](const auto& file) { return IsImportable(file.first); });
  return found == listing.end()
             ? absl::OkStatus()
             : absl::FailedPreconditionError(dir + " holds both a Halo store and Halos' " +
                                             found->first + ": move one of them away");
}

}  // namespace api::importing
