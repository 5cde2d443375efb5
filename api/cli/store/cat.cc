// `halo journal cat` and `tail`.

#include "api/cli/store/cat.h"

#include <algorithm>
#include <charconv>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/cli/core/terminal.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/follow.h"
#include "api/cli/store/row_printer.h"
#include "api/cli/store/storage.h"
#include "api/cli/store/stream_place.h"
#include "api/common/json_path.h"
#include "api/common/terminal_text.h"
#include "engine/base/await.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/search/json_scan.h"

namespace api::cli {
namespace {

using engine::Record;
using engine::StreamSpec;

struct NamedEnd {
  std::string stream;
  engine::Checkpoint end;
};

// The command's places in the streams that its flags choose, in the store's order.
class CatPlaces {
 public:
  static absl::StatusOr<CatPlaces> Make(const CatFlags& flags) {
    ASSIGN_OR_RETURN(const RecordRange range, RecordRange::Parse(flags.from, flags.to));
    if (range.after.has_value() && flags.stream.empty()) {
      return absl::InvalidArgumentError("a checkpoint is of one stream, so it needs --stream");
    }
    return CatPlaces(flags, range);
  }

  // Takes the ends of all the store's streams.
  absl::Status TakeEnds(std::vector<NamedEnd> ends) {
    std::erase_if(ends, [this](const NamedEnd& named) {
      return !flags_.stream.empty() && named.stream != flags_.stream;
    });
    if (ends.empty()) {
      return absl::NotFoundError("there is no stream " + flags_.stream);
    }
    const bool is_start = places_.empty();
    if (is_start) {
      const auto position = [](const NamedEnd& named) { return named.end.position(); };
      RETURN_IF_ERROR(range_.CheckBeginsBy(position(std::ranges::max(ends, {}, position))));
    }
    for (const auto& [stream, end] : ends) {
      if (std::ranges::find(places_, stream, &StreamPlace::stream) == places_.end()) {
        RecordRange range = range_;
        // All records of a stream that appears later are new.
        if (is_start && flags_.tail && !flags_.from && !flags_.since) {
          range.first = Raw(end.position()) + 1;
        }
        places_.emplace_back(stream, range);
      }
    }
    for (StreamPlace& place : places_) {
      const auto named = std::ranges::find(ends, place.stream(), &NamedEnd::stream);
      RETURN_IF_ERROR(place.TakeEnd(named == ends.end() ? engine::Checkpoint() : named->end));
    }
    return absl::OkStatus();
  }

  // Calls `print_page` until each stream is printed up to its end.
  absl::Status Print(absl::FunctionRef<absl::Status(StreamPlace&)> print_page, std::ostream& out) {
    for (StreamPlace& place : places_) {
      while (place.has_more() && out.good()) {
        RETURN_IF_ERROR(print_page(place));
      }
    }
    out.flush();
    return absl::OkStatus();
  }

  bool WaitsForMore(const std::ostream& out) const {
    return flags_.follow && out.good() && !std::ranges::all_of(places_, &StreamPlace::is_past);
  }

 private:
  CatPlaces(const CatFlags& flags, const RecordRange& range) : flags_(flags), range_(range) {}

  const CatFlags& flags_;
  RecordRange range_;
  std::vector<StreamPlace> places_;
};

// It asks one question if nothing is new, however many streams there are.
absl::Status CatStoredStreams(FollowedStore& store, RowPrinter& printer, CatPlaces& places,
                              const RowFilter& filter, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto tails, store.Tails());
  std::vector<NamedEnd> ends;
  for (const StreamSpec& spec : store.catalogue()) {
    ends.push_back({spec.name, EndOfStream(tails, spec.id)});
  }
  RETURN_IF_ERROR(places.TakeEnds(std::move(ends)));
  const auto print = [&](std::vector<Record> rows) -> absl::StatusOr<bool> {
    RETURN_IF_ERROR(store.Annotate(rows));
    for (const Record& row : rows) {
      ASSIGN_OR_RETURN(const std::string line, printer.Line(store, row));
      out << PrintableJson(line) << "\n";
    }
    return out.good();
  };
  const auto print_page = [&](StreamPlace& place) -> absl::Status {
    if (filter.is_set()) {
      return place.ReadChosen(store.journal(), filter, print);
    }
    ASSIGN_OR_RETURN(std::vector<Record> rows, place.ReadPage(store.journal()));
    return print(std::move(rows)).status();
  };
  return places.Print(print_page, out);
}

// Returns the body as it came, so that records keep the order of their members and their numbers.
absl::StatusOr<std::string> FetchRecords(const RecordsFlags& flags, const StreamPlace& place) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(place.stream()));
  const std::string path = absl::StrFormat(
      "/api/v1/streams/%s/records?from=%d&limit=%d&below_floor=true%s", name, Raw(place.next()),
      kRowsAtOnce, flags.mask.show_secrets ? "&show_secrets=true" : "");
  ASSIGN_OR_RETURN(const TransferRequest request, AuthorizedRequest(flags.server, path));
  ASSIGN_OR_RETURN(TransferAnswer answer, Transfer(request, std::atomic<bool>(false)));
  if (answer.status != 200) {
    const JsonValue refusal = ParseJson(answer.body).value.value_or(nullptr);
    return absl::AbortedError(absl::StrFormat("the server answered %d: %s%s", answer.status,
                                              Printable(TextAt(refusal, "error")),
                                              AdviceForRefusal(flags.server, answer)));
  }
  return std::move(answer.body);
}

std::string_view RawMemberOf(std::string_view object, const std::string& key) {
  return projections::search::FindMember(object, {&key, 1}).text;
}

// Returns 0 unless the text begins with such a number.
std::uint64_t LeadingNumberOf(std::string_view text, int base) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, base);
  return number;
}

absl::Status CatServedPage(const RecordsFlags& flags, StreamPlace& place, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string page, FetchRecords(flags, place));
  const engine::Position from = place.next();
  for (projections::search::JsonMembers lines(RawMemberOf(page, "records"));
       !place.is_past() && lines.Next();) {
    const std::string_view line = lines.value().text;
    const auto number = [line](const std::string& key, int base) {
      return LeadingNumberOf(engine::Trim(RawMemberOf(line, key), "\""), base);
    };
    Record row;
    row.position = engine::Position{number("position", 10)};
    row.checksum = number("checksum", 16);
    row.digest = engine::Digest{number("digest", 16)};
    ASSIGN_OR_RETURN(const bool is_in_range, place.TakeServed(row));
    if (is_in_range) {
      out << Printable(PrintableJson(line)) << "\n";
    }
  }
  return place.next() == from ? LostRecordsError(place.stream()) : absl::OkStatus();
}

absl::Status CatServedStreams(const RecordsFlags& flags, CatPlaces& places, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue list,
                   HavingMember("streams", CallServer(flags.server, "streams")));
  std::vector<NamedEnd> ends;
  for (const JsonValue& stream : ListAt(list, "streams")) {
    const auto head = static_cast<std::uint64_t>(std::clamp(NumberAt(stream, "head"), 0.0, 1e18));
    const engine::Digest digest{LeadingNumberOf(TextAt(stream, "digest"), 16)};
    ends.push_back({TextAt(stream, "name"), {engine::Position{head}, digest}});
  }
  RETURN_IF_ERROR(places.TakeEnds(std::move(ends)));
  return places.Print([&](StreamPlace& place) { return CatServedPage(flags, place, out); }, out);
}

absl::Status CatServer(const RecordsFlags& flags, std::ostream& out) {
  ASSIGN_OR_RETURN(CatPlaces places, CatPlaces::Make(flags));
  if (flags.schema) {
    return absl::InvalidArgumentError(kSchemaIsForPrograms);
  }
  if (!flags.mask.show_secrets && flags.mask.fields != engine::kDefaultMaskedFields) {
    return absl::InvalidArgumentError(
        "a server masks records by its own setting; leave out --log-masking-sensitive-fields and "
        "HYPERFLEET_LOGGING_MASKING_FIELDS, or name its store");
  }
  RETURN_IF_ERROR(CatServedStreams(flags, places, out));
  while (places.WaitsForMore(out)) {
    engine::SleepFor(kFollowingPause);
    RETURN_IF_ERROR(CatServedStreams(flags, places, out));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PrintRecords(const RecordsFlags& flags, Format /*format*/, std::ostream& out) {
  if (!flags.store.data_dir.empty() || !flags.store.database_url_file.empty()) {
    return JournalCat(flags, out);
  }
  if (flags.in_order || flags.key || flags.since) {
    const char* flag = flags.key ? "--key" : flags.since ? "--since" : "--in-order";
    return absl::InvalidArgumentError(
        absl::StrFormat("%s needs --data-dir or --database-url-file", flag));
  }
  if (!HasServer(flags.server)) {
    return absl::InvalidArgumentError("name one of --data-dir, --database-url-file and --server");
  }
  return CatServer(flags, out);
}

absl::Status JournalCat(const CatFlags& flags, std::ostream& out) {
  if (flags.in_order) {
    return CatInOrder(flags, out);
  }
  ASSIGN_OR_RETURN(CatPlaces places, CatPlaces::Make(flags));
  ASSIGN_OR_RETURN(const RowFilter filter, RowFilter::Of(flags));
  std::optional<RowPrinter> printer;
  FollowedStore store(flags.store);
  const auto print_news = [&]() -> absl::Status {
    if (!printer) {
      ASSIGN_OR_RETURN(printer, RowPrinter::Make(flags, store.catalogue()));
    }
    return CatStoredStreams(store, *printer, places, filter, out);
  };
  RETURN_IF_ERROR(store.Follow(print_news, [&] { return places.WaitsForMore(out); }));
  return printer->CheckAllFitted();
}

}  // namespace api::cli
