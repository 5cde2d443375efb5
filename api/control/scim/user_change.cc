// The rules for changes of users.

#include "api/control/scim/change.h"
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

bool EditEmailsOfType(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  const std::optional<ScimFilter> filter = ScimFilter::Parse(*operation.filter);
  if (!filter || filter->attribute != "type" ||
      !(operation.suffix.empty() || operation.suffix == ".value")) {
    return false;
  }
  const auto has_type = [&filter](const DirectoryUser::Email& email) {
    return EqualsIgnoreCase(email.type, filter->value);
  };
  if (operation.removes()) {
    std::erase_if(user.emails, has_type);
  } else if (operation.suffix.empty()) {
    input.Fail("invalidPath", "a filter on emails needs .value, unless it removes them");
  } else if (const auto first = std::ranges::find_if(user.emails, has_type);
             first != user.emails.end()) {
    first->value = input.Text(operation.value, "emails.value");
  } else {
    const JsonValue type(filter->value);
    user.emails.push_back(
        {input.Text(operation.value, "emails.value"), input.Text(&type, "emails.type")});
  }
  return true;
}

bool EditScimEmails(ScimInput& input, DirectoryUser& user, const ScimOperation& operation) {
  // A PATCH may add before it removes. This bound keeps the searches short.
  LimitScimEmails(input, user.emails.size(), 5 * kMaxScimEmails);
  if (operation.filter) {
    return EditEmailsOfType(input, user, operation);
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
    return std::nullopt;
  }
  DirectoryUser user = Is(Method::kPatch) ? before : DirectoryUser();
  user.active = before.active;
  Edit(old, "userName", user, std::bind_front(EditScimUser, std::ref(input), std::ref(user)));
  LimitScimEmails(input, user.emails.size(), kMaxScimEmails);
  std::erase_if(user.emails, [](const auto& email) { return email.value.empty(); });
  user.canonical_name = CanonicalUser(user.name);
  if (user.canonical_name.starts_with("workload:")) {
    input.Fail("invalidValue", "userName must not start with workload:");
  }
  if (input.refusal()) {
    return input.refusal();
  }
  context.footprint.Read(projections::UserNameFact(user.canonical_name));
  const auto* holder =
      directory.FindUser(user.canonical_name, projections::DirectoryField::kCanonicalName);
  if (!GUARD("scim.unique-user", holder == nullptr || holder == record)) {
    return ScimError(409, "userName is already provisioned", "uniqueness");
  }
  drafts.PutUser(user);
  outcome.details["active"] = user.active ? "true" : "false";
  if (old != nullptr && old->name != user.name) {
    outcome.details["previousUserName"] = old->name;
  }
  outcome.deprovisioned = NamesThatLoseAccess(old, user);
  outcome.show = [user](const ScimPresenter& presenter) { return presenter.User(user); };
  return std::nullopt;
}

}  // namespace api
