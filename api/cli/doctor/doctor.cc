#include "api/cli/doctor/doctor.h"

#include <algorithm>
#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/cli/control/forge_flags.h"
#include "api/cli/core/report.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/cli/doctor/checks.h"
#include "api/common/json_path.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace doctor {
namespace {

// Among findings of one grade, an earlier area comes first, because it may cause the later ones.
constexpr std::pair<const char*, const char*> kAreas[] = {
    {"config", ""},
    {"database", ""},
    {"rights", ""},
    {"store", ""},
    {"history", ""},
    {"journal", "a readable store in --data-dir or --database-url-file"},
    {"disk", "--data-dir or --database-url-file"},
    {"server", "--server"},
    {"access", ""},
    {"tokens", ""},
    {"limits", ""},
    {"clocks", "a readable store, or a --server with /metrics"},
    {"versions", "a migrated database, or a --server with /metrics"},
    {"kinds", ""},
    {"adapters", ""},
    {"deletions", ""},
    {"certificates", "--cert-file, or --server with an https URL"},
    {"policy", "--policy-dir, or a --server that has a policy"},
    {"teams", ""},
    {"portal", ""},
    {"forge", ""},
    {"login", "--policy-dir with identity.issuer"},
    {"workloads", "--policy-dir with workloads.issuers"},
    {"releases", "--policy-dir with rings, and --portal-config with a registry"},
    {"mirror", ""},
    {"sinks", "--audit-config and the store, or the API's --server and HALO_TOKEN"},
    {"streams", ""}};

void JudgeConfig(const DoctorConfig& config, Findings& findings) {
  for (const std::string& refusal : config.refusals) {
    findings.Fail("config", refusal, kRefusalAdvice);
  }
  for (const std::string& doubt : config.doubts) {
    findings.Warn("config", doubt,
                  config.values_file.empty()
                      ? "Correct it, unless the server has other files, variables or flags. Give "
                        "its flags after `--`."
                      : "Ignore it if the pod has what is missing here, such as a mounted file.");
  }
  if (!config.values_file.empty()) {
    findings.Ok("config", "the chart accepts " + config.values_file);
  }
  if (!config.path.empty()) {
    findings.Ok("config", config.path + " is valid");
  } else if (config.grant_targets) {
    findings.Ok("config", "the server's flags and variables are valid");
  }
}

void CheckPoliciesAgree(Findings& findings) {
  const auto& digests = findings.policy_digests;
  for (const auto& [place, digest] : digests) {
    if (digest != digests.begin()->second) {
      findings.Warn(
          "policy",
          absl::StrFormat("%s and %s have different policies", digests.begin()->first, place),
          "If this lasts, check how the policy directory is synchronised.");
      return;
    }
  }
}

JsonArray WorstFirst(const Findings& findings) {
  constexpr const char* kGradeNames[] = {"fail", "warn", "skip", "ok"};
  std::vector<Finding> shown;
  for (const auto& [area, how] : kAreas) {
    const auto has_at_least = [&findings, name = area](Grade grade) {
      return std::ranges::any_of(findings.all, [&](const Finding& other) {
        return other.area == name && other.grade <= grade;
      });
    };
    for (const Finding& finding : findings.all) {
      // The area `config` names the faults of a file too, after the flag of that file.
      const bool is_repeated = std::ranges::any_of(shown, [&finding](const Finding& other) {
        return other.what == finding.what ||
               (other.area == "config" && other.grade == finding.grade &&
                other.what.ends_with(": " + finding.what));
      });
      if (finding.area == area && !is_repeated &&
          (finding.grade != Grade::kOk || !has_at_least(Grade::kWarn))) {
        shown.push_back(finding);
      }
    }
    // A program has no server, policy or sinks to miss.
    if (*how != '\0' && !has_at_least(Grade::kOk) && !findings.is_program) {
      shown.push_back({Grade::kSkip, area, std::string("not checked; it needs ") + how});
    }
  }
  JsonArray list;
  for (const Grade grade : {Grade::kFail, Grade::kWarn, Grade::kSkip, Grade::kOk}) {
    for (const Finding& finding : shown) {
      if (finding.grade == grade) {
        list.push_back(JsonObject{{"grade", kGradeNames[static_cast<int>(grade)]},
                                  {"area", finding.area},
                                  {"what", Printable(finding.what)},
                                  {"advice", finding.advice}});
      }
    }
  }
  return list;
}

void PrintFindings(const JsonValue& result, std::ostream& out) {
  for (const JsonValue& finding : ListAt(result, "findings")) {
    const std::string grade = Cell(finding, "grade");
    out << Toned(out, ToneOfState(grade), absl::StrFormat("%-5s", grade))
        << absl::StrFormat(" %-13s %s\n", Cell(finding, "area"), Cell(finding, "what"));
    if (const std::string advice = Cell(finding, "advice"); !advice.empty()) {
      out << std::string(20, ' ') << advice << "\n";
    }
  }
}

}  // namespace

void Findings::Fail(const char* area, std::string what, std::string advice) {
  all.push_back({Grade::kFail, area, std::move(what), std::move(advice)});
}

void Findings::Warn(const char* area, std::string what, std::string advice) {
  all.push_back({Grade::kWarn, area, std::move(what), std::move(advice)});
}

void Findings::Ok(const char* area, std::string what) {
  all.push_back({Grade::kOk, area, std::move(what)});
}

}  // namespace doctor

absl::Status Doctor(const DoctorFlags& given, Format format, std::ostream& out) {
  DoctorFlags flags = given;
  flags.expected_store = engine::LowerCase(engine::Trim(given.expected_store, " \t\r\n"));
  StorageFlags& store = flags.store;
  const bool has_database = !store.database_url_file.empty() || !store.database_url.empty();
  if (!store.data_dir.empty() && has_database) {
    return absl::InvalidArgumentError("name only one of --data-dir and --database-url-file");
  }
  if (flags.servers.empty() && flags.cert_files.empty() && !has_database &&
      flags.config.refusals.empty() && flags.config.server_flags.empty() &&
      (store.data_dir + flags.policy_dir + flags.portal_config + flags.audit_config +
       flags.repo_directory + flags.mirror_url_file + flags.config.path + flags.config.values_file)
          .empty()) {
    if (std::error_code error; std::filesystem::exists("halo-data", error)) {
      store.data_dir = "./halo-data";
    } else if (HasServer({})) {
      ASSIGN_OR_RETURN(flags.servers.emplace_back(), BaseUrl({}));
    } else {
      return absl::InvalidArgumentError(
          "name --server, --data-dir or --database-url-file, or run `halo login URL`");
    }
  }
  engine::SetLogLevel(engine::Severity::kError);  // The report has what the warnings would say.
  doctor::Findings findings;
  doctor::JudgeConfig(flags.config, findings);
  doctor::StoreAccess access;
  if (has_database) {
    access = doctor::CheckDatabase(store, findings);
  } else if (!store.data_dir.empty()) {
    access = doctor::CheckDataDirectory(store.data_dir, findings);
  }
  if (access.is_readable) {
    doctor::CheckJournal(flags, access.is_served, findings);
  } else if (!flags.expected_store.empty()) {
    findings.all.push_back(
        {doctor::Grade::kSkip, "store", "not checked; --expect-store needs a readable store"});
  }
  for (const std::string& url : flags.servers) {
    doctor::CheckServer(url, flags, findings);
  }
  doctor::CheckMirror(flags, access, findings);
  doctor::CheckFiles(flags, findings);
  doctor::CheckForges(flags, findings);
  doctor::CheckPoliciesAgree(findings);
  const JsonArray list = doctor::WorstFirst(findings);
  const auto failures = std::ranges::count_if(
      list, [](const JsonValue& finding) { return TextAt(finding, "grade") == "fail"; });
  RETURN_IF_ERROR(PrintResult(JsonObject{{"healthy", failures == 0}, {"findings", list}}, format,
                              out, doctor::PrintFindings));
  return failures == 0 ? absl::OkStatus()
                       : absl::AbortedError(absl::StrFormat("%d of the checks failed", failures));
}

// It reads the server's own variables, so that it needs no flags beside one.
void AddDoctorFlags(Command& doctor, DoctorFlags& flags) {
  doctor.Add("--config", &flags.config.path, "the server's configuration file",
             {.variable = "HALO_CONFIG"});
  doctor.Add("--values", &flags.config.values_file,
             "the values of a Helm release; the check runs `helm template`");
  doctor.Add("--chart", &flags.config.chart, "Halo's chart, for --values (deploy/helm/halo)");
  doctor.Add("--server", &flags.servers, "a running server; repeat it for each replica",
             {.one_at_a_time = true, .variable = "HALO_SERVER"});
  doctor.Add("--ca-file", &flags.ca_file, "further CA certificates to trust, in PEM");
  AddStorageFlags(doctor, flags.store);
  doctor.Find("--data-dir").rules.variable = "HALO_DATA_DIR";
  doctor.Find("--database-url-file").rules.variable = "HALO_DATABASE_URL_FILE";
  doctor.Find("--database-insecure-tls").rules.variable = "HALO_DATABASE_INSECURE_TLS";
  doctor.Add("--expect-store", &flags.expected_store, "the id that the store must have",
             {.variable = "HALO_EXPECT_STORE"});
  doctor.Add("--policy-dir", &flags.policy_dir, "the policy directory",
             {.variable = "HALO_POLICY_DIR"});
  doctor.Add("--portal-config", &flags.portal_config,
             "the server's file with the registry and the client's secret",
             {.variable = "HALO_PORTAL_CONFIG"});
  doctor.Add("--policy-repo-dir", &flags.repo_directory, "the controller's clone",
             {.variable = "HALO_POLICY_REPO_DIR"});
  doctor.Add("--policy-repo-base", &flags.repo_base, "the base of its pull requests (main)",
             {.variable = "HALO_POLICY_REPO_BASE"});
  AddForgeFlags(doctor, flags.forge);
  doctor.Add("--audit-config", &flags.audit_config, "the file with the audit's sinks",
             {.variable = "HALO_AUDIT_CONFIG"});
  doctor.Add("--mirror-url-file", &flags.mirror_url_file, "the file with the SQL mirror's URL",
             {.variable = "HALO_MIRROR_URL_FILE"});
  doctor.Add("--cert-file", &flags.cert_files, "a certificate in PEM; repeat it for more",
             {.one_at_a_time = true, .variable = "HALO_SERVER_HTTPS_CERT_FILE"});
  doctor.Add("SERVER_FLAGS", &flags.config.server_flags,
             "after `--`, the flags that you give to `halo-server serve`");
}

}  // namespace api::cli
