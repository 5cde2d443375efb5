#include "projections/lineage.h"

#include "engine/base/status_macros.h"
#include "schemas/codec.h"
#include "schemas/lineage_generated.h"

namespace projections {
namespace {

std::string EncodeBranch(const engine::Branch& branch) {
  flatbuffers::FlatBufferBuilder body;
  const auto record = schemas::CreateBranchDirect(body, branch.store_id.c_str(), branch.id.c_str(),
                                                  branch.finished_level, branch.is_detached);
  return schemas::Encode(body, record, schemas::Skippable::kYes);
}

absl::StatusOr<engine::Branch> DecodeBranch(const engine::Payload& payload) {
  ASSIGN_OR_RETURN(const auto* record, schemas::DecodeAs<schemas::Branch>(payload));
  return engine::Branch{record->store_id()->str(), record->id()->str(), record->finished_level(),
                        record->detached()};
}

}  // namespace

engine::LineageFormat LineageFormat() {
  return {schemas::kLineageStream, EncodeBranch, DecodeBranch};
}

}  // namespace projections
