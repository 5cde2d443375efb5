// Watches, and pages of the records of a stream (docs/fleet/history.md).

#pragma once

#include "api/dispatch/host.h"
#include "api/feed/feed.h"

namespace api {

struct FeedCapability {
  FeedOptions options;

  void Install(Host& host) const;
};

}  // namespace api
