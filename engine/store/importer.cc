#include "engine/importer.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_format.h>

#include "engine/backend/load_checker.h"
#include "engine/backend/person_keys_mark.h"
#include "engine/base/guard.h"
#include "engine/base/status_message.h"
#include "engine/base/thread.h"
#include "engine/store/backend.h"
#include "engine/store/call.h"
#include "engine/store/import_end.h"
#include "engine/store/own_streams.h"
#include "engine/tables/disk/disk_projection.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/metadata_log.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kImportBatchBytes = std::size_t{1} << 20;

// Numbers the records of one stream, and folds them as a replay will.
class ImportedStream {
 public:
  ImportedStream(TableSpecPtr table, const std::string& directory)
      : table_(std::move(table)), projection_(MakeTemporaryProjection(table_, directory)) {}

  absl::Status Begin() {
    const auto never = [](const StreamCursor& /*saved*/, const ProjectionImage*) { return false; };
    return projection_->Resume(never).status();
  }

  // It adds nothing for the removal of a missing key.
  absl::Status Add(const Change& change, Tx tx, Timestamp time, std::uint16_t flags,
                   std::vector<Record>& records) {
    Record record{.stream = table_->stream.id(),
                  .position = Next(end_.position()),
                  .tx = tx,
                  .key = change.key,
                  .at = time,
                  .payload = Payload(change.payload)};
    if (!change.key.empty()) {
      record.previous = std::exchange(newest_[change.key],
                                      change.removes ? Position::kBeforeFirst : record.position);
    }
    if (change.removes && record.previous == Position::kBeforeFirst) {
      return absl::OkStatus();
    }
    record.flags = flags | (table_->stream.definition().holds_events ? kEventRecord : kStateRecord);
    record.flags |= change.removes ? kTombstone : 0;
    record.checksum = RowChecksum(record);
    record.digest = ChainDigest(end_.digest(), record);
    end_ = Checkpoint::After(record);
    image_ = nullptr;
    return AsRefusal(projection_->Apply(records.emplace_back(std::move(record))));
  }

  const Checkpoint& end() const { return end_; }

  StreamView Publish() {
    if (image_ == nullptr) {
      image_ = projection_->Publish();
    }
    StreamView view;
    view.stream = table_->stream.id();
    view.position = end_.position();
    view.digest = end_.digest();
    view.image = image_;
    return view;
  }

  // Call it after each write, because an index has only the states that a write leaves.
  absl::Status CheckModels() {
    if (!projection_->HasFaults()) {
      return absl::OkStatus();
    }
    const auto image = std::static_pointer_cast<const TableImage>(projection_->Publish());
    absl::Status fault = image->failure;
    std::ranges::for_each(image->derived_faults, [&fault](const auto& one) { fault.Update(one); });
    for (std::size_t slot = 0; slot < table_->indexes.size(); ++slot) {
      const IndexFaults& faults = image->index_faults[slot];
      if (!GUARD("library.imports-unique", faults.clashes.empty())) {
        return absl::AlreadyExistsError(
            absl::StrFormat("another row of %s has the same key in the unique index %s",
                            table_->stream.name(), table_->indexes[slot].name()));
      }
      if (faults.refused > 0) {
        fault.Update(
            VisitRefusedRows(image->layer, slot, [&](const TableRow&, const absl::Status& why) {
              fault.Update(why);
              return false;
            }));
      }
    }
    return AsRefusal(fault);
  }

  // A table on disk tries its codec when it flushes.
  absl::Status Finish() { return AsRefusal(projection_->CheckReplayed()); }

 private:
  // Nothing is stored yet, so nothing is lost.
  static absl::Status AsRefusal(const absl::Status& status) {
    return absl::IsDataLoss(status) ? absl::InvalidArgumentError(MessageOf(status)) : status;
  }

  const TableSpecPtr table_;
  const std::unique_ptr<ProjectionWithModels> projection_;
  absl::flat_hash_map<std::string, Position> newest_;
  Checkpoint end_;
  std::shared_ptr<const ProjectionImage> image_;  // It is null unless it has all records.
};

class StoreImporter final : public Importer {
 public:
  StoreImporter(Declarations declared, std::unique_ptr<Loader> target)
      : declared_(std::move(declared)), target_(std::move(target)), sent_(target_.get()) {}

  absl::Status Begin(const std::string& directory) {
    for (const TableSpecPtr& table : declared_.tables()) {
      RETURN_IF_ERROR(
          streams_.try_emplace(table->stream.id(), table, directory).first->second.Begin());
    }
    return target_->RaiseBarrier();
  }

  absl::Status Add(const Changes& changes, Timestamp time, const Metadata& metadata) override {
    RETURN_IF_ERROR(end_);
    return EndCall(AddWrite(changes, time, metadata));
  }

  absl::Status Commit() override {
    RETURN_IF_ERROR(end_);
    const absl::Status committed = VerifyAndCommit();
    end_ = committed.ok() ? absl::FailedPreconditionError("the import has committed") : committed;
    return committed;
  }

 private:
  absl::Status AddDecision(const Store::Decide& decide, Timestamp time,
                           const Metadata& metadata) override {
    RETURN_IF_ERROR(end_);
    const Decision decided = Decide(decide, time);
    return EndCall(decided.ok() ? AddWrite(*decided, time, metadata) : decided.status());
  }

  Decision Decide(const Store::Decide& decide, Timestamp time) {
    View view;
    for (auto& [id, stream] : streams_) {
      view.streams.push_back(stream.Publish());
    }
    ViewReader state(declared_, view, [time] { return time; });
    return state.RunDecision(AllowedCalls::kAll, [&] { return decide(state); });
  }

  absl::Status EndCall(const absl::Status& added) {
    ++calls_;
    if (!added.ok()) {
      end_ = {added.code(), absl::StrFormat("write %d: %s", calls_, MessageOf(added))};
    } else if (batch_bytes_ >= kImportBatchBytes) {
      end_ = SendBatch();  // Its error can be about any earlier write.
    }
    return end_;
  }

  absl::Status CheckTime(Timestamp time) const {
    if (time < Timestamp()) {
      return absl::InvalidArgumentError("its time lies before 1970");
    }
    if (!GUARD("library.import-in-order", time >= last_time_)) {
      return absl::InvalidArgumentError(
          absl::StrFormat("its time %s lies before %s; keep the old system's order, and give such "
                          "a write the time of the one before",
                          FormatTimestamp(time), FormatTimestamp(last_time_)));
    }
    // The store's clock never falls, so all later writes would get such a time.
    if (!GUARD("library.import-not-ahead", time <= target_->started_at())) {
      return absl::InvalidArgumentError(
          "its time lies after the start of the import, which was at " +
          FormatTimestamp(target_->started_at()));
    }
    return absl::OkStatus();
  }

  absl::Status AddWrite(const Changes& changes, Timestamp time, const Metadata& metadata) {
    RETURN_IF_ERROR(CheckTime(time));
    last_time_ = time;
    const std::size_t records_before = batch_.size();
    const std::uint16_t flags = metadata.all().empty() ? 0 : kHasMetadata;
    std::size_t bytes = 0;
    for (const Change& change : changes) {
      RETURN_IF_ERROR(declared_.CheckHasRecords(change.stream));
      RETURN_IF_ERROR(CheckChange(change));
      bytes += RowCost(change.key.size(), change.payload.size());
      if (bytes > kMaxTransactionBytes) {
        return absl::InvalidArgumentError(
            absl::StrFormat("its records exceed %d bytes", kMaxTransactionBytes));
      }
      RETURN_IF_ERROR(streams_.at(change.stream.id()).Add(change, Next(tx_), time, flags, batch_));
    }
    if (flags != 0 && batch_.size() > records_before) {
      ASSIGN_OR_RETURN(const Change stored, ChangeOfMetadata(metadata));
      if (!streams_.contains(kMetadataStream)) {
        return absl::InvalidArgumentError("metadata needs Store::MetadataLog() among the streams");
      }
      RETURN_IF_ERROR(streams_.at(kMetadataStream).Add(stored, Next(tx_), time, 0, batch_));
    }
    for (const Change& change : changes) {
      RETURN_IF_ERROR(streams_.at(change.stream.id()).CheckModels());
    }
    tx_ = batch_.size() > records_before ? Next(tx_) : tx_;
    batch_bytes_ += bytes;
    return absl::OkStatus();
  }

  // The target takes this batch while the caller makes the next.
  absl::Status SendBatch() {
    RETURN_IF_ERROR(AwaitSending());
    std::swap(batch_, sending_);
    batch_.clear();
    batch_bytes_ = 0;
    sender_ = Thread("import", [this] {
      sending_status_ = CatchOutOfMemory([this] { return sent_.AddRecords(sending_); });
    });
    return absl::OkStatus();
  }

  absl::Status AwaitSending() {
    sender_.Join();
    return sending_status_;
  }

  // This write also has the present time. Otherwise the first start would take the age of the last
  // imported one for a jump of the clock, and pause compaction.
  void AddStoreId() {
    const Timestamp now = target_->started_at();
    const Branch first{NewUuidV7(now, SystemRandom()), NewUuidV7(now, SystemRandom()),
                       kLineageLevel};
    Record& record = batch_.emplace_back(Record{.stream = kOwnLineageStream,
                                                .position = Position{1},
                                                .tx = Next(tx_),
                                                .key = {},
                                                .at = now,
                                                .payload = Payload(FormatBranch(first))});
    record.checksum = RowChecksum(record);
    record.digest = ChainDigest(Digest::kEmpty, record);
  }

  std::vector<SideRow> KeyValueRows() const {
    ImportEnd end{.at = target_->started_at()};
    for (const auto& [id, stream] : streams_) {
      end.streams.Set(id, stream.end());
    }
    std::vector<SideRow> rows = {end.ToRow()};
    for (const StreamId keys : PersonKeysIn(declared_)) {
      rows.push_back({PersonKeysMarkOf(keys), std::string(), std::int64_t{0}, std::monostate()});
    }
    return rows;
  }

  absl::Status VerifyAndCommit() {
    AddStoreId();
    RETURN_IF_ERROR(SendBatch());
    for (auto& [id, stream] : streams_) {
      RETURN_IF_ERROR(stream.Finish());
    }
    RETURN_IF_ERROR(AwaitSending());
    RETURN_IF_ERROR(sent_.AddRows(KeyValueTable(), KeyValueRows()));
    RETURN_IF_ERROR(sent_.VerifyCopy(CatalogueWithOwnLogs(declared_), *target_));
    return target_->Commit();
  }

  const Declarations declared_;
  const std::unique_ptr<Loader> target_;
  LoadChecker sent_;
  std::map<StreamId, ImportedStream> streams_;
  std::vector<Record> batch_;
  std::size_t batch_bytes_ = 0;
  std::uint64_t calls_ = 0;
  Tx tx_ = Tx::kBeforeFirst;
  Timestamp last_time_;
  absl::Status end_;  // All calls fail with it.
  // Until it is joined, only `sender_` uses these two, `sent_` and the target's connection.
  std::vector<Record> sending_;
  absl::Status sending_status_;
  Thread sender_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Importer>> Importer::Open(const std::string& where,
                                                         std::vector<Stream> streams,
                                                         const StoreOptions& options) {
  ASSIGN_OR_RETURN(
      Declarations declared,
      DeclareWithOwnTables(std::move(streams),
                           {.snapshot_dir = options.on_disk == nullptr ? "" : options.snapshot_dir,
                            .stops_only_bad_keys = false,
                            .on_disk = options.on_disk}));
  ASSIGN_OR_RETURN(auto target,
                   BeginLoadAt(where, CatalogueWithOwnLogs(declared),
                               {.migrate = options.migrate, .postgres = options.postgres}));
  auto importer = std::make_unique<StoreImporter>(std::move(declared), std::move(target));
  RETURN_IF_ERROR(importer->Begin(DirectoryOfFolders(options)));
  return importer;
}

}  // namespace engine::inline libhalo
