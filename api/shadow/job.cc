#include "api/shadow/job.h"

#include <algorithm>
#include <optional>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/http/request.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "api/shadow/effects.h"
#include "api/shadow/raw_json.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

// The model's id stands between prefix and suffix. Without a suffix, the body names the model.
struct CallForm {
  std::string_view protocol;
  std::string_view prefix;
  std::string_view suffix = {};
  std::string_view streaming_suffix = {};
};
constexpr CallForm kCallForms[] = {
    {"anthropic-messages", "/v1/messages"},
    {"openai-responses", "/v1/responses"},
    {"bedrock-invoke", "/model/", "/invoke", "/invoke-with-response-stream"},
    {"bedrock-invoke", "/model/", "/converse", "/converse-stream"},
    {"gemini", "/v1beta/models/", ":generateContent", ":streamGenerateContent"},
    {"gemini", "/v1/models/", ":generateContent", ":streamGenerateContent"},
};

struct CallMatch {
  CallForm form;
  std::string model;
};

std::optional<CallMatch> MatchCall(const Job& job) {
  // Some clients escape the colon before Gemini's method.
  const std::string path = Substitute(job.path, {{"%3A", ":"}, {"%3a", ":"}});
  for (const CallForm& form : kCallForms) {
    if (form.protocol != job.protocol || !path.starts_with(form.prefix)) {
      continue;
    }
    const std::string_view rest = std::string_view(path).substr(form.prefix.size());
    for (const std::string_view suffix : {form.suffix, form.streaming_suffix}) {
      const std::string_view model = rest.substr(0, rest.size() - suffix.size());
      if (rest.ends_with(suffix) && model.empty() == suffix.empty() &&
          model.find_first_of("/?#") == std::string_view::npos) {
        return CallMatch{form, std::string(model)};
      }
    }
  }
  return std::nullopt;
}

struct JobText {
  std::string_view name;
  std::string Job::* member;
};
constexpr JobText kJobTexts[] = {{"experiment", &Job::experiment},
                                 {"variant", &Job::variant},
                                 {"ring", &Job::ring},
                                 {"session_id", &Job::session_id},
                                 {"protocol", &Job::protocol},
                                 {"method", &Job::method},
                                 {"path", &Job::path}};

absl::Status BadJob(const std::string& why) {
  return absl::InvalidArgumentError("bad job: " + why);
}

absl::StatusOr<std::string> StringMember(const RawObject::Member& member) {
  if (!member.value.starts_with('"') && member.value != "null") {
    return BadJob(policy::Quoted(member.name) + " must be a string");
  }
  return Unquote(member.value);
}

absl::StatusOr<Headers> ReplayedHeaders(std::string_view json) {
  constexpr char kReplayed[] = "anthropic-version, anthropic-beta, openai-beta";
  if (!json.empty() && !json.starts_with('{')) {
    return BadJob("\"headers\" must be an object");
  }
  Headers headers;
  const RawObject object(json);
  for (const RawObject::Member& header : object.members) {
    ASSIGN_OR_RETURN(std::string value, StringMember(header));
    const std::string name = engine::LowerCase(header.name);
    if (GUARD("shadow.client-headers", policy::IsOneOf(name, kReplayed))) {
      if (!IsHeaderValue(value)) {
        return BadJob("the header " + name + " has a control character");
      }
      headers[name] = std::move(value);
    }
  }
  return headers;
}

std::string TextMember(std::string_view name, std::string_view text) {
  std::string member = absl::StrFormat(R"("%s":)", name);
  engine::AppendJsonText(text, member);
  return member;
}

// Returns the members of the body that every replay carries, each as `"name":value`.
std::vector<std::string> ReplayedMembers(const Job& job) {
  // Besides the model and the way of answering, these choose what the policy has no price for.
  std::string left_out = "model, stream, streamoptions, fallbacks, speed, performanceconfig";
  const bool is_responses = job.protocol == "openai-responses";
  const bool is_kept_nowhere = GUARD_AGAINST("shadow.no-store", is_responses);
  left_out += is_kept_nowhere ? ", background, store" : "";
  // Anthropic's member can only keep a call from a faster tier.
  left_out += job.protocol == "anthropic-messages" ? "" : ", servicetier";
  std::vector<std::string> members;
  const RawObject body(job.body);
  for (const RawObject::Member& member : body.members) {
    if (!policy::IsOneOf(FoldedMemberName(member), left_out)) {
      members.push_back(std::string(member.quoted_name) + ":" +
                        (member.name == "tools" ? ReplayedTools(job.protocol, member.value)
                                                : std::string(member.value)));
    }
  }
  if (is_kept_nowhere) {
    members.emplace_back(R"("store":false)");
  }
  return members;
}

// Bedrock and Vertex take the version of Anthropic's API in the body, and Bedrock the betas too.
void AddCloudMembers(const Job& job, bool is_bedrock, std::vector<std::string>& members) {
  const RawObject body(job.body);
  if (body.Find("anthropic_version").empty()) {
    members.push_back(
        TextMember("anthropic_version", is_bedrock ? "bedrock-2023-05-31" : "vertex-2023-10-16"));
  }
  const auto header = job.headers.find("anthropic-beta");
  if (is_bedrock && header != job.headers.end() && body.Find("anthropic_beta").empty()) {
    std::vector<std::string> betas;
    std::istringstream list(header->second);
    for (std::string beta; std::getline(list, beta, ',');) {
      engine::AppendJsonText(engine::Trim(beta), betas.emplace_back());
    }
    members.push_back(R"("anthropic_beta":[)" + JoinTexts(betas) + "]");
  }
}

}  // namespace

absl::StatusOr<Job> Job::Parse(std::string_view text) {
  if (const absl::Status valid = CheckJson(text); !valid.ok()) {
    return BadJob(engine::MessageOf(valid));
  }
  if (!engine::Trim(text, " \t\r\n").starts_with('{')) {
    return BadJob("a job must be a JSON object");
  }
  Job job;
  const RawObject object(text);
  for (const RawObject::Member& member : object.members) {
    const auto* known = std::ranges::find(kJobTexts, member.name, &JobText::name);
    if (known != std::end(kJobTexts)) {
      ASSIGN_OR_RETURN(job.*known->member, StringMember(member));
    } else if (member.name != "headers" && member.name != "body") {
      return BadJob("unknown member " + policy::Quoted(member.name));
    }
  }
  ASSIGN_OR_RETURN(job.headers, ReplayedHeaders(object.Find("headers")));
  job.body = object.Find("body");
  if (job.method != "POST") {
    return absl::InvalidArgumentError("the job's method must be POST");
  }
  if (!MatchCall(job)) {
    // The message leaves the path out, because a query string can hold the client's key.
    return absl::InvalidArgumentError("the job's path is not a model call of the protocol " +
                                      policy::Quoted(job.protocol));
  }
  if (job.body.empty()) {
    return absl::InvalidArgumentError("the job has no body");
  }
  if (!job.body.starts_with('{')) {
    return BadJob("\"body\" must be an object");
  }
  RETURN_IF_ERROR(CheckForEffects(job.protocol, job.body));
  return job;
}

std::string Job::Encode() const {
  std::string text;
  JsonWriter json(text);
  json.BeginObject();
  for (const auto& [name, member] : kJobTexts) {
    json.Key(name).String(this->*member);
  }
  json.Key("headers").Value(JsonObjectOf(headers));
  json.Key("body").Raw(CompactJson(body)).EndObject();
  return text;
}

std::string Job::Alias() const {
  const std::string in_path = MatchCall(*this)->model;
  return in_path.empty() ? RawObject(body).Text("model")
                         : PercentDecode(in_path, /*plus_is_space=*/false).value_or("");
}

bool Job::Fits(std::string_view kind) const {
  if (kind == "bedrock") {
    return protocol == "anthropic-messages" || protocol == "bedrock-invoke";
  }
  // The gateway passes every protocol on to the kinds that are not named here.
  return (kind != "vertex" || protocol == "anthropic-messages") &&
         (kind != "azure-openai" || protocol == "openai-responses");
}

ModelCall Job::CallTo(const ModelPlace& place) const {
  const CallForm form = MatchCall(*this)->form;
  const std::string segment = PercentEncode(place.model, "-_.~@");
  std::vector<std::string> members = ReplayedMembers(*this);
  ModelCall call;
  if (!form.suffix.empty()) {
    call.path = std::string(form.prefix).append(segment).append(form.suffix);
  } else if (place.kind == "bedrock") {
    call.path = "/model/" + segment + "/invoke";
    AddCloudMembers(*this, /*is_bedrock=*/true, members);
  } else if (place.kind == "vertex") {
    call.path =
        absl::StrFormat("/v1/projects/%s/locations/%s/publishers/anthropic/models/%s:rawPredict",
                        PercentEncode(place.project, "-_.:"), PercentEncode(place.region), segment);
    AddCloudMembers(*this, /*is_bedrock=*/false, members);
  } else {
    call.path = path;
    members.insert(members.begin(), TextMember("model", place.model));
    members.emplace_back(R"("stream":false)");
  }
  if (place.kind == "azure-openai") {
    call.path = place.api_version.empty() ? "/openai/v1/responses" : "/openai/responses";
    call.query = place.api_version.empty() ? "" : "api-version=" + QueryEscape(place.api_version);
  }
  call.body = "{" + JoinTexts(members) + "}";
  return call;
}

}  // namespace api::shadow
