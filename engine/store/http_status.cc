#include "engine/http_status.h"

#include "engine/base/logging.h"

namespace engine::inline libhalo {

void LogFailedHandler(std::string_view method, std::string_view path, std::string_view why) {
  Log(Severity::kError, "an HTTP handler has failed",
      {{"method", method}, {"path", path}, {"why", why}});
}

}  // namespace engine::inline libhalo
