#include "tests/nemesis/sweep/work.h"

#include <algorithm>

#include <poll.h>

#include "engine/backend/budgets.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/compaction/compactor.h"
#include "engine/postgres/migrate.h"
#include "projections/statuses/facts.h"
#include "projections/statuses/renewal.h"
#include "projections/statuses/state.h"
#include "tests/nemesis/sweep/site.h"
#include "tests/support/placed_call.h"
#include "tests/support/poll.h"

namespace sweep {
namespace {

using engine::Deadline;
using support::Soon;
using Kind = engine::CommandOutcome::Kind;

constexpr char kRowsOfKey[] = "select count(*) from halo_journal where key = '@'";
// The task that follows the outcome `none` is not prepared, so its report is a first one.
constexpr char kRowsOfReport[] =
    "select count(*) from halo_journal, concat('@') id where key ="
    " (case when id like '%-again' then id || '/dns' else '/' || id end)::bytea";
constexpr char kKeyIsGone[] = "select 1 - count(*) from halo_kv where key = '@'";
constexpr char kKeyIsThere[] = "select count(*) from halo_kv where key = '@'";
constexpr engine::Duration kHour = std::chrono::hours(1);

Answer AnswerOf(const absl::Status& status) {
  return status.ok() ? Answer::kSuccess : Answer::kUnknown;
}

Answer AnswerOf(const support::Ended& ended) {
  if (ended.kind == Kind::kFailed) {
    return Answer::kNone;
  }
  return ended.kind == Kind::kUnknown ? Answer::kUnknown : Answer::kSuccess;
}

support::ToyBody Put(const std::string& key) {
  return [key](support::ToyWork& work) {
    work.Put(key, "value");
    return "put";
  };
}

// Like a kill, it changes nothing when it is repeated.
support::ToyBody PutOnce(const std::string& key) {
  return [key](support::ToyWork& work) { return work.Get(key).empty() ? Put(key)(work) : "there"; };
}

absl::StatusOr<engine::Position> Append(Replica& replica, const std::string& key) {
  const support::Ended ended = replica.Commit(Put(key));
  if (ended.kind != Kind::kCommitted) {
    return absl::UnavailableError("a preparing write failed: " + ended.why.ToString());
  }
  return ended.records.front().position;
}

Answer Write(Replica& replica, const Task& task, Deadline deadline) {
  return AnswerOf(replica.Commit(PutOnce(task.id), {.deadline = deadline}));
}

// The second round writes the task's row, and the third finds it there.
Answer WriteInRounds(Replica& replica, const Task& task, Deadline deadline) {
  const auto once = [id = task.id](support::ToyWork& work) {
    work.Get("filler");
    return PutOnce(id)(work);
  };
  const Answer answer = AnswerOf(replica.CommitLocked(
      {Put("filler"), once, once}, {.deadline = deadline, .shares_commit = true}));
  return answer == Answer::kNone ? Answer::kUnknown : answer;
}

absl::Status TakeLease(Site& site, Task& task) {
  ASSIGN_OR_RETURN(const engine::LeaseAnswer lease,
                   site.other().store().leases().Acquire(task.id, "holder", kHour, Soon()));
  task.fence = {task.id, "holder", lease.token};
  return absl::OkStatus();
}

// The victim's next write then takes one round trip.
absl::Status BeCurrent(Site& site, Task& /*task*/) {
  RETURN_IF_ERROR(Append(site.victim(), "filler").status());
  return Append(site.victim(), "filler").status();
}

// As in the server, a report with the stored one's time changes nothing. A replica that had missed
// the renewal's time would store it twice.
support::ToyBody ReportAt(const std::string& id, engine::Timestamp time) {
  return [id, time](support::ToyWork& work) {
    const auto& image = *engine::ImageIn<projections::StatusesImage>(work.context().view).value();
    projections::TrackedStatuses statuses(image, work.context().footprint);
    const auto stored = statuses.Reports(id);
    if (stored.empty() || stored[0]->table().last_report_time() != time.micros) {
      statuses.NoteChanged(id);
      work.records().push_back(
          {.stream = schemas::kStatusesStream,
           .key = projections::ReportKey(id, "dns"),
           .previous = stored.empty() ? engine::Position::kBeforeFirst : stored[0]->position(),
           .flags = 0,
           .payload = projections::EncodeReport({id, "dns", 1, {}, "{}", "", {1}, time})});
      projections::RenewRepeated(image, work.records());
    }
    return "reported";
  };
}

absl::Status ReportFirst(Site& site, Task& task) {
  RETURN_IF_ERROR(site.victim().Commit(ReportAt(task.id, {1})).why);
  return BeCurrent(site, task);
}

Answer RepeatReport(Replica& replica, const Task& task, Deadline deadline) {
  return AnswerOf(replica.Commit(ReportAt(task.id, {2}), {.deadline = deadline}));
}

// The victim will fold the other's report while its own commit is under way.
absl::Status ReportElsewhere(Site& site, Task& task) {
  RETURN_IF_ERROR(BeCurrent(site, task));
  return site.other().Commit(ReportAt(task.id, {1})).why;
}

Answer WriteBeforeFolding(Replica& replica, const Task& task, Deadline deadline) {
  return AnswerOf(
      replica.CommitLocked({PutOnce(task.id)}, {.deadline = deadline, .shares_commit = true}));
}

// The server never places a write, so this one bypasses the committer. It has a retry key.
Answer WritePlaced(Replica& replica, const Task& task, Deadline deadline) {
  const engine::MutexLock one_at_a_time(replica.placing());
  engine::Journal& journal = replica.store().journal();
  const auto tails = journal.Tails(deadline);
  if (!tails.ok()) {
    return Answer::kNone;
  }
  support::PlacedCall call(journal, support::EndsOf(*tails));
  if (!call.has_begun()) {
    journal.Begin(deadline).IgnoreError();  // Only the plain way opens a connection for commits.
    return Answer::kNone;
  }
  call.Add(support::kThings, task.id, "value").Keep(support::ToyKey(task.id).key);
  const auto [commit, found, is_late] = call.Commit(deadline);
  if (commit.kind != engine::CommitOutcome::Kind::kUnknown) {
    return commit.why.ok() || (found && !found->answers.empty()) ? Answer::kSuccess : Answer::kNone;
  }
  absl::StatusOr<std::optional<engine::Tx>> resolved;
  if (!support::WaitFor([&] { return (resolved = call.Resolve(deadline)).ok(); }, deadline,
                        std::chrono::milliseconds(50))) {
    return Answer::kUnknown;
  }
  return resolved->has_value() ? Answer::kSuccess : Answer::kNone;
}

absl::Status LiftBarrier(Site& site, Task& /*task*/) {
  return site.Run("update halo_schema_migrations set min_binary_schema = 7 where version = 8");
}

absl::Status PutKey(Site& site, Task& task) {
  return site.other().store().key_value().Put(task.id, "value", kHour, Soon());
}

absl::Status WriteElsewhere(Site& site, Task& task) {
  RETURN_IF_ERROR(Append(site.victim(), "filler").status());
  return Append(site.other(), task.id).status();
}

Answer Shows(const std::vector<engine::Record>& rows, const engine::View& view, const Task& task) {
  const bool is_shown = (*engine::ImageIn<support::ToyImage>(view))->entries().contains(task.id) ||
                        std::ranges::count(rows, task.id, &engine::Record::key) > 0;
  return is_shown ? Answer::kSuccess : Answer::kStale;
}

Answer CatchUp(Replica& replica, const Task& task, Deadline deadline) {
  const engine::ViewPtr view = replica.follower().view();
  const auto news = replica.store().journal().ReadAfter(view->cursors(), deadline);
  return news.ok() ? Shows(news->rows, *view, task) : Answer::kUnknown;
}

Answer CatchUpInEventLoop(Replica& replica, const Task& task, Deadline deadline) {
  const engine::ViewPtr view = replica.follower().view();
  const auto pending = replica.store().journal().AskAfterUnlessFarBehind(view->cursors());
  if (pending == nullptr) {
    return CatchUp(replica, task, deadline);
  }
  while (!deadline.HasPassed()) {
    pollfd entry{.fd = pending->descriptor(), .events = POLLIN, .revents = 0};
    poll(&entry, 1, 50);
    if (const auto news = pending->Poll()) {
      if (news->ok() && !(*news)->complete) {
        return CatchUp(replica, task, deadline);
      }
      return news->ok() ? Shows((*news)->rows, *view, task) : Answer::kUnknown;
    }
  }
  return Answer::kUnknown;
}

Answer Replay(Replica& replica, const Task& task, Deadline deadline) {
  const engine::ViewPtr view = replica.follower().view();
  std::vector<engine::Record> rows;
  const auto keep = [&rows](std::span<const engine::Record> more) {
    rows.insert(rows.end(), more.begin(), more.end());
    return absl::OkStatus();
  };
  const absl::Status scanned =
      replica.store().journal().Scan({.after = view->cursors()}, keep, deadline);
  return scanned.ok() ? Shows(rows, *view, task) : Answer::kUnknown;
}

std::vector<Work> JournalWork() {
  const auto with_key = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(
        replica.Commit(Put(task.id), {.deadline = deadline, .key = support::ToyKey(task.id)}));
  };
  const auto fenced = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.Commit(PutOnce(task.id), {.deadline = deadline, .fence = task.fence}));
  };
  const auto fall_behind = [](Site& site, Task&) {
    RETURN_IF_ERROR(Append(site.victim(), "filler").status());
    return Append(site.other(), "filler").status();
  };
  const auto lease_and_be_current = [](Site& site, Task& task) {
    RETURN_IF_ERROR(TakeLease(site, task));
    return BeCurrent(site, task);
  };
  const auto locked = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.CommitLocked(
        {Put(task.id)},
        {.deadline = deadline, .key = support::ToyKey(task.id), .fence = task.fence}));
  };
  const auto disconnect = [](Site& site, Task&) {
    RETURN_IF_ERROR(Append(site.other(), "filler").status());
    RETURN_IF_ERROR(Append(site.victim(), "filler").status());
    site.cutter().CloseAll();
    return absl::OkStatus();
  };
  std::vector<Work> all = {
      {.name = "write", .prepare = BeCurrent, .run = Write, .stored = kRowsOfKey},
      {.name = "write on a stale view", .prepare = fall_behind, .run = Write, .stored = kRowsOfKey},
      {.name = "write under the lock",
       .prepare = lease_and_be_current,
       .run = locked,
       .stored = kRowsOfKey},
      {.name = "write on a new connection",
       .prepare = disconnect,
       .run = Write,
       .stored = kRowsOfKey},
      {.name = "write in rounds", .prepare = BeCurrent, .run = WriteInRounds, .stored = kRowsOfKey},
      {.name = "write before folding",
       .prepare = ReportElsewhere,
       .run = WriteBeforeFolding,
       .stored = kRowsOfKey},
      {.name = "write with a key", .prepare = BeCurrent, .run = with_key, .stored = kRowsOfKey},
      {.name = "placed write", .prepare = BeCurrent, .run = WritePlaced, .stored = kRowsOfKey},
      {.name = "repeated report",
       .prepare = ReportFirst,
       .run = RepeatReport,
       .stored = kRowsOfReport},
      {.name = "fenced write",
       .prepare = lease_and_be_current,
       .run = fenced,
       .stored = kRowsOfKey}};
  for (Work& work : all) {
    work.is_never_late = true;
  }
  return all;
}

std::vector<Work> ReadingWork() {
  std::vector<Work> all;
  for (const auto& [name, run] : {std::pair{"catch-up", &CatchUp},
                                  {"catch-up in an event loop", &CatchUpInEventLoop},
                                  {"replay", &Replay}}) {
    all.push_back({.name = name,
                   .prepare = WriteElsewhere,
                   .run = run,
                   .stored = kRowsOfKey,
                   .is_read = true});
  }
  return all;
}

std::vector<Work> LeaseWork() {
  const auto acquire = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().leases().Acquire(task.id, "holder", kHour, deadline).status());
  };
  const auto renew = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().leases().Renew(task.fence, 20 * kHour, deadline).status());
  };
  const auto release = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().leases().Release(task.fence, deadline));
  };
  const auto beat = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().presence().Beat({task.id, {}, {}}, deadline).status());
  };
  // A reply has a row for each replica, so only the task's own may be left.
  const auto forget_replicas = [](Site& site, Task&) { return site.Run("delete from halo_beats"); };
  const std::string lease = "select count(*) from halo_leases where name = '@'";
  return {{.name = "lease", .run = acquire, .stored = lease},
          {.name = "renewal",
           .prepare = TakeLease,
           .run = renew,
           .stored = lease + " and expires_at > now() + interval '2 hours'"},
          {.name = "release",
           .prepare = TakeLease,
           .run = release,
           .stored = lease + " and expires_at <= clock_timestamp()"},
          {.name = "heartbeat",
           .prepare = forget_replicas,
           .run = beat,
           .stored = "select count(distinct replica) from halo_beats where replica = '@'",
           .is_lasting = false}};
}

std::vector<Work> KeyValueWork() {
  const auto add = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().key_value().Add(task.id, "value", kHour, deadline).status());
  };
  const auto count = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().key_value().Count(task.id, kHour, 100, deadline).status());
  };
  const auto take = [](Replica& replica, const Task& task, Deadline deadline) {
    const auto taken = replica.store().key_value().Take(task.id, deadline);
    return taken.ok() && !taken->has_value() ? Answer::kNoClaim : AnswerOf(taken.status());
  };
  const auto remove = [](Replica& replica, const Task& task, Deadline deadline) {
    return AnswerOf(replica.store().key_value().Delete(task.id, deadline));
  };
  return {{.name = "key-value add", .run = add, .stored = kKeyIsThere},
          {.name = "key-value count", .run = count, .stored = kKeyIsThere},
          {.name = "key-value take", .prepare = PutKey, .run = take, .stored = kKeyIsGone},
          {.name = "key-value delete", .prepare = PutKey, .run = remove, .stored = kKeyIsGone}};
}

std::vector<Work> BudgetWork() {
  const engine::Timestamp now = engine::SystemClock().Now();
  const engine::Timestamp later{now.micros + 24 * engine::kBudgetBatchMemoryMicros};
  const auto add = [=](Replica& replica, const Task& task, Deadline deadline) {
    const engine::BudgetBucket bucket{"budget", task.id, now, later, {.tokens = 1}};
    return AnswerOf(replica.store().budgets()->Add({task.id, {bucket}}, deadline).status());
  };
  const auto reserve = [=](Replica& replica, const Task& task, Deadline deadline) {
    const engine::BudgetReservation reservation{std::to_string(engine::SystemRandom().NextU64()),
                                                {{"budget", task.id}},
                                                {.tokens = 1},
                                                later};
    return AnswerOf(replica.store().budgets()->Reserve(reservation, deadline).status());
  };
  const auto spend = [add](Site& site, Task& task) {
    return add(site.other(), task, Soon()) == Answer::kSuccess
               ? absl::OkStatus()
               : absl::UnavailableError("a preparing write failed");
  };
  const auto remove = [](Replica& replica, const Task& task, Deadline deadline) {
    const auto rows = replica.store().budgets()->Remove(task.id, deadline);
    return rows.ok() && *rows == 0 ? Answer::kNoClaim : AnswerOf(rows.status());
  };
  return {{.name = "budget usage",
           .run = add,
           .stored = "select coalesce(sum(tokens), 0) from halo_budget_buckets where key = '@'"},
          {.name = "budget reservation",
           .run = reserve,
           .stored = "select count(distinct key) from halo_budget_reservations where key = '@'"},
          {.name = "budget removal",
           .prepare = spend,
           .run = remove,
           .stored = "select 1 - count(*) from halo_budget_buckets where key = '@'"}};
}

std::vector<Work> MaintenanceWork() {
  // The step that is cut then passes the same number of rows each time.
  const auto replace_a_row = [](Site& site, Task& task) {
    ASSIGN_OR_RETURN(const engine::Position before, Append(site.victim(), "filler"));
    RETURN_IF_ERROR(Append(site.other(), task.id).status());
    engine::Compactor compactor(site.other().store().journal(), {});
    RETURN_IF_ERROR(compactor.RaiseTo(support::kThings, before, Soon().Remaining()).status());
    ASSIGN_OR_RETURN(task.position, Append(site.other(), task.id));
    return Append(site.victim(), "filler").status();
  };
  const auto compact = [](Replica& replica, const Task& task, Deadline deadline) {
    const auto report = engine::Compactor(replica.store().journal(), {})
                            .RaiseTo(support::kThings, task.position, deadline.Remaining());
    return report.ok() && report->steps == 0 ? Answer::kNoClaim : AnswerOf(report.status());
  };
  const auto drop_tables = [](Site& site, Task&) {
    return site.RunOnSecond("drop schema public cascade; create schema public");
  };
  const auto migrate = [](Replica& replica, const Task&, Deadline) {
    const auto applied = engine::postgres::Migrate(replica.empty_database(), "postgres");
    return applied.ok() && applied->empty() ? Answer::kNoClaim : AnswerOf(applied.status());
  };
  const auto raise_barrier = [](Replica& replica, const Task&, Deadline deadline) {
    const absl::StatusOr<bool> is_new = replica.store().RaiseBarrier(deadline);
    return is_new.value_or(true) ? AnswerOf(is_new.status()) : Answer::kNoClaim;
  };
  return {{.name = "version barrier",
           .prepare = LiftBarrier,
           .run = raise_barrier,
           .stored = "select min_binary_schema - 7 from halo_schema_migrations where version = 8",
           .is_lasting = false},
          {.name = "compaction",
           .prepare = replace_a_row,
           .run = compact,
           .stored = "select 2 - count(*) from halo_journal where key = '@'"},
          {.name = "migration",
           .prepare = drop_tables,
           .run = migrate,
           .stored = "select count(*) from pg_class where relname = 'halo_shadow_pairs'",
           .is_lasting = false,
           .is_migration = true}};
}

}  // namespace

const std::vector<Work>& AllWork() {
  static const std::vector<Work> all = [] {
    std::vector<Work> joined;
    for (const auto& part : {JournalWork(), ReadingWork(), LeaseWork(), KeyValueWork(),
                             BudgetWork(), MaintenanceWork(), CheckpointWork()}) {
      joined.insert(joined.end(), part.begin(), part.end());
    }
    return joined;
  }();
  return all;
}

const Work& WorkNamed(const std::string& name) {
  return *std::ranges::find(AllWork(), name, &Work::name);
}

}  // namespace sweep
