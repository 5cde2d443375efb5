#include "api/admin/kinds/change.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/kinds.h"
#include "projections/resources/candidates.h"

namespace api {
namespace {

constexpr std::size_t kMaxStoredKinds = 256;
constexpr std::size_t kMaxStoredKindsBytes = std::size_t{32} << 20;
constexpr int kMaxKindOwners = 8;

absl::Status CheckNewKind(const projections::EntityDescriptor& kind,
                          const projections::Registry& registry) {
  const auto is_letter = [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); };
  if (!is_letter(kind.kind.front()) || !std::ranges::all_of(kind.kind, is_allowed) ||
      kind.plural.size() > 100) {
    return absl::InvalidArgumentError(
        "kind must have only letters and digits, a letter first, and plural at most 100 bytes");
  }
  if (!kind.is_root() && (kind.plural == "revert" || kind.plural == "restore")) {
    return absl::InvalidArgumentError("the plural " + kind.plural +
                                      " is reserved below other resources");
  }
  for (const projections::EntityDescriptor& other : registry.entities()) {
    if (other.kind != kind.kind && engine::LowerCase(other.kind) == engine::LowerCase(kind.kind)) {
      return absl::InvalidArgumentError("kind differs from " + other.kind + " only in case");
    }
  }
  int owners = 0;
  for (const auto* at = &kind; !at->is_root(); at = registry.FindKind(at->parent_kind)) {
    ++owners;
  }
  return owners > kMaxKindOwners
             ? absl::InvalidArgumentError("a kind can have at most 8 kinds above it")
             : absl::OkStatus();
}

absl::Status CheckSamePaths(const KindChange& change, const std::string& plural,
                            const std::string& parent_kind) {
  if (GUARD("kinds.same-paths", change.plural == plural && change.parent_kind == parent_kind)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrFormat(
      "plural and parent_kind cannot change: %s has the plural %s and %s", change.kind, plural,
      parent_kind.empty() ? "no parent" : "the parent " + parent_kind));
}

// The kind may be in the journal or the file, or only its resources may be left.
absl::Status CheckEarlierPaths(const KindChange& change, const projections::StoredKinds& stored,
                               const projections::Registry& of_file, const engine::View& view) {
  if (const auto* entry = stored.Find(change.kind)) {
    const JsonValue json =
        ParseJson(schemas::Text(entry->table().definition())).value.value_or(nullptr);
    return CheckSamePaths(change, TextAt(json, "plural"), TextAt(json, "parent_kind"));
  }
  if (const projections::EntityDescriptor* kind = of_file.FindKind(change.kind)) {
    return CheckSamePaths(change, kind->plural, kind->parent_kind);
  }
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(view));
  const auto left =
      ResourcesSeenBy(projections::TenantScope::UnionOf({{{}, {change.kind}}}), *image);
  if (left.empty()) {
    return absl::OkStatus();
  }
  const schemas::Resource& resource = left.front()->table();
  const std::string href = resource.href()->str();
  const std::string collection = href.substr(0, href.rfind('/'));
  return CheckSamePaths(change, collection.substr(collection.rfind('/') + 1),
                        resource.owner() == nullptr ? "" : resource.owner()->kind()->str());
}

absl::Status CheckRoomForKind(const KindChange& change, const projections::StoredKinds& stored) {
  if (change.text.size() > kMaxKindBytes) {
    return absl::InvalidArgumentError("a kind with its schema may have 1,000 KiB as JSON");
  }
  std::size_t count = 1;
  std::size_t bytes = change.text.size();
  for (const auto& row : stored.rows()) {
    if (schemas::Text(row.entry->table().name()) != change.kind) {
      ++count;
      bytes += row.entry->table().definition()->size();
    }
  }
  return count <= kMaxStoredKinds && bytes <= kMaxStoredKindsBytes
             ? absl::OkStatus()
             : absl::FailedPreconditionError(
                   "the journal takes at most 256 kinds, of 32 MiB together");
}

absl::Status CheckKindIsUnused(const std::string& kind, const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* image, engine::ImageIn<projections::ResourcesImage>(context.view));
  context.footprint.ReadPrefix("r/");
  const std::size_t count = image->Count({.kind = kind});
  return GUARD("kinds.unused", count == 0)
             ? absl::OkStatus()
             : absl::FailedPreconditionError(
                   absl::StrFormat("%s still has resources (%d); delete them first", kind, count));
}

}  // namespace

absl::StatusOr<KindChange> KindChange::Prepare(KindCatalog& catalog, const engine::View& view,
                                               const std::string& kind,
                                               const KindDefinition* definition) {
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(view));
  KindChange change{.kind = kind, .prepared_on = stored->StateDigest()};
  // The change is checked against this replica's file alone.
  if (const auto peers = catalog.peers(); !GUARD("kinds.same-files", peers->differing.empty())) {
    return absl::FailedPreconditionError("the replicas' configuration files differ in " +
                                         JoinTexts(peers->differing, ", ") +
                                         "; finish that roll first");
  }
  const projections::Registry& of_file = catalog.of_file().registry;
  if (definition != nullptr) {
    change.plural = definition->descriptor.plural;
    change.parent_kind = definition->descriptor.parent_kind;
    change.text = CanonicalJson(definition->ToJson());
    RETURN_IF_ERROR(CheckRoomForKind(change, *stored));
    RETURN_IF_ERROR(CheckEarlierPaths(change, *stored, of_file, view));
  }
  const absl::StatusOr<Kinds> after = catalog.WithChange(view, kind, definition);
  if (!after.ok()) {
    const std::string why = Substitute(engine::MessageOf(after.status()), {{"entities: ", ""}});
    return definition == nullptr ? absl::FailedPreconditionError("another kind needs " + kind +
                                                                 "; without it, " + why)
                                 : absl::InvalidArgumentError(why);
  }
  if (definition != nullptr && stored->Find(kind) == nullptr && of_file.FindKind(kind) == nullptr) {
    RETURN_IF_ERROR(CheckNewKind(definition->descriptor, after->registry));
  }
  return change;
}

absl::StatusOr<engine::Proposal> KindChange::Propose(const std::string& actor,
                                                     const engine::DecideContext& context) const {
  using projections::StoredKinds;
  context.footprint.Read(projections::kKindsFact);
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<StoredKinds>(context.view));
  if (!GUARD("kinds.one-change", stored->StateDigest() == prepared_on)) {
    return PrepareAgainError();
  }
  const auto* entry = stored->Find(kind);
  if (text == (entry == nullptr ? "" : schemas::Text(entry->table().definition()))) {
    return engine::Proposal();
  }
  const char* action = text.empty()       ? "kind.delete"
                       : entry == nullptr ? "kind.create"
                                          : "kind.update";
  engine::Proposal proposal{{}, engine::AuditDraft{actor, action, kind}};
  if (text.empty()) {
    RETURN_IF_ERROR(CheckKindIsUnused(kind, context));
    proposal.records.push_back(projections::DraftRemoval(StoredKinds::kStream, kind,
                                                         PositionOf(entry), context.footprint));
  } else {
    flatbuffers::FlatBufferBuilder body;
    const auto record = schemas::CreateKindDirect(body, kind.c_str(), plural.c_str(), text.c_str(),
                                                  actor.c_str(), context.clock.micros);
    proposal.records.push_back(projections::DraftPut(StoredKinds::kStream, kind, PositionOf(entry),
                                                     schemas::Encode(body, record),
                                                     context.footprint));
  }
  context.footprint.Write(projections::kKindsFact);
  return proposal;
}

}  // namespace api
