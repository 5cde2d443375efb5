#include "api/import/import.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/import/checker.h"
#include "api/import/journal_builder.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/all.h"
#include "projections/lineage.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

// Returns the store's id.
absl::StatusOr<std::string> BeginLineage(Checker& sent, const engine::Loader& target) {
  const engine::Timestamp now = target.started_at();
  const engine::Branch first{.store_id = engine::NewUuidV7(now, engine::SystemRandom()),
                             .id = engine::NewUuidV7(now, engine::SystemRandom()),
                             .finished_level = engine::kLineageLevel};
  JournalBuilder journal(sent, now, Next(sent.last_tx()));
  RETURN_IF_ERROR(journal.Add({.stream = schemas::kLineageStream,
                               .key = {},
                               .payload = projections::LineageFormat().encode(first)}));
  RETURN_IF_ERROR(journal.Flush());
  return first.store_id;
}

}  // namespace

absl::StatusOr<Report> Import(const Source& source, engine::Loader* target,
                              const std::function<absl::Status(engine::Loader&)>& commit) {
  Report report;
  Checker checker(projections::MainProjections(), target);
  RETURN_IF_ERROR(source(
      checker, target == nullptr ? engine::SystemClock().Now() : target->started_at(), report));
  RETURN_IF_ERROR(checker.Finish());
  report.audit_head = checker.audit().head;
  report.digests = checker.StateDigests();
  if (report.copied.empty()) {
    for (const engine::StreamSpec& spec : schemas::Streams()) {
      report.AddCount((spec.chained ? "" : "journal/") + spec.name, checker.rows_of(spec.id));
    }
    for (const auto& [table, rows] : checker.tables()) {
      report.AddCount(table->label, rows);
    }
  }
  if (target != nullptr) {
    if (report.is_new_store && checker.last_tx() != engine::Tx::kBeforeFirst) {
      RETURN_IF_ERROR(BeginLineage(checker, *target).status());
    }
    RETURN_IF_ERROR(At("verify", checker.VerifyCopy(schemas::Streams(), *target)));
    RETURN_IF_ERROR(commit(*target));
  }
  return report;
}

absl::StatusOr<std::string> BeginEmptyStore(engine::Loader& target) {
  Checker checker(projections::MainProjections(), &target);
  ASSIGN_OR_RETURN(std::string id, BeginLineage(checker, target));
  RETURN_IF_ERROR(target.Commit());
  return id;
}

absl::Status At(const std::string& place, const absl::Status& status) {
  return status.ok() ? status
                     : absl::Status(status.code(), place + ": " + engine::MessageOf(status));
}

void Report::AddCount(const std::string& name, std::uint64_t count) {
  if (count > 0 || name == "audit") {
    copied.emplace_back(name, count);
  }
}

void Report::LeaveOut(std::uint64_t count, const std::string& what) {
  if (count > 0) {
    left_out.emplace_back(what, count);
  }
}

std::string OnOneLine(std::string text) {
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' '; }, ' ');
  return text;
}

std::string Report::Text(bool is_dry_run) const {
  std::string text;
  for (const auto& [name, count] : copied) {
    text += absl::StrFormat("%s %-30s %d\n", is_dry_run ? "would copy" : "copied", name, count);
  }
  for (const auto& [file, count] : skipped) {
    text += absl::StrFormat("skipped %d torn or undecodable lines in %s\n", count, file);
  }
  for (const std::string& file : ignored) {
    text +=
        absl::StrFormat("ignored %s, which is not a data file\n", CanonicalJson(JsonValue(file)));
  }
  for (const auto& [what, count] : left_out) {
    text += absl::StrFormat("%s out %d %s\n", is_dry_run ? "would leave" : "left", count,
                            OnOneLine(what));
  }
  for (const std::string& note : notes) {
    text += "note: " + OnOneLine(note) + "\n";
  }
  for (const auto& [stream, digest] : shows_digests ? digests : Counts()) {
    text += absl::StrFormat("digest %-30s %016x\n", stream, digest);
  }
  return text +
         absl::StrFormat("%s; audit chain verifies, head %s\n",
                         is_dry_run ? "dry run: nothing was written" : "verified: counts match",
                         audit_head.empty() ? "none" : audit_head);
}

std::string Report::Json(bool is_dry_run) const {
  JsonObject in_hex;
  for (const auto& [stream, digest] : digests) {
    in_hex[stream] = absl::StrFormat("%016x", digest);
  }
  return CanonicalJson(JsonObject{{"leftOut", JsonObjectOf(left_out)},
                                  {"notes", JsonTexts(notes)},
                                  {"digests", in_hex},
                                  {"copied", JsonObjectOf(copied)},
                                  {"skipped", JsonObjectOf(skipped)},
                                  {"ignored", JsonTexts(ignored)},
                                  {"dryRun", is_dry_run},
                                  {"head", audit_head}}) +
         "\n";
}

}  // namespace api::importing
