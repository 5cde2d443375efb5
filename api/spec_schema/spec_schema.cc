#include "api/spec_schema/spec_schema.h"

#include "api/spec_schema/compiler.h"
#include "engine/base/status_macros.h"

namespace api {

absl::StatusOr<std::shared_ptr<const SpecSchema>> SpecSchema::Compile(const JsonValue& schema,
                                                                      bool /*with_rules*/) {
  SchemaIndex index(schema);
  const SchemaPlace root{&schema, "", "#"};
  RETURN_IF_ERROR(index.Add(root, SchemaDialect::k202012));
  ASSIGN_OR_RETURN(SchemaProgram program,
                   CompileSchema(index, root, {SchemaDialect::k202012, true}));
  return std::make_shared<const SpecSchema>(schema, std::move(program));
}

SpecSchema::SpecSchema(JsonValue source, SchemaProgram program)
    : source_(std::move(source)),
      program_(std::make_shared<const SchemaProgram>(std::move(program))) {}

const JsonValue& SpecSchema::source() const {
  return source_;
}
bool SpecSchema::has_rules() const {
  return false;
}
bool SpecSchema::has_transition_rules() const {
  return false;
}
const std::vector<std::string>& SpecSchema::unsupported() const {
  return program_->unsupported;
}
absl::Status SpecSchema::ApplyDefaults(JsonValue& /*spec*/) const {
  return absl::OkStatus();
}
std::vector<SchemaError> SpecSchema::Check(const JsonValue& spec,
                                           std::string_view /*stored*/) const {
  return CheckAgainst(*program_, spec, "spec");
}

}  // namespace api
