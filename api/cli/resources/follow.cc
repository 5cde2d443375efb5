#include "api/cli/resources/follow.h"

#include <iostream>
#include <map>
#include <utility>

#include "api/cli/core/terminal.h"
#include "api/cli/resources/targets.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/statuses/keys.h"

namespace api::cli::resources {
namespace {

// An event holds a record of at most 1 MiB, in which each byte may need an escape.
constexpr std::size_t kMaxEventLineBytes = std::size_t{16} << 20;

class Follower {
 public:
  Follower(ResourceClient& client, const FollowRequest& request, const SightingHandler& handler)
      : client_(client), request_(request), handler_(handler) {
    for (const JsonValue& resource : request.only) {
      ids_.insert(TextAt(resource, "id"));
      known_[TextAt(resource, "id")] = resource;
    }
  }

  absl::Status Run() {
    RETURN_IF_ERROR(ListAll());
    client_.set_deadline(request_.deadline);
    engine::Duration pause = kFirstPause;
    bool has_warned = false;
    const bool waits = !request_.deadline.HasPassed();
    while (goes_on_ && !request_.deadline.HasPassed()) {
      has_heard_ = false;
      const absl::Status status = cursor_.empty() ? ListAll() : Listen();
      if (!status.ok() && !absl::IsUnavailable(status)) {
        return status;
      }
      if (has_heard_) {
        pause = kFirstPause;
        has_warned = false;
      } else if (!status.ok() && !request_.deadline.HasPassed() &&
                 !std::exchange(has_warned, true)) {
        std::cerr << PrintableLines(engine::MessageOf(status)) << "; trying again\n";
      }
      if (goes_on_) {
        BackOff(pause, request_.deadline);
      }
    }
    // The last watch may have been dead.
    if (goes_on_ && waits && !ids_.empty()) {
      client_.set_deadline(engine::Deadline::After(kLastLookTime));
      if (absl::Status status = ListAll(); !status.ok() && !absl::IsUnavailable(status)) {
        return status;
      }
    }
    return goes_on_ ? absl::DeadlineExceededError("timed out") : absl::OkStatus();
  }

 private:
  absl::Status ListAll() {
    const std::string& plural = request_.kind->plural;
    ASSIGN_OR_RETURN(Found found, ids_.empty() ? client_.List(plural, request_.query)
                                               : client_.ListByIds(plural, ids_, request_.query));
    std::set<std::string> expected;
    for (const auto& entry : known_) {
      expected.insert(entry.first);
    }
    if (request_.on_report) {
      last_reports_.clear();
      for (const JsonValue& item : found.items) {
        request_.on_report(TextAt(item, "id"), "");
      }
    }
    RETURN_IF_ERROR(Report(std::move(found.items), std::move(expected)));
    cursor_ = found.cursor;
    is_cursor_new_ = true;
    return cursor_.empty() ? absl::DataLossError("the server's list has no X-Halo-Cursor")
                           : absl::OkStatus();
  }

  // Compares `items` with what is known. Those of `expected` that are not among them are gone.
  absl::Status Report(JsonArray items, std::set<std::string> expected) {
    using enum Sighting::Type;
    RETURN_IF_ERROR(AddNames(client_, "", items));
    for (const JsonValue& item : items) {
      expected.erase(TextAt(item, "id"));
    }
    std::erase_if(expected, [this](const std::string& id) { return !known_.contains(id); });
    ASSIGN_OR_RETURN(Found left, client_.ListByIds(request_.kind->plural, expected,
                                                   {.is_brief = request_.query.is_brief}));
    RETURN_IF_ERROR(AddNames(client_, "", left.items));
    std::vector<Sighting> sightings;
    for (const JsonValue& item : items) {
      JsonValue& known = known_[TextAt(item, "id")];
      if (is_first_ || known != item) {
        sightings.push_back({is_first_ || known.is_null() ? kAdded : kChanged, item});
        known = item;
      }
    }
    for (const JsonValue& item : left.items) {
      sightings.push_back({kLeft, item});
      expected.erase(TextAt(item, "id"));
      known_.erase(TextAt(item, "id"));
    }
    for (const std::string& id : expected) {
      sightings.push_back({kRemoved, std::move(known_[id])});
      known_.erase(id);
    }
    if (std::exchange(is_first_, false) || !sightings.empty()) {
      ASSIGN_OR_RETURN(goes_on_, handler_(sightings));
    }
    return absl::OkStatus();
  }

  std::string WatchParameters() const {
    std::string kind = request_.kind->kind;
    // More ids than fit into a search are picked from the events of the whole kind.
    std::string search =
        ids_.empty() || ids_.size() > kIdsPerSearch ? request_.query.search : SearchIn("id", ids_);
    if (std::set<std::string> kinds = request_.related_kinds; !kinds.empty()) {
      kinds.insert(std::exchange(kind, {}));
      search = SearchIn("kind", kinds);
    }
    return EncodeForm({{"streams", "resources,statuses"},
                       {"kind", kind},
                       {"search", search},
                       {"cursor", cursor_}});
  }

  absl::Status Listen() {
    Stream stream;
    absl::Status taken;
    const absl::Status ended = client_.Watch(WatchParameters(), [&](std::string_view bytes) {
      taken = Take(bytes, stream);
      return taken.ok() && goes_on_;
    });
    // A server that has lost its store refuses the cursors of the old one with 400.
    const bool is_foreign = absl::IsFailedPrecondition(ended) && !is_cursor_new_;
    if (GUARD_AGAINST("cli.watch-gone",
                      absl::IsOutOfRange(ended) || is_foreign || absl::IsOutOfRange(taken))) {
      cursor_.clear();
      return absl::OkStatus();
    }
    // A proxy may hold back the events of every watch.
    if (absl::IsUnavailable(ended) && !ids_.empty()) {
      cursor_.clear();
    }
    return taken.ok() ? ended : taken;
  }

  // Stream is the state of one connection's server-sent events.
  struct Stream {
    std::string unread;
    std::string id;
    std::string event;
    std::string data;
  };

  // The cursor moves only after the changes before it were reported.
  absl::Status Take(std::string_view bytes, Stream& stream) {
    has_heard_ = true;
    is_cursor_new_ = false;
    std::string reached = cursor_;
    std::set<std::string> woken;
    for (std::size_t end = 0; (end = bytes.find('\n')) != std::string_view::npos;) {
      const std::string whole = std::exchange(stream.unread, {}).append(bytes.substr(0, end));
      bytes.remove_prefix(end + 1);
      const std::string_view line = engine::Trim(whole, "\r");
      const std::string_view value = engine::Trim(line.substr(line.find(':') + 1));
      if (line.starts_with("id:")) {
        stream.id = value;
      } else if (line.starts_with("event:")) {
        stream.event = value;
      } else if (line.starts_with("data:")) {
        stream.data += value;
      } else if (line.empty()) {
        RETURN_IF_ERROR(
            Wake(std::exchange(stream.event, {}), std::exchange(stream.data, {}), woken));
        reached = stream.id.empty() ? reached : stream.id;
      }
    }
    stream.unread += bytes;
    if (stream.unread.size() + stream.data.size() > kMaxEventLineBytes) {
      return absl::DataLossError("an event of the watch is too long");
    }
    ASSIGN_OR_RETURN(Found found, client_.ListByIds(request_.kind->plural, woken, request_.query));
    RETURN_IF_ERROR(Report(std::move(found.items), std::move(woken)));
    cursor_ = reached;
    return absl::OkStatus();
  }

  // After its other final events the server closes the stream, and the watch resumes.
  absl::Status Wake(const std::string& event, const std::string& data,
                    std::set<std::string>& woken) {
    if (event == "damaged") {
      return absl::DataLossError(
          "the server's history is damaged; `halo journal verify` says where");
    }
    const JsonParse parsed = ParseJson(data, JsonNumbers::kNearest, /*allow_nul=*/true);
    if (event == "gone" || (!data.empty() && !parsed.ok())) {
      return absl::OutOfRangeError("the changes are unknown, so the resources must be listed");
    }
    const JsonValue record = parsed.value.value_or(nullptr);
    const std::string key = TextAt(record, "key");
    const projections::StatusKey parts(key);
    if (request_.on_report && !parts.adapter.empty() && IsNewReport(key, record)) {
      request_.on_report(parts.resource_id, parts.adapter);
    }
    const std::string id(parts.resource_id);
    const std::string& kind = request_.kind->kind;
    // Only the events that have a resource name its kind.
    const bool may_be_of_kind = request_.related_kinds.empty() || known_.contains(id);
    if (!id.empty() && TextOr(record, "resource.kind", may_be_of_kind ? kind : "") == kind &&
        (ids_.empty() || ids_.contains(id))) {
      woken.insert(id);
    }
    return absl::OkStatus();
  }

  // Most reports only renew the last one, and each would make all dependents read their input.
  bool IsNewReport(const std::string& key, const JsonValue& event) {
    const JsonValue& report = ValueAt(event, "record");
    if (ListAt(report, "conditions").empty()) {
      last_reports_.erase(key);
      return true;
    }
    std::string text = CanonicalJson(ValueAt(report, "observed_generation")) +
                       CanonicalJson(ValueAt(report, "data"));
    for (const JsonValue& condition : ListAt(report, "conditions")) {
      text += TextAt(condition, "type") + TextAt(condition, "status");
    }
    const std::size_t hash = std::hash<std::string>()(text);
    return std::exchange(last_reports_[key], hash) != hash;
  }

  ResourceClient& client_;
  const FollowRequest& request_;
  const SightingHandler& handler_;
  std::set<std::string> ids_;
  std::map<std::string, JsonValue> known_;
  std::map<std::string, std::size_t> last_reports_;  // It maps a report's key to a hash.
  std::string cursor_;                               // It is empty if the resources must be listed.
  bool is_cursor_new_ = false;
  bool is_first_ = true;
  bool has_heard_ = false;
  bool goes_on_ = true;
};

}  // namespace

absl::Status Follow(ResourceClient& client, const FollowRequest& request,
                    const SightingHandler& handler) {
  return Follower(client, request, handler).Run();
}

}  // namespace api::cli::resources
