#include "projections/expiry.h"

#include "engine/base/guard.h"
#include "projections/devices/enrollments.h"
#include "projections/people/credentials.h"
#include "projections/people/effects.h"

namespace projections {
namespace {

template <class Image, class Table>
void RemoveLapsed(const engine::DecideContext& context, engine::Timestamp before,
                  engine::Proposal& proposal) {
  const auto image = engine::ImageIn<Image>(context.view);
  if (!image.ok()) {
    return;
  }
  for (const auto& [key, entry] : (*image)->template tree<ByRecordKey<typename Table::Entry>>()) {
    if (proposal.records.size() == kExpiryBatch) {
      return;
    }
    if (GUARD("expiry.lapsed", entry->table().expires_at() < before.micros)) {
      proposal.records.push_back(
          DraftRemoval(Image::kStream, key, entry->position(), context.footprint));
    }
  }
}

}  // namespace

engine::Proposal ProposeExpiry(engine::Timestamp now, const engine::DecideContext& context) {
  constexpr std::chrono::microseconds kEnrollmentGrace = std::chrono::days(1);
  engine::Proposal proposal;
  RemoveLapsed<Enrollments, EnrollmentTable>(context, {now.micros - kEnrollmentGrace.count()},
                                             proposal);
  RemoveLapsed<Credentials, CredentialRevocationTable>(context, now, proposal);
  RemoveLapsed<Credentials, UsedTokenTable>(context, now, proposal);
  RemoveLapsed<Effects, EffectTable>(context, now, proposal);
  return proposal;
}

}  // namespace projections
