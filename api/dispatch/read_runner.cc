#include "api/dispatch/read_runner.h"

#include <functional>
#include <string>
#include <utility>

#include "api/dispatch/job_steps.h"
#include "api/dispatch/masked_answers.h"
#include "api/dispatch/read_job.h"
#include "api/http/gzip.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"
#include "projections/audit.h"

namespace api {
namespace {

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

// Returns the part of a cursor that a view can be compared with.
engine::Cursors FollowedOf(const engine::Cursors& streams, const engine::View& view) {
  engine::Cursors followed;
  for (const engine::StreamCursor& stream : streams) {
    if (stream.position != engine::Position::kBeforeFirst && view.Find(stream.stream) != nullptr) {
      followed.push_back(stream);
    }
  }
  return followed;
}

// Returns where the ShortRead or the LongRead in the job's answer runs. A LongRead is long work,
// except in the pool of a ProvenRead.
WorkerChoice WorkerForAnswer(const ReadJob& job) {
  WorkerChoice choice = UsualWorkerOf(*job.route);
  if (std::holds_alternative<ShortRead>(job.answer)) {
    choice.work = Work::kShort;
    choice.is_cheap = true;
  } else if (choice.pool == nullptr) {
    choice.work = Work::kLong;
  }
  return choice;
}

}  // namespace

void ReadRunner::Start(const JobPtr& job) {
  if (auto refusal = job->Parse(context_.store)) {
    return job->Refuse(*std::move(refusal));
  }
  const auto read = [this, job] {
    if (!job->as_of) {
      return Park(job);
    }
    OnWorker(context_, job, UsualWorkerOf(*job->route),
             std::bind_front(&ReadRunner::ReadAsOf, this));
  };
  return job->NeedsAudit() ? AfterBackfill(context_, job, read) : read();
}

void ReadRunner::StartForeign(const JobPtr& job) {
  job->lane = &context_.store.main();
  Park(job);
}

void ReadRunner::Park(const JobPtr& job) {
  if (job->confirmed != nullptr && job->lane == &context_.store.main()) {
    job->has_asked_store = true;
    return OnCaughtUp(job, std::exchange(job->confirmed, nullptr));
  }
  // A cached read that comes here a second time has found the view behind its cursor.
  job->has_asked_store = !job->wants_cached || job->view != nullptr;
  if (!job->has_asked_store) {
    return OnCaughtUp(job, job->lane->Last());
  }
  auto resume = std::bind_front(&ReadRunner::OnCaughtUp, this, job);
  if (job->read() == nullptr) {
    return job->JoinProven(context_.store, std::move(resume));
  }
  // The other lists need not wait for a standby, because they can be answered as stale.
  return job->route->access == Access::kResources
             ? job->Join(context_.store, std::move(resume), job->lane)
             : job->lane->coalescer().Join(std::move(resume));
}

void ReadRunner::OnCaughtUp(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view) {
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
  const auto next = job->at_least ? &ReadRunner::CheckCursor : &ReadRunner::Answer;
  ContainExceptions(job->request(), [&] { WithKinds(context_, job, std::bind_front(next, this)); });
}

// A proven read trusts only the store about a cursor, and does not wait for one.
void ReadRunner::CheckCursor(const JobPtr& job) {
  const bool is_proven = job->read() == nullptr;
  switch (Compare(*job->at_least, *job->view, job->has_asked_store && !job->stale_for)) {
    case Knowledge::kHas:
      return Answer(job);
    case Knowledge::kOther:
      return job->Refuse(RefuseHistory(job->request()));
    case Knowledge::kPassed: {
      const auto agrees =
          context_.store.recent().Agrees(FollowedOf(job->at_least->streams, *job->view));
      if (is_proven || !agrees) {
        return OnWorker(context_, job, UsualWorkerOf(*job->route),
                        std::bind_front(&ReadRunner::CheckCursorInStore, this));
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
      return context_.store.runtime().AfterNextLook(
          [this, job, post = context_.post] { post([this, job] { Park(job); }); });
  }
}

// The view is past the cursor. The rows at the cursor tell whether both have one history.
void ReadRunner::CheckCursorInStore(const JobPtr& job) {
  const Request& request = job->request();
  const absl::Status checked = CheckHistory(
      context_.store.journal(), FollowedOf(job->at_least->streams, *job->view), request.deadline());
  if (checked.ok()) {
    return Answer(job);
  }
  job->Refuse(IsHistoryGone(checked) ? RefuseHistory(request) : StoreFailure(request, checked));
}

void ReadRunner::ReadAsOf(const JobPtr& job) {
  const auto audit =
      job->NeedsAudit() ? context_.store.audit().LastComplete() : context_.store.audit().Last();
  if (const absl::Status status = audit.ok() ? (*audit)->refusal : audit.status(); !status.ok()) {
    return job->FailRead(status);
  }
  const auto trail = engine::ImageIn<projections::AuditTrail>(**audit);
  const auto view = context_.store.past()->ViewAt(*job->as_of, job->request().deadline(),
                                                  trail.ok() ? &(*trail)->index() : nullptr,
                                                  context_.store.main().Last());
  if (!view.ok()) {
    return job->Refuse(RefusePast(job->request(), view.status()));
  }
  job->view = *view;
  job->call.kinds = context_.kinds == nullptr ? nullptr : context_.kinds->Newest();
  Answer(job);
}

void ReadRunner::Answer(const JobPtr& job) {
  if (IsAboutResources(job->route->access)) {
    if (auto refusal =
            RefuseUnknownTenants(context_.admission.tenants(), job->request(), *job->view)) {
      return job->Refuse(*std::move(refusal));
    }
  }
  const Read* read = job->read();
  if (const auto* immediate = std::get_if<Immediate>(&job->route->action)) {
    job->answer = immediate->show(job->call);
  } else if (read == nullptr) {
    job->answer = std::get<ProvenRead>(job->route->action).show(job->call, ProvenView(job->view));
  } else if (read->lanes == Read::Lanes::kAuditThenMain && job->lane != &context_.store.main()) {
    job->lane = &context_.store.main();
    job->view = nullptr;
    return Park(job);
  } else if (GUARD_AGAINST("audit.rebuild-wait", job->WaitsForRebuild())) {
    const auto retry = [this, job] { AfterBackfill(context_, job, [this, job] { Park(job); }); };
    return context_.store.runtime().AfterNextLook([post = context_.post, retry] { post(retry); });
  } else {
    job->answer = read->show(job->call, LatestView(job->view));
  }
  // A read with `as_of` is on a worker already.
  if (std::holds_alternative<Response>(job->answer) || job->as_of) {
    return Respond(job);
  }
  OnWorker(context_, job, WorkerForAnswer(*job), std::bind_front(&ReadRunner::Respond, this));
}

void ReadRunner::Respond(const JobPtr& job) {
  const bool is_on_worker = !std::holds_alternative<Response>(job->answer);
  Response response = job->FinishAnswer();
  const auto* proven = std::get_if<ProvenRead>(&job->route->action);
  if ((job->read() == nullptr || !job->read()->is_stream) &&
      (proven == nullptr || proven->sends_cursor)) {
    AddPosition(context_.store, job->call.caller, job->view->tx, *job->view, response);
  }
  if (job->stale_for) {
    response.With("X-Halo-Stale", std::to_string(job->stale_for->count()));
  }
  if (is_on_worker && !WantsMasks(job->route->access, job->request())) {
    CompressFor(job->request(), response);
  }
  job->responder.Answer(std::move(response));
}

}  // namespace api
