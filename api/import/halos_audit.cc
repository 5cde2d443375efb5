// Copies Halos' audit chain entry by entry, with the bytes that were hashed.

#include <absl/strings/str_format.h>

#include "api/control/tokens/halos_exchanges.h"
#include "api/import/checker.h"
#include "api/import/halos_files.h"
#include "api/import/lines.h"
#include "engine/audit/audit_cover.h"
#include "engine/audit/audit_text.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "schemas/streams.h"

namespace api::importing {
namespace {

constexpr char kBrokenSourceChain[] = "source audit chain does not verify";

// Returns what was hashed for a line that some tool has written with other spacing or escapes.
std::string CanonicalAuditLine(const JsonFields& line) {
  std::string text = engine::EncodeAuditEntry(
      {.seq = engine::Position{static_cast<std::uint64_t>(line.Integer("seq"))},
       .time = {},
       .what = {line.Text("actor"), line.Text("action"), line.Text("target"), line.Text("ip"),
                line.Text("requestId"), line.TextMap("details")},
       .prev = line.Text("prev")});
  // The line's time can have more digits than a Timestamp keeps.
  const std::string zero = engine::FormatTimestamp({});
  return text.replace(text.find(zero), zero.size(), line.Text("time"));
}

// Returns the bytes that an erasure has vouched for, which include the entry's former hash.
std::string RedactedAuditLine(std::string_view text, const JsonFields& line) {
  if (engine::DecodeAuditEntry(text).ok()) {
    return std::string(text);
  }
  std::string canonical = CanonicalAuditLine(line);
  canonical.insert(canonical.size() - 2, line.Text("hash"));
  return canonical.insert(canonical.rfind(R"(,"prev":")"), R"(,"redacted":true)");
}

struct HalosAuditReader {
  absl::Status Take(std::string_view text) {
    // A line as Halos writes it ends with the 64 digits of its hash and `"}`.
    const std::size_t cut = text.size() - std::min<std::size_t>(text.size(), 66);
    std::string payload = std::string(text.substr(0, cut)) + "\"}";
    if (text.substr(cut) != engine::AuditHash(payload) + "\"}") {
      const JsonFields line(engine::ValidAuditText(text));
      if (line.Integer("seq") == 0 && line.Text("hash").empty()) {
        ++skipped;
        return At(kBrokenSourceChain, CheckSkippedLine(text));
      }
      if (line.Bool("redacted")) {
        return Link(RedactedAuditLine(text, line));
      }
      payload = CanonicalAuditLine(line);
      if (!GUARD("import.audit-hash", engine::AuditHash(payload) == line.Text("hash"))) {
        return absl::DataLossError(absl::StrFormat("%s: seq %d does not match its hash",
                                                   kBrokenSourceChain, line.Integer("seq")));
      }
    }
    return Link(std::move(payload));
  }

  absl::Status Link(std::string payload) {
    const auto entry = engine::DecodeAuditEntry(payload);
    RETURN_IF_ERROR(At(kBrokenSourceChain, entry.status()));
    if (chain.total == 0 && skipped == 0) {
      chain = missing = {Raw(entry->seq) - 1, entry->prev};
    }
    RETURN_IF_ERROR(At(kBrokenSourceChain, chain.Add(*entry, payload)));
    exchanges.Take(*entry);
    const auto& details = entry->what.details;
    for (const auto& [name, value] : details) {
      is_trimmed |= entry->what.action == projections::kAuditCutAction && value == missing.head;
    }
    if (details.contains("sig") && details.contains("since")) {
      last_signed = details;
    }
    if (covers == Covers::kRefuse && (details.contains(engine::kCoverRecordsDetail) ||
                                      details.contains(engine::kCoverHashDetail))) {
      return absl::FailedPreconditionError(
          "the entry covers records of a Halo store (halo.records): import that store instead");
    }
    engine::RecordDraft draft{
        .stream = schemas::kAuditStream, .key = {}, .payload = std::move(payload)};
    return missing.total > 0 && chain.total == missing.total + 1
               ? journal.AddAtFloor(std::move(draft), entry->seq)
               : journal.Add(std::move(draft));
  }

  JournalBuilder& journal;
  Covers covers;
  AuditChain chain = {};
  // The end of the entries that the source lacks at its start.
  AuditChain missing = {};
  bool is_trimmed = false;
  std::uint64_t skipped = 0;
  std::map<std::string, std::string> last_signed = {};  // The details of the newest signed entry.
  HalosExchanges exchanges = {};
};

absl::Status AddHalosExchanges(const HalosExchanges& exchanges, JournalBuilder& journal,
                               Report& report) {
  for (const auto& [name, body] : exchanges.Documents()) {
    RETURN_IF_ERROR(
        journal.AddDocument(schemas::kDocumentsStream, {kHalosExchangeKind, name}, body));
  }
  if (exchanges.last() > 0) {
    report.notes.push_back("Halo will not exchange a CI token that was issued by " +
                           engine::FormatTimestamp({exchanges.last() * 1'000'000}) +
                           ", when Halos last exchanged one");
  }
  return absl::OkStatus();
}

// The record reveals a chain that has lost its signed entries. They repeat it, so it is not copied.
absl::Status CheckSigningRecord(const std::string& text,
                                std::map<std::string, std::string> last_signed) {
  const JsonFields record(text.empty() ? "{}" : text);
  const std::int64_t since = record.Integer("since");
  const std::string log = record.Text("log");
  if (!record.fault().empty()) {
    return absl::DataLossError("audit-signing: " + record.fault());
  }
  const bool matches =
      last_signed["since"] == std::to_string(since) && (log.empty() || last_signed["log"] == log);
  if (GUARD("import.signing-record", since == 0 || matches)) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat(
      "%s: audit-signing says that signing began at seq %d, but the chain's signed entries are "
      "missing or of another log; restore both from one backup",
      kBrokenSourceChain, since));
}

}  // namespace

absl::StatusOr<AuditChain> ReadHalosAudit(const HalosAudit& audit, JournalBuilder& journal,
                                          Report& report) {
  HalosAuditReader reader{journal, audit.covers};
  for (const auto& [name, lines] : audit.segments) {
    const std::uint64_t before = reader.skipped;
    const std::uint64_t total = reader.chain.total;
    RETURN_IF_ERROR(At(name, lines(std::bind_front(&HalosAuditReader::Take, &reader))));
    RETURN_IF_ERROR(At(name + ": " + kBrokenSourceChain,
                       CheckSomeLineRead(reader.chain.total - total, reader.skipped - before)));
    if (reader.skipped > before) {
      report.skipped.emplace_back(name, reader.skipped - before);
    }
  }
  if (!GUARD("import.audit-start", reader.chain.start.Check().ok())) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the source audit chain starts at seq %d, not 1: %s%s", reader.missing.total + 1,
        reader.is_trimmed ? "retention removed the older entries (audit.retention), but that "
                            "entry does not verify; if you have them, "
                          : "",
        audit.remedy));
  }
  RETURN_IF_ERROR(CheckSigningRecord(audit.signing_record, reader.last_signed));
  RETURN_IF_ERROR(At(kBrokenSourceChain, reader.chain.redactions.Check()));
  report.AddCount("audit", reader.chain.total - reader.missing.total);
  if (const std::size_t count = reader.chain.redactions.count(); count > 0) {
    report.notes.push_back(absl::StrFormat(
        "Halos has redacted %d audit entries, and its erasures vouch for them", count));
  }
  RETURN_IF_ERROR(AddHalosExchanges(reader.exchanges, journal, report));
  return reader.chain;
}

}  // namespace api::importing
