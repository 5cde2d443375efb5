// The runner, the command line and the console agree on one reason of an adapter's report.

#pragma once

#include "projections/statuses/not_yet.h"

namespace api {

using projections::kNotYetReason;

}  // namespace api
