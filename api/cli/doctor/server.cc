// Checks a running server through its probe, its metrics and, with a credential, its API.

#include <charconv>
#include <sstream>

#include <absl/strings/str_format.h>

#include "api/cli/core/client.h"
#include "api/cli/core/report.h"
#include "api/cli/doctor/checks.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/http_client/transfer.h"
#include "engine/base/status_message.h"

namespace api::cli::doctor {
namespace {

constexpr char kUnreadyAdvice[] =
    "Read its log, and follow HaloReplicaNotReady in docs/operations.md.";

// The keys are series with their labels.
using Series = std::map<std::string, double>;

Series ParseSeries(const std::string& text) {
  Series series;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t blank = line.rfind(' ');
        (line.starts_with("halo_") || line.starts_with("hyperfleet_")) &&
        blank != std::string::npos) {
      std::from_chars(line.data() + blank + 1, line.data() + line.size(),
                      series[line.substr(0, blank)]);
    }
  }
  return series;
}

std::set<std::string> StuckKindsIn(const Series& series) {
  constexpr std::string_view kLabel = "resource_type=\"";
  std::set<std::string> kinds;
  for (const auto& [key, count] : series) {
    if (const std::size_t label = key.find(kLabel);
        key.starts_with("hyperfleet_api_resource_pending_reconciliation_stuck{") &&
        label != std::string::npos) {
      const std::size_t start = label + kLabel.size();
      kinds.insert(key.substr(start, key.find('"', start) - start));
    }
  }
  return kinds;
}

// Returns the value of the label `tenant`, which is the last one of its series.
std::string TenantIn(const std::string& key) {
  constexpr std::string_view kLabel = "tenant=\"";
  const std::size_t start = key.find(kLabel) + kLabel.size();
  return key.substr(start, key.rfind('"') - start);
}

void JudgeLimits(const std::string& name, Series series, Findings& findings) {
  constexpr double kNearlyFull = 0.9;
  for (const auto& [key, count] : Series(series)) {
    if (key.starts_with("halo_limit_largest_use{")) {
      const std::size_t start = key.find('"') + 1;
      const std::string of = key.substr(start, key.find('"', start) - start);
      const double limit = series["halo_limit{of=\"" + of + "\"}"];
      const double used = series["halo_limit_used{of=\"" + of + "\"}"];
      if (used >= kNearlyFull * limit) {
        findings.Warn(
            "limits",
            absl::StrFormat(
                "%s has %g %s, and its limit is %g plus a reserve; the largest user (%s) has %g",
                name, used, of, limit, TenantIn(key).empty() ? "no tenant" : TenantIn(key), count),
            "Ask that client's owner to slow down, or revoke its token (docs/operate/sizing.md).");
      }
    } else if (const double cap = series["halo_tenant_max_bytes"];
               key.starts_with("halo_tenant_stored_bytes{") && cap > 0 &&
               count >= kNearlyFull * cap) {
      findings.Warn("limits",
                    absl::StrFormat("the tenant %s stores %.0f bytes, and may store %.0f",
                                    TenantIn(key), count, cap),
                    "Delete or shrink its resources, or raise --max-tenant-bytes.");
    }
  }
}

void JudgeMetrics(const std::string& name, Series series, Findings& findings) {
  const std::pair<const char*, Finding> alarms[] = {
      {"halo_replica_digest_mismatch",
       {Grade::kFail, "journal", name + " has another state than a second replica",
        "Follow HaloReplicaDigestMismatch in docs/operations.md."}},
      {"halo_audit_entries_owed",
       {Grade::kFail, "journal", "kills or revocations wait for their audit entries",
        "Run `halo audit verify`, and repair what keeps the audit from being written."}},
      {"halo_history_changes_total",
       {Grade::kWarn, "journal", name + " saw the store lose acknowledged writes",
        "Halo repeats the kills and revocations that a replica had seen. Look for others in an "
        "audit sink or the old store (docs/operate/restore.md). A restart ends this warning."}},
      {"halo_recovery_open_losses",
       {Grade::kWarn, "journal", "a loss of writes is still open",
        "Run `halo recover`, and apply what you want back. `halo recover dismiss --all` closes the "
        "loss, also if nothing is listed."}},
      {"halo_checkpoint_faults", FailedVerification()},
      {"halo_removal_paused",
       {Grade::kWarn, "clocks", name + " doubts the time, and has paused all removal by age",
        "Correct the clock. If it is right, wait or restart one replica with --confirm-time."}},
      {"halo_server_policy_errors",
       {Grade::kWarn, "policy", name + " serves a policy with errors",
        "Run `halo policy check` on it, and correct what that names."}},
      {"halo_resources_open",
       {Grade::kWarn, "access", "whoever reaches " + name + " can read and change resources",
        "Delete `server.jwt.enabled: false`: operators' tokens and sessions need no issuer."}}};
  for (const auto& [metric, finding] : alarms) {
    if (series[metric] > 0) {
      findings.all.push_back(finding);
    }
  }
  findings.has_mirror |= series.contains("halo_mirror_lag_seconds");
  if (series[R"(halo_leader{lease="mirror"})"] > 0) {
    JudgeMirrorLag("the mirror of " + name, series["halo_mirror_lag_seconds"], findings);
  }
  JudgeClock(name, series["halo_clock_skew_seconds"], findings);
  JudgeOrderTime(series["halo_order_time_ahead_seconds"], findings);
  constexpr std::string_view kVersions = "halo_replica_versions{version=\"";
  constexpr std::string_view kUnenforced = "halo_server_policy_unenforced{section=\"";
  std::map<std::string, int> versions;
  for (const auto& [key, count] : series) {
    if (key.starts_with(kVersions)) {
      versions[key.substr(kVersions.size(), key.rfind('"') - kVersions.size())] =
          static_cast<int>(count);
    } else if (key.starts_with(kUnenforced)) {
      JudgeUnenforced(key.substr(kUnenforced.size(), key.rfind('"') - kUnenforced.size()),
                      findings);
    }
  }
  if (!versions.empty()) {
    JudgeVersions(versions, findings);
  }
}

void JudgeReadiness(const std::string& name, const JsonValue& ready, Findings& findings) {
  if (TextAt(ready, "status") == "ok") {
    findings.Ok("server", name + " is ready");
  } else {
    findings.Fail("server", name + " is not ready: " + TextAt(ready, "reason"), kUnreadyAdvice);
  }
  if (TextAt(ready, "store.fsync") == "off" || TextAt(ready, "store.full_page_writes") == "off") {
    findings.Fail("database", "fsync or full_page_writes is off, so a crash can destroy data",
                  "Turn both on in postgresql.conf.");
  }
  if (const std::string digest = TextAt(ready, "policy.digest"); !digest.empty()) {
    findings.policy_digests[name] = digest;
    findings.Ok("policy", name + " serves the policy " + digest.substr(0, 19));
  }
  if (FlagAt(ready, "policy.stale")) {
    findings.Fail("policy", name + " refused its directory and serves an older policy",
                  "Run `halo policy check` on the directory, and correct what that names.");
  }
}

void CheckSinksOfServer(const ServerFlags& server, Findings& findings) {
  const auto answer = CallServer(server, "audit/sinks");
  if (!answer.ok()) {
    findings.Warn("sinks", "the sinks cannot be listed: " + engine::MessageOf(answer.status()),
                  "Name the API's port, and use a token or a session that may read the audit.");
    return;
  }
  const JsonArray& sinks = ListAt(*answer, "sinks");
  for (const JsonValue& sink : sinks) {
    JudgeSink(TextAt(sink, "name"), static_cast<std::uint64_t>(NumberAt(sink, "lag")),
              TextAt(sink, "lastError"), findings);
  }
  if (sinks.empty()) {
    findings.Ok("sinks", "the server has no sink");
  }
}

// Behind a balancer, the server that answers is one of the ready ones.
void JudgeOtherReplicas(const JsonValue& summary, Findings& findings) {
  for (const JsonValue& replica : ListAt(summary, "unreadyReplicas")) {
    const std::string host = TextAt(replica, "host");
    findings.Fail("server",
                  absl::StrFormat("the replica %s%s is not ready: it does not serve %s",
                                  TextAt(replica, "name"), host.empty() ? "" : " on " + host,
                                  JoinTexts(NamesAt(replica, "missingStreams"), ", ")),
                  kUnreadyAdvice);
  }
}

// Only an admin gets the names. The metrics tell everybody else how many there are.
void JudgeExpiringTokens(const JsonValue& summary, double count, Findings& findings) {
  const std::string advice = "Hand out a new token of the same name and grant, and revoke the old.";
  const JsonArray& tokens = ListAt(summary, "expiringTokens");
  for (const JsonValue& token : tokens) {
    findings.Warn("tokens",
                  absl::StrFormat("service token %s (%s) ends at %s", Cell(token, "name"),
                                  Cell(token, "id"), Cell(token, "expiresAt")),
                  advice);
  }
  if (tokens.empty() && count > 0) {
    findings.Warn("tokens", absl::StrFormat("service tokens that end within two weeks: %g", count),
                  "An admin finds them with `halo tokens list`. " + advice);
  }
}

// The names need a credential, and the metrics may be on another port.
void CheckKindsOfServer(const ServerFlags& server, double differing, Findings& findings) {
  const std::string names =
      Cell(CallServer(server, "kinds").value_or(JsonValue()), "differingKinds");
  if (!names.empty() || differing > 0) {
    findings.Warn(
        "kinds",
        "the replicas' configuration files differ in " + (names.empty() ? "their kinds" : names),
        "Finish the roll, so that every replica has the same kinds and schemas.");
  }
}

void CheckStoreOfServer(const std::string& name, const ServerFlags& server, Findings& findings) {
  if (findings.store_id.empty()) {
    return;
  }
  const std::string id = TextAt(CallServer(server, "store").value_or(JsonValue()), "id");
  if (!id.empty() && id != findings.store_id) {
    findings.Warn("store",
                  absl::StrFormat("%s serves the store %s, but the store that was checked is %s",
                                  name, id, findings.store_id),
                  "Give the doctor the database URL or the data directory of that server.");
  }
}

}  // namespace

void CheckServer(const std::string& url, const DoctorFlags& flags, Findings& findings) {
  const UrlOrigin origin = OriginOfUrl(url);
  // A URL can hold a password, so no message quotes it.
  if (origin.host.empty() || url.find_first_of("@?#") != std::string::npos) {
    findings.Fail("server", "--server is not a plain http or https URL", "Give https://HOST:PORT.");
    return;
  }
  const std::string name = origin.host + ":" + origin.port;
  const auto get = [&](const char* path, decltype(TransferRequest::headers) headers = {}) {
    return Transfer({.url = url.substr(0, url.find_last_not_of('/') + 1) + path,
                     .ca_file = CaFileOf({url, flags.ca_file}),
                     .max_answer_bytes = std::size_t{16} << 20,
                     .headers = std::move(headers),
                     .wants_certificate = true},
                    std::atomic<bool>(false));
  };
  const absl::StatusOr<TransferAnswer> probe = get("/readyz");
  const JsonValue ready = ParseJson(probe.ok() ? probe->body : "").value.value_or(nullptr);
  if (TextAt(ready, "status").empty()) {
    findings.Fail(
        "server",
        probe.ok() ? name + " does not answer as Halo does" : engine::MessageOf(probe.status()),
        "Check the URL, that the server runs, and its certificate (--ca-file).");
    return;
  }
  JudgeReadiness(name, ready, findings);
  if (!probe->certificate.empty()) {
    JudgeCertificates("the certificate of " + name, probe->certificate, findings);
  }
  Series series;
  // The metrics name tenants only to a caller with a credential.
  const TransferRequest authorized =
      AuthorizedRequest({url, flags.ca_file}, "/metrics").value_or(TransferRequest());
  if (const auto metrics = get("/metrics", authorized.headers);
      metrics.ok() && metrics->status == 200) {
    series = ParseSeries(metrics->body);
    JudgeMetrics(name, series, findings);
    JudgeLimits(name, series, findings);
  }
  const JsonValue summary = CallServer({url, flags.ca_file}, "summary").value_or(JsonValue());
  JudgeOtherReplicas(summary, findings);
  JudgeExpiringTokens(summary, series["halo_service_tokens_expiring"], findings);
  CheckBacklog({url, flags.ca_file}, StuckKindsIn(series), findings);
  CheckKindsOfServer({url, flags.ca_file}, series["halo_kinds_differing"], findings);
  if (HasCredential({url, flags.ca_file})) {
    CheckStoreOfServer(name, {url, flags.ca_file}, findings);
    CheckSinksOfServer({url, flags.ca_file}, findings);
    CheckTeamsOfServer(name, {url, flags.ca_file}, findings);
  }
}

}  // namespace api::cli::doctor
