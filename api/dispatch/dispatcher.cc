#include "api/dispatch/dispatcher.h"

#include <exception>
#include <optional>
#include <utility>

#include "api/dispatch/client_lease.h"
#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/job.h"
#include "api/dispatch/kind_catalog.h"
#include "api/dispatch/masked_answers.h"
#include "api/dispatch/pending_writes.h"
#include "api/http/gzip.h"
#include "api/http/trace.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_message.h"
#include "projections/audit.h"

namespace api {
namespace {

// Larger bodies are read by a worker, or a thousand of them would hold up the I/O thread for a
// second. It also answers kills and probes.
constexpr std::size_t kPreparedInPlace = std::size_t{16} << 10;
// A write that finds other kinds so often in a row fails, and says so.
constexpr int kMaxRetries = 32;
// A request waits this long for the audit's older entries. A shutdown waits for the request.
constexpr engine::Duration kBackfillTimeout = std::chrono::seconds(10);

Response RefuseHistory(const Request& request) {
  return RefuseRequest(request, ProblemCode::kGone,
                       "the cursor refers to a history that this store does not have");
}

Response RefusePast(const Request& request, const absl::Status& why) {
  if (absl::IsOutOfRange(why)) {
    return RefuseRequest(request, ProblemCode::kGone, "the history at as_of was compacted");
  }
  if (absl::IsInvalidArgument(why)) {
    return RefuseRequest(request, ProblemCode::kValidation, "as_of is in the future", kAsOf, "max");
  }
  return StoreFailure(request, why);
}

Response KeepsChanging(const Request& request) {
  Problem problem;
  problem.code = ProblemCode::kUnavailable;
  problem.detail = "the kinds or the resource changed each time that the write had been validated";
  problem.outcome = Outcome::kNone;
  return ProblemResponse(request, problem).With("Retry-After", "1");
}

// The part of a cursor that a view can be compared with.
engine::Cursors FollowedOf(const engine::Cursors& streams, const engine::View& view) {
  engine::Cursors followed;
  for (const engine::StreamCursor& stream : streams) {
    if (stream.position != engine::Position::kBeforeFirst && view.Find(stream.stream) != nullptr) {
      followed.push_back(stream);
    }
  }
  return followed;
}

// A handler that throws gets its own request a 500; the others of the catch-up go on.
void Contain(const Request& request, const auto& step) {
  try {
    step();
  } catch (const std::exception& error) {
    engine::Log(engine::Severity::kError, "handler threw",
                {{"route", request.route()},
                 {"request_id", request.id()},
                 {"trace_id", TraceIdOf(request)},
                 {"what", error.what()}});
  }
}

}  // namespace

Dispatcher::Dispatcher(Router& router, Store& store, Workers& workers, const Admission& admission,
                       Post post, ParkingLimit limit)
    : router_(router),
      store_(store),
      workers_(workers),
      admission_(admission),
      post_(std::move(post)),
      parking_(router, admission, std::move(limit)),
      writes_(std::make_shared<PendingWrites>()) {}

void Dispatcher::StopWrites() {
  writes_->Stop();
}

void Dispatcher::Run(const JobPtr& job) {
  const Route& route = *job->route;
  const Request& request = job->request();
  job->call.gate = admission_.GateFor(route.access, request);
  if (policy_ != nullptr && (!IsResourceApi(route.access) || job->call.gate != nullptr)) {
    if (!std::exchange(job->has_waited_for_policy, true) &&
        policy_->AfterReload([this, job] { post_([this, job] { Run(job); }); })) {
      return;
    }
    job->call.policy = policy_->Get();
  }
  if (job->call.gate != nullptr) {
    return PassGate(job);
  }
  Admission::Verdict verdict = admission_.Judge(route.access, request, !job->has_fetched_keys);
  if (auto* refusal = std::get_if<Response>(&verdict)) {
    return Deny(job, admission_.DenialOf(route.access, job->call, std::move(*refusal)));
  }
  if (const auto* keys = std::get_if<NeedsKeys>(&verdict)) {
    job->has_fetched_keys = true;
    if (!keys->source->Refresh([this, job] { post_([this, job] { Run(job); }); })) {
      Run(job);
    }
    return;
  }
  job->call.caller = std::get<Caller>(std::move(verdict));
  Start(job);
}

void Dispatcher::PassGate(const JobPtr& job) {
  job->call.caller.address = admission_.AddressOf(job->request());
  Gate::Verdict verdict = job->call.gate->Admit(job->route->access, job->call);
  if (auto* denial = std::get_if<Denial>(&verdict)) {
    return Deny(job, std::move(*denial));
  }
  if (std::get<Gate::Passed>(verdict) == Gate::Passed::kYes) {
    return Start(job);
  }
  if (std::get<Gate::Passed>(verdict) == Gate::Passed::kIfLookUpAndStoreConfirm) {
    return OnWorker(job, &Dispatcher::LookUp);
  }
  if (GUARD("gate.proven", false)) {
    return Confirm(job, store_.main().Last());
  }
  job->JoinProven(store_, std::bind_front(&Dispatcher::Confirm, this, job));
}

void Dispatcher::LookUp(const JobPtr& job) {
  if (std::optional<Response> refusal = job->call.gate->LookUp(job->call)) {
    return job->Refuse(*std::move(refusal));
  }
  job->JoinProven(store_, std::bind_front(&Dispatcher::Confirm, this, job));
}

void Dispatcher::Confirm(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view) {
  if (!view.ok()) {
    unproven_.fetch_add(1, std::memory_order_relaxed);
    return job->Refuse(job->call.gate->WithoutStore(job->request()));
  }
  job->confirmed = *view;
  Contain(job->request(), [&] {
    auto denial = job->call.gate->Confirm(job->route->access, job->call, ProvenView(*view));
    denial ? Deny(job, *std::move(denial)) : Start(job);
  });
}

void Dispatcher::Deny(const JobPtr& job, Denial denial) {
  // The time in the queue counts, so denials cannot pile up behind a store that hangs.
  const auto record = [job, denial, deadline = engine::Deadline::After(std::chrono::seconds(1))] {
    job->Refuse(denial.Recorded(deadline));
  };
  if (!denial.record || !workers_.Run(record)) {
    job->Refuse(std::move(denial.response));
  }
}

void Dispatcher::Start(const JobPtr& job) {
  const Route& route = *job->route;
  const Request& request = job->request();
  parking_.Identify(route.access, job->call, job->responder);
  // The query and most headers of such a request are meant for another server.
  if (std::holds_alternative<ProvenRead>(route.action) &&
      GUARD_AGAINST("check.foreign-query", route.method == kAnyMethod)) {
    job->lane = &store_.main();
    return Park(job);
  }
  if (IsMutation(request)) {
    if (auto refusal = ReadIntent(job->call, route.parameters)) {
      return job->Refuse(*std::move(refusal));
    }
    if (auto refusal = RefuseUnusableFence(route, job->call)) {
      return job->Refuse(*std::move(refusal));
    }
    if (IsDryRun(request)) {
      job->responder = WithHeader(kDryRunHeader, "true", std::move(job->responder));
    }
  }
  if (kinds_ != nullptr && WantsMasks(route.access, request)) {
    job->responder = WithMasks(job->call, workers_, *kinds_, post_, std::move(job->responder));
  }
  if (const auto* immediate = std::get_if<Immediate>(&route.action)) {
    if (GUARD("cursor.gated", job->confirmed == nullptr)) {
      return job->responder.Answer(immediate->show(job->call));
    }
    // The gate has used the store, so the answer has a cursor and honours one.
    auto refusal = job->ParseRead(store_);
    return refusal ? job->Refuse(*std::move(refusal)) : Park(job);
  }
  if (auto refusal = RefuseUnknown(request, route.parameters)) {
    return job->Refuse(*std::move(refusal));
  }
  if (auto refusal = RefuseAmbiguous(request, route.parameters)) {
    return job->Refuse(*std::move(refusal));
  }
  if (const auto* blocking = std::get_if<Blocking>(&route.action)) {
    return RunBlocking(job, *blocking);
  }
  if (std::holds_alternative<Mutate>(route.action)) {
    // The writes of clients that have left are not parked, but they stay in the committer's queue.
    if (!IsUrgent(route) &&
        !GUARD("dispatch.cheap-refusal", store_.committer().HasPlaceFor(job->call.tenant_name))) {
      return job->Refuse(parking_.Refuse(job->call));
    }
    job->has_asked_store = job->confirmed != nullptr;
    job->view = job->has_asked_store ? std::move(job->confirmed) : store_.main().Last();
    return WithKinds(job, &Dispatcher::Prepare);
  }
  if (auto refusal = job->ParseRead(store_)) {
    return job->Refuse(*std::move(refusal));
  }
  const auto read = [this, job] { job->as_of ? OnWorker(job, &Dispatcher::ReadAsOf) : Park(job); };
  return job->needs_audit() ? AfterBackfill(job, read) : read();
}

// No thread waits. After the timeout the request goes on, and fails if it needs an older entry.
void Dispatcher::AfterBackfill(const JobPtr& job, std::function<void()> resume) {
  if (!job->backfill_deadline) {
    job->backfill_deadline =
        engine::Deadline::After(kBackfillTimeout).EarlierOf(job->request().deadline());
  }
  if (job->backfill_deadline->HasPassed() || job->responder.Gone() ||
      GUARD("backfill.requests-wait", store_.audit().LastComplete().ok())) {
    return resume();
  }
  store_.runtime().AfterNextLook([this, job, post = post_, resume = std::move(resume)] {
    post([this, job, resume] { AfterBackfill(job, resume); });
  });
}

// No thread waits while the kinds of the job's view are compiled.
void Dispatcher::WithKinds(const JobPtr& job, void (Dispatcher::*step)(const JobPtr&)) {
  if (kinds_ == nullptr || !IsAboutResources(job->route->access)) {
    return (this->*step)(job);
  }
  const auto resume = [this, job, step](absl::StatusOr<KindsPtr> kinds) {
    // A write fails in the committer, where a retry can still get its stored response.
    if (!kinds.ok() && (job->read() != nullptr || job->call.kinds != nullptr)) {
      return job->Fail(kinds.status());
    }
    job->call.kinds = kinds.ok() ? *std::move(kinds) : kinds_->Newest();
    Contain(job->request(), [&] { (this->*step)(job); });
  };
  if (auto known = kinds_->Find(*job->view); !known.ok() || *known != nullptr) {
    return resume(std::move(known));
  }
  kinds_->LoadLater(job->view, [post = post_, resume](const absl::StatusOr<KindsPtr>& kinds) {
    post(std::bind_front(resume, kinds));
  });
}

void Dispatcher::CatchUpAndPrepare(const JobPtr& job) {
  job->has_asked_store = true;
  store_.main().coalescer().Join([this, job](const absl::StatusOr<engine::ViewPtr>& view) {
    if (!view.ok()) {
      // Only the store can say that a kind in the path or in the body does not exist.
      const bool is_by_file = job->unconfirmed && job->call.kinds->version == 0 &&
                              job->unconfirmed->status != 404 &&
                              !job->route->pattern.ends_with("/resources");
      return is_by_file ? job->Refuse(*job->unconfirmed) : job->Fail(view.status());
    }
    if (job->unconfirmed && (*view)->cursors() != job->view->cursors()) {
      job->unconfirmed.reset();
    }
    job->view = *view;
    WithKinds(job, &Dispatcher::Prepare);
  });
}

void Dispatcher::Prepare(const JobPtr& job) {
  if (job->reads_history()) {
    return AfterBackfill(job, [this, job] { OnWorker(job, &Dispatcher::Submit); });
  }
  const auto& mutate = std::get<Mutate>(job->route->action);
  job->pool = mutate.pool ? mutate.pool(job->call) : nullptr;
  const bool is_quick = job->pool == nullptr && job->request().body().size() <= kPreparedInPlace;
  return is_quick ? Submit(job) : OnWorker(job, &Dispatcher::Submit);
}

void Dispatcher::Submit(const JobPtr& job) {
  auto key = RetryKeyOf(job->request(), job->call.caller);
  if (!key.ok()) {
    return job->Refuse(RefuseRequest(job->request(), ProblemCode::kValidation,
                                     engine::MessageOf(key.status()), "Idempotency-Key", "format"));
  }
  const auto& mutate = std::get<Mutate>(job->route->action);
  if (!GUARD("idempotency.secret", !mutate.answers_secret)) {
    key->reset();
  }
  Prepared prepared = job->unconfirmed ? *job->unconfirmed : mutate.prepare(job->call);
  if (auto* refusal = std::get_if<Response>(&prepared)) {
    const bool is_by_kinds = job->call.kinds != nullptr && refusal->status < 500;
    // Another replica may just have loosened the kind.
    if (is_by_kinds && !GUARD("kinds.confirmed-refusal", job->has_asked_store)) {
      job->unconfirmed = std::move(*refusal);
      return CatchUpAndPrepare(job);
    }
    if (GUARD("kinds.retry", !is_by_kinds || !*key || job->call.kinds->version == 0)) {
      return job->Refuse(std::move(*refusal));
    }
    // The first attempt may have committed before the kind was tightened.
    prepared = [response = *refusal](const auto&...) { return Decision{response}; };
  }
  if (IsDryRun(job->request())) {
    key->reset();
    prepared = WithoutWriting(std::get<Mutation>(std::move(prepared)));
  }
  if (IsAboutResources(job->route->access)) {
    prepared =
        UnlessTenantsAreUnknown(admission_.tenants(), std::get<Mutation>(std::move(prepared)));
  }
  std::optional<Mutation> mutation = writes_->Track(std::get<Mutation>(std::move(prepared)));
  if (!mutation) {
    return job->Refuse(StoreFailure(job->request(), PendingWrites::StoppedError(), Outcome::kNone));
  }
  auto again = [this, route = job->route, post = post_](Call call, Responder responder) {
    const auto next = std::make_shared<Job>(Job{route, std::move(call), std::move(responder)});
    if (++next->call.retries > kMaxRetries) {
      return next->Refuse(KeepsChanging(next->request()));
    }
    post([this, next] { CatchUpAndPrepare(next); });
  };
  std::string tenant = job->call.tenant_name;
  store_.committer().SubmitFor(
      std::move(tenant),
      MakeCommand(store_, std::move(job->call), *std::move(key), *std::move(mutation),
                  std::move(job->responder),
                  {mutate.unavailable_text, IsUrgent(*job->route), std::move(again)}));
}

void Dispatcher::Park(const JobPtr& job) {
  if (job->confirmed != nullptr && job->lane == &store_.main()) {
    job->has_asked_store = true;
    return OnCaughtUp(job, std::exchange(job->confirmed, nullptr));
  }
  // A cached read that comes here a second time has found the view behind its cursor.
  job->has_asked_store = !job->wants_cached || job->view != nullptr;
  if (!job->has_asked_store) {
    return OnCaughtUp(job, job->lane->Last());
  }
  auto resume = std::bind_front(&Dispatcher::OnCaughtUp, this, job);
  engine::Coalescer& coalescer = job->lane->coalescer();
  return job->read() != nullptr ? coalescer.Join(std::move(resume))
                                : job->JoinProven(store_, std::move(resume));
}

void Dispatcher::OnCaughtUp(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view) {
  job->stale_for.reset();
  if (!view.ok()) {
    const bool is_proven = job->read() == nullptr;
    const bool overloaded = absl::IsResourceExhausted(view.status()) &&
                            engine::ReasonOf(view.status()) == engine::Reason::kNone;
    if (is_proven || overloaded || job->route->access == Access::kResources) {
      unproven_.fetch_add(is_proven ? 1 : 0, std::memory_order_relaxed);
      return job->FailRead(view.status());
    }
    stale_.fetch_add(1, std::memory_order_relaxed);
    job->stale_for = std::chrono::duration_cast<std::chrono::seconds>(job->lane->coalescer().Age());
  }
  job->view = view.ok() ? *view : job->lane->Last();
  // Some routes read the journal, or show a stream whatever its health.
  if (!GUARD("identity.reads", job->view->refusal.ok())) {
    return job->FailRead(job->view->refusal);
  }
  Contain(job->request(),
          [&] { WithKinds(job, job->at_least ? &Dispatcher::CheckCursor : &Dispatcher::Answer); });
}

void Dispatcher::Answer(const JobPtr& job) {
  if (IsAboutResources(job->route->access)) {
    if (auto refusal = RefuseUnknownTenants(admission_.tenants(), job->request(), *job->view)) {
      return job->Refuse(*std::move(refusal));
    }
  }
  const Read* read = job->read();
  if (const auto* immediate = std::get_if<Immediate>(&job->route->action)) {
    job->answer = immediate->show(job->call);
  } else if (read == nullptr) {
    job->answer = std::get<ProvenRead>(job->route->action).show(job->call, ProvenView(job->view));
  } else if (read->lanes == Read::Lanes::kAuditThenMain && job->lane != &store_.main()) {
    job->lane = &store_.main();
    job->view = nullptr;
    return Park(job);
  } else if (GUARD_AGAINST("audit.rebuild-wait", job->waits_for_rebuild())) {
    const auto retry = [this, job] { AfterBackfill(job, [this, job] { Park(job); }); };
    return store_.runtime().AfterNextLook([post = post_, retry] { post(retry); });
  } else {
    job->answer = read->show(job->call, LatestView(job->view));
  }
  // A read with `as_of` is on a worker already.
  const bool needs_worker = !std::holds_alternative<Response>(job->answer) && !job->as_of;
  return needs_worker ? OnWorker(job, &Dispatcher::Respond) : Respond(job);
}

void Dispatcher::Respond(const JobPtr& job) {
  const bool is_on_worker = !std::holds_alternative<Response>(job->answer);
  Response response = job->FinishAnswer();
  const auto* proven = std::get_if<ProvenRead>(&job->route->action);
  if ((job->read() == nullptr || !job->read()->is_stream) &&
      (proven == nullptr || proven->sends_cursor)) {
    AddPosition(store_, job->call.caller, job->view->tx, *job->view, response);
  }
  if (job->stale_for) {
    response.With("X-Halo-Stale", std::to_string(job->stale_for->count()));
  }
  if (is_on_worker && !WantsMasks(job->route->access, job->request())) {
    CompressFor(job->request(), response);
  }
  job->responder.Answer(std::move(response));
}

// A proven read trusts only the store about a cursor, and does not wait for one.
void Dispatcher::CheckCursor(const JobPtr& job) {
  const bool is_proven = job->read() == nullptr;
  switch (Compare(*job->at_least, *job->view, job->has_asked_store && !job->stale_for)) {
    case Knowledge::kHas:
      return Answer(job);
    case Knowledge::kOther:
      return job->Refuse(RefuseHistory(job->request()));
    case Knowledge::kPassed: {
      const auto agrees = store_.recent().Agrees(FollowedOf(job->at_least->streams, *job->view));
      if (is_proven || !agrees) {
        return OnWorker(job, &Dispatcher::CheckCursorInStore);
      }
      return *agrees ? Answer(job) : job->Refuse(RefuseHistory(job->request()));
    }
    case Knowledge::kBehind:
      if (!job->has_asked_store) {
        return Park(job);
      }
      if (is_proven || job->stale_for || job->request().deadline().HasPassed()) {
        return job->Refuse(StoreFailure(
            job->request(), absl::UnavailableError("the store is behind the client's cursor")));
      }
      return store_.runtime().AfterNextLook([this, job] { Park(job); });
  }
}

// The view is past the cursor. The rows at the cursor tell whether both have one history.
void Dispatcher::CheckCursorInStore(const JobPtr& job) {
  const Request& request = job->request();
  const absl::Status checked = CheckHistory(
      store_.journal(), FollowedOf(job->at_least->streams, *job->view), request.deadline());
  if (checked.ok()) {
    return Answer(job);
  }
  const bool is_gone = absl::IsOutOfRange(checked) || absl::IsFailedPrecondition(checked);
  job->Refuse(is_gone ? RefuseHistory(request) : StoreFailure(request, checked));
}

void Dispatcher::RunBlocking(const JobPtr& job, const Blocking& action) {
  if (auto refusal = action.check ? action.check(job->call) : std::nullopt) {
    return job->Refuse(*std::move(refusal));
  }
  if (const absl::Status refusal = store_.main().Last()->refusal;
      GUARD_AGAINST("identity.blocking-routes", action.needs_own_store && !refusal.ok())) {
    return job->Refuse(StoreFailure(job->request(), refusal, Outcome::kNone));
  }
  job->confirmed = nullptr;
  const auto task = [this, job, &action] {
    Contain(job->request(), [&] {
      Response response = action.run(job->call);
      if (!GUARD("cursor.blocking", response.status == 503)) {
        const engine::ViewPtr view = store_.main().Last();
        AddPosition(store_, job->call.caller, view->tx, *view, response);
      }
      job->responder.Answer(std::move(response));
    });
  };
  const auto enqueue = [this, job, &action, task] {
    if (!action.pool->Run([this, job, task] { WithRoomToParse(job, task); }, Work::kShort,
                          job->call.tenant_name)) {
      job->Refuse(ControlError(503, "too many such requests are waiting").With("Retry-After", "5"));
    }
  };
  if (!action.park || !action.park(job->call, enqueue)) {
    enqueue();
  }
}

void Dispatcher::ReadAsOf(const JobPtr& job) {
  const auto audit = job->needs_audit() ? store_.audit().LastComplete() : store_.audit().Last();
  if (const absl::Status status = audit.ok() ? (*audit)->refusal : audit.status(); !status.ok()) {
    return job->FailRead(status);
  }
  const auto trail = engine::ImageIn<projections::AuditTrail>(**audit);
  const auto view =
      store_.past()->ViewAt(*job->as_of, job->request().deadline(),
                            trail.ok() ? &(*trail)->index() : nullptr, store_.main().Last());
  if (!view.ok()) {
    return job->Refuse(RefusePast(job->request(), view.status()));
  }
  job->view = *view;
  job->call.kinds = kinds_ == nullptr ? nullptr : kinds_->Newest();
  Answer(job);
}

void Dispatcher::WithRoomToParse(const JobPtr& job, absl::FunctionRef<void()> step) {
  if (auto refusal = parking_.WithRoomToParse(job->call, step)) {
    job->responder.Answer(*std::move(refusal));
  }
}

// Reads can be long, so they have other workers than mutations and checks of proven cursors.
void Dispatcher::OnWorker(const JobPtr& job, void (Dispatcher::*step)(const JobPtr&)) {
  const bool is_short_read = std::holds_alternative<ShortRead>(job->answer);
  const bool is_plain_write =
      step == &Dispatcher::Submit && job->pool == nullptr && !job->reads_history();
  const auto task = [this, job, step, is_cheap = is_short_read || is_plain_write] {
    // A client that has only closed its sending side looks gone, and still expects its answer.
    if (is_cheap || !job->responder.Gone()) {
      WithRoomToParse(job, [&] { (this->*step)(job); });
    }
  };
  const auto* proven = std::get_if<ProvenRead>(&job->route->action);
  Workers* const own = job->read() != nullptr ? job->read()->pool
                       : proven != nullptr    ? proven->pool
                                              : job->pool;
  const bool is_long = !is_short_read && (job->read() != nullptr ||
                                          (step == &Dispatcher::Respond && own == nullptr) ||
                                          (step == &Dispatcher::Submit && job->reads_history()));
  if (!(own == nullptr ? workers_ : *own)
           .Run(task, is_long ? Work::kLong : Work::kShort, job->call.tenant_name)) {
    job->Fail(absl::ResourceExhaustedError("the workers' queue is full"));
  }
}

}  // namespace api
