// PolicyWriter: carries out decisions and proposals, and retries their pull requests.

#pragma once

#include "api/requests/claim.h"
#include "api/requests/rules.h"

namespace api {

// Thread-safe.
class PolicyWriter {
 public:
  // The repository's directory is empty if none is configured.
  PolicyWriter(Store& store, proposals::Repository repository);
  // Stops git and gh. Their effect stays pending.
  ~PolicyWriter() { is_stopping_ = true; }

  Store& store() const { return store_; }
  bool has_repository() const { return !repository_.directory.empty(); }

  using Handler = Response (*)(PolicyWriter&, const Call&, engine::Deadline);
  using Check = std::optional<Response> (*)(const PolicyWriter&, const Call&);
  // Returns the action of a route that runs `handler` on the writer's thread, for which 16 calls
  // may wait. A second call with the same path parameter `id` gets 409 and takes no place.
  Blocking InTurn(Check check, Handler handler);

  // Does `work` under a claim, with a pull request if it has edits. Blocks.
  Response Run(const Call& call, const EffectWork& work, engine::Deadline deadline);

 private:
  std::optional<Response> TakePlace(const Call& call);
  // `call` is null in a retry.
  Response Attempt(const Call* call, projections::Effect effect, SubjectClaim& claim,
                   engine::Deadline deadline);
  void RetryDue();

  Store& store_;
  const proposals::Repository repository_;
  std::atomic<bool> is_stopping_ = false;
  engine::Mutex mutex_;
  // The calls that run or wait, with the time by which their pull request must be open.
  std::map<RequestPtr, engine::Deadline> places_ ABSL_GUARDED_BY(mutex_);
  Workers pool_;
  std::optional<Ticker> retries_;
};

Response PullRequestFailure(const absl::Status& why);

}  // namespace api
