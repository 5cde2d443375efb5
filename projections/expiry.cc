#include "projections/expiry.h"

#include "engine/base/guard.h"
#include "projections/fleet/enrollments.h"
#include "projections/people/credentials.h"
#include "projections/people/effects.h"

namespace projections {
namespace {

template <class Image, class Table>
void RemoveLapsed(const engine::DecideContext& context, std::chrono::microseconds grace,
                  engine::Proposal& proposal) {
  const auto image = engine::ImageIn<Image>(context.view);
  if (!image.ok()) {
    return;
  }
  for (const auto& [key, entry] : (*image)->template tree<ByRecordKey<typename Table::Entry>>()) {
    if (proposal.records.size() == kExpiryBatch) {
      return;
    }
    if (GUARD("expiry.lapsed",
              entry->table().expires_at() < context.clock.micros - grace.count())) {
      proposal.records.push_back(
          DraftRemoval(Image::kStream, key, entry->position(), context.footprint));
    }
  }
}

}  // namespace

engine::Proposal ProposeExpiry(const engine::DecideContext& context) {
  engine::Proposal proposal;
  RemoveLapsed<Enrollments, EnrollmentTable>(context, std::chrono::hours(24), proposal);
  RemoveLapsed<Credentials, CredentialRevocationTable>(context, {}, proposal);
  RemoveLapsed<Credentials, UsedTokenTable>(context, {}, proposal);
  RemoveLapsed<Effects, EffectTable>(context, {}, proposal);
  return proposal;
}

}  // namespace projections
