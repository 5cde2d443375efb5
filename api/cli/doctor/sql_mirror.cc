// Checks the SQL mirror: its database, the role's rights, its age and whose it is.

#include <absl/strings/str_format.h>

#include "api/cli/doctor/checks.h"
#include "api/cli/store/storage.h"
#include "api/common/text_file.h"
#include "api/mirror/tables.h"
#include "api/replica/cursor.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/postgres/admin/foreign_session.h"

namespace api::cli::doctor {
namespace {

// The alert HaloMirrorBehind has the same limit.
constexpr double kMaxMirrorLagSeconds = 60;
constexpr char kMirrorLagAdvice[] =
    "Run a server with --mirror-url-file, and look for `mirror was not updated` in its log.";

absl::StatusOr<mirror::MirrorInspection> ConnectAndInspectMirror(const DoctorFlags& flags) {
  engine::postgres::Options options;
  ASSIGN_OR_RETURN(options.url, ReadTextFile(flags.mirror_url_file));
  options.insecure_tls = flags.store.insecure_tls;
  options.application_name = "halo";
  ASSIGN_OR_RETURN(const auto connect, engine::postgres::ForeignConnector(options));
  ASSIGN_OR_RETURN(const auto session, connect([] { return true; }));
  return mirror::InspectMirror(*session);
}

// REQUIRES: a server runs on the store. It has made the key of cursors, so this writes nothing.
absl::StatusOr<bool> IsCursorOfStore(const std::string& cursor, const StorageFlags& flags) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags));
  ASSIGN_OR_RETURN(
      const auto seal,
      CursorSeal::Open(store->key_value(), engine::Deadline::After(std::chrono::seconds(30))));
  return seal->Read(cursor).has_value();
}

}  // namespace

void JudgeMirrorLag(const std::string& name, double seconds, Findings& findings) {
  const std::string what = absl::StrFormat("%s has a lag of %.0f s", name, seconds);
  if (seconds <= kMaxMirrorLagSeconds) {
    findings.Ok("mirror", what);
  } else {
    findings.Warn("mirror", what, kMirrorLagAdvice);
  }
}

void CheckMirror(const DoctorFlags& flags, StoreAccess access, Findings& findings) {
  if (flags.mirror_url_file.empty()) {
    if (findings.has_mirror &&
        std::ranges::count(findings.all, std::string("mirror"), &Finding::area) == 0) {
      findings.all.push_back(
          {Grade::kSkip, "mirror",
           "not checked; it needs --mirror-url-file, or the --server that has its lease"});
    }
    return;
  }
  const auto found = ConnectAndInspectMirror(flags);
  if (!found.ok()) {
    findings.Fail("mirror", "the mirror cannot be checked: " + engine::MessageOf(found.status()),
                  "Check its URL file, the password and that Postgres runs.");
    return;
  }
  if (!found->fault.empty()) {
    findings.Fail(
        "mirror", found->fault,
        "The role must own halo_mirror or have CREATE on the database, which must be in UTF8.");
    return;
  }
  if (!found->claim) {
    findings.Warn("mirror", "the mirror's tables are missing or not filled yet", kMirrorLagAdvice);
    return;
  }
  // CheckJournal reports a store that cannot be read.
  if (access.is_readable && access.is_served &&
      !IsCursorOfStore(found->claim->cursor, flags.store).value_or(true)) {
    findings.Fail(
        "mirror", "the mirror belongs to another store",
        "Use another database, or stop that store and run `delete from halo_mirror.position`.");
  }
  JudgeMirrorLag("the mirror", std::chrono::duration<double>(found->claim->age).count(), findings);
}

}  // namespace api::cli::doctor
