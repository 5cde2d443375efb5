// Judges certificates, clocks, versions and sinks.

#include <cmath>
#include <ctime>
#include <memory>

#include <absl/strings/str_format.h>
#include <openssl/pem.h>

#include "api/cli/doctor/checks.h"
#include "engine/base/clock.h"

namespace api::cli::doctor {

void JudgeCertificates(const std::string& name, const std::string& pem, Findings& findings) {
  constexpr std::time_t kWarningSeconds = std::time_t{14} * 24 * 3600;
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  std::optional<std::time_t> first_end;
  while (const std::unique_ptr<X509, decltype(&X509_free)> certificate{
      PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr), X509_free}) {
    std::tm parts = {};
    ASN1_TIME_to_tm(X509_get0_notAfter(certificate.get()), &parts);
    const std::time_t end = timegm(&parts);
    first_end = std::min(first_end.value_or(end), end);
    if (X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0) {
      findings.Fail("certificates", name + " is not valid yet", "Check this machine's clock.");
    }
  }
  if (!first_end) {
    findings.Fail("certificates", name + " has no certificate in PEM", "Name the right file.");
    return;
  }
  const std::string when = engine::FormatTimestamp({*first_end * 1'000'000});
  const std::time_t left = *first_end - engine::SystemClock().Now().micros / 1'000'000;
  if (left < 0) {
    findings.Fail("certificates", name + " expired at " + when, "Replace it now.");
  } else if (left < kWarningSeconds) {
    findings.Warn(
        "certificates", name + " expires at " + when,
        findings.Either("Renew it. A server reloads its own within 10 seconds.", "Renew it."));
  } else {
    findings.Ok("certificates", name + " expires at " + when);
  }
}

void JudgeClock(const std::string& name, double store_ahead_seconds, Findings& findings) {
  const double off = std::abs(store_ahead_seconds);
  const std::string what = absl::StrFormat("the clock of %s is %.1f s %s the store's", name, off,
                                           store_ahead_seconds > 0 ? "behind" : "ahead of");
  const char* advice = findings.Either(
      "Run NTP on both machines. Tokens and logins allow one minute.", "Run NTP on both machines.");
  if (off > 60) {
    findings.Fail("clocks", what, advice);
  } else if (off > 30) {
    findings.Warn("clocks", what, advice);
  } else {
    findings.Ok("clocks", what);
  }
}

void JudgeOrderTime(double ahead_seconds, Findings& findings) {
  if (ahead_seconds > 30) {
    findings.Warn(
        "clocks",
        absl::StrFormat("the newest record is %.0f minutes in the future",
                        std::ceil(ahead_seconds / 60)),
        findings.Either(
            "The store's clock was set back. Check NTP; see docs/fleet/history.md for the effects.",
            "The store's clock was set back. Check NTP."));
  } else {
    findings.Ok("clocks", "no record is in the future");
  }
}

void JudgeVersions(const std::map<std::string, int>& replicas, Findings& findings) {
  std::string list;
  for (const auto& [version, count] : replicas) {
    absl::StrAppendFormat(&list, "%s%d of version %s", list.empty() ? "" : ", ", count, version);
  }
  if (replicas.size() > 1) {
    findings.Warn("versions", "the replicas differ: " + list,
                  "Upgrade the others or go back. A stopped replica counts for up to a minute.");
  } else if (std::ranges::count(findings.all, std::string("versions"), &Finding::area) == 0) {
    // The database's count comes first, and leaves out the stopped replicas that a server counts.
    findings.Ok("versions", replicas.empty() ? "no replica is running" : "replicas: " + list);
  }
}

void JudgeUnenforced(const std::string& section, Findings& findings) {
  findings.Warn("policy", "Halo carries " + section + " and does not enforce it",
                "Make sure that another program enforces it, or remove it from the policy.");
}

void JudgeSink(const std::string& name, std::uint64_t lag, const std::string& error,
               Findings& findings) {
  constexpr std::uint64_t kLongBacklog = 10'000;
  const std::string what = absl::StrFormat("sink %s is %d entries behind", name, lag);
  if (!error.empty()) {
    findings.Fail("sinks", what + ": " + error,
                  "Repair the receiver or its credentials. Halo retries and skips no entry.");
  } else if (lag > kLongBacklog) {
    findings.Warn("sinks", what, "Check that a replica runs with this sink in --audit-config.");
  } else {
    findings.Ok("sinks", what);
  }
}

}  // namespace api::cli::doctor
