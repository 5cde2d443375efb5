// `halo journal cat` and `tail`.

#include "api/cli/cat.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/cli/commands.h"
#include "api/cli/print.h"
#include "api/cli/row_printer.h"
#include "api/cli/storage.h"
#include "api/cli/terminal.h"
#include "api/common/json_path.h"
#include "api/common/terminal_text.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "projections/search/json_scan.h"

namespace api::cli {
namespace {

using engine::Deadline;
using engine::Record;
using engine::StreamSpec;

constexpr engine::Duration kPause = std::chrono::milliseconds(500);

// Where a reader is in one stream.
struct Place {
  StreamSpec spec;
  std::uint64_t next = 1;
};

bool IsPast(const Place& place, const CatFlags& flags) {
  return flags.to.has_value() && place.next > *flags.to;
}

// Prints what is there of one stream.
absl::Status CatStream(engine::Journal& journal, const CatFlags& flags, RowPrinter& printer,
                       Place& place, std::ostream& out) {
  while (!IsPast(place, flags)) {
    ASSIGN_OR_RETURN(const std::vector<Record> rows,
                     journal.ReadStream(place.spec.id, engine::Position{place.next}, kRowsAtOnce,
                                        Deadline::Infinite()));
    if (rows.empty()) {
      break;
    }
    for (const Record& row : rows) {
      if (flags.to.has_value() && Raw(row.position) > *flags.to) {
        place.next = Raw(row.position);
        return absl::OkStatus();
      }
      RETURN_IF_ERROR(CheckRow(row, place.spec.name));
      ASSIGN_OR_RETURN(const std::string line, printer.Line(row, place.spec.name));
      out << PrintableJson(line) << "\n";
      place.next = Raw(row.position) + 1;
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Place>> PlacesOf(engine::Journal& journal, const CatFlags& flags) {
  std::vector<Place> places;
  if (flags.stream.empty()) {
    for (const StreamSpec& spec : journal.catalogue()) {
      places.push_back({spec});
    }
  } else {
    ASSIGN_OR_RETURN(StreamSpec spec, FindStream(journal.catalogue(), flags.stream));
    places.push_back({std::move(spec)});
  }
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(Deadline::Infinite()));
  for (Place& place : places) {
    const auto tail = std::ranges::find(tails, place.spec.id, &engine::StreamTail::stream);
    const bool from_the_end = flags.tail && tail != tails.end();
    place.next =
        std::max<std::uint64_t>(flags.from.value_or(from_the_end ? Raw(tail->position) + 1 : 1), 1);
  }
  return places;
}

absl::Status CatAll(engine::Journal& journal, const CatFlags& flags, RowPrinter& printer,
                    std::vector<Place>& places, std::ostream& out) {
  for (Place& place : places) {
    RETURN_IF_ERROR(CatStream(journal, flags, printer, place, out));
  }
  out.flush();
  return absl::OkStatus();
}

void Pause() {
  engine::Mutex mutex;
  engine::CondVar never;
  const auto end = Deadline::After(kPause);
  engine::MutexLock lock(mutex);
  while (never.WaitUntil(mutex, end)) {
  }
}

absl::StatusOr<bool> HasMore(engine::Journal& journal, const std::vector<Place>& places) {
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(Deadline::Infinite()));
  return std::ranges::any_of(places, [&](const Place& place) {
    const auto tail = std::ranges::find(tails, place.spec.id, &engine::StreamTail::stream);
    return tail != tails.end() && Raw(tail->position) >= place.next;
  });
}

// A data directory is opened anew after it was written to: what was opened shows one moment.
absl::Status Follow(std::unique_ptr<engine::Engine> store, std::string mark, const CatFlags& flags,
                    RowPrinter& printer, std::vector<Place>& places, std::ostream& out) {
  const auto is_past = [&](const Place& place) { return IsPast(place, flags); };
  while (out.good() && !std::ranges::all_of(places, is_past)) {
    if (!flags.store.data_dir.empty()) {
      store.reset();  // An open snapshot would keep the server's write-ahead log growing.
    }
    Pause();
    if (!flags.store.data_dir.empty()) {
      std::string now = WrittenMark(flags.store);
      if (now == mark) {
        continue;
      }
      mark = std::move(now);
      ASSIGN_OR_RETURN(store, OpenStore(flags.store, Stores::kAny));
    }
    // One question a pause, however many streams there are.
    ASSIGN_OR_RETURN(const bool has_more, HasMore(store->journal(), places));
    if (has_more) {
      RETURN_IF_ERROR(CatAll(store->journal(), flags, printer, places, out));
    }
  }
  return absl::OkStatus();
}

// Returns the body as it came, so that records keep the order of their members and their numbers.
absl::StatusOr<std::string> FetchRecords(const RecordsFlags& flags, const Place& place) {
  ASSIGN_OR_RETURN(const std::string name, PathSegment(place.spec.name));
  const std::string path =
      absl::StrFormat("/api/v1/streams/%s/records?from=%d&limit=%d&below_floor=true%s", name,
                      place.next, kRowsAtOnce, flags.mask.show_secrets ? "&show_secrets=true" : "");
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

// Prints a server's records of one stream, at least up to `head`.
absl::Status CatServedStream(const RecordsFlags& flags, std::uint64_t head, Place& place,
                             std::ostream& out) {
  while (place.next <= head && !IsPast(place, flags) && out.good()) {
    ASSIGN_OR_RETURN(const std::string page, FetchRecords(flags, place));
    const std::uint64_t asked = place.next;
    for (projections::search::JsonMembers rows(RawMemberOf(page, "records")); rows.Next();) {
      const std::string_view digits = RawMemberOf(rows.value().text, "position");
      std::uint64_t position = 0;
      std::from_chars(digits.data(), digits.data() + digits.size(), position);
      if (position < place.next) {
        return absl::DataLossError("the server's records are out of order");
      }
      place.next = position;
      if (IsPast(place, flags)) {
        return absl::OkStatus();
      }
      out << Printable(PrintableJson(rows.value().text)) << "\n";
      ++place.next;
    }
    if (place.next == asked) {
      return absl::DataLossError(absl::StrFormat("the server has no record %d of stream %s", asked,
                                                 Printable(place.spec.name)));
    }
  }
  return absl::OkStatus();
}

// Asks for all heads at once, and prints the streams that have records after their place.
absl::Status CatServedStreams(const RecordsFlags& flags, std::map<std::string, Place>& places,
                              std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue list,
                   HavingMember("streams", CallServer(flags.server, "streams")));
  for (const JsonValue& stream : ListAt(list, "streams")) {
    const std::string name = TextAt(stream, "name");
    if (!flags.stream.empty() && name != flags.stream) {
      continue;
    }
    const auto head = static_cast<std::uint64_t>(std::clamp(NumberAt(stream, "head"), 0.0, 1e18));
    const Place first{{.name = name},
                      std::max<std::uint64_t>(flags.from.value_or(flags.tail ? head + 1 : 1), 1)};
    RETURN_IF_ERROR(CatServedStream(flags, head, places.emplace(name, first).first->second, out));
  }
  out.flush();
  return places.empty() ? absl::NotFoundError("there is no stream " + flags.stream)
                        : absl::OkStatus();
}

absl::Status CatServer(const RecordsFlags& flags, std::ostream& out) {
  RETURN_IF_ERROR(CheckRange(flags.from.value_or(1), flags.to));
  if (flags.schema) {
    return absl::InvalidArgumentError(kSchemaIsForPrograms);
  }
  if (!flags.mask.show_secrets && flags.mask.fields != engine::kDefaultMaskedFields) {
    return absl::InvalidArgumentError(
        "a server masks records by its own setting; leave out --log-masking-sensitive-fields and "
        "HYPERFLEET_LOGGING_MASKING_FIELDS, or name its store");
  }
  std::map<std::string, Place> places;
  const auto is_past = [&](const auto& named) { return IsPast(named.second, flags); };
  RETURN_IF_ERROR(CatServedStreams(flags, places, out));
  while (flags.follow && out.good() && !std::ranges::all_of(places, is_past)) {
    Pause();
    RETURN_IF_ERROR(CatServedStreams(flags, places, out));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PrintRecords(const RecordsFlags& flags, Format /*format*/, std::ostream& out) {
  if (!flags.store.data_dir.empty() || !flags.store.database_url_file.empty()) {
    return JournalCat(flags, out);
  }
  if (!HasServer(flags.server)) {
    return absl::InvalidArgumentError("name one of --data-dir, --database-url-file and --server");
  }
  return CatServer(flags, out);
}

absl::Status JournalCat(const CatFlags& flags, std::ostream& out) {
  RETURN_IF_ERROR(CheckRange(flags.from.value_or(1), flags.to));
  // Taken before the store is opened: what is written in between is looked for once too often.
  std::string mark = WrittenMark(flags.store);
  ASSIGN_OR_RETURN(auto store, OpenStore(flags.store, Stores::kAny));
  ASSIGN_OR_RETURN(std::vector<Place> places, PlacesOf(store->journal(), flags));
  ASSIGN_OR_RETURN(RowPrinter printer, RowPrinter::Make(flags, store->journal().catalogue()));
  RETURN_IF_ERROR(CatAll(store->journal(), flags, printer, places, out));
  if (flags.follow) {
    RETURN_IF_ERROR(Follow(std::move(store), std::move(mark), flags, printer, places, out));
  }
  return printer.CheckAllFitted();
}

}  // namespace api::cli
