// Brings the mirror's rows from one point of the store's history to another. One thread; calls
// block.
//
// The records in between only say which keys have changed, and the rows come from a view. Where
// those records are gone, or do not lead to the view, the stream's tables are filled anew.

#pragma once

#include "api/dispatch/kind_catalog.h"
#include "api/mirror/tables.h"
#include "api/replica/leader_job.h"

namespace api::mirror {

// The store after one transaction.
struct MirrorCut {
  // Catches up. Fails while a stream that the mirror shows is damaged, withheld or being rebuilt.
  static absl::StatusOr<MirrorCut> Take(KindCatalog& kinds, engine::Term& term);

  engine::Tx tx = engine::Tx::kBeforeFirst;
  engine::Timestamp at;
  engine::ViewPtr main;
  engine::ViewPtr audit;  // It may have entries of later transactions.
  KindsPtr kinds;
};

struct MirrorChanges {
  engine::Cursors cursors;            // Where the tables are now.
  std::vector<std::string> refilled;  // The streams whose tables were filled anew.
};

// `from` says where the tables are. A stream that it lacks is filled anew.
absl::StatusOr<MirrorChanges> WriteMirrorChanges(Store& store, const engine::Cursors& from,
                                                 const MirrorCut& to, MirrorTransaction& mirror);

}  // namespace api::mirror
