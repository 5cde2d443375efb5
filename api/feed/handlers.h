// The functions behind the routes of capability.cc.

#pragma once

#include "api/dispatch/admission.h"
#include "api/dispatch/route.h"
#include "api/feed/feed.h"
#include "api/feed/watch_filter.h"

namespace api {

// watch.cc. REQUIRES of StartWatch: CheckWatch has passed.
std::optional<Response> CheckWatch(Feed& feed, const Call& call);
ReadAnswer StartWatch(Feed& feed, FilterThread& filters, const Admission& admission,
                      const Call& call, const LatestView& view);
// records.cc
ReadAnswer ListRecords(engine::Journal& journal, const Call& call, const LatestView& view);

}  // namespace api
