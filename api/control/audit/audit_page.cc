#include "api/control/audit/audit_page.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <span>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/control/audit/audit_names.h"
#include "api/dispatch/parameters.h"
#include "engine/audit/audit_chain.h"
#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/audit.h"

namespace api {
namespace {

constexpr std::size_t kMaxLimit = 500;
constexpr std::uint64_t kChunk = 256;  // Entries read at once.

std::optional<std::uint64_t> ParseNumber(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) {
    return std::nullopt;
  }
  return number;
}

struct Entry {
  std::uint64_t seq = 0;
  engine::Payload payload;
};
using Entries = std::vector<Entry>;

// Reads ranges of the chain, from memory where they are there.
class ChainReader {
 public:
  ChainReader(const projections::AuditTrail& trail, engine::Journal& journal,
              engine::Deadline deadline)
      : trail_(trail), journal_(journal), deadline_(deadline) {
    const auto begin = trail.recent().begin();
    oldest_ = begin == trail.recent().end() ? trail.total() + 1 : engine::Raw((*begin).seq);
  }

  // The entries `first` to `last`. kDataLoss names the first bad one.
  absl::StatusOr<Entries> Read(std::uint64_t first, std::uint64_t last) {
    Entries entries;
    while (first <= last && first < oldest_) {
      const std::uint64_t end = std::min(last, oldest_ - 1);
      RETURN_IF_ERROR(ReadStored(first, end, entries));
      first = entries.back().seq + 1;
    }
    if (first > last) {
      return entries;
    }
    auto entry = trail_.recent().LowerBound(engine::Position{first});
    for (; entry != trail_.recent().end() && engine::Raw((*entry).seq) <= last; ++entry) {
      entries.push_back({engine::Raw((*entry).seq), (*entry).payload});
    }
    return entries;
  }

  // Frees what was kept to check the links between entries of different reads.
  void ForgetLinks() {
    hashes_.clear();
    prevs_.clear();
  }

 private:
  absl::Status ReadStored(std::uint64_t first, std::uint64_t last, Entries& entries) {
    const int count = static_cast<int>(std::min(last - first + 1, kChunk));
    // The rows come unchecked, because Check names a bad entry by the audit's own chain.
    const auto read = [&](int limit) {
      return engine::ReadUncheckedRows(journal_, projections::AuditTrail::kStream,
                                       engine::Position{first}, limit, deadline_);
    };
    auto rows = read(count);
    if (absl::IsDataLoss(rows.status()) && count > 1) {
      rows = read(1);  // One by one, so that the bad one can be named.
    }
    if (absl::IsDataLoss(rows.status())) {
      return Bad(first, "the stored row is damaged");
    }
    RETURN_IF_ERROR(rows.status());
    if (rows->empty() || engine::Raw(rows->front().position) != first) {
      return Bad(first, "the entry is missing");
    }
    for (const engine::Record& row : *rows) {
      RETURN_IF_ERROR(Check(row));
      entries.push_back({engine::Raw(row.position), row.payload});
    }
    return absl::OkStatus();
  }

  absl::Status Check(const engine::Record& row) {
    const std::uint64_t seq = engine::Raw(row.position);
    const auto entry = engine::DecodeAuditEntry(row.payload.view());
    if (!entry.ok() || entry->seq != row.position) {
      return Bad(seq, "the stored bytes are not this entry");
    }
    const std::string_view payload = row.payload.view();
    if (projections::IsRedacted(payload) &&
        !GUARD("redaction.page", trail_.index().HasHash(seq, engine::AuditHash(payload)))) {
      return Bad(seq, "the entry has changed since it was verified");
    }
    hashes_[seq] = projections::AuditLink(payload);
    prevs_[seq] = entry->prev;
    if (seq + 1 == oldest_) {
      // The first one in memory was verified; it names its predecessor.
      const auto next = engine::DecodeAuditEntry((*trail_.recent().begin()).payload.view());
      prevs_[oldest_] = next.ok() ? next->prev : "";
    }
    RETURN_IF_ERROR(CheckLink(seq - 1));
    return CheckLink(seq);
  }

  // Whether `seq` is the entry that the next one names, as far as both have been read.
  absl::Status CheckLink(std::uint64_t seq) {
    const auto hash = hashes_.find(seq);
    const auto prev = prevs_.find(seq + 1);
    if (hash == hashes_.end() || prev == prevs_.end() ||
        GUARD("audit.page-chain", hash->second == prev->second)) {
      return absl::OkStatus();
    }
    return Bad(seq, "its hash is not what the next entry names");
  }

  static absl::Status Bad(std::uint64_t seq, std::string_view what) {
    return absl::DataLossError(absl::StrFormat("seq %d: %s", seq, what));
  }

  const projections::AuditTrail& trail_;
  engine::Journal& journal_;
  const engine::Deadline deadline_;
  std::uint64_t oldest_;  // In memory.
  std::map<std::uint64_t, std::string> hashes_;
  std::map<std::uint64_t, std::string> prevs_;
};

// Fills a page, visiting the blocks of the index forwards from `since` or backwards from the end.
class AuditSearch {
 public:
  AuditSearch(const AuditQuery& query, const projections::AuditTrail& trail,
              engine::Journal& journal, engine::Deadline deadline, AuditPage& page)
      : query_(query), trail_(trail), reader_(trail, journal, deadline), page_(page) {}

  // Adds entries in the order in which it finds them.
  absl::Status Run() {
    ASSIGN_OR_RETURN(std::uint64_t after, SeqOf(query_.since.value_or(std::uint64_t{0})));
    after = std::max(after, page_.first - 1);
    page_.next = after;
    ASSIGN_OR_RETURN(std::uint64_t last, SeqOf(query_.until.value_or(trail_.total())));
    last = std::min(last, trail_.total());
    while (after < last && Room() > 0) {
      if (query_.since) {
        const std::uint64_t end =
            std::min(last, Index::BlockStart(after + 1) + Index::kBlockEntries - 1);
        RETURN_IF_ERROR(SearchBlock(after + 1, end));
        after = end;
      } else {
        RETURN_IF_ERROR(SearchBlock(KeptStart(last), last));
        last = Index::BlockStart(last) - 1;
      }
    }
    return absl::OkStatus();
  }

 private:
  using Index = projections::AuditIndex;
  // Reading this many unwanted entries costs less than another query.
  static constexpr std::uint64_t kMaxGap = 8;

  std::size_t Room() const { return query_.limit - page_.entries.size(); }
  // Returns the oldest entry in the block of `seq` that no cut has taken.
  std::uint64_t KeptStart(std::uint64_t seq) const {
    return std::max(Index::BlockStart(seq), page_.first);
  }

  absl::StatusOr<std::uint64_t> SeqOf(const AuditPoint& point) {
    if (const auto* seq = std::get_if<std::uint64_t>(&point)) {
      return *seq;
    }
    const auto time = std::get<engine::Timestamp>(point);
    std::uint64_t before =
        std::max(std::min(trail_.index().SeqAt(time), trail_.total()), page_.first - 1);
    // Entries that the index lacks are from releases whose times never fell: bisect those.
    std::uint64_t after = trail_.index().Has(before + 1) ? before + 1 : trail_.total() + 1;
    while (before + 1 < after) {
      const std::uint64_t middle = before + (after - before) / 2;
      ASSIGN_OR_RETURN(const Entries one, reader_.Read(middle, middle));
      ASSIGN_OR_RETURN(const engine::AuditEntry entry,
                       engine::DecodeAuditEntry(one.front().payload.view()));
      (entry.time > time ? after : before) = middle;
    }
    return before;
  }

  absl::Status SearchBlock(std::uint64_t first, std::uint64_t last) {
    if (query_.empty()) {
      const std::uint64_t more = std::min<std::uint64_t>(last - first, Room() - 1);
      return query_.since ? Take(first, first + more) : Take(last - more, last);
    }
    RETURN_IF_ERROR(CompleteIndex(last));
    std::vector<std::uint64_t> seqs = trail_.index().Candidates(query_, first, last);
    if (query_.verb) {
      RETURN_IF_ERROR(DropOtherActions(first, last, seqs));
    }
    if (!query_.since) {
      std::ranges::reverse(seqs);
    }
    const auto are_near = [](std::uint64_t a, std::uint64_t b) {
      return std::max(a, b) - std::min(a, b) <= kMaxGap;
    };
    for (std::span<const std::uint64_t> rest = seqs; !rest.empty() && Room() > 0;) {
      std::size_t run = 1;
      while (run < std::min(rest.size(), Room()) && are_near(rest[run - 1], rest[run])) {
        ++run;
      }
      RETURN_IF_ERROR(Take(std::min(rest[0], rest[run - 1]), std::max(rest[0], rest[run - 1])));
      rest = rest.subspan(run);
    }
    return absl::OkStatus();
  }

  // Removes the entries whose action lacks the verb. The index has only the hashes of actions, so a
  // search reads one entry of each action that it meets.
  absl::Status DropOtherActions(std::uint64_t first, std::uint64_t last,
                                std::vector<std::uint64_t>& seqs) {
    const projections::AuditFilter wanted{.verb = query_.verb};
    std::vector<std::uint64_t> unknown = seqs;
    for (std::size_t i = 0; !unknown.empty(); ++i) {
      if (i == met_actions_.size()) {
        const std::uint64_t seq = unknown.back();
        unknown.pop_back();
        ASSIGN_OR_RETURN(const Entries entries, reader_.Read(seq, seq));
        ASSIGN_OR_RETURN(const auto decoded, DecodeIndexed(entries.front()));
        met_actions_.push_back(decoded.what);
      }
      const auto alike = trail_.index().Candidates({.action = met_actions_[i].action}, first, last);
      const auto is_alike = [&alike](std::uint64_t seq) {
        return std::ranges::binary_search(alike, seq);
      };
      std::erase_if(unknown, is_alike);
      if (!wanted.Matches(met_actions_[i])) {
        std::erase_if(seqs, is_alike);
      }
    }
    return absl::OkStatus();
  }

  // Also reads the entry after `last`, whose `prev` vouches for it, but does not return that one.
  absl::StatusOr<Entries> ReadLinked(std::uint64_t first, std::uint64_t last) {
    ASSIGN_OR_RETURN(Entries entries, reader_.Read(first, std::min(last + 1, trail_.total())));
    entries.resize(last - first + 1);
    return entries;
  }

  // Indexes the block of `last` up to it, if the snapshot that we started from lacked that.
  absl::Status CompleteIndex(std::uint64_t last) {
    if (query_.has_words() ? trail_.index().HasWords(last) : trail_.index().Has(last)) {
      return absl::OkStatus();
    }
    reader_.ForgetLinks();
    ASSIGN_OR_RETURN(const Entries entries, ReadLinked(KeptStart(last), last));
    for (const Entry& entry : entries) {
      ASSIGN_OR_RETURN(const auto decoded, engine::DecodeAuditEntry(entry.payload.view()));
      trail_.index().Add(decoded, engine::AuditHash(entry.payload.view()));
    }
    return absl::OkStatus();
  }

  // Adds the matching entries of a range, while the page has room.
  absl::Status Take(std::uint64_t first, std::uint64_t last) {
    ASSIGN_OR_RETURN(Entries entries,
                     query_.empty() ? ReadLinked(first, last) : reader_.Read(first, last));
    if (!query_.since) {
      std::ranges::reverse(entries);
    }
    for (const Entry& entry : entries) {
      ASSIGN_OR_RETURN(const bool matches, Matches(entry));
      if (matches && Room() > 0) {
        page_.entries.push_back(entry.payload);
        page_.next = std::max(page_.next, entry.seq);
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<bool> Matches(const Entry& entry) const {
    if (query_.empty()) {
      return true;
    }
    ASSIGN_OR_RETURN(const auto decoded, DecodeIndexed(entry));
    if (query_.actor_names.empty()) {
      return query_.Matches(decoded.what);
    }
    const std::vector<std::string> names = NamesOfActor(decoded.what.actor);
    trail_.index().NameActor(decoded.what.actor, names);
    return query_.Matches(decoded.what, names);
  }

  absl::StatusOr<engine::AuditEntry> DecodeIndexed(const Entry& entry) const {
    const std::string hash = engine::AuditHash(entry.payload.view());
    if (!GUARD("audit.index-hash", trail_.index().HasHash(entry.seq, hash))) {
      return absl::DataLossError(
          absl::StrFormat("seq %d: the entry has changed since it was verified", entry.seq));
    }
    return engine::DecodeAuditEntry(entry.payload.view());
  }

  const AuditQuery& query_;
  const projections::AuditTrail& trail_;
  ChainReader reader_;
  AuditPage& page_;
  std::vector<engine::AuditDraft> met_actions_;  // It has one entry of each action.
};

absl::Status ReadAuditPoint(const Request& request, std::string_view name,
                            std::optional<AuditPoint>& point) {
  const auto text = QueryValue(request, name);
  if (!text) {
    return absl::OkStatus();
  }
  if (const auto seq = ParseNumber(*text)) {
    point = *seq;
  } else if (const auto time = engine::ParseTimestamp(*text)) {
    point = *time;
  } else {
    return absl::InvalidArgumentError(
        absl::StrFormat("%s must be a sequence number or RFC3339 time", name));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<AuditQuery> ParseAuditQuery(const Request& request) {
  AuditQuery query;
  if (const auto limit = QueryValue(request, "limit")) {
    const auto number = ParseNumber(*limit);
    if (!number || *number < 1 || *number > kMaxLimit) {
      return absl::InvalidArgumentError("limit must be 1..500");
    }
    query.limit = *number;
  }
  RETURN_IF_ERROR(ReadAuditPoint(request, "since", query.since));
  RETURN_IF_ERROR(ReadAuditPoint(request, "until", query.until));
  query.actor = QueryValue(request, "actor");
  query.action = QueryValue(request, "action");
  query.target = QueryValue(request, "target");
  query.verb = QueryValue(request, "verb");
  query.about = QueryValue(request, "about");
  return query;
}

absl::StatusOr<AuditPage> ReadAuditPage(const AuditQuery& query, const engine::StreamView& audit,
                                        engine::Journal& journal, engine::Deadline deadline) {
  if (GUARD_AGAINST("audit.partial-page", audit.is_partial)) {
    return engine::BackfillError();
  }
  const auto& trail = static_cast<const projections::AuditTrail&>(*audit.image);
  AuditPage page;
  page.total = trail.total();
  page.head = trail.head();
  if (!audit.health.ok()) {
    page.verify_error = absl::StrFormat("seq %d: %s", engine::Raw(engine::Next(audit.position)),
                                        engine::MessageOf(audit.health));
  }
  absl::Status read;
  // A cut that is folded meanwhile takes entries from under the search, which is no damage.
  do {
    page.first = trail.index().first();
    page.entries.clear();
    read = AuditSearch(query, trail, journal, deadline, page).Run();
  } while (absl::IsDataLoss(read) && page.first != trail.index().first());
  if (!query.since) {
    std::ranges::reverse(page.entries);
  }
  if (!absl::IsDataLoss(read)) {
    RETURN_IF_ERROR(read);
  } else if (page.verify_error.empty() || !page.entries.empty()) {
    page.verify_error = engine::MessageOf(read);
  }
  return page;
}

}  // namespace api
