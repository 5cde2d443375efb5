#include "api/control/recovery/plan.h"

#include <algorithm>

#include "api/common/json_path.h"
#include "api/control/governance/advance.h"
#include "api/control/governance/freeze.h"
#include "api/control/kills/kill.h"
#include "api/control/recovery/plan_resource.h"
#include "api/control/recovery/redo.h"
#include "api/control/recovery/revoked_devices.h"
#include "api/control/recovery/tables.h"
#include "api/control/service_tokens/token.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "projections/audit_cut.h"
#include "projections/record_fields.h"
#include "projections/resources/lost_writes.h"
#include "schemas/document_generated.h"
#include "schemas/killswitch_generated.h"
#include "schemas/resource_generated.h"
#include "schemas/service_token.h"
#include "schemas/session_generated.h"

namespace api::recovery {
namespace {

using engine::Timestamp;
using projections::TextOf;

template <class Table>
const Table* TableIn(const engine::Payload& payload) {
  return schemas::DecodeAs<Table>(payload).value_or(nullptr);
}

template <class Table>
const Table* TableIn(const std::optional<KeyState>& state) {
  return state ? TableIn<Table>(state->payload) : nullptr;
}

JsonValue JsonOfDocument(const schemas::Document& document) {
  return ParseJson(BodyOfDocument(document)).value.value_or(nullptr);
}

Timestamp TimeOfFreeze(const schemas::Document& document) {
  return engine::ParseTimestamp(TextAt(JsonOfDocument(document), "at")).value_or(Timestamp());
}

// An edit of an inactive user is no new deactivation, and neither is one that a recovery repeats.
Timestamp TimeOfUser(const schemas::DirectoryUser& user) {
  return {user.deactivated_at().value_or(user.modified_at())};
}

// A denial that can be lifted is known by the time of its decision, which a repetition keeps.
std::optional<Timestamp> DeniedSince(const engine::Payload& payload, Timestamp row_time) {
  if (const auto* kill = TableIn<schemas::Kill>(payload);
      kill != nullptr && kill->state() == schemas::KillState::kKilled) {
    return Timestamp{kill->at().value_or(row_time.micros)};
  }
  if (const auto* user = TableIn<schemas::DirectoryUser>(payload);
      user != nullptr && !user->active()) {
    return TimeOfUser(*user);
  }
  const auto* freeze = TableIn<schemas::Document>(payload);
  return freeze == nullptr ? std::nullopt : std::optional(TimeOfFreeze(*freeze));
}

// Whether the record is neither an unkill nor a resource that is being deleted.
bool IsPresent(const engine::Payload& payload) {
  const auto* kill = TableIn<schemas::Kill>(payload);
  const auto* resource = TableIn<schemas::Resource>(payload);
  return (kill == nullptr || kill->state() == schemas::KillState::kKilled) &&
         (resource == nullptr || resource->deletion() == nullptr);
}

LostWrite UndatedDenial(const char* action, const std::string& target,
                        const engine::Payload& payload, const std::string& by = "",
                        const std::string& user = "") {
  return {action, target, payload, by, {}, "", user, true};
}

// Says whether the kept history has removed something that it lacks, or has never had it.
enum class Evidence : std::uint8_t { kNeverHad, kUncertain, kRemoved };

bool ShardHas(const engine::Payload& payload, std::string_view user) {
  const auto* shard = TableIn<schemas::GroupMembers>(payload);
  return shard != nullptr && std::ranges::any_of(*shard->users(), [user](const auto* member) {
           return schemas::Text(member) == user;
         });
}

// Whether the directory has the version of a user or a group that a listed write has made.
bool IsInDirectory(const LostWrite& write, const engine::View& view) {
  const auto& directory = KeptImage<projections::Directory>(view);
  const auto has_write = [&write](const auto* entry) {
    return entry != nullptr && entry->modified_at() == write.at.micros;
  };
  if (write.action.starts_with("scim.user.")) {
    return has_write(directory.FindUser(write.user, projections::DirectoryField::kCanonicalName));
  }
  return write.action.starts_with("scim.group.") &&
         has_write(directory.FindGroup(write.target, projections::DirectoryField::kName));
}

// Finds the writes behind the differences of one stream.
class WriteFinder {
 public:
  WriteFinder(const Comparison& comparison, engine::StreamId stream,
              std::map<std::string, LostWrite>& found)
      : comparison_(comparison),
        stream_(stream),
        differences_(comparison.streams.at(stream)),
        found_(found) {}

  void Run() {
    for (const auto& [key, difference] : differences_.keys) {
      const auto record =
          schemas::Decode(difference.kept.value_or(difference.now.value_or(KeyState())).payload);
      if (record.ok()) {
        ExamineRecord(*record, key, difference);
      }
    }
  }

 private:
  // `record` is the kept one, or else the current one.
  void ExamineRecord(const schemas::RecordView& record, const std::string& key,
                     const KeyDifference& d) {
    if (const auto* kill = record.As<schemas::Kill>()) {
      Examine(*kill, key, d);
    }
    const auto examine = [&]<class Image, class Table>(ComparedTable<Image, Table>) {
      if (const auto* state = record.As<typename Table::State>()) {
        this->Examine(*state, key, d);
      }
    };
    std::apply([&](auto... tables) { (examine(tables), ...); }, kComparedTables);
  }

  // A type without its own overload matters only if the kept state has the record.
  void Examine(const auto& state, const std::string& key, const KeyDifference& d) {
    if (d.kept) {
      ExamineKept(state, key, d);
    }
  }

  // Retention removes only a device that was revoked or has expired. An erasure repeats itself.
  void ExamineRemovedDevice(const schemas::Device& device, const std::string& key,
                            const KeyDifference& d) {
    const std::string user = TextOf(device.canonical_user());
    const auto& sessions = KeptImage<projections::SessionRevocations>(*comparison_.kept);
    if (GUARD_AGAINST("recovery.removed-device", sessions.ErasureOf(user) == nullptr)) {
      Evidence evidence = EvidenceOf(d);
      // The clock by which it expired may have been wrong.
      const bool had_expired = projections::HasExpired(device, comparison_.head.at);
      if (GUARD_AGAINST("recovery.expired-device", had_expired)) {
        evidence = std::min(evidence, Evidence::kUncertain);
      }
      AddRemoval(projections::DeviceRevocationTable::KeyFor(key), evidence,
                 UndatedDenial("device.revoke", key, d.now.value().payload,
                               projections::kRetentionActor, user));
    }
  }

  void Examine(const schemas::Device& device, const std::string& key, const KeyDifference& d) {
    if (!d.kept) {
      ExamineRemovedDevice(device, key, d);
    } else if (!KeptImage<projections::Devices>(*comparison_.kept).IsRevoked(key)) {
      AddUnlessObsolete(key, d,
                        {"device.enroll", key, d.kept->payload, TextOf(device.user()),
                         Timestamp{device.created_at()}, "", TextOf(device.canonical_user())});
    }
  }

  // Nothing lifts it, and only an erasure, which keeps it in force, removes it.
  void ExamineKept(const schemas::SessionRevocation& ended, const std::string& key,
                   const KeyDifference& d) {
    Add(key, {"session.revoke", key, d.kept.value().payload, TextOf(ended.by()),
              Timestamp{ended.at()}, "", key, true});
    // A lost deprovisioning also ends the devices that only the store has.
    using projections::Devices;
    const auto left_at = FindLostDeparture(comparison_, key);
    const auto& devices = KeptImage<Devices>(*comparison_.now);
    for (const schemas::Device* device : devices.OfUser(key)) {
      const std::string id = device->id()->str();
      if (left_at && KeptImage<Devices>(*comparison_.kept).Find(id) == nullptr) {
        Add(projections::DeviceRevocationTable::KeyFor(id),
            {"device.revoke", id, devices.Find(id)->payload(), projections::kScimActor, *left_at,
             "", key, true});
      }
    }
  }

  void ExamineKept(const schemas::Enrollment& token, const std::string& key,
                   const KeyDifference& d) {
    if (token.used()) {
      AddUnlessObsolete(key, d,
                        UndatedDenial("enrollment.use", key, d.kept.value().payload, "",
                                      CanonicalUser(schemas::Text(token.user()))));
    }
  }

  void ExamineKept(const schemas::CredentialRevocation& credential, const std::string& key,
                   const KeyDifference& d) {
    const bool is_subject = key.starts_with(projections::kRevokedSubject);
    const std::string target = key.substr(key.find('/', key.find('/') + 1) + 1);
    AddUnlessObsolete(key, d,
                      {"credential.revoke", target, d.kept.value().payload, TextOf(credential.by()),
                       Timestamp{credential.at()}, TextOf(credential.reason()),
                       is_subject ? CanonicalUser(target) : "", true});
  }

  void ExamineKept(const schemas::UsedToken&, const std::string& key, const KeyDifference& d) {
    AddUnlessObsolete(key, d, UndatedDenial("token.use", key, d.kept.value().payload));
  }

  // The list of an earlier loss was lost too.
  void ExamineKept(const schemas::LostWrite& listed, const std::string&, const KeyDifference& d) {
    LostWrite write = LostWrite::From(listed);
    // The store cannot have compacted a listing of what was lost after the histories had parted.
    const bool is_new_to_store = !d.now && d.rows.empty() &&
                                 d.kept.value().position > differences_.common &&
                                 comparison_.common.tx != engine::Tx::kBeforeFirst &&
                                 comparison_.is_lost() && write.lost_at > comparison_.common.at;
    if ((!is_new_to_store && IsObsolete(d, write)) || IsInDirectory(write, *comparison_.now)) {
      return;
    }
    // The store may have had the device, revoked it and removed it.
    if (GUARD_AGAINST("recovery.listed-device", write.action == "device.enroll")) {
      const StreamDifferences& devices = comparison_.streams.at(schemas::kDevicesStream);
      write.is_uncertain |= devices.floor > devices.common;
      if (!devices.keys.at(write.target).rows.empty()) {
        return;
      }
    }
    if (const auto resources = comparison_.streams.find(schemas::kResourcesStream);
        resources != comparison_.streams.end()) {
      const auto is_after_fork = std::bind_front(
          &WriteFinder::IsAfterFork, WriteFinder(comparison_, resources->first, found_));
      if (const auto restore = FindRestoreInListedWrite(resources->second, write, is_after_fork)) {
        found_.try_emplace(restore->id, *restore);
      }
    }
    KeepHigherGeneration(write, found_.try_emplace(write.id, write).first->second);
  }

  void Examine(const schemas::Kill& kill, const std::string& key, const KeyDifference& d) {
    const KillTarget target = key.starts_with(kToggle.prefix) ? kToggle : kExperiment;
    const std::string noun(target.noun);
    const std::string name = key.substr(target.prefix.size());
    if (d.kept) {
      AddUnlessLifted(key, d, noun + ".unkill",
                      {noun + ".kill", name, d.kept.value().payload, TextOf(kill.by()),
                       Timestamp{kill.at().value_or(0)}, TextOf(kill.reason()), "", true});
    } else {
      AddRemoval(key, EvidenceOf(d), {noun + ".unkill", name});
    }
  }

  void Examine(const schemas::Document& document, const std::string& key, const KeyDifference& d) {
    const std::string_view kind = schemas::Text(document.kind());
    const std::string name = TextOf(document.name());
    if (kind == governance::kFreezeKind && d.kept) {
      const JsonValue body = JsonOfDocument(document);
      AddUnlessLifted(key, d, "freeze.off",
                      {"freeze.on", name, d.kept.value().payload, TextAt(body, "by"),
                       TimeOfFreeze(document), TextAt(body, "reason"), "", true});
    } else if (kind == governance::kFreezeKind) {
      AddRemoval(key, EvidenceOf(d), {"freeze.off", name});
    } else if (kind == governance::kRolloutApprovalsKind && d.kept) {
      AddUnlessObsolete(key, d, {"rollout.approve", name});
    } else if (kind == schemas::kServiceTokenKind && d.kept) {
      const ServiceToken token = ServiceToken::Decode(name, BodyOfDocument(document));
      AddUnlessObsolete(
          key, d,
          token.is_revoked
              ? LostWrite{"service-token.revoke", name, d.kept->payload, token.revoked_by,
                          token.revoked_at.value_or(Timestamp()), token.revoke_reason, "", true}
              : LostWrite{"service-token.create", name, d.kept->payload, token.created_by,
                          token.created_at});
    }
  }

  // The write carries the device, which the store may have lost too.
  void ExamineKept(const schemas::DeviceRevocation& revocation, const std::string& key,
                   const KeyDifference& d) {
    const std::string id = TextOf(revocation.device());
    const auto* device = KeptImage<projections::Devices>(*comparison_.kept).Find(id);
    if (device == nullptr || d.now) {
      return;
    }
    LostWrite write = UndatedDenial("device.revoke", id, device->payload(), TextOf(revocation.by()),
                                    TextOf(device->table().canonical_user()));
    const auto of_device = differences_.keys.find(id);
    if (of_device == differences_.keys.end() || !IsObsolete(of_device->second, write)) {
      Add(key, std::move(write));
    }
  }

  void ExamineKept(const schemas::AccessRequest& record, const std::string&,
                   const KeyDifference& d) {
    const auto request = projections::AccessRequest::From(record);
    LostWrite write{"request.create",   request.id, d.kept.value().payload, request.user,
                    request.created_at, "",         request.canonical_user};
    if (!request.is_pending()) {
      write.by = request.decided_by;
      write.at = request.decided_at;
      write.action = request.status == "denied" ? "request.deny" : "request.approve";
      // A request that the store lacks can be approved by nobody.
      write.is_denial = request.status == "denied" && d.now;
    } else if (d.now) {
      write = {.action = "request.approval", .target = request.id, .user = request.canonical_user};
    }
    AddUnlessObsolete(request.id, d, std::move(write));
  }

  void Examine(const schemas::DirectoryUser& user, const std::string& key, const KeyDifference& d) {
    LostWrite write{.action = d.now ? "scim.user.update" : "scim.user.create",
                    .target = TextOf(user.name()),
                    .user = TextOf(user.canonical_name())};
    if (d.kept) {
      write.at = TimeOfUser(user);
    }
    if (d.kept && user.active()) {
      AddUnlessObsolete(key, d, std::move(write));
    } else {
      write.action = d.kept ? "scim.user.deactivate" : "scim.user.delete";
      write.payload = (d.kept ? d.kept : d.now).value().payload;
      write.is_denial = true;
      d.kept ? AddUnlessLifted(key, d, "scim.user.update", std::move(write))
             : AddDeletedUser(key, EvidenceOf(d), std::move(write));
    }
  }

  // Her deprovisioning has a record even if her deletion has no proof, so she is locked out.
  void AddDeletedUser(const std::string& key, Evidence evidence, LostWrite write) {
    AddRemoval(key, evidence, write);
    const auto left_at = FindLostDeparture(comparison_, write.user);
    const auto* successor = KeptImage<projections::Directory>(*comparison_.kept)
                                .FindUser(write.user, projections::DirectoryField::kCanonicalName);
    if (GUARD_AGAINST("recovery.uncertain-leaver", left_at && evidence != Evidence::kRemoved) &&
        (successor == nullptr || !successor->active())) {
      write.action = "scim.user.deactivate";
      write.at = left_at.value();
      Add(key + "/left", std::move(write));
    }
  }

  void Examine(const schemas::DirectoryGroup& group, const std::string& key,
               const KeyDifference& d) {
    const std::string name = TextOf(group.name());
    const auto* now = TableIn<schemas::DirectoryGroup>(d.now);
    if (!d.kept) {
      AddRemoval(key, EvidenceOf(d),
                 UndatedDenial("scim.group.delete", name, d.now.value().payload));
    } else if (now == nullptr || schemas::Text(now->name()) != name) {
      AddUnlessObsolete(key, d,
                        {.action = now == nullptr ? "scim.group.create" : "scim.group.update",
                         .target = name,
                         .at = {group.modified_at()}});
    }
  }

  void Examine(const schemas::GroupMembers& shard, const std::string& key, const KeyDifference& d) {
    const auto& kept = KeptImage<projections::Directory>(*comparison_.kept);
    const auto& now = KeptImage<projections::Directory>(*comparison_.now);
    const std::string id = TextOf(shard.group());
    const schemas::DirectoryGroup* group = kept.FindGroup(id);
    if (group == nullptr || now.FindGroup(id) == nullptr) {
      return;
    }
    const auto is_missing = [&](const auto* user) {
      return !now.IsMember(id, schemas::Text(user));
    };
    const LostWrite update{.action = "scim.group.update",
                           .target = TextOf(group->name()),
                           .at = {group->modified_at()}};
    if (d.kept && std::ranges::any_of(*shard.users(), is_missing) && !IsObsolete(d, update)) {
      Add(projections::DirectoryGroupTable::KeyFor(id), update);
    }
    const auto* stored = TableIn<schemas::GroupMembers>(d.now);
    if (stored == nullptr) {
      return;
    }
    std::map<Evidence, std::vector<std::string>> absent;
    for (const std::string& user : projections::TextsOf(*stored->users())) {
      if (kept.FindUser(user) != nullptr && !kept.IsMember(id, user)) {
        const auto has_user = [&user](const auto& payload) { return ShardHas(payload, user); };
        // If the store has added her again, that may be earlier than the lost removal.
        const bool was_member =
            GUARD_AGAINST("recovery.added-again", d.common && has_user(d.common->payload));
        const Evidence least = was_member ? Evidence::kUncertain : Evidence::kNeverHad;
        absent[std::max(least, EvidenceOf(d, has_user))].push_back(user);
      }
    }
    for (const auto& [evidence, removed] : absent) {
      flatbuffers::FlatBufferBuilder body;
      const auto users = body.CreateVectorOfStrings(removed);
      const auto record =
          schemas::CreateGroupMembers(body, body.CreateString(id), body.CreateString(""), users);
      AddRemoval(key, evidence,
                 UndatedDenial("scim.group.remove-members", update.target,
                               engine::Payload(schemas::Encode(body, record))));
    }
  }

  void Examine(const schemas::Resource& resource, const std::string& key, const KeyDifference& d) {
    if (d.kept) {
      const auto is_after_fork = std::bind_front(&WriteFinder::IsAfterFork, this);
      LostWritesOfResource lost = FindLostWritesOfResource(differences_, d, is_after_fork);
      for (auto& [suffix, write] : lost.by_suffix) {
        if (lost.overtaken_undo == nullptr) {
          AddUnlessObsolete(key + suffix, d, std::move(write));
        } else {
          write.row = {stream_, lost.overtaken_undo->position};
          Add(key + suffix, std::move(write));
        }
      }
    } else if (resource.deletion() == nullptr) {
      AddRemoval(key, EvidenceOf(d),
                 {"resource.delete", TextOf(resource.kind()) + "/" + TextOf(resource.name()),
                  d.now.value().payload});
    }
  }

  void Examine(const schemas::Kind& kind, const std::string& key, const KeyDifference& d) {
    if (d.kept) {
      AddUnlessObsolete(key, d,
                        {d.now ? "kind.update" : "kind.create", key, d.kept->payload,
                         TextOf(kind.by()), Timestamp{kind.at()}});
    } else {
      AddRemoval(key, EvidenceOf(d), {"kind.delete", key, d.now.value().payload});
    }
  }

  // The kept state lacks something that the store has, and `has` finds it in a record. Somebody has
  // removed it only if the store has had it without a break since a row that both histories have.
  Evidence EvidenceOf(const KeyDifference& d,
                      const std::function<bool(const engine::Payload&)>& has = IsPresent) const {
    const auto gap = std::find_if(d.rows.rbegin(), d.rows.rend(), [&has](const auto& row) {
      return (row.flags & engine::kTombstone) != 0 || !has(row.payload);
    });
    if (gap == d.rows.rend() && d.common &&
        GUARD("recovery.present-at-fork", has(d.common->payload))) {
      return Evidence::kRemoved;
    }
    const auto first = gap.base();
    if (first == d.rows.end()) {
      return Evidence::kNeverHad;
    }
    const bool may_have_had =
        !IsAfterFork(*first) && first->position < comparison_.kept->Find(stream_)->position;
    return may_have_had || MayBeRemovedEarlier(*first) ? Evidence::kUncertain : Evidence::kNeverHad;
  }

  // Whether an earlier lost history may have had the row and removed it. If that history had kept
  // it, its loss would have listed it.
  bool MayBeRemovedEarlier(const engine::Record& row) const {
    const auto* shard = TableIn<schemas::GroupMembers>(row.payload);
    const std::string key =
        shard == nullptr ? KeyOfRow(row)
                         : projections::DirectoryGroupTable::KeyFor(schemas::Text(shard->group()));
    const auto& list = KeptImage<projections::Recovery>(*comparison_.kept);
    return row.tx <= comparison_.earlier_history &&
           list.FindWrite(LostWrite::IdOf(stream_, key)) == nullptr;
  }

  bool IsAfterFork(const engine::Record& row) const {
    return differences_.is_exact || row.tx > comparison_.fork.latest;
  }

  // Whether the store's history has had the kept record and gone on, or has removed its key.
  bool IsObsolete(const KeyDifference& d, const LostWrite& write) const {
    const KeyState& kept = d.kept.value();
    const auto is_kept_row = [&kept](const engine::Record& row) {
      return row.position == kept.position && row.payload == kept.payload;
    };
    if (kept.position <= differences_.common || std::ranges::any_of(d.rows, is_kept_row)) {
      return true;
    }
    // Compaction may have removed the kept record, and the removal of its key too.
    const bool is_compacted = kept.position <= differences_.floor;
    if (d.now) {
      // Nothing lifts such a denial, so a key that is there without it has never had it.
      const bool is_final = write.is_denial && write.action != "scim.user.deactivate";
      return is_compacted &&
             GUARD("recovery.compacted-denial", !is_final && !comparison_.is_lost());
    }
    const bool denies_by_presence = stream_ == schemas::kKillSwitchStream ||
                                    stream_ == schemas::kCredentialsStream ||
                                    write.action == "freeze.on";
    // A revocation that the store has had and removed does no harm if it comes again.
    if (d.rows.empty() && write.action.ends_with(".revoke") &&
        GUARD_AGAINST("recovery.revoked-below-floor", comparison_.is_lost())) {
      return false;
    }
    // These come back after their removal, so a tombstone may precede the kept record.
    const bool may_return =
        stream_ == schemas::kResourcesStream || stream_ == schemas::kKindsStream;
    return d.rows.empty() ? is_compacted
                          : !denies_by_presence && (!may_return || IsAfterFork(d.rows.back()));
  }

  // Only a history that has had this very denial is proven to have lifted it later.
  void AddUnlessLifted(const std::string& key, const KeyDifference& d, const std::string& lifting,
                       LostWrite write) {
    std::optional<Timestamp> denied = d.common ? DeniedSince(d.common->payload, {}) : std::nullopt;
    bool has_had = denied == write.at;
    // Compaction may have removed the denial that the store's record has lifted.
    write.overrides = d.now && d.kept.value().position <= differences_.floor ? lifting : "";
    for (const engine::Record& row : d.rows) {
      // An active user's record lifts nothing unless the user was inactive before.
      const bool was_denied = denied || stream_ != schemas::kDirectoryStream;
      denied = DeniedSince(row.payload, row.at);
      has_had = has_had || denied == write.at;
      write.overrides = was_denied && !denied && IsAfterFork(row) ? lifting : write.overrides;
    }
    // An older denial that is in force gives way, because a later backup may have lifted it.
    const bool is_covered =
        denied && GUARD("recovery.newer-denial", !d.rows.empty() && denied > write.at);
    write.overrides = denied ? "" : write.overrides;
    if (GUARD("recovery.later-decision", !has_had) && !is_covered) {
      AddUnlessObsolete(key, d, std::move(write));
    }
  }

  void AddUnlessObsolete(const std::string& key, const KeyDifference& d, LostWrite write) {
    write.row = {stream_, d.kept.value().position};
    if (!IsObsolete(d, write)) {
      Add(key, std::move(write));
    }
  }

  // An uncertain removal has an id of its own, so that it replaces no write in the list.
  void AddRemoval(const std::string& key, Evidence evidence, LostWrite write) {
    write.is_uncertain = GUARD_AGAINST("recovery.uncertain", evidence == Evidence::kUncertain);
    if (evidence != Evidence::kNeverHad) {
      const bool is_proven = GUARD("recovery.keeps-change", evidence == Evidence::kRemoved);
      Add(is_proven ? key : key + projections::kUncertainSuffix, std::move(write));
    }
  }

  void Add(const std::string& key, LostWrite write) {
    write.id =
        LostWrite::IdOf(write.action == "device.revoke" ? schemas::kDevicesStream : stream_, key);
    write.lost_at = comparison_.head.at;
    write.deprovisioned_epoch = KeptImage<projections::SessionRevocations>(*comparison_.kept)
                                    .DeprovisionedEpochOf(write.user);
    found_[write.id] = write;
  }

  const Comparison& comparison_;
  const engine::StreamId stream_;
  const StreamDifferences& differences_;
  std::map<std::string, LostWrite>& found_;
};

// A later erasure has ended all that such a write could bring back. A revoked credential is the
// exception, because gateways look it up by its subject.
bool IsAboutErasedUser(const LostWrite& write, const Comparison& comparison) {
  const auto erased_at = [&write](const engine::View& view) {
    const auto* erasure = KeptImage<projections::SessionRevocations>(view).ErasureOf(write.user);
    return erasure == nullptr ? std::nullopt : std::optional(erasure->at());
  };
  const auto stored = erased_at(*comparison.now);
  return !write.user.empty() && write.action != "credential.revoke" && stored &&
         stored != erased_at(*comparison.kept) &&
         (!write.is_denial || stored >= write.Latest().micros);
}

}  // namespace

std::vector<LostWrite> FindLostWrites(const Comparison& comparison) {
  std::map<std::string, LostWrite> found;
  for (const auto& [stream, differences] : comparison.streams) {
    WriteFinder(comparison, stream, found).Run();
  }
  std::vector<LostWrite> writes;
  writes.reserve(found.size());
  for (auto& [id, write] : found) {
    if (GUARD("recovery.erased", !IsAboutErasedUser(write, comparison))) {
      writes.push_back(std::move(write));
    }
  }
  std::ranges::stable_sort(writes, {}, &LostWrite::Latest);
  return writes;
}

}  // namespace api::recovery
