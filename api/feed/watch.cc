// GET /api/v1/watch: the records of some streams, as they come.

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <absl/strings/str_format.h>

#include "api/access/visibility.h"
#include "api/dispatch/parameters.h"
#include "api/feed/handlers.h"
#include "api/feed/renewal_events.h"
#include "api/feed/watch_event.h"
#include "api/feed/watch_stream.h"
#include "api/http/problem.h"
#include "api/replica/cursor.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/search/parser.h"
#include "schemas/streams.h"

namespace api {
namespace {

struct Wanted {
  std::vector<engine::StreamId> streams;  // Ascending, each once.
  std::optional<HistoryCursor> from;      // Empty: from now on.
  // A search on conditions adds `statuses` to `streams`. `from` may lack that stream then.
  std::optional<WatchSelection> selection = {};
};

// Streams that are open to whoever may read resources; the others are for operators.
bool IsOfResources(engine::StreamId stream) {
  return stream == schemas::kResourcesStream || stream == schemas::kStatusesStream;
}

// What can be watched: whatever the main lane follows.
std::optional<engine::StreamId> FindStream(Feed& feed, std::string_view name) {
  for (const engine::StreamSpec& spec : feed.store().journal().catalogue()) {
    if (spec.name == name && feed.store().main().Last()->Find(spec.id) != nullptr) {
      return spec.id;
    }
  }
  return std::nullopt;
}

std::variant<Response, std::vector<engine::StreamId>> ParseStreams(Feed& feed, const Call& call) {
  std::vector<std::string_view> names = QueryItems(*call.request, "streams");
  if (names.empty()) {
    names.emplace_back("resources");
  }
  std::vector<engine::StreamId> streams;
  for (const std::string_view name : names) {
    const std::optional<engine::StreamId> stream = FindStream(feed, name);
    if (!stream) {
      return ControlError(400, absl::StrFormat("there is no stream '%s' to watch", name));
    }
    if (!GUARD("watch.admin", call.caller.is_admin || IsOfResources(*stream))) {
      if (call.gate != nullptr) {
        return ControlError(403, "admin permission required");
      }
      Response refusal = ControlError(401, absl::StrFormat("login required to watch '%s'", name));
      refusal.With("WWW-Authenticate", "Bearer");
      return refusal;
    }
    streams.push_back(*stream);
  }
  std::ranges::sort(streams);
  streams.erase(std::unique(streams.begin(), streams.end()), streams.end());
  return streams;
}

// The part of a cursor that is about these streams; empty when it lacks one.
std::optional<HistoryCursor> PartOf(const HistoryCursor& cursor,
                                    const std::vector<engine::StreamId>& streams) {
  HistoryCursor part{.tx = cursor.tx, .streams = {}};
  for (const engine::StreamId stream : streams) {
    const auto found = std::ranges::find(cursor.streams, stream, &engine::StreamCursor::stream);
    if (found == cursor.streams.end()) {
      return std::nullopt;
    }
    part.streams.push_back(*found);
    if (GUARD_AGAINST("watch.within-renewal", stream == schemas::kStatusesStream)) {
      part.before_renewal = cursor.before_renewal;
    }
  }
  return part;
}

absl::StatusOr<std::optional<WatchSelection>> ParseSelection(
    const Call& call, const std::vector<engine::StreamId>& streams) {
  const auto kind = QueryValue(*call.request, "kind");
  const auto search = QueryValue(*call.request, "search");
  if (!kind && !search) {
    return std::optional<WatchSelection>();
  }
  if (streams.front() != schemas::kResourcesStream ||
      !std::ranges::all_of(streams, IsOfResources)) {
    return absl::InvalidArgumentError(
        "kind and search need streams=resources or streams=resources,statuses");
  }
  WatchSelection selection{.tenant = call.caller.tenant, .shows_statuses = streams.size() > 1};
  if (search) {
    ASSIGN_OR_RETURN(projections::search::Node node, projections::search::ParseSearch(*search));
    selection.search = std::make_shared<const projections::search::Node>(std::move(node));
  }
  return std::optional(std::move(selection));
}

std::variant<Response, Wanted> ParseWatch(Feed& feed, const Call& call) {
  auto streams = ParseStreams(feed, call);
  if (auto* refusal = std::get_if<Response>(&streams)) {
    return std::move(*refusal);
  }
  Wanted wanted{.streams = std::get<std::vector<engine::StreamId>>(std::move(streams)), .from = {}};
  auto selection = ParseSelection(call, wanted.streams);
  if (!selection.ok()) {
    return ControlError(400, engine::MessageOf(selection.status()));
  }
  wanted.selection = *std::move(selection);
  const std::vector<engine::StreamId> named = wanted.streams;
  if (wanted.selection && wanted.selection->ReadsConditions()) {
    wanted.streams = {schemas::kResourcesStream, schemas::kStatusesStream};
  }
  // A client that connects again still has the first address: what it saw last counts.
  const std::vector<std::string_view> last = HeaderItems(*call.request, "Last-Event-ID");
  const auto token = last.empty() ? QueryValue(*call.request, "cursor") : last.front();
  if (token) {
    const std::optional<HistoryCursor> cursor = feed.store().cursors().Read(*token);
    if (!cursor) {
      return ControlError(400, "the cursor is not a cursor of this store");
    }
    wanted.from = PartOf(*cursor, wanted.streams);
    if (!wanted.from) {
      wanted.from = PartOf(*cursor, named);
    }
    if (!wanted.from) {
      return ControlError(400, "the cursor belongs to a watch of other streams");
    }
  }
  return wanted;
}

// Ok, or why one of the streams cannot be served.
absl::Status HealthOf(const engine::View& view, const std::vector<engine::StreamId>& streams) {
  for (const engine::StreamId stream : streams) {
    if (const absl::Status& health = view.Find(stream)->health; !health.ok()) {
      return health;
    }
  }
  return absl::OkStatus();
}

Audience AudienceOf(const Admission& admission, const Call& call, Lane& lane,
                    std::shared_ptr<WatchFilter> filter) {
  const Caller& caller = call.caller;
  Audience audience{.is_admin = caller.is_admin, .until = caller.until};
  audience.tenant_name = call.tenant_name;
  audience.has_session = call.gate != nullptr;
  if (audience.has_session || caller.is_admin || admission.tenants().is_undecided) {
    // The view need not be proven: it only has to be as new as the records that the watch sends.
    audience.is_admitted = [&admission, call](const engine::ViewPtr& view) {
      return admission.StillAdmits(call, ProvenView(view));
    };
  }
  audience.filter = std::move(filter);
  if (audience.filter == nullptr && !caller.tenant.is_all()) {
    audience.sees = [tenant = caller.tenant, &lane](const engine::Record& record,
                                                    const engine::Payload& before) {
      return IsSeenBy(tenant, record, before, *lane.Last());
    };
  }
  return audience;
}

Response Begin(Feed& feed, const Audience& audience, const Call& call, const HistoryCursor& from) {
  Feed::PlacePtr place = feed.TakeWatch(call.tenant_name);
  if (place == nullptr) {
    return ControlError(503, feed.places().Refuse(call.tenant_name, call.caller.is_admin))
        .With("Retry-After", "1");
  }
  Response response;
  response.content_type = "text/event-stream";
  response.With("X-Halo-Cursor", feed.store().cursors().Show(from));
  response.With("X-Accel-Buffering", "no");  // Proxies would wait for more.
  response.source = std::make_shared<WatchStream>(feed, std::move(place), from, audience);
  return response;
}

// The ids of other watches of `resources` say nothing about `statuses`, but name a transaction.
absl::Status CompleteCursor(engine::Journal& journal, Wanted& wanted, engine::Deadline deadline) {
  HistoryCursor& from = *wanted.from;
  if (from.streams.size() < wanted.streams.size()) {
    ASSIGN_OR_RETURN(const engine::StreamCursor statuses,
                     CursorBefore(journal, schemas::kStatusesStream, from.tx, deadline));
    from.streams.push_back(statuses);
  }
  if (from.before_renewal) {
    RETURN_IF_ERROR(CheckHistory(journal, BeforeOpenRenewal(from).streams, deadline));
  }
  return CheckHistory(journal, from.streams, deadline);
}

// The journal says whether it still has what follows.
Response Resume(Feed& feed, const Audience& audience, const Call& call, Wanted wanted) {
  const absl::Status status =
      CompleteCursor(feed.store().journal(), wanted, call.request->deadline());
  if (IsHistoryGone(status)) {
    feed.counters().gone.fetch_add(1);
    return ControlError(
        410, "the history after the cursor is gone: read the current state, then watch again");
  }
  return status.ok() ? Begin(feed, audience, call, *wanted.from)
                     : StoreFailure(*call.request, status);
}

}  // namespace

std::optional<Response> CheckWatch(Feed& feed, const Call& call) {
  const auto parsed = ParseWatch(feed, call);
  const auto* refusal = std::get_if<Response>(&parsed);
  return refusal == nullptr ? std::nullopt : std::optional(*refusal);
}

ReadAnswer StartWatch(Feed& feed, FilterThread& filters, const Admission& admission,
                      const Call& call, const LatestView& view) {
  auto wanted = std::get<Wanted>(ParseWatch(feed, call));
  const KindsPtr kinds = feed.kinds();
  const projections::Registry& registry = kinds->registry;
  if (!GUARD("watch.no-kinds-yet", call.caller.is_admin || !registry.entities().empty())) {
    return ControlError(403, "admin permission required");
  }
  if (const auto kind = QueryValue(*call.request, "kind")) {
    const projections::EntityDescriptor* found = registry.FindKind(*kind);
    found = found != nullptr ? found : registry.FindPlural(*kind);
    if (found == nullptr) {
      return ControlError(400, registry.DescribeUnknown(*kind));
    }
    wanted.selection->kind = found->kind;
  }
  if (const absl::Status health = HealthOf(*view.ptr(), wanted.streams); !health.ok()) {
    return StoreFailure(*call.request, health);
  }
  const Audience audience = AudienceOf(
      admission, call, feed.store().main(),
      wanted.selection ? std::make_shared<WatchFilter>(filters, *wanted.selection) : nullptr);
  if (!wanted.from) {
    return Begin(feed, audience, call, *PartOf(CursorOf(*view.ptr()), wanted.streams));
  }
  if (wanted.from->streams.size() == wanted.streams.size() &&
      feed.store().recent().Agrees(wanted.from->streams).value_or(false)) {
    return Begin(feed, audience, call, *wanted.from);
  }
  return [&feed, audience, call, wanted](const auto& /*gone*/) {
    return Resume(feed, audience, call, wanted);
  };
}

}  // namespace api
