// The value of a response header; empty when there is none.

#pragma once

#include <string>
#include <string_view>

#include "api/http/request.h"
#include "api/http/response.h"

namespace api {

inline std::string HeaderOf(const Response& response, std::string_view name) {
  for (const HeaderField& field : response.headers) {
    if (EqualsIgnoreCase(field.name, name)) {
      return field.value;
    }
  }
  return "";
}

}  // namespace api
