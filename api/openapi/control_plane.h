// The OpenAPI document of the control plane, merged from the files of control_plane/.
//
// Thread-safe. The first call builds the document, which takes some milliseconds.

#pragma once

#include <string>

namespace api {

const std::string& ControlPlaneJson();
const std::string& ControlPlaneYaml();

}  // namespace api
