// `halo journal cat --in-order`.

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
// a purge would make the reader begin again, and a table of persons' keys must not spread.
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
      } else if (!spec.name.starts_with(engine::kOwnStreamPrefix)) {
        made.undecided_.push_back(spec);
      }
    }
    if (made.rows_.checkpoint() != after) {
      return absl::InvalidArgumentError(
          "the checkpoint has a place in a stream that this command does not read");
    }
    return made;
  }

  // Only its records say whether a stream holds states.
  absl::StatusOr<OrderedRows*> RowsAt(engine::Journal& journal,
                                      std::span<const engine::StreamTail> tails) {
    for (auto spec = undecided_.begin(); spec != undecided_.end();) {
      const engine::Position end = TailOf(tails, spec->id).position;
      if (end == engine::Position::kBeforeFirst) {
        ++spec;
        continue;
      }
      ASSIGN_OR_RETURN(const auto last,
                       journal.ReadStream(spec->id, end, 1, engine::Deadline::Infinite()));
      if (last.empty()) {
        return absl::AbortedError("history changed: stream " + spec->name + " has lost records");
      }
      if ((last.front().flags & engine::kStateRecord) == 0) {
        rows_.Add(*spec, {});
      }
      spec = undecided_.erase(spec);
    }
    return &rows_;
  }

 private:
  OrderedRows rows_;
  engine::Catalogue undecided_;
};

}  // namespace

absl::Status CatInOrder(const CatFlags& flags, std::ostream& out) {
  std::optional<RowPrinter> printer;
  OrderedStreams streams;
  const auto print_news = [&](engine::Journal& journal) -> absl::Status {
    if (!printer) {
      ASSIGN_OR_RETURN(printer, RowPrinter::Make(flags, journal.catalogue()));
      ASSIGN_OR_RETURN(streams, OrderedStreams::Make(flags, journal.catalogue()));
    }
    ASSIGN_OR_RETURN(const auto tails, journal.Tails(engine::Deadline::Infinite()));
    ASSIGN_OR_RETURN(OrderedRows* const rows, streams.RowsAt(journal, tails));
    const auto print = [&](const engine::Record& row) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(std::string line,
                       printer->Line(row, NameOf(journal.catalogue(), row.stream)));
      const std::string checkpoint =
          rows->is_below_a_floor() ? kPartialCheckpoint : rows->checkpoint().ToString();
      line.insert(1, R"("checkpoint":")" + checkpoint + R"(",)");
      return (out << PrintableJson(line) << "\n").good();
    };
    const absl::Status printed = rows->Read(journal, tails, print).status();
    out.flush();
    return printed;
  };
  RETURN_IF_ERROR(FollowStore(flags.store, print_news, [&] { return flags.follow && out.good(); }));
  return printer->CheckAllFitted();
}

}  // namespace api::cli
