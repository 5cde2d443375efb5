// The rules for changes of users.

#include "api/control/scim/change.h"
#include "api/control/scim/search.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"

namespace api {
namespace {

using projections::DirectoryUser;

constexpr std::size_t kMaxScimEmails = 20;

void LimitScimEmails(ScimInput& input, std::size_t count, std::size_t limit) {
  if (count > limit) {
    input.Fail("invalidValue", "a user has at most 20 emails");
  }
}

bool EditFilteredEmails(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  const auto filter = ScimFilter::Parse(*operation.filter, "User", "emails");
  if (!filter.ok() || !(operation.suffix.empty() || operation.suffix == ".value")) {
    return false;
  }
  const auto matches = std::bind_front(MatchesScimEmail, *filter);
  if (operation.removes()) {
    std::erase_if(user.emails, matches);
  } else if (operation.suffix.empty()) {
    input.Fail("invalidPath", "a filter on emails needs .value, unless it removes them");
  } else if (const auto first = std::ranges::find_if(user.emails, matches);
             first != user.emails.end()) {
    first->value = input.Text(operation.value, "emails.value");
  } else if (filter->IsEquality(ScimFilter::Attribute::kEmailType)) {
    const JsonValue type(filter->operand);
    user.emails.push_back(
        {input.Text(operation.value, "emails.value"), input.Text(&type, "emails.type")});
  } else {
    return false;
  }
  return true;
}

bool EditScimEmails(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  // A PATCH may add before it removes. This bound keeps the searches short.
  LimitScimEmails(input, user.emails.size(), 5 * kMaxScimEmails);
  if (operation.filter) {
    return EditFilteredEmails(input, user, operation);
  }
  if (operation.removes() && operation.value != nullptr) {
    for (const JsonValue* item : input.Items(operation.value, "emails")) {
      const std::string value = input.Text(input.Member(item, "value", "an email"), "emails.value");
      std::erase_if(user.emails, [&value](const auto& email) { return email.value == value; });
    }
    return true;
  }
  if (operation.kind != ScimOperation::Kind::kAdd) {
    user.emails.clear();
  }
  const auto items = input.Items(operation.removes() ? nullptr : operation.value, "emails");
  LimitScimEmails(input, items.size(), kMaxScimEmails);
  for (std::size_t i = 0; i < items.size() && !input.refusal(); ++i) {
    const auto part = [&](const char* name) { return input.Member(items[i], name, "an email"); };
    user.emails.push_back(
        {input.Text(part("value"), "emails.value"), input.Text(part("type"), "emails.type"),
         part("primary") != nullptr && input.Boolean(part("primary"), "emails.primary")});
  }
  return true;
}

bool EditScimName(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  const JsonValue* value = operation.removes() ? nullptr : operation.value;
  const std::pair<std::string_view, std::string*> parts[] = {
      {"name.formatted", &user.formatted_name},
      {"name.givenName", &user.given_name},
      {"name.familyName", &user.family_name}};
  for (const auto& [path, part] : parts) {
    if (EqualsIgnoreCase(operation.attribute, path)) {
      *part = input.Text(value, path);
      return true;
    }
    if (operation.attribute == "name") {
      const std::string text =
          input.Text(input.Member(value, path.substr(path.find('.') + 1), "name"), path);
      if (!text.empty() || operation.removes()) {
        *part = text;
      }
    }
  }
  return operation.attribute == "name";
}

bool EditScimUser(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  if (operation.attribute == "emails") {
    return EditScimEmails(input, user, operation);
  }
  if (operation.filter) {
    return false;
  }
  if (operation.attribute == "active") {
    if (operation.removes()) {
      input.Fail("mutability", "active cannot be removed");
    }
    user.active = input.Boolean(operation.value, "active");
    user.deactivated_at.reset();
    return true;
  }
  if (operation.attribute == "displayname") {
    user.display_name = input.Text(operation.removes() ? nullptr : operation.value, "displayName");
    return true;
  }
  return EditScimName(input, user, operation);
}

std::vector<std::string> NamesThatLoseAccess(const DirectoryUser* old, const DirectoryUser& user) {
  std::vector<std::string> names;
  if (!GUARD("scim.rename", old == nullptr || old->canonical_name == user.canonical_name)) {
    names.push_back(old->canonical_name);
  }
  const bool was_locked_out = old != nullptr && !old->active && names.empty();
  if (!GUARD("scim.deactivate", user.active || was_locked_out)) {
    names.push_back(user.canonical_name);
  }
  return names;
}

// A leaver may have gone on logging in under a former name. What was made under it must end too,
// because a reactivation admits that name again.
void DeprovisionFormerNames(ScimChange& change, const std::string& user_id) {
  constexpr std::size_t kMostNames = 100;  // Each takes a record of every transaction.
  std::vector<std::string>& names = change.outcome.deprovisioned;
  for (const std::string_view name : change.directory.FormerNamesOf(user_id)) {
    change.context.footprint.Read(projections::UserNameFact(name));
    // Stored records may give a name to another user without forgetting its former holder.
    const bool is_free =
        change.directory.FindUser(name, projections::DirectoryField::kCanonicalName) == nullptr;
    if (is_free && names.size() < kMostNames &&
        std::find(names.begin(), names.end(), name) == names.end()) {
      names.emplace_back(name);
    }
  }
}

// A fault in another attribute must not keep a leaver in. If the request deactivates the user, that
// alone is committed, and the answer is the refusal, which says so.
std::optional<Response> RefuseAllButDeactivation(ScimChange& change, const DirectoryUser* old,
                                                 const Response& refusal) {
  bool stays_active = true;
  for (const ScimOperation& operation : change.input.operations()) {
    if (operation.attribute == "active" && !operation.filter && !operation.removes()) {
      stays_active = ScimBoolean(operation.value).value_or(stays_active);
    }
  }
  if (GUARD("scim.deactivation-stands", old == nullptr || !old->active || stays_active)) {
    return refusal;
  }
  DirectoryUser user = *old;
  user.active = false;
  user.Touch(change.context.clock);
  change.drafts.PutUser(user);
  change.outcome.target = user.name;
  change.outcome.details = {{"id", user.id}, {"active", "false"}, {"restRefused", "true"}};
  change.outcome.deprovisioned = {user.canonical_name};
  DeprovisionFormerNames(change, user.id);
  change.outcome.show = [refusal](const ScimPresenter&) {
    return AppendScimDetail(refusal,
                            "the user was still deactivated, which revoked their sessions and "
                            "devices, and nothing else was changed");
  };
  return std::nullopt;
}

}  // namespace

std::optional<Response> ScimChange::DecideUser() {
  const auto* record = directory.FindUser(request.PathParameter("id"));
  const DirectoryUser before = record == nullptr ? DirectoryUser() : DirectoryUser::From(*record);
  const DirectoryUser* old = record == nullptr ? nullptr : &before;
  context.footprint.Read(projections::UserNameFact(before.canonical_name));
  if (std::optional<Response> refusal = CheckTarget(old)) {
    return refusal;
  }
  if (Is(Method::kDelete)) {
    drafts.RemoveUser(before, context.clock);
    outcome.target = before.name;
    outcome.details = {{"id", before.id}, {"active", "false"}};
    outcome.deprovisioned = {before.canonical_name};
    DeprovisionFormerNames(*this, before.id);
    return std::nullopt;
  }
  DirectoryUser user = Is(Method::kPatch) ? before : DirectoryUser();
  user.active = before.active;
  user.deactivated_at = before.deactivated_at;
  Edit(old, "userName", user, std::bind_front(EditScimUser, std::ref(input), std::ref(user)));
  LimitScimEmails(input, user.emails.size(), kMaxScimEmails);
  std::erase_if(user.emails, [](const auto& email) { return email.value.empty(); });
  user.canonical_name = CanonicalUser(user.name);
  if (user.canonical_name.starts_with("workload:")) {
    input.Fail("invalidValue", "userName must not start with workload:");
  }
  if (input.refusal()) {
    return RefuseAllButDeactivation(*this, old, *input.refusal());
  }
  context.footprint.Read(projections::UserNameFact(user.canonical_name));
  const auto* holder =
      directory.FindUser(user.canonical_name, projections::DirectoryField::kCanonicalName);
  if (!GUARD("scim.unique-user", holder == nullptr || holder == record)) {
    return RefuseAllButDeactivation(
        *this, old, ScimError(409, "userName is already provisioned", "uniqueness"));
  }
  drafts.PutUser(user);
  outcome.details["active"] = user.active ? "true" : "false";
  if (old != nullptr && old->name != user.name) {
    outcome.details["previousUserName"] = old->name;
  }
  outcome.deprovisioned = NamesThatLoseAccess(old, user);
  if (before.active && !user.active) {
    DeprovisionFormerNames(*this, user.id);
  }
  outcome.show = [user](const ScimPresenter& presenter) { return presenter.User(user); };
  return std::nullopt;
}

}  // namespace api
