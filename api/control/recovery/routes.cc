#include "api/control/recovery/routes.h"

#include <algorithm>
#include <tuple>

#include "api/common/json_fields.h"
#include "api/control/recovery/records.h"
#include "api/control/recovery/restore_hold.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/listing.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api::recovery {
namespace {

using projections::Loss;
using projections::LostWrite;
using projections::Recovery;

constexpr std::size_t kMostChosenWrites = 1000;

void WriteLossRow(const Loss& loss, JsonWriter& json) {
  json.BeginObject().Key("id").String(loss.id).Key("open").Bool(loss.is_open);
  json.Key("recordedAt").String(engine::FormatTimestamp(loss.recorded_at));
  json.Key("denials").String(loss.denials).Key("streams").Value(JsonTexts(loss.streams));
  if (loss.common.tx != engine::Tx::kBeforeFirst) {
    json.Key("commonTx").Uint(Raw(loss.common.tx));
    json.Key("commonTime").String(engine::FormatTimestamp(loss.common.at));
  }
  if (loss.head.tx != engine::Tx::kBeforeFirst) {
    json.Key("lostTx").Uint(Raw(loss.head.tx));
    json.Key("lostTime").String(engine::FormatTimestamp(loss.head.at));
  }
  json.EndObject();
}

void WriteLostWriteRow(const LostWrite& write, std::span<const Loss> losses, JsonWriter& json) {
  json.BeginObject().Key("id").String(write.id).Key("action").String(write.action);
  json.Key("target").String(write.target).Key("denial").Bool(write.is_denial);
  json.Key("by").String(write.by).Key("reason").String(write.reason);
  if (write.at.micros != 0) {
    json.Key("at").String(engine::FormatTimestamp(write.at));
  }
  json.Key("applicable").Bool(write.payload.size() != 0);
  if (write.payload.size() == 0) {
    json.Key("advice").String(AdviceFor(write.action));
  }
  if (write.is_uncertain) {
    json.Key("uncertain").Bool(true);
  }
  if (IsForeignWrite(write, losses)) {
    json.Key("foreign").Bool(true);
  }
  json.EndObject();
}

Response ShowRecovery(const Call& call, const LatestView& view, bool is_held) {
  Listing listing(*call.request, {"at"});
  const auto recovery = view.Get<Recovery>();
  if (!listing.status().ok() || !recovery.ok()) {
    return recovery.ok() ? ControlError(400, engine::MessageOf(listing.status()))
                         : StoreFailure(*call.request, recovery.status());
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("open").Bool((*recovery)->IsOpen());
  json.Key("recovering").Bool(view.ptr()->is_recovering);
  if (is_held) {
    json.Key("held").Bool(true);
  }
  json.Key("total").Uint((*recovery)->writes().size()).Key("losses").BeginArray();
  const std::vector<Loss> losses = (*recovery)->Losses();
  for (const Loss& loss : losses) {
    WriteLossRow(loss, json);
  }
  json.EndArray();
  // The writes name people, service tokens and the resources of all tenants.
  if (call.caller.May(Access::kAdmin)) {
    for (const auto& row : (*recovery)->writes()) {
      const schemas::LostWrite& write = row.entry->table();
      if (listing.Matches({schemas::Text(write.action()), schemas::Text(write.target()),
                           schemas::Text(write.by())})) {
        listing.Add({.number = write.at() == 0 ? write.lost_at() : write.at(),
                     .id = schemas::Text(write.id())});
      }
    }
    json.Key("writes").BeginArray();
    for (const Listing::Row& row : listing.TakePage()) {
      WriteLostWriteRow(LostWrite::From(*(*recovery)->FindWrite(row.id)), losses, json);
    }
    listing.WritePlace(json.EndArray());
  }
  json.EndObject();
  return response;
}

// Denials come first, and then new kinds and deletions of resources, which make room for the rest.
// No deletion overtakes a change of a kind, which may have added an adapter that must finalize it.
// A restore follows its resource's patch, which cancels a scheduled deletion in the same record.
void SortForApplying(const projections::Registry& of_file, std::vector<LostWrite>& writes) {
  const auto is_new_kind = [&of_file](const LostWrite& write) {
    return write.action == "kind.create" && of_file.FindKind(write.target) == nullptr;
  };
  engine::Timestamp kind_changed{INT64_MAX};
  for (const LostWrite& write : writes) {
    if (write.action.starts_with("kind.") && write.action != "kind.delete" && !is_new_kind(write)) {
      kind_changed = std::min(kind_changed, write.Latest());
    }
  }
  std::ranges::stable_sort(writes, {}, [&](const LostWrite& write) {
    const bool is_early_deletion = write.action == "resource.delete" &&
                                   GUARD("recovery.kind-order", write.Latest() < kind_changed);
    return std::tuple(!write.is_denial, !is_new_kind(write), !is_early_deletion,
                      write.action == "resource.restore", write.Latest());
  });
}

// One request to apply or to dismiss lost writes.
class Settlement {
 public:
  Settlement(Store& store, const Call& call) : store_(store), call_(call) {}

  Response Apply(RedoRules rules) {
    if (std::optional<Response> refusal = Choose(/*needs_reason=*/false)) {
      return *std::move(refusal);
    }
    rules.is_chosen_by_id = !is_all_;
    std::erase_if(chosen_,
                  [this](const LostWrite& one) { return is_all_ && one.payload.size() == 0; });
    const std::size_t foreign = std::erase_if(
        chosen_, [this](const LostWrite& one) { return is_all_ && IsForeignWrite(one, losses_); });
    const std::size_t uncertain =
        std::erase_if(chosen_, std::bind_front(&Settlement::LeavesOut, this));
    SortForApplying(rules.catalog.of_file().registry, chosen_);
    const auto stop = engine::Deadline::After(
        std::min<engine::Duration>(std::chrono::seconds(10), deadline().Remaining() / 2));
    JsonArray applied;
    JsonArray conflicts;
    // One write can be the obstacle of another, so the rest is tried again after any progress.
    for (std::size_t before = SIZE_MAX; chosen_.size() < before && !stop.HasPassed();) {
      before = chosen_.size();
      conflicts.clear();
      for (LostWrite& write : std::exchange(chosen_, {})) {
        if (stop.HasPassed()) {
          break;
        }
        const absl::Status status = ApplyOne(rules, write.id);
        if (status.ok()) {
          applied.emplace_back(write.id);
        } else if (absl::IsFailedPrecondition(status)) {
          conflicts.push_back(JsonObject{{"id", write.id},
                                         {"action", write.action},
                                         {"target", write.target},
                                         {"error", engine::MessageOf(status)}});
          chosen_.push_back(std::move(write));
        } else {
          return StoreFailure(*call_.request, status);
        }
      }
    }
    JsonObject answer{{"applied", applied}, {"conflicts", conflicts}, {"more", stop.HasPassed()}};
    if (uncertain > 0) {
      answer["uncertain"] = uncertain;
    }
    if (foreign > 0) {
      answer["foreign"] = foreign;
    }
    return Conclude(std::move(answer));
  }

  Response Dismiss() {
    if (std::optional<Response> refusal = Choose(/*needs_reason=*/true)) {
      return *std::move(refusal);
    }
    for (std::span<const LostWrite> rest = chosen_; !rest.empty();) {
      const auto part = rest.first(std::min(rest.size(), kMostChosenWrites));
      rest = rest.subspan(part.size());
      const absl::Status status = Run([&](const Recovery& recovery, const auto& context) {
        engine::Proposal proposal;
        for (const LostWrite& write : part) {
          context.footprint.Read(FactOfWrite(write.id));
          if (recovery.FindWrite(write.id) != nullptr) {
            proposal.records.push_back(recovery.DraftWriteRemoval(write.id, context.footprint));
          }
        }
        proposal.audit = Entry("recovery.dismiss", "");
        proposal.audit->details["writes"] = std::to_string(proposal.records.size());
        return proposal;
      });
      if (!status.ok()) {
        return StoreFailure(*call_.request, status);
      }
    }
    return Conclude({{"dismissed", chosen_.size()}});
  }

 private:
  using Step = std::function<absl::StatusOr<engine::Proposal>(const Recovery&,
                                                              const engine::DecideContext&)>;

  static std::string FactOfWrite(const std::string& id) {
    return projections::FactOf(Recovery::kStream, projections::LostWriteTable::KeyFor(id));
  }

  engine::Deadline deadline() const { return call_.request->deadline(); }

  bool LeavesOut(const LostWrite& write) const {
    return GUARD_AGAINST("recovery.all-is-certain", is_all_ && write.is_uncertain);
  }

  engine::AuditDraft Entry(const char* action, const std::string& target) const {
    engine::AuditDraft entry = AuditDraftOf(call_, action, target);
    if (!reason_.empty()) {
      entry.details["reason"] = reason_;
    }
    return entry;
  }

  absl::Status Run(const Step& step) const {
    const auto propose = [&step](const auto& context) -> absl::StatusOr<engine::Proposal> {
      ASSIGN_OR_RETURN(const auto* recovery, engine::ImageIn<Recovery>(context.view));
      return step(*recovery, context);
    };
    return Commit(store_.committer(), propose, deadline());
  }

  // Reads the body, and finds its writes on a current view.
  std::optional<Response> Choose(bool needs_reason) {
    const auto body = JsonFields::OfBody(call_.request->body(), std::size_t{64} << 10);
    body.RefuseUnknown({"ids", "all", "reason"});
    std::vector<std::string> ids = body.Texts("ids");
    is_all_ = body.Bool("all");
    reason_ = engine::Trim(body.Text("reason"), " \t\r\n");
    if (!body.fault().empty()) {
      return ControlError(400, body.Refusal());
    }
    if (is_all_ != ids.empty() || ids.size() > kMostChosenWrites) {
      return ControlError(400, "give either 1 to 1000 ids, or all: true");
    }
    if ((needs_reason && reason_.empty()) || engine::CountCharacters(reason_) > 1000) {
      return ControlError(400, "reason may have 1000 characters, and a dismissal needs one");
    }
    std::shared_ptr<const Recovery> list;
    const absl::Status status = Run([&list](const Recovery& recovery, const auto& context) {
      list = {context.view.Find(Recovery::kStream)->image, &recovery};
      return engine::Proposal();
    });
    if (!status.ok()) {
      return StoreFailure(*call_.request, status, Outcome::kNone);
    }
    losses_ = list->Losses();
    for (const auto& row : list->writes()) {
      if (is_all_ || std::erase(ids, schemas::Text(row.entry->table().id())) > 0) {
        chosen_.push_back(LostWrite::From(row.entry->table()));
      }
    }
    if (!ids.empty()) {
      return ControlError(404, "no lost write has the id " + ids.front());
    }
    return std::nullopt;
  }

  absl::Status ApplyOne(const RedoRules& rules, const std::string& id) const {
    absl::Status status = PrepareAgainError();
    while (status == PrepareAgainError()) {
      const engine::ViewPtr view = store_.main().Last();
      ASSIGN_OR_RETURN(const auto* recovery, engine::ImageIn<Recovery>(*view));
      const schemas::LostWrite* listed = recovery->FindWrite(id);
      const LostWrite write = listed == nullptr ? LostWrite() : LostWrite::From(*listed);
      status = ApplyPrepared(PrepareRedo(rules, write, *view), id, write.payload);
    }
    return status;
  }

  // The write leaves the list in the transaction that applies it.
  absl::Status ApplyPrepared(const RedoRules& rules, const std::string& id,
                             const engine::Payload& prepared) const {
    bool continues = true;
    const auto step = [&](const Recovery& recovery,
                          const auto& context) -> absl::StatusOr<engine::Proposal> {
      context.footprint.Read(FactOfWrite(id));
      const schemas::LostWrite* write = recovery.FindWrite(id);
      continues = false;
      if (write == nullptr) {
        return engine::Proposal();
      }
      const LostWrite lost = LostWrite::From(*write);
      if (lost.payload != prepared) {
        return PrepareAgainError();
      }
      if (LeavesOut(lost)) {
        return absl::FailedPreconditionError("another replica has listed the write as uncertain");
      }
      ASSIGN_OR_RETURN(engine::Proposal proposal,
                       ProposeAgain(lost, rules, call_.caller.actor, context));
      engine::AuditDraft entry = proposal.audit.value_or(Entry("recovery.apply", id));
      entry.ip = call_.caller.address;
      entry.request_id = call_.request->id();
      entry.details["lostWrite"] = id;
      if (!reason_.empty()) {
        entry.details["appliedBecause"] = reason_;
      }
      continues = entry.details.contains("continues");
      proposal.audit = std::move(entry);
      if (!continues) {
        proposal.records.push_back(recovery.DraftWriteRemoval(id, context.footprint));
      }
      return proposal;
    };
    while (continues) {
      RETURN_IF_ERROR(Run(step));
    }
    return absl::OkStatus();
  }

  // Closes the losses if the list is empty now.
  Response Conclude(JsonObject answer) const {
    const absl::Status status = Run([&](const Recovery& recovery, const auto& context) {
      context.footprint.ReadPrefix(projections::FactOf(Recovery::kStream, ""));
      answer["remaining"] = recovery.writes().size();
      engine::Proposal proposal{{}, Entry("recovery.close", "")};
      for (Loss& loss : recovery.Losses()) {
        if (recovery.writes().empty() && std::exchange(loss.is_open, false)) {
          proposal.records.push_back(recovery.Draft(loss, context.footprint));
        }
      }
      return proposal;
    });
    return status.ok() ? JsonResponse(200, CanonicalJson(answer))
                       : StoreFailure(*call_.request, status);
  }

  Store& store_;
  const Call& call_;
  bool is_all_ = false;
  std::string reason_;
  std::vector<LostWrite> chosen_;
  std::vector<Loss> losses_;
};

Response ConfirmHeldStore(Store& store, const Call& call) {
  const auto body = JsonFields::OfBody(call.request->body(), std::size_t{64} << 10);
  body.RefuseUnknown({"reason"});
  const std::string reason(engine::Trim(body.Text("reason"), " \t\r\n"));
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (reason.empty() || engine::CountCharacters(reason) > 1000) {
    return ControlError(400, "reason must have 1 to 1000 characters");
  }
  const absl::StatusOr<engine::Verdict> found = engine::ReadVerdict(store.engine(), StepDeadline());
  const bool is_held = found.ok() && found->witness == engine::Witness::kNobody;
  absl::Status status = found.status();
  if (is_held) {
    status =
        AuditConfirmation(store, AuditDraftOf(call, "recovery.confirm", "", {{"reason", reason}}));
    status = status.ok() ? ConfirmStore(store.engine()).status() : status;
  }
  if (!status.ok()) {
    return StoreFailure(*call.request, status);
  }
  // The caller's next request to this replica shall find the store released.
  store.kept().Wake();
  store.hold().AwaitEnd(call.request->deadline());
  return JsonResponse(200, CanonicalJson(JsonObject{{"confirmed", is_held}}));
}

}  // namespace

void AddRecoveryRoutes(Host& host, const RedoRules& rules) {
  Store& store = host.store;
  const auto show = [&store](const Call& call, const LatestView& view) -> ReadAnswer {
    return [call, view, &store](const std::function<bool()>& /*gone*/) {
      return ShowRecovery(call, view, store.hold().is_held());
    };
  };
  const auto confirm = [&store](const Call& call) { return ConfirmHeldStore(store, call); };
  const auto apply = [&store, rules](const Call& call) {
    return Settlement(store, call).Apply(rules);
  };
  const auto dismiss = [&store](const Call& call) { return Settlement(store, call).Dismiss(); };
  Workers& pool = host.Keep<Workers>(1, std::size_t{16});
  host.routes.Add({
      {Method::kGet, "/api/v1/recovery", Access::kRead, Read{show}, Listing::Parameters({})},
      {Method::kPost, "/api/v1/recovery/apply", Access::kAdmin, Blocking{&pool, apply}},
      {Method::kPost, "/api/v1/recovery/confirm", Access::kAdmin, Blocking{&pool, confirm}},
      {Method::kPost, "/api/v1/recovery/dismiss", Access::kAdmin, Blocking{&pool, dismiss}},
  });
}

}  // namespace api::recovery
