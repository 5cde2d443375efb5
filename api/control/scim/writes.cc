// Commits SCIM's changes. Each is one transaction with its revocations and its audit entry.

#include "api/control/scim/change.h"
#include "api/control/scim/deprovision.h"
#include "api/control/scim/routes.h"
#include "api/dispatch/commit.h"
#include "engine/base/guard.h"
#include "engine/base/reason.h"

namespace api {
namespace {

struct ScimWriteRoute {
  Store& store;
  std::string base;
  bool is_of_users;
  std::string action;  // The audit names the change by this.
};

// A worker parses the body and writes the answer, so only Propose holds the journal's lock.
class ScimWrite {
 public:
  ScimWrite(const ScimWriteRoute& route, const Call& call)
      : route_(route),
        call_(call),
        input_(*call.request, route.is_of_users ? "User" : "Group"),
        body_refusal_(input_.refusal()) {}

  Response Run() {
    const absl::Status status = CommitAll();
    const bool store_works = engine::ReasonOf(status) == engine::Reason::kAuditUnavailable ||
                             absl::IsInvalidArgument(status);
    // The directory stays as it was, so the provider retries. The user loses access at once.
    if (store_works && !GUARD("scim.revocations-stand", outcome_.deprovisioned.empty())) {
      only_revokes_ = true;
      CommitAll().IgnoreError();
    }
    if (!status.ok()) {
      refusal_ = AsScimError(StoreFailure(*call_.request, status));
    }
    if (refusal_ && has_committed_) {
      return AppendScimDetail(*refusal_, route_.is_of_users
                                             ? "sessions and devices of the user were still revoked"
                                             : "a part of the members was still changed");
    }
    if (refusal_) {
      return *refusal_;
    }
    return outcome_.show ? outcome_.show({*call_.request, route_.base, *directory_}) : NoContent();
  }

 private:
  // Nobody can escape by collecting tokens: revocations that do not fit are committed first.
  absl::Status CommitAll() {
    do {
      RETURN_IF_ERROR(Commit(route_.store.committer(), std::bind_front(&ScimWrite::Propose, this),
                             call_.request->deadline()));
      has_committed_ = has_committed_ || !refusal_;
      work_ = outcome_.continues && outcome_.work ? outcome_.Rest() : nullptr;
    } while (!refusal_ && (!is_complete_ || outcome_.continues));
    return absl::OkStatus();
  }

  absl::StatusOr<engine::Proposal> Propose(const engine::DecideContext& context) {
    using projections::Directory;
    ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<Directory>(context.view));
    directory_ = {context.view.Find(Directory::kStream)->image, directory};
    // The committer may call this again with a newer view, so each call starts afresh.
    outcome_ = {};
    input_.set_refusal(body_refusal_);
    ScimChange change{*call_.request, input_, context, *directory, outcome_};
    refusal_ = route_.is_of_users ? change.DecideUser()
               : work_            ? change.ContinueGroup(work_)
                                  : change.DecideGroup();
    if (refusal_) {
      return engine::Proposal();
    }
    ASSIGN_OR_RETURN(Deprovisioning ended,
                     DraftDeprovisioning(outcome_.deprovisioned, call_.caller.actor, context));
    is_complete_ = ended.is_complete;
    engine::Proposal proposal{std::move(ended.records), {}};
    if (only_revokes_ || !is_complete_) {
      proposal.audit = AuditDraftOf(call_, "scim.user.revoke", outcome_.target,
                                    {{"id", outcome_.details["id"]}});
      proposal.audit->details.insert(outcome_.details.extract("previousUserName"));
      proposal.handling.outlives_audit = true;
    } else {
      proposal.audit = AuditDraftOf(call_, route_.action, outcome_.target, outcome_.details);
      std::ranges::move(outcome_.records, std::back_inserter(proposal.records));
    }
    if (!outcome_.deprovisioned.empty()) {
      proposal.audit->details["sessionsRevoked"] = "true";
    }
    if (outcome_.continues) {
      proposal.audit->details["continues"] = "true";
    }
    if (ended.requests > 0) {
      proposal.audit->details["requestsEnded"] = std::to_string(ended.requests);
    }
    if (ended.devices > 0) {
      proposal.audit->details["devicesRevoked"] = std::to_string(ended.devices);
    }
    return proposal;
  }

  const ScimWriteRoute& route_;
  const Call& call_;
  ScimInput input_;
  const std::optional<Response> body_refusal_;
  bool only_revokes_ = false;
  bool has_committed_ = false;
  std::shared_ptr<const ScimGroupWork> work_;  // Earlier transactions have left this.

  // Propose sets these. The directory is that from before the change.
  std::shared_ptr<const projections::Directory> directory_;
  std::optional<Response> refusal_;
  ScimOutcome outcome_;
  bool is_complete_ = true;
};

}  // namespace

void AddScimWrites(Host& host, const std::string& base) {
  constexpr std::pair<Method, const char*> kVerbs[] = {{Method::kPost, "create"},
                                                       {Method::kPut, "replace"},
                                                       {Method::kPatch, "patch"},
                                                       {Method::kDelete, "delete"}};
  auto& pool = host.Keep<Workers>(4, 256);
  for (const bool is_of_users : {true, false}) {
    const std::string path = std::string(kScimPrefix) + (is_of_users ? "Users" : "Groups");
    const std::string noun = is_of_users ? "scim.user." : "scim.group.";
    for (const auto& [method, verb] : kVerbs) {
      const ScimWriteRoute route{host.store, base, is_of_users, noun + verb};
      const auto write = [route](const Call& call) { return ScimWrite(route, call).Run(); };
      host.routes.Add(
          {{method, method == Method::kPost ? path : path + "/{id}", Access::kScim,
            Blocking{&pool, write}, KnownParameters{.lists = {"attributes", "excludedAttributes"}},
            AsScimError}});
    }
  }
}

}  // namespace api
