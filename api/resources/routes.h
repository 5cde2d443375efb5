// The routes of resources, one for each of ResourceOperations, and the functions behind them.
// Errors are problem documents (docs/resources.md).

#pragma once

#include <memory>
#include <vector>

#include "api/dispatch/kind_catalog.h"
#include "api/dispatch/route.h"
#include "api/identity/options.h"
#include "api/resources/delay_clock.h"
#include "api/resources/operations.h"
#include "api/resources/reconciliations.h"
#include "api/resources/removed.h"
#include "projections/resources/rules.h"

namespace api {

// What all resource routes share. The references must outlive every request.
struct ResourceApi {
  Store& store;
  KindCatalog& catalog;
  const TenantOptions& tenants;
  Workers& validators;  // They run the rules of schemas, and store confirmations of pauses.
  const projections::TenantCap* cap = nullptr;
  bool renews_reports = true;
  // Shared, because a commit can end after the routes are gone.
  std::shared_ptr<Reconciliations> reconciliations = std::make_shared<Reconciliations>();
  std::shared_ptr<RemovedResources> removed = std::make_shared<RemovedResources>();
  std::shared_ptr<DelayClock> delay_clock = std::make_shared<DelayClock>();
};

// Each request looks the route's kinds up again, and gets 404 if they have been deleted.
Route RouteOf(const ResourceApi& api, const ResourceOperation& operation);

// What the path of a call names.
projections::Target TargetOf(const Call& call, RouteScope scope);

// Whether a state, also of a removed resource, is that of the target and visible to its tenant.
bool WasTarget(const projections::Target& target, const schemas::Resource& state);

// Runs `show` now, or leaves it to a worker if it writes down and compresses many bytes.
inline ReadAnswer ShowBySize(std::size_t bytes, ShortRead show) {
  constexpr std::size_t kShownInPlace = std::size_t{128} << 10;
  constexpr std::size_t kShownShortly = std::size_t{1} << 20;
  if (bytes <= kShownInPlace) {
    return show();
  }
  if (bytes <= kShownShortly) {
    return show;
  }
  return [show = std::move(show)](const auto& /*gone*/) { return show(); };
}

std::size_t PayloadBytes(const auto& entries) {
  std::size_t bytes = 0;
  for (const auto* entry : entries) {
    bytes += entry->payload().size();
  }
  return bytes;
}

// lists.cc, reads.cc, statuses.cc, history.cc, removed_list.cc
using ResourceRead = ReadAnswer(const ResourceApi& api, RouteScope scope, const Call& call,
                                const LatestView& view);
ResourceRead ShowList, ShowOne, ShowStatuses, ShowHistory, ShowRemoved;
// mutations.cc
using ResourceWrite = Prepared(const ResourceApi& api, RouteScope scope, const Call& call);
ResourceWrite PrepareCreate, PreparePatch, PrepareDelete, PrepareForceDelete, PrepareReport;
// revert.cc, restore.cc. They block on the store.
ResourceWrite PrepareRevert, PrepareRestore;
// pause.cc. ConfirmPause blocks on the store.
ResourceWrite PreparePause, PrepareResume;
ResourceRead ShowPause;
Response ConfirmPause(const ResourceApi& api, const Call& call);

}  // namespace api
