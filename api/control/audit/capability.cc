#include "api/control/audit/capability.h"

#include "api/control/audit/audit.h"
#include "api/control/audit/expected_head.h"
#include "engine/base/text.h"
#include "projections/audit_debts.h"
#include "schemas/streams.h"

namespace api {

std::vector<Flag> AuditCapability::Flags() {
  const auto set_head = [this](const std::string& text) {
    expect_head = engine::LowerCase(text);
    return text.size() == 64 &&
                   expect_head.find_first_not_of("0123456789abcdef") == std::string::npos
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     "must be the hash of an audit entry, 64 hexadecimal digits");
  };
  return {{{"expect-head", "", "", "HEX",
            "refuse to start unless the audit log has an entry with this hash"},
           set_head}};
}

absl::Status AuditCapability::CheckHead(engine::Journal& journal) const {
  return expect_head.empty() ? absl::OkStatus()
                             : FindAuditEntry(journal, schemas::kAuditStream, expect_head,
                                              engine::Deadline::Infinite());
}

void InstallAudit(Host& host, const SharedParts& shared) {
  const auto setup = ControlSetup::Of(shared);
  const auto monitor = std::ref(host.Keep<AuditMonitor>(host.store));
  using std::bind_front;
  const auto store = std::ref(host.store);
  host.routes.Add({
      {Method::kGet, "/api/v1/audit", Access::kAudit,
       Read{bind_front(ListAudit, setup, store, monitor), Read::Lanes::kAudit, CheckAuditQuery},
       KnownParameters{
           .single = {"limit", "since", "until", "actor", "action", "target", "verb", "about"}}},
  });
  host.metrics.emplace_back([&store = host.store](Samples& samples) {
    samples.Counter("halo_server_audit_append_errors_total",
                    "Changes whose audit entry could not be appended.",
                    store.committer().counters().audit_errors);
    samples.Gauge("halo_audit_entries_owed", "Audit entries that wait for the log to recover.",
                  projections::CountAuditDebts(*store.main().Last()));
  });
}

}  // namespace api
