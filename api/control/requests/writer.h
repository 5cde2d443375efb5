// PolicyWriter: carries out decisions and proposals, and retries and tends their pull requests.

#pragma once

#include "api/control/requests/claim.h"
#include "api/control/requests/rules.h"
#include "api/control/requests/turns.h"
#include "api/dispatch/route.h"
#include "api/policy/proposals/forge_check.h"
#include "api/policy/proposals/upkeep.h"

namespace api {

// Thread-safe.
class PolicyWriter {
 public:
  // The repository's directory is empty, and `policy` is null, if none is configured.
  PolicyWriter(Store& store, proposals::Repository repository, const policy::Source* policy,
               Provisioning provisioning);
  // Stops git and the calls of the forge. Their effect stays pending.
  ~PolicyWriter() { is_stopping_ = true; }

  Store& store() const { return store_; }
  Provisioning provisioning() const { return provisioning_; }
  bool has_repository() const { return !repository_.directory.empty(); }

  using Handler = std::function<Response(PolicyWriter&, const Call&)>;
  using Check = std::function<std::optional<Response>(const PolicyWriter&, const Call&)>;
  // Returns the action of a route that runs `handler` on the writer's pool.
  Blocking Action(Check check, Handler handler);

  // Does `work` under a claim, with a pull request if it has edits. Blocks.
  Response Run(const Call& call, const EffectWork& work);
  // Commits `step`, and returns the answer with which the route ends, or nothing if it goes on.
  std::optional<Response> EndAfter(const Call* call, const CommitStep& step);

 private:
  // Runs `step` under the Idempotency-Key of `call`, if that is given. Blocks for up to 10 seconds.
  StepResult Commit(const Call* call, const CommitStep& step);
  Response RunClaimed(const Call& call, const EffectWork& work, engine::Deadline deadline);
  // `call` is null in a retry. `claim` has had the change since before `effect` was last stored.
  Response Attempt(const Call* call, projections::RequestedEffect effect, SubjectClaim& claim,
                   engine::Deadline deadline);
  void RetryDue();
  // Refreshes and closes pull requests each minute, and after a denial or a change of the policy.
  void TendIfDue();

  Store& store_;
  const proposals::Repository repository_;
  std::atomic<bool> is_stopping_ = false;
  const policy::Source* policy_;
  const Provisioning provisioning_;
  CloneTurns turns_;
  DeadClaims dead_claims_;
  // The pull requests that the store could not take, by effect. Whoever has the turn may use it.
  std::map<std::string, std::string> unrecorded_urls_;
  const proposals::ForgeCheckAtStart forge_check_{repository_};
  std::atomic<bool> is_upkeep_due_ = false;
  // Only the thread of `retries_` uses these four.
  proposals::Upkeep upkeep_;
  engine::Deadline next_upkeep_;
  std::string tended_digest_;
  absl::Status last_upkeep_;
  Workers pool_;
  std::optional<Ticker> retries_;
};

Response PullRequestFailure(const absl::Status& why);

}  // namespace api
