// Reads Halos' directory, its budget counters and the cursors of its audit sinks.

#include <charconv>
#include <set>

#include <absl/strings/str_format.h>

#include "api/control/scim/group_name.h"
#include "api/identity/user_id.h"
#include "api/import/halos_files.h"
#include "engine/backend/budgets.h"
#include "projections/scim/drafts.h"

namespace api::importing {
namespace {

template <class Resource>
Resource ScimResourceIn(const JsonFields& fields, const char* name) {
  Resource resource;
  resource.id = fields.RequiredText("id");
  resource.external_id = fields.Text("externalId");
  resource.name = fields.RequiredText(name);
  resource.created_at = fields.Time("created").value_or(engine::Timestamp());
  resource.modified_at = fields.Time("lastModified").value_or(resource.created_at);
  return resource;
}

struct HalosScimLog {
  absl::Status Take(const JsonFields& line) {
    if (line.Has("user")) {
      TakeUser(line.Object("user"));
    } else if (line.Has("group")) {
      TakeGroup(line.Object("group"));
    } else if (line.Has("delUser")) {
      users.erase(line.RequiredText("delUser"));
    } else {
      groups.erase(line.RequiredText("delGroup"));
    }
    return absl::OkStatus();
  }

  void TakeUser(const JsonFields& fields) {
    auto user = ScimResourceIn<projections::DirectoryUser>(fields, "userName");
    user.canonical_name = CanonicalUser(user.name);
    user.active = fields.Bool("active");
    user.display_name = fields.Text("displayName");
    user.formatted_name = fields.Object("name").Text("formatted");
    user.given_name = fields.Object("name").Text("givenName");
    user.family_name = fields.Object("name").Text("familyName");
    for (const JsonFields& email : fields.Objects("emails")) {
      user.emails.push_back({email.Text("value"), email.Text("type"), email.Bool("primary")});
    }
    if (fields.fault().empty()) {
      users[user.id] = user;
    }
  }

  void TakeGroup(const JsonFields& fields) {
    auto group = ScimResourceIn<projections::DirectoryGroup>(fields, "displayName");
    group.canonical_name = CanonicalGroup(group.name);
    std::vector<std::string> members = fields.Texts("members");
    if (fields.fault().empty()) {
      groups[group.id] = {group, std::move(members)};
    }
  }

  std::map<std::string, projections::DirectoryUser> users;
  std::map<std::string, std::pair<projections::DirectoryGroup, std::vector<std::string>>> groups;
};

absl::Status ClaimScimName(const projections::DirectoryResource& resource,
                           std::set<std::string>& taken) {
  return taken.insert(resource.canonical_name).second
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the name " + resource.name + " is provisioned twice");
}

engine::SideRow BucketRowIn(const JsonFields& buckets, const std::string& budget,
                            const std::string& key, const std::string& start) {
  // The file does not say how long a window is, so a bucket gets the longest life.
  constexpr std::chrono::microseconds kLife = std::chrono::days(95);
  std::uint32_t seconds = 0;
  std::from_chars(start.data(), start.data() + start.size(), seconds);
  const double usd = buckets.Object(start).Number("usd");
  const std::int64_t tokens = buckets.Object(start).Integer("tokens");
  if (std::to_string(seconds) != start || usd < 0 || tokens < 0 || budget.empty() || key.empty() ||
      std::max(budget.size(), key.size()) > engine::kMaxBudgetNameBytes) {
    buckets.Fail(
        absl::StrFormat("the bucket %.80s/%.80s/%.80s is out of range", budget, key, start));
  }
  const std::int64_t micros = std::int64_t{seconds} * 1'000'000;
  return {budget, key, micros, micros + kLife.count(), engine::NanoDollars(usd), tokens};
}

absl::Status FaultIn(const JsonFields& fields) {
  return fields.fault().empty() ? absl::OkStatus() : absl::DataLossError(fields.fault());
}

}  // namespace

absl::Status ReadHalosScim(HalosFile& file) {
  HalosScimLog log;
  RETURN_IF_ERROR(file.ReadLines(std::bind_front(&HalosScimLog::Take, &log)));
  const projections::Directory empty{};
  std::vector<engine::RecordDraft> records;
  std::set<std::string> names;
  for (const auto& [id, user] : log.users) {
    RETURN_IF_ERROR(ClaimScimName(user, names));
    engine::Footprint unused;
    projections::DirectoryDrafts{empty, unused, records}.PutUser(user);
  }
  names.clear();
  for (auto& [id, entry] : log.groups) {
    auto& [group, members] = entry;
    RETURN_IF_ERROR(ClaimScimName(group, names));
    std::erase_if(members, [&log](const std::string& user) { return !log.users.contains(user); });
    engine::Footprint unused;
    projections::DirectoryDrafts{empty, unused, records}.PutGroup(group, {.added = members});
  }
  for (engine::RecordDraft& record : records) {
    RETURN_IF_ERROR(file.journal.Add(std::move(record)));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosBudgets(HalosFile& file) {
  ASSIGN_OR_RETURN(const std::string text, file.text());
  const JsonFields ledger(text);
  if (const std::int64_t version = ledger.Integer("version"); version != 1) {
    ledger.Fail(absl::StrFormat("version %d not supported", version));
  }
  std::vector<engine::SideRow> rows;
  const auto flush = [&]() -> absl::Status {
    RETURN_IF_ERROR(FaultIn(ledger));
    file.copied += rows.size();
    return file.sink.AddRows(engine::BudgetBucketsTable(), std::exchange(rows, {}));
  };
  const JsonFields budgets = ledger.Object("counters");
  for (const std::string& budget : budgets.Names()) {
    const JsonFields counters = budgets.Object(budget);
    for (const std::string& key : counters.Names()) {
      const JsonFields buckets = counters.Object(key);
      for (const std::string& start : buckets.Names()) {
        RETURN_IF_ERROR(rows.size() < 4096 ? absl::OkStatus() : flush());
        rows.push_back(BucketRowIn(buckets, budget, key, start));
      }
    }
  }
  return flush();
}

absl::Status ReadHalosCursor(HalosFile& file) {
  ASSIGN_OR_RETURN(const std::string text, file.text());
  const JsonFields cursor(text);
  const JsonObject body{{"seq", cursor.Integer("seq")}, {"hash", cursor.Text("hash")}};
  if (!cursor.Has("seq") || cursor.Integer("seq") < 0) {
    cursor.Fail("seq is missing or negative");
  }
  RETURN_IF_ERROR(FaultIn(cursor));
  file.copied = 1;
  return file.journal.AddDocument(schemas::kDocumentsStream, {"audit-cursor", file.name},
                                  CanonicalJson(body));
}

}  // namespace api::importing
