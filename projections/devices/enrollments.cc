#include "projections/devices/enrollments.h"

#include "engine/base/guard.h"
#include "projections/id_stem.h"

namespace projections {
namespace {

std::string EncodeEnrollment(const NewEnrollment& enrollment, bool used) {
  flatbuffers::FlatBufferBuilder body;
  const auto id = body.CreateString(enrollment.id);
  const auto user = body.CreateString(enrollment.user);
  const auto groups = body.CreateVectorOfStrings(enrollment.groups);
  const auto hash = body.CreateString(enrollment.token_hash);
  return schemas::Encode(body, schemas::CreateEnrollment(body, id, user, groups, hash,
                                                         enrollment.expires_at.micros, used));
}

}  // namespace

std::string EnrollmentTable::UserStem(const State& state) {
  return StemOfId(schemas::Text(state.user()));
}

std::vector<const EnrollmentEntry*> Enrollments::UnusedOfUsersLike(std::string_view user) const {
  std::vector<const EnrollmentEntry*> unused;
  for (const EnrollmentEntry* entry : EnrollmentTable::ByUser::Find(*this, StemOfId(user))) {
    if (!entry->table().used()) {
      unused.push_back(entry);
    }
  }
  return unused;
}

const EnrollmentEntry* Enrollments::Unused(std::string_view token_hash) const {
  const auto found = EnrollmentTable::ByToken::Find(*this, token_hash);
  return !found.empty() && GUARD("enroll.once", !found[0]->table().used()) ? found[0] : nullptr;
}

engine::RecordDraft DraftEnrollment(const NewEnrollment& enrollment, engine::Footprint& footprint) {
  return DraftPut(Enrollments::kStream, enrollment.id, engine::Position::kBeforeFirst,
                  EncodeEnrollment(enrollment, false), footprint);
}

engine::RecordDraft DraftUse(const EnrollmentEntry& entry, engine::Footprint& footprint) {
  const schemas::Enrollment& old = entry.table();
  const NewEnrollment used{
      old.id()->str(), old.user()->str(), {}, old.token_hash()->str(), {old.expires_at()}};
  return DraftPut(Enrollments::kStream, used.id, entry.position(), EncodeEnrollment(used, true),
                  footprint);
}

}  // namespace projections
