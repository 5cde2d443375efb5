// The commands of `halo` on resources (docs/fleet/files.md). One thread; they block.

#pragma once

#include "api/cli/core/command.h"
#include "api/cli/resources/targets.h"

namespace api::cli {

void AddResourceCommands(Command& halo);

namespace resources {

struct GetFlags : TargetFlags {
  std::optional<std::string> as_of;
  bool watches = false;
  bool shows_reports = false;
};
absl::Status Get(const GetFlags& flags, Format format, std::ostream& out);

struct FileFlags {
  std::vector<std::string> files;
  bool is_recursive = false;
};
void AddFileOptions(Command& command, FileFlags& flags, bool is_required);

// Fails with kInvalidArgument unless exactly one of the two names the resources.
absl::Status CheckNamesOrFiles(const TargetFlags& names, const FileFlags& files);

struct ApplyFlags : ClientFlags, FileFlags {
  bool prunes = false;
  bool takes_over = false;
  std::optional<std::string> selector;
  bool is_dry_run = false;
};
absl::Status Apply(const ApplyFlags& flags, Format format, std::ostream& out);
// Fails with kAborted and no message if there are differences, and otherwise with
// kInvalidArgument, so that `halo` exits as diff(1) does.
absl::Status Diff(const ApplyFlags& flags, Format format, std::ostream& out);

struct DeleteFlags : TargetFlags, FileFlags {
  bool forces = false;
  bool skips_delay = false;
  bool ignores_missing = false;
};
absl::Status Delete(const DeleteFlags& flags, Format format, std::ostream& out);

absl::Status History(const TargetFlags& flags, Format format, std::ostream& out);

struct ConsentFlags {
  bool is_confirmed = false;
  bool is_dry_run = false;
};

struct RevertFlags : TargetFlags, ConsentFlags {
  std::optional<std::uint64_t> generation;
  std::optional<std::string> as_of;
};
absl::Status Revert(const RevertFlags& flags, Format format, std::ostream& out);

struct RestoreFlags : TargetFlags, ConsentFlags {};
absl::Status Restore(const RestoreFlags& flags, Format format, std::ostream& out);

struct UndoFlags : ClientFlags, ConsentFlags {
  std::string actor;
  std::string since;
  std::optional<std::string> until;
};
absl::Status Undo(const UndoFlags& flags, Format format, std::ostream& out);

// Reads the value of --timeout. Fails with kInvalidArgument.
absl::StatusOr<engine::Duration> ParseTimeout(const std::string& text);

struct WaitFlags : TargetFlags, FileFlags {
  std::string goal;
  std::string timeout = "30s";
};
absl::Status Wait(const WaitFlags& flags, Format format, std::ostream& out);

}  // namespace resources
}  // namespace api::cli
