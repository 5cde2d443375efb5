// Each transaction begins with the places that it finds in the mirror, and commits the new ones
// with its rows. So a lost commit, a second mirror and a restored target need no care of their own.

#include "api/cli/store/event_mirror.h"

#include <iostream>

#include "api/cli/core/terminal.h"
#include "api/cli/store/event_tables.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/mirror_repair.h"
#include "api/cli/store/print.h"
#include "api/cli/store/row_printer.h"
#include "api/cli/store/store.h"
#include "engine/backend/person_keys_mark.h"
#include "engine/base/await.h"
#include "engine/base/backoff.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

constexpr std::size_t kMirroredBytesOfStatement = std::size_t{1} << 20;
constexpr std::size_t kMirroredBytesOfCommit = std::size_t{32} << 20;

// The row of halo_events.streams whose name ends so says with which schema a stream's records were
// decoded, and up to where. It is no column, because the role may lack the right to add one.
constexpr char kDecodingSuffix[] = "/schema";

using MirroredStreams = std::map<std::string, MirroredStream>;

struct EventMirrorFlags : CatFlags {
  std::vector<std::string> streams = {};
  std::string to_url_file = {};
  bool once = false;
};

// The type jsonb cannot hold one.
bool HasZeroCharacter(std::string_view json) {
  for (std::size_t at = 0; (at = json.find('\\', at)) != std::string_view::npos; at += 2) {
    if (json.substr(at + 1).starts_with("u0000")) {
      return true;
    }
  }
  return false;
}

class EventMirror {
 public:
  // `flags` and `store` must outlive it.
  EventMirror(const EventMirrorFlags& flags, FollowedStore& store, engine::postgres::Options target)
      : flags_(flags), store_(store), target_(std::move(target)) {}

  absl::Status CatchUp() {
    if (!printer_) {
      RETURN_IF_ERROR(Prepare(store_.catalogue()));
    }
    // Compaction can pass the mirror during each sweep, so more than one might never end.
    for (const auto& [name, spec] : streams_) {
      may_sweep_[name] = true;
    }
    for (bool is_current = false; !is_current;) {
      ASSIGN_OR_RETURN(is_current, Step());
      has_worked_ = true;
    }
    return absl::OkStatus();
  }

  bool has_worked() const { return has_worked_; }
  absl::Status CheckAllFitted() const { return printer_->CheckAllFitted(); }

 private:
  // The journal's ends and floors, and its store's id.
  using Seen = std::pair<std::vector<std::pair<engine::Digest, engine::Floor>>, std::string>;

  absl::Status Prepare(const engine::Catalogue& catalogue) {
    if (!StoreLayout::Of(catalogue).is_program) {
      return absl::InvalidArgumentError(
          "this command is for a program's store; the server has a SQL mirror of its own");
    }
    for (const std::string& name : flags_.streams) {
      ASSIGN_OR_RETURN(streams_[name], FindStream(catalogue, name));
    }
    ASSIGN_OR_RETURN(of_bytes_, RowPrinter::Make({.store = {}}, catalogue));
    ASSIGN_OR_RETURN(printer_, RowPrinter::Make(flags_, catalogue));
    return absl::OkStatus();
  }

  // Makes one transaction, unless nothing has changed. Returns whether the mirror is current.
  absl::StatusOr<bool> Step() {
    ASSIGN_OR_RETURN(const auto tails, store_.Tails());
    ASSIGN_OR_RETURN(const engine::Branch branch, ReadNewestBranch(store_.journal()));
    Seen seen{{}, branch.store_id};
    for (const auto& [name, spec] : streams_) {
      seen.first.emplace_back(TailOf(tails, spec.id).digest, TailOf(tails, spec.id).floor);
    }
    if (seen == current_ && !next_check_.HasPassed()) {
      return true;
    }
    current_.reset();
    ASSIGN_OR_RETURN(EventTables tables, EventTables::Begin(target_));
    ASSIGN_OR_RETURN(const MirroredStreams found, tables.ReadStreams());
    RETURN_IF_ERROR(CheckSameStore(found, branch.store_id));
    MirroredStreams mirrored = found;
    ASSIGN_OR_RETURN(const bool is_current, UpdateRows(tables, mirrored));
    ASSIGN_OR_RETURN(auto without_keys, RemovePersonKeys(tables, found, mirrored));
    bool is_proven = true;
    for (const auto& [name, spec] : streams_) {
      const MirroredStream& stream = mirrored[name];
      is_proven = is_proven && stream.floor == TailOf(tails, spec.id).floor;
      RETURN_IF_ERROR(tables.PutStream(
          name, {branch.store_id, printer_->TypeOf(name), stream.after, stream.floor}));
      if (DecidesDecoding(name, found)) {
        RETURN_IF_ERROR(tables.PutStream(
            name + kDecodingSuffix, {branch.store_id, printer_->DecodingOf(name), stream.after}));
      }
    }
    RETURN_IF_ERROR(tables.Commit());
    without_keys_ = std::move(without_keys);
    current_ = is_current && is_proven ? std::optional(std::move(seen)) : std::nullopt;
    next_check_ = engine::Deadline::After(kLongestFollowingPause);
    return is_current;
  }

  absl::StatusOr<bool> UpdateRows(EventTables& tables, MirroredStreams& mirrored) {
    // Another mirror may have got further while this one waited for its turn.
    ASSIGN_OR_RETURN(const auto ends, store_.Tails());
    for (const auto& [name, spec] : streams_) {
      RETURN_IF_ERROR(CheckNotRenamed(store_.catalogue(), spec));
      RETURN_IF_ERROR(FindPlace(spec, TailOf(ends, spec.id).floor, tables, mirrored));
    }
    ASSIGN_OR_RETURN(bool is_current, AddRows(ends, tables, mirrored));
    ASSIGN_OR_RETURN(const auto floors, store_.Tails());
    for (const auto& [name, spec] : streams_) {
      MirroredStream& stream = mirrored[name];
      RETURN_IF_ERROR(is_current ? tables.RemoveAfter(name, stream.after.position())
                                 : absl::OkStatus());
      ASSIGN_OR_RETURN(const bool has_floor,
                       MirrorRepair(store_, tables, spec, stream)
                           .RemoveCompactedRows(TailOf(floors, spec.id).floor, may_sweep_[name]));
      is_current = is_current && has_floor;
    }
    return is_current;
  }

  // Sets a stream's place to the one from which this transaction goes on.
  absl::Status FindPlace(const engine::StreamSpec& spec, const engine::Floor& floor,
                         EventTables& tables, MirroredStreams& mirrored) {
    if (!mirrored.contains(spec.name)) {
      RETURN_IF_ERROR(tables.RemoveAfter(spec.name, {}));
    }
    MirroredStream& stream = mirrored[spec.name];
    RETURN_IF_ERROR(CheckSameForm(spec.name, stream));
    const engine::Checkpoint found = stream.after;
    RETURN_IF_ERROR(MirrorRepair(store_, tables, spec, stream).RemoveLostRows(floor));
    if (DecidesDecoding(spec.name, mirrored)) {
      const MirroredStream& decoded = mirrored[spec.name + kDecodingSuffix];
      if (decoded.type != printer_->DecodingOf(spec.name)) {
        stream.after = {};
      } else if (decoded.after != found && stream.after != engine::Checkpoint()) {
        // A mirror with another schema has added the rows since.
        ASSIGN_OR_RETURN(const bool is_kept, tables.HasRowAt(spec.name, decoded.after));
        stream.after = is_kept ? decoded.after : engine::Checkpoint();
      }
    }
    stream.floor = stream.after == engine::Checkpoint() ? floor : stream.floor;
    return absl::OkStatus();
  }

  // Two mirrors with different schemas would undo each other's work for ever. So the one that has
  // started last decides for as long as it runs, and the other only adds rows.
  bool DecidesDecoding(const std::string& name, const MirroredStreams& mirrored) const {
    const auto decoded = mirrored.find(name + kDecodingSuffix);
    return !printer_->TypeOf(name).empty() &&
           (!has_worked_ || decoded == mirrored.end() || !decoded->second.is_recent ||
            decoded->second.type == printer_->DecodingOf(name));
  }

  // A mirror has keys if it copied them before their table was marked, or if it is of an earlier
  // release. So this also looks at the streams that the flags leave out. Returns `without_keys_`.
  absl::StatusOr<std::map<std::string, engine::Checkpoint>> RemovePersonKeys(
      EventTables& tables, const MirroredStreams& found, const MirroredStreams& mirrored) const {
    engine::Catalogue streams = store_.catalogue();
    std::erase_if(streams, [&](const engine::StreamSpec& spec) {
      return has_worked_ && !mirrored.contains(spec.name);
    });
    ASSIGN_OR_RETURN(const auto marked,
                     engine::FindPersonKeys(store_.backend().key_value(), streams,
                                            engine::Deadline::Infinite()));
    std::map<std::string, engine::Checkpoint> without_keys;
    for (const engine::StreamId id : marked) {
      const std::string& name = NameOf(streams, id);
      const auto place_in = [&name](const MirroredStreams& all) {
        return all.contains(name) ? all.at(name).after : engine::Checkpoint();
      };
      if (!without_keys_.contains(name) || without_keys_.at(name) != place_in(found)) {
        RETURN_IF_ERROR(tables.RemovePayloads(name));
      }
      without_keys[name] = place_in(mirrored);
    }
    return without_keys;
  }

  // A wrong or emptied source would otherwise look like a restore, and empty the mirror.
  static absl::Status CheckSameStore(const MirroredStreams& mirrored, const std::string& id) {
    for (const auto& [name, stream] : mirrored) {
      if (!stream.store_id.empty() && stream.store_id != id) {
        return absl::FailedPreconditionError(
            "the mirror belongs to the store " + stream.store_id +
            "; give this one another database, or drop the schema halo_events");
      }
    }
    return absl::OkStatus();
  }

  // A forgotten flag would take every payload away from the queries.
  absl::Status CheckSameForm(const std::string& name, const MirroredStream& mirrored) const {
    if (mirrored.after == engine::Checkpoint() ||
        mirrored.type.empty() == printer_->TypeOf(name).empty()) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        "the mirror has " + name +
        (mirrored.type.empty() ? " without a schema" : " as " + mirrored.type) +
        "; give the same --schema and --root-type, or delete its row of halo_events.streams");
  }

  // The rows replace any that the mirror has at their positions, and move its places. It passes
  // every gap, because MirrorRepair finds the rows that were replaced. Returns whether it has all.
  absl::StatusOr<bool> AddRows(std::span<const engine::StreamTail> ends, EventTables& tables,
                               MirroredStreams& mirrored) {
    engine::MergedCheckpoint added;
    std::vector<FollowedWalk> walks;
    for (const auto& [name, spec] : streams_) {
      added.Set(spec.id, mirrored[name].after);
      walks.emplace_back(store_, spec,
                         engine::WalkOptions{.stream = spec.id,
                                             .after = BoundAt(mirrored[name].after),
                                             .last = BoundAt(EndOfStream(ends, spec.id)),
                                             .passes_gap = engine::AnyGap});
    }
    std::string lines;
    std::size_t bytes = 0;
    const auto send = [&]() -> absl::Status {
      for (const auto& [name, spec] : streams_) {
        const engine::Checkpoint last = added.Of(spec.id);
        if (const auto before = std::exchange(mirrored[name].after, last); before != last) {
          RETURN_IF_ERROR(tables.RemoveAfter(name, before.position(), last.position()));
        }
      }
      return lines.empty() ? absl::OkStatus() : tables.AddRecords(std::exchange(lines, {}) + "]");
    };
    engine::Tx tx = {};
    bool is_current = true;
    const auto add = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      // A commit has only whole writes.
      if (std::exchange(tx, row.tx) != row.tx && bytes >= kMirroredBytesOfCommit) {
        is_current = false;
        return false;
      }
      added.Pass(row);
      ASSIGN_OR_RETURN(std::string line, printer_->Line(store_, row));
      if (HasZeroCharacter(line)) {
        ASSIGN_OR_RETURN(line, of_bytes_->Line(store_, row));
      }
      bytes += line.size();
      lines.append(lines.empty() ? "[" : ",").append(line);
      RETURN_IF_ERROR(lines.size() < kMirroredBytesOfStatement ? absl::OkStatus() : send());
      return true;
    };
    RETURN_IF_ERROR(engine::MergeWalks(walks, engine::Deadline::Infinite(), add));
    RETURN_IF_ERROR(send());
    return is_current;
  }

  const EventMirrorFlags& flags_;
  FollowedStore& store_;
  const engine::postgres::Options target_;
  std::map<std::string, engine::StreamSpec> streams_;
  std::optional<RowPrinter> printer_;
  std::optional<RowPrinter> of_bytes_;  // It has no schema.
  std::optional<Seen> current_;         // The mirror had all of this at its last commit.
  engine::Deadline next_check_ = engine::Deadline::Infinite();  // It finds a restored target.
  std::map<std::string, bool> may_sweep_;
  // At its last commit, the mirror had these tables of PersonKeys up to there, and none of the
  // keys.
  std::map<std::string, engine::Checkpoint> without_keys_;
  bool has_worked_ = false;
};

// A wrong flag shows at once. Once the mirror has worked, it waits for whatever fails to come back.
absl::Status MirrorEvents(const EventMirrorFlags& flags, Format /*format*/, std::ostream& /*out*/) {
  ASSIGN_OR_RETURN(auto target,
                   DatabaseOptionsOf({"", flags.to_url_file, flags.store.insecure_tls}));
  FollowedStore store(flags.store);
  EventMirror mirror(flags, store, std::move(target));
  engine::Duration pause = {};
  bool has_warned = false;
  const auto catch_up = [&] {
    RETURN_IF_ERROR(mirror.CatchUp());
    pause = {};
    // A mirror that never ends has no exit code that could tell of this.
    if (const absl::Status fitted = mirror.CheckAllFitted();
        !fitted.ok() && !flags.once && !std::exchange(has_warned, true)) {
      std::cerr << "warning: " << engine::MessageOf(fitted) << "\n";
    }
    return absl::OkStatus();
  };
  while (true) {
    absl::Status status = store.Follow(catch_up, [&] { return !flags.once; });
    if (status.ok()) {
      return mirror.CheckAllFitted();
    }
    if (flags.once || !mirror.has_worked()) {
      return status;
    }
    std::cerr << "the mirror was not updated, and tries again: "
              << Printable(engine::MessageOf(status)) << "\n";
    pause = engine::NextPause(pause, kFollowingPause, kLongestFollowingPause);
    engine::SleepFor(pause);
  }
}

}  // namespace

void AddJournalMirror(Command& journal) {
  Command& mirror = journal.AddCommand(
      "mirror", "keep a program's records in a table of Postgres",
      "halo journal mirror --data-dir ./data --stream orders --to-database-url-file url");
  auto& flags = mirror.Bind(MirrorEvents);
  AddStorageFlags(mirror, flags.store);
  mirror.Add("--stream", &flags.streams, "a stream to mirror; repeat it for each",
             {.required = true, .one_at_a_time = true});
  mirror.Add("--to-database-url-file", &flags.to_url_file,
             "file that holds the URL of the mirror's database", {.required = true});
  mirror.Add("--once", &flags.once, "end when the mirror is current");
  AddSchemaFlags(mirror, flags);
}

}  // namespace api::cli
