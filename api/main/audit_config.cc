#include "api/main/audit_config.h"

#include <algorithm>
#include <initializer_list>

#include "api/http/host_and_port.h"
#include "api/identity/fetch.h"
#include "api/policy/policy.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

using boost::json::kind;
using policy::TextAt;
using policy::ValueAt;

absl::Status Require(bool holds, const std::string& message) {
  return holds ? absl::OkStatus() : absl::InvalidArgumentError(message);
}

struct AuditField {
  std::string_view name;
  kind type = kind::string;
};

absl::Status CheckFields(const JsonValue& object, std::initializer_list<AuditField> fields) {
  for (const auto& member : policy::MapAt(object, "")) {
    const std::string_view key = member.key();
    std::string name;
    engine::AppendJsonText(key, name);
    const auto* field = std::ranges::find(fields, key, &AuditField::name);
    RETURN_IF_ERROR(Require(field != fields.end(), "unknown field " + name));
    const JsonValue& value = member.value();
    RETURN_IF_ERROR(
        Require(value.is_null() || value.kind() == field->type, name + " has the wrong type"));
    RETURN_IF_ERROR(Require(policy::NumberAt(value, "") >= 0, name + " must not be negative"));
  }
  return absl::OkStatus();
}

absl::Status CheckSecretSource(const JsonValue& secret) {
  RETURN_IF_ERROR(CheckFields(secret, {{"env"}, {"file"}}));
  return Require(
      secret.is_null() || TextAt(secret, "env").empty() != TextAt(secret, "file").empty(),
      "a secret needs exactly one of `env` and `file`");
}

absl::Status CheckAuditSink(const JsonValue& sink) {
  RETURN_IF_ERROR(CheckFields(sink, {{"name"},
                                     {"type"},
                                     {"format"},
                                     {"url"},
                                     {"headers", kind::object},
                                     {"hmacSecret", kind::object},
                                     {"token", kind::object},
                                     {"index"},
                                     {"sourceType"},
                                     {"address"},
                                     {"facility", kind::int64},
                                     {"caFile"},
                                     {"certFile"},
                                     {"keyFile"},
                                     {"timeoutSeconds", kind::int64}}));
  const std::string name = TextAt(sink, "name");
  RETURN_IF_ERROR(
      Require(policy::IsValidName(name) && name.find_first_of("._") == std::string::npos,
              "a sink's name must match [a-z0-9][a-z0-9-]{0,62}"));
  const std::string format = TextAt(sink, "format");
  RETURN_IF_ERROR(Require(format.empty() || format == "native" || format == "ocsf",
                          name + ": format must be native or ocsf"));
  RETURN_IF_ERROR(CheckSecretSource(ValueAt(sink, "hmacSecret")));
  RETURN_IF_ERROR(CheckSecretSource(ValueAt(sink, "token")));
  for (const auto& header : policy::MapAt(sink, "headers")) {
    const std::string key = engine::LowerCase(header.key());
    RETURN_IF_ERROR(Require(key != "content-type" && !key.starts_with("x-halo-"),
                            name + ": the headers Content-Type and X-Halo-* are reserved"));
    RETURN_IF_ERROR(CheckSecretSource(header.value()));
  }
  const std::string type = TextAt(sink, "type");
  if (type == "syslog") {
    return Require(SplitHostAndPort(TextAt(sink, "address")).has_value(),
                   name + ": address must be host:port");
  }
  RETURN_IF_ERROR(Require(type == "webhook" || type == "splunk-hec",
                          name + ": type must be webhook, splunk-hec or syslog"));
  const std::string url = TextAt(sink, "url");
  return Require(url.starts_with("https:") && IsSecureUrl(url), name + ": url must be https");
}

}  // namespace

absl::Status CheckAuditConfig(std::string_view text, bool& rotates) {
  const JsonParse parsed = ParseJson(text);
  RETURN_IF_ERROR(Require(parsed.ok(), "invalid JSON: " + parsed.error.message));
  const JsonValue& root = *parsed.value;
  RETURN_IF_ERROR(Require(root.is_object(), "the file must hold a JSON object"));
  RETURN_IF_ERROR(CheckFields(root, {{"rotation", kind::object}, {"export", kind::object}}));
  RETURN_IF_ERROR(CheckFields(ValueAt(root, "rotation"),
                              {{"maxBytes", kind::int64}, {"maxAgeSeconds", kind::int64}}));
  RETURN_IF_ERROR(CheckFields(ValueAt(root, "export"), {{"batchSize", kind::int64},
                                                        {"pollIntervalSeconds", kind::int64},
                                                        {"maxBackoffSeconds", kind::int64},
                                                        {"sinks", kind::array}}));
  for (const JsonValue& sink : policy::ListAt(root, "export.sinks")) {
    RETURN_IF_ERROR(CheckAuditSink(sink));
  }
  rotates = !policy::MapAt(root, "rotation").empty();
  return absl::OkStatus();
}

}  // namespace api
