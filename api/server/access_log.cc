#include "api/server/access_log.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "api/control/enforcement/capability.h"
#include "api/http/trace.h"
#include "api/identity/bearer.h"
#include "api/server/request_facts.h"
#include "engine/base/guard.h"
#include "engine/base/log_format.h"

namespace api {
namespace {

// What a line shows of all headers together.
constexpr std::size_t kMaxHeaderBytes = 4096;

// Referer is not among them, because a URL can hold a token.
constexpr std::string_view kHarmlessHeaders[] = {"Host",
                                                 "User-Agent",
                                                 "Accept",
                                                 "Accept-Encoding",
                                                 "Content-Length",
                                                 "Content-Type",
                                                 "Accept-Language",
                                                 "Cache-Control",
                                                 "Connection",
                                                 "Content-Encoding",
                                                 "Expect",
                                                 "If-Match",
                                                 "If-None-Match",
                                                 "Origin",
                                                 "Sec-Fetch-Site",
                                                 "Traceparent",
                                                 "Transfer-Encoding",
                                                 "Via",
                                                 "X-Forwarded-For",
                                                 "X-Forwarded-Host",
                                                 "X-Forwarded-Proto",
                                                 "X-Halo-Subject",
                                                 "X-Halo-Tenant",
                                                 "X-Real-IP",
                                                 "X-Request-Id"};

engine::Severity SeverityOf(const Request& request, int status) {
  if (IsProbe(request)) {
    return engine::Severity::kDebug;
  }
  if (status >= 500) {
    return engine::Severity::kError;
  }
  return status == 401 || status == 403 ? engine::Severity::kWarning : engine::Severity::kInfo;
}

}  // namespace

std::string_view PathToRecord(const Request& request) {
  return GUARD_AGAINST("access-log.proxy-check", request.path().starts_with(kProxyCheckPath))
             ? kProxyCheckPath
             : request.path();
}

AccessLog::AccessLog(AccessLogOptions options, const engine::Clock& clock)
    : options_(std::move(options)), clock_(clock) {}

// Under overload, a line for each refusal would take its time from the admitted requests.
std::optional<int> AccessLog::SampleUnavailable() const {
  constexpr int kLinesEachSecond = 100;
  const engine::Duration now = clock_.SinceBoot();
  const engine::MutexLock lock(mutex_);
  if (now - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = now;
    return std::max(0, std::exchange(unavailable_, 1) - kLinesEachSecond);
  }
  return ++unavailable_ <= kLinesEachSecond ? std::optional(0) : std::nullopt;
}

std::string_view AccessLog::ValueToLog(std::string_view name, std::string_view value) const {
  const auto is_name = [name](std::string_view other) { return EqualsIgnoreCase(name, other); };
  // The settings can name any header for an issuer's tokens.
  const bool is_harmless = std::ranges::any_of(kHarmlessHeaders, is_name) &&
                           std::ranges::none_of(options_.masked_headers, is_name) &&
                           BearerToken(value).empty();
  return !options_.is_masked || GUARD("access-log.credentials", is_harmless) ? value
                                                                             : engine::kRedacted;
}

std::vector<engine::LogField> AccessLog::FieldsOf(const Request& request) const {
  std::vector<engine::LogField> fields = {
      {"request_id", request.id()},
      {"method", request.method_name()},
      {"path", PathToRecord(request)},
      {"remote_addr", request.remote_address()},
      {"user_agent", ValueToLog("User-Agent", request.Header("User-Agent").value_or(""))}};
  if (const std::optional<TraceContext> trace = TraceOf(request)) {
    fields.emplace_back("trace_id", trace->trace_id);
    fields.emplace_back("span_id", trace->parent_id);
  }
  return fields;
}

std::string AccessLog::HeadersOf(const Request& request) const {
  std::string text;
  for (const HeaderField& field : request.headers()) {
    text += text.empty() ? "" : ", ";
    text += field.name + ": ";
    text += ValueToLog(field.name, field.value);
    if (text.size() > kMaxHeaderBytes) {
      text.resize(kMaxHeaderBytes);
      return text + " ...";
    }
  }
  return text;
}

void AccessLog::Arrived(const Request& request) const {
  const engine::Severity severity =
      IsProbe(request) ? engine::Severity::kDebug : engine::Severity::kInfo;
  if (!engine::IsLogged(severity)) {
    return;
  }
  std::vector<engine::LogField> fields = FieldsOf(request);
  fields.emplace_back("headers", HeadersOf(request));
  engine::LogFields(severity, "arrived", fields);
}

void AccessLog::Answered(const Request& request, int status, double seconds) const {
  const engine::Severity severity = SeverityOf(request, status);
  if (!engine::IsLogged(severity)) {
    return;
  }
  const std::optional<int> omitted = status == 503 ? SampleUnavailable() : 0;
  if (!omitted) {
    return;
  }
  std::vector<engine::LogField> fields = FieldsOf(request);
  fields.emplace_back("status_code", status);
  if (*omitted > 0) {
    fields.emplace_back("omitted", *omitted);
  }
  fields.emplace_back("duration_ms", std::round(seconds * 1e6) / 1e3);
  if (const std::string_view id = request.PathParameter("id"); !id.empty()) {
    fields.emplace_back("resource_type", ResourceTypeOf(request));
    fields.emplace_back("resource_id", id);
  }
  engine::LogFields(severity, "answered", fields);
}

}  // namespace api
