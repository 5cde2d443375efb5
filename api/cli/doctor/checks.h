// The checks of `halo doctor`. Each adds what it finds. They block.

#pragma once

#include <map>

#include "api/cli/doctor/doctor.h"
#include "api/control/shared/portal.h"
#include "api/policy/policy.h"
#include "engine/backend/engine.h"

namespace api::cli::doctor {

enum class Grade { kFail, kWarn, kSkip, kOk };

struct Finding {
  Grade grade;
  std::string area;
  std::string what;
  std::string advice = {};
};

struct Findings {
  void Fail(const char* area, std::string what, std::string advice);
  void Warn(const char* area, std::string what, std::string advice);
  // The report shows it only if the area has nothing worse.
  void Ok(const char* area, std::string what);
  // Returns the text that fits the owner of the store.
  const char* Either(const char* for_server, const char* for_program) const {
    return is_program ? for_program : for_server;
  }

  bool is_program = false;  // The store belongs to a program that uses the library.
  std::vector<Finding> all;
  std::map<std::string, std::string> policy_digests;   // The keys are URLs and directories.
  std::string store_id;                                // It is set if the store was read.
  bool has_mirror = false;                             // A server has --mirror-url-file.
  std::map<std::string, GrantTargets> grant_targets;   // The keys are servers.
  std::optional<std::set<std::string>> journal_kinds;  // It is set if the store was read.
};

inline constexpr char kRefusalAdvice[] = "Correct the setting, or a server will not start.";

// database.cc: it returns whether the journal can be read, and whether servers run on it.
struct StoreAccess {
  bool is_readable = false;
  bool is_served = false;
};
StoreAccess CheckDatabase(const StorageFlags& store, Findings& findings);

// store.cc
StoreAccess CheckDataDirectory(const std::string& dir, Findings& findings);
void CheckJournal(const DoctorFlags& flags, bool is_served, Findings& findings);

// lineage.cc. `expected_id` may be empty.
absl::Status CheckLineage(engine::Engine& store, const std::string& expected_id,
                          Findings& findings);

// streams.cc
inline constexpr char kDamageAdvice[] =
    "Keep the running replicas, and follow HaloCheckpointFault in docs/operations.md.";
inline constexpr char kProgramDamageAdvice[] =
    "Keep a copy, and restore a backup (docs/library/running.md).";
Finding FailedVerification();
// Whether the stream is short enough to be read while servers use the store.
bool IsShortStream(const engine::StreamTail& tail);
// Reads the streams of a store that is being served. Returns the names of those that it left out.
absl::StatusOr<std::vector<std::string>> VerifyServedStreams(engine::Journal& journal,
                                                             Findings& findings);
void CheckReportedFaults(engine::KeyValue& rows, Findings& findings);
absl::Status ReportStreamSizes(engine::Journal& journal, engine::Timestamp now, Findings& findings);

// server.cc
void CheckServer(const std::string& url, const DoctorFlags& flags, Findings& findings);

// backlog.cc. The metrics name `stuck_kinds` even to a caller who is no admin.
void CheckBacklog(const ServerFlags& server, const std::set<std::string>& stuck_kinds,
                  Findings& findings);

// sql_mirror.cc. Call CheckMirror after CheckServer.
void CheckMirror(const DoctorFlags& flags, StoreAccess access, Findings& findings);
void JudgeMirrorLag(const std::string& name, double seconds, Findings& findings);

// files.cc
void CheckFiles(const DoctorFlags& flags, Findings& findings);

// teams.cc. Call CheckTeamsOfPolicy after the checks of the store and the servers.
void NoteKindsOfJournal(engine::Journal& journal, Findings& findings);
void CheckTenantsOfJournal(engine::Journal& journal, const TenantOptions& tenants,
                           Findings& findings);
void CheckTeamsOfServer(const std::string& name, const ServerFlags& server, Findings& findings);
void CheckTeamsOfPolicy(const policy::Policy& policy, const DoctorConfig& config,
                        Findings& findings);

// forge.cc
void CheckForges(const DoctorFlags& flags, Findings& findings);

// issuers.cc. `portal` is null without --portal-config.
void CheckLogin(const policy::Policy& policy, const Portal* portal, Findings& findings);
void CheckWorkloadIssuers(const policy::Policy& policy, const Portal& portal, Findings& findings);

// registry.cc
void CheckReleases(const policy::Policy& policy, const Portal& portal, Findings& findings);

// rules.cc has the rules that hold wherever a fact came from.
void JudgeCertificates(const std::string& name, const std::string& pem, Findings& findings);
void JudgeClock(const std::string& name, double store_ahead_seconds, Findings& findings);
void JudgeOrderTime(double ahead_seconds, Findings& findings);
void JudgeVersions(const std::map<std::string, int>& replicas, Findings& findings);
void JudgeUnenforced(const std::string& section, Findings& findings);
void JudgeSink(const std::string& name, std::uint64_t lag, const std::string& error,
               Findings& findings);

}  // namespace api::cli::doctor
