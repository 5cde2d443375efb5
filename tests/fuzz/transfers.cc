// The targets for files from other programs: releases, Halos' data and copies of the audit.

#include <map>

#include "api/cli/store/audit_copy.h"
#include "api/control/releases/bundle.h"
#include "api/import/halos.h"
#include "api/import/halos_lines.h"
#include "engine/audit/audit_chain.h"
#include "engine/base/status_macros.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

using FileTexts = std::map<std::string, std::string>;

// Fills in each empty `hash` of an audit entry, and a `prev` of `-` with the hash before.
std::string WithAuditHashes(std::string text) {
  constexpr std::string_view kNoHash = R"("hash":""})";
  constexpr std::string_view kNoPrev = R"("prev":"-",)";
  std::string hash;
  for (std::size_t at = text.find(kNoHash); at != text.npos; at = text.find(kNoHash, at)) {
    if (std::string_view(text).substr(0, at).ends_with(kNoPrev)) {
      text.replace(at - 3, 1, hash);
      at = at + hash.size() - 1;
    }
    const std::size_t begin = std::min(text.rfind(R"({"seq")", at), at);
    at += kNoHash.size();
    hash = engine::AuditHash(std::string_view(text).substr(begin, at - begin));
    text.insert(at - 2, hash);
  }
  return text;
}

// Imports the files, and returns those that an export of the result would write.
absl::StatusOr<FileTexts> ImportedAndExported(const FileTexts& files) {
  const std::string directory = EmptyScratch() + "/";
  for (const auto& [name, text] : files) {
    WriteFile(directory + name, text);
  }
  ASSIGN_OR_RETURN(const auto source, api::importing::OpenHalosDirectory(directory));
  RETURN_IF_ERROR(api::importing::Import(source, nullptr).status());
  FileTexts exported;
  const auto keep = [&exported](const std::string& file, std::string_view line) {
    exported[file].append(line).append("\n");
  };
  Require(api::importing::RenderHalosFiles(source, keep).ok(), "an import can be exported");
  return exported;
}

absl::StatusOr<std::vector<api::ExportedEntry>> EntriesInCopy(std::string_view text) {
  const std::string path = EmptyScratch() + "/copy";
  WriteFile(path, text);
  std::vector<api::ExportedEntry> entries;
  RETURN_IF_ERROR(api::cli::ReadAuditCopy(path, [&entries](const api::ExportedEntry& entry) {
    entries.push_back(entry);
    return absl::OkStatus();
  }));
  return entries;
}

}  // namespace

bool Tar(std::string_view input) {
  const auto channels = api::releases::ChannelsInBundle(input, "ga");
  if (!Accepted(channels.status())) {
    return false;
  }
  for (const std::string& channel : *channels) {
    Require(channel.starts_with("ga.x-") && channel.size() <= 100, "a channel fits a tag");
  }
  return true;
}

// There are two parts for each file: its name and its text.
bool Import(std::string_view input) {
  const std::vector<std::string> parts = Parts(input);
  FileTexts files;
  for (std::size_t i = 0; i + 1 < parts.size(); i += 2) {
    const std::string& name = parts[i];
    // Only these characters are allowed, so that a name stays in the scratch directory.
    const bool is_plain =
        name.size() < 50 &&
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == name.npos;
    if ((is_plain && name.find(".json") != name.npos) || name == "rollouts/codex-2.json" ||
        name == "audit-forward/siem.json") {
      files[name] = name.starts_with("audit") ? WithAuditHashes(parts[i + 1]) : parts[i + 1];
    }
  }
  const auto exported = ImportedAndExported(files);
  if (!Accepted(exported.status())) {
    return false;
  }
  const auto again = ImportedAndExported(*exported);
  Require(again.ok() && *again == *exported, "an export reads back");
  return !exported->empty();
}

// The input is a copy of the audit in any of its formats.
bool AuditFile(std::string_view input) {
  const auto entries = EntriesInCopy(WithAuditHashes(std::string(input)));
  if (!Accepted(entries.status()) || entries->empty()) {
    return false;
  }
  const api::ExportedEntry& entry = entries->back();
  const auto again = EntriesInCopy("<14>1 " + entry.line + "\n" + entry.Ocsf() + "\n" +
                                   R"({"time":1,"event":)" + entry.line + "}");
  Require(again.ok() && again->size() == 3, "an entry can be read in every format");
  for (const api::ExportedEntry& read : *again) {
    Require(read.line == entry.line, "an entry is the same in every format");
  }
  Require(engine::ParseTimestamp(entry.TimeText()) == entry.time, "an entry has one time");
  return true;
}

}  // namespace fuzz
