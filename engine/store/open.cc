// Store::Open checks its arguments, chooses a backend and starts the runtime.

#include <array>

#include <absl/strings/str_format.h>
#include <openssl/crypto.h>
#include <unistd.h>

#include "engine/base/checksum.h"
#include "engine/store/backend.h"
#include "engine/store/fetch.h"
#include "engine/store/import_end.h"
#include "engine/store/internals.h"
#include "engine/store/own_streams.h"
#include "engine/store/padding.h"
#include "engine/tables/disk/disk_tables.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kLargestMaxCalls = 1'000'000;
constexpr Duration kFirstHeartbeatTimeout = std::chrono::seconds(2);
constexpr Duration kLongestRollbackTime = std::chrono::years(100);
constexpr Duration kImportEndTimeout = std::chrono::seconds(30);

absl::Status CheckStoreOptions(const StoreOptions& options) {
  for (const auto& [name, value] : {std::pair("timeout", options.timeout),
                                    {"lease_ttl", options.lease_ttl},
                                    {"compaction_interval", options.compaction_interval}}) {
    RETURN_IF_ERROR(CheckTimeout(value, name));
  }
  if (options.rollback_time < Duration::zero() || options.rollback_time > kLongestRollbackTime) {
    return absl::InvalidArgumentError("rollback_time must be 0 to 100 years");
  }
  if (options.max_calls == 0 || options.max_calls > kLargestMaxCalls) {
    return absl::InvalidArgumentError("max_calls must be 1 to 1000000");
  }
  return absl::OkStatus();
}

// A process compacts only the tables that it declares. So those that declare other tables need
// another lease. Two compactors of one table do no harm.
std::string CompactionLease(const Retentions& retentions) {
  std::string numbers;
  for (const auto& [stream, retention] : retentions) {
    absl::StrAppendFormat(&numbers, "%d ", Raw(stream));
  }
  return absl::StrFormat("halo/compaction/%016x", Checksum64(numbers));
}

Retentions NamedRetentions(const std::vector<Stream>& streams) {
  Retentions named;
  for (const Stream& stream : streams) {
    if (stream.definition().names_retention && Raw(stream.id()) < kFirstOwnStream) {
      named[stream.id()] = stream.definition().spec.retention;
    }
  }
  return named;
}

// A store in memory never comes back, so it must neither use nor leave a file of a snapshot_dir.
void KeepNoFiles(StoreOptions& options) {
  if (options.on_disk != nullptr) {
    const auto tables = std::make_shared<DiskTables>(*options.on_disk);
    tables->directory = DirectoryOfFolders(options);
    tables->has_temporary_folders = true;
    options.on_disk = tables;
  }
  options.snapshot_dir.clear();
}

std::string ProcessName() {
  std::array<char, 256> host = {};
  gethostname(host.data(), host.size() - 1);
  return absl::StrFormat("%s:%d", host.data(), getpid());
}

}  // namespace

absl::StatusOr<std::unique_ptr<Store>> Store::Open(const std::string& where,
                                                   std::vector<Stream> streams,
                                                   const StoreOptions& options) {
  StoreOptions with_clock = WithClockOf(where, options);
  if (where == kInMemory && !options.snapshot_dir.empty()) {
    // A test should still learn that a table lacks the codec which a snapshot needs.
    RETURN_IF_ERROR(DeclareWithOwnTables(streams, options).status());
    KeepNoFiles(with_clock);
  }
  const auto open = [&](const Catalogue& catalogue) {
    return OpenBackendAt(where, catalogue, with_clock);
  };
  return StoreInternals::Open(open, std::move(streams), with_clock);
}

absl::StatusOr<std::unique_ptr<Store>> StoreInternals::Open(const OpenBackend& open,
                                                            std::vector<Stream> streams,
                                                            StoreOptions options) {
  if (adjust_options != nullptr) {
    adjust_options(streams, options);
  }
  ASSIGN_OR_RETURN(Declarations declared, DeclareWithOwnTables(streams, options));
  RETURN_IF_ERROR(CheckStoreOptions(options));
  // The store's threads use OpenSSL, and may still run while the process exits.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  const Catalogue catalogue = CatalogueWithOwnLogs(declared);
  ASSIGN_OR_RETURN(const std::shared_ptr<Engine> engine, open(catalogue));
  RETURN_IF_ERROR(CheckMayStart(options.release, engine->journal()));
  // A tool has no number, but can make the same decisions as the program.
  if (HasReleaseStream(engine->journal().catalogue()) && !HasReleaseStream(catalogue)) {
    streams.push_back(ReleaseTable());
    ASSIGN_OR_RETURN(declared, DeclareWithOwnTables(std::move(streams), options));
  }
  // Without that directory, the process would not know its store, and no purge would reach it.
  if (!options.snapshot_dir.empty()) {
    RETURN_IF_ERROR(SnapshotDirectory::Open(options.snapshot_dir).status());
  }
  auto core = std::make_shared<StoreCore>(engine, std::move(declared), options);
  RETURN_IF_ERROR(core->Start(core->MakeSetup()));
  // This cannot be undone, so it waits until the store has proven to be the program's own.
  RETURN_IF_ERROR(engine->RaiseBarrier(Deadline::Infinite()).status());
  Runtime& runtime = core->runtime();
  runtime.roster().SetHost(ProcessName());
  runtime.clock().Confirm(options.confirmed_time);
  runtime.heartbeat().WaitForFirst(Deadline::After(kFirstHeartbeatTimeout));
  const Retentions retentions = DefaultRetentions(catalogue);
  ASSIGN_OR_RETURN(const ImportEnd imported,
                   ImportEnd::Read(engine->key_value(), Deadline::After(kImportEndTimeout)));
  RETURN_IF_ERROR(core->releases().Join(imported.at));
  RETURN_IF_ERROR(core->unique_indexes().Join());
  if (Snapshots* snapshots = runtime.snapshots()) {
    RETURN_IF_ERROR(core->build_files().RemoveOlder(*snapshots));
  }
  Compaction& compaction =
      runtime.StartMaintenance({.retentions = retentions,
                                .named = NamedRetentions(core->streams()),
                                .person_keys = PersonKeysIn(core->declared()),
                                .imported_at = imported.at,
                                .interval = options.compaction_interval,
                                .lease_ttl = options.lease_ttl,
                                .lease = CompactionLease(retentions),
                                .after_run = std::bind_front(FinishCompaction, std::ref(*core)),
                                .expects_same_clock = options.clock == nullptr});
  RETURN_IF_ERROR(compaction.RecordRetentions());
  core->repairer().NoteOpened();
  return std::unique_ptr<Store>(new Store(std::move(core)));
}

absl::StatusOr<std::string> Store::Id() {
  return core_->watch().Run("Id", [&]() -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const Fetched fetched,
                     FetchAndWait(*core_, {core_->runtime().main(), core_->NewDeadline()}));
    return Lineage::In(*fetched.view, kOwnLineageStream).newest().store_id;
  });
}

}  // namespace engine::inline libhalo
