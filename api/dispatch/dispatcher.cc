#include "api/dispatch/dispatcher.h"

#include <optional>
#include <utility>

#include "api/dispatch/blocking_routes.h"
#include "api/dispatch/client_lease.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/job_steps.h"
#include "api/dispatch/masked_answers.h"
#include "api/dispatch/read_job.h"
#include "api/dispatch/write_job.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// A job has its final type from the start, so a request needs one allocation. HandOver casts the
// job back to the type that is chosen here.
std::shared_ptr<RouteJob> JobFor(const std::shared_ptr<const Route>& route, Call&& call,
                                 Responder&& responder) {
  if (std::holds_alternative<Mutate>(route->action)) {
    return MakeJob<WriteJob>(route, std::move(call), std::move(responder));
  }
  if (std::holds_alternative<Blocking>(route->action)) {
    return MakeJob<RouteJob>(route, std::move(call), std::move(responder));
  }
  return MakeJob<ReadJob>(route, std::move(call), std::move(responder));
}

}  // namespace

Dispatcher::Dispatcher(Router& router, Store& store, Workers& workers, const Admission& admission,
                       Post post, ParkingLimit limit)
    : router_(router),
      post_(std::move(post)),
      parking_(router, admission, std::move(limit)),
      context_{store, workers, admission, parking_, post_},
      reads_(context_),
      writes_(context_) {}

Handler Dispatcher::HandlerFor(std::shared_ptr<const Route> row) {
  return [this, row = std::move(row)](RequestPtr request, Responder responder) {
    const JobPtr job = JobFor(row, {std::move(request), {}}, std::move(responder));
    auto refusal = parking_.Enter(row->access, IsUrgent(*row), policy_, context_.store, job->call,
                                  job->responder);
    refusal ? job->responder.Answer(*std::move(refusal)) : Admit(job);
  };
}

void Dispatcher::Admit(const JobPtr& job) {
  const Route& route = *job->route;
  const Request& request = job->request();
  job->call.gate = context_.admission.GateFor(route.access, request);
  if (policy_ != nullptr && (!IsResourceApi(route.access) || job->call.gate != nullptr)) {
    if (!std::exchange(job->has_waited_for_policy, true) &&
        policy_->AfterReload([this, job] { post_([this, job] { Admit(job); }); })) {
      return;
    }
    job->call.policy = policy_->Get();
  }
  if (job->call.gate != nullptr) {
    return PassGate(job);
  }
  Admission::Verdict verdict =
      context_.admission.Judge(route.access, request, !job->has_fetched_keys);
  if (auto* refusal = std::get_if<Response>(&verdict)) {
    return Deny(job, context_.admission.DenialOf(route.access, job->call, std::move(*refusal)));
  }
  if (const auto* keys = std::get_if<NeedsKeys>(&verdict)) {
    job->has_fetched_keys = true;
    if (!keys->source->Refresh([this, job] { post_([this, job] { Admit(job); }); })) {
      Admit(job);
    }
    return;
  }
  job->call.caller = std::get<Caller>(std::move(verdict));
  HandOver(job);
}

void Dispatcher::PassGate(const JobPtr& job) {
  job->call.caller.address = context_.admission.AddressOf(job->request());
  Gate::Verdict verdict = job->call.gate->Admit(job->route->access, job->call);
  if (auto* denial = std::get_if<Denial>(&verdict)) {
    return Deny(job, std::move(*denial));
  }
  if (std::get<Gate::Passed>(verdict) == Gate::Passed::kYes) {
    return HandOver(job);
  }
  if (std::get<Gate::Passed>(verdict) == Gate::Passed::kIfLookUpAndStoreConfirm) {
    return OnWorker(context_, job, UsualWorkerOf(*job->route),
                    std::bind_front(&Dispatcher::LookUp, this));
  }
  job->JoinProven(context_.store, std::bind_front(&Dispatcher::Confirm, this, job));
}

void Dispatcher::LookUp(const JobPtr& job) {
  if (std::optional<Response> refusal = job->call.gate->LookUp(job->call)) {
    return job->Refuse(*std::move(refusal));
  }
  job->JoinProven(context_.store, std::bind_front(&Dispatcher::Confirm, this, job));
}

void Dispatcher::Confirm(const JobPtr& job, const absl::StatusOr<engine::ViewPtr>& view) {
  if (!view.ok()) {
    unproven_callers_.fetch_add(1, std::memory_order_relaxed);
    return job->Refuse(job->call.gate->WithoutStore(job->request()));
  }
  job->confirmed = *view;
  ContainExceptions(job->request(), [&] {
    auto denial = job->call.gate->Confirm(job->route->access, job->call, ProvenView(*view));
    denial ? Deny(job, *std::move(denial)) : HandOver(job);
  });
}

void Dispatcher::Deny(const JobPtr& job, Denial denial) {
  // The time in the queue counts, so denials cannot pile up behind a store that hangs.
  const auto record = [job, denial, deadline = engine::Deadline::After(std::chrono::seconds(1))] {
    job->Refuse(denial.Recorded(deadline));
  };
  if (!denial.record || !context_.workers.Run(record)) {
    job->Refuse(std::move(denial.response));
  }
}

void Dispatcher::HandOver(const JobPtr& job) {
  const Route& route = *job->route;
  const Request& request = job->request();
  parking_.Identify(route.access, job->call, job->responder);
  if (const std::string& cookie = job->call.renewed_cookie; !cookie.empty()) {
    job->responder = WithHeader("Set-Cookie", cookie, std::move(job->responder));
  }
  // The query and most headers of such a request are meant for another server.
  if (std::holds_alternative<ProvenRead>(route.action) &&
      GUARD_AGAINST("check.foreign-query", route.method == kAnyMethod)) {
    return reads_.StartForeign(std::static_pointer_cast<ReadJob>(job));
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
  if (context_.kinds != nullptr && WantsMasks(route.access, request)) {
    AddMasksToAnswer(job, context_.workers, *context_.kinds, post_);
  }
  if (const auto* immediate = std::get_if<Immediate>(&route.action)) {
    if (GUARD("cursor.gated", job->confirmed == nullptr)) {
      return job->responder.Answer(immediate->show(job->call));
    }
    // The gate has used the store, so the answer has a cursor and honours one.
    return reads_.Start(std::static_pointer_cast<ReadJob>(job));
  }
  if (auto refusal = RefuseUnknown(request, route.parameters)) {
    return job->Refuse(*std::move(refusal));
  }
  if (auto refusal = RefuseAmbiguous(request, route.parameters)) {
    return job->Refuse(*std::move(refusal));
  }
  if (const auto* blocking = std::get_if<Blocking>(&route.action)) {
    return RunBlocking(context_, job, *blocking);
  }
  if (std::holds_alternative<Mutate>(route.action)) {
    return writes_.Start(std::static_pointer_cast<WriteJob>(job));
  }
  reads_.Start(std::static_pointer_cast<ReadJob>(job));
}

}  // namespace api
