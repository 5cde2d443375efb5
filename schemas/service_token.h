// A service token is a document of this kind, named by the token's id. Its body has the token's
// hash, so it is masked wherever a record is shown.

#pragma once

namespace schemas {

inline constexpr char kServiceTokenKind[] = "service-token";

}  // namespace schemas
