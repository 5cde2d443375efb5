// GET /api/v1/replicas: every replica as the last heartbeat showed it, and this one's latencies.

#include "api/console/replicas.h"

#include <array>
#include <charconv>

#include <unistd.h>

#include "engine/heartbeat/roster.h"

namespace api {
namespace {

using RosterMember = engine::Roster::Member;
using FurthestPositions = std::map<engine::StreamId, engine::Position>;
using FractionalMilliseconds = std::chrono::duration<double, std::milli>;

void WriteLatencyPeriod(const engine::CommitTimes::Period& period, JsonWriter& json) {
  json.BeginObject().Key("count").Uint(period.count);
  if (period.count > 0) {
    json.Key("p50Ms").Double(FractionalMilliseconds(period.p50).count());
    json.Key("p99Ms").Double(FractionalMilliseconds(period.p99).count());
  }
  json.EndObject();
}

// A name is the version, `_` and a UUID of version 7, whose first 12 digits are the milliseconds
// of the start. Other programs have other names.
void WriteFactsOfName(const std::string& name, JsonWriter& json) {
  const std::size_t version_end = name.find('_');
  if (version_end != std::string::npos) {
    json.Key("version").String(name.substr(0, version_end));
  }
  const std::string uuid = name.substr(version_end == std::string::npos ? 0 : version_end + 1);
  if (uuid.size() == 36) {
    const std::string digits = uuid.substr(0, 8) + uuid.substr(9, 4);
    const char* const end = digits.data() + digits.size();
    if (std::int64_t ms = 0; std::from_chars(digits.data(), end, ms, 16).ptr == end && ms > 0) {
      json.Key("startedAt").String(engine::FormatTimestamp({ms * 1000}));
    }
  }
}

JsonArray MissingStreamsOf(const engine::Replica& replica, const engine::Catalogue& catalogue) {
  JsonArray names;
  for (const engine::StreamSpec& spec : catalogue) {
    if (std::ranges::count(replica.streams, spec.id, &engine::FoldedStream::stream) == 0) {
      names.emplace_back(spec.name);
    }
  }
  return names;
}

bool IsUnready(const RosterMember& member, const engine::Catalogue& catalogue) {
  return member.is_live && !MissingStreamsOf(member.replica, catalogue).empty();
}

void WriteReplicaLag(const engine::Replica& replica, const FurthestPositions& furthest,
                     const engine::Catalogue& catalogue, JsonWriter& json) {
  std::uint64_t lag = 0;
  for (const engine::FoldedStream& own : replica.streams) {
    if (std::ranges::count(catalogue, own.stream, &engine::StreamSpec::id) > 0) {
      lag += engine::Raw(furthest.at(own.stream)) - engine::Raw(own.position);
    }
  }
  json.Key("missingStreams").Value(MissingStreamsOf(replica, catalogue)).Key("lag").Uint(lag);
}

void WriteReplicaList(const engine::Roster::Heard& heard, const engine::Catalogue& catalogue,
                      JsonWriter& json) {
  const std::vector<RosterMember> members = heard.Members();
  FurthestPositions furthest;
  for (const RosterMember& member : members) {
    for (const engine::FoldedStream& stream : member.replica.streams) {
      furthest[stream.stream] = std::max(furthest[stream.stream], stream.position);
    }
  }
  json.BeginArray();
  for (const RosterMember& member : members) {
    const engine::Replica& replica = member.replica;
    json.BeginObject().Key("name").String(replica.name);
    json.Key("self").Bool(member.is_self).Key("live").Bool(member.is_live);
    json.Key("unready").Bool(IsUnready(member, catalogue));
    WriteFactsOfName(replica.name, json);
    json.Key("lastHeartbeat").String(engine::FormatTimestamp(replica.at));
    const std::int64_t silence = heard.pulse.now.micros - replica.at.micros;
    json.Key("silentMs").Int(std::max<std::int64_t>(silence / 1000, 0));
    if (!member.host.empty()) {
      json.Key("host").String(member.host).Key("leases").Value(JsonTexts(member.leases));
    }
    WriteReplicaLag(replica, furthest, catalogue, json);
    json.EndObject();
  }
  json.EndArray();
}

Response ShowReplicas(Store& store) {
  const auto heard = store.runtime().roster().heard();
  if (heard == nullptr) {
    return StateUnavailable();
  }
  Response response;
  JsonWriter json(response.body);
  json.BeginObject().Key("backend").String(store.engine().backend());
  json.Key("ageMs").Int((engine::SystemClock().SinceBoot() - heard->at) /
                        std::chrono::milliseconds(1));
  json.Key("differingStreams").Uint(store.heartbeat().counters().differing);
  WriteReplicaList(*heard, store.journal().catalogue(), json.Key("replicas"));
  WriteLatency(store.runtime().commit_times(), json.Key("commits"));
  WriteLatency(store.runtime().catch_up_times(), json.Key("catchUps"));
  json.EndObject();
  return response;
}

}  // namespace

void WriteUnreadyReplicas(Store& store, bool with_hosts, JsonWriter& json) {
  const auto heard = store.runtime().roster().heard();
  const engine::Catalogue& catalogue = store.journal().catalogue();
  json.BeginArray();
  for (const RosterMember& member : heard ? heard->Members() : std::vector<RosterMember>()) {
    if (!IsUnready(member, catalogue)) {
      continue;
    }
    json.BeginObject().Key("name").String(member.replica.name);
    if (with_hosts && !member.host.empty()) {
      json.Key("host").String(member.host);
    }
    json.Key("missingStreams").Value(MissingStreamsOf(member.replica, catalogue)).EndObject();
  }
  json.EndArray();
}

void WriteLatency(const engine::CommitTimes& times, JsonWriter& json) {
  const auto hour = times.LastHour(engine::SystemClock().SinceBoot());
  WriteLatencyPeriod(hour.whole, json.BeginObject().Key("hour"));
  json.Key("minutes").BeginArray();
  for (const engine::CommitTimes::Period& minute : hour.minutes) {
    WriteLatencyPeriod(minute, json);
  }
  json.EndArray().EndObject();
}

void InstallReplicas(Host& host) {
  std::array<char, 256> name{};
  const bool has_name = gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0';
  host.store.runtime().roster().SetHost(has_name ? name.data() : "unknown");
  const auto show = [&store = host.store](const Call&, const LatestView&) -> ReadAnswer {
    return [&store](const auto& /*gone*/) { return ShowReplicas(store); };
  };
  host.routes.Add({{Method::kGet, "/api/v1/replicas", Access::kAdmin, Read{show}}});
}

}  // namespace api
