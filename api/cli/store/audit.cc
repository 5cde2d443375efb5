// `halo audit verify`.

#include <algorithm>
#include <map>
#include <memory>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/store/audit_copy.h"
#include "api/cli/store/audit_list.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/signed_chain.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/store_layout.h"
#include "engine/audit/audit_chain.h"
#include "engine/audit/audit_cover.h"
#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/audit_cut.h"
#include "projections/audit_redaction.h"

namespace api::cli {
namespace {

using engine::Deadline;
using engine::Position;
using engine::Record;

// Reads a stream forward, in pieces. Entries cover rising positions, so each row is read once.
class ForwardReader {
 public:
  ForwardReader(engine::Journal& journal, engine::StreamId stream)
      : journal_(journal), stream_(stream) {}

  // Appends the rows of `range` to `rows`, as many as there are.
  absl::Status Read(const engine::CoveredRange& range, std::vector<Record>& rows) {
    for (Position next = range.first; next <= range.last; next = Next(next)) {
      // An entry that was owed can cover earlier rows than the entry before it.
      if (page_.empty() || next < from_ || next > page_.back().position) {
        auto page = ReadRowsFrom(journal_, stream_, next, kRowsAtOnce, Deadline::Infinite());
        if (engine::IsHistoryChanged(page.status())) {
          break;  // The stream ends too early, so the entry's hash will not fit.
        }
        ASSIGN_OR_RETURN(page_, std::move(page));
        from_ = next;
      }
      const auto row = std::ranges::lower_bound(page_, next, {}, &Record::position);
      if (row->position != next) {
        break;
      }
      rows.push_back(*row);
    }
    return absl::OkStatus();
  }

 private:
  engine::Journal& journal_;
  const engine::StreamId stream_;
  std::vector<Record> page_;  // It has the rows from `from_` on that compaction has left.
  Position from_ = Position::kBeforeFirst;
};

class ChainVerifier {
 public:
  ChainVerifier(engine::Journal& journal, engine::StreamId audit)
      : journal_(journal), audit_(audit) {
    for (const engine::StreamSpec& spec : journal.catalogue()) {
      readers_.emplace(spec.id, ForwardReader(journal, spec.id));
    }
  }

  absl::Status TakeTails(std::span<const engine::StreamTail> tails) {
    const auto tail = std::ranges::find(tails, audit_, &engine::StreamTail::stream);
    floor_ = tail == tails.end() ? Position::kBeforeFirst : tail->floor.position;
    return absl::OkStatus();
  }

  absl::Status Take(const Record& row) {
    RETURN_IF_ERROR(VerifyChecksum(row));
    const auto entry = engine::DecodeAuditEntry(row.payload.view());
    if (!entry.ok()) {
      return Broken(row, engine::MessageOf(entry.status()));
    }
    if (total_ == 0 && row.position == floor_) {
      total_ = Raw(floor_) - 1;  // `start_` judges whether a cut accounts for this.
      head_ = entry->prev;
    }
    if (Raw(row.position) != total_ + 1 || entry->seq != row.position) {
      return Broken(row, absl::StrFormat("seq %d was expected", total_ + 1));
    }
    if (entry->prev != head_) {
      return Broken(row, "prev is not the hash of the entry before");
    }
    RETURN_IF_ERROR(CheckCover(row, entry->what.details));
    head_ = projections::AuditLink(row.payload.view());
    redactions_.Take(++total_, entry->what, row.payload.view());
    start_.Take(*entry);
    return absl::OkStatus();
  }

  std::uint64_t total() const { return total_; }
  std::uint64_t covered() const { return covered_; }
  std::uint64_t compacted() const { return compacted_; }
  const std::string& head() const { return head_; }
  const projections::AuditStart& start() const { return start_; }
  const projections::AuditRedactions& redactions() const { return redactions_; }

 private:
  static absl::Status Broken(const Record& row, std::string_view what) {
    return absl::DataLossError(absl::StrFormat("audit entry %d: %s", Raw(row.position), what));
  }

  // Whether compaction may have taken rows of it, so that its hash cannot be made again.
  absl::StatusOr<bool> IsCompacted(const engine::AuditCover& cover) {
    ASSIGN_OR_RETURN(const auto tails, journal_.Tails(Deadline::Infinite()));
    return std::ranges::any_of(cover.ranges, [&](const engine::CoveredRange& range) {
      const auto tail = std::ranges::find(tails, range.stream, &engine::StreamTail::stream);
      return tail != tails.end() && range.first <= tail->floor.position;
    });
  }

  absl::Status CheckCover(const Record& row, const std::map<std::string, std::string>& details) {
    const auto records = details.find(engine::kCoverRecordsDetail);
    const auto hash = details.find(engine::kCoverHashDetail);
    if (records == details.end() && hash == details.end()) {
      return absl::OkStatus();
    }
    if (records == details.end() || hash == details.end()) {
      return Broken(row, "one of halo.records and halo.sha256 is missing");
    }
    const auto cover = engine::ParseCover(records->second, journal_.catalogue());
    if (!cover.ok()) {
      return Broken(row, engine::MessageOf(cover.status()));
    }
    std::vector<Record> rows;
    for (const engine::CoveredRange& range : cover->ranges) {
      RETURN_IF_ERROR(readers_.at(range.stream).Read(range, rows));
    }
    if (engine::CoverOf(rows).sha256 != hash->second) {
      ASSIGN_OR_RETURN(const bool compacted, IsCompacted(*cover));
      if (compacted) {
        ++compacted_;
        return absl::OkStatus();
      }
      return Broken(row, "the records " + records->second + " are not those it was committed with");
    }
    covered_ += rows.size();
    return absl::OkStatus();
  }

  engine::Journal& journal_;
  const engine::StreamId audit_;
  std::map<engine::StreamId, ForwardReader> readers_;
  std::uint64_t total_ = 0;
  std::uint64_t covered_ = 0;
  std::uint64_t compacted_ = 0;  // Entries whose records are not all there any more.
  std::string head_;
  Position floor_ = Position::kBeforeFirst;
  projections::AuditStart start_;
  projections::AuditRedactions redactions_;
};

struct VerifiedAudit {
  std::uint64_t total = 0;
  std::string head;
  std::uint64_t first = 0;
  // The cut that accounts for the start of the store, or of a copy that is verified alone.
  std::optional<projections::AuditCut> cut;
  std::uint64_t records = 0;
  std::uint64_t compacted = 0;
  std::uint64_t redacted = 0;
};

// `heads` takes the entries too, unless it is null.
absl::StatusOr<VerifiedAudit> VerifyAuditOf(engine::Journal& journal, SignedChain* heads) {
  const engine::StreamId audit = StoreLayout::Of(journal.catalogue()).audit;
  if (audit == engine::StreamId::kInvalid) {
    return absl::FailedPreconditionError(
        "the store has no audit log, because its program does not use engine::Store");
  }
  ChainVerifier chain(journal, audit);
  Progress progress("verifying entries:", 0);
  const auto take = [&](std::span<const Record> rows) -> absl::Status {
    for (const Record& row : rows) {
      RETURN_IF_ERROR(engine::WithStreamName(journal.catalogue(), chain.Take(row)));
      // Between the two sweeps of a cut, the store has rows from before a new sink's copy.
      if (heads != nullptr && Raw(row.position) >= heads->first()) {
        ASSIGN_OR_RETURN(const auto entry, ExportedEntry::FromPayload(row.payload.view()));
        RETURN_IF_ERROR(heads->Take(entry));
      }
    }
    progress.Show(chain.total());
    return absl::OkStatus();
  };
  const engine::ScanOptions options{.after = {{audit, {}, {}}},
                                    .on_tails = std::bind_front(&ChainVerifier::TakeTails, &chain)};
  RETURN_IF_ERROR(journal.Scan(options, take, Deadline::Infinite()));
  RETURN_IF_ERROR(chain.start().Check());
  RETURN_IF_ERROR(chain.redactions().Check());
  return VerifiedAudit{chain.total(),       chain.head(),    chain.start().first(),
                       chain.start().cut(), chain.covered(), chain.compacted(),
                       chain.redactions().count()};
}

absl::StatusOr<VerifiedAudit> VerifyStoredAudit(const AuditVerifyFlags& flags, SignedChain& heads) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAnyWhole));
  const bool needs_heads = !flags.public_key_files.empty() || !flags.files.empty();
  return VerifyAuditOf(store->journal(), needs_heads ? &heads : nullptr);
}

// If a store is named too, its entries continue those of the copy. The two may overlap.
absl::StatusOr<VerifiedAudit> VerifyCopiedAudit(const AuditVerifyFlags& flags, SignedChain& chain) {
  Progress progress("verifying entries:", 0);
  for (const std::string& path : flags.files) {
    RETURN_IF_ERROR(ReadAuditCopy(path, [&](const ExportedEntry& entry) {
      progress.Show(entry.seq);
      return chain.Take(entry);
    }));
  }
  if (chain.first() == 0) {
    return absl::DataLossError("the copy has no audit entries");
  }
  std::optional<VerifiedAudit> stored;
  if (!flags.store.data_dir.empty() || !flags.store.database_url_file.empty()) {
    progress.Clear();
    ASSIGN_OR_RETURN(stored, VerifyStoredAudit(flags, chain));
    if (stored->total != chain.last()) {
      return absl::DataLossError(absl::StrFormat(
          "the store ends at seq %d, but the copy goes on to %d", stored->total, chain.last()));
    }
    stored->first = chain.first();
  }
  if (!chain.start().Check().ok() && !flags.partial) {
    return absl::DataLossError(absl::StrFormat(
        "the copy starts at seq %d, not 1; give --partial if that is expected", chain.first()));
  }
  RETURN_IF_ERROR(chain.redactions().Check());
  VerifiedAudit verified = stored.value_or(VerifiedAudit{chain.last(), chain.head(), chain.first(),
                                       flags.partial ? std::nullopt : chain.start().cut()});
  verified.redacted = chain.redactions().count();
  return verified;
}

// Whoever can write to the store can append a cut, so only a signature makes it count.
absl::Status CheckSigned(const VerifiedAudit& chain, const SignedChain& heads) {
  if (!heads.newest()) {
    return absl::DataLossError("the chain has no signed head");
  }
  if (chain.cut && !GUARD("cli.cut-signed", chain.cut->seq <= heads.newest()->seq)) {
    return absl::DataLossError(absl::StrFormat(
        "audit entry %d cuts the chain through seq %d, but no signed head covers it",
        chain.cut->seq, chain.cut->through));
  }
  return heads.CheckSignedRedactions();
}

std::string CutText(const projections::AuditCut& cut) {
  return absl::StrFormat("entry %d (audit.retention) cut the chain through seq %d, before %s",
                         cut.seq, cut.through, engine::FormatTimestamp(cut.cutoff));
}

std::string ExtentText(const VerifiedAudit& chain, bool is_copy) {
  if (!is_copy && chain.first <= 1) {
    return absl::StrFormat("%d entries over %d records", chain.total, chain.records);
  }
  return absl::StrFormat("entries %d to %d%s", chain.first, chain.total,
                         is_copy ? "" : absl::StrFormat(" over %d records", chain.records));
}

absl::Status CheckExpected(const AuditVerifyFlags& flags, const VerifiedAudit& chain) {
  if (flags.expect_total.has_value() && *flags.expect_total != chain.total) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the chain has %d entries, %d were expected", chain.total, *flags.expect_total));
  }
  if (!flags.expect_head.empty() && flags.expect_head != chain.head) {
    return absl::FailedPreconditionError(
        absl::StrFormat("the chain ends with %s, %s was expected%s", chain.head, flags.expect_head,
                        chain.cut ? "; " + CutText(*chain.cut) : ""));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status VerifyAuditChain(engine::Journal& journal) {
  return VerifyAuditOf(journal, nullptr).status();
}

absl::Status AuditVerify(const AuditVerifyFlags& flags, Format format, std::ostream& out) {
  const bool is_copy = !flags.files.empty();
  const bool has_keys = !flags.public_key_files.empty();
  SignedChain heads;
  RETURN_IF_ERROR(heads.TrustKeys(flags.public_key_files));
  ASSIGN_OR_RETURN(const VerifiedAudit chain,
                   is_copy ? VerifyCopiedAudit(flags, heads) : VerifyStoredAudit(flags, heads));
  for (const std::string& path : flags.heads_from) {
    RETURN_IF_ERROR(heads.CompareWithHeadsIn(path));
  }
  RETURN_IF_ERROR(has_keys ? CheckSigned(chain, heads) : absl::OkStatus());
  RETURN_IF_ERROR(CheckExpected(flags, chain));
  if (format == Format::kJson) {
    out << absl::StrFormat(
        "{\"verified\":true,\"total\":%d,\"records\":%d,\"compacted\":%d,\"head\":\"%s\"%s%s%s}\n",
        chain.total, chain.records, chain.compacted, chain.head,
        is_copy || chain.first > 1 ? absl::StrFormat(",\"first\":%d", chain.first) : "",
        chain.redacted > 0 ? absl::StrFormat(",\"redacted\":%d", chain.redacted) : "",
        has_keys ? "," + SignedHeadJson(*heads.newest()) : "");
    return absl::OkStatus();
  }
  out << absl::StrFormat("audit verified: %s, head %s\n", ExtentText(chain, is_copy),
                         chain.head.empty() ? "none" : chain.head);
  if (chain.cut) {
    out << CutText(*chain.cut) << "\n";
  }
  if (chain.redacted > 0) {
    out << absl::StrFormat("%d entries were redacted, and erasures of Halos vouch for them\n",
                           chain.redacted);
  }
  if (chain.compacted > 0) {
    out << absl::StrFormat("the records of %d entries were compacted and cannot be compared\n",
                           chain.compacted);
  }
  if (has_keys) {
    out << SignedHeadText(*heads.newest()) << "\n";
  }
  if (has_keys && flags.heads_from.empty()) {
    out << "to find a cut-off tail, compare with another copy: --heads-from FILE\n";
  }
  return absl::OkStatus();
}

void AddAuditCommands(Command& halo) {
  Command& audit =
      halo.AddCommand("audit", "the audit chain", "halo audit verify --data-dir ./halo-data");
  AddAuditList(audit);
  Command& verify = audit.AddCommand("verify", "read and check the whole chain again",
                                     "halo audit verify --data-dir ./halo-data --expect-total 12");
  auto& flags = verify.Bind(AuditVerify);
  AddStorageFlags(verify, flags.store);
  verify.Add("--expect-head", &flags.expect_head, "fail unless the chain ends with this hash");
  verify.Add("--expect-total", &flags.expect_total, "fail unless the chain has this many entries");
  verify.Add("--file", &flags.files,
             "read an exported copy; repeat for its parts, in order; a store continues it");
  verify.Add("--partial", &flags.partial, "accept a copy that lacks the oldest entries",
             {.needs = "--file"});
  AddPublicKeyFlag(verify, flags.public_key_files);
  verify.Add("--heads-from", &flags.heads_from,
             "find a cut-off tail with the signed heads of this other copy",
             {.needs = "--public-key-file"});
  AddAuditProofs(audit);
}

}  // namespace api::cli
