#include "api/control/erasure/capability.h"

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/control/audit/export/chain.h"
#include "api/control/erasure/eraser.h"
#include "api/control/erasure/order.h"
#include "api/control/people/sessions.h"
#include "api/control/shared/limiter.h"
#include "api/identity/secrets.h"
#include "api/identity/user_id.h"
#include "api/replica/seal.h"
#include "engine/base/await.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr char kErasePath[] = "/api/v1/users/erase";
constexpr std::chrono::microseconds kTimeToConfirm = std::chrono::hours(1);
// `halo` waits for 150 s.
constexpr std::chrono::seconds kLongestErasureRequest(120);

// It waits in a key-value row, sealed with a key that the store does not have. So a request that is
// never confirmed leaves no id in the store.
struct PendingErasure {
  static PendingErasure Decode(std::string_view text) {
    const JsonFields fields(text);
    const std::vector<std::string> aliases = fields.Texts("aliases");
    return {fields.Text("id"),
            fields.Text("requestedBy"),
            fields.Time("expiresAt").value_or(engine::Timestamp()),
            {fields.Text("user"), {aliases.begin(), aliases.end()}, fields.Text("reason")}};
  }

  JsonObject Summary() const {
    return {{"id", id},
            {"requestedBy", requested_by},
            {"expiresAt", engine::FormatTimestamp(expires_at)},
            {"confirm", "POST " + (kErasePath + ("/" + id)) + "/confirm"}};
  }

  std::string Encode() const {
    JsonObject json = Summary();
    json["user"] = order.user;
    json["aliases"] = JsonArray(order.aliases.begin(), order.aliases.end());
    json["reason"] = order.reason;
    return CanonicalJson(json);
  }

  std::string id;
  std::string requested_by;
  engine::Timestamp expires_at;
  ErasureOrder order;
};

class ErasureRoutes {
 public:
  ErasureRoutes(Host& host, const Sessions& sessions, const std::optional<Ed25519Key>& audit_key)
      : store_(host.store),
        admission_(host.admission),
        sessions_(sessions),
        audit_key_(audit_key),
        eraser_(host.store, host.lease_ttl) {}

  Eraser& eraser() { return eraser_; }

  Response Ask(const Call& call) {
    auto read = ReadErasureOrder(call);
    if (auto* refusal = std::get_if<Response>(&read)) {
      return std::move(*refusal);
    }
    const auto& order = std::get<ErasureOrder>(read);
    return OrFailure(call, order.is_dry_run ? Preview(call, order) : KeepPending(call, order));
  }

  Response Show(const Call& call) {
    const auto pending = FindPending(call);
    return pending.ok() ? JsonResponse(200, pending->Encode()).With("Cache-Control", "no-store")
                        : OrFailure(call, pending.status());
  }

  Response Confirm(const Call& call) {
    auto read = ReadErasureOrder(call);
    if (auto* refusal = std::get_if<Response>(&read)) {
      return std::move(*refusal);
    }
    const auto& order = std::get<ErasureOrder>(read);
    if (order.is_dry_run) {
      return ControlError(422,
                          std::string("a confirmation has no dry run; send it to ") + kErasePath);
    }
    return OrFailure(call, Erase(call, order));
  }

 private:
  static Response OrFailure(const Call& call, absl::StatusOr<Response> answer) {
    const absl::Status& why = answer.status();
    if (absl::IsNotFound(why)) {
      return ControlError(404, engine::MessageOf(why));
    }
    if (absl::IsAlreadyExists(why)) {
      return ControlError(503, engine::MessageOf(why), Outcome::kNone).With("Retry-After", "5");
    }
    return answer.ok() ? *std::move(answer) : StoreFailure(*call.request, why);
  }

  std::string Secret() const { return engine::Sha256Of("erasure " + sessions_.Key()); }
  static std::string RowOf(std::string_view id) { return "erasure/" + TokenHash(id); }

  // The audit leaves the company's control, so it gets a hash that cannot be tested without a key.
  engine::AuditDraft EntryOf(const Call& call, const char* action, const std::string& id,
                             const ErasureOrder& order) const {
    const std::string hash = engine::ToHex(engine::HmacSha256(Secret(), order.user));
    return AuditDraftOf(call, action, id,
                        {{"severity", order.is_dry_run ? "low" : "high"},
                         {"reason", order.reason},
                         {"subject", "h:" + hash.substr(0, 24)},
                         {"aliases", std::to_string(order.aliases.size())}});
  }

  absl::StatusOr<Response> Preview(const Call& call, const ErasureOrder& order) {
    RETURN_IF_ERROR(CommitAudit(store_.committer(),
                                EntryOf(call, "subject.erase.preview", "", order),
                                call.request->deadline()));
    const ErasureSubject subject = order.Subject();
    const auto go_on = eraser_.GoOnUntil(engine::Deadline::After(kLongestErasureRequest));
    ASSIGN_OR_RETURN(const ErasureReport report, PreviewErasure(store_, subject, go_on));
    JsonObject answer = ErasureReportJson(report, subject, admission_.tokens(), store_.engine());
    answer["dryRun"] = true;
    return JsonResponse(200, CanonicalJson(answer));
  }

  // The entry comes first, so no erasure can be confirmed that the audit does not know of.
  absl::StatusOr<Response> KeepPending(const Call& call, const ErasureOrder& order) {
    const engine::Deadline deadline = call.request->deadline();
    const PendingErasure pending{engine::ToHex(RandomBytes(12)),
                                 call.caller.actor,
                                 {engine::SystemClock().Now().micros + kTimeToConfirm.count()},
                                 order};
    RETURN_IF_ERROR(CommitAudit(
        store_.committer(), EntryOf(call, "subject.erase.request", pending.id, order), deadline));
    const std::string row = RowOf(pending.id);
    RETURN_IF_ERROR(store_.engine().key_value().Put(
        row, Seal(Secret()).Close(row, pending.Encode()), kTimeToConfirm, deadline));
    return JsonResponse(202, CanonicalJson(pending.Summary()));
  }

  absl::StatusOr<PendingErasure> FindPending(const Call& call) {
    const std::string row = RowOf(call.request->PathParameter("id"));
    ASSIGN_OR_RETURN(const auto found,
                     store_.engine().key_value().Get(row, call.request->deadline()));
    const auto text = found ? Seal(Secret()).Open(row, found->value) : std::nullopt;
    if (!text) {
      return absl::NotFoundError("no erasure waits under this id; it may be confirmed or expired");
    }
    return PendingErasure::Decode(*text);
  }

  // Once this step has committed, the erasure cannot be taken back.
  absl::StatusOr<StepDecision> DecideBeginning(const Call& call, const PendingErasure& pending,
                                               const engine::DecideContext& context) const {
    using projections::SessionRevocations;
    context.footprint.ReadPrefix(projections::FactOf(SessionRevocations::kStream, ""));
    if (call.gate != nullptr &&
        !call.gate->StillAdmits(call, ProvenView(std::make_shared<engine::View>(context.view)))) {
      return StepDecision{Unauthorized("login required")};
    }
    ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<SessionRevocations>(context.view));
    StepDecision decision;
    const ErasureSubject subject = pending.order.Subject();
    for (const std::string& id : subject.ids()) {
      decision.proposal.records.push_back(
          DraftErasedSessionsEnd(*revocations, id, call.caller.actor, context));
    }
    engine::AuditDraft entry = EntryOf(call, "subject.erase", pending.id, pending.order);
    entry.details["requestedBy"] = pending.requested_by;
    decision.proposal.audit = std::move(entry);
    return decision;
  }

  // Commits the beginning. Its entry is signed unless it comes before the log's first checkpoint.
  StepResult Begin(const Call& call, const PendingErasure& pending, ErasureLease& lease) const {
    const engine::ViewPtr audit = store_.audit().Last();
    std::optional<SignedHead> head;
    if (audit_key_) {
      ASSIGN_OR_RETURN(head, FindSignedHead(*audit, store_.journal()));
    }
    return lease.Run([&](const engine::DecideContext& context,
                         const engine::InTerm& /*term*/) -> absl::StatusOr<StepDecision> {
      if (audit_key_ && !head && Raw(context.audit_tail->position) != AuditTotal(*audit)) {
        return StepDecision{ControlError(503, "the audit has no signed head yet", Outcome::kNone)
                                .With("Retry-After", "5")};
      }
      ASSIGN_OR_RETURN(StepDecision decision, DecideBeginning(call, pending, context));
      if (head && decision.proposal.audit) {
        RETURN_IF_ERROR(head->SignRemoval(*audit_key_, context.clock, *decision.proposal.audit));
      }
      return decision;
    });
  }

  absl::StatusOr<Response> Erase(const Call& call, const ErasureOrder& order) {
    ASSIGN_OR_RETURN(const PendingErasure pending, FindPending(call));
    if (!GUARD("erasure.second-admin",
               CanonicalUser(pending.requested_by) != CanonicalUser(call.caller.actor))) {
      return ControlError(403, "another admin must confirm the erasure that you asked for");
    }
    if (!GUARD("erasure.same-order", order == pending.order)) {
      return ControlError(409, "user, aliases or reason differ from those of the waiting erasure");
    }
    const auto go_on = eraser_.GoOnUntil(engine::Deadline::After(kLongestErasureRequest));
    ErasureLease lease(store_, eraser_.lease_ttl(), go_on);
    // Each replica takes the lease for a moment when it sees another erasure.
    for (int tries = 0; tries < 20 && absl::IsAlreadyExists(lease.Hold()); ++tries) {
      engine::SleepFor(std::chrono::milliseconds(100));
    }
    RETURN_IF_ERROR(lease.Hold());
    // Another admin may have confirmed it meanwhile.
    RETURN_IF_ERROR(FindPending(call).status());
    ASSIGN_OR_RETURN(std::optional<Response> refusal, Begin(call, pending, lease));
    // The audit lane may only have lagged.
    for (int tries = 0; tries < 20 && refusal && refusal->status == 503; ++tries) {
      store_.audit().Wake();
      engine::SleepFor(std::chrono::milliseconds(100));
      ASSIGN_OR_RETURN(refusal, Begin(call, pending, lease));
    }
    if (refusal) {
      return *refusal;
    }
    // If the row stays, another confirmation only repeats the erasure.
    store_.engine().key_value().Delete(RowOf(pending.id), call.request->deadline()).IgnoreError();
    const ErasureSubject subject = pending.order.Subject();
    const auto report = FinishErasure(store_, subject, lease, pending.id);
    const absl::Status status = report.ok() ? eraser_.CleanFiles(go_on) : report.status();
    JsonObject answer =
        report.ok() ? ErasureReportJson(*report, subject, admission_.tokens(), store_.engine())
                    : JsonObject();
    answer["id"] = pending.id;
    if (!status.ok()) {
      answer["unfinished"] = engine::MessageOf(status);
    }
    return JsonResponse(status.ok() ? 200 : 202, CanonicalJson(answer));
  }

  Store& store_;
  const Admission& admission_;
  const Sessions& sessions_;
  const std::optional<Ed25519Key> audit_key_;
  Eraser eraser_;  // It is last, because its threads use the other members.
};

}  // namespace

void InstallErasure(Host& host, const Sessions& sessions,
                    const std::optional<Ed25519Key>& audit_key) {
  auto* routes = &host.Keep<ErasureRoutes>(host, sessions, audit_key);
  const auto pooled = [routes](Response (ErasureRoutes::*handler)(const Call&)) {
    return Blocking{routes->eraser().pool(), std::bind_front(handler, routes)};
  };
  host.routes.Add({
      {Method::kPost, kErasePath, Access::kAdmin, pooled(&ErasureRoutes::Ask)},
      {Method::kGet, "/api/v1/users/erase/{id}", Access::kAdmin, pooled(&ErasureRoutes::Show)},
      {Method::kPost, "/api/v1/users/erase/{id}/confirm", Access::kAdmin,
       pooled(&ErasureRoutes::Confirm)},
  });
  host.metrics.emplace_back([routes](Samples& samples) {
    samples.Gauge("halo_erasures_unfinished",
                  "1 while an erasure, or the cleaning of this replica's files, is unfinished.",
                  routes->eraser().has_work() ? 1 : 0);
  });
}

}  // namespace api
