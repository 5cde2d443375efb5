// `halo journal`. It runs `streams` and `verify` here; cat.cc, diff.cc and trim.cc run the others.

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/style.h"
#include "api/cli/store/cat.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/event_mirror.h"
#include "api/cli/store/print.h"
#include "api/cli/store/program_records.h"
#include "api/cli/store/row_printer.h"
#include "engine/backend/load_checker.h"
#include "engine/backend/row_damage.h"
#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "projections/audit_cut.h"
#include "schemas/json.h"

namespace api::cli {
namespace {

using engine::Deadline;
using engine::Record;
using engine::StreamSpec;

// Adds the checks of the records' content.
class Verifier final : public engine::LoadChecker {
 public:
  // With `is_partial`, the store has streams that the catalogue lacks.
  explicit Verifier(const engine::Catalogue& catalogue, bool is_partial = false)
      : LoadChecker(nullptr), layout_(StoreLayout::Of(catalogue)), is_partial_(is_partial) {}

  absl::Status Finish() const override {
    RETURN_IF_ERROR(CheckFloors());
    RETURN_IF_ERROR(audit_start_.Check());
    return is_partial_ ? absl::OkStatus() : LoadChecker::Finish();
  }

  bool is_partial() const { return is_partial_; }
  std::uint64_t transactions() const { return is_partial_ ? CountTransactions() : Raw(last_tx()); }

 private:
  absl::Status Inspect(const Record& row) override {
    RETURN_IF_ERROR(layout_.is_program ? PayloadMember(layout_, row).status()
                                       : schemas::RecordJson(row.stream, row.payload).status());
    const engine::Position floor = floor_of(row.stream).position;
    if (const std::string fault =
            layout_.is_program ? table_checks_[row.stream].Take(row, floor) : "";
        !fault.empty()) {
      return absl::DataLossError(fault);
    }
    if (row.stream == layout_.audit && floor != engine::Position::kBeforeFirst &&
        !audit_start_.cut()) {
      ASSIGN_OR_RETURN(const auto entry, engine::DecodeAuditEntry(row.payload.view()));
      audit_start_.Take(entry);
    }
    return absl::OkStatus();
  }

  const StoreLayout layout_;
  const bool is_partial_;
  std::map<engine::StreamId, TableCheck> table_checks_;
  projections::AuditStart audit_start_;
};

absl::Status VerifyWith(Verifier& verifier, engine::Journal& journal) {
  Progress progress("verifying records:", 0);
  std::uint64_t done = 0;
  const auto take = [&](std::span<const Record> rows) {
    progress.Show(done += rows.size());
    return verifier.AddRecords(rows);
  };
  const auto take_floors = [&](std::span<const engine::StreamTail> tails) {
    for (const engine::StreamTail& tail : tails) {
      RETURN_IF_ERROR(verifier.SetFloor(tail.stream, tail.floor));
    }
    return absl::OkStatus();
  };
  const absl::Status scanned =
      journal.Scan({.after = FromTheStart(journal.catalogue()), .on_tails = take_floors}, take,
                   Deadline::Infinite());
  RETURN_IF_ERROR(
      engine::WithStreamName(journal.catalogue(), scanned.ok() ? verifier.Finish() : scanned));
  progress.Clear();
  // The audit's entries cover records of all streams.
  const StoreLayout layout = StoreLayout::Of(journal.catalogue());
  return layout.is_program && layout.audit != engine::StreamId::kInvalid && !verifier.is_partial()
             ? VerifyAuditChain(journal)
             : absl::OkStatus();
}

void PrintVerified(const Verifier& verifier, engine::Catalogue catalogue, Format format,
                   std::ostream& out) {
  std::ranges::sort(catalogue, {}, &StreamSpec::id);
  if (format == Format::kText) {
    for (const StreamSpec& spec : catalogue) {
      out << absl::StrFormat("%-24s %10d rows  digest %s  ok\n", spec.name,
                             verifier.rows_of(spec.id),
                             engine::ToHex(Raw(verifier.end_of(spec.id).digest)));
    }
    out << absl::StrFormat("%s verified: %d transactions\n",
                           verifier.is_partial() ? "the role's streams" : "journal",
                           verifier.transactions());
    return;
  }
  std::string document =
      absl::StrFormat("{\"verified\":true,%s\"transactions\":%d,\"streams\":[",
                      verifier.is_partial() ? "\"partial\":true," : "", verifier.transactions());
  const char* separator = "";
  for (const StreamSpec& spec : catalogue) {
    document += absl::StrFormat("%s{\"name\":\"%s\",\"rows\":%d,\"digest\":\"%s\"}", separator,
                                spec.name, verifier.rows_of(spec.id),
                                engine::ToHex(Raw(verifier.end_of(spec.id).digest)));
    separator = ",";
  }
  out << document << "]}\n";
}

void AddFromFlag(Command& command, std::optional<std::string>& from) {
  command.Add("--from", &from, "first position, or go on after the checkpoint POSITION-DIGEST",
              {.value_name = "POSITION"});
}

void BindRecords(Command& command, bool is_tail) {
  auto& flags = command.Bind(PrintRecords);
  flags.tail = flags.follow = is_tail;
  AddStorageFlags(command, flags.store);
  AddServerFlags(command, flags.server).rules.excludes = {"--data-dir", "--database-url-file"};
  AddMaskFlags(command, flags.mask);
  command.Add("--stream", &flags.stream, "this stream only");
  AddFromFlag(command, flags.from);
  command.Add("--to", &flags.to, "last position");
  command.Add("--key", &flags.key, "only the records of this key", {.value_name = "KEY"});
  command.Add("--since", &flags.since, "only records from this time, date (UTC) or age (2h, 7d) on",
              {.value_name = "TIME"});
  command.Add("--follow", &flags.follow, "wait for new records, up to --to if given");
  if (!is_tail) {
    command.Add("--in-order", &flags.in_order,
                "merge the streams in the order of their writes, with a checkpoint for --from in "
                "each line");
  }
  AddSchemaFlags(command, flags);
}

void AddJournalExport(Command& journal) {
  Command& exported = journal.AddCommand(
      "export", "write a stream's records to a file; only persons' keys are withheld",
      "halo journal export --data-dir ./halo-data --stream resources --file resources.jsonl");
  auto& flags = exported.Bind(JournalExport);
  AddStorageFlags(exported, flags.store);
  exported.Add("--stream", &flags.stream, "the stream", {.required = true});
  exported.Add("--file", &flags.file, "the file to create", {.required = true});
  AddFromFlag(exported, flags.from);
  exported.Add("--to", &flags.to, "last position");
}

void AddJournalTrim(Command& journal) {
  Command& trim = journal.AddCommand(
      "trim", "export a stream's old records, then compact it",
      "halo journal trim --data-dir ./halo-data --stream resources --older-than 30d --file "
      "old.jsonl");
  auto& flags = trim.Bind(JournalTrim);
  AddStorageFlags(trim, flags.store);
  trim.Add("--stream", &flags.stream, "the stream to trim; the audit cannot be trimmed",
           {.required = true});
  trim.Add("--older-than", &flags.older_than, "records at least this old: 30d, 12h",
           {.required = true});
  trim.Add("--file", &flags.file, "the export file to create", {.required = true});
}

}  // namespace

absl::Status JournalStreams(const StreamsFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAny));
  const engine::Catalogue& catalogue = store->journal().catalogue();
  ASSIGN_OR_RETURN(const auto tails, store->journal().Tails(Deadline::Infinite()));
  if (format == Format::kText) {
    const std::string titles =
        absl::StrFormat("%-24s %12s %12s %12s  %s", "STREAM", "HEAD", "TX", "FLOOR", "DIGEST");
    out << Toned(out, Tone::kTitle, titles) << "\n";
    for (const engine::StreamTail& tail : tails) {
      out << absl::StrFormat("%-24s %12d %12d %12d  %s\n", NameOf(catalogue, tail.stream),
                             Raw(tail.position), Raw(tail.tx), Raw(tail.floor.position),
                             engine::ToHex(Raw(tail.digest)));
    }
    return absl::OkStatus();
  }
  std::string document = "{\"streams\":[";
  const char* separator = "";
  for (const engine::StreamTail& tail : tails) {
    document +=
        absl::StrFormat("%s{\"name\":\"%s\",\"head\":%d,\"tx\":%d,\"floor\":%d,\"digest\":\"%s\"}",
                        separator, NameOf(catalogue, tail.stream), Raw(tail.position), Raw(tail.tx),
                        Raw(tail.floor.position), engine::ToHex(Raw(tail.digest)));
    separator = ",";
  }
  out << document << "]}\n";
  return absl::OkStatus();
}

absl::Status JournalVerify(const VerifyFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAny));
  engine::Journal& journal = store->journal();
  Verifier verifier(journal.catalogue(), engine::postgres::SeesOnlySomeStreams(*store));
  RETURN_IF_ERROR(VerifyWith(verifier, journal));
  if (!flags.store.data_dir.empty()) {
    RETURN_IF_ERROR(engine::file::CheckPages(flags.store.data_dir));
  }
  PrintVerified(verifier, journal.catalogue(), format, out);
  return absl::OkStatus();
}

absl::Status VerifyRecords(engine::Journal& journal) {
  Verifier verifier(journal.catalogue());
  return VerifyWith(verifier, journal);
}

void AddJournalCommands(Command& halo) {
  Command& journal = halo.AddCommand("journal", "streams and their records",
                                     "halo journal streams --data-dir ./halo-data");
  Command& streams = journal.AddCommand("streams", "heads, floors and digests",
                                        "halo journal streams --database-url-file url.txt");
  AddStorageFlags(streams, streams.Bind(JournalStreams).store);
  BindRecords(
      journal.AddCommand("cat", "print records as JSON lines, a server's secrets masked",
                         "halo journal cat --data-dir ./halo-data --stream resources --follow"),
      /*is_tail=*/false);
  BindRecords(journal.AddCommand(
                  "tail", "print records as they are written, like cat --follow from the end",
                  "halo journal tail --data-dir ./halo-data --stream resources"),
              /*is_tail=*/true);
  AddJournalExport(journal);
  AddJournalMirror(journal);
  AddJournalTrim(journal);
  Command& diff =
      journal.AddCommand("diff", "show the first difference between two journals, by stream",
                         "halo journal diff --data-dir ./halo-data --compare ./backup");
  auto& flags = diff.Bind(JournalDiff);
  AddStorageFlags(diff, flags.store);
  diff.Add("--compare", &flags.compare, "the other data directory or URL file", {.required = true});
  Command& verify = journal.AddCommand("verify", "check checksums and digests, and look for gaps",
                                       "halo journal verify --data-dir ./halo-data");
  AddStorageFlags(verify, verify.Bind(JournalVerify).store);
}

}  // namespace api::cli
