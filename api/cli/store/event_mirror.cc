// Each transaction begins with the places that it finds in the mirror, and commits the new ones
// with its rows. So a lost commit, a second mirror and a restored target need no care of their own.

#include "api/cli/store/event_mirror.h"

#include <iostream>

#include "api/cli/core/terminal.h"
#include "api/cli/store/event_tables.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/ordered_rows.h"
#include "api/cli/store/print.h"
#include "api/cli/store/row_printer.h"
#include "api/cli/store/store.h"
#include "engine/base/await.h"
#include "engine/base/backoff.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

constexpr std::size_t kMirroredBytesOfStatement = std::size_t{1} << 20;
constexpr std::size_t kMirroredBytesOfCommit = std::size_t{32} << 20;
constexpr engine::Duration kLongestMirrorPause = std::chrono::seconds(10);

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

// Returns the newest place that the mirror shares with the journal, whose stream ends at `tail`.
// Compaction leaves gaps, so a compacted stream that has lost its place shares none.
absl::StatusOr<engine::Checkpoint> SharedPlace(engine::Journal& journal,
                                               const engine::StreamSpec& spec,
                                               const engine::StreamTail& tail, EventTables& tables,
                                               const MirroredStream& mirrored) {
  const auto is_in_journal = [&](engine::Checkpoint place) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(const auto rows, journal.ReadStream(spec.id, place.position(), 1,
                                                         engine::Deadline::Infinite()));
    return !rows.empty() && engine::Checkpoint::After(rows.front()) == place;
  };
  if (mirrored.after == engine::Checkpoint()) {
    return mirrored.after;
  }
  ASSIGN_OR_RETURN(const bool is_kept, is_in_journal(mirrored.after));
  if (is_kept || tail.floor != engine::Floor() || mirrored.floor != engine::Floor()) {
    return is_kept ? mirrored.after : engine::Checkpoint();
  }
  engine::Checkpoint shared;
  for (std::uint64_t lost = Raw(mirrored.after.position()); Raw(shared.position()) + 1 < lost;) {
    const engine::Position middle{(Raw(shared.position()) + lost) / 2};
    ASSIGN_OR_RETURN(const engine::Checkpoint place, tables.CheckpointAt(spec.name, middle));
    ASSIGN_OR_RETURN(const bool is_shared,
                     place == engine::Checkpoint() ? false : is_in_journal(place));
    shared = is_shared ? place : shared;
    lost = is_shared ? lost : Raw(middle);
  }
  return shared;
}

// Removes the rows that a restore, a purge or compaction has removed from the journal.
absl::Status RemoveLostRows(engine::Journal& journal, const engine::StreamSpec& spec,
                            const engine::StreamTail& tail, EventTables& tables,
                            MirroredStream& mirrored) {
  ASSIGN_OR_RETURN(mirrored.after, SharedPlace(journal, spec, tail, tables, mirrored));
  if (tail.floor != mirrored.floor) {
    bool fits = mirrored.floor.position < tail.floor.position &&
                tail.floor.position <= mirrored.after.position();
    if (fits) {
      ASSIGN_OR_RETURN(fits, tables.Compact(spec.name, mirrored.floor, tail.floor));
    }
    mirrored.after = fits ? mirrored.after : engine::Checkpoint();
    mirrored.floor = tail.floor;
  }
  return tables.RemoveAfter(spec.name, mirrored.after.position());
}

class EventMirror {
 public:
  EventMirror(const EventMirrorFlags& flags, engine::postgres::Options target)
      : flags_(flags), target_(std::move(target)) {}

  absl::Status CatchUp(engine::Journal& journal) {
    if (!printer_) {
      RETURN_IF_ERROR(Prepare(journal.catalogue()));
    }
    for (bool is_current = false; !is_current;) {
      ASSIGN_OR_RETURN(is_current, Step(journal));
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
  absl::StatusOr<bool> Step(engine::Journal& journal) {
    ASSIGN_OR_RETURN(const auto tails, journal.Tails(engine::Deadline::Infinite()));
    ASSIGN_OR_RETURN(const engine::Branch branch, ReadNewestBranch(journal));
    Seen seen{{}, branch.store_id};
    for (const auto& [name, spec] : streams_) {
      seen.first.emplace_back(TailOf(tails, spec.id).digest, TailOf(tails, spec.id).floor);
    }
    if (seen == current_ && !next_check_.HasPassed()) {
      return true;
    }
    ASSIGN_OR_RETURN(EventTables tables, EventTables::Begin(target_));
    ASSIGN_OR_RETURN(auto mirrored, tables.ReadStreams());
    RETURN_IF_ERROR(CheckSameStore(mirrored, branch.store_id));
    // Another mirror may have got further than `tails` while this one waited.
    ASSIGN_OR_RETURN(const auto ends, journal.Tails(engine::Deadline::Infinite()));
    OrderedRows rows;
    for (const auto& [name, spec] : streams_) {
      RETURN_IF_ERROR(CheckSameType(spec, mirrored[name]));
      RETURN_IF_ERROR(RemoveLostRows(journal, spec, TailOf(ends, spec.id), tables, mirrored[name]));
      rows.Add(spec, mirrored[name].after, mirrored[name].floor);
    }
    ASSIGN_OR_RETURN(const bool is_current, AddRows(journal, ends, rows, tables));
    for (const auto& [name, spec] : streams_) {
      RETURN_IF_ERROR(
          tables.PutStream(name, {branch.store_id, printer_->TypeOf(spec.id),
                                  rows.checkpoint().Of(spec.id), mirrored[name].floor}));
    }
    RETURN_IF_ERROR(tables.Commit());
    current_ = is_current ? std::optional(std::move(seen)) : std::nullopt;
    next_check_ = engine::Deadline::After(kLongestMirrorPause);
    return is_current;
  }

  // A wrong or emptied source would otherwise look like a restore, and empty the mirror.
  static absl::Status CheckSameStore(const std::map<std::string, MirroredStream>& mirrored,
                                     const std::string& id) {
    for (const auto& [name, stream] : mirrored) {
      if (!stream.store_id.empty() && stream.store_id != id) {
        return absl::FailedPreconditionError(
            "the mirror belongs to the store " + stream.store_id +
            "; give this one another database, or drop the schema halo_events");
      }
    }
    return absl::OkStatus();
  }

  // Queries would silently miss the rows of the other form.
  absl::Status CheckSameType(const engine::StreamSpec& spec, const MirroredStream& mirrored) const {
    if (mirrored.after == engine::Checkpoint() || mirrored.type == printer_->TypeOf(spec.id)) {
      return absl::OkStatus();
    }
    return absl::FailedPreconditionError(
        "the mirror has " + spec.name +
        (mirrored.type.empty() ? " without a schema" : " as " + mirrored.type) +
        "; give the same --schema and --root-type, or delete its row of halo_events.streams");
  }

  absl::StatusOr<bool> AddRows(engine::Journal& journal, std::span<const engine::StreamTail> ends,
                               OrderedRows& rows, EventTables& tables) {
    std::string lines;
    std::size_t bytes = 0;
    const auto send = [&] {
      return lines.empty() ? absl::OkStatus() : tables.AddRecords(std::exchange(lines, {}) + "]");
    };
    const auto add = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      const std::string& name = NameOf(journal.catalogue(), row.stream);
      ASSIGN_OR_RETURN(std::string line, printer_->Line(row, name));
      if (HasZeroCharacter(line)) {
        ASSIGN_OR_RETURN(line, of_bytes_->Line(row, name));
      }
      bytes += line.size();
      lines.append(lines.empty() ? "[" : ",").append(line);
      RETURN_IF_ERROR(lines.size() < kMirroredBytesOfStatement ? absl::OkStatus() : send());
      return bytes < kMirroredBytesOfCommit;
    };
    ASSIGN_OR_RETURN(const bool is_current, rows.Read(journal, ends, add));
    RETURN_IF_ERROR(send());
    return is_current;
  }

  const EventMirrorFlags& flags_;
  const engine::postgres::Options target_;
  std::map<std::string, engine::StreamSpec> streams_;
  std::optional<RowPrinter> printer_;
  std::optional<RowPrinter> of_bytes_;  // It has no schema.
  std::optional<Seen> current_;         // The mirror had all of this at its last commit.
  engine::Deadline next_check_ = engine::Deadline::Infinite();  // It finds a restored target.
  bool has_worked_ = false;
};

// A wrong flag shows at once. Once the mirror has worked, it waits for whatever fails to come back.
absl::Status MirrorEvents(const EventMirrorFlags& flags, Format /*format*/, std::ostream& /*out*/) {
  ASSIGN_OR_RETURN(auto target,
                   DatabaseOptionsOf({"", flags.to_url_file, flags.store.insecure_tls}));
  EventMirror mirror(flags, std::move(target));
  engine::Duration pause = {};
  const auto catch_up = [&](engine::Journal& journal) {
    RETURN_IF_ERROR(mirror.CatchUp(journal));
    pause = {};
    return absl::OkStatus();
  };
  while (true) {
    absl::Status status = FollowStore(flags.store, catch_up, [&] { return !flags.once; });
    if (status.ok()) {
      return mirror.CheckAllFitted();
    }
    if (flags.once || !mirror.has_worked()) {
      return status;
    }
    std::cerr << "the mirror was not updated, and tries again: "
              << Printable(engine::MessageOf(status)) << "\n";
    pause = engine::NextPause(pause, kFollowingPause, kLongestMirrorPause);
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
