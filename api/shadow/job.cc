#include "api/shadow/job.h"

#include <algorithm>
#include <optional>

#include "api/common/json.h"
#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/http/request.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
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
  std::string_view model;
};

std::optional<CallMatch> MatchCall(const Job& job) {
  for (const CallForm& form : kCallForms) {
    if (form.protocol != job.protocol || !job.path.starts_with(form.prefix)) {
      continue;
    }
    const std::string_view rest = std::string_view(job.path).substr(form.prefix.size());
    for (const std::string_view suffix : {form.suffix, form.streaming_suffix}) {
      const std::string_view model = rest.substr(0, rest.size() - suffix.size());
      if (rest.ends_with(suffix) && model.empty() == suffix.empty() &&
          model.find_first_of("/?#") == std::string_view::npos) {
        return CallMatch{form, model};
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
  const std::string_view in_path = MatchCall(*this)->model;
  return in_path.empty() ? RawObject(body).Text("model")
                         : PercentDecode(in_path, /*plus_is_space=*/false).value_or("");
}

ModelCall Job::CallTo(const std::string& model) const {
  const CallForm form = MatchCall(*this)->form;
  if (!form.suffix.empty()) {
    const std::string segment = PercentEncode(model, "-_.~");
    return {std::string(form.prefix).append(segment).append(form.suffix), body};
  }
  std::string changed = R"({"model":)";
  engine::AppendJsonText(model, changed);
  const RawObject object(body);
  for (const RawObject::Member& member : object.members) {
    if (member.name != "model" && member.name != "stream") {
      changed.append(",").append(member.quoted_name).append(":").append(member.value);
    }
  }
  return {path, changed + R"(,"stream":false})"};
}

}  // namespace api::shadow
