// Route: one row of the route table. The Dispatcher executes it.
//
//   {Method::kGet, "/api/v1/killswitch", Access::kRead, ProvenRead{ShowKillList}}
//
// Only a LongRead, a Blocking and a Mutate that reads history may block.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "api/access/access.h"
#include "api/access/proven_view.h"
#include "api/common/workers.h"
#include "api/dispatch/mutation.h"
#include "api/dispatch/parameters.h"
#include "engine/state/view.h"

namespace api {

using LatestView = engine::FreshView<engine::Freshness::kLatest>;

// The rest of a read that is too slow for the I/O thread; a worker runs it. It should stop early
// once `gone` reports that the client has left, and answer 503 after the request's deadline.
using LongRead = std::function<Response(const std::function<bool()>& gone)>;
// The rest of a read that takes some milliseconds. A worker runs it, but not behind a LongRead.
using ShortRead = std::function<Response()>;
using ReadAnswer = std::variant<Response, LongRead, ShortRead>;

// Answers from a view that has every write acknowledged before the request arrived. The dispatcher
// handles `freshness`, `as_of` and `X-Halo-At-Least`. If the store is unreachable,
// Access::kResources gets 503, and other routes get the last view with `X-Halo-Stale`.
struct Read {
  enum class Lanes { kMain, kAudit, kAuditThenMain };

  std::function<ReadAnswer(const Call&, const LatestView&)> show;
  // The dispatcher catches these lanes up; `show` gets the view of the last one.
  Lanes lanes = Lanes::kMain;
  // Refuses a bad request before it waits for the store.
  std::function<std::optional<Response>(const Call&)> check = {};
  // A stream of events sets its own cursor and takes no `as_of`.
  bool is_stream = false;
  // If set, the LongRead runs here, so that it holds up no read of another route.
  Workers* pool = nullptr;
  // Otherwise a read of the audit's lane waits until the older entries have been read.
  bool accepts_partial_audit = false;
};

// A read that clients act on. Its catch-up must be proven (engine/heartbeat/proof.h); otherwise it
// gets 503.
struct ProvenRead {
  std::function<ReadAnswer(const Call&, const ProvenView&)> show;
  // The view has a stamp for the kill list (Coalescer::JoinStamped).
  bool is_stamped = false;
  // If set, this answers in the place of the 503.
  std::function<Response()> without_store = {};
  // If set, the LongRead runs here as Work::kShort, so that it waits behind no list or search.
  Workers* pool = nullptr;
  // False for clients that know no cursors, such as proxies and OpenFeature's providers.
  bool sends_cursor = true;
};

// A change. `prepare` checks everything that needs no state, on a worker if the body is large.
struct Mutate {
  std::function<Prepared(const Call&)> prepare;
  // The response has a secret, so it is never stored and `Idempotency-Key` is ignored.
  bool answers_secret = false;
  // If set, this is the error of a 503 after which nothing is changed.
  const char* unavailable_text = nullptr;
  // `prepare` may block on the store, so it runs among the long reads.
  bool reads_history = false;
  // If this returns a pool, `prepare` may be slow and runs there.
  std::function<Workers*(const Call&)> pool = {};
  // The body names the kind, so any refusal may be due to a kind that only the store knows yet.
  // While the store cannot be asked, such a refusal becomes 503.
  bool has_kind_in_body = false;
};

// An answer that needs no store, though its gate may. Query parameters are not checked.
struct Immediate {
  std::function<Response(const Call&)> show;
};

// Work that waits for other servers, or commits more than once (api/dispatch/commit.h). It runs on
// `pool` as Work::kShort, even if the client leaves. If the queue is full, the answer is 503.
struct Blocking {
  Workers* pool;
  std::function<Response(const Call&)> run;
  // Refuses a bad request before it waits in the queue.
  std::function<std::optional<Response>(const Call&)> check = {};
  // If this returns true, the request waits without a thread until `resume` is called.
  std::function<bool(const Call&, std::function<void()> resume)> park = {};
  // The answer is 503 while the replica refuses its store (api/replica/store_identity.h).
  bool needs_own_store = true;
};

struct Route {
  using Action = std::variant<Read, ProvenRead, Mutate, Immediate, Blocking>;

  // `pattern` is as for Router::Handle.
  Route(Method method, std::string_view pattern, Access access, Action action,
        KnownParameters parameters = {}, Response (*format_error)(Response) = nullptr)
      : method(method),
        pattern(pattern),
        access(access),
        action(std::move(action)),
        parameters(std::move(parameters)),
        format_error(format_error) {}

  Method method;
  std::string pattern;
  Access access;
  Action action;
  KnownParameters parameters;
  // If set, this converts the refusals of the gate and the dispatcher to the route's protocol.
  Response (*format_error)(Response);
};

inline Response PolicyNotLoaded() {
  return ControlError(503, "policy not loaded");
}

inline Response NoContent() {
  return {.status = 204, .content_type = "", .headers = {}, .body = ""};
}

}  // namespace api
