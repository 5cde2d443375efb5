#include "api/policy/evidence/clickhouse.h"

#include <charconv>
#include <cmath>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/http_client/query.h"
#include "api/http_client/uplink.h"
#include "api/identity/fetch.h"
#include "api/policy/document.h"
#include "api/policy/evidence/foreign_json.h"
#include "api/policy/evidence/queries.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::evidence {
namespace {

constexpr engine::Duration kQueryTimeout = std::chrono::seconds(30);
constexpr std::size_t kMaxRowsBytes = 64 << 20;
constexpr std::size_t kMaxRowBytes = 8 << 20;

// ClickHouse reads a parameter as a field of tab-separated values.
std::string EscapedParameter(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '\\' || static_cast<unsigned char>(c) < ' ') {
      absl::StrAppendFormat(&escaped, "\\x%02X", c);
    } else {
      escaped += c;
    }
  }
  return escaped;
}

// Depending on its settings, ClickHouse quotes 64-bit numbers, and prints NaN and infinities as
// null or in quotes. Null reads as NaN.
absl::StatusOr<double> NumberInRow(const JsonValue& row, const char* column) {
  const JsonValue& value = ValueAt(row, column);
  if (value.is_null() || value.is_number()) {
    return value.is_null() ? std::nan("") : NumberAt(value, "");
  }
  const std::string text = TextAt(value, "");
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) {
    return absl::UnavailableError(absl::StrFormat("the column %s is not a number", column));
  }
  return number;
}

absl::Status TakeWindowRow(Window& window, const JsonValue& row) {
  constexpr double kYear10000 = 253'402'300'800;
  ASSIGN_OR_RETURN(const double rows, NumberInRow(row, "n"));
  ASSIGN_OR_RETURN(const double start, NumberInRow(row, "start"));
  ASSIGN_OR_RETURN(const double spend, NumberInRow(row, "spend"));
  ASSIGN_OR_RETURN(const double refused, NumberInRow(row, "refused"));
  // The minimum of no rows is the year 1970.
  if (GUARD("evidence.empty-window", rows != 0)) {
    window.start =
        engine::Timestamp{std::llround((start > 0 ? std::min(start, kYear10000) : 0) * 1e6)};
  }
  window.spend_usd = std::isfinite(spend) ? spend : 0;
  window.has_cumulative_points = refused > 0;
  return absl::OkStatus();
}

absl::Status TakeSampleRow(VariantSamples& samples, const JsonValue& row) {
  if (!ValueAt(row, "variant").is_string() || !row.get_object().contains("v")) {
    return absl::UnavailableError("a row lacks the column variant or v");
  }
  ASSIGN_OR_RETURN(const double value, NumberInRow(row, "v"));
  if (GUARD("evidence.finite", std::isfinite(value))) {
    samples[TextAt(row, "variant")].push_back(value);
  }
  return absl::OkStatus();
}

class ClickHouseSource : public Source {
 public:
  explicit ClickHouseSource(ClickHouseOptions options) : options_(std::move(options)) {}

  absl::StatusOr<Window> ReadWindow(const std::string& experiment,
                                    const CallLimits& limits) override {
    Window window;
    RETURN_IF_ERROR(Query(WindowQuery(limits.since.has_value()),
                          {{"exp", experiment}, {"source", "window"}}, limits,
                          [&window](const JsonValue& row) { return TakeWindowRow(window, row); }));
    return window;
  }

  absl::StatusOr<VariantSamples> ReadSamples(const std::string& experiment,
                                             const std::string& metric, const std::string& source,
                                             const CallLimits& limits) override {
    VariantSamples samples;
    RETURN_IF_ERROR(
        Query(SampleQuery(metric, source, limits.since.has_value()),
              {{"exp", experiment}, {"metric", metric}, {"source", source}}, limits,
              [&samples](const JsonValue& row) { return TakeSampleRow(samples, row); }));
    return samples;
  }

 private:
  using Parameters = std::map<std::string, std::string>;
  using RowReader = std::function<absl::Status(const JsonValue&)>;

  absl::Status Query(const std::string& sql, const Parameters& parameters, const CallLimits& limits,
                     const RowReader& take) {
    limits_ = limits;
    const absl::StatusOr<std::string> rows = Fetch(sql, parameters);
    const absl::Status status = rows.ok() ? ReadRows(*rows, take) : rows.status();
    limits_ = {};
    return {status.code(), "the ClickHouse query failed: " + engine::MessageOf(status)};
  }

  absl::Status CheckLimits() const {
    if (GUARD_AGAINST("evidence.deadline", limits_.deadline.HasPassed())) {
      return absl::DeadlineExceededError("the deadline has passed");
    }
    return limits_.is_wanted() ? absl::OkStatus() : absl::CancelledError("it was cancelled");
  }

  absl::StatusOr<std::string> Fetch(const std::string& sql, const Parameters& parameters) {
    Parameters query;
    for (const auto& [name, value] : parameters) {
      query["param_" + name] = EscapedParameter(value);
    }
    if (limits_.since) {
      query["param_since"] = std::to_string(limits_.since->micros / 1000);
    }
    if (!options_.database.empty()) {
      query["database"] = options_.database;
    }
    TransferRequest request{.url = WithQuery(options_.url, query),
                            .timeout = kQueryTimeout,
                            .max_answer_bytes = kMaxRowsBytes,
                            .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
                            .body = sql};
    if (!options_.user.empty()) {
      request.headers.emplace_back("X-ClickHouse-User", options_.user);
      request.headers.emplace_back("X-ClickHouse-Key", options_.password);
    }
    RETURN_IF_ERROR(CheckLimits());
    absl::StatusOr<TransferAnswer> answer = uplink_.Fetch(request);
    RETURN_IF_ERROR(CheckLimits());
    RETURN_IF_ERROR(answer.status());
    if (!GUARD("evidence.status", answer->status == 200)) {
      return absl::UnavailableError(
          absl::StrFormat("the answer has status %d%s", answer->status, ExceptionIn(answer->body)));
    }
    return std::move(answer->body);
  }

  absl::Status ReadRows(std::string_view rows, const RowReader& take) const {
    for (int number = 1; !rows.empty(); ++number) {
      const std::string_view rest = rows;
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rows.remove_prefix(std::min(rows.size(), line.size() + 1));
      RETURN_IF_ERROR(number % 1024 == 0 ? CheckLimits() : absl::OkStatus());
      if (line.size() > kMaxRowBytes) {
        return absl::UnavailableError(absl::StrFormat("line %d has more than 8 MiB", number));
      }
      if (engine::Trim(line, " \r").empty()) {
        continue;
      }
      // A query that fails after its first rows still has status 200.
      const JsonValue row = ParseForeignJson(line).value.value_or(nullptr);
      if (!row.is_object() || row.get_object().contains("exception")) {
        return absl::UnavailableError(
            absl::StrFormat("line %d is not a row%s", number, ExceptionIn(rest)));
      }
      RETURN_IF_ERROR(take(row));
    }
    return absl::OkStatus();
  }

  // Quotes only ClickHouse's own errors, because a proxy's page may repeat the URL or the headers.
  std::string ExceptionIn(std::string_view text) const {
    text.remove_prefix(std::min(text.size(), text.find("Code: ")));
    text = text.substr(0, text.find('\n'));
    const std::string& password = options_.password;
    const bool has_password = !password.empty() && text.find(password) != std::string_view::npos;
    return !text.empty() && GUARD("evidence.password", !has_password)
               ? ": " + policy::Printable(text.substr(0, 300))
               : "";
  }

  const ClickHouseOptions options_;
  CallLimits limits_;  // These are the limits of the current call.
  Uplink uplink_{"", "", [this] { return CheckLimits().ok(); }};
};

absl::Status AboutFlag(const char* flag, const absl::Status& status) {
  return status.ok() ? status
                     : absl::FailedPreconditionError(
                           absl::StrFormat("--clickhouse-%s: %s", flag, status.message()));
}

absl::Status CheckHeaderValue(const std::string& text) {
  return GUARD("evidence.header", policy::Printable(text) == text)
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the value must be one line of printable text");
}

}  // namespace

absl::Status CheckClickHouseUrl(const std::string& url) {
  const std::string scheme = OriginOfUrl(url).scheme;
  return scheme == "http" || scheme == "https"
             ? absl::OkStatus()
             : absl::FailedPreconditionError("the URL must be http or https");
}

absl::Status ClickHouseOptions::ReadPassword(const std::string& path) {
  ASSIGN_OR_RETURN(password, ReadSecretFile(path, nullptr));
  return absl::OkStatus();
}

absl::Status ClickHouseOptions::CheckPasswordIsSafe() const {
  const bool is_sent = (!password.empty() && !user.empty()) || url.find('@') != std::string::npos;
  const UrlOrigin origin = OriginOfUrl(url);
  if (is_sent && origin.scheme == "http" && !IsSecureUrl("http://" + origin.host)) {
    return absl::FailedPreconditionError(
        "ClickHouse's password would travel in plain text; use https in --clickhouse-url, or http "
        "on loopback");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Source>> OpenClickHouse(ClickHouseOptions options) {
  RETURN_IF_ERROR(AboutFlag("url", CheckClickHouseUrl(options.url)));
  if (!options.password_file.empty()) {
    RETURN_IF_ERROR(AboutFlag("password-file", options.ReadPassword(options.password_file)));
  }
  RETURN_IF_ERROR(AboutFlag("user", CheckHeaderValue(options.user)));
  RETURN_IF_ERROR(AboutFlag("password-file", CheckHeaderValue(options.password)));
  if (!options.password.empty() && options.user.empty()) {
    engine::Log(engine::Severity::kWarning,
                "the ClickHouse password is not used without --clickhouse-user");
  }
  RETURN_IF_ERROR(options.CheckPasswordIsSafe());
  return std::make_unique<ClickHouseSource>(std::move(options));
}

}  // namespace api::evidence
