#include "api/server/maintenance/retention.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/replica/leader_job.h"
#include "api/server/maintenance/retention_sweep.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr engine::Duration kSweepRetry = std::chrono::minutes(1);

Flag::Setter RetentionAgeIn(engine::Duration& out, std::chrono::hours least) {
  return [&out, least](const std::string& text) {
    const auto age = text.ends_with('d') ? ParseDaysOrDuration(text) : ParseDelay(text);
    if (!age || (*age != engine::Duration::zero() && *age < least)) {
      return absl::InvalidArgumentError(absl::StrFormat(
          "must be an age of at least %dh, such as 2160h or 90d, or 0 to keep for ever",
          least.count()));
    }
    out = *age;
    return absl::OkStatus();
  };
}

Flag::Setter SinkNamesTo(std::set<std::string>& out) {
  return [&out](const std::string& text) {
    out.clear();
    for (std::string_view rest = text; !rest.empty();) {
      const std::size_t comma = std::min(rest.find(','), rest.size());
      out.emplace(engine::Trim(rest.substr(0, comma), " "));
      rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
    return out.contains("") ? absl::InvalidArgumentError("must be names with commas between them")
                            : absl::OkStatus();
  };
}

void SweepInTerm(Store& store, RetentionSweep& sweep, engine::Duration interval,
                 engine::Term& term) {
  absl::Status logged;
  for (engine::Duration pause = {}; !term.WaitUntilEnded(engine::Deadline::After(pause));) {
    absl::Status status = CatchUpInTerm(store.audit(), term).status();
    if (status.ok()) {
      status = sweep.Run([&term] { return term.valid(); });
    }
    if (!status.ok() && status != logged && term.valid()) {
      engine::Log(engine::Severity::kWarning, "retention is put off and will be tried again",
                  {{"why", engine::MessageOf(status)}});
    }
    pause = status.ok() ? interval : std::min(interval, kSweepRetry);
    logged = std::move(status);
  }
  sweep.StepDown();
}

}  // namespace

std::vector<Flag> RetentionCapability::Flags() {
  constexpr std::chrono::hours kLeast(1);
  return {
      {{"retention-devices", "", "", "AGE",
        "remove devices this long after their revocation or expiry; at least 1h (never)"},
       RetentionAgeIn(options.devices, kLeast)},
      {{"retention-fleet-reports", "", "", "AGE",
        "remove the reports of hosts that were silent this long; at least 1h (never)"},
       RetentionAgeIn(options.fleet_reports, kLeast)},
      {{"retention-requests", "", "", "AGE",
        "remove access requests this long after their decision; at least 1h (never)"},
       RetentionAgeIn(options.requests, kLeast)},
      {{"retention-audit", "", "", "AGE", "cut audit entries this old; at least 720h (never)"},
       RetentionAgeIn(options.audit, projections::kMinAuditRetention)},
      {{"retention-retired-sinks", "", "", "NAME,...",
        "audit sinks that are gone for good, so that the cut does not wait for them"},
       SinkNamesTo(options.retired_sinks)},
      {{"retention-interval", "", "", "DURATION", "how often to sweep, 100ms to 168h (1h)"},
       DurationIn(interval, "100ms", "168h")},
  };
}

void RetentionCapability::Install(Host& host, const ExportCapability& audit_export) const {
  if (std::max({options.devices, options.fleet_reports, options.requests, options.audit}) ==
      engine::Duration::zero()) {
    return;
  }
  RetentionOptions all = options;
  all.signing_key = audit_export.signing_key;
  for (const SinkConfig& sink : audit_export.config.sinks) {
    all.sinks.insert(sink.name);
  }
  auto& sweep = host.Keep<RetentionSweep>(host.store, std::move(all));
  const auto& job = host.Keep<LeaderJob>(
      host.store, LeaderJob::Options{"retention", host.lease_ttl, "retention"},
      std::bind_front(SweepInTerm, std::ref(host.store), std::ref(sweep), interval));
  host.metrics.emplace_back([&sweep, &job](Samples& samples) {
    sweep.AddMetrics(samples);
    job.AddMetrics(samples);
  });
}

}  // namespace api
