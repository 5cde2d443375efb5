#include "api/export/delivery.h"

#include <algorithm>
#include <array>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/http_client/webhook_signature.h"
#include "api/json.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// Returns an empty name if syslog could not carry it.
std::string PrintableHostName() {
  std::array<char, 256> buffer{};
  gethostname(buffer.data(), buffer.size() - 1);
  const std::string name = buffer.data();
  return std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; }) ? name : "";
}

std::string SplunkLine(const SinkConfig& sink, const std::string& host, engine::Timestamp time,
                       const std::string& event) {
  std::string line;
  JsonWriter json(line);
  json.BeginObject().Key("time").Double(static_cast<double>(time.micros) / 1e6);
  if (!host.empty()) {
    json.Key("host").String(host);
  }
  json.Key("source").String("halo-server").Key("sourcetype").String(sink.source_type);
  if (!sink.index.empty()) {
    json.Key("index").String(sink.index);
  }
  json.Key("event").Raw(event).EndObject();
  return line + "\n";
}

// The message follows RFC 5424, and its framing RFC 5425.
std::string SyslogFrame(const SinkConfig& sink, const std::string& host, engine::Timestamp time,
                        const std::string& event) {
  constexpr int kInformational = 6;
  const std::string message =
      absl::StrFormat("<%d>1 %s %s halo-server - audit - %s", sink.facility * 8 + kInformational,
                      engine::FormatTimestamp(time), host.empty() ? "-" : host, event);
  return absl::StrFormat("%d %s", message.size(), message);
}

}  // namespace

std::string RenderBatch(const SinkConfig& sink, const std::string& host,
                        std::span<const ExportedEntry> entries) {
  std::string body;
  for (const ExportedEntry& entry : entries) {
    const std::string event = sink.format == "ocsf" ? entry.Ocsf() : entry.line;
    if (sink.type == "webhook") {
      body.append(body.empty() ? "" : ",").append(event);
    } else {
      body += (sink.type == "syslog" ? SyslogFrame : SplunkLine)(sink, host, entry.time, event);
    }
  }
  return sink.type == "webhook" ? "[" + body + "]" : body;
}

absl::Status DeliverBatch(const SinkConfig& sink, std::span<const ExportedEntry> entries,
                          Uplink& uplink) {
  const std::string body = RenderBatch(sink, PrintableHostName(), entries);
  TransferRequest request{.url = sink.url,
                          .ca_file = sink.ca_file,
                          .timeout = sink.timeout,
                          .headers = sink.headers,
                          .body = body};
  if (sink.type == "syslog") {
    return uplink.Write(request);
  }
  request.headers.emplace_back("Content-Type", "application/json");
  if (!sink.hmac_secret.empty()) {
    SignWebhook(sink.hmac_secret, engine::SystemClock().Now(), request);
  }
  ASSIGN_OR_RETURN(const int status, uplink.Post(request));
  return GUARD("export.delivered", status / 100 == 2)
             ? absl::OkStatus()
             : absl::UnavailableError(absl::StrFormat("the receiver answered %d", status));
}

}  // namespace api
