#include "api/control/shared/erasures.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/identity/user_id.h"
#include "engine/base/checksum.h"
#include "projections/documents.h"
#include "projections/people/sessions.h"

namespace api {
namespace {

std::string ErasureDocumentStart(std::uint64_t generation) {
  return absl::StrFormat(R"({"generation":%d,)", generation);
}

// Returns null while the erasure is unfinished.
const projections::Document* EndOfErasure(const schemas::SessionRevocation& revocation,
                                          const projections::Documents& documents) {
  const auto* end = documents.Find(ErasureDocumentId(schemas::Text(revocation.user())));
  return end != nullptr && end->body.starts_with(ErasureDocumentStart(revocation.generation()))
             ? end
             : nullptr;
}

}  // namespace

engine::DocumentId ErasureDocumentId(std::string_view erased_key) {
  return {kErasureKind, std::string(erased_key.substr(projections::kErasedPrefix.size()))};
}

std::string ErasureDocumentBody(std::uint64_t generation, engine::Tx tx) {
  return ErasureDocumentStart(generation) + absl::StrFormat(R"("tx":%d})", engine::Raw(tx));
}

absl::StatusOr<bool> IsBeingErased(const engine::View& view, std::string_view user) {
  // Damage to this stream must not lock out every device.
  const auto revocations = engine::ImageIn<projections::SessionRevocations>(view);
  if (!revocations.ok() || !(*revocations)->HasErasures()) {
    return false;
  }
  const auto* erased = (*revocations)->ErasureOf(CanonicalUser(user));
  if (erased == nullptr) {
    return false;
  }
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  return EndOfErasure(*erased, *documents) == nullptr;
}

absl::StatusOr<ErasureState> ErasureStateIn(const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<projections::SessionRevocations>(view));
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  ErasureState state;
  const projections::Document* newest = nullptr;
  for (const schemas::SessionRevocation* erased : revocations->Erasures()) {
    const projections::Document* end = EndOfErasure(*erased, *documents);
    if (end == nullptr) {
      state.unfinished.push_back(erased->user()->str());
    } else if (newest == nullptr || newest->version < end->version) {
      newest = end;
    }
  }
  if (newest != nullptr) {
    state.clean_from = static_cast<engine::Tx>(JsonFields(newest->body).Integer("tx"));
    state.mark = engine::Checksum64(newest->body);
  }
  return state;
}

}  // namespace api
