// The kinds of resources, and which resources wait for which adapter.

#include "projections/kinds.h"

#include "api/console/handlers.h"
#include "api/console/waiting.h"
#include "projections/resources/document.h"
#include "projections/resources/order.h"
#include "projections/statuses/aggregate.h"

namespace api {
namespace {

void WriteWaitingResource(const WaitingResource& item, const projections::Registry& registry,
                          JsonWriter& json) {
  std::string document;
  projections::AppendResourceDocument(
      item.resource->table(), item.status ? &item.status->table() : nullptr, registry, document);
  json.BeginObject().Key("resource").Raw(document);
  json.Key("since").String(engine::FormatTimestamp(item.since));
  json.Key("waitsFor").BeginArray();
  for (const AdapterWait& wait : item.waits) {
    json.BeginObject().Key("adapter").String(wait.adapter).Key("state").String(wait.state);
    WriteIfSet("message", wait.message, json);
    if (wait.is_not_yet) {
      json.Key("notYet").Bool(true);
    }
    if (wait.has_failed()) {
      // The adapter may already have been unhealthy while the resource was still reconciled.
      json.Key("failedAt").String(engine::FormatTimestamp(std::max(wait.failed_at, item.since)));
    }
    json.EndObject();
  }
  json.EndArray().EndObject();
}

std::int64_t SortNumberOf(const WaitingResource& item, std::string_view sort) {
  if (sort == "since") {
    return item.since.micros;
  }
  return projections::ValueOf(*item.resource, *projections::FindColumn(sort)).number;
}

// A file may give a stock kind's name to a kind of its own, which then has other adapters.
bool IsLikeStockKind(const projections::EntityDescriptor& kind,
                     const projections::Registry& stock) {
  const projections::EntityDescriptor* namesake = stock.FindKind(kind.kind);
  return namesake != nullptr && namesake->required_adapters == kind.required_adapters;
}

void WriteReferenceTypes(const projections::EntityDescriptor& kind, JsonWriter& json) {
  json.BeginArray();
  for (const projections::ReferenceDescriptor& type : kind.references) {
    json.BeginObject().Key("ref_type").String(type.ref_type);
    json.Key("target_kind").String(type.target_kind);
    json.Key("min").Int(type.min).Key("max").Int(type.max).EndObject();
  }
  json.EndArray();
}

}  // namespace

absl::Status WriteKindSummaries(const ConsoleCall& call, JsonWriter& json) {
  const KindsPtr kinds = call.admitted.kinds ? call.admitted.kinds : call.host.kinds.Newest();
  const auto* stored = engine::ImageIn<projections::StoredKinds>(call.view).value_or(nullptr);
  ASSIGN_OR_RETURN(const ResourceEntries resources, SearchedResources(call));
  ASSIGN_OR_RETURN(const auto waiting, WaitingResources(call, kinds, resources));
  struct Tally {
    int total = 0;
    int pending = 0;
    int failed = 0;
    std::map<std::string_view, int> waits, failures;
  };
  std::map<std::string_view, Tally> tallies;
  for (const projections::ResourceEntry* resource : resources) {
    ++tallies[resource->kind()].total;
  }
  for (const WaitingResource& item : waiting) {
    Tally& tally = tallies[item.resource->kind()];
    ++tally.pending;
    tally.failed += item.has_failed() ? 1 : 0;
    for (const AdapterWait& wait : item.waits) {
      ++tally.waits[wait.adapter];
      tally.failures[wait.adapter] += wait.has_failed() ? 1 : 0;
    }
  }
  const projections::Registry stock = projections::Registry::Stock();
  json.Key("kinds").BeginArray();
  for (const projections::EntityDescriptor& kind : kinds->registry.entities()) {
    if (!call.admitted.caller.tenant.SeesKind(kind.kind)) {
      continue;
    }
    Tally& tally = tallies[kind.kind];
    json.BeginObject().Key("kind").String(kind.kind).Key("plural").String(kind.plural);
    WriteIfSet("parent", kind.parent_kind, json);
    WriteReferenceTypes(kind, json.Key("references"));
    const bool is_stored = stored != nullptr && stored->Find(kind.kind) != nullptr;
    json.Key("source").String(is_stored ? "journal" : "file");
    json.Key("stock").Bool(!is_stored && IsLikeStockKind(kind, stock));
    json.Key("path").String(std::string(projections::kResourcesBase) + kind.plural);
    json.Key("total").Int(tally.total).Key("reconciled").Int(tally.total - tally.pending);
    json.Key("pending").Int(tally.pending).Key("failed").Int(tally.failed);
    json.Key("adapters").BeginArray();
    for (const std::string& adapter : kind.required_adapters) {
      json.BeginObject().Key("name").String(adapter);
      json.Key("condition").String(projections::AdapterConditionType(adapter));
      json.Key("waiting").Int(tally.waits[adapter]);
      json.Key("failed").Int(tally.failures[adapter]).EndObject();
    }
    json.EndArray().EndObject();
  }
  json.EndArray();
  const auto peers = call.host.kinds.peers();
  if (!peers->differing.empty() && call.admitted.caller.May(Access::kRead)) {
    json.Key("differingKinds").Value(JsonArray(peers->differing.begin(), peers->differing.end()));
  }
  return absl::OkStatus();
}

absl::Status WritePendingResources(const ConsoleCall& call, JsonWriter& json) {
  const KindsPtr& kinds = call.admitted.kinds;
  Listing listing(call.request, {"name", "since", "generation", "updated_time"});
  const auto kind = listing.Filter("kind");
  const auto adapter = listing.Filter("adapter");
  const auto failed = listing.Flag("failed");
  RETURN_IF_ERROR(listing.status());
  if (kind && kinds->registry.FindKind(*kind) == nullptr) {
    return absl::InvalidArgumentError("kind must be one that /api/v1/kinds lists");
  }
  ASSIGN_OR_RETURN(const ResourceEntries resources, SearchedResources(call, kind.value_or("")));
  ASSIGN_OR_RETURN(const auto waiting, WaitingResources(call, kinds, resources));
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    const WaitingResource& item = waiting[i];
    const projections::ResourceEntry& resource = *item.resource;
    if ((!failed || *failed == item.has_failed()) &&
        (!adapter || std::ranges::count(item.waits, *adapter, &AdapterWait::adapter) > 0) &&
        listing.Matches({resource.name(), resource.id()})) {
      listing.Add({SortNumberOf(item, listing.sort()), resource.name(), resource.id(), i});
    }
  }
  json.Key("items").BeginArray();
  for (const Listing::Row& row : listing.TakePage()) {
    WriteWaitingResource(waiting[row.index], kinds->registry, json);
  }
  listing.WritePlace(json.EndArray());
  return absl::OkStatus();
}

}  // namespace api
