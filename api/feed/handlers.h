// The functions behind the routes of capability.cc.

#pragma once

#include "api/dispatch/admission.h"
#include "api/dispatch/route.h"
#include "api/feed/feed.h"
#include "api/feed/watch_filter.h"
#include "schemas/mask.h"

namespace api {

// watch.cc. REQUIRES of StartWatch: CheckWatch has passed.
std::optional<Response> CheckWatch(Feed& feed, const Call& call);
ReadAnswer StartWatch(Feed& feed, FilterThread& filters, const Admission& admission,
                      const Call& call, const LatestView& view);
// records.cc
ReadAnswer ListRecords(engine::Journal& journal, const Call& call, const LatestView& view);
// The words that mark a label or a member of a spec as a secret.
schemas::SensitiveWords MaskedWords();
// Returns the row as JSON. Fails with kDataLoss if it is damaged.
absl::StatusOr<std::string> ShownRecord(const engine::Record& row, const std::string& stream,
                                        const schemas::SensitiveWords& sensitive);
// transaction.cc
ReadAnswer ShowTransaction(engine::Journal& journal, const Call& call, const LatestView& view);

}  // namespace api
