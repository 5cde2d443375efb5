#include "tests/fuzz/target.h"

#include <filesystem>
#include <fstream>
#include <stdexcept>

#include "tests/support/private_directory.h"

namespace fuzz {

std::span<const Target> Targets() {
  static constexpr Target kTargets[] = {
      {"search", Search},
      {"cel", Cel},
      {"json", Json},
      {"numbers", Numbers},
      {"times", Times},
      {"pattern", Pattern, /*compiles_schema_patterns=*/true},
      {"schema", Schema, /*compiles_schema_patterns=*/true},
      {"openapi", OpenApi, /*compiles_schema_patterns=*/true},
      {"http", Http},
      {"scim_filter", ScimFilter},
      {"scim_patch", ScimPatch},
      {"policy", Policy},
      {"policy_snapshot", PolicySnapshot},
      {"yaml_edit", YamlEdit},
      {"token", Token},
      {"cookie", Cookie},
      {"cursors", Cursors},
      {"postgres_url", PostgresUrl},
      {"snapshot_file", SnapshotFile},
      {"snapshot_state", SnapshotState},
      {"records", Records},
      {"format1", Format1},
      {"migration", Migration},
      {"tar", Tar},
      {"import", Import},
      {"audit_file", AuditFile},
  };
  return kTargets;
}

void Require(bool holds, std::string_view property) {
  if (!holds) {
    throw std::logic_error("broken property: " + std::string(property));
  }
}

bool Accepted(const absl::Status& status) {
  Require(status.ok() || !status.message().empty(), "a refusal has a message");
  return status.ok();
}

std::vector<std::string> Parts(std::string_view input) {
  constexpr std::string_view kSeparator = "\n====\n";
  std::vector<std::string> parts;
  for (std::size_t end = input.find(kSeparator); end != input.npos; end = input.find(kSeparator)) {
    parts.emplace_back(input.substr(0, end));
    input.remove_prefix(end + kSeparator.size());
  }
  parts.emplace_back(input);
  return parts;
}

std::string EmptyScratch() {
  static const auto scratch = support::PrivateDirectory::Make().value();
  const std::string path = scratch->path() + "/input";
  std::filesystem::remove_all(path);
  std::filesystem::create_directory(path);
  return path;
}

void WriteFile(const std::string& path, std::string_view bytes) {
  std::filesystem::create_directories(std::filesystem::path(path).parent_path());
  std::ofstream file(path, std::ios::binary);
  Require((file << bytes).flush().good(), "the scratch directory can be written");
}

}  // namespace fuzz
