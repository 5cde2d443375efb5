#include "projections/all.h"

#include "projections/audit.h"
#include "projections/audit_debts.h"
#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"
#include "projections/documents.h"
#include "projections/keyed/projection.h"
#include "projections/kill_list.h"
#include "projections/kinds.h"
#include "projections/lineage.h"
#include "projections/people/credentials.h"
#include "projections/people/effects.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"
#include "projections/recovery.h"
#include "projections/resources/projection.h"
#include "projections/scim/directory.h"
#include "projections/statuses/projection.h"

namespace projections {

std::vector<std::unique_ptr<engine::Projection>> MainProjections() {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.push_back(std::make_unique<KillListProjection>());
  projections.push_back(std::make_unique<ResourcesProjection>());
  projections.push_back(std::make_unique<StatusesProjection>());
  projections.push_back(std::make_unique<KeyedProjection<ControllerState>>());
  projections.push_back(std::make_unique<KeyedProjection<Documents>>());
  projections.push_back(std::make_unique<KeyedProjection<Enrollments>>());
  projections.push_back(std::make_unique<KeyedProjection<Devices>>());
  projections.push_back(std::make_unique<KeyedProjection<Sightings>>());
  projections.push_back(MakeReportsProjection());
  projections.push_back(MakeAuditDebtsProjection());
  projections.push_back(std::make_unique<KeyedProjection<SessionRevocations>>());
  projections.push_back(std::make_unique<KeyedProjection<Credentials>>());
  projections.push_back(std::make_unique<KeyedProjection<Requests>>());
  projections.push_back(std::make_unique<KeyedProjection<Effects>>());
  projections.push_back(std::make_unique<KeyedProjection<Directory>>());
  projections.push_back(std::make_unique<KeyedProjection<Recovery>>());
  projections.push_back(engine::MakeLineageProjection(LineageFormat()));
  projections.push_back(std::make_unique<KeyedProjection<StoredKinds>>());
  return projections;
}

std::vector<std::unique_ptr<engine::Projection>> ResourceProjections() {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.push_back(std::make_unique<ResourcesProjection>());
  projections.push_back(std::make_unique<StatusesProjection>());
  return projections;
}

std::vector<std::unique_ptr<engine::Projection>> AuditProjections() {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.push_back(std::make_unique<AuditProjection>());
  return projections;
}

}  // namespace projections
