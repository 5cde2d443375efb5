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
#include "engine/backend/floor_proof.h"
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

// What a scan has seen of one stream.
struct Verified {
  engine::StreamCursor cursor;
  engine::Tx tx{};
  std::uint64_t rows = 0;
  std::optional<engine::FloorProof> floor;  // Of a stream that was compacted.
  engine::Position floor_position{};
  TableCheck table;  // Of a program's stream.
};

class Verifier {
 public:
  // With `is_partial`, the store has streams that the catalogue lacks.
  explicit Verifier(const engine::Catalogue& catalogue, bool is_partial = false)
      : catalogue_(catalogue), layout_(StoreLayout::Of(catalogue)), is_partial_(is_partial) {
    for (const StreamSpec& spec : catalogue) {
      streams_[spec.id].cursor.stream = spec.id;
    }
  }

  // Where the streams end, and their floors, in the cut that is verified.
  absl::Status TakeTails(std::span<const engine::StreamTail> tails) {
    for (const engine::StreamTail& tail : tails) {
      if (tail.floor.position != engine::Position::kBeforeFirst) {
        streams_[tail.stream].floor.emplace(tail.floor);
        streams_[tail.stream].floor_position = tail.floor.position;
      }
    }
    return absl::OkStatus();
  }

  absl::Status Take(std::span<const Record> rows) {
    for (const Record& row : rows) {
      RETURN_IF_ERROR(TakeRow(row));
    }
    return absl::OkStatus();
  }

  absl::Status CheckFloors() const {
    for (const auto& [id, seen] : streams_) {
      if (seen.floor.has_value() && !seen.floor->complete()) {
        return absl::DataLossError(
            absl::StrFormat("stream %s: the row at the floor is missing", NameOf(catalogue_, id)));
      }
    }
    return audit_start_.Check();
  }

  // Every transaction has a row somewhere: a number without one was lost, unless compaction took
  // its rows.
  absl::Status CheckTransactions() const {
    for (std::size_t tx = Raw(compacted_) + 1; tx < transactions_.size(); ++tx) {
      if (!transactions_[tx]) {
        return absl::DataLossError(absl::StrFormat("transaction %d is missing", tx));
      }
    }
    return absl::OkStatus();
  }

  const std::map<engine::StreamId, Verified>& streams() const { return streams_; }
  bool is_partial() const { return is_partial_; }
  std::size_t transactions() const {
    if (is_partial_) {
      return static_cast<std::size_t>(std::count(transactions_.begin(), transactions_.end(), true));
    }
    return transactions_.empty() ? 0 : transactions_.size() - 1;
  }

 private:
  // Returns an empty text if the row has none.
  std::string FaultOfContent(const Record& row, Verified& seen) const {
    const absl::Status decoded = layout_.is_program
                                     ? PayloadMember(layout_, row).status()
                                     : schemas::RecordJson(row.stream, row.payload).status();
    if (!decoded.ok()) {
      return engine::MessageOf(decoded);
    }
    return layout_.is_program ? seen.table.Take(row, seen.floor_position) : "";
  }

  absl::Status TakeRow(const Record& row) {
    Verified& seen = streams_[row.stream];
    const std::string& name = NameOf(catalogue_, row.stream);
    const bool sparse = seen.floor.has_value() && seen.floor->Covers(row.position);
    if (!sparse && row.position != Next(seen.cursor.position)) {
      return Damaged(row, name, absl::StrFormat("follows %d", Raw(seen.cursor.position)));
    }
    RETURN_IF_ERROR(CheckRow(row, name));
    if (sparse) {
      RETURN_IF_ERROR(seen.floor->Take(row, seen.cursor));
      compacted_ = std::max(compacted_, row.tx);
    } else if (row.digest != ChainDigest(seen.cursor.digest, row)) {
      return Damaged(row, name, "the digest does not continue the rows before");
    }
    if (row.tx < seen.tx) {
      return Damaged(row, name, "the transaction number decreases");
    }
    if (const std::string fault = FaultOfContent(row, seen); !fault.empty()) {
      return Damaged(row, name, fault);
    }
    if (row.stream == layout_.audit && seen.floor && !audit_start_.cut()) {
      ASSIGN_OR_RETURN(const auto entry, engine::DecodeAuditEntry(row.payload.view()));
      audit_start_.Take(entry);
    }
    seen.cursor.position = row.position;
    seen.cursor.digest = row.digest;
    seen.tx = row.tx;
    ++seen.rows;
    if (transactions_.size() <= Raw(row.tx)) {
      transactions_.resize(Raw(row.tx) + 1, false);
    }
    transactions_[Raw(row.tx)] = true;
    return absl::OkStatus();
  }

  const engine::Catalogue& catalogue_;
  const StoreLayout layout_;
  const bool is_partial_;
  std::map<engine::StreamId, Verified> streams_;
  std::vector<bool> transactions_;
  projections::AuditStart audit_start_;
  engine::Tx compacted_{};  // The newest one at or below a floor.
};

absl::Status VerifyWith(Verifier& verifier, engine::Journal& journal) {
  Progress progress("verifying records:", 0);
  std::uint64_t done = 0;
  const auto take = [&](std::span<const Record> rows) {
    progress.Show(done += rows.size());
    return verifier.Take(rows);
  };
  const engine::ScanOptions options{.after = FromTheStart(journal.catalogue()),
                                    .on_tails = [&](std::span<const engine::StreamTail> tails) {
                                      return verifier.TakeTails(tails);
                                    }};
  RETURN_IF_ERROR(journal.Scan(options, take, Deadline::Infinite()));
  RETURN_IF_ERROR(verifier.CheckFloors());
  progress.Clear();
  if (verifier.is_partial()) {
    return absl::OkStatus();  // The other checks need all streams.
  }
  RETURN_IF_ERROR(verifier.CheckTransactions());
  const StoreLayout layout = StoreLayout::Of(journal.catalogue());
  return layout.is_program && layout.audit != engine::StreamId::kInvalid ? VerifyAuditChain(journal)
                                                                         : absl::OkStatus();
}

void PrintVerified(const Verifier& verifier, const engine::Catalogue& catalogue, Format format,
                   std::ostream& out) {
  if (format == Format::kText) {
    for (const auto& [id, seen] : verifier.streams()) {
      out << absl::StrFormat("%-24s %10d rows  digest %s  ok\n", NameOf(catalogue, id), seen.rows,
                             engine::ToHex(Raw(seen.cursor.digest)));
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
  for (const auto& [id, seen] : verifier.streams()) {
    document +=
        absl::StrFormat("%s{\"name\":\"%s\",\"rows\":%d,\"digest\":\"%s\"}", separator,
                        NameOf(catalogue, id), seen.rows, engine::ToHex(Raw(seen.cursor.digest)));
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
