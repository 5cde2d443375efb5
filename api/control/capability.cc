#include "api/control/capability.h"

#include "api/control/handlers.h"
#include "api/identity/secrets.h"
#include "engine/base/text.h"
#include "engine/expected_head.h"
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
  const auto read_key = [this](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(const std::string pem, ReadSecretFile(path));
    ASSIGN_OR_RETURN(const Ed25519Key key, Ed25519Key::FromPrivatePem(pem));
    kill_key = {key};
    return absl::OkStatus();
  };
  return {{{"killswitch-key-file", "", "halo.killswitch_key_file", "FILE",
            "the Ed25519 key that signs the kill list (PEM)"},
           read_key},
          {{"expect-head", "", "", "HEX",
            "refuse to start unless the audit log has an entry with this hash"},
           set_head}};
}

absl::Status ControlCapability::Install(Host& host) const {
  if (!expect_head.empty()) {
    RETURN_IF_ERROR(engine::FindAuditEntry(host.store.journal(), schemas::kAuditStream, expect_head,
                                           engine::Deadline::Infinite()));
  }
  if (kill_key) {
    host.Keep<KillKey>(*kill_key);
  }
  using std::bind_front;
  const auto store = std::ref(host.store);
  host.routes.Add({
      {Method::kPost, "/api/v1/experiments/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, kExperiment, true)}},
      {Method::kPost, "/api/v1/experiments/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, kExperiment, false)}},
      {Method::kPost, "/api/v1/toggles/{name}/kill", Access::kOperate,
       Mutate{bind_front(PrepareKill, kToggle, true)}},
      {Method::kPost, "/api/v1/toggles/{name}/unkill", Access::kOperate,
       Mutate{bind_front(PrepareKill, kToggle, false)}},
      {Method::kGet, "/api/v1/killswitch", Access::kRead, ProvenRead{ShowKillList}},
      {Method::kGet, "/api/v1/audit", Access::kAudit,
       Read{bind_front(ListAudit, store), Read::Lanes::kAudit, CheckAuditQuery},
       KnownParameters{.single = {"limit", "since", "until", "actor", "action", "target"}}},
      {Method::kGet, "/api/v1/streams", Access::kAdmin,
       Read{bind_front(ListStreams, store), Read::Lanes::kAuditThenMain}},
  });
  return absl::OkStatus();
}

}  // namespace api
