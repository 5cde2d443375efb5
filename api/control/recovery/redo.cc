#include "api/control/recovery/redo.h"

#include <absl/strings/str_format.h>

#include "api/control/service_tokens/token.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/documents.h"
#include "projections/kill_list.h"
#include "projections/people/credentials.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"
#include "projections/record_fields.h"
#include "projections/scim/drafts.h"
#include "schemas/killswitch_generated.h"
#include "schemas/service_token.h"

namespace api::recovery {
namespace {

// Each function adds the records that the store lacks.
struct Redoer {
  absl::Status Run(const schemas::RecordView& record) {
    if (const auto* kill = record.As<schemas::Kill>()) {
      return Kill(*kill);
    }
    if (const auto* document = record.As<schemas::Document>()) {
      return Document(*document);
    }
    if (const auto* device = record.As<schemas::Device>()) {
      return Device(*device);
    }
    if (const auto* ended = record.As<schemas::SessionRevocation>()) {
      return EndSessions(*ended);
    }
    if (const auto* token = record.As<schemas::Enrollment>()) {
      return UseEnrollment(*token);
    }
    if (const auto* revocation = record.As<schemas::CredentialRevocation>()) {
      return Credential<projections::CredentialRevocationTable>(*revocation);
    }
    if (const auto* token = record.As<schemas::UsedToken>()) {
      return Credential<projections::UsedTokenTable>(*token);
    }
    if (const auto* request = record.As<schemas::AccessRequest>()) {
      return Request(projections::AccessRequest::From(*request));
    }
    return Directory(record);
  }

  void Put(engine::StreamId stream, std::string_view key, engine::Position previous) {
    records.push_back(projections::DraftPut(stream, key, previous,
                                            std::string(write.payload.view()), context.footprint));
  }

  // Returns a key's entry or null, and notes the look.
  template <class Image, class Table>
  absl::StatusOr<const typename Table::Entry*> Find(std::string_view key) {
    context.footprint.Read(projections::FactOf(Image::kStream, key));
    ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<Image>(context.view));
    return image->template Lookup<Table>(key);
  }

  // A deprovisioning would have ended the write, even if the directory admits the user again.
  absl::Status CheckAdmitted() {
    using projections::SessionRevocations;
    ASSIGN_OR_RETURN(const bool is_admitted, rules.provisioning.Admits(context, write.user));
    if (!is_admitted) {
      return absl::FailedPreconditionError(kNotProvisioned);
    }
    context.footprint.Read(projections::FactOf(SessionRevocations::kStream, write.user));
    ASSIGN_OR_RETURN(const auto* sessions, engine::ImageIn<SessionRevocations>(context.view));
    return GUARD("recovery.deprovisioned",
                 sessions->DeprovisionedEpochOf(write.user) <= write.deprovisioned_epoch)
               ? absl::OkStatus()
               : absl::FailedPreconditionError(
                     "the identity provider has deactivated, deleted or renamed the user since");
  }

  absl::Status Kill(const schemas::Kill& kill) {
    ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::KillList>(context.view));
    const std::string name = kill.name()->str();
    context.footprint.Read("kill/" + name);
    if (const auto* stored = list->Find(name); stored == nullptr || stored->at != write.at) {
      context.footprint.Write("kill/" + name);
      records.push_back({.stream = schemas::kKillSwitchStream,
                         .key = {},
                         .payload = std::string(write.payload.view())});
    }
    return absl::OkStatus();
  }

  // It is the incident freeze or a service token.
  absl::Status Document(const schemas::Document& document) {
    ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(context.view));
    const engine::DocumentId id{document.kind()->str(), document.name()->str()};
    const std::string key = engine::DocumentKey(id);
    const std::string fact = absl::StrFormat("document/%d/%s", Raw(schemas::kDocumentsStream), key);
    context.footprint.Read(fact);
    const projections::Document* stored = documents->Find(id);
    if (stored == nullptr ||
        (id.kind == schemas::kServiceTokenKind
             ? write.is_denial && !ServiceToken::Decode(id.name, stored->body).is_revoked
             : stored->body != BodyOfDocument(document))) {
      context.footprint.Write(fact);
      Put(schemas::kDocumentsStream, key, stored == nullptr ? engine::kNoVersion : stored->version);
    }
    return absl::OkStatus();
  }

  // A revoked device that the store lacks comes back too, so that its enrollment, which a replica
  // that saw less may have listed, cannot revive it.
  absl::Status Device(const schemas::Device& device) {
    const std::string id = device.id()->str();
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(context.view));
    context.footprint.Read(projections::FactOf(projections::Devices::kStream, id));
    if (write.is_denial) {
      records = ProposeRevocation(*devices, device, write.by, context.footprint).records;
    } else if (devices->Find(id) == nullptr) {
      RETURN_IF_ERROR(CheckAdmitted());
    }
    if (devices->Find(id) == nullptr) {
      Put(projections::Devices::kStream, id, engine::Position::kBeforeFirst);
    }
    return absl::OkStatus();
  }

  // The generation is a new one. The lost one may be that of sessions which the store's history
  // has ended since.
  absl::Status EndSessions(const schemas::SessionRevocation& lost) {
    using projections::SessionRevocations;
    constexpr std::uint64_t kLeastGeneration = std::uint64_t{1} << 51;
    const std::string user = lost.user()->str();
    ASSIGN_OR_RETURN(const auto* entry,
                     (Find<SessionRevocations, projections::SessionRevocationTable>(user)));
    ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<SessionRevocations>(context.view));
    const auto left = revocations->DeprovisionedEpochOf(user);
    const auto lost_left = projections::DeprovisionedEpochIn(lost);
    const std::int64_t epoch = revocations->Of(user).nanos;
    const bool has_left =
        GUARD("recovery.left-before-logout", entry == nullptr || left >= lost_left);
    if (epoch >= lost.epoch() && has_left) {
      return absl::OkStatus();
    }
    flatbuffers::FlatBufferBuilder body;
    const auto id = body.CreateString(user);
    const auto record = schemas::CreateSessionRevocation(
        body, id, kLeastGeneration + engine::SystemRandom().Below(kLeastGeneration),
        std::max(epoch, lost.epoch()), lost.at(),
        body.CreateString(epoch > lost.epoch() ? kRecoveryActor : write.by),
        std::max(lost_left, left));
    records.push_back(projections::DraftPut(SessionRevocations::kStream, user, PositionOf(entry),
                                            schemas::Encode(body, record), context.footprint));
    return absl::OkStatus();
  }

  // The store's clock may be ahead, so the lost history must have reached that time too.
  bool HasLapsed(std::int64_t expires_at) const {
    return expires_at <= context.clock.micros &&
           GUARD("recovery.lapsed", expires_at <= write.lost_at.micros);
  }

  absl::Status UseEnrollment(const schemas::Enrollment& lost) {
    using projections::Enrollments;
    const std::string id = lost.id()->str();
    ASSIGN_OR_RETURN(const auto* entry, (Find<Enrollments, projections::EnrollmentTable>(id)));
    if (entry == nullptr ? !HasLapsed(lost.expires_at()) : !entry->table().used()) {
      Put(Enrollments::kStream, id, PositionOf(entry));
    }
    return absl::OkStatus();
  }

  template <class Table>
  absl::Status Credential(const typename Table::State& lost) {
    const std::string key = lost.key()->str();
    ASSIGN_OR_RETURN(const auto* entry, (Find<projections::Credentials, Table>(key)));
    if (!HasLapsed(lost.expires_at()) &&
        (entry == nullptr || entry->table().expires_at() < lost.expires_at())) {
      Put(projections::Credentials::kStream, key, PositionOf(entry));
    }
    return absl::OkStatus();
  }

  absl::Status Request(const projections::AccessRequest& lost) {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
    context.footprint.Read(projections::FactOf(projections::Requests::kStream, lost.id));
    const std::optional<projections::AccessRequest> stored = requests->Find(lost.id);
    if (stored && (lost.is_pending() || stored->status == lost.status)) {
      return absl::OkStatus();
    }
    if (stored && !stored->is_pending()) {
      return absl::FailedPreconditionError("the request has been " + stored->status + " since");
    }
    if (lost.is_pending()) {
      RETURN_IF_ERROR(CheckAdmitted());
      if (requests->HasPendingLike(lost, context.footprint)) {
        return absl::FailedPreconditionError("the user has asked for the same again");
      }
    }
    records.push_back(requests->Draft(lost, context.footprint));
    return absl::OkStatus();
  }

  absl::Status Directory(const schemas::RecordView& record) {
    ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(context.view));
    projections::DirectoryDrafts drafts{*directory, context.footprint, records};
    if (const auto* user = record.As<schemas::DirectoryUser>()) {
      return User(projections::DirectoryUser::From(*user), drafts);
    }
    const auto* shard = record.As<schemas::GroupMembers>();
    const auto* lost = record.As<schemas::DirectoryGroup>();
    if (shard == nullptr && lost == nullptr) {
      return absl::FailedPreconditionError("this release cannot make such a write again");
    }
    const auto* stored =
        directory->FindGroup(schemas::Text(shard != nullptr ? shard->group() : lost->id()));
    if (stored == nullptr) {
      return absl::OkStatus();
    }
    auto group = projections::DirectoryGroup::From(*stored);
    context.footprint.Read(projections::GroupNameFact(group.canonical_name));
    if (shard == nullptr) {
      is_whole = drafts.RemoveGroup(group);
      return absl::OkStatus();
    }
    std::vector<std::string> members = projections::TextsOf(*shard->users());
    std::erase_if(members, [&](const auto& user) { return !directory->IsMember(group.id, user); });
    if (!members.empty()) {
      group.Touch(context.clock);
      drafts.PutGroup(group, {.removed = members});
    }
    return absl::OkStatus();
  }

  absl::Status User(const projections::DirectoryUser& lost, projections::DirectoryDrafts& drafts) {
    const projections::Directory& directory = drafts.directory;
    const schemas::DirectoryUser* stored = directory.FindUser(lost.id);
    projections::DirectoryUser user =
        stored == nullptr ? lost : projections::DirectoryUser::From(*stored);
    context.footprint.Read(projections::UserNameFact(user.canonical_name));
    context.footprint.Read(projections::UserNameFact(lost.canonical_name));
    if (write.action == "scim.user.delete") {
      if (stored != nullptr) {
        drafts.RemoveUser(user, context.clock);
      }
      return absl::OkStatus();
    }
    const auto* holder =
        directory.FindUser(lost.canonical_name, projections::DirectoryField::kCanonicalName);
    if (stored == nullptr && holder != nullptr) {
      return absl::FailedPreconditionError("another user has the name now");
    }
    // A write for a leaver carries the store's own record, and must not undo her deletion.
    const bool has_denial =
        !user.active && user.deactivated_at.value_or(user.modified_at) == write.at;
    if (stored == nullptr ? GUARD("recovery.deleted-leaver", has_denial) : !has_denial) {
      // A leaver who was also renamed stays locked out under both names.
      if (holder == nullptr) {
        user.name = lost.name;
        user.canonical_name = lost.canonical_name;
      }
      user.active = false;
      user.deactivated_at = write.at;
      user.Touch(std::max(context.clock, lost.modified_at));
      drafts.PutUser(user);
    }
    return absl::OkStatus();
  }

  const projections::LostWrite& write;
  const RedoRules& rules;
  const engine::DecideContext& context;
  std::vector<engine::RecordDraft> records = {};
  bool is_whole = true;  // A very large group takes several transactions.
};

}  // namespace

absl::StatusOr<engine::Proposal> ProposeAgain(const projections::LostWrite& write,
                                              const RedoRules& rules, const std::string& actor,
                                              const engine::DecideContext& context) {
  const absl::StatusOr<schemas::RecordView> record = schemas::Decode(write.payload);
  if (!record.ok()) {
    return absl::FailedPreconditionError(AdviceFor(write.action));
  }
  engine::Proposal proposal;
  if (record->As<schemas::Resource>() != nullptr) {
    ASSIGN_OR_RETURN(proposal, ProposeResourceAgain(write, rules, actor, context));
  } else if (record->tag() == schemas::Tag::kKind) {
    ASSIGN_OR_RETURN(proposal, ProposeKindAgain(write, rules, actor, context));
  } else {
    Redoer redoer{write, rules, context};
    RETURN_IF_ERROR(redoer.Run(*record));
    proposal = {std::move(redoer.records), engine::AuditDraft{actor, write.action, write.target}};
    if (!redoer.is_whole) {
      proposal.audit->details["continues"] = "true";
    }
  }
  if (proposal.records.empty() || !proposal.audit) {
    return engine::Proposal();
  }
  std::map<std::string, std::string>& details = proposal.audit->details;
  details["originalActor"] = write.by;
  details[kOriginalTime] = write.at.micros == 0 ? "" : engine::FormatTimestamp(write.at);
  details["reason"] = write.reason;
  std::erase_if(details, [](const auto& detail) { return detail.second.empty(); });
  proposal.handling.repeats_lost_writes = true;
  return proposal;
}

std::string AdviceFor(std::string_view action) {
  if (action.ends_with(".unkill")) {
    return "the kill is in force again; `halo unkill` lifts it";
  }
  if (action == "freeze.off") {
    return "the freeze is in force again; `halo freeze off` lifts it";
  }
  if (action.starts_with("scim.")) {
    return "have the identity provider send it again";
  }
  if (action == "rollout.approve" || action == "request.approval") {
    return "the approvers must approve again";
  }
  return "the record was too large to keep; make the change again";
}

}  // namespace api::recovery
