// GET /api/v1/reach: how many enrolled people are behind each ring, toggle and experiment.

#include "api/console/census.h"
#include "api/console/handlers.h"
#include "api/control/devices/owners.h"

namespace api {
namespace {

// Keeps the census, and updates it when the policy or the people have changed. Thread-safe.
class CensusCache {
 public:
  CensusFigures Get(const ConsoleCall& call) {
    const engine::Digest devices = call.view.Find(schemas::kDevicesStream)->digest;
    const engine::Digest directory = call.fleet.provisioning.HasDirectory(call.view)
                                         ? call.view.Find(schemas::kDirectoryStream)->digest
                                         : engine::Digest::kEmpty;
    engine::MutexLock lock(mutex_);
    if (devices != devices_ || directory != directory_ || call.policy.digest != policy_ ||
        call.now.micros >= next_expiry_) {
      devices_ = devices;
      directory_ = directory;
      policy_ = call.policy.digest;
      Count(call);
    }
    return census_.figures();
  }

 private:
  void Count(const ConsoleCall& call) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::vector<const schemas::Device*> devices = call.fleet.devices->All();
    next_expiry_ = INT64_MAX;
    for (const schemas::Device* device : devices) {
      if (!projections::HasExpired(*device, call.now)) {
        next_expiry_ = std::min(next_expiry_, device->expires_at());
      }
    }
    std::vector<CensusPerson> people;
    for (const DeviceOwner& owner : OwnersOfDevices(devices, call.fleet, call.now)) {
      if (owner.live_devices > 0) {
        people.push_back({std::string(owner.RingIn(call.policy)), owner.Groups(),
                          std::string(owner.spelling())});
      }
    }
    census_.Update(call.policy, std::move(people));
  }

  engine::Mutex mutex_;
  engine::Digest devices_ ABSL_GUARDED_BY(mutex_) = engine::Digest::kEmpty;
  engine::Digest directory_ ABSL_GUARDED_BY(mutex_) = engine::Digest::kEmpty;
  std::string policy_ ABSL_GUARDED_BY(mutex_);
  std::int64_t next_expiry_ ABSL_GUARDED_BY(mutex_) = 0;
  Census census_ ABSL_GUARDED_BY(mutex_);
};

// Counts who gets a server that is added to a profile. A child's own list replaces its parent's.
Headcounts PeopleByMcpList(const policy::Policy& org, Headcounts& rings) {
  Headcounts people;
  for (const auto& [name, index] : org.index.rings) {
    const policy::Profile* profile = org.FindProfile(org.rings[index].profile);
    // A profile in a cycle does not resolve.
    while (profile != nullptr && profile->resolved.ok()) {
      people[profile->name] += rings[name];
      profile = ListAt(profile->json, "mcp.servers").empty()
                    ? org.FindProfile(TextAt(profile->json, "extends"))
                    : nullptr;
    }
  }
  return people;
}

void WriteExperimentReach(const ConsoleCall& call, CensusFigures& census, JsonWriter& json) {
  std::map<std::string_view, int> hosts;
  std::map<std::string_view, int> killed;
  for (const schemas::HostReport* host : call.fleet.Hosts(call.now)) {
    if (host->experiment() != nullptr) {
      ++hosts[schemas::Text(host->experiment())];
      killed[schemas::Text(host->experiment())] += host->killed() ? 1 : 0;
    }
  }
  json.BeginObject();
  for (const auto& [name, index] : call.policy.index.experiments) {
    std::size_t people = 0;
    std::size_t treated = 0;
    json.Key(name).BeginObject().Key("variants").BeginObject();
    for (const policy::Variant& variant : call.policy.experiments[index].variants) {
      const std::size_t count = census.variants[name][variant.name];
      people += count;
      treated += variant.control ? 0 : count;
      json.Key(variant.name).Uint(count);
    }
    json.EndObject().Key("people").Uint(people).Key("treated").Uint(treated);
    json.Key("hosts").Int(hosts[name]).Key("killedHosts").Int(killed[name]).EndObject();
  }
  json.EndObject();
}

}  // namespace

std::function<ConsoleWriter> MakeReachWriter() {
  return [cache = std::make_shared<CensusCache>()](const ConsoleCall& call, JsonWriter& json) {
    CensusFigures census = cache->Get(call);
    Headcounts mcp_people = PeopleByMcpList(call.policy, census.rings);
    json.Key("people").Uint(census.people).Key("rings").BeginObject();
    for (const auto& [name, index] : call.policy.index.rings) {
      const std::string& profile = call.policy.rings[index].profile;
      json.Key(name).BeginObject().Key("people").Uint(census.rings[name]);
      json.Key("profile").String(profile).Key("mcpPeople").Uint(mcp_people[profile]).EndObject();
    }
    json.EndObject().Key("toggles").BeginObject();
    for (const policy::Toggle& toggle : call.policy.toggles) {
      json.Key(toggle.name).Uint(census.toggles[toggle.name]);
    }
    WriteExperimentReach(call, census, json.EndObject().Key("experiments"));
    return absl::OkStatus();
  };
}

}  // namespace api
