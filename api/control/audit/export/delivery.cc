#include "api/control/audit/export/delivery.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "api/common/json.h"
#include "api/control/shared/receivers.h"
#include "api/http_client/webhook_signature.h"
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
  WriteIfSet("host", host, json);
  json.Key("source").String("halo-server").Key("sourcetype").String(sink.source_type);
  WriteIfSet("index", sink.index, json);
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

// Says what to do about a refusal that will not pass by itself.
const char* AdviceOnSinkRefusal(int status) {
  if (status == 401 || status == 403 || status == 407) {
    return "; check the sink's secrets";
  }
  if (status / 100 == 3 || status == 404 || status == 405 || status == 410) {
    return "; check the sink's url";
  }
  return status / 100 == 4 && status != 408 && status != 429
             ? "; check that the receiver takes the sink's type, format and index"
             : "";
}

absl::Status SinkRefusal(const TransferRequest& request, const TransferAnswer& answer,
                         std::span<const ExportedEntry> entries) {
  const std::string said = "the receiver answered " + DescribeRefusal(request, answer);
  if (answer.status != 413) {
    return absl::UnavailableError(said + AdviceOnSinkRefusal(answer.status));
  }
  if (entries.size() > 1) {
    return absl::ResourceExhaustedError(said);
  }
  return absl::UnavailableError(
      absl::StrFormat("%s; entry %d alone has %d bytes, so raise the receiver's limit", said,
                      entries.front().seq, request.body->size()));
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

Delivery::Delivery(const SinkConfig& sink, std::function<bool()> is_wanted)
    : sink_(sink),
      is_wanted_(std::move(is_wanted)),
      uplink_(sink.cert_file, sink.key_file, is_wanted_) {}

AuditCursor Delivery::ResumeAfter(const AuditCursor& saved, std::uint64_t history_changes) {
  // A cursor of a lost history would stop the sink for good.
  const std::uint64_t known = std::exchange(history_changes_, history_changes);
  if (!GUARD("export.same-history", known == history_changes_)) {
    pending_.clear();
  }
  return pending_.empty() ? saved : pending_.back().batch.last;
}

absl::Status Delivery::Send(std::span<const ExportedEntry> entries) {
  if (absl::Status sent = Transfer(entries); !sent.ok()) {
    pending_.clear();
    return sent;
  }
  const bool is_answered = GUARD("export.confirm-later", !IsSyslog());
  pending_.push_back(
      {{entries.size(), {entries.back().seq, entries.back().hash}},
       engine::Deadline::After(is_answered ? engine::Duration::zero() : sink_.confirm_after)});
  return absl::OkStatus();
}

absl::StatusOr<Delivery::Confirmed> Delivery::TakeConfirmed() {
  Confirmed confirmed;
  for (; NextDue().HasPassed(); pending_.pop_front()) {
    const Confirmed& batch = pending_.front().batch;
    confirmed = {confirmed.entries + batch.entries, batch.last};
  }
  // The connection is checked after the clock, so it was open when those batches were due.
  if (IsSyslog() && (confirmed.entries > 0 || HasPending())) {
    if (absl::Status open = uplink_.CheckOpen(); !GUARD("export.still-open", open.ok())) {
      pending_.clear();
      return open;
    }
  }
  return confirmed;
}

engine::Deadline Delivery::NextDue() const {
  return pending_.empty() ? engine::Deadline::Infinite() : pending_.front().due;
}

absl::Status Delivery::Transfer(std::span<const ExportedEntry> entries) {
  const std::string body = RenderBatch(sink_, PrintableHostName(), entries);
  TransferRequest request{.url = sink_.url,
                          .ca_file = sink_.ca_file,
                          .timeout = sink_.timeout,
                          .max_answer_bytes = kMaxReceiverAnswerBytes,
                          .headers = sink_.headers,
                          .body = body};
  if (IsSyslog()) {
    // A new connection says nothing about the batches of the old one.
    return GUARD("export.same-connection", !HasPending()) ? uplink_.Write(request)
                                                          : uplink_.WriteMore(request);
  }
  request.headers.emplace_back("Content-Type", "application/json");
  if (!sink_.hmac_secret.empty()) {
    SignWebhook(sink_.hmac_secret, engine::SystemClock().Now(), request);
  }
  const bool is_splunk = sink_.type == "splunk-hec";
  if (is_splunk) {
    splunk_.Join(request);
  }
  ASSIGN_OR_RETURN(const TransferAnswer answer, uplink_.Fetch(request));
  if (!GUARD("export.delivered", answer.status / 100 == 2)) {
    return SinkRefusal(request, answer, entries);
  }
  return is_splunk
             ? splunk_.AwaitIndexing(request, answer, sink_.confirm_after, uplink_, is_wanted_)
             : absl::OkStatus();
}

}  // namespace api
