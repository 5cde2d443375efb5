#include "api/identity/bearer.h"

#include "api/http/request.h"
#include "engine/base/text.h"

namespace api {

std::string_view BearerToken(std::string_view value) {
  value = engine::Trim(value);
  const std::string_view scheme = value.substr(0, value.find_first_of(" \t"));
  return EqualsIgnoreCase(scheme, "Bearer") ? engine::Trim(value.substr(scheme.size()))
                                            : std::string_view();
}

}  // namespace api
