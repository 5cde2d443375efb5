#include "api/dispatch/write_runner.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "api/dispatch/idempotency.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/job_steps.h"
#include "api/dispatch/pending_writes.h"
#include "api/dispatch/write_job.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// A worker reads larger bodies, because a thousand of them would hold up the I/O thread for a
// second. That thread also answers kills and probes.
constexpr std::size_t kPreparedInPlace = std::size_t{16} << 10;
// A write fails if the committer hands it back more often than this.
constexpr int kMaxRetries = 32;

Response KeepsChanging(const Request& request) {
  Problem problem;
  problem.code = ProblemCode::kUnavailable;
  problem.detail = "the kinds or the resource changed each time that the write had been validated";
  problem.outcome = Outcome::kNone;
  return ProblemResponse(request, problem).With("Retry-After", "1");
}

}  // namespace

WriteRunner::WriteRunner(const JobContext& context)
    : context_(context), pending_(std::make_shared<PendingWrites>()) {}

void WriteRunner::Stop() {
  pending_->Stop();
}

void WriteRunner::Start(const JobPtr& job) {
  Store& store = context_.store;
  // The writes of clients that have left are not parked, but they stay in the committer's queue.
  if (!IsUrgent(*job->route) &&
      !GUARD("dispatch.cheap-refusal", store.committer().HasPlaceFor(job->call.tenant_name))) {
    return job->Refuse(context_.parking.Refuse(job->call));
  }
  job->has_asked_store = job->confirmed != nullptr;
  job->view = job->has_asked_store ? std::move(job->confirmed) : store.main().Last();
  WithKinds(context_, job, std::bind_front(&WriteRunner::Prepare, this));
}

void WriteRunner::Prepare(const JobPtr& job) {
  const Mutate& mutate = job->mutate();
  const auto submit = std::bind_front(&WriteRunner::Submit, this);
  if (mutate.reads_history) {
    return AfterBackfill(context_, job, [this, job, submit] {
      OnWorker(context_, job, {.work = Work::kLong}, submit);
    });
  }
  Workers* const pool = mutate.pool ? mutate.pool(job->call) : nullptr;
  if (pool == nullptr && job->request().body().size() <= kPreparedInPlace) {
    return Submit(job);
  }
  OnWorker(context_, job, {.pool = pool, .work = Work::kShort, .is_cheap = pool == nullptr},
           submit);
}

void WriteRunner::Submit(const JobPtr& job) {
  auto key = RetryKeyOf(job->request(), job->call.caller);
  if (!key.ok()) {
    return job->Refuse(RefuseRequest(job->request(), ProblemCode::kValidation,
                                     engine::MessageOf(key.status()), "Idempotency-Key", "format"));
  }
  const Mutate& mutate = job->mutate();
  if (GUARD_AGAINST("idempotency.secret", mutate.answers_secret)) {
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
    prepared = UnlessTenantsAreUnknown(context_.admission.tenants(),
                                       std::get<Mutation>(std::move(prepared)));
  }
  std::optional<Mutation> mutation = pending_->Track(std::get<Mutation>(std::move(prepared)));
  if (!mutation) {
    return job->Refuse(StoreFailure(job->request(), PendingWrites::StoppedError(), Outcome::kNone));
  }
  auto again = [this, route = job->route, post = context_.post](Call call, Responder responder) {
    const auto next = MakeJob<WriteJob>(route, std::move(call), std::move(responder));
    if (++next->call.retries > kMaxRetries) {
      return next->Refuse(KeepsChanging(next->request()));
    }
    post([this, next] { CatchUpAndPrepare(next); });
  };
  std::string tenant = job->call.tenant_name;
  context_.store.committer().SubmitFor(
      std::move(tenant),
      MakeCommand(context_.store, std::move(job->call), *std::move(key), *std::move(mutation),
                  std::move(job->responder),
                  {mutate.unavailable_text, IsUrgent(*job->route), std::move(again)}));
}

void WriteRunner::CatchUpAndPrepare(const JobPtr& job) {
  job->has_asked_store = true;
  job->Join(context_.store, [this, job](const absl::StatusOr<engine::ViewPtr>& view) {
    if (!view.ok()) {
      // Only the store can say that a kind in the path or in the body does not exist.
      const bool is_by_file = job->unconfirmed && job->call.kinds->version == 0 &&
                              job->unconfirmed->status != 404 && !job->mutate().has_kind_in_body;
      return is_by_file ? job->Refuse(*job->unconfirmed) : job->Fail(view.status());
    }
    if (job->unconfirmed && (*view)->cursors() != job->view->cursors()) {
      job->unconfirmed.reset();
    }
    job->view = *view;
    WithKinds(context_, job, std::bind_front(&WriteRunner::Prepare, this));
  });
}

}  // namespace api
