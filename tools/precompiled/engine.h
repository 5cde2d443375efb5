// The engine's headers that most of the server and the tests include.

#pragma once

#include "engine/backend/engine.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "engine/base/thread.h"
#include "engine/read/coalescer.h"
#include "engine/state/follower.h"
#include "engine/state/view.h"
#include "engine/write/committer.h"
#include "tools/precompiled/product.h"

// strings.cc defines them.
extern template class std::basic_string<char>;
extern template class std::basic_string_view<char>;
