// Lists the tables that a recovery compares, beside the kill list. plan.cc does not compile unless
// it examines the records of each.

#pragma once

#include <array>
#include <tuple>

#include "projections/devices/devices.h"
#include "projections/devices/enrollments.h"
#include "projections/documents.h"
#include "projections/kinds.h"
#include "projections/people/credentials.h"
#include "projections/people/requests.h"
#include "projections/people/sessions.h"
#include "projections/recovery.h"
#include "projections/resources/image.h"
#include "projections/scim/directory.h"

namespace api::recovery {

struct ComparedStream {
  engine::StreamId stream;
};

template <class Image, class Table>
struct ComparedTable : ComparedStream {
  constexpr ComparedTable() : ComparedStream{Image::kStream} {}
};

inline constexpr std::tuple kComparedTables = {
    ComparedTable<projections::Documents, projections::DocumentTable>(),
    ComparedTable<projections::Enrollments, projections::EnrollmentTable>(),
    ComparedTable<projections::Devices, projections::DeviceTable>(),
    ComparedTable<projections::Devices, projections::DeviceRevocationTable>(),
    ComparedTable<projections::SessionRevocations, projections::SessionRevocationTable>(),
    ComparedTable<projections::Credentials, projections::CredentialRevocationTable>(),
    ComparedTable<projections::Credentials, projections::UsedTokenTable>(),
    ComparedTable<projections::Requests, projections::AccessRequestTable>(),
    ComparedTable<projections::Directory, projections::DirectoryUserTable>(),
    ComparedTable<projections::Directory, projections::DirectoryGroupTable>(),
    ComparedTable<projections::Directory, projections::GroupMembersTable>(),
    ComparedTable<projections::ResourcesImage, projections::ResourceTable>(),
    ComparedTable<projections::StoredKinds, projections::KindTable>(),
    ComparedTable<projections::Recovery, projections::LostWriteTable>()};

inline constexpr auto kComparedStreams = std::apply(
    [](auto... tables) {
      return std::to_array<ComparedStream>({{schemas::kKillSwitchStream}, tables...});
    },
    kComparedTables);
static_assert(schemas::CoversStreams(kComparedStreams, schemas::HoldsDenials));

}  // namespace api::recovery
