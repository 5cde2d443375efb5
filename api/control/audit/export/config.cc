#include "api/control/audit/export/config.h"

#include <algorithm>
#include <set>
#include <span>

#include <absl/strings/str_format.h>

#include "api/common/faults.h"
#include "api/common/text_file.h"
#include "api/http/host_and_port.h"
#include "api/http/tls.h"
#include "api/http_client/transfer.h"
#include "api/identity/fetch.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

using boost::json::kind;

constexpr std::size_t kMaxSinks = 32;

struct AuditField {
  std::string_view name;
  kind type = kind::string;
  std::int64_t max = INT64_MAX;
  std::string_view only_for = {};  // The types of sink that have the field; empty for all.
};

constexpr AuditField kAuditFileFields[] = {{"rotation", kind::object}, {"export", kind::object}};
constexpr AuditField kRotationFields[] = {{"maxBytes", kind::int64},
                                          {"maxAgeSeconds", kind::int64}};
constexpr AuditField kExportFields[] = {{"batchSize", kind::int64, 10'000},
                                        {"pollIntervalSeconds", kind::int64, 86'400},
                                        {"maxBackoffSeconds", kind::int64, 86'400},
                                        {"sinks", kind::array}};
constexpr AuditField kSinkSecretFields[] = {{"env"}, {"file"}};
constexpr AuditField kSinkFields[] = {
    {"name"},
    {"type"},
    {"format"},
    {.name = "url", .only_for = "webhook and splunk-hec"},
    {.name = "headers", .type = kind::object, .only_for = "webhook"},
    {.name = "hmacSecret", .type = kind::object, .only_for = "webhook"},
    {.name = "token", .type = kind::object, .only_for = "splunk-hec"},
    {.name = "index", .only_for = "splunk-hec"},
    {.name = "sourceType", .only_for = "splunk-hec"},
    {.name = "address", .only_for = "syslog"},
    {"facility", kind::int64, 23, "syslog"},
    {"confirmSeconds", kind::int64, 300, "syslog and splunk-hec"},
    {"caFile"},
    {"certFile"},
    {"keyFile"},
    {"timeoutSeconds", kind::int64, 3600}};

absl::Status Require(bool holds, const std::string& message) {
  return holds ? absl::OkStatus() : absl::FailedPreconditionError(message);
}

absl::Status InField(const std::string& field, const absl::Status& status) {
  return Require(status.ok(), BeforeEachLine(field + ": ", engine::MessageOf(status)));
}

absl::Status CheckAuditField(const JsonValue& object, std::string_view key, const JsonValue& value,
                             std::span<const AuditField> fields) {
  std::string name;
  engine::AppendJsonText(key, name);
  const auto field = std::ranges::find(fields, key, &AuditField::name);
  RETURN_IF_ERROR(Require(field != fields.end(), "unknown field " + name));
  if (value.is_null()) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(Require(value.kind() == field->type, name + " has the wrong type"));
  const std::int64_t number = value.is_int64() ? value.get_int64() : 0;
  RETURN_IF_ERROR(Require(number >= 0, name + " must not be negative"));
  RETURN_IF_ERROR(
      Require(number <= field->max, absl::StrFormat("%s must be at most %d", name, field->max)));
  const bool applies = field->only_for.empty() || value == "" ||
                       field->only_for.find(TextAt(object, "type")) != std::string_view::npos;
  return Require(applies, name + " is only for " + std::string(field->only_for));
}

absl::Status CheckFields(const JsonValue& object, std::span<const AuditField> fields) {
  Faults faults;
  for (const auto& member : MapAt(object, "")) {
    faults.Add(CheckAuditField(object, member.key(), member.value(), fields));
  }
  return faults.status();
}

int SettingOr(const JsonValue& object, std::string_view path, int fallback) {
  // CheckFields reports a number that is out of range.
  const auto number = static_cast<int>(std::clamp<double>(NumberAt(object, path), 0, INT32_MAX));
  return number == 0 ? fallback : number;
}

// The errors leave out the variable and the path, where people paste the secret by mistake.
absl::Status ReadSinkSecret(const JsonValue& source, const VariableReader& variable,
                            std::string& secret) {
  RETURN_IF_ERROR(CheckFields(source, kSinkSecretFields));
  const std::string env = TextAt(source, "env");
  const std::string file = TextAt(source, "file");
  RETURN_IF_ERROR(
      Require(env.empty() != file.empty(), "a secret needs exactly one of `env` and `file`"));
  secret = engine::Trim(env.empty() ? ReadSecretFile(file).value_or("") : variable(env), " \t\r\n");
  return Require(!secret.empty(), env.empty() ? "its file is empty or cannot be read"
                                              : "its variable is empty or not set");
}

absl::Status AddSinkHeader(const std::string& name, const std::string& prefix,
                           const JsonValue& source, const VariableReader& variable,
                           SinkConfig& sink) {
  std::string value;
  RETURN_IF_ERROR(ReadSinkSecret(source, variable, value));
  sink.headers.emplace_back(name, prefix + value);
  return Require(std::ranges::none_of(value, [](unsigned char c) { return c < ' ' || c == 0x7F; }),
                 "the secret must be one line without control characters");
}

absl::Status ReadSinkSecrets(const JsonValue& json, const VariableReader& variable,
                             SinkConfig& sink) {
  if (sink.type == "splunk-hec") {
    return InField(
        "token", AddSinkHeader("Authorization", "Splunk ", ValueAt(json, "token"), variable, sink));
  }
  for (const auto& header : MapAt(json, "headers")) {
    constexpr char kToken[] = "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~";
    const std::string name = header.key();
    const std::string key = engine::LowerCase(name);
    RETURN_IF_ERROR(Require(!key.empty() && key.find_first_not_of(kToken) == std::string::npos,
                            "the name of a header is not valid"));
    RETURN_IF_ERROR(Require(key != "content-type" && key != "content-length" &&
                                key != "transfer-encoding" && !key.starts_with("x-halo-"),
                            "the header " + name + " is reserved"));
    RETURN_IF_ERROR(InField(name, AddSinkHeader(name, "", header.value(), variable, sink)));
  }
  const JsonValue& hmac = ValueAt(json, "hmacSecret");
  return hmac.is_null() ? absl::OkStatus()
                        : InField("hmacSecret", ReadSinkSecret(hmac, variable, sink.hmac_secret));
}

absl::Status ReadSinkUrl(const JsonValue& json, SinkConfig& sink) {
  const std::string address = TextAt(json, "address");
  sink.url = sink.type == "syslog" ? "https://" + address : TextAt(json, "url");
  const bool is_valid = GUARD("export.https", IsSecureUrl(sink.url));
  if (sink.type == "syslog") {
    return Require(
        is_valid && SplitHostAndPort(address) && address.find_first_of("/?#") == std::string::npos,
        "address must be host:port");
  }
  return Require(is_valid, "url must be https, or http on loopback, without a user or password");
}

absl::Status ReadSinkCertificates(const JsonValue& json, SinkConfig& sink) {
  sink.ca_file = TextAt(json, "caFile");
  sink.cert_file = TextAt(json, "certFile");
  sink.key_file = TextAt(json, "keyFile");
  if (!sink.ca_file.empty()) {
    const absl::StatusOr<std::string> pem = ReadTextFile(sink.ca_file);
    RETURN_IF_ERROR(InField("caFile", pem.status()));
    RETURN_IF_ERROR(Require(pem->find("CERTIFICATE-----") != std::string::npos,
                            "caFile has no certificate in PEM"));
  }
  RETURN_IF_ERROR(Require(sink.cert_file.empty() == sink.key_file.empty(),
                          "certFile and keyFile must be given together"));
  return sink.cert_file.empty() ? absl::OkStatus()
                                : TlsContext::Load({sink.cert_file, sink.key_file}).status();
}

absl::Status ReadSink(const JsonValue& json, const VariableReader& variable, SinkConfig& sink) {
  const auto text_or = [&json](const char* field, const char* fallback) {
    return TextAt(json, field).empty() ? fallback : TextAt(json, field);
  };
  sink.type = TextAt(json, "type");
  RETURN_IF_ERROR(
      Require(sink.type == "webhook" || sink.type == "splunk-hec" || sink.type == "syslog",
              "type must be webhook, splunk-hec or syslog"));
  Faults faults;
  faults.Add(CheckFields(json, kSinkFields));
  sink.format = text_or("format", "native");
  faults.Add(
      Require(sink.format == "native" || sink.format == "ocsf", "format must be native or ocsf"));
  sink.index = TextAt(json, "index");
  sink.source_type = text_or("sourceType", "halo:audit");
  if (const std::int64_t* facility = ValueAt(json, "facility").if_int64()) {
    sink.facility = static_cast<int>(*facility);
  }
  sink.timeout = std::chrono::seconds(SettingOr(json, "timeoutSeconds", 10));
  sink.confirm_after =
      std::chrono::seconds(SettingOr(json, "confirmSeconds", sink.type == "syslog" ? 5 : 300));
  faults.Add(ReadSinkUrl(json, sink));
  faults.Add(ReadSinkSecrets(json, variable, sink));
  faults.Add(ReadSinkCertificates(json, sink));
  return faults.status();
}

}  // namespace

absl::StatusOr<AuditConfig> ReadAuditConfig(const std::string& path,
                                            const VariableReader& variable) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  const JsonParse parsed = ParseJson(text);
  RETURN_IF_ERROR(Require(parsed.ok(), "invalid JSON: " + parsed.error.message));
  const JsonValue& root = *parsed.value;
  RETURN_IF_ERROR(Require(root.is_object(), "the file must hold a JSON object"));
  Faults faults;
  faults.Add(CheckFields(root, kAuditFileFields));
  faults.Add(CheckFields(ValueAt(root, "rotation"), kRotationFields));
  faults.Add(CheckFields(ValueAt(root, "export"), kExportFields));
  AuditConfig config;
  config.rotates =
      NumberAt(root, "rotation.maxBytes") > 0 || NumberAt(root, "rotation.maxAgeSeconds") > 0;
  config.batch_size = SettingOr(root, "export.batchSize", 100);
  config.poll_interval = std::chrono::seconds(SettingOr(root, "export.pollIntervalSeconds", 5));
  config.max_backoff = std::chrono::seconds(SettingOr(root, "export.maxBackoffSeconds", 300));
  std::set<std::string> names;
  for (const JsonValue& json : ListAt(root, "export.sinks")) {
    RETURN_IF_ERROR(Require(names.size() < kMaxSinks,
                            absl::StrFormat("there are more than %d sinks", kMaxSinks)));
    SinkConfig& sink = config.sinks.emplace_back();
    sink.name = TextAt(json, "name");
    if (!policy::IsValidName(sink.name) || sink.name.find_first_of("._") != std::string::npos) {
      faults.Add(absl::FailedPreconditionError("a sink's name must match [a-z0-9][a-z0-9-]{0,62}"));
      continue;
    }
    faults.Add(Require(names.insert(sink.name).second, "duplicate sink name " + sink.name));
    faults.Add(InField("sink " + sink.name, ReadSink(json, variable, sink)));
  }
  RETURN_IF_ERROR(faults.status());
  return config;
}

}  // namespace api
