#include "api/control/releases/list.h"

#include <algorithm>
#include <map>

#include "api/common/json.h"
#include "schemas/codec.h"

namespace api::releases {
namespace {

constexpr std::chrono::hours kExpiryWarning(48);

// The hosts whose newest report names one ring.
struct RingHosts {
  std::int64_t total = 0;
  std::int64_t drifting = 0;
  std::map<std::string_view, std::int64_t> by_digest;

  std::int64_t Running(std::string_view digest) const {
    const auto found = by_digest.find(digest);
    return found == by_digest.end() ? 0 : found->second;
  }
};

std::map<std::string_view, RingHosts> HostsByRing(
    const std::vector<const schemas::HostReport*>& reports) {
  std::map<std::string_view, RingHosts> rings;
  for (const schemas::HostReport* report : reports) {
    RingHosts& hosts = rings[schemas::Text(report->ring())];
    ++hosts.total;
    hosts.drifting += report->drift()->begin() == report->drift()->end() ? 0 : 1;
    if (const std::string_view digest = schemas::Text(report->digest()); !digest.empty()) {
      ++hosts.by_digest[digest];
    }
  }
  return rings;
}

// Returns the ring's state with the warnings of its channels.
PointerState Summary(const RingState& state) {
  PointerState ring = state.ring;
  ring.is_stale |= std::ranges::any_of(state.channels, &PointerState::is_stale);
  ring.is_suspicious |= std::ranges::any_of(state.channels, &PointerState::is_suspicious);
  return ring;
}

// Writes the members that rings and channels have in common.
void WritePointer(const PointerState& state, engine::Timestamp now, JsonWriter& json) {
  json.Key("published").Bool(state.pointer.has_value());
  if (state.pointer) {
    json.Key("digest").String(state.pointer->digest);
    json.Key("seq").Uint(state.pointer->seq);
    json.Key("expiresAt").String(engine::FormatTimestamp(state.pointer->expires_at));
  }
  json.Key("expired").Bool(state.pointer && state.pointer->expires_at <= now);
  json.Key("stale").Bool(state.is_stale);
  json.Key("suspicious").Bool(state.is_suspicious);
  WriteIfSet("error", state.error, json);
}

void WriteConvergence(const RingState& state, const RingHosts& hosts, JsonWriter& json) {
  std::int64_t current = 0;
  for (const std::string& digest : state.Digests()) {
    current += hosts.Running(digest);
  }
  json.BeginObject();
  json.Key("total").Int(hosts.total);
  json.Key("onDigest").Int(current);
  json.Key("other").Int(hosts.total - current);
  json.Key("digests").BeginObject();
  for (const auto& [digest, count] : hosts.by_digest) {
    json.Key(digest).Int(count);
  }
  json.EndObject().EndObject();
}

void WriteRing(const std::string& name, const RingState& state, const RingHosts& hosts,
               JsonWriter& json) {
  const engine::Timestamp now = engine::SystemClock().Now();
  const std::optional<Pointer>& pointer = state.ring.pointer;
  const std::chrono::microseconds left(pointer ? pointer->expires_at.micros - now.micros : 0);
  json.BeginObject();
  json.Key("ring").String(name);
  WritePointer(Summary(state), now, json);
  if (pointer) {
    json.Key("org").String(pointer->org);
    json.Key("issuedAt").String(engine::FormatTimestamp(pointer->issued_at));
    json.Key("expiresInSeconds").Int(left / std::chrono::seconds(1));
  }
  json.Key("expiringSoon").Bool(left.count() > 0 && left < kExpiryWarning);
  json.Key("channels").BeginArray();
  for (const PointerState& channel : state.channels) {
    json.BeginObject();
    json.Key("channel").String(channel.name);
    WritePointer(channel, now, json);
    json.Key("devices").Int(channel.pointer ? hosts.Running(channel.pointer->digest) : 0);
    json.EndObject();
  }
  json.EndArray();
  WriteConvergence(state, hosts, json.Key("convergence"));
  json.Key("driftHosts").Int(hosts.drifting);
  json.EndObject();
}

}  // namespace

std::string ListJson(const std::string& registry, const std::vector<std::string>& rings,
                     const std::vector<RingState>& states,
                     const std::vector<const schemas::HostReport*>& reports) {
  std::map<std::string_view, RingHosts> hosts = HostsByRing(reports);
  bool is_stale = false;
  std::string body;
  JsonWriter json(body);
  json.BeginObject();
  json.Key("rings").BeginArray();
  for (std::size_t i = 0; i < rings.size(); ++i) {
    WriteRing(rings[i], states[i], hosts[rings[i]], json);
    is_stale |= Summary(states[i]).is_stale;
  }
  json.EndArray();
  json.Key("stale").Bool(is_stale);
  json.Key("registry").String(registry);
  json.EndObject();
  return body;
}

}  // namespace api::releases
