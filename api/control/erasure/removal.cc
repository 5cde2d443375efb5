#include "api/control/erasure/removal.h"

#include <set>
#include <utility>

#include "api/common/json_path.h"
#include "api/control/controller/outbox_entry.h"
#include "api/control/shared/erasures.h"
#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/devices/reports.h"
#include "projections/documents.h"
#include "projections/people/credentials.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"
#include "projections/recovery.h"
#include "projections/removals.h"
#include "projections/scim/drafts.h"

namespace api {
namespace {

using schemas::Text;

// Replaces a document of the controller, or removes it if `body` is empty.
absl::StatusOr<engine::Proposal> ProposeControllerDocument(const engine::DocumentId& id,
                                                           const std::string& body,
                                                           const engine::DecideContext& context,
                                                           const engine::InTerm& term) {
  using projections::ControllerState;
  ASSIGN_OR_RETURN(const auto* state, engine::ImageIn<ControllerState>(context.view));
  const projections::Document* old = state->Find(id);
  return (body.empty() ? projections::ProposeDocumentRemoval : projections::ProposeDocument)(
      term, ControllerState::kStream, *state,
      {id, old == nullptr ? engine::kNoVersion : old->version, body}, context.footprint);
}

class ErasureDrafter {
 public:
  ErasureDrafter(const ErasureSubject& subject, const MentionScan& scan,
                 const engine::DecideContext& context, const engine::InTerm* term,
                 engine::Timestamp trusted_now)
      : subject_(subject), scan_(scan), context_(context), term_(term), trusted_now_(trusted_now) {}

  absl::StatusOr<ErasureDrafts> Run() && {
    Finder last = nullptr;
    for (const Case& one : kCases) {
      if (std::exchange(last, one.find) != one.find) {
        RETURN_IF_ERROR((this->*one.find)());
      }
    }
    return std::move(drafts_);
  }

 private:
  // Kills wait for the same lock, so a transaction stays small.
  bool HasRoom(std::size_t most = 500) {
    drafts_.is_complete =
        drafts_.is_complete && (term_ == nullptr || drafts_.records.size() < most);
    return drafts_.is_complete;
  }

  void Remove(engine::StreamId stream, std::string_view key, engine::Position position) {
    drafts_.records.push_back(projections::DraftRemoval(stream, key, position, context_.footprint));
  }

  // Returns the entries of a table that name the subject somewhere.
  template <class Image, class Table>
  absl::StatusOr<std::vector<const typename Table::Entry*>> Named() const {
    ASSIGN_OR_RETURN(const Image* image, engine::ImageIn<Image>(context_.view));
    std::vector<const typename Table::Entry*> entries;
    for (const auto& [key, unused] : scan_.In(Image::kStream).live) {
      if (const auto* entry = image->template Lookup<Table>(key)) {
        entries.push_back(entry);
      }
    }
    return entries;
  }

  absl::Status Sessions() {
    using projections::SessionRevocations;
    ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<SessionRevocations>(context_.view));
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<SessionRevocations, projections::SessionRevocationTable>()));
    for (const auto* entry : entries) {
      const std::string_view user = Text(entry->table().user());
      if (!subject_.Is(user)) {
        continue;
      }
      // A revocation that came after the erasure began must stay in force too.
      if (const auto* erased = image->ErasureOf(user);
          erased != nullptr && erased->epoch() < entry->table().epoch()) {
        drafts_.records.push_back(
            DraftErasedSessionsEnd(*image, user, Text(erased->by()), context_));
      }
      Remove(SessionRevocations::kStream, user, entry->position());
    }
    return absl::OkStatus();
  }

  // Gateways look a live revocation up by its subject, so it stays.
  absl::Status Credentials() {
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<projections::Credentials, projections::CredentialRevocationTable>()));
    constexpr std::string_view kPrefix = projections::kRevokedSubject;
    for (const auto* entry : entries) {
      const std::string_view key = Text(entry->table().key());
      if (key.starts_with(kPrefix) && subject_.Is(key.substr(kPrefix.size())) &&
          GUARD("erasure.live-revocation", entry->table().expires_at() <= trusted_now_.micros)) {
        Remove(projections::Credentials::kStream, key, entry->position());
      }
    }
    return absl::OkStatus();
  }

  absl::Status Enrollments() {
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<projections::Enrollments, projections::EnrollmentTable>()));
    for (const auto* entry : entries) {
      if (subject_.Is(Text(entry->table().user())) && HasRoom()) {
        Remove(projections::Enrollments::kStream, Text(entry->table().id()), entry->position());
      }
    }
    return absl::OkStatus();
  }

  absl::Status DevicesAndReports() {
    std::set<std::string> hosts;
    for (const auto& [key, is_own] : scan_.In(schemas::kReportsStream).live) {
      if (is_own) {
        hosts.insert(key.substr(0, key.rfind('/')));
      }
    }
    ASSIGN_OR_RETURN(const auto entries, (Named<projections::Devices, projections::DeviceTable>()));
    for (const auto* entry : entries) {
      const std::string_view id = Text(entry->table().id());
      if (subject_.Is(Text(entry->table().user())) && HasRoom()) {
        RETURN_IF_ERROR(projections::DraftDeviceRemoval(context_, id, drafts_.records));
        hosts.erase(std::string(projections::kDeviceHostPrefix).append(id));
      }
    }
    for (auto host = hosts.begin(); host != hosts.end() && HasRoom(); ++host) {
      RETURN_IF_ERROR(projections::DraftHostRemoval(context_, *host, drafts_.records));
    }
    return absl::OkStatus();
  }

  absl::Status Effects() {
    using projections::RequestedEffect;
    ASSIGN_OR_RETURN(const auto* effects, engine::ImageIn<projections::Effects>(context_.view));
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context_.view));
    context_.footprint.ReadPrefix(projections::FactOf(schemas::kEffectsStream, ""));
    for (const schemas::Effect* effect : effects->NewestFirst()) {
      if (!Text(effect->subject()).starts_with("request/")) {
        continue;
      }
      // Retention may have removed the request.
      const auto request = requests->Find(Text(effect->target()));
      const bool is_own =
          request ? subject_.Is(request->user)
                  : scan_.In(schemas::kEffectsStream).live.contains(effect->id()->str());
      if (is_own && HasRoom()) {
        drafts_.records.push_back(
            effects->DraftErasure(RequestedEffect::From(*effect), context_.footprint));
      }
    }
    return absl::OkStatus();
  }

  // A notice about a budget is also about others, so it only loses the subject's counters.
  absl::Status Notices() {
    ASSIGN_OR_RETURN(auto notices, controller::ReadOutbox(context_.view, controller::kNoticeKind));
    const auto is_own = [this](const JsonValue& counter) {
      const std::string key = TextAt(counter, "key");
      return key.starts_with("user:") && subject_.Is(key.substr(5));
    };
    for (auto& [id, notice] : notices) {
      const JsonValue event = notice.event;
      JsonArray counters = ListAt(event, "counters");
      if (subject_.Is(TextAt(event, "request.user"))) {
        RETURN_IF_ERROR(WriteNotice(id, ""));
      } else if (std::ranges::any_of(counters, is_own)) {
        counters.erase(std::remove_if(counters.begin(), counters.end(), is_own), counters.end());
        notice.event["counters"] = counters;
        RETURN_IF_ERROR(WriteNotice(id, notice.ToWrite().body.value_or("")));
      }
    }
    return absl::OkStatus();
  }

  absl::Status WriteNotice(const std::string& name, const std::string& body) {
    const engine::DocumentId id{controller::kNoticeKind, name};
    if (term_ == nullptr) {
      drafts_.records.push_back(
          {.stream = schemas::kControllerStateStream, .key = DocumentKey(id), .payload = ""});
    } else if (HasRoom()) {
      ASSIGN_OR_RETURN(const auto proposal, ProposeControllerDocument(id, body, context_, *term_));
      drafts_.records.push_back(proposal.records.front());
    }
    return absl::OkStatus();
  }

  absl::Status Requests() {
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<projections::Requests, projections::AccessRequestTable>()));
    for (const auto* entry : entries) {
      if (GUARD("erasure.own-requests", subject_.Is(Text(entry->table().user()))) && HasRoom()) {
        RETURN_IF_ERROR(
            projections::DraftRequestRemoval(context_, Text(entry->table().id()), drafts_.records));
      }
    }
    return absl::OkStatus();
  }

  // Each user gets a transaction, because one may change a group only once.
  absl::Status Directory() {
    ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::Directory>(context_.view));
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<projections::Directory, projections::DirectoryUserTable>()));
    for (const auto* entry : entries) {
      if (subject_.Is(Text(entry->table().name())) && HasRoom(1)) {
        projections::DirectoryDrafts{*image, context_.footprint, drafts_.records}.RemoveUser(
            projections::DirectoryUser::From(entry->table()), context_.clock,
            /*may_come_back=*/entry->table().active());
      }
    }
    return absl::OkStatus();
  }

  absl::Status LostWrites() {
    ASSIGN_OR_RETURN(const auto entries,
                     (Named<projections::Recovery, projections::LostWriteTable>()));
    for (const auto* entry : entries) {
      if (GUARD_AGAINST("erasure.lost-writes", subject_.Is(Text(entry->table().user()))) &&
          HasRoom()) {
        Remove(projections::Recovery::kStream, projections::LostWriteTable::KeyOf(entry->table()),
               entry->position());
      }
    }
    return absl::OkStatus();
  }

  const ErasureSubject& subject_;
  const MentionScan& scan_;
  const engine::DecideContext& context_;
  const engine::InTerm* term_;
  const engine::Timestamp trusted_now_;
  ErasureDrafts drafts_;

 public:
  using Finder = absl::Status (ErasureDrafter::*)();
  struct Case {
    engine::StreamId stream;
    const char* count_name;
    Finder find;  // It runs once for adjacent cases that share it.
  };
  // A record that leads to others is removed after them, so a later run still finds the rest.
  static constexpr Case kCases[] = {
      {schemas::kSessionRevocationsStream, "sessionRevocations", &ErasureDrafter::Sessions},
      {schemas::kCredentialsStream, "credentialRevocations", &ErasureDrafter::Credentials},
      {schemas::kEnrollmentsStream, "enrollments", &ErasureDrafter::Enrollments},
      {schemas::kDevicesStream, "devices", &ErasureDrafter::DevicesAndReports},
      {schemas::kSightingsStream, "sightings", &ErasureDrafter::DevicesAndReports},
      {schemas::kReportsStream, "fleetReports", &ErasureDrafter::DevicesAndReports},
      {schemas::kEffectsStream, "effects", &ErasureDrafter::Effects},
      {schemas::kControllerStateStream, "notifications", &ErasureDrafter::Notices},
      {schemas::kRequestsStream, "requests", &ErasureDrafter::Requests},
      {schemas::kDirectoryStream, "directoryEntries", &ErasureDrafter::Directory},
      {schemas::kRecoveryStream, "lostWrites", &ErasureDrafter::LostWrites}};
  static_assert(schemas::CoversStreams(kCases, schemas::IsErasedFrom));
  static_assert(std::ranges::all_of(kCases, schemas::IsErasedFrom, &Case::stream));
};

}  // namespace

void ErasureDrafts::AddTo(ErasedCounts& counts) const {
  for (const auto& [stream, name, find] : ErasureDrafter::kCases) {
    counts[name] += std::ranges::count_if(records, [id = stream](const engine::RecordDraft& draft) {
      return draft.stream == id && !draft.key.starts_with(projections::kErasedPrefix) &&
             (id != schemas::kDevicesStream || !draft.key.starts_with("revoked/")) &&
             (id != schemas::kDirectoryStream || draft.key.starts_with("user/"));
    });
  }
}

absl::StatusOr<ErasureDrafts> DraftErasure(const ErasureSubject& subject, const MentionScan& scan,
                                           const engine::DecideContext& context,
                                           const engine::InTerm* term,
                                           engine::Timestamp trusted_now) {
  return ErasureDrafter(subject, scan, context, term, trusted_now).Run();
}

absl::StatusOr<engine::Proposal> ProposePadding(engine::StreamId stream,
                                                const engine::DecideContext& context,
                                                const engine::InTerm& term) {
  const engine::DocumentId id{kErasureKind, "padding"};
  if (stream == schemas::kControllerStateStream) {
    ASSIGN_OR_RETURN(const auto* state,
                     engine::ImageIn<projections::ControllerState>(context.view));
    return ProposeControllerDocument(id, state->Find(id) == nullptr ? "{}" : "", context, term);
  }
  // In the stored format, this removal has a skippable envelope.
  const std::string key = DocumentKey(id);
  flatbuffers::FlatBufferBuilder body;
  const auto removal = schemas::CreateRemoval(body, body.CreateString(key));
  engine::Proposal proposal;
  proposal.records.push_back({.stream = stream,
                              .key = key,
                              .flags = engine::kTombstone,
                              .payload = schemas::Encode(body, removal, schemas::Skippable::kYes)});
  return proposal;
}

}  // namespace api
