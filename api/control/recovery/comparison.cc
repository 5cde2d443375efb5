#include "api/control/recovery/comparison.h"

#include <algorithm>

#include "api/control/recovery/tables.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "projections/audit.h"
#include "projections/kill_list.h"
#include "schemas/killswitch_generated.h"

namespace api::recovery {
namespace {

using engine::Position;
using engine::Record;
using engine::StreamId;

// A search makes a few dozen queries.
constexpr std::chrono::seconds kCommonRowSearchTime(20);

bool HasRemovals(StreamId stream) {
  return stream == schemas::kDevicesStream || stream == schemas::kDirectoryStream ||
         stream == schemas::kResourcesStream;
}

// Collects the keys of one stream that differ between two views.
struct KeyCollector {
  void Add(std::string key, std::optional<KeyState> ours, std::optional<KeyState> theirs) {
    // The keys of the streams with removals are random ids.
    has_equal_record = has_equal_record || (ours && theirs && HasRemovals(stream));
    if (!ours || !theirs || !(ours->payload == theirs->payload)) {
      keys[std::move(key)] = {std::move(ours), std::move(theirs)};
    } else if (ours->position == theirs->position) {
      has_equal_record = true;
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
  bool has_equal_record = false;
};

class HistoryComparer {
 public:
  HistoryComparer(engine::Journal& journal, const ComparisonInput& input)
      : journal_(journal), input_(input), result_{input.kept, input.now} {}

  absl::StatusOr<Comparison> Run() && {
    ASSIGN_OR_RETURN(tails_, journal_.Tails(StepDeadline()));
    fork_ = engine::FindFork(*input_.kept, *input_.now, schemas::kLineageStream);
    // An older release's snapshot lacks the lineage of its history.
    if (projections::StoreIdIn(*input_.kept).empty()) {
      fork_.latest = std::min(input_.kept->tx, input_.now->tx);
    }
    RETURN_IF_ERROR(CompareCursors());
    FindEarlierHistory();
    for (const StreamId stream : input_.streams) {
      CollectKeys(stream);
    }
    AddListedDevices();
    ASSIGN_OR_RETURN(result_.is_foreign, IsOfAnotherStore());
    // This only gives people the time of the fork.
    LastProvenRow(schemas::kAuditStream, TailOf(schemas::kAuditStream).position).IgnoreError();
    for (auto& [stream, differences] : result_.streams) {
      if (!differences.keys.empty()) {
        RETURN_IF_ERROR(FindCommonRow(stream, differences));
        RETURN_IF_ERROR(ReadLaterRows(stream, differences));
        RETURN_IF_ERROR(ReadCommonRecords(stream, differences));
      }
    }
    return std::move(result_);
  }

 private:
  const engine::StreamTail& TailOf(StreamId stream) const {
    return *std::ranges::find(tails_, stream, &engine::StreamTail::stream);
  }

  // Returns the position of the damaged row, if that is why a read has failed. Such a row proves
  // nothing, just like one that compaction has removed.
  std::optional<Position> NoteDamage(const absl::Status& read) const {
    const std::optional<Position> position = engine::DamagedPositionOf(read);
    if (position) {
      engine::Log(
          engine::Severity::kWarning, "the recovery goes on without a damaged row",
          {{"error", engine::MessageOf(engine::WithStreamName(journal_.catalogue(), read))}});
    }
    return position;
  }

  // Returns nothing if the row is damaged or gone.
  absl::StatusOr<std::optional<Record>> SoundRowFrom(StreamId stream, Position position) const {
    absl::StatusOr<Record> row = engine::ReadRowFrom(journal_, stream, position, StepDeadline());
    if (NoteDamage(row.status()) || engine::IsHistoryChanged(row.status())) {
      return std::nullopt;
    }
    return row;
  }

  absl::StatusOr<std::optional<Record>> LastSoundRow(
      StreamId stream, Position end, absl::FunctionRef<bool(const Record&)> accepts) const {
    while (true) {
      auto last = engine::FindLastRow(journal_, stream, {.last = end},
                                      engine::Deadline::After(kCommonRowSearchTime), accepts);
      const std::optional<Position> damaged = NoteDamage(last.status());
      if (!damaged) {
        return last;
      }
      end = Position{Raw(std::min(*damaged, end)) - 1};
    }
  }

  void NoteCommon(const HistoryPoint& point) {
    if (point.tx <= fork_.latest && point.tx > result_.common.tx) {
      result_.common = point;
    }
  }

  absl::Status CompareCursors() {
    for (const engine::StreamView& stream : input_.kept->streams) {
      if (stream.position == Position::kBeforeFirst) {
        continue;
      }
      const engine::StreamTail& tail = TailOf(stream.stream);
      absl::StatusOr<bool> is_stored =
          stream.position == tail.position && stream.digest == tail.digest;
      if (stream.position < tail.position) {
        is_stored = engine::HasCursor(journal_, {stream.stream, stream.position, stream.digest},
                                      StepDeadline());
      }
      const bool is_unknown =
          absl::IsOutOfRange(is_stored.status()) || NoteDamage(is_stored.status());
      RETURN_IF_ERROR(is_unknown ? absl::OkStatus() : is_stored.status());
      if (is_unknown ? stream.tx <= fork_.proven : *is_stored) {
        NoteCommon({stream.tx, stream.at});
        continue;
      }
      differing_.push_back(stream.stream);
      if (!is_unknown || stream.tx > fork_.latest) {
        result_.lost_streams.push_back(stream.stream);
        result_.head = {std::max(result_.head.tx, stream.tx), std::max(result_.head.at, stream.at)};
      }
      // If rows vanish within one incarnation, a replica that had not read them begins no branch.
      if (GUARD_AGAINST("recovery.unmarked-fork", stream.tx <= fork_.proven)) {
        fork_.proven = projections::LineageIn(*input_.kept).BranchAt(fork_.proven).tx;
      }
    }
    if (!result_.is_lost()) {
      result_.head = {input_.kept->tx, input_.kept->at};
    }
    newest_equal_end_ = result_.common.at;
    return absl::OkStatus();
  }

  void FindEarlierHistory() {
    const auto since = LossesOnlyIn(*input_.now, *input_.kept);
    const engine::Tx restored_to = since.empty() ? input_.now->tx : since.back().recorded_after;
    for (const projections::Loss& loss : LossesOnlyIn(*input_.kept, *input_.now)) {
      if (GUARD_AGAINST("recovery.earlier-head",
                        loss.common.tx < restored_to && restored_to < loss.head.tx)) {
        result_.earlier_history = restored_to;
      }
    }
  }

  void CollectKeys(StreamId stream) {
    if (std::ranges::count(differing_, stream) == 0 &&
        (result_.earlier_history == engine::Tx::kBeforeFirst || !HasRemovals(stream))) {
      return;
    }
    if (!input_.now->Find(stream)->health.ok()) {
      result_.is_partial = true;
      return;
    }
    KeyCollector collector{*input_.kept, *input_.now, stream};
    collector.Collect();
    result_.streams[stream] = {.floor = TailOf(stream).floor.position,
                               .keys = std::move(collector.keys)};
    has_equal_record_ = has_equal_record_ || collector.has_equal_record;
  }

  // Neither state may have such a device, but the plan needs its rows.
  void AddListedDevices() {
    for (const auto& row : KeptImage<projections::Recovery>(*input_.kept).writes()) {
      if (result_.streams.contains(schemas::kRecoveryStream) &&
          schemas::Text(row.entry->table().action()) == "device.enroll") {
        StreamDifferences& devices = result_.streams[schemas::kDevicesStream];
        devices.floor = TailOf(schemas::kDevicesStream).floor.position;
        devices.keys.try_emplace(row.entry->table().target()->str());
      }
    }
  }

  // Two histories without the same id are of one store if they share a record from before the ids.
  absl::StatusOr<bool> IsOfAnotherStore() {
    const engine::Branch& ours = projections::LineageIn(*input_.kept).newest();
    const engine::Branch& theirs = projections::LineageIn(*input_.now).newest();
    if (ours.store_id == theirs.store_id && (!ours.store_id.empty() || !result_.is_lost())) {
      return false;
    }
    if (ours.is_detached || theirs.is_detached || fork_.latest == engine::Tx::kBeforeFirst) {
      return !ours.store_id.empty() || theirs.store_id.empty() ||
             projections::LineageIn(*input_.now).BranchAt(result_.common.tx).store_id !=
                 theirs.store_id;
    }
    KeyCollector resources{*input_.kept, *input_.now, schemas::kResourcesStream};
    resources.Collect();
    ASSIGN_OR_RETURN(const auto entry, SoundRowFrom(schemas::kAuditStream, Position{1}));
    const auto has_entry = [&entry](const engine::ViewPtr& audit) {
      const auto& index = KeptImage<projections::AuditTrail>(*audit).index();
      return entry && index.HasHash(Raw(entry->position), engine::AuditHash(entry->payload.view()));
    };
    return !GUARD("recovery.shared-record", result_.common.tx != engine::Tx::kBeforeFirst ||
                                                has_equal_record_ || resources.has_equal_record ||
                                                std::ranges::any_of(input_.audits, has_entry));
  }

  // Older releases can write an equal row in both histories, but not after the clock has moved on.
  absl::StatusOr<std::optional<Record>> LastProvenRow(StreamId stream, Position end) {
    ASSIGN_OR_RETURN(auto last, LastSoundRow(stream, end, [this](const Record& row) {
                       return GUARD("recovery.fork", row.tx <= fork_.proven) ||
                              row.at < newest_equal_end_;
                     }));
    NoteCommon(last ? HistoryPoint{last->tx, last->at} : HistoryPoint());
    return last;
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
      return row.tx <= fork_.latest && next.digest == engine::ChainDigest(row.digest, next);
    };
    end = std::min(end, Position{Raw(kept.back()->record.position) - 1});
    ASSIGN_OR_RETURN(const auto last, LastSoundRow(stream, end, [&](const Record& row) {
                       return is_earlier(row) || is_continued(row);
                     }));
    return last && is_earlier(*last) ? std::nullopt : last;
  }

  absl::Status FindCommonRow(StreamId stream, StreamDifferences& differences) {
    const Position end =
        std::min(input_.now->Find(stream)->position, input_.kept->Find(stream)->position);
    ASSIGN_OR_RETURN(std::optional<Record> common, LastContinuedRow(stream, end));
    differences.is_exact = common || fork_.is_certain();
    if (!common) {
      ASSIGN_OR_RETURN(common, LastProvenRow(stream, end));
    }
    if (common) {
      NoteCommon({common->tx, common->at});
      differences.common = common->position;
    }
    return absl::OkStatus();
  }

  // Reads a stream from after the common row to where the current view has it.
  absl::Status ReadLaterRows(StreamId stream, StreamDifferences& differences) {
    const engine::StreamView& end = *input_.now->Find(stream);
    const auto walk_after = [&](Position position) {
      return engine::StreamWalk(journal_, {.stream = stream,
                                           .after = {position},
                                           .last = {end.position, end.digest},
                                           .passes_gap = engine::AnyGap});
    };
    engine::StreamWalk walk = walk_after(differences.common);
    while (true) {
      const absl::StatusOr<const Record*> row = walk.Next(StepDeadline());
      if (const std::optional<Position> damaged = NoteDamage(row.status())) {
        walk = walk_after(std::min(*damaged, end.position));
        continue;
      }
      RETURN_IF_ERROR(row.status());
      if (*row == nullptr) {
        return walk.cursor().position == end.position
                   ? absl::OkStatus()
                   : absl::AbortedError("the store was compacted while it was compared");
      }
      if (const auto key = differences.keys.find(KeyOfRow(**row)); key != differences.keys.end()) {
        key->second.rows.push_back(**row);
      }
    }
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
      if ((stream == schemas::kDirectoryStream || stream == schemas::kResourcesStream ||
           GUARD_AGAINST("recovery.kind-at-fork", stream == schemas::kKindsStream)) &&
          previous != Position::kBeforeFirst && previous <= differences.common) {
        ASSIGN_OR_RETURN(const auto row, SoundRowFrom(stream, previous));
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
  engine::Fork& fork_ = result_.fork;
  engine::Timestamp newest_equal_end_;  // Of the kept streams whose last row the store has.
  bool has_equal_record_ = false;
  std::vector<engine::StreamTail> tails_;
  std::vector<StreamId> differing_;  // Lost, or compacted past the kept state.
};

}  // namespace

std::vector<projections::Loss> LossesOnlyIn(const engine::View& view, const engine::View& other) {
  using projections::LossTable;
  std::vector<projections::Loss> losses = KeptImage<projections::Recovery>(view).Losses();
  std::erase_if(losses, [&known = KeptImage<projections::Recovery>(other)](const auto& loss) {
    return known.Lookup<LossTable>(LossTable::KeyFor(loss.id)) != nullptr;
  });
  return losses;
}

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
