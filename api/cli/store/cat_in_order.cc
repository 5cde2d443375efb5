// `halo journal cat --in-order`.

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

#include "api/cli/store/cat.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/print.h"
#include "api/cli/store/row_printer.h"
#include "api/common/terminal_text.h"
#include "engine/base/status_macros.h"
#include "engine/store/own_streams.h"

namespace api::cli {
namespace {

// The checkpoint of a line from which no reader can go on.
constexpr char kPartialCheckpoint[] = "partial";

// Chooses the streams of `--in-order`, and keeps its places in them. By default those are a
// program's streams of events, because a purge would make the reader begin again.
class OrderedStreams {
 public:
  static absl::StatusOr<OrderedStreams> Make(const CatFlags& flags,
                                             const engine::Catalogue& catalogue) {
    if (flags.to) {
      return absl::InvalidArgumentError(
          "--to is a position in one stream, so --in-order does not take it");
    }
    if (flags.from == kPartialCheckpoint) {
      return absl::OutOfRangeError(
          "the reader has stopped among the compacted records of a table; begin again from the "
          "start");
    }
    OrderedStreams made;
    made.are_named_ = !flags.stream.empty();
    ASSIGN_OR_RETURN(const auto after,
                     engine::MergedCheckpoint::Parse(flags.from.value_or("start")));
    std::istringstream names(flags.stream);
    for (std::string name; std::getline(names, name, ',');) {
      ASSIGN_OR_RETURN(const engine::StreamSpec spec, FindStream(catalogue, name));
      made.Add(spec, after.Of(spec.id));
    }
    for (const engine::StreamSpec& spec : flags.stream.empty() ? catalogue : engine::Catalogue()) {
      if (after.streams().contains(spec.id)) {
        made.Add(spec, after.Of(spec.id));
        made.decided_.insert(spec.id);
      }
    }
    if (made.checkpoint_ != after) {
      return absl::InvalidArgumentError(
          "the checkpoint has a place in a stream that this command does not read; name that in "
          "--stream, let the role read it, or begin again from the start");
    }
    return made;
  }

  // Returns a walk of each stream up to `tails`. Compaction leaves gaps below a stream's floor, and
  // a reader from the start may pass them for as long as that floor stays.
  absl::StatusOr<std::vector<FollowedWalk>> WalksTo(FollowedStore& store,
                                                    std::span<const engine::StreamTail> tails,
                                                    const RowFilter& filter) {
    RETURN_IF_ERROR(are_named_ ? absl::OkStatus() : AddStreamsOfEvents(store.journal(), tails));
    std::vector<FollowedWalk> walks;
    for (auto& [id, stream] : streams_) {
      RETURN_IF_ERROR(CheckNotRenamed(store.catalogue(), stream.spec));
      const engine::Checkpoint after = checkpoint_.Of(id);
      if (after == engine::Checkpoint()) {
        stream.began_below = TailOf(tails, id).floor;
      }
      const auto is_first = [first = stream.began_below](const engine::Floor& floor) {
        return floor == first;
      };
      walks.emplace_back(store, stream.spec,
                         engine::WalkOptions{.stream = id,
                                             .after = BoundAt(after),
                                             .last = BoundAt(EndOfStream(tails, id)),
                                             .passes_gap = is_first},
                         filter);
    }
    return walks;
  }

  // Moves past the rows that `--since` has left out, so that no later command prints them. They
  // come before all that it prints. REQUIRES: each walk has been asked for its first row.
  void PassOlderRows(const std::vector<FollowedWalk>& walks) {
    for (const FollowedWalk& walk : walks) {
      if (const auto& after = walk.after_older()) {
        checkpoint_.Set(walk.stream().id, *after);
      }
    }
  }

  // Moves past the rows that a filter has left out, once the walks to `tails` have ended.
  void PassAll(std::span<const engine::StreamTail> tails) {
    for (const auto& [id, stream] : streams_) {
      checkpoint_.Set(id, EndOfStream(tails, id));
    }
  }

  // Moves past the row, and returns the checkpoint of its line. Below such a floor, the reader has
  // left out rows before it got those that replaced them, and a restore could bring the former
  // back.
  std::string Pass(const engine::Record& row) {
    checkpoint_.Pass(row);
    const bool is_below_a_floor = std::ranges::any_of(streams_, [this](const auto& entry) {
      return checkpoint_.Of(entry.first).position() < entry.second.began_below.position;
    });
    return is_below_a_floor ? kPartialCheckpoint : checkpoint_.ToString();
  }

 private:
  struct Stream {
    engine::StreamSpec spec;
    engine::Floor began_below = {};
  };

  void Add(const engine::StreamSpec& spec, engine::Checkpoint after) {
    checkpoint_.Set(spec.id, after);
    streams_.emplace(spec.id, Stream{spec});
  }

  // Only its records say whether a stream holds states.
  absl::Status AddStreamsOfEvents(engine::Journal& journal,
                                  std::span<const engine::StreamTail> tails) {
    for (const engine::StreamSpec& spec : journal.catalogue()) {
      const engine::Position end = TailOf(tails, spec.id).position;
      if (end == engine::Position::kBeforeFirst || decided_.contains(spec.id) ||
          spec.name.starts_with(engine::kOwnStreamPrefix)) {
        continue;
      }
      ASSIGN_OR_RETURN(
          const engine::Record last,
          Explained(spec, ReadRowFrom(journal, spec.id, end, engine::Deadline::Infinite())));
      if ((last.flags & engine::kStateRecord) == 0) {
        Add(spec, {});
      }
      decided_.insert(spec.id);
    }
    return absl::OkStatus();
  }

  std::map<engine::StreamId, Stream> streams_;
  engine::MergedCheckpoint checkpoint_;
  bool are_named_ = false;
  std::set<engine::StreamId> decided_;
};

}  // namespace

absl::Status CatInOrder(const CatFlags& flags, std::ostream& out) {
  ASSIGN_OR_RETURN(const RowFilter filter, RowFilter::Of(flags));
  std::optional<RowPrinter> printer;
  OrderedStreams streams;
  FollowedStore store(flags.store);
  const auto print_news = [&]() -> absl::Status {
    if (!printer) {
      ASSIGN_OR_RETURN(printer, RowPrinter::Make(flags, store.catalogue()));
      ASSIGN_OR_RETURN(streams, OrderedStreams::Make(flags, store.catalogue()));
    }
    ASSIGN_OR_RETURN(const auto tails, store.Tails());
    ASSIGN_OR_RETURN(std::vector<FollowedWalk> walks, streams.WalksTo(store, tails, filter));
    bool is_first = true;
    const auto print = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      if (std::exchange(is_first, false)) {
        streams.PassOlderRows(walks);
      }
      ASSIGN_OR_RETURN(std::string line, printer->Line(store, row));
      line.insert(1, R"("checkpoint":")" + streams.Pass(row) + R"(",)");
      return (out << PrintableJson(line) << "\n").good();
    };
    const absl::Status printed = engine::MergeWalks(walks, engine::Deadline::Infinite(), print);
    out.flush();
    if (printed.ok() && filter.is_set()) {
      streams.PassAll(tails);
    }
    return absl::IsOutOfRange(printed)
               ? absl::OutOfRangeError(engine::MessageOf(printed) +
                                       " before it was read; begin again from the start")
               : printed;
  };
  RETURN_IF_ERROR(store.Follow(print_news, [&] { return flags.follow && out.good(); }));
  return printer->CheckAllFitted();
}

}  // namespace api::cli
