#include "api/cli/adapter/subject.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace api::cli::adapter {
namespace {

constexpr std::size_t kReportsPerPage = 100;
constexpr char kResourcesRoot[] = "/api/hyperfleet/v1/";

absl::StatusOr<Answer> GetHaving(const char* member, const Getter& get, const std::string& path) {
  Answer answer = get(path);
  if (!answer.ok()) {
    return answer.status == 404 ? absl::NotFoundError(answer.error)
                                : absl::UnavailableError(answer.error);
  }
  ASSIGN_OR_RETURN(answer.body, HavingMember(member, std::move(answer.body)));
  return answer;
}

absl::StatusOr<JsonObject> ReadReports(const Getter& get, const std::string& resource_path) {
  JsonObject reports;
  for (int page = 1;; ++page) {
    const std::string path =
        absl::StrFormat("%s/statuses?size=%d&page=%d", resource_path, kReportsPerPage, page);
    ASSIGN_OR_RETURN(const Answer answer, GetHaving("items", get, path));
    for (const JsonValue& report : ListAt(answer.body, "items")) {
      reports[TextAt(report, "adapter")] = report;
    }
    if (ListAt(answer.body, "items").size() < kReportsPerPage) {
      return reports;
    }
  }
}

// A list leaves out what the token may not read, whereas a 404 could also come from a balancer.
absl::Status ReadRelatives(const Getter& get, const IdHandler& on_found, std::set<std::string> ids,
                           Subject& subject) {
  const std::string all_kinds = std::string(kResourcesRoot) + "resources";
  while (!ids.empty()) {
    std::set<std::string> some;
    while (!ids.empty() && some.size() < resources::kIdsPerSearch) {
      some.insert(ids.extract(ids.begin()));
    }
    const std::string path =
        all_kinds + "?" +
        EncodeForm({{"size", "100"}, {"search", resources::SearchIn("id", some)}});
    ASSIGN_OR_RETURN(const Answer found, GetHaving("items", get, path));
    for (const JsonValue& resource : ListAt(found.body, "items")) {
      const std::string id = TextAt(resource, "id");
      on_found(id);
      ASSIGN_OR_RETURN(JsonObject reports, ReadReports(get, all_kinds + "/" + PercentEncode(id)));
      subject.relatives[id] = {resource, std::move(reports)};
    }
  }
  return absl::OkStatus();
}

// A resource loses its references when it is deleted, but its history still has them.
absl::Status AddLastReferences(const Getter& get, Subject& subject) {
  ASSIGN_OR_RETURN(const Answer history,
                   GetHaving("items", get, subject.path + "/history?limit=2"));
  for (const JsonValue& change : ListAt(history.body, "items")) {
    if (const JsonValue& state = ValueAt(change, "resource"); !resources::IsDeleting(state)) {
      if (!MapAt(state, "references").empty()) {
        subject.resource.as_object()["references"] = MapAt(state, "references");
      }
      break;
    }
  }
  return absl::OkStatus();
}

// Returns null for a relative that was not read.
JsonValue RelativeAsInput(const Subject& subject, const std::string& id) {
  const auto found = subject.relatives.find(id);
  if (found == subject.relatives.end()) {
    return nullptr;
  }
  return JsonObject{{"resource", found->second.resource}, {"reports", found->second.reports}};
}

JsonValue OwnerAsInput(const Subject& subject, const JsonValue& child) {
  JsonValue owner = RelativeAsInput(subject, TextAt(child, "owner_references.id"));
  if (owner.is_object()) {
    JsonValue above = OwnerAsInput(subject, ValueAt(owner, "resource"));
    owner.as_object()["owner"] = std::move(above);
  }
  return owner;
}

void AppendEssence(const JsonObject& reports, std::string& text) {
  for (const auto& [adapter, report] : reports) {
    text.append(adapter).append(CanonicalJson(ValueAt(report, "observed_generation")));
    text += CanonicalJson(ValueAt(report, "data"));
    for (const JsonValue& condition : ListAt(report, "conditions")) {
      text += TextAt(condition, "type") + TextAt(condition, "status");
    }
  }
}

void AddData(const std::string& id, const JsonObject& reports, JsonObject& all) {
  for (const auto& [adapter, report] : reports) {
    if (!MapAt(report, "data").empty()) {
      all[absl::StrFormat("%s/%s", id, std::string(adapter))] = MapAt(report, "data");
    }
  }
}

}  // namespace

std::int64_t Subject::generation() const {
  return static_cast<std::int64_t>(NumberAt(resource, "generation"));
}

bool Subject::is_deleting() const {
  return resources::IsDeleting(resource);
}

JsonValue Subject::CurrentCondition(std::string_view type) const {
  const bool is_current = ValueAt(report, "observed_generation") == ValueAt(resource, "generation");
  return is_current ? ConditionIn(report, type) : nullptr;
}

bool Subject::HasSuccess() const {
  return TextAt(CurrentCondition(goal()), "status") == "True";
}

engine::Timestamp Subject::reported_at() const {
  return engine::ParseTimestamp(TextAt(report, "last_report_time")).value_or(engine::Timestamp());
}

std::string Subject::Input() const {
  JsonObject targets;
  for (const auto& [type, references] : MapAt(resource, "references")) {
    JsonArray& of_type = targets[type].emplace_array();
    for (const JsonValue& reference : ListAt(references, "")) {
      if (JsonValue target = RelativeAsInput(*this, TextAt(reference, "id")); target.is_object()) {
        of_type.push_back(std::move(target));
      }
    }
  }
  const JsonObject input{{"resource", resource},
                         {"report", report},
                         {"reports", other_reports},
                         {"owner", OwnerAsInput(*this, resource)},
                         {"targets", targets}};
  return CanonicalJson(input) + "\n";
}

std::size_t Subject::HashOfOtherReports() const {
  std::string text;
  AppendEssence(other_reports, text);
  for (const auto& [relative_id, relative] : relatives) {
    if (relative_id != id) {  // A resource can refer to itself.
      AppendEssence(relative.reports, text.append(relative_id));
    }
  }
  return std::hash<std::string>()(text);
}

std::string Subject::DigestOfOtherData() const {
  JsonObject all;
  AddData(id, other_reports, all);
  for (const auto& [relative_id, relative] : relatives) {
    if (relative_id != id) {
      AddData(relative_id, relative.reports, all);
    }
  }
  return all.empty() ? ""
                     : "input-" + engine::ToHex(engine::Sha256Of(CanonicalJson(all))).substr(0, 16);
}

bool Subject::HasNewData() const {
  return TextAt(report, "metadata.job_name") != DigestOfOtherData();
}

bool Subject::MayBeInLoop() const {
  JsonObject beside;
  AddData(id, other_reports, beside);
  return !beside.empty() || std::ranges::any_of(relatives, [](const auto& relative) {
    return !MapAt(relative.second.resource, "references").empty();
  });
}

std::set<std::string> Subject::Ids() const {
  std::set<std::string> ids = {id};
  for (const auto& relative : relatives) {
    ids.insert(relative.first);
  }
  return ids;
}

// The resource is read last, so that a deletion that was taken back runs no command.
absl::StatusOr<Subject> ReadSubject(const Settings& settings, const Getter& get,
                                    const std::string& id) {
  Subject subject;
  subject.id = id;
  subject.path = kResourcesRoot + settings.kind.plural + "/" + PercentEncode(id);
  ASSIGN_OR_RETURN(subject.other_reports, ReadReports(get, subject.path));
  subject.report = std::move(subject.other_reports[settings.adapter]);
  subject.other_reports.erase(settings.adapter);
  ASSIGN_OR_RETURN(Answer answer, GetHaving("generation", get, subject.path));
  subject.resource = std::move(answer.body);
  subject.lost_write = std::move(answer.lost_write);
  subject.has_children = answer.has_children;
  return subject;
}

absl::Status AddRelatives(const Getter& get, const IdHandler& on_found, Subject& subject) {
  if (subject.is_deleting()) {
    RETURN_IF_ERROR(AddLastReferences(get, subject));
  }
  std::set<std::string> targets;
  for (const auto& type : MapAt(subject.resource, "references")) {
    for (const JsonValue& reference : ListAt(type.value(), "")) {
      targets.insert(TextAt(reference, "id"));
    }
  }
  RETURN_IF_ERROR(ReadRelatives(get, on_found, std::move(targets), subject));
  for (std::string id = TextAt(subject.resource, "owner_references.id"); !id.empty();) {
    RETURN_IF_ERROR(ReadRelatives(get, on_found, {id}, subject));
    id = TextAt(RelativeAsInput(subject, id), "resource.owner_references.id");
  }
  if (subject.is_deleting()) {
    ASSIGN_OR_RETURN(const Answer now, GetHaving("generation", get, subject.path));
    if (ValueAt(now.body, "generation") != ValueAt(subject.resource, "generation")) {
      return absl::CancelledError("the resource was restored during its deletion");
    }
  }
  return absl::OkStatus();
}

JsonValue ConditionIn(const JsonValue& owner, std::string_view type) {
  for (const JsonValue& condition : ListAt(owner, "conditions")) {
    if (TextAt(condition, "type") == type) {
      return condition;
    }
  }
  return nullptr;
}

}  // namespace api::cli::adapter
