// The functions behind the routes of capability.cc.

#pragma once

#include "api/access/admission.h"
#include "api/dispatch/kind_catalog.h"
#include "api/dispatch/report_masks.h"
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
// In these three, `kinds` says which fields of specs are passwords. It may be null.
ReadAnswer ListRecords(engine::Journal& journal, const KindCatalog* kinds, const Call& call,
                       const LatestView& view);
// Shows the rows of one answer. One thread; blocks as ReportMasks::Of does.
class RecordMasker {
 public:
  RecordMasker(const schemas::SensitiveWords& sensitive, const KindCatalog* kinds);

  // Returns the row as JSON.
  absl::StatusOr<std::string> Shown(const engine::Record& row, const std::string& stream);

 private:
  const schemas::SensitiveWords sensitive_;
  std::optional<ReportMasks> reports_;
};
// transaction.cc
ReadAnswer ShowTransaction(engine::Journal& journal, const KindCatalog* kinds, const Call& call,
                           const LatestView& view);

}  // namespace api
