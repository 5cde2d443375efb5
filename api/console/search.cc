// GET /api/v1/search: finds things of all types by name.

#include <set>

#include "api/common/json_fields.h"
#include "api/console/handlers.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "projections/resources/candidates.h"
#include "projections/resources/image.h"

namespace api {
namespace {

// Keeps the best matches of one type.
class BestMatches {
 public:
  BestMatches(Listing& words, std::string_view query)
      : words_(words), query_(engine::LowerCase(query)) {}

  void Offer(std::string_view id, std::string_view name, const std::string_view detail) {
    // Ids are random, so a few letters would match many of them by chance.
    const bool is_id = query_.size() >= 8 && id.starts_with(query_);
    if (!is_id && !words_.Matches({name})) {
      return;
    }
    // An exact match sorts before all names that it is a prefix of.
    const std::string lower = engine::LowerCase(name);
    best_.emplace(!lower.starts_with(query_), lower, name, id, detail);
    if (best_.size() > 5) {
      best_.erase(std::prev(best_.end()));
      is_complete_ = false;
    }
  }

  // Whether no match of any type was left out.
  bool is_complete() const { return is_complete_; }

  // Writes the matches and starts over.
  void WriteAs(const char* type, JsonWriter& json,
               const projections::ResourcesImage* resources = nullptr) {
    for (const auto& [is_inside, lower, name, id, detail] : std::exchange(best_, {})) {
      json.BeginObject().Key("type").String(type).Key("id").String(id);
      json.Key("name").String(name).Key("detail").String(detail);
      const auto tenancy = resources == nullptr
                               ? projections::Tenancy()
                               : projections::TenancyOf(resources->Find(id)->table());
      if (!tenancy.empty()) {
        json.Key("tenancy").Value(JsonObjectOf(tenancy));
      }
      json.EndObject();
    }
  }

 private:
  Listing& words_;
  const std::string query_;
  std::set<std::tuple<bool, std::string, std::string_view, std::string_view, std::string>> best_;
  bool is_complete_ = true;
};

void SearchFleet(const FleetView& fleet, BestMatches& best, JsonWriter& json) {
  using schemas::Text;
  const std::vector<const schemas::Device*> devices = fleet.devices->All();
  for (const schemas::Device* device : devices) {
    const std::string_view id = Text(device->id());
    const projections::HostEntry* host = fleet.reports->OfDevice(id);
    best.Offer(id, host == nullptr ? id : Text(host->table().hostname()), Text(device->user()));
  }
  for (const schemas::HostReport* host : fleet.reports->Newest()) {
    if (DeviceOfHost(*host).empty()) {
      best.Offer("", Text(host->hostname()), Text(host->user()));
    }
  }
  best.WriteAs("device", json);
  for (const schemas::Device* device : devices) {
    best.Offer(Text(device->canonical_user()), Text(device->canonical_user()), "");
  }
  best.WriteAs("user", json);
}

void SearchPolicy(const policy::Policy& org, BestMatches& best, JsonWriter& json) {
  for (const policy::Experiment& experiment : org.experiments) {
    best.Offer(experiment.name, experiment.name, TextOr(experiment.json, "status", "draft"));
  }
  best.WriteAs("experiment", json);
  for (const policy::Toggle& toggle : org.toggles) {
    best.Offer(toggle.name, toggle.name, TextAt(toggle.json, "owner"));
  }
  best.WriteAs("toggle", json);
  for (const policy::Document& rollout : org.rollouts) {
    best.Offer(rollout.name, rollout.name, TextOr(rollout.json, "status", "draft"));
  }
  best.WriteAs("rollout", json);
}

}  // namespace

absl::Status WriteSearchResults(const ConsoleCall& call, JsonWriter& json) {
  Listing words(call.request, {"name"});
  RETURN_IF_ERROR(words.status());
  ASSIGN_OR_RETURN(const auto* resources, engine::ImageIn<projections::ResourcesImage>(call.view));
  bool is_complete = true;
  json.Key("results").BeginArray();
  if (const auto query = words.Filter("q")) {
    BestMatches best(words, *query);
    const Caller& caller = call.admitted.caller;
    if (GUARD("search.permission", caller.May(Access::kRead))) {
      SearchFleet(call.fleet, best, json);
      SearchPolicy(call.policy, best, json);
    }
    for (const projections::ResourceEntry* resource : ResourcesSeenBy(caller.tenant, *resources)) {
      best.Offer(resource->id(), resource->name(), resource->kind());
    }
    best.WriteAs("resource", json, resources);
    is_complete = best.is_complete();
  }
  json.EndArray().Key("complete").Bool(is_complete);
  return absl::OkStatus();
}

}  // namespace api
