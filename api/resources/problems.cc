#include "api/resources/problems.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/dispatch/parameters.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

ProblemCode CodeOf(projections::RefusalReason reason) {
  switch (reason) {
    case projections::RefusalReason::kNotFound:
    case projections::RefusalReason::kParentNotFound:
      return ProblemCode::kNotFound;
    case projections::RefusalReason::kForbidden:
      return ProblemCode::kPermissionDenied;
    case projections::RefusalReason::kInvalidReport:
      return ProblemCode::kValidation;
    case projections::RefusalReason::kVersionMismatch:
      return ProblemCode::kVersionConflict;
    case projections::RefusalReason::kInvalidReference:
      return ProblemCode::kValidation;
    case projections::RefusalReason::kNameTaken:
      return ProblemCode::kConflict;
    case projections::RefusalReason::kMarkedForDeletion:
    case projections::RefusalReason::kActiveChildren:
    case projections::RefusalReason::kReferenced:
    case projections::RefusalReason::kNeedsReference:
    case projections::RefusalReason::kNotDeleting:
    case projections::RefusalReason::kObstacle:
      return ProblemCode::kStateConflict;
    case projections::RefusalReason::kInvalidSpec:
      return ProblemCode::kValidation;
    case projections::RefusalReason::kTooLarge:
    case projections::RefusalReason::kOverCap:
      return ProblemCode::kPayloadTooLarge;
  }
  return ProblemCode::kInternal;
}

FieldError Shown(const projections::FieldError& error) {
  return {error.field, error.message, std::nullopt, error.constraint};
}

// Reads what EntityTag has written. Anything else gives a version that no resource has.
projections::ResourceVersion VersionOfTag(std::string_view tag) {
  // A proxy that compresses makes tags weak. Ours name versions, not bytes, so they still hold.
  if (tag.starts_with("W/")) {
    tag.remove_prefix(2);
  }
  const auto take = [&tag](char before, std::uint64_t& number, int base) {
    if (!tag.starts_with(before)) {
      return false;
    }
    const auto [end, error] =
        std::from_chars(tag.data() + 1, tag.data() + tag.size(), number, base);
    tag.remove_prefix(static_cast<std::size_t>(end - tag.data()));
    return error == std::errc();
  };
  std::uint64_t position = 0;
  std::uint64_t status = 0;
  std::uint64_t digest = 0;
  const bool is_ours = take('"', position, 10) && take('-', status, 10) &&
                       (tag == "\"" || take('-', digest, 16)) && tag == "\"";
  return is_ours ? projections::ResourceVersion{engine::Position{position}, digest}
                 : projections::ResourceVersion();
}

}  // namespace

Problem ProblemOf(const projections::Refusal& refusal) {
  Problem problem;
  problem.code = CodeOf(refusal.reason);
  if (ProblemStatus(problem.code) >= 500) {
    problem.outcome = Outcome::kNone;
  }
  problem.detail = refusal.detail;
  for (const projections::FieldError& error : refusal.errors) {
    problem.errors.push_back(Shown(error));
  }
  return problem;
}

Problem ProblemWith(ProblemCode code, std::string detail) {
  Problem problem;
  problem.code = code;
  problem.detail = std::move(detail);
  return problem;
}

Problem FieldProblem(std::string_view field, std::string detail, std::string_view constraint) {
  Problem problem;
  problem.code = ProblemCode::kValidation;
  problem.errors.push_back({std::string(field), detail, std::nullopt, std::string(constraint)});
  problem.detail = std::move(detail);
  return problem;
}

Problem FieldProblem(const std::vector<projections::FieldError>& errors) {
  Problem problem;
  problem.code = ProblemCode::kValidation;
  for (const projections::FieldError& error : errors) {
    problem.detail += (problem.detail.empty() ? "" : "; ") + error.message;
    problem.errors.push_back(Shown(error));
  }
  return problem;
}

projections::ExpectedVersions IfMatch(const Request& request) {
  const std::vector<std::string_view> tags = HeaderItems(request, "If-Match");
  if (tags.empty() && request.Header("If-Match")) {
    return {projections::ResourceVersion()};  // A blank header matches no version.
  }
  if (std::ranges::all_of(tags, [](std::string_view tag) { return tag == "*"; })) {
    return {};
  }
  projections::ExpectedVersions versions(tags.size());
  std::ranges::transform(tags, versions.begin(), VersionOfTag);
  return versions;
}

}  // namespace api
