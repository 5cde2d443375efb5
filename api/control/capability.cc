#include "api/control/capability.h"

#include "api/control/expected_head.h"
#include "api/control/handlers.h"
#include "api/control/signed_routes.h"
#include "engine/base/text.h"
#include "projections/audit_debts.h"
#include "schemas/streams.h"

namespace api {

std::vector<Flag> ControlCapability::Flags() {
  const auto set_head = [this](const std::string& text) {
    expect_head = engine::LowerCase(text);
    return text.size() == 64 &&
                   expect_head.find_first_not_of("0123456789abcdef") == std::string::npos
               ? absl::OkStatus()
               : absl::InvalidArgumentError(
                     "must be the hash of an audit entry, 64 hexadecimal digits");
  };
  return {{{"killswitch-key-file", "", "halo.killswitch_key_file", "FILE",
            "the Ed25519 key that signs the kill list (PEM)"},
           KeyFileTo(kill_key)},
          {{"expect-head", "", "", "HEX",
            "refuse to start unless the audit log has an entry with this hash"},
           set_head}};
}

absl::Status ControlCapability::CheckHead(engine::Journal& journal) const {
  return expect_head.empty() ? absl::OkStatus()
                             : FindAuditEntry(journal, schemas::kAuditStream, expect_head,
                                              engine::Deadline::Infinite());
}

void InstallKillsAndAudit(Host& host, const SharedParts& shared) {
  AddSignedKillRoutes(host, shared);
  const auto setup = ControlSetup::Of(shared);
  const auto monitor = std::ref(host.Keep<AuditMonitor>(host.store));
  using std::bind_front;
  const auto store = std::ref(host.store);
  host.routes.Add({
      {Method::kPost, "/api/v1/experiments/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kExperiment, true)}},
      {Method::kPost, "/api/v1/experiments/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kExperiment, false)}},
      {Method::kPost, "/api/v1/toggles/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kToggle, true)}},
      {Method::kPost, "/api/v1/toggles/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, setup, kToggle, false)}},
      {Method::kGet, "/api/v1/killswitch", Access::kRead, ProvenRead{ShowKillList}},
      {Method::kGet, "/api/v1/audit", Access::kAudit,
       Read{bind_front(ListAudit, setup, store, monitor), Read::Lanes::kAudit, CheckAuditQuery},
       KnownParameters{
           .single = {"limit", "since", "until", "actor", "action", "target", "verb", "about"}}},
      {Method::kGet, "/api/v1/streams", Access::kAdmin,
       Read{.show = bind_front(ListStreams, store),
            .lanes = Read::Lanes::kAuditThenMain,
            .accepts_partial_audit = true}},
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
