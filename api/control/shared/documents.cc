#include "api/control/shared/documents.h"

#include "api/dispatch/idempotency.h"
#include "api/dispatch/route.h"
#include "api/identity/secrets.h"
#include "engine/base/mutex.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/documents.h"

namespace api {
namespace {

// The lease of a replica that dies during a write ends before the next caller's time does.
constexpr std::chrono::seconds kDocumentLeaseTime(10);
constexpr std::chrono::seconds kDocumentWriteTime(14);

absl::StatusOr<engine::Fence> AwaitDocumentLease(engine::Leases& leases, const std::string& name,
                                                 engine::Deadline deadline) {
  const std::string holder = RandomToken(12);
  engine::Mutex mutex;
  engine::CondVar never;
  while (!deadline.HasPassed()) {
    const auto lease = leases.Acquire(name, holder, kDocumentLeaseTime, deadline);
    if (!lease.ok()) {
      return lease.status();
    }
    if (lease->held) {
      return engine::Fence{name, holder, lease->token};
    }
    const engine::MutexLock lock(mutex);
    never.WaitUntil(mutex, engine::Deadline::After(std::chrono::milliseconds(20)));
  }
  return absl::UnavailableError("another replica holds the lease");
}

}  // namespace

Response CommitUnderLease(Store& store, const std::string& lease, const Call& call,
                          const FencedStep& step, bool answers_secret) {
  const auto given = RetryKeyOf(*call.request, call.caller);
  if (!given.ok()) {
    return ControlError(400, engine::MessageOf(given.status()));
  }
  std::optional<engine::RetryKey> key;
  if (given->has_value() && !answers_secret) {
    key = {(*given)->key, engine::Sha256Of(ContentHashOf(*call.request)), (*given)->former_key};
  }
  const auto deadline = engine::Deadline::After(kDocumentWriteTime);
  engine::Leases& leases = store.engine().leases();
  const absl::StatusOr<engine::Fence> fence = AwaitDocumentLease(leases, lease, deadline);
  if (!fence.ok()) {
    return StateUnavailable();
  }
  const StepResult result = RunFencedStep(store.committer(), *fence, step, deadline, key);
  leases.Release(*fence, engine::Deadline::After(std::chrono::seconds(1))).IgnoreError();
  if (!result.ok()) {
    return engine::IsFenced(result.status()) ? StateUnavailable()
                                             : StoreFailure(*call.request, result.status());
  }
  return result->value_or(StateUnavailable());
}

absl::Status WriteUnderLease(Store& store, const std::string& lease,
                             engine::FencedWriter::Body body, engine::Deadline deadline) {
  engine::Leases& leases = store.engine().leases();
  ASSIGN_OR_RETURN(const engine::Fence fence, AwaitDocumentLease(leases, lease, deadline));
  const engine::FencedOutcome outcome =
      engine::FencedWriter(store.committer(), fence).Write(std::move(body), deadline);
  leases.Release(fence, engine::Deadline::After(std::chrono::seconds(1))).IgnoreError();
  return outcome.status;
}

absl::StatusOr<engine::Proposal> ProposeDocumentBody(const engine::DocumentId& id,
                                                     const std::string& body,
                                                     const engine::DecideContext& context,
                                                     const engine::InTerm& term) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(context.view));
  const projections::Document* old = documents->Find(id);
  return (body.empty() ? projections::ProposeDocumentRemoval : projections::ProposeDocument)(
      term, schemas::kDocumentsStream, *documents,
      {id, old == nullptr ? engine::kNoVersion : old->version, body}, context.footprint);
}

}  // namespace api
