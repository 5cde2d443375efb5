// What users can ask for, and how a request is shown. Thread-safe; never blocks.

#pragma once

#include "api/policy/policy.h"
#include "api/policy/proposals/yaml_edit.h"
#include "projections/people/requests.h"

namespace api {

// Returns the valid items of a kind, whether or not `selfService.requestable` lists the kind.
policy::NameSet RequestableItems(const policy::Policy& org, std::string_view kind);

// Returns the edit that grants a ring or an MCP server, or why the policy does not allow it.
absl::StatusOr<proposals::Edit> GrantingEdit(const policy::Policy& org,
                                             const projections::AccessRequest& request);

// A withdrawal is stored as a denial by the requester, which Halos can read.
std::string ShownRequestStatus(std::string_view status, std::string_view user,
                               std::string_view decided_by);

class RequestReviewer;

// Writes the schema `AccessRequest`. With a reviewer, a pending request shows its quorum.
void WriteAccessRequest(const projections::AccessRequest& request, JsonWriter& json,
                        const RequestReviewer* reviewer = nullptr);

}  // namespace api
