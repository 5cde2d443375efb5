#include "api/shadow/file_store.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <map>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/common/durable_file.h"
#include "api/common/json.h"
#include "api/shadow/pair_file.h"
#include "api/shadow/raw_json.h"
#include "engine/base/bytes.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/mutex.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"

namespace api::shadow {
namespace {

using engine::Deadline;
using engine::MutexLock;

std::string LineOfFile(const std::string& path, int number) {
  std::ifstream file(path);
  std::string line;
  for (int i = 0; i < number; ++i) {
    std::getline(file, line);
  }
  return line;
}

std::string FirstLineOf(const ShadowJob& job) {
  std::string head;
  JsonWriter json(head);
  json.BeginObject().Key("id").String(job.id);
  json.Key("time").String(engine::FormatTimestamp(engine::SystemClock().Now()));
  json.Key("experiment").String(job.experiment).Key("reserved").Int(job.reserved).EndObject();
  return head + "\n";
}

std::string SpendLine(std::int64_t spent) {
  return absl::StrFormat("%019d\n", spent);
}

class FileStore final : public ShadowStore {
 public:
  FileStore(const std::string& path, const std::string& scope)
      : path_(path),
        folder_(path + ".jobs/"),
        spend_path_(folder_ + ".spent-" + engine::ToHex(engine::Sha256Of(scope).substr(0, 16))) {}

  absl::Status Open() {
    RETURN_IF_ERROR(AppendLines(path_, ""));
    chmod(path_.c_str(), 0600);  // This fails on volumes that have no modes.
    if (mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) {
      return engine::DiskError("cannot create " + folder_);
    }
    folder_lock_ = engine::Fd(open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!GUARD("shadow.one-writer", flock(folder_lock_.get(), LOCK_EX | LOCK_NB) == 0)) {
      return errno == EWOULDBLOCK
                 ? absl::FailedPreconditionError("another halo-shadow is writing to " + path_)
                 : engine::DiskError("cannot lock " + folder_);
    }
    MutexLock lock(mutex_);
    RETURN_IF_ERROR(LoadSpend());
    ASSIGN_OR_RETURN(const auto unfinished, IdsIn(".tmp"));
    for (const std::string& id : unfinished) {
      unlink(PathOf(id, ".tmp").c_str());
    }
    ASSIGN_OR_RETURN(left_queued_, LoadJobs(".queued"));
    ASSIGN_OR_RETURN(left_started_, LoadJobs(".started"));
    if (!GUARD("shadow.recover-pairs", left_started_.empty())) {
      ASSIGN_OR_RETURN(const auto settled, RecoverPairs(path_, left_started_));
      for (const std::string& id : settled) {
        unlink(PathOf(id, ".started").c_str());
        Close(id, 0);
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<ShadowTotals> Totals(Deadline) override {
    MutexLock lock(mutex_);
    return totals_;
  }

  absl::StatusOr<bool> Reserve(const ShadowJob& job, std::int64_t cap, Deadline) override {
    MutexLock lock(mutex_);
    if (!GUARD("shadow.file-cap", totals_.Admits(job.reserved, cap))) {
      return false;
    }
    const std::string draft = PathOf(job.id, ".tmp");
    absl::Status status = AppendLines(draft, FirstLineOf(job) + job.payload + "\n");
    if (status.ok()) {
      status = RenameDurably(draft, PathOf(job.id, ".queued"));
    }
    if (!status.ok()) {
      unlink(draft.c_str());
      return status;
    }
    open_[job.id] = {{job.id, job.experiment, job.reserved}, ".queued"};
    totals_.reserved += job.reserved;
    return true;
  }

  absl::StatusOr<bool> Start(const std::string& id, Deadline) override {
    MutexLock lock(mutex_);
    RETURN_IF_ERROR(Move(id, ".started"));
    open_.at(id).has_run = true;
    return true;
  }

  // The pair's line is the commit: Open completes what a crash leaves undone after it.
  absl::StatusOr<Settlement> Settle(const ShadowPair& pair, Deadline) override {
    MutexLock pairs_lock(pairs_mutex_);
    MutexLock lock(mutex_);
    RETURN_IF_ERROR(SaveSpendWith(pair.cost));
    RETURN_IF_ERROR(AppendLines(path_, pair.row + "\n"));
    unlink(PathOf(pair.id, ".started").c_str());
    Close(pair.id, pair.cost);
    return Settlement::kCharged;
  }

  // The lock on the folder holds all jobs for as long as the process lives.
  absl::Status Heartbeat(const std::vector<std::string>&, Deadline) override {
    return absl::OkStatus();
  }
  absl::Status HandOver(Deadline) override { return absl::OkStatus(); }

  MaybeJob Adopt(Deadline) override {
    MutexLock lock(mutex_);
    if (left_queued_.empty()) {
      return std::nullopt;
    }
    ShadowJob job = open_.at(*left_queued_.begin()).job;
    left_queued_.erase(job.id);
    job.payload = LineOfFile(PathOf(job.id, ".queued"), 2);
    return job;
  }

  MaybeJob ChargeLost(const std::string& id, Deadline) override {
    MutexLock lock(mutex_);
    if (id.empty() && left_started_.empty()) {
      return std::nullopt;
    }
    ShadowJob job = open_.at(id.empty() ? *left_started_.begin() : id).job;
    left_started_.insert(job.id);  // A later call finds it there if this one fails.
    job.reserved = open_.at(job.id).has_run ? job.reserved : 0;
    RETURN_IF_ERROR(SaveSpendWith(job.reserved));
    RETURN_IF_ERROR(Move(job.id, ".lost"));
    Close(job.id, job.reserved);
    return job;
  }

  absl::StatusOr<std::int64_t> Prune(engine::Timestamp before) override {
    MutexLock pairs_lock(pairs_mutex_);
    ASSIGN_OR_RETURN(const auto lost, IdsIn(".lost"));
    for (const std::string& id : lost) {
      if (IsRowOlder(LineOfFile(PathOf(id, ".lost"), 1), before)) {
        unlink(PathOf(id, ".lost").c_str());
      }
    }
    return PrunePairs(path_, folder_ + "pairs.tmp", before);
  }

  absl::StatusOr<engine::Timestamp> Now(Deadline) override { return engine::SystemClock().Now(); }

  absl::StatusOr<std::string> LoadClockCheckpoint(Deadline) override {
    return LineOfFile(folder_ + ".clock", 1);
  }

  absl::Status SaveClockCheckpoint(const std::string& text, Deadline) override {
    return ReplaceFile(folder_ + ".clock", folder_ + ".clock.tmp", text, "cannot save the time");
  }

 private:
  struct OpenJob {
    ShadowJob job;
    const char* state;
    bool has_run = false;
  };

  std::string PathOf(const std::string& id, const char* state) const {
    return folder_ + id + state;
  }

  absl::StatusOr<std::set<std::string>> IdsIn(std::string_view state) const {
    ASSIGN_OR_RETURN(const auto names, engine::NamesIn(folder_lock_.get(), folder_));
    std::set<std::string> ids;
    for (const std::string& name : names) {
      if (name.ends_with(state) && !name.starts_with('.')) {
        ids.insert(name.substr(0, name.size() - state.size()));
      }
    }
    return ids;
  }

  absl::StatusOr<std::set<std::string>> LoadJobs(const char* state)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    ASSIGN_OR_RETURN(auto ids, IdsIn(state));
    for (const std::string& id : ids) {
      const std::string line = LineOfFile(PathOf(id, state), 1);
      const RawObject head(CheckJson(line).ok() ? std::string_view(line) : "");
      const ShadowJob job{id, head.Text("experiment"), head.Largest({"reserved"})};
      if (head.members.empty() || job.reserved > kMaxShadowAmount - totals_.reserved ||
          !open_.emplace(id, OpenJob{job, state, std::string_view(state) == ".started"}).second) {
        return absl::DataLossError(PathOf(id, state) + " is damaged; remove it to start");
      }
      totals_.reserved += job.reserved;
    }
    return ids;
  }

  absl::Status LoadSpend() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (access(spend_path_.c_str(), F_OK) != 0 && errno == ENOENT) {
      RETURN_IF_ERROR(
          ReplaceFile(spend_path_, spend_path_ + ".tmp", SpendLine(0), "cannot save the spend"));
    }
    spend_file_ = engine::Fd(open(spend_path_.c_str(), O_WRONLY | O_CLOEXEC));
    if (spend_file_.get() < 0) {
      return engine::DiskError("cannot write " + spend_path_);
    }
    const std::string line = LineOfFile(spend_path_, 1);
    std::from_chars(line.data(), line.data() + line.size(), totals_.spent);
    if (totals_.spent < 0 || totals_.spent > kMaxShadowAmount ||
        SpendLine(totals_.spent) != line + "\n") {
      return absl::DataLossError(spend_path_ +
                                 " is damaged; remove it to start with nothing spent");
    }
    return absl::OkStatus();
  }

  // This comes before a job ends, so a crash can only charge too much. It writes in place, which
  // needs no free space.
  absl::Status SaveSpendWith(std::int64_t charge) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::string line = SpendLine(std::min(totals_.spent + charge, kMaxShadowAmount));
    return pwrite(spend_file_.get(), line.data(), line.size(), 0) == std::ssize(line) &&
                   fdatasync(spend_file_.get()) == 0
               ? absl::OkStatus()
               : engine::DiskError("cannot write " + spend_path_);
  }

  // Gives a job its next state and drops its payload. This needs no free space.
  absl::Status Move(const std::string& id, const char* state)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const std::string path = PathOf(id, state);
    const std::string before = PathOf(id, open_.at(id).state);
    if (access(before.c_str(), F_OK) != 0) {  // A removed file must not stall the worker.
      RETURN_IF_ERROR(AppendLines(before, FirstLineOf(open_.at(id).job)));
    }
    RETURN_IF_ERROR(RenameDurably(before, path));
    open_.at(id).state = state;
    return truncate(path.c_str(), std::ssize(LineOfFile(path, 1)) + 1) == 0
               ? absl::OkStatus()
               : engine::DiskError("cannot write " + path);
  }

  void Close(const std::string& id, std::int64_t charge) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    totals_.reserved -= open_.at(id).job.reserved;
    totals_.spent = std::min(totals_.spent + charge, kMaxShadowAmount);
    open_.erase(id);
    left_started_.erase(id);
  }

  const std::string path_;
  const std::string folder_;
  const std::string spend_path_;
  engine::Fd folder_lock_;
  engine::Fd spend_file_;
  engine::Mutex pairs_mutex_;  // Guards the pair file, and is taken first.
  engine::Mutex mutex_;
  ShadowTotals totals_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, OpenJob> open_ ABSL_GUARDED_BY(mutex_);
  // These open jobs are abandoned.
  std::set<std::string> left_queued_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> left_started_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

absl::StatusOr<std::unique_ptr<ShadowStore>> OpenFileStore(const std::string& path,
                                                           const std::string& scope) {
  std::error_code error;
  if (std::filesystem::exists(path, error) && !std::filesystem::is_regular_file(path, error)) {
    return absl::FailedPreconditionError(path + " is not a regular file");
  }
  // Pruning replaces the file, and must not replace a link to it.
  const std::string real =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  auto store = std::make_unique<FileStore>(error ? path : real, scope);
  RETURN_IF_ERROR(store->Open());
  return store;
}

}  // namespace api::shadow
