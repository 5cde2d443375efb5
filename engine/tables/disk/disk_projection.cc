#include "engine/tables/disk/disk_projection.h"

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/deferred_records.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/disk/earlier_folder.h"
#include "engine/tables/disk/table_folder.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

// The active layer, the frozen one and its batch each have this part of the memory.
constexpr std::size_t kLayersInMemory = 8;
// A replay from the first record takes this part of the memory too, for its SeenKeys.
constexpr std::size_t kFiltersInMemory = 8;
constexpr std::size_t kLargestFilterBytes = std::size_t{64} << 20;
// While it defers records, the layers leave this part of the memory to those.
constexpr std::size_t kSortersInMemory = 16;
// This estimates what a row takes in a layer, apart from its key, its state and its index entries.
constexpr std::size_t kBytesOfRow = 400;
// This estimates what an event adds to a state apart from its payload, such as its time.
constexpr std::size_t kBytesOfEvent = 64;
// The index entries of a row are known only once it is settled. That happens in steps of this part
// of a layer, which is small because the next rows may have hundreds of entries each.
constexpr std::size_t kStepsOfLayer = 128;

std::size_t ShareOfMemory(const TableSpec& table) {
  return table.disk->memory / table.disk->streams.size();
}

TableImage ImageWithFolder(TableSpecPtr table, std::uint64_t build, const TableFolder& folder) {
  TableImage image(std::move(table), build);
  image.folder = folder.status();
  return image;
}

// Visits the rows of the uppermost layer, except those of a derived table that has stopped.
void VisitRowsOfLayer(const TableImage& image, std::size_t first_slot,
                      absl::FunctionRef<void(std::size_t slot, const TableRowPtr& row)> visit) {
  for (std::size_t slot = first_slot; slot < image.layer.tables.size(); ++slot) {
    if (slot == 0 || image.derived_faults[slot - 1].ok()) {
      for (const TableRowPtr& row : image.layer.tables[slot].own) {
        visit(slot, row);
      }
    }
  }
}

class DiskProjection final : public ProjectionWithModels {
 public:
  DiskProjection(const TableSpecPtr& table, std::uint64_t build, LockedFolder folder)
      : table_(table),
        build_(build),
        max_layer_bytes_(ShareOfMemory(*table) / kLayersInMemory),
        folder_(table, build, std::move(folder)),
        layers_(ImageWithFolder(table, build, folder_)) {
    layers_.SetRowObserver(std::bind_front(&DiskProjection::Weigh, this));
  }
  ~DiskProjection() override {
    if (layer_records_ > 0 && deferred_ == nullptr && !folder_.is_temporary()) {
      RunUserCode(AllowedCalls::kNone, [this] { return Freeze(); }).IgnoreError();
    }
  }

  StreamId stream() const override { return layers_.stream(); }
  std::uint32_t fold_version() const override { return layers_.fold_version(); }

  absl::StatusOr<SavedStream> Resume(IsUsable is_usable) override {
    ASSIGN_OR_RETURN(SavedPlace place, folder_.Open(is_usable));
    if (std::exchange(is_starting_, false) &&
        place.stream.cursor.position == Position::kBeforeFirst) {
      ASSIGN_OR_RETURN(const bool has_tried, CopyEarlierFolder(is_usable));
      if (has_tried) {
        ASSIGN_OR_RETURN(place, folder_.Open(is_usable));
      }
    }
    BeginAt(std::move(place));
    return place_;
  }

  absl::Status Apply(const Record& record) override {
    if (!deferring_.failure.ok()) {
      return absl::OkStatus();
    }
    absl::Status taken = Take(record);
    if (!taken.ok() && deferring_.has_begun) {
      GiveUpDeferring(std::move(taken));
      return absl::OkStatus();
    }
    return taken;
  }

  void AllowDeferring(const std::atomic<bool>* cancelled) override {
    deferring_ = {.is_allowed = table_->stream.definition().spec.keyed && !has_deferred_in_vain_,
                  .cancelled = cancelled};
  }

  absl::Status FoldDeferred() override {
    if (absl::Status drained = deferred_ == nullptr ? absl::OkStatus() : Drain(); !drained.ok()) {
      GiveUpDeferring(std::move(drained));
    }
    has_deferred_in_vain_ = !deferring_.failure.ok();
    return std::exchange(deferring_, {}).failure;
  }

  absl::Status CheckReplayed() override {
    is_replaying_ = false;
    RETURN_IF_ERROR(IsFull() ? Freeze() : absl::OkStatus());
    TakeNewBase(/*waits=*/true);
    // This builds the indexes, which can read the disk.
    const absl::Status failure = layers_.PublishImage()->failure;
    layers_.SetSeenKeys(SeenKeys());
    return failure.ok() ? Fault() : AsStop(failure);
  }

  std::shared_ptr<const ProjectionImage> Publish() override {
    TakeNewBase(/*waits=*/false);
    folder_.status()->layer_bytes = LayerBytes();
    return layers_.Publish();
  }

  bool HasFaults() override { return layers_.HasFaults(); }

  absl::Status Load(std::string_view /*part*/) override {
    return absl::DataLossError("a snapshot has no rows of a stream on disk");
  }

  // It touches no file, because the next Resume may still use those.
  void Reset() override {
    layers_.Reset();
    place_ = {};
    layer_bytes_ = settled_bytes_ = layer_records_ = 0;
    has_base_ = false;
    deferred_ = nullptr;
    deferring_ = {};
  }

 private:
  // It lasts from AllowDeferring to FoldDeferred.
  struct Deferring {
    bool is_allowed = false;
    const std::atomic<bool>* cancelled = nullptr;
    bool has_begun = false;
    absl::Status failure = absl::OkStatus();  // After one, the remaining records are passed over.
  };

  absl::Status Take(const Record& record) {
    if (is_replaying_ &&
        GUARD("disk.filter-of-all-keys", place_.cursor.position == Position::kBeforeFirst)) {
      NoteSeenKeys();
    }
    TakeNewBase(/*waits=*/false);
    RETURN_IF_ERROR(record.tx != place_.tx ? MakeRoom() : Fault());
    absl::Status applied = deferred_ ? layers_.ApplyToDerived(record) : layers_.Apply(record);
    if (!applied.ok()) {
      has_base_ = false;
      return applied;
    }
    place_ = {{record.stream, record.position, record.digest}, record.tx, record.at};
    ++layer_records_;
    return deferred_ ? deferred_->Add(record) : absl::OkStatus();
  }

  // A write has tried only the states at its end with the codec, so call it between two writes.
  absl::Status MakeRoom() {
    if (deferred_ != nullptr && deferred_->is_full()) {
      RETURN_IF_ERROR(Drain());
      deferred_ = NewDeferredRecords();
    }
    if (!IsFull()) {
      return Fault();
    }
    return deferring_.is_allowed && !deferring_.has_begun ? DeferIfLarge()
                                                          : Freeze(deferred_ == nullptr);
  }

  std::unique_ptr<DeferredRecords> NewDeferredRecords() const {
    return std::make_unique<DeferredRecords>(*table_, folder_.path(),
                                             ShareOfMemory(*table_) / kSortersInMemory);
  }

  // A few rows with many events only seem to fill the first layer, so it is weighed again.
  absl::Status DeferIfLarge() {
    const std::shared_ptr<const TableImage> first = layers_.PublishImage();
    RETURN_IF_ERROR(AsStop(first->failure));
    layer_bytes_ = 0;
    VisitRowsOfLayer(*first, 0, [this](std::size_t slot, const TableRowPtr& row) {
      Weigh(table_->TableIn(slot), *row, Record(), /*is_first=*/true);
    });
    settled_bytes_ = layer_bytes_;
    return LayerBytes() < max_layer_bytes_ / 2 ? absl::OkStatus() : BeginDeferring(*first);
  }

  // The table's own rows leave the first layer, and wait for their later records.
  absl::Status BeginDeferring(const TableImage& first) {
    deferring_.has_begun = has_deferred_in_vain_ = true;
    deferred_ = NewDeferredRecords();
    for (const TableRowPtr& row : first.layer.tables.front().own) {
      RETURN_IF_ERROR(deferred_->AddRow(*row));
    }
    TableImage rest = first;
    rest.digest = 0;
    rest.stopped = {};
    rest.index_faults.assign(table_->indexes.size(), {});
    layers_.BeginLayer(std::move(rest), folder_.base());
    layer_bytes_ = settled_bytes_ = 0;
    VisitRowsOfLayer(first, 1, std::bind_front(&DiskProjection::AddRow, this));
    return absl::OkStatus();
  }

  // Only its last flush leaves a folder that a later start can use.
  absl::Status Drain() {
    Log(Severity::kInfo, "folding the sorted records of a table",
        {{"stream", table_->stream.name()}, {"position", Raw(place_.cursor.position)}});
    const TableRow* folded = nullptr;  // It is weighed once it has all its records.
    const auto fold = [&](const Record& record, bool follows_record) -> absl::Status {
      ASSIGN_OR_RETURN(folded, layers_.ApplyToOwn(record, follows_record));
      return absl::OkStatus();
    };
    const auto before_key = [&] {
      if (folded != nullptr) {
        Weigh(table_->stream, *std::exchange(folded, nullptr), Record(), /*is_first=*/true);
      }
      TakeNewBase(/*waits=*/false);
      return IsFull() ? Freeze(/*has_all_rows=*/false) : Fault();
    };
    RETURN_IF_ERROR(
        std::move(*deferred_)
            .Drain({before_key, std::bind_front(&DiskProjection::AddRow, this, 0), fold},
                   deferring_.cancelled));
    deferred_ = nullptr;
    RETURN_IF_ERROR(Freeze());
    TakeNewBase(/*waits=*/true);
    return Fault();
  }

  // The folder keeps its own faults, for the next Resume.
  void GiveUpDeferring(absl::Status why) {
    deferring_.failure = std::move(why);
    deferred_ = nullptr;
    has_base_ = false;
  }

  void AddRow(std::size_t slot, TableRowPtr row) {
    Weigh(table_->TableIn(slot), *row, Record(), /*is_first=*/true);
    layers_.AddRow(slot, std::move(row));
  }

  void BeginAt(SavedPlace place) {
    TableImage image = *layers_.PublishImage();
    image.last = place.stream.cursor.position;
    image.digest = place.stream.state_digest;
    image.index_faults = std::move(place.index_faults);
    layers_.BeginLayer(std::move(image), folder_.base());
    place_ = place.stream;
    has_base_ = is_replaying_ = true;
  }

  void NoteSeenKeys() {
    layers_.SetSeenKeys(
        SeenKeys(std::min(ShareOfMemory(*table_) / kFiltersInMemory, kLargestFilterBytes)));
  }

  // Returns whether it has begun to fill the empty folder. After a copy that has failed, the next
  // Open empties the folder again.
  absl::StatusOr<bool> CopyEarlierFolder(IsUsable is_usable) {
    ASSIGN_OR_RETURN(const std::unique_ptr<EarlierFolder> earlier,
                     EarlierFolder::Find(*table_, build_, folder_.LockOthers(), is_usable));
    if (earlier == nullptr) {
      return false;
    }
    Log(Severity::kInfo, "copying the rows of a table, and building its indexes",
        {{"stream", table_->stream.name()}, {"from", earlier->path()}});
    if (const absl::Status copied = CopyRows(*earlier); !copied.ok()) {
      Log(Severity::kWarning, "the rows of a table could not be copied",
          {{"from", earlier->path()}, {"why", MessageOf(copied)}});
    }
    Reset();
    return true;
  }

  absl::Status CopyRows(const EarlierFolder& earlier) {
    BeginAt({.index_faults = std::vector<IndexFaults>(table_->indexes.size())});
    NoteSeenKeys();
    place_ = earlier.stream();
    for (std::size_t slot = 0; slot <= table_->derived.size(); ++slot) {
      RETURN_IF_ERROR(earlier.ForEachRow(slot, [&](TableRowPtr row) {
        AddRow(slot, std::move(row));
        return IsFull() ? Freeze(/*has_all_rows=*/false) : absl::OkStatus();
      }));
    }
    return Freeze();
  }

  std::size_t LayerBytes() const { return layer_bytes_ + layers_.bytes_beside_rows(); }

  void SettleIfDue() {
    if (layer_bytes_ > settled_bytes_ + max_layer_bytes_ / kStepsOfLayer) {
      layers_.SettleIndexes();
      settled_bytes_ = layer_bytes_;
    }
  }

  // Call it only between two writes.
  bool IsFull() {
    SettleIfDue();
    const std::size_t for_sorter =
        deferred_ == nullptr ? 0 : 2 * max_layer_bytes_ / kSortersInMemory;
    return LayerBytes() + for_sorter >= max_layer_bytes_ ||
           (!is_replaying_ && layer_records_ >= table_->disk->layer_records);
  }

  // A state is taken to be twice as large as its saved bytes, and so is what each payload adds.
  void Weigh(const Stream& table, const TableRow& row, const Record& record, bool is_first) {
    if (!is_first || !row.fault.ok()) {
      layer_bytes_ += kBytesOfEvent + 2 * record.payload.size();
      return;
    }
    layer_bytes_ += kBytesOfRow + row.key.size();
    RunUserCode(AllowedCalls::kNone, [&] {
      layer_bytes_ += 2 * table.definition().save(row.state.get()).size();
      return absl::OkStatus();
    }).IgnoreError();  // The flush reports it.
  }

  absl::Status Fault() const { return AsStop(folder_.status()->fault()); }

  static absl::Status AsStop(const absl::Status& fault) {
    return fault.ok() || IsDiskFault(fault) ? fault : absl::DataLossError(MessageOf(fault));
  }

  void TakeNewBase(bool waits) {
    if (has_base_ && folder_.EndFlush(waits)) {
      layers_.SetBelow(folder_.base());
    }
  }

  absl::Status Freeze(bool has_all_rows = true) {
    if (!has_base_) {
      return absl::OkStatus();
    }
    TakeNewBase(/*waits=*/true);
    RETURN_IF_ERROR(Fault());
    const std::shared_ptr<const TableImage> frozen = layers_.PublishImage();
    RETURN_IF_ERROR(AsStop(frozen->failure));
    place_.state_digest = frozen->digest;
    folder_.StartFlush(frozen, place_, has_all_rows);
    layers_.BeginLayer(*frozen, {frozen, &frozen->layer});
    layer_bytes_ = settled_bytes_ = layer_records_ = 0;
    return absl::OkStatus();
  }

  const TableSpecPtr table_;
  const std::uint64_t build_;
  const std::size_t max_layer_bytes_;
  TableFolder folder_;
  TableProjection layers_;
  SavedStream place_;              // It is that of the last record.
  std::size_t layer_bytes_ = 0;    // It counts only the layer's own rows.
  std::size_t settled_bytes_ = 0;  // So many of those are known to have their index entries.
  std::uint64_t layer_records_ = 0;
  bool has_base_ = false;  // The layers lie on the folder's base, and may be flushed.
  bool is_replaying_ = false;
  bool is_starting_ = true;
  Deferring deferring_;
  std::unique_ptr<DeferredRecords> deferred_;  // While it is there, the own rows lack records.
  // The next replay then goes in order. That needs no spill file, and a failure keeps its flushes.
  bool has_deferred_in_vain_ = false;
};

}  // namespace

std::unique_ptr<ProjectionWithModels> MakeDiskProjection(const TableSpecPtr& table,
                                                         std::uint64_t build, LockedFolder folder) {
  return std::make_unique<DiskProjection>(table, build, std::move(folder));
}

std::unique_ptr<ProjectionWithModels> MakeTemporaryProjection(const TableSpecPtr& table,
                                                              const std::string& directory) {
  if (table->disk == nullptr) {
    return std::make_unique<TableProjection>(TableImage(table, 0));
  }
  return MakeDiskProjection(table, 0, LockedFolder::Temporary(directory));
}

}  // namespace engine::inline libhalo
