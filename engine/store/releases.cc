#include "engine/store/releases.h"

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/store/fetch.h"
#include "engine/store/write.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kReleasesTimeout = std::chrono::seconds(5);
constexpr Duration kListeningPause = std::chrono::milliseconds(100);

Releases ReleasesIn(const View& view) {
  if (view.Find(kReleaseStream) == nullptr) {
    return {};
  }
  const TableImage& image = TableImage::In(view, ReleaseTable());
  const TableRow* row = FindRowIn(image.rows_in_memory(), kReleasesKey);
  return row == nullptr || !row->fault.ok() ? Releases()
                                            : *static_cast<const Releases*>(row->state.get());
}

std::optional<RunningProcess> OldestProcess(const Peers& peers, Timestamp since) {
  const std::vector<RunningProcess> running = peers.RunningSince(since);
  return running.empty() ? std::nullopt
                         : std::optional(std::ranges::min(running, {}, &RunningProcess::release));
}

// `change` gets the row as the write sees it.
absl::Status ChangeReleases(StoreCore& core,
                            absl::FunctionRef<void(Releases& row, const View& view)> change,
                            std::optional<Duration> timeout = {}) {
  Releases before;
  Releases after;
  const auto body = [&](ViewReader& state) {
    return state.Decide([&] {
      after = before = state.Get(ReleaseTable(), kReleasesKey);
      change(after, state.view());
      return after == before ? Changes() : Changes{ChangeOfReleases(after)};
    });
  };
  RETURN_IF_ERROR(CommitWrite(core, body, {.timeout = timeout}).status());
  if (after.oldest != before.oldest && before.newest != 0) {
    Log(Severity::kInfo, "older releases can no longer run", {{"oldest_release", after.oldest}});
  }
  return absl::OkStatus();
}

// Returns the peers as soon as `is_enough` holds for them.
absl::StatusOr<Peers> ListenToPeers(StoreCore& core,
                                    absl::FunctionRef<bool(const Peers&)> is_enough) {
  for (const Deadline deadline = core.NewDeadline(); !deadline.HasPassed();
       SleepFor(kListeningPause)) {
    if (const auto peers = PeersOf(core); peers && is_enough(*peers)) {
      return *peers;
    }
  }
  return absl::UnavailableError("heartbeats fail, so it is not known which processes run");
}

absl::Status CheckNoneOlderRuns(StoreCore& core, std::uint32_t release) {
  const auto older_since = [&](const Peers& peers, Timestamp since) {
    const std::optional<RunningProcess> oldest = OldestProcess(peers, since);
    return oldest && oldest->release < release ? oldest : std::nullopt;
  };
  ASSIGN_OR_RETURN(const Peers peers, ListenToPeers(core, [&](const Peers& heard) {
                     return heard.has_heard_all() || !older_since(heard, Timestamp());
                   }));
  const std::optional<RunningProcess> older = older_since(peers, peers.now());
  if (GUARD("releases.older-runs", !older)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrFormat("%s still runs as %s; stop it first",
                      older->release == 0 ? "a program without a release's number"
                                          : "release " + std::to_string(older->release),
                      older->host));
}

std::string WhyRetired(std::uint32_t release, std::uint32_t oldest) {
  return absl::StrFormat(
      "release %d has been retired, and the store may have records that it does not understand; "
      "run release %d or a newer one",
      release, oldest);
}

}  // namespace

std::optional<Peers> PeersOf(StoreCore& core) {
  return Peers::Of(core.runtime().roster(), ReleasesIn(*core.runtime().main().Last()).oldest);
}

absl::Status CheckNotRetired(std::uint32_t release, const View& view) {
  const std::uint32_t oldest = release == 0 ? 0 : ReleasesIn(view).oldest;
  return GUARD("releases.retired-stops", release >= oldest)
             ? absl::OkStatus()
             : absl::UnavailableError(WhyRetired(release, oldest));
}

absl::Status CheckMayStart(std::uint32_t release, Journal& journal) {
  if (release == 0) {
    return absl::OkStatus();
  }
  const auto read_row = [&]() -> absl::StatusOr<Releases> {
    const Deadline deadline = Deadline::After(kReleasesTimeout);
    ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
    const auto tail = std::ranges::find(tails, kReleaseStream, &StreamTail::stream);
    if (tail == tails.end() || tail->position == Position::kBeforeFirst) {
      return Releases();
    }
    ASSIGN_OR_RETURN(const Record row,
                     ReadRowAt(journal, kReleaseStream, tail->position, deadline));
    return ParseReleases(row.payload.view());
  };
  const std::uint32_t oldest = read_row().value_or(Releases()).oldest;
  return release >= oldest ? absl::OkStatus()
                           : absl::FailedPreconditionError(WhyRetired(release, oldest));
}

absl::Status ReleaseKeeper::Join(Timestamp imported_at) {
  const std::uint32_t release = core_.options().release;
  if (release == 0) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const Peers peers, ListenToPeers(core_, [](const Peers&) { return true; }));
  const std::vector<RunningProcess> running = peers.RunningSince(peers.now());
  const bool is_alone = std::ranges::count_if(running, &RunningProcess::release) <= 1;
  RETURN_IF_ERROR(ChangeReleases(core_, [&](Releases& row, const View& view) {
    if (row.newest == 0 && view.at <= imported_at) {
      row.oldest = row.candidate =
          OldestProcess(peers, peers.now()).value_or(RunningProcess()).release;
    }
    // A program without a number cannot reset the candidate, and may have run until now.
    if (release < row.candidate ||
        GUARD_AGAINST("releases.unwatched", row.oldest == 0 && is_alone)) {
      row.candidate = row.oldest;
    }
    row.newest = std::max(row.newest, release);
  }));
  return Look();
}

absl::Status ReleaseKeeper::Look() {
  const ViewPtr view = core_.runtime().main().Last();
  const std::optional<Peers> peers = PeersOf(core_);
  if (core_.options().release == 0 || !peers || !CheckHealthy(*view).ok()) {
    return absl::OkStatus();
  }
  const Releases seen = ReleasesIn(*view);
  if (const std::uint64_t history = core_.runtime().history_changes();
      GUARD_AGAINST("releases.seen-restore", history != reset_in_)) {
    const auto reset = [](Releases& row, const View& /*view*/) { row.candidate = row.oldest; };
    RETURN_IF_ERROR(ChangeReleases(core_, reset, kReleasesTimeout));
    reset_in_ = history;
  } else if (const Releases next = Next(seen, *peers); next != seen) {
    const auto change = [&](Releases& row, const View&) { row = row == seen ? next : row; };
    RETURN_IF_ERROR(ChangeReleases(core_, change, kReleasesTimeout));
  }
  return KeepBarrier();
}

// The candidate stays while newer releases arrive, or daily deployments would retire nothing.
Releases ReleaseKeeper::Next(Releases row, const Peers& peers) const {
  row.newest = std::max(row.newest, core_.options().release);  // A restore may have lowered it.
  const bool has_candidate = row.candidate > row.oldest;
  const std::uint32_t lowest = OldestProcess(peers, has_candidate ? row.since : peers.now())
                                   .value_or(RunningProcess())
                                   .release;
  if (!has_candidate) {
    if (lowest > row.oldest && core_.runtime().clock().Now().ok()) {
      row.candidate = lowest;
      row.since = peers.now();
    }
  } else if (GUARD_AGAINST("releases.running-resets", lowest < row.candidate)) {
    row.candidate = row.oldest;
  } else if (peers.has_heard_all() && HasWaitedEnough(row, peers.now()) &&
             GUARD("releases.trusted-clock",
                   HasWaitedEnough(row, core_.runtime().clock().Now().value_or(Timestamp())))) {
    row.oldest = row.candidate;
  }
  return row;
}

// A restore brings back a time that has long passed. If no process has seen that restore and reset
// the candidate, the wait begins again when a person confirms it.
bool ReleaseKeeper::HasWaitedEnough(const Releases& row, Timestamp now) const {
  const std::optional<Timestamp> whole_since = core_.restore_watch().WholeSince();
  const Duration wait = core_.options().rollback_time;
  return row.since + wait <= now &&
         GUARD("releases.restore-restarts", whole_since && *whole_since + wait <= now);
}

absl::Status ReleaseKeeper::KeepBarrier() {
  Runtime& runtime = core_.runtime();
  const std::uint64_t history = runtime.history_changes();
  if (GUARD_AGAINST("releases.barrier", ReleasesIn(*runtime.main().Last()).oldest > 0) &&
      raised_in_ != history) {
    RETURN_IF_ERROR(runtime.engine().RaiseRetirementBarrier(Deadline::After(kReleasesTimeout)));
    raised_in_ = history;
  }
  return absl::OkStatus();
}

absl::StatusOr<std::uint32_t> RetireReleasesBefore(StoreCore& core, std::uint32_t release) {
  ASSIGN_OR_RETURN(const Fetched latest,
                   FetchAndWait(core, {core.runtime().main(), core.NewDeadline()}));
  const Releases seen = ReleasesIn(*latest.view);
  if (release <= seen.oldest) {
    return seen.oldest;
  }
  if (seen.newest == 0) {
    return absl::FailedPreconditionError("no program with a release's number has opened the store");
  }
  if (!GUARD("releases.has-run", release <= seen.newest)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the newest release that has opened the store is %d, so that would leave none to run",
        seen.newest));
  }
  RETURN_IF_ERROR(CheckNoneOlderRuns(core, release));
  RETURN_IF_ERROR(ChangeReleases(core, [release](Releases& row, const View& /*view*/) {
    row.oldest = std::max(row.oldest, release);
    row.candidate = std::max(row.candidate, release);
  }));
  RETURN_IF_ERROR(core.runtime().engine().RaiseRetirementBarrier(core.NewDeadline()));
  return seen.oldest;
}

}  // namespace engine::inline libhalo
