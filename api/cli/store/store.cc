// `halo store`.

#include "api/cli/store/store.h"

#include <algorithm>
#include <filesystem>
#include <iostream>

#include <pwd.h>
#include <unistd.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/inheritance.h"
#include "api/cli/store/store_layout.h"
#include "api/common/json_path.h"
#include "api/control/recovery/orders.h"
#include "api/dispatch/commit.h"
#include "api/replica/cursor_key.h"
#include "api/replica/store.h"
#include "api/replica/store_identity.h"
#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/base/await.h"
#include "engine/base/guard.h"
#include "engine/base/log_sink.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/store/own_streams.h"
#include "projections/all.h"

namespace api::cli {
namespace {

struct StoreIdFlags : OptionalStoreFlags {
  ServerFlags server;
};

struct DetachFlags {
  StorageFlags store;
  std::string reason;
  bool is_confirmed = false;
  std::string id = {};
};

absl::Status CheckCanHaveId(const engine::Journal& journal) {
  return StoreLayout::Of(journal.catalogue()).lineage.stream != engine::StreamId::kInvalid
             ? absl::OkStatus()
             : absl::FailedPreconditionError(
                   "the store has no id, because its program does not use engine::Store");
}

absl::StatusOr<std::string> FindStoreId(const StoreIdFlags& flags) {
  if (flags.names_store) {
    ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store, Stores::kAny));
    RETURN_IF_ERROR(CheckCanHaveId(store->journal()));
    ASSIGN_OR_RETURN(const engine::Branch branch, ReadNewestBranch(store->journal()));
    return branch.store_id;
  }
  ASSIGN_OR_RETURN(const JsonValue answer, HavingMember("id", CallServer(flags.server, "store")));
  return TextAt(answer, "id");
}

absl::Status PrintStoreId(const StoreIdFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const std::string id, FindStoreId(flags));
  if (id.empty()) {
    return absl::FailedPreconditionError(
        "the store has no id yet; it gets one with the first write of this release");
  }
  return PrintResult(
      JsonValue(JsonObject{{"id", id}}), format, out,
      [](const JsonValue& result, std::ostream& text) { text << Cell(result, "id") << "\n"; });
}

absl::Status ConfirmDetach(const std::string& id) {
  return AskToConfirm("The store has " + (id.empty() ? "no id" : "the id " + id) +
                      ". With a new id, the servers and the mirror that know it refuse it.\n"
                      "A server's store also loses its service tokens and devices for good.\n"
                      "Is it a copy that you want to detach?");
}

// A copy has the heartbeats of the original's replicas, so only a new one shows a live replica.
class LiveReplicaCheck {
 public:
  LiveReplicaCheck(engine::Presence& presence, std::string consequence)
      : presence_(presence), consequence_(std::move(consequence)) {}

  const std::string& own_name() const { return self_.name; }
  // From now on a replica counts only if it follows this lineage. Others refuse the store.
  void WatchOnlyFollowersOf(const engine::StreamTail& lineage) { lineage_ = lineage; }

  // Fails if another replica has sent a heartbeat since the first call.
  absl::Status Check() {
    ASSIGN_OR_RETURN(engine::Pulse pulse, presence_.Beat(self_, StoreCallDeadline()));
    std::erase_if(pulse.replicas, [this](const engine::Replica& other) {
      return other.name == self_.name || !FollowsLineage(other);
    });
    if (!std::exchange(has_checked_, true)) {
      first_ = pulse.replicas;
    }
    for (const engine::Replica& other : pulse.replicas) {
      const auto earlier = std::ranges::find(first_, other.name, &engine::Replica::name);
      if (GUARD_AGAINST("detach.live", earlier == first_.end() || earlier->at != other.at)) {
        return absl::FailedPreconditionError("replica " + other.name +
                                             " is running on this database, " + consequence_);
      }
    }
    return absl::OkStatus();
  }

  // Checks for as long as a replica takes to send ten heartbeats. The last heartbeat of a follower
  // can still name an earlier lineage, so finding none of those proves nothing.
  absl::Status Watch() {
    constexpr int kChecks = 20;
    RETURN_IF_ERROR(Check());
    for (int i = 0; i < kChecks && (lineage_ || !first_.empty()); ++i) {
      engine::SleepFor(std::chrono::milliseconds(250));
      RETURN_IF_ERROR(Check());
    }
    return absl::OkStatus();
  }

 private:
  bool FollowsLineage(const engine::Replica& other) const {
    return !lineage_ || std::ranges::any_of(other.streams, [this](const auto& stream) {
      return stream.stream == lineage_->stream && stream.history == lineage_->digest;
    });
  }

  engine::Presence& presence_;
  const std::string consequence_;
  const engine::Replica self_{
      .name = "detach-" + engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom()),
      .at = {},
      .streams = {}};
  std::optional<engine::StreamTail> lineage_;
  bool has_checked_ = false;
  std::vector<engine::Replica> first_;
};

engine::Proposal ProposeDetach(const DetachFlags& flags, const std::string& former_id) {
  engine::AuditDraft entry{"halo-store", "store.detach", former_id};
  entry.details["user"] = NameOfLocalUser();
  if (!flags.reason.empty()) {
    entry.details["reason"] = flags.reason;
  }
  return {.records = {},
          .audit = std::move(entry),
          .handling = {.audits_alone = true, .detaches = true}};
}

absl::Status DetachProgramStore(engine::Engine& engine, const engine::Proposal& proposal,
                                const std::string& id, LiveReplicaCheck& replicas) {
  // Only the program can fold its tables, so this looks for damage in their rows.
  RETURN_IF_ERROR(VerifyRecords(engine.journal()));
  engine::RuntimeSetup setup;
  setup.options.heartbeat.replica = replicas.own_name();
  setup.options.checkpoints.enabled = false;
  setup.lineage.format = StoreLayout::Of(engine.journal().catalogue()).lineage;
  setup.lineage.detached_id = id;
  setup.main.push_back(engine::MakeLineageProjection(setup.lineage.format));
  engine::AddAuditLog(setup);
  setup.after_replay = [](engine::Follower& /*main*/, engine::Follower& /*audit*/) {
    return absl::OkStatus();
  };
  setup.has_watchers = [] { return false; };
  ASSIGN_OR_RETURN(const auto runtime, engine::Runtime::Start(engine, std::move(setup)));
  RETURN_IF_ERROR(runtime->StreamHealth());
  RETURN_IF_ERROR(replicas.Check());
  return Commit(
      runtime->committer(), [&](const engine::DecideContext&) { return proposal; },
      StoreCallDeadline());
}

absl::Status DetachServerStore(engine::Engine& engine, const engine::Proposal& proposal,
                               const std::string& id, LiveReplicaCheck& replicas) {
  StoreOptions options;
  options.heartbeat.replica = replicas.own_name();
  options.detached_id = id;
  options.checkpoints.enabled = false;  // A damaged store must not be detached.
  ASSIGN_OR_RETURN(const auto store, Store::Open(engine, projections::MainProjections(),
                                                 projections::AuditProjections(), options));
  RETURN_IF_ERROR(store->runtime().StreamHealth());
  RETURN_IF_ERROR(replicas.Check());
  // A mirror without a store id knows its store only by this key. It goes first, so that no crash
  // leaves it in a detached store.
  RETURN_IF_ERROR(engine.key_value().Delete(kCursorKeyRow, StoreCallDeadline()));
  return DetachWithoutInheritance(*store, proposal, [&] { return replicas.Check(); });
}

// They would tell the next start that it belongs to the original.
absl::Status RemoveCopiedSnapshots(const std::string& data_dir) {
  std::error_code error;
  if (!GUARD("detach.snapshots", data_dir.empty())) {
    std::filesystem::remove_all(data_dir + "/snapshots", error);
  }
  return error ? absl::UnavailableError("the store is detached, but you must remove " + data_dir +
                                        "/snapshots: " + error.message())
               : absl::OkStatus();
}

// Returns the former id and the new one.
absl::StatusOr<JsonValue> Detach(const DetachFlags& flags) {
  ASSIGN_OR_RETURN(const std::string id, ReadIdFlag(flags.id));
  ASSIGN_OR_RETURN(const auto opened, OpenRestoredStore(flags.store, Stores::kAny));
  engine::Engine& engine = *opened;
  RETURN_IF_ERROR(CheckCanHaveId(engine.journal()));
  ASSIGN_OR_RETURN(const engine::Branch former, ReadNewestBranch(engine.journal()));
  if (!id.empty() && id == former.store_id) {
    return absl::FailedPreconditionError(
        "the store has that id already, so it is no new copy of another store; if a detach was "
        "interrupted and the store is held, run `halo recover confirm`");
  }
  if (!GUARD("detach.asks", flags.is_confirmed)) {
    RETURN_IF_ERROR(ConfirmDetach(former.store_id));
  }
  LiveReplicaCheck replicas(
      engine.presence(),
      "so it was not detached; check that the URL names the copy, and stop the copy's servers");
  // The replicas that know the given id may keep running, and wait for it.
  if (!id.empty() && !former.store_id.empty()) {
    ASSIGN_OR_RETURN(const auto tails, engine.journal().Tails(StoreCallDeadline()));
    const engine::StreamId lineage = StoreLayout::Of(engine.journal().catalogue()).lineage.stream;
    replicas.WatchOnlyFollowersOf(*std::ranges::find(tails, lineage, &engine::StreamTail::stream));
  }
  RETURN_IF_ERROR(flags.store.data_dir.empty() ? replicas.Watch() : replicas.Check());
  const engine::Proposal proposal = ProposeDetach(flags, former.store_id);
  if (StoreLayout::Of(engine.journal().catalogue()).is_program) {
    RETURN_IF_ERROR(DetachProgramStore(engine, proposal, id, replicas));
  } else {
    RETURN_IF_ERROR(DetachServerStore(engine, proposal, id, replicas));
    RETURN_IF_ERROR(RemoveCopiedSnapshots(flags.store.data_dir));
  }
  // The copy is a store of its own now, so no restore waits for a confirmation.
  RETURN_IF_ERROR(recovery::ConfirmStore(engine).status());
  ASSIGN_OR_RETURN(const engine::Branch branch, ReadNewestBranch(engine.journal()));
  return JsonObject{{"id", branch.store_id}, {"formerId", former.store_id}};
}

absl::Status DetachStore(const DetachFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const JsonValue ids, Detach(flags));
  return PrintResult(ids, format, out, [](const JsonValue& result, std::ostream& text) {
    text << "detached; the store's id is now " << Cell(result, "id") << "\n";
  });
}

}  // namespace

engine::Deadline StoreCallDeadline() {
  return engine::Deadline::After(std::chrono::seconds(30));
}

absl::StatusOr<std::string> ReadIdFlag(const std::string& text) {
  std::string id = engine::LowerCase(engine::Trim(text, " \t\r\n"));
  if (!text.empty() && !IsStoreId(id)) {
    return absl::InvalidArgumentError("--id must be an id that `halo store id` printed");
  }
  return id;
}

absl::Status DetachCopy(const StorageFlags& copy, const std::string& id) {
  return Detach({copy, "halo store copy", /*is_confirmed=*/true, id}).status();
}

absl::StatusOr<std::unique_ptr<engine::Engine>> OpenRestoredStore(const StorageFlags& flags,
                                                                  Stores accepted) {
  engine::SetLogSink([](engine::Severity, std::string_view) {});
  auto opened = OpenStoreForWriting(flags, accepted);
  engine::SetLogSink({});
  return opened;
}

absl::Status CheckNoReplicaRuns(engine::Engine& engine, const std::string& consequence) {
  return LiveReplicaCheck(engine.presence(), consequence).Watch();
}

std::string NameOfLocalUser() {
  const passwd* user = getpwuid(getuid());
  return user == nullptr ? std::to_string(getuid()) : user->pw_name;
}

void AddServerOrStoreFlags(Command& command, OptionalStoreFlags& flags, ServerFlags& server) {
  AddStorageFlags(command, flags.store);
  Option& url = AddServerFlags(command, server);
  for (const char* name : {"--data-dir", "--database-url-file"}) {
    command.Find(name).rules.is_given = &flags.names_store;
    url.rules.excludes.emplace_back(name);
  }
}

absl::StatusOr<engine::Branch> ReadNewestBranch(engine::Journal& journal) {
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(StoreCallDeadline()));
  const engine::LineageFormat lineage = StoreLayout::Of(journal.catalogue()).lineage;
  const auto tail = std::ranges::find(tails, lineage.stream, &engine::StreamTail::stream);
  if (tail == tails.end() || tail->position == engine::Position::kBeforeFirst) {
    return engine::Branch();
  }
  const absl::StatusOr<engine::Record> row = engine::UnavailableIfHistoryChanged(
      ReadRowFrom(journal, tail->stream, tail->position, StoreCallDeadline()));
  RETURN_IF_ERROR(engine::WithStreamName(journal.catalogue(), row.status()));
  return lineage.decode(row->payload);
}

void AddStoreCommands(Command& halo) {
  Command& store = halo.AddCommand("store", "copy a store, show its id, or give a copy its own",
                                   "halo store id");
  Command& id = store.AddCommand("id", "print the store's id", "halo store id");
  auto& source = id.Bind(PrintStoreId);
  AddServerOrStoreFlags(id, source, source.server);
  Command& detach = store.AddCommand("detach", "give a copy that no server uses a new id",
                                     "halo store detach --data-dir ./staging-data");
  auto& flags = detach.Bind(DetachStore);
  AddStorageFlags(detach, flags.store);
  detach.Add("--id", &flags.id, "give it this id, such as staging's, instead of a new one");
  detach.Add("--reason", &flags.reason, "why; the audit keeps it");
  detach.Add("-y,--yes", &flags.is_confirmed, "do not ask");
  AddCopyCommands(store);
}

}  // namespace api::cli
