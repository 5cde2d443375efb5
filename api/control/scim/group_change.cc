// The rules for changes of groups. Adding or removing members does not read the other members.

#include "api/control/scim/change.h"
#include "api/control/scim/filter.h"
#include "api/control/scim/group_name.h"
#include "api/dispatch/route.h"
#include "engine/base/guard.h"

namespace api {
namespace {

// A PATCH of a larger group is answered without a body, which would cost more than the change.
constexpr std::size_t kMostMembersInPatchAnswer = 1000;

// The net effect of the operations on `members`.
struct MemberEdits {
  bool Apply(const ScimOperation& operation) {
    if (const std::string_view path = operation.attribute; path != "members") {
      if (operation.removes() && path.substr(0, path.find_first_of(" \t.[")) == "members") {
        input.Fail("invalidPath", R"(remove members by members or members[value eq "ID"])");
      }
      return false;
    }
    if (operation.filter) {
      // If a removal were ignored, its user would keep the group's rights.
      const auto filter = ScimFilter::Parse(*operation.filter, "Group", "members");
      if (!filter.ok() || !operation.suffix.empty() || !operation.removes() || !Remove(*filter)) {
        input.Fail(
            "invalidPath",
            R"(a filter on members must be value eq "ID", or several joined by or, with remove)");
      }
      return true;
    }
    if (operation.kind == ScimOperation::Kind::kReplace ||
        (operation.removes() && operation.value == nullptr)) {
      drops_others = true;
      is_wanted.clear();
    }
    for (const JsonValue* item : input.Items(operation.value, "members")) {
      const JsonValue* id = input.Member(item, "value", "a member");
      if (id == nullptr || !id->is_string()) {
        input.Fail("invalidValue", "a member needs a value that is a string");
        break;
      }
      is_wanted[std::string(ViewOf(*id))] = !operation.removes();
    }
    return true;
  }

  bool Remove(const ScimFilter& filter) {
    if (filter.IsEquality(ScimFilter::Attribute::kReference)) {
      is_wanted[filter.key] = false;
      return true;
    }
    return filter.op == ScimFilter::Op::kOr &&
           std::ranges::all_of(filter.parts, std::bind_front(&MemberEdits::Remove, this));
  }

  projections::MemberChanges ChangesOf(const projections::Directory& directory,
                                       const std::string& group) const {
    const auto old = drops_others ? directory.MembersOf(group) : std::vector<std::string_view>();
    projections::MemberChanges changes;
    auto next = old.begin();
    for (const auto& [id, wanted] : is_wanted) {
      for (; next != old.end() && *next < id; ++next) {
        changes.removed.emplace_back(*next);
      }
      const bool is_listed = next != old.end() && *next == id;
      next += is_listed ? 1 : 0;
      if (wanted != (drops_others ? is_listed : directory.IsMember(group, id))) {
        (wanted ? changes.added : changes.removed).push_back(id);
      }
    }
    changes.removed.insert(changes.removed.end(), next, old.end());
    return changes;
  }

  ScimInput& input;
  bool drops_others;
  std::map<std::string, bool> is_wanted = {};
};

// A deleted user or a nested group is only noted, because a refusal would lose the removals too.
void AuditMemberChanges(ScimChange& change) {
  const projections::MemberChanges& part = change.outcome.part;
  std::vector<std::string_view> ignored;
  for (const auto* ids : {&part.added, &part.removed}) {
    std::vector<std::string_view> names;
    for (const std::string_view id : *ids) {
      if (const auto* user = change.directory.FindUser(id)) {
        names.push_back(schemas::Text(user->name()));
      } else {
        ignored.push_back(id.size() > kMaxScimTextBytes ? "(too long)" : id);
      }
    }
    std::sort(names.begin(), names.end());
    change.AuditNames(ids == &part.added ? "added" : "removed", names);
  }
  change.AuditNames("ignoredMembers", ignored);
}

Response ShowChangedGroup(const projections::DirectoryGroup& group,
                          const projections::MemberChanges& changes,
                          const ScimPresenter& presenter) {
  const std::size_t most = kMostMembersInPatchAnswer + changes.removed.size();
  // RFC 7644, 3.5.2 allows 204 unless the request names attributes.
  if (presenter.request.method() == Method::kPatch && presenter.selection.Shows("members") &&
      !presenter.selection.names_attributes() &&
      presenter.directory.CountMembers(group.id, most + 1) + changes.added.size() > most) {
    return NoContent().With("ETag", ScimVersion(group.modified_at));
  }
  return presenter.Group(group, changes);
}

void DraftGroupPart(ScimChange& change, const projections::DirectoryGroup& group,
                    std::shared_ptr<const ScimGroupWork> work) {
  ScimOutcome& outcome = change.outcome;
  outcome.part = change.drafts.PutGroupInPart(group, work->changes);
  outcome.continues = outcome.part.added.size() < work->changes.added.size() ||
                      outcome.part.removed.size() < work->changes.removed.size();
  AuditMemberChanges(change);
  if (work->refusal) {
    outcome.details["restRefused"] = "true";
    outcome.show = [refusal = *work->refusal](const ScimPresenter&) { return refusal; };
  } else {
    outcome.show = std::bind_front(ShowChangedGroup, group, outcome.part);
  }
  outcome.work = std::move(work);
}

}  // namespace

std::optional<Response> ScimChange::DecideGroup() {
  using projections::DirectoryGroup;
  const auto* record = directory.FindGroup(request.PathParameter("id"));
  const DirectoryGroup before =
      record == nullptr ? DirectoryGroup() : DirectoryGroup::From(*record);
  const DirectoryGroup* old = record == nullptr ? nullptr : &before;
  context.footprint.Read(projections::GroupNameFact(before.canonical_name));
  context.footprint.ReadPrefix(projections::UserNameFact(""));
  if (std::optional<Response> refusal = CheckTarget(old)) {
    return refusal;
  }
  if (Is(Method::kDelete)) {
    outcome.continues = !drafts.RemoveGroup(before);
    outcome.target = before.name;
    outcome.details = {{"id", before.id},
                       {"members", std::to_string(directory.CountMembers(before.id))}};
    return std::nullopt;
  }
  DirectoryGroup group = Is(Method::kPatch) ? before : DirectoryGroup();
  MemberEdits edits{.input = input, .drops_others = Is(Method::kPut)};
  Edit(old, "displayName", group, std::bind_front(&MemberEdits::Apply, &edits));
  if (input.refusal()) {
    return input.refusal();
  }
  group.canonical_name = CanonicalGroup(group.name);
  context.footprint.Read(projections::GroupNameFact(group.canonical_name));
  const auto* holder =
      directory.FindGroup(group.canonical_name, projections::DirectoryField::kCanonicalName);
  ScimGroupWork work{group.id, edits.ChangesOf(directory, group.id)};
  if (!GUARD("scim.unique-group", holder == nullptr || holder == record)) {
    work.refusal = ScimError(409, "displayName is already provisioned", "uniqueness");
    if (GUARD("scim.removals-stand", work.changes.removed.empty())) {
      return work.refusal;
    }
    // A name that is taken must not keep the removed members in.
    work.refusal = AppendScimDetail(*work.refusal,
                                    "the members were still removed, and nothing else was changed");
    work.changes.added.clear();
    group = before;
    group.Touch(context.clock);
    outcome.target = group.name;
  }
  DraftGroupPart(*this, group, std::make_shared<ScimGroupWork>(std::move(work)));
  if (old != nullptr && old->name != group.name) {
    outcome.details["previousDisplayName"] = old->name;
  }
  return std::nullopt;
}

std::optional<Response> ScimChange::ContinueGroup(std::shared_ptr<const ScimGroupWork> work) {
  context.footprint.ReadPrefix(projections::GroupNameFact(""));
  context.footprint.ReadPrefix(projections::UserNameFact(""));
  const auto* record = directory.FindGroup(work->id);
  if (record == nullptr) {
    return ScimError(404, "the group was deleted during this change");
  }
  auto group = projections::DirectoryGroup::From(*record);
  group.Touch(context.clock);
  outcome.target = group.name;
  outcome.details["id"] = group.id;
  DraftGroupPart(*this, group, std::move(work));
  return std::nullopt;
}

std::shared_ptr<const ScimGroupWork> ScimOutcome::Rest() const {
  const auto after = [](const std::vector<std::string>& all, const std::vector<std::string>& done) {
    return std::vector<std::string>(all.begin() + std::ssize(done), all.end());
  };
  return std::make_shared<ScimGroupWork>(ScimGroupWork{
      work->id,
      {after(work->changes.added, part.added), after(work->changes.removed, part.removed)},
      work->refusal});
}

}  // namespace api
