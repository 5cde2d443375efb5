#include "engine/postgres/journal/barrier.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "engine/base/status_macros.h"
#include "engine/postgres/sql/schema.h"

namespace engine::postgres::inline libhalo {

absl::StatusOr<bool> RaiseBarrierOn(const Source& source, const Result& applied, int schema) {
  const auto is_raised = [schema](const AppliedMigration& migration) {
    return migration.version == schema && migration.min_binary_schema >= schema;
  };
  if (std::ranges::any_of(AppliedIn(applied), is_raised)) {
    return false;
  }
  std::vector<Step> steps;
  // The lock waits for an append that has passed the trigger already.
  steps.push_back(
      {source.statements.lock, Params().Int64(LimitsFor(source.deadline).statement_ms)});
  const Statement raise{
      "", absl::StrFormat(
              "update halo_schema_migrations set min_binary_schema = %1$d where version = %1$d",
              schema)};
  steps.push_back({raise, {}});
  RETURN_IF_ERROR(WritePresent(source, std::move(steps), source.deadline.Remaining()).status());
  return true;
}

}  // namespace engine::postgres::inline libhalo
