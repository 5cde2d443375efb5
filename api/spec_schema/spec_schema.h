// SpecSchema is the compiled schema of one kind's specs (docs/fleet/kinds.md).
// Immutable, so thread-safe; never blocks.

#pragma once

#include <memory>
#include <optional>

#include <absl/status/statusor.h>

#include "api/spec_schema/validator.h"

namespace api {

class SpecSchema {
 public:
  struct Verdict {
    std::vector<SchemaError> errors;
    bool rests_on_stored = false;  // Another stored spec could give another verdict.
  };

  // `schema` has all that it refers to. With `with_rules`, its defaults, list types and validation
  // rules apply. Fails with kInvalidArgument.
  static absl::StatusOr<std::shared_ptr<const SpecSchema>> Compile(JsonValue schema,
                                                                   bool with_rules);
  SpecSchema(JsonValue source, SchemaProgram program);

  // Compile makes the same schema of this.
  const JsonValue& source() const;
  // Whether it applies any default, list type or validation rule.
  bool has_rules() const;
  // Whether it runs any validation rule.
  bool has_expressions() const;
  // Whether the result of Check can depend on `stored`.
  bool has_transition_rules() const;
  // Each text names a rule that should apply and that Halo cannot run, with its place and the
  // cause.
  const std::vector<std::string>& unsupported() const;
  // Each text names a rule that runs but is probably a mistake, with its place and the cause.
  const std::vector<std::string>& warnings() const;

  // Fails if the spec would outgrow a record.
  absl::Status ApplyDefaults(JsonValue& spec) const;
  // `stored` is the JSON of the spec that this one replaces, or empty. Paths start with `spec`.
  std::vector<SchemaError> Check(const JsonValue& spec, std::string_view stored) const;
  // Gives the verdict on a write. It is that of Check, except that with rules a value that stays as
  // it is stored has to pass only the rules that use `oldSelf`.
  Verdict CheckChange(const JsonValue& spec, std::string_view stored) const;

  const SchemaProgram& program() const { return *program_; }

 private:
  // Returns the stored spec with today's defaults, if there is one.
  std::optional<JsonValue> OldSelf(std::string_view stored) const;

  JsonValue source_;
  std::shared_ptr<const SchemaProgram> program_;
};

}  // namespace api
