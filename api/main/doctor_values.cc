#include "api/main/doctor_values.h"

#include <filesystem>
#include <sstream>

#include <absl/strings/str_format.h>
#include <re2/re2.h>
#include <sys/mman.h>
#include <unistd.h>

#include "api/common/faults.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/control/audit/export/config.h"
#include "api/control/shared/portal.h"
#include "api/main/variables.h"
#include "api/policy/proposals/process.h"
#include "api/spec_schema/yaml.h"
#include "engine/base/disk.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

// The chart's error has one line for each value, and Helm frames those lines with words of its own.
void AskChart(DoctorConfig& config) {
  static const RE2 frame(R"(^(Error: (execution error at \S+ )?|Use --debug.*|halo:$|- ))");
  if (std::error_code error; !std::filesystem::exists(config.chart, error)) {
    config.refusals.push_back(config.chart + " does not exist; give Halo's chart in --chart");
    return;
  }
  std::string errors;
  const auto rendered = proposals::RunProgram(
      ".", {"helm", "template", "--is-upgrade", "--values", config.values_file, "--", config.chart},
      {}, {.errors = &errors});
  if (rendered.ok()) {
    return;
  }
  if (errors.empty()) {
    errors = engine::MessageOf(rendered.status());
  }
  std::istringstream lines(errors);
  for (std::string line; std::getline(lines, line);) {
    RE2::Replace(&line, frame, "");
    if (!line.empty()) {
      config.refusals.push_back(config.values_file + ": " + line);
    }
  }
}

// The server reads such a section from a file, so the doctor gives it one in memory.
absl::Status InspectSection(const JsonValue& values, const std::string& key,
                            absl::Status (*read)(const std::string& path), DoctorConfig& config) {
  if (MapAt(values, key).empty()) {
    return absl::OkStatus();
  }
  const std::string json = CanonicalJson(ValueAt(values, key));
  const engine::Fd file(memfd_create("values", MFD_CLOEXEC));
  if (write(file.get(), json.data(), json.size()) != std::ssize(json)) {
    return engine::DiskError("cannot check " + key);
  }
  const std::string path = "/proc/self/fd/" + std::to_string(file.get());
  // Only the pods have the files that a section names.
  static const RE2 of_pods("cannot (be read|read|load)");
  for (const std::string& fault : FaultsOf(read(path))) {
    const std::string line = Substitute(fault, {{path + ": ", ""}});
    (RE2::PartialMatch(line, of_pods) ? config.doubts : config.refusals)
        .push_back(absl::StrFormat("%s: %s: %s", config.values_file, key, line));
  }
  return absl::OkStatus();
}

absl::Status InspectPassedSections(DoctorConfig& config) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(config.values_file));
  ASSIGN_OR_RETURN(const JsonValue values, JsonOfYaml(text));
  std::ranges::copy(NamesAt(values, "server.args"), std::back_inserter(config.server_flags));
  for (const JsonValue& variable : ListAt(values, "server.extraEnv")) {
    // An audit sink may have its secret in a variable of any name.
    const std::string name = TextAt(variable, "name");
    if (const absl::Status known = CheckVariables({{name, "set"}});
        !known.ok() &&
        CanonicalJson(ValueAt(values, "server.audit")).find(name) == std::string::npos) {
      config.refusals.push_back(
          absl::StrFormat("%s: server.extraEnv: %s", config.values_file, engine::MessageOf(known)));
    }
  }
  const auto read_portal = [](const std::string& path) { return LoadPortal(path).status(); };
  const auto read_audit = [](const std::string& path) {
    const auto any_secret = [](std::string_view /*variable*/) { return std::string(64, 'x'); };
    return ReadAuditConfig(path, any_secret).status();
  };
  RETURN_IF_ERROR(InspectSection(values, "server.portal", read_portal, config));
  return InspectSection(values, "server.audit", read_audit, config);
}

}  // namespace

void InspectChartValues(DoctorConfig& config) {
  if (config.values_file.empty()) {
    return;
  }
  AskChart(config);
  if (const absl::Status read = InspectPassedSections(config); !read.ok()) {
    config.refusals.push_back(config.values_file + ": " + engine::MessageOf(read));
  }
}

}  // namespace api::cli
