#include "api/cli/store/inheritance.h"

#include <span>

#include "api/control/controller/notices.h"
#include "api/control/controller/outbox_entry.h"
#include "api/control/service_tokens/token.h"
#include "api/control/shared/documents.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/documents.h"
#include "projections/people/effects.h"
#include "projections/recovery.h"
#include "schemas/service_token.h"

namespace api::cli {
namespace {

constexpr char kDetachReason[] = "the store was detached from its original";

// Each proposes one record.
using Endings = std::vector<engine::FencedWriter::Body>;

// Lists the endings of one view, which must outlive them. No other process may write meanwhile.
class Inheritance {
 public:
  Inheritance(const engine::View& view, std::string actor)
      : view_(view), actor_(std::move(actor)) {}

  absl::StatusOr<Endings> List() && {
    RETURN_IF_ERROR(RevokeServiceTokens());
    RETURN_IF_ERROR(RevokeDevices());
    RETURN_IF_ERROR(UseEnrollments());
    RETURN_IF_ERROR(DismissLostCredentials());
    RETURN_IF_ERROR(RemoveEffects());
    RETURN_IF_ERROR(AbandonOutbox());
    RETURN_IF_ERROR(ForgetNoticeStates());
    return std::move(endings_);
  }

 private:
  void AddDraft(const auto& draft) {
    endings_.emplace_back([draft](const engine::DecideContext& context, const engine::InTerm&) {
      return engine::Proposal{{draft(context.footprint)}, {}};
    });
  }

  absl::Status AddControllerWrite(const controller::Write& write) {
    using projections::ControllerState;
    ASSIGN_OR_RETURN(const auto* state, engine::ImageIn<ControllerState>(view_));
    endings_.emplace_back([state, write](const auto& context, const engine::InTerm& term) {
      return (write.body ? projections::ProposeDocument : projections::ProposeDocumentRemoval)(
          term, ControllerState::kStream, *state,
          {write.id, state->Find(write.id)->version, write.body.value_or("")}, context.footprint);
    });
    return absl::OkStatus();
  }

  absl::Status RevokeServiceTokens() {
    ASSIGN_OR_RETURN(std::vector<ServiceToken> tokens, ServiceTokensIn(view_));
    for (ServiceToken& token : tokens) {
      if (!GUARD("detach.service-tokens", token.is_revoked)) {
        token.is_revoked = true;
        token.revoked_by = actor_;
        token.revoke_reason = kDetachReason;
        endings_.emplace_back([token](const auto& context, const engine::InTerm& term) {
          ServiceToken revoked = token;
          revoked.revoked_at = context.clock;
          return ProposeDocumentBody({schemas::kServiceTokenKind, token.id}, revoked.Encode(),
                                     context, term);
        });
      }
    }
    return absl::OkStatus();
  }

  absl::Status RevokeDevices() {
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view_));
    for (const schemas::Device* device : devices->All()) {
      if (!GUARD("detach.devices", devices->IsRevoked(schemas::Text(device->id())))) {
        AddDraft([devices, device, actor = actor_](engine::Footprint& footprint) {
          return ProposeRevocation(*devices, *device, actor, footprint).records.front();
        });
      }
    }
    return absl::OkStatus();
  }

  absl::Status UseEnrollments() {
    using projections::EnrollmentEntry;
    ASSIGN_OR_RETURN(const auto* tokens, engine::ImageIn<projections::Enrollments>(view_));
    for (const auto& row : tokens->tree<projections::ByRecordKey<EnrollmentEntry>>()) {
      if (!GUARD("detach.enrollments", row.entry->table().used())) {
        AddDraft([token = row.entry.get()](engine::Footprint& footprint) {
          return projections::DraftUse(*token, footprint);
        });
      }
    }
    return absl::OkStatus();
  }

  // `halo recover apply` would bring these credentials back.
  absl::Status DismissLostCredentials() {
    ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::Recovery>(view_));
    for (const auto& row : list->writes()) {
      const std::string_view action = schemas::Text(row.entry->table().action());
      if (action == "service-token.create" || action == "device.enroll") {
        AddDraft([list, id = row.entry->table().id()->str()](engine::Footprint& footprint) {
          return list->DraftWriteRemoval(id, footprint);
        });
      }
    }
    return absl::OkStatus();
  }

  // An effect that has ended goes too, because a server refreshes or closes its pull request.
  absl::Status RemoveEffects() {
    ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(view_));
    for (const schemas::Effect* effect : effects->NewestFirst()) {
      AddDraft([effects, effect](engine::Footprint& footprint) {
        return effects->DraftErasure(projections::RequestedEffect::From(*effect), footprint);
      });
    }
    return absl::OkStatus();
  }

  // The controller would plan an entry again if it were removed or withdrawn.
  absl::Status AbandonOutbox() {
    ASSIGN_OR_RETURN(auto entries, controller::ReadOutboxAndNotices(view_));
    for (auto& [id, entry] : entries) {
      if (GUARD_AGAINST("detach.outbox", entry.is_pending())) {
        entry.state = "abandoned";
        entry.last_error = kDetachReason;
        entry.ended_at = engine::SystemClock().Now();
        RETURN_IF_ERROR(AddControllerWrite(entry.ToWrite()));
      }
    }
    return absl::OkStatus();
  }

  // A channel without a state is told only of what happens after its server's start.
  absl::Status ForgetNoticeStates() {
    constexpr auto kStream = controller::Stream::kControllerState;
    ASSIGN_OR_RETURN(const auto states,
                     ListDocuments(view_, kStream, {controller::kNoticeStateKind, ""}));
    for (const auto& [name, body] : states) {
      RETURN_IF_ERROR(
          AddControllerWrite({kStream, {controller::kNoticeStateKind, name}, std::nullopt}));
    }
    return absl::OkStatus();
  }

  const engine::View& view_;
  const std::string actor_;
  Endings endings_;
};

// Returns the records of as many of the first endings as fit into one transaction.
absl::StatusOr<std::vector<engine::RecordDraft>> DraftEndings(
    std::span<const engine::FencedWriter::Body> endings, const engine::DecideContext& context,
    const engine::InTerm& term) {
  constexpr std::size_t kMostRecords = 1000;
  std::vector<engine::RecordDraft> records;
  const std::size_t most = std::min(endings.size(), kMostRecords);
  for (std::size_t bytes = 0; records.size() < most && bytes < engine::kMaxRecordBytes;) {
    ASSIGN_OR_RETURN(engine::Proposal one, endings[records.size()](context, term));
    bytes += records.emplace_back(std::move(one.records.front())).payload.size();
  }
  return records;
}

}  // namespace

absl::Status DetachWithoutInheritance(Store& store, const engine::Proposal& detach,
                                      const std::function<absl::Status()>& go_on) {
  const engine::ViewPtr view = store.main().Last();
  ASSIGN_OR_RETURN(const Endings endings, Inheritance(*view, detach.audit->actor).List());
  std::span<const engine::FencedWriter::Body> rest = endings;
  std::size_t count = 0;
  const auto propose = [&](const engine::DecideContext& context,
                           const engine::InTerm& term) -> absl::StatusOr<engine::Proposal> {
    engine::Proposal proposal = detach;
    ASSIGN_OR_RETURN(proposal.records, DraftEndings(rest, context, term));
    count = proposal.records.size();
    if (GUARD_AGAINST("detach.last", count < rest.size())) {
      proposal.audit->action += ".prepare";
      proposal.handling = {};
    }
    return proposal;
  };
  do {
    RETURN_IF_ERROR(go_on());
    RETURN_IF_ERROR(WriteUnderLease(store, "detach", propose,
                                    engine::Deadline::After(std::chrono::seconds(30))));
    rest = rest.subspan(count);
  } while (!rest.empty());
  return absl::OkStatus();
}

}  // namespace api::cli
