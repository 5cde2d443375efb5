// Body: reads the JSON object that a request to the control plane carries.
//
// Unknown members are ignored, and null counts as absent. The first fault is kept, so a handler
// reads all members and then asks once.

#pragma once

#include <string>
#include <vector>

#include "api/common/json.h"
#include "api/http/request.h"

namespace api {

// One thread; never blocks.
class Body {
 public:
  // With `allow_nul`, Text and Texts return a blank in the place of each NUL.
  Body(const Request& request, std::size_t max_bytes, bool allow_nul = false);

  // Says what is wrong so far; empty if nothing is.
  const std::string& fault() const { return fault_; }
  const JsonObject& root() const { return root_; }

  // Each reads a member of `parent`, by default of the root. Another type is a fault.
  const JsonValue* Member(std::string_view name, boost::json::kind kind,
                          const JsonObject* parent = nullptr);
  std::string Text(std::string_view name, const JsonObject* parent = nullptr);
  std::vector<std::string> Texts(std::string_view name);

  void Fail(const std::string& fault) { fault_ = fault_.empty() ? fault : fault_; }

 private:
  JsonObject root_;
  std::string fault_;
};

}  // namespace api
