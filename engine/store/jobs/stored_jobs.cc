#include "engine/store/jobs/stored_jobs.h"

#include <algorithm>
#include <map>
#include <set>

#include "engine/store/jobs/admin.h"
#include "engine/store/jobs/event_marks.h"
#include "engine/store/jobs/job_pause.h"
#include "engine/store/jobs/renaming.h"
#include "engine/store/own_streams.h"
#include "engine/tables/table_image.h"

namespace engine::inline libhalo {
namespace {

std::string HostOfLeader(const Pulse& pulse, const std::string& lease) {
  const Replica* newest = nullptr;
  for (const Replica& replica : pulse.replicas) {
    if (std::ranges::count(replica.leases, lease) > 0 &&
        (newest == nullptr || replica.at > newest->at)) {
      newest = &replica;
    }
  }
  return newest == nullptr ? "" : newest->host;
}

class JobFinder {
 public:
  JobFinder(Engine& engine, const View& view, std::vector<StreamTail> tails, Deadline deadline)
      : engine_(engine), view_(view), tails_(std::move(tails)), deadline_(deadline) {}

  // A job's lease changes with its streams. So add the newer leases first: a job is left out if
  // another has one of its checkpoints, unless it is led.
  absl::Status Add(const std::string& lease, bool is_led) {
    StoredJob job{.lease = lease, .is_led = is_led};
    ASSIGN_OR_RETURN(const bool is_renamed, AddPlaces(job));
    job.pause_names.push_back(lease);
    job.is_paused = HasPause(view_, job.pause_names);
    const auto is_listed = [this](const std::string& name) { return listed_.contains(name); };
    const bool is_replaced = std::ranges::any_of(job.pause_names, is_listed);
    if (!is_led && (is_replaced || (is_renamed && !job.is_paused))) {
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const auto error, ReadJobError(engine_.key_value(), lease, deadline_));
    job.last_error = error.value_or(absl::OkStatus());
    listed_.insert(job.pause_names.begin(), job.pause_names.end());
    AddPausesOfFormerNames(job);
    jobs_.push_back(std::move(job));
    return absl::OkStatus();
  }

  // A copy of a store has no leases, and neither has a job that was paused from its start. The
  // checkpoints that a listed job has left in other streams make no further job.
  absl::Status AddJobsWithoutLeases() {
    std::map<std::string, std::map<StreamId, std::string>> streams_by_name;
    for (const TableRowPtr& row : checkpoints()) {
      if (IsEventMark(row->key)) {
        break;
      }
      const std::optional<std::string> paused = PausedNameIn(row->key);
      const std::string key = paused.value_or(row->key);
      const std::size_t slash = key.rfind('/');
      if (const auto streams = StreamsOfLease(engine_.journal().catalogue(), key);
          streams.size() == 1 && !listed_.contains(key) &&
          (paused || !IsNameListed(key.substr(0, slash)))) {
        streams_by_name[key.substr(0, slash)][streams.begin()->second] = key.substr(slash + 1);
      } else if (paused) {
        RETURN_IF_ERROR(Add(key, /*is_led=*/false));
      }
    }
    for (const auto& [name, streams] : streams_by_name) {
      std::string lease = name;
      for (const auto& [id, stream] : streams) {
        lease += (id == streams.begin()->first ? "/" : ".") + stream;
      }
      RETURN_IF_ERROR(Add(lease, /*is_led=*/false));
    }
    return absl::OkStatus();
  }

  std::vector<StoredJob> TakeJobs() { return std::move(jobs_); }

 private:
  const TableTree::Snapshots& checkpoints() const {
    return TableImage::In(view_, CheckpointTable()).rows_in_memory();
  }

  bool IsNameListed(const std::string& name) const {
    return std::ranges::count(jobs_, name, &StoredJob::name) > 0;
  }

  // A job obeys the pause of its former name, so it shows that, and resuming it ends that too.
  void AddPausesOfFormerNames(StoredJob& job) const {
    for (const TableRowPtr& row : checkpoints()) {
      if (IsEventMark(row->key)) {
        break;
      }
      const std::optional<std::string> paused = PausedNameIn(row->key);
      if (paused && FindRowIn(checkpoints(), KeyOfRenaming(*paused, job.name())) != nullptr) {
        job.pause_names.push_back(*paused);
        job.is_paused = true;
      }
    }
  }

  // The lease of any job may end like a stream's name. Only a subscriber has a checkpoint or the
  // mark of its start too. Returns whether another name has taken the job over.
  absl::StatusOr<bool> AddPlaces(StoredJob& job) const {
    const Catalogue& catalogue = engine_.journal().catalogue();
    std::vector<JobPlace> places;
    std::vector<std::string> keys;
    bool is_subscriber = false;
    bool is_renamed = false;
    for (const auto& [key, stream] : StreamsOfLease(catalogue, job.lease)) {
      const TableRow* row = FindRowIn(checkpoints(), key);
      const void* state = row == nullptr ? nullptr : row->state.get();
      ASSIGN_OR_RETURN(const auto mark, engine_.key_value().Get(StartMarkOf(key), deadline_));
      is_subscriber = is_subscriber || state != nullptr || mark.has_value();
      is_renamed = is_renamed || IsMarkOfRenaming(state);
      keys.push_back(key);
      places.push_back({*std::ranges::find(catalogue, stream, &StreamSpec::id),
                        state == nullptr ? Checkpoint() : *static_cast<const Checkpoint*>(state),
                        std::ranges::find(tails_, stream, &StreamTail::stream)->position});
      job.parked += CountParked(view_, key);
    }
    if (is_subscriber) {
      job.pause_names = std::move(keys);
      job.places = is_renamed ? std::vector<JobPlace>() : std::move(places);
    }
    return is_renamed;
  }

  Engine& engine_;
  const View& view_;
  const std::vector<StreamTail> tails_;
  const Deadline deadline_;
  std::vector<StoredJob> jobs_;
  std::set<std::string> listed_;  // The leases and the keys of the checkpoints of `jobs_`.
};

}  // namespace

absl::StatusOr<std::vector<StoredJob>> FindStoredJobs(Engine& engine, const View& view,
                                                      Activity activity, Deadline deadline) {
  ASSIGN_OR_RETURN(std::vector<StreamTail> tails, engine.journal().Tails(deadline));
  JobFinder finder(engine, view, std::move(tails), deadline);
  std::ranges::sort(activity.leases, std::ranges::greater(), &LeaseRow::expires_at);
  for (const LeaseRow& lease : activity.leases) {
    if (!lease.name.starts_with("halo/") && lease.holder != kRemoverOfJob) {
      RETURN_IF_ERROR(finder.Add(lease.name, lease.expires_at > activity.pulse.now));
    }
  }
  RETURN_IF_ERROR(finder.AddJobsWithoutLeases());
  std::vector<StoredJob> jobs = finder.TakeJobs();
  for (StoredJob& job : jobs) {
    job.leader = job.is_led ? HostOfLeader(activity.pulse, job.lease) : "";
  }
  std::ranges::sort(jobs, {}, &StoredJob::lease);
  return jobs;
}

}  // namespace engine::inline libhalo
