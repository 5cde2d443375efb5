#include "api/control/audit/export/capability.h"

#include "api/common/json.h"
#include "api/control/audit/export/forwarder.h"
#include "api/control/audit/export/signer.h"
#include "api/control/shared/flags.h"
#include "engine/base/logging.h"

namespace api {
namespace {

void WriteSink(const SinkConfig& sink, const SinkState& state, std::uint64_t total,
               JsonWriter& json) {
  json.BeginObject().Key("name").String(sink.name);
  json.Key("type").String(sink.type).Key("format").String(sink.format);
  json.Key("cursor").BeginObject().Key("seq").Uint(state.cursor.seq);
  json.Key("hash").String(state.cursor.hash).EndObject();
  json.Key("lag").Uint(state.LagBehind(total));
  if (state.last_success) {
    json.Key("lastSuccess").String(engine::FormatTimestamp(*state.last_success));
  }
  if (!state.error.empty()) {
    json.Key("lastError").String(state.error);
    json.Key("failingSince").String(engine::FormatTimestamp(state.failing_since));
  }
  json.EndObject();
}

void WriteSignedHead(const SignedHead& head, JsonWriter& json) {
  json.BeginObject().Key("log").String(head.log).Key("since").Uint(head.since);
  json.Key("seq").Uint(head.seq).Key("head").String(head.head).Key("time").String(head.time);
  json.Key("alg").String(kCheckpointAlgorithm).Key("keyId").String(head.key_id);
  json.Key("sig").String(head.signature).EndObject();
}

absl::StatusOr<Response> ShowSinks(const ExportCapability& settings, Store& store,
                                   const engine::View& main) {
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, store.audit().LastComplete());
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("sinks").BeginArray();
  for (const SinkConfig& sink : settings.config.sinks) {
    ASSIGN_OR_RETURN(const SinkState state, ReadSinkState(main, sink.name));
    WriteSink(sink, state, AuditTotal(*audit), json);
  }
  json.EndArray().Key("total").Uint(AuditTotal(*audit));
  json.Key("signing").Bool(settings.signing_key.has_value());
  // A damaged log must not hide the errors that it causes in the sinks.
  const auto head = FindSignedHead(*audit, store.journal());
  if (!head.ok() && !absl::IsDataLoss(head.status())) {
    return head.status();
  }
  if (head.ok() && *head) {
    WriteSignedHead(**head, json.Key("signedHead"));
  }
  json.EndObject();
  return response;
}

}  // namespace

std::vector<Flag> ExportCapability::Flags() {
  const auto read_config = [this](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(config, ReadAuditConfig(path, variable));
    return absl::OkStatus();
  };
  return {{{"audit-config", "", "", "FILE", "the sinks that receive the audit log (JSON)"},
           read_config},
          {{"audit-signing-key-file", "", "", "FILE",
            "the Ed25519 key that signs the head of the audit log (PEM)"},
           KeyFileTo(signing_key)},
          {{"audit-checkpoint-interval", "", "", "DURATION",
            "how often the head is signed if it has moved, 100ms to 24h (5m)"},
           DurationIn(checkpoint_interval, "100ms", "24h")}};
}

void ExportCapability::Install(Host& host) const {
  if (config.rotates) {
    engine::Log(engine::Severity::kWarning,
                "audit rotation has no effect, because the store keeps the audit log");
  }
  for (const SinkConfig& sink : config.sinks) {
    const auto& forwarder = host.Keep<Forwarder>(host.store, config, sink, host.lease_ttl);
    host.metrics.emplace_back([&forwarder](Samples& samples) { forwarder.AddMetrics(samples); });
  }
  if (signing_key) {
    const auto& signer =
        host.Keep<HeadSigner>(host.store, *signing_key, checkpoint_interval, host.lease_ttl);
    host.metrics.emplace_back([&signer](Samples& samples) { signer.AddMetrics(samples); });
  }
  const auto list = [this, &store = host.store](const Call& call, const LatestView& view) {
    return LongRead([this, &store, view, request = call.request](const auto& /*gone*/) {
      const auto response = ShowSinks(*this, store, *view.ptr());
      return response.ok() ? *response : StoreFailure(*request, response.status());
    });
  };
  host.routes.Add({{Method::kGet, "/api/v1/audit/sinks", Access::kAudit,
                    Read{list, Read::Lanes::kAuditThenMain}}});
}

}  // namespace api
