// The headers that most of api/ includes.

#pragma once

#include <re2/re2.h>

#include "api/common/json.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/host.h"
#include "api/policy/policy.h"
#include "projections/resources/image.h"
#include "schemas/codec.h"
#include "tools/precompiled/engine.h"
