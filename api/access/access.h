// Access: what a route demands of its caller. Admission::Judge or a Gate authenticates the caller,
// and api/access/authorization.h says which roles have each class.

#pragma once

namespace api {

enum class Access {
  kPublic = 1,  // No credential. Zero is not a value, so that `{}` opens nothing.

  // A caller of the resource API: a token and a tenant, where they are configured.
  kResources,  // It reads and watches.
  kEdit,
  kReport,
  kForceDelete,

  // These need a credential even where the resource API is open. An issuer's token will do.
  kUndo,
  kBrowse,  // It reads the console's counts and searches of resources.
  kSelf,    // It asks who it is.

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

inline bool IsResourceApi(Access access) {
  return access >= Access::kResources && access <= Access::kForceDelete;
}

// Whether the caller's tenants and kinds confine the request.
inline bool IsAboutResources(Access access) {
  return access >= Access::kResources && access <= Access::kBrowse;
}

inline bool TakesIssuerTokens(Access access) {
  return access >= Access::kResources && access <= Access::kSelf;
}

inline bool IsForPeople(Access access) {
  return access >= Access::kSession || (TakesIssuerTokens(access) && !IsResourceApi(access));
}

}  // namespace api
