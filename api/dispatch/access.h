// Access: what a route demands of its caller. Admission::Judge or a Gate has the rule for each.

#pragma once

namespace api {

enum class Access {
  kPublic = 1,  // No credential. Zero is not a value, so that `{}` opens nothing.
  kResources,   // A caller of the resource API: a token and a tenant, where they are configured.

  // Credentials of machines. A route refuses every caller unless a Gate claims its class.
  kEnrollment,
  kGateway,
  kFleetOrDevice,
  kDevice,
  kWorkload,
  kScim,
  kProxy,  // A gateway's token in a header of its own.
  kFlags,  // Any credential that may evaluate flags.

  // A person who is logged in, and the permissions that one may have. Operators have them all.
  kSession,
  kRead,
  kOperate,
  kApprove,
  kAudit,
  kAdmin,
};

inline bool IsForPeople(Access access) {
  return access >= Access::kSession && access <= Access::kAdmin;
}

}  // namespace api
