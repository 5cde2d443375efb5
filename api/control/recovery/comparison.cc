#include "api/control/recovery/comparison.h"

#include <algorithm>

#include "api/control/recovery/tables.h"
#include "engine/base/guard.h"
#include "projections/audit.h"
#include "projections/kill_list.h"
#include "schemas/killswitch_generated.h"

namespace api::recovery {
namespace {

using engine::Position;
using engine::Record;
using engine::StreamId;

// The limit of one query.
engine::Deadline QueryDeadline() {
  return engine::Deadline::After(std::chrono::seconds(5));
}

// Returns the row at `position`, or else the next one.
absl::StatusOr<std::optional<Record>> RowFrom(engine::Journal& journal, StreamId stream,
                                              std::uint64_t position) {
  ASSIGN_OR_RETURN(std::vector<Record> rows,
                   journal.ReadStream(stream, Position{position}, 1, QueryDeadline()));
  return rows.empty() ? std::nullopt : std::optional(std::move(rows.front()));
}

// Returns the last row up to `last` that `holds` accepts, which must accept all rows before one
// that it accepts. The search goes back in growing steps, because a loss is mostly short.
absl::StatusOr<std::optional<Record>> LastRowWith(engine::Journal& journal, StreamId stream,
                                                  Position last,
                                                  const std::function<bool(const Record&)>& holds) {
  std::optional<Record> found;
  std::uint64_t low = 0;
  std::uint64_t high = Raw(last) + 1;
  for (std::uint64_t step = 1; low + 1 < high; step *= 2) {
    const std::uint64_t probe = high - std::min(step, (high - low) / 2);
    ASSIGN_OR_RETURN(std::optional<Record> row, RowFrom(journal, stream, probe));
    if (row && Raw(row->position) < high && holds(*row)) {
      low = Raw(row->position);
      found = std::move(row);
    } else {
      high = probe;
    }
    step = std::min(step, high);
  }
  return found;
}

// Whether the record has a random part that no recovery copies, so only one history has written it.
bool IsUniqueRecord(const engine::Payload& payload) {
  const auto record = schemas::Decode(payload);
  const auto is_new = [](const auto* entry) {
    return entry != nullptr && entry->created_at() == entry->modified_at();
  };
  return record.ok() && (record->As<schemas::SessionRevocation>() != nullptr ||
                         is_new(record->As<schemas::DirectoryUser>()) ||
                         is_new(record->As<schemas::DirectoryGroup>()));
}

// The rows of the store that the kept state is proven to have had.
struct ProvenRows {
  bool Has(const Record& row) const {
    // Both histories can write equal rows while the time stands still, so an equal cursor proves
    // only the rows with an earlier time.
    const bool is_before_cursor =
        row.tx <= cursor.tx && GUARD("recovery.equal-cursor", row.at < cursor.at);
    return row.tx <= through || is_before_cursor;
  }

  engine::Tx through = engine::Tx::kBeforeFirst;
  HistoryPoint cursor = {};  // The newest end of a stream whose digest the store has too.
};

// Returns the losses that `view` has recorded since its history parted from that of `other`.
std::vector<projections::Loss> LossesOnlyIn(const engine::View& view, const engine::View& other) {
  using projections::LossTable;
  using projections::Recovery;
  std::vector<projections::Loss> losses = KeptImage<Recovery>(view).Losses();
  const auto last_shared = std::find_if(losses.rbegin(), losses.rend(), [&other](const auto& loss) {
    return GUARD("recovery.parted-by-loss", KeptImage<Recovery>(other).Lookup<LossTable>(
                                                LossTable::KeyFor(loss.id)) != nullptr);
  });
  return {last_shared.base(), losses.end()};
}

// Collects the keys of one stream that differ between two views.
struct KeyCollector {
  void Add(std::string key, std::optional<KeyState> ours, std::optional<KeyState> theirs) {
    if (!ours || !theirs || !(ours->payload == theirs->payload)) {
      keys[std::move(key)] = {std::move(ours), std::move(theirs)};
    } else if (ours->position == theirs->position) {
      agreed = std::max(agreed, ours->position);
      const bool may_be_unique =
          stream == schemas::kDirectoryStream || stream == schemas::kSessionRevocationsStream;
      if (may_be_unique && ours->position > unique && IsUniqueRecord(ours->payload)) {
        unique = ours->position;
      }
    }
  }

  template <class Entry>
  static std::optional<KeyState> StateOf(const Entry* entry) {
    return entry == nullptr ? std::nullopt
                            : std::optional(KeyState{entry->position(), entry->payload()});
  }

  static std::optional<KeyState> StateOf(const projections::Document* document) {
    if (document == nullptr) {
      return std::nullopt;
    }
    std::string saved;
    projections::DocumentTable::Save(*document, saved);
    return KeyState{document->version, projections::DocumentStream::Restore(saved)->payload};
  }

  // The record gets the time of the kill, so that the kill has it in every history.
  static std::optional<KeyState> StateOf(const projections::Killed* kill) {
    if (kill == nullptr) {
      return std::nullopt;
    }
    flatbuffers::FlatBufferBuilder body;
    const auto name = body.CreateString(kill->name);
    const auto by = body.CreateString(kill->by);
    const auto reason = body.CreateString(kill->reason);
    const auto record =
        schemas::CreateKill(body, name, schemas::KillState::kKilled, by, reason, kill->at.micros);
    return KeyState{kill->position, engine::Payload(schemas::Encode(body, record))};
  }

  template <class Table>
  static std::string KeyOf(const typename Table::Entry& entry) {
    if constexpr (std::is_same_v<Table, projections::DocumentTable>) {
      return engine::DocumentKey(entry.id);
    } else {
      return std::string(Table::KeyOf(entry.table()));
    }
  }

  template <class Table, class Image>
  void AddTable(ComparedTable<Image, Table> table) {
    if (table.stream != stream) {
      return;
    }
    const Image& ours = KeptImage<Image>(kept);
    const Image& theirs = KeptImage<Image>(now);
    using Primary = std::tuple_element_t<0, typename Table::Orders>;
    for (const auto& row : ours.template tree<Primary>()) {
      const std::string key = KeyOf<Table>(*row.entry);
      Add(key, StateOf(row.entry.get()), StateOf(theirs.template Lookup<Table>(key)));
    }
    for (const auto& row : theirs.template tree<Primary>()) {
      if (std::string key = KeyOf<Table>(*row.entry); ours.template Lookup<Table>(key) == nullptr) {
        Add(std::move(key), std::nullopt, StateOf(row.entry.get()));
      }
    }
  }

  void AddKills() {
    const auto& ours = KeptImage<projections::KillList>(kept);
    const auto& theirs = KeptImage<projections::KillList>(now);
    for (const projections::KillList* list : {&ours, &theirs}) {
      for (const projections::KilledPtr& kill : list->killed()) {
        Add(kill->name, StateOf(ours.Find(kill->name)), StateOf(theirs.Find(kill->name)));
      }
    }
  }

  void Collect() {
    if (stream == schemas::kKillSwitchStream) {
      AddKills();
    }
    std::apply([this](auto... tables) { (this->AddTable(tables), ...); }, kComparedTables);
  }

  const engine::View& kept;
  const engine::View& now;
  StreamId stream;
  std::map<std::string, KeyDifference, std::less<>> keys = {};
  Position agreed = Position::kBeforeFirst;  // Of the newest record that is the same in both.
  Position unique = Position::kBeforeFirst;  // Of the newest of those that is unique.
};

bool HasRemovals(StreamId stream) {
  return stream == schemas::kDevicesStream || stream == schemas::kDirectoryStream ||
         stream == schemas::kResourcesStream;
}

bool TrailHas(const projections::AuditTrail& trail, const Record& row) {
  const projections::RecentEntry* recent = trail.recent().Find(row.position);
  return recent != nullptr
             ? recent->payload == row.payload
             : trail.index().HasHash(Raw(row.position), engine::AuditHash(row.payload.view()));
}

bool WasWrittenAfterClockFell(const Record& audit_row) {
  // Writers estimate the store's clock, so their times differ a little.
  constexpr std::int64_t kToleranceMicros = 100'000;
  const auto entry = engine::DecodeAuditEntry(audit_row.payload.view());
  return entry.ok() && entry->time.micros + kToleranceMicros < audit_row.at.micros;
}

class HistoryComparer {
 public:
  HistoryComparer(engine::Journal& journal, const ComparisonInput& input)
      : journal_(journal), input_(input), result_{input.kept, input.now} {}

  absl::StatusOr<Comparison> Run() && {
    ASSIGN_OR_RETURN(tails_, journal_.Tails(QueryDeadline()));
    ASSIGN_OR_RETURN(const std::vector<HistoryPoint> cursors, CompareCursors());
    result_.parted_by = result_.head.tx;
    std::vector<HistoryPoint> entries;
    if (!differing_.empty()) {
      BoundByLosses();
      RETURN_IF_ERROR(SearchAudits(entries));
    }
    std::ranges::for_each(cursors, std::bind_front(&HistoryComparer::NoteCommon, this));
    proven_.cursor = result_.common;
    std::ranges::for_each(entries, std::bind_front(&HistoryComparer::NoteCommon, this));
    if (differing_.empty()) {
      return std::move(result_);
    }
    for (const StreamId stream : input_.streams) {
      RETURN_IF_ERROR(CollectKeys(stream, result_.streams));
    }
    if (result_.is_foreign()) {
      std::map<StreamId, StreamDifferences> unused;
      RETURN_IF_ERROR(CollectKeys(schemas::kResourcesStream, unused));
    }
    for (auto& [stream, differences] : result_.streams) {
      if (!differences.keys.empty()) {
        ASSIGN_OR_RETURN(const engine::StreamCursor common, FindCommonRow(stream, differences));
        RETURN_IF_ERROR(ReadRows(common, differences));
        RETURN_IF_ERROR(ReadCommonRecords(stream, differences));
      }
    }
    return std::move(result_);
  }

 private:
  const engine::StreamTail& TailOf(StreamId stream) const {
    return *std::ranges::find(tails_, stream, &engine::StreamTail::stream);
  }

  // A row that was written after the loss proves nothing, even if it equals a lost one.
  void NoteCommon(const HistoryPoint& point) {
    if (result_.MayShare(point) && point.tx > result_.common.tx) {
      result_.common = point;
    }
  }

  // Returns the cursors whose rows the store has.
  absl::StatusOr<std::vector<HistoryPoint>> CompareCursors() {
    std::vector<HistoryPoint> agreeing;
    for (const engine::StreamView& stream : input_.kept->streams) {
      if (stream.position == Position::kBeforeFirst) {
        continue;
      }
      const engine::StreamTail& tail = TailOf(stream.stream);
      std::optional<engine::Digest> stored;
      if (stream.position == tail.position) {
        stored = tail.digest;
      } else if (stream.position < tail.position) {
        ASSIGN_OR_RETURN(const auto row, RowFrom(journal_, stream.stream, Raw(stream.position)));
        stored = row && row->position == stream.position ? std::optional(row->digest) : stored;
      }
      if (stored == stream.digest) {
        agreeing.push_back({stream.tx, stream.at});
        continue;
      }
      differing_.push_back(stream.stream);
      // No writer removes a row but compaction, which may have gone on since the tails were read.
      if (stored || stream.position > tail.position) {
        result_.lost_streams.push_back(stream.stream);
        result_.head = {std::max(result_.head.tx, stream.tx), std::max(result_.head.at, stream.at)};
      }
    }
    if (!result_.is_lost()) {
      result_.head = {input_.kept->tx, input_.kept->at};
    }
    return agreeing;
  }

  // Writes that a recovery has repeated in either history equal their originals, and follow its
  // record of the loss.
  void BoundByLosses() {
    if (input_.kept->Find(projections::Recovery::kStream) == nullptr) {
      return;
    }
    engine::Tx restored_to = input_.now->tx;
    for (const projections::Loss& loss : LossesOnlyIn(*input_.now, *input_.kept)) {
      restored_to = loss.recorded_after;
      result_.parted_by = std::min(result_.parted_by, loss.recorded_after);
    }
    for (const projections::Loss& loss : LossesOnlyIn(*input_.kept, *input_.now)) {
      result_.parted_by = std::min(result_.parted_by, loss.recorded_after);
      kept_loss_ = loss.id;
      if (GUARD_AGAINST("recovery.earlier-head",
                        loss.common.tx < restored_to && restored_to < loss.head.tx)) {
        result_.earlier_head = loss.head;
      }
    }
  }

  // A trail that the store has lost may also be left from a history before the kept one.
  bool IsOfKeptHistory(const projections::AuditTrail& trail) const {
    if (kept_loss_.empty()) {
      return input_.is_only_state;
    }
    const projections::AuditIndex& index = trail.index();
    return std::ranges::any_of(index.BlockStarts(), [&](std::uint64_t first) {
      const auto last = std::min(first + projections::AuditIndex::kBlockEntries - 1, trail.total());
      return first <= last && index.Has(last) &&
             !index.Candidates({.action = "history.lost", .target = kept_loss_}, first, last)
                  .empty();
    });
  }

  absl::StatusOr<std::optional<Record>> LastSharedEntry(const projections::AuditTrail& trail,
                                                        bool before_clock_fell) {
    const Position last = std::min(Position{trail.total()}, TailOf(schemas::kAuditStream).position);
    return LastRowWith(journal_, schemas::kAuditStream, last, [&](const Record& row) {
      return result_.MayShare({row.tx, row.at}) && TrailHas(trail, row) &&
             !(before_clock_fell && WasWrittenAfterClockFell(row));
    });
  }

  // Adds the last entry that each trail shares with the store to `shared`. Where the clock fell,
  // the first entry that differs is an upper bound. A trail without one may have followed both
  // histories, so it proves nothing, and only its entries from before the fall count.
  absl::Status SearchAudits(std::vector<HistoryPoint>& shared) {
    std::optional<engine::Tx> first_other;
    std::vector<engine::Tx> proven;
    for (const engine::ViewPtr& view : input_.audits) {
      const auto& trail = KeptImage<projections::AuditTrail>(*view);
      ASSIGN_OR_RETURN(std::optional<Record> same, LastSharedEntry(trail, false));
      std::optional<Record> next;
      const bool goes_on = same && Raw(same->position) < trail.total();
      if (goes_on) {
        ASSIGN_OR_RETURN(next, RowFrom(journal_, schemas::kAuditStream, Raw(same->position) + 1));
      }
      const bool differs = goes_on && !(next && TrailHas(trail, *next));
      if (same && GUARD("recovery.own-audit", differs && IsOfKeptHistory(trail))) {
        proven.push_back(same->tx);
      }
      if (differs && next && WasWrittenAfterClockFell(*next)) {
        // A trail may be that of an earlier loss.
        first_other = std::max(first_other, std::optional(next->tx));
      }
      if (GUARD_AGAINST("recovery.fallen-clock",
                        same && !differs && WasWrittenAfterClockFell(*same))) {
        ASSIGN_OR_RETURN(same, LastSharedEntry(trail, true));
      }
      if (same) {
        shared.push_back({same->tx, same->at});
      }
    }
    if (!proven.empty()) {
      proven_.through = std::ranges::min(proven);
    }
    if (GUARD_AGAINST("recovery.parted-by-audit", first_other.has_value())) {
      result_.parted_by = std::min(result_.parted_by, engine::Tx{Raw(first_other.value()) - 1});
    }
    return absl::OkStatus();
  }

  absl::Status CollectKeys(StreamId stream, std::map<StreamId, StreamDifferences>& streams) {
    if (std::ranges::count(differing_, stream) == 0 &&
        !(result_.earlier_head && HasRemovals(stream))) {
      return absl::OkStatus();
    }
    if (!input_.now->Find(stream)->health.ok()) {
      result_.is_partial = true;
      return absl::OkStatus();
    }
    KeyCollector collector{*input_.kept, *input_.now, stream};
    collector.Collect();
    streams[stream] = {.floor = TailOf(stream).floor.position, .keys = std::move(collector.keys)};
    ASSIGN_OR_RETURN(const HistoryPoint agreed, PointOf(stream, collector.agreed));
    ASSIGN_OR_RETURN(const HistoryPoint unique, PointOf(stream, collector.unique));
    NoteCommon(agreed);
    NoteCommon(unique);
    proven_.through = std::max(proven_.through, unique.tx);
    return absl::OkStatus();
  }

  // Returns the start of the history if the store has no such row.
  absl::StatusOr<HistoryPoint> PointOf(StreamId stream, Position position) {
    if (position == Position::kBeforeFirst) {
      return HistoryPoint();
    }
    ASSIGN_OR_RETURN(const auto row, RowFrom(journal_, stream, Raw(position)));
    return row && row->position == position ? HistoryPoint{row->tx, row->at} : HistoryPoint();
  }

  // Returns the store's last row that a kept row continues. It finds none if the histories part
  // before the kept rows begin.
  absl::StatusOr<std::optional<Record>> LastContinuedRow(StreamId stream, Position end) {
    const auto found = input_.kept_rows.find(stream);
    if (GUARD("recovery.kept-rows", found == input_.kept_rows.end() || found->second.empty())) {
      return std::nullopt;
    }
    const std::deque<RecentPtr>& kept = found->second;
    const Position first = kept.front()->record.position;
    const auto is_earlier = [first](const Record& row) { return Next(row.position) < first; };
    const auto is_continued = [&](const Record& row) {
      const Record& next = kept.at(Raw(row.position) + 1 - Raw(first))->record;
      return next.digest == engine::ChainDigest(row.digest, next.checksum);
    };
    end = std::min(end, Position{Raw(kept.back()->record.position) - 1});
    ASSIGN_OR_RETURN(const auto last, LastRowWith(journal_, stream, end, [&](const Record& row) {
                       return is_earlier(row) || is_continued(row);
                     }));
    return last && is_earlier(*last) ? std::nullopt : last;
  }

  // Sets the positions of `differences`, and returns the cursor of the common one.
  absl::StatusOr<engine::StreamCursor> FindCommonRow(StreamId stream,
                                                     StreamDifferences& differences) {
    const Position end = input_.now->Find(stream)->position;
    ASSIGN_OR_RETURN(std::optional<Record> common, LastContinuedRow(stream, end));
    differences.is_exact = common.has_value();
    if (!common) {
      const engine::Tx known = std::min(result_.common.tx, input_.kept->Find(stream)->tx);
      ASSIGN_OR_RETURN(common, LastRowWith(journal_, stream, end,
                                           [known](const Record& row) { return row.tx <= known; }));
    }
    if (!common) {
      return engine::StreamCursor{stream, Position::kBeforeFirst, engine::Digest::kEmpty};
    }
    differences.proven = differences.common = common->position;
    if (!differences.is_exact && !proven_.Has(*common)) {
      ASSIGN_OR_RETURN(const auto proven, LastRowWith(journal_, stream, common->position,
                                                      std::bind_front(&ProvenRows::Has, proven_)));
      differences.proven = proven ? proven->position : Position::kBeforeFirst;
    }
    return engine::StreamCursor{stream, common->position, common->digest};
  }

  // Reads a stream from after `last` to where the current view has it.
  absl::Status ReadRows(engine::StreamCursor last, StreamDifferences& differences) {
    constexpr int kPageRows = 1000;
    const StreamId stream = last.stream;
    const engine::StreamView& end = *input_.now->Find(stream);
    while (last.position < end.position) {
      ASSIGN_OR_RETURN(std::vector<Record> rows, journal_.ReadStream(stream, Next(last.position),
                                                                     kPageRows, QueryDeadline()));
      std::erase_if(rows, [&end](const Record& row) { return row.position > end.position; });
      if (rows.empty()) {
        break;
      }
      last = {stream, rows.back().position, rows.back().digest};
      for (Record& row : rows) {
        if (const auto key = differences.keys.find(KeyOfRow(row)); key != differences.keys.end()) {
          key->second.rows.push_back(std::move(row));
        }
      }
    }
    return last.position == end.position && last.digest == end.digest
               ? absl::OkStatus()
               : absl::AbortedError("the store's history changed while it was compared");
  }

  absl::Status ReadCommonRecords(StreamId stream, StreamDifferences& differences) {
    for (auto& [key, difference] : differences.keys) {
      if (difference.rows.empty()) {
        if (difference.now && difference.now->position <= differences.common) {
          difference.common = difference.now;
        }
        continue;
      }
      const Position previous = difference.rows.front().previous;
      if ((stream == schemas::kDirectoryStream || stream == schemas::kResourcesStream) &&
          previous != Position::kBeforeFirst && previous <= differences.common) {
        ASSIGN_OR_RETURN(const auto row, RowFrom(journal_, stream, Raw(previous)));
        if (row && row->position == previous) {
          difference.common = {previous, row->payload};
        }
      }
    }
    return absl::OkStatus();
  }

  engine::Journal& journal_;
  const ComparisonInput& input_;
  Comparison result_;
  ProvenRows proven_;
  std::string kept_loss_;  // The id of the newest loss that only the kept state has recorded.
  std::vector<engine::StreamTail> tails_;
  std::vector<StreamId> differing_;  // Lost, or compacted past the kept state.
};

}  // namespace

std::string KeyOfRow(const Record& row) {
  const auto kill = schemas::DecodeAs<schemas::Kill>(row.payload);
  return kill.ok() ? (*kill)->name()->str() : row.key;
}

std::vector<StreamId> DenialStreams() {
  return schemas::StreamsWhere(schemas::HoldsDenials);
}

absl::StatusOr<Comparison> CompareHistories(engine::Journal& journal,
                                            const ComparisonInput& input) {
  return HistoryComparer(journal, input).Run();
}

}  // namespace api::recovery
