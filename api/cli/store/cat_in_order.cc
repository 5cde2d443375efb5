// `halo journal cat --in-order`.

#include <set>
#include <sstream>

#include "api/cli/store/cat.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/ordered_rows.h"
#include "api/cli/store/print.h"
#include "api/cli/store/row_printer.h"
#include "api/common/terminal_text.h"
#include "engine/base/status_macros.h"
#include "engine/store/own_streams.h"

namespace api::cli {
namespace {

// The checkpoint of a line from which no reader can go on.
constexpr char kPartialCheckpoint[] = "partial";

// Chooses the streams of `--in-order`. By default those are a program's streams of events, because
// a purge would make the reader begin again.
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
      made.rows_.Add(spec, after.Of(spec.id));
    }
    for (const engine::StreamSpec& spec : flags.stream.empty() ? catalogue : engine::Catalogue()) {
      if (after.streams().contains(spec.id)) {
        made.rows_.Add(spec, after.Of(spec.id));
        made.decided_.insert(spec.id);
      }
    }
    if (made.rows_.checkpoint() != after) {
      return absl::InvalidArgumentError(
          "the checkpoint has a place in a stream that this command does not read; name that in "
          "--stream, let the role read it, or begin again from the start");
    }
    return made;
  }

  // Only its records say whether a stream holds states.
  absl::StatusOr<OrderedRows*> RowsAt(engine::Journal& journal,
                                      std::span<const engine::StreamTail> tails) {
    if (are_named_) {
      return &rows_;
    }
    for (const engine::StreamSpec& spec : journal.catalogue()) {
      const engine::Position end = TailOf(tails, spec.id).position;
      if (end == engine::Position::kBeforeFirst || decided_.contains(spec.id) ||
          spec.name.starts_with(engine::kOwnStreamPrefix)) {
        continue;
      }
      ASSIGN_OR_RETURN(const auto last,
                       journal.ReadStream(spec.id, end, 1, engine::Deadline::Infinite()));
      if (last.empty()) {
        return absl::AbortedError("history changed: stream " + spec.name + " has lost records");
      }
      if ((last.front().flags & engine::kStateRecord) == 0) {
        rows_.Add(spec, {});
      }
      decided_.insert(spec.id);
    }
    return &rows_;
  }

 private:
  OrderedRows rows_;
  bool are_named_ = false;
  std::set<engine::StreamId> decided_;
};

}  // namespace

absl::Status CatInOrder(const CatFlags& flags, std::ostream& out) {
  std::optional<RowPrinter> printer;
  OrderedStreams streams;
  FollowedStore store(flags.store);
  const auto print_news = [&]() -> absl::Status {
    if (!printer) {
      ASSIGN_OR_RETURN(printer, RowPrinter::Make(flags, store.catalogue()));
      ASSIGN_OR_RETURN(streams, OrderedStreams::Make(flags, store.catalogue()));
    }
    ASSIGN_OR_RETURN(const auto tails, store.Tails());
    ASSIGN_OR_RETURN(OrderedRows* const rows, streams.RowsAt(store.journal(), tails));
    const auto print = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(std::string line, printer->Line(store, row));
      const std::string checkpoint =
          rows->is_below_a_floor() ? kPartialCheckpoint : rows->checkpoint().ToString();
      line.insert(1, R"("checkpoint":")" + checkpoint + R"(",)");
      return (out << PrintableJson(line) << "\n").good();
    };
    const absl::Status printed = rows->Read(store, tails, print).status();
    out.flush();
    return printed;
  };
  RETURN_IF_ERROR(store.Follow(print_news, [&] { return flags.follow && out.good(); }));
  return printer->CheckAllFitted();
}

}  // namespace api::cli
