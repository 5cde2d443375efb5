#include "engine/tables/disk/table_folder.h"

#include <algorithm>

#include <malloc.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/disk/earlier_folder.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

bool HasRefusedRecord(const TableImage& image) {
  return !image.stopped.empty() || !std::ranges::all_of(image.derived_faults, &absl::Status::ok);
}

// glibc keeps what a thread has freed for that thread, and layers and batches come from several.
void GiveFreedMemoryBack() {
#ifdef __GLIBC__
  malloc_trim(0);
#endif
}

}  // namespace

TableFolder::TableFolder(TableSpecPtr table, std::uint64_t build, LockedFolder folder)
    : table_(std::move(table)),
      build_(build),
      functions_(FunctionsOf(*table_, build)),
      folder_(std::move(folder)) {}

// A program may end before its repair, and would then meet the same damage in every run.
TableFolder::~TableFolder() {
  EndFlush(/*waits=*/true);
  if (store_ != nullptr && DiskFaultOf(status_->fault()) == DiskFault::kDamage) {
    store_ = nullptr;
    folder_.RemoveFiles().IgnoreError();
  }
  MakeRoomAfter(status_->fault());
}

// A quick rollback is worth less than a table that works. Merging the files can need their size
// again, and a flush at most the memory.
void TableFolder::MakeRoomAfter(const absl::Status& fault) const {
  if (DiskFaultOf(fault) == DiskFault::kOutage) {
    folder_.MakeRoom(status_->file_bytes + table_->disk->memory);
  }
}

absl::StatusOr<SavedPlace> TableFolder::Open(Projection::IsUsable is_usable) {
  EndFlush(/*waits=*/true);
  const absl::Status fault = status_->TakeFault();
  if (!fault.ok()) {
    store_ = nullptr;  // It may still show a batch that it has failed to write.
  }
  MakeRoomAfter(fault);
  absl::StatusOr<SavedPlace> place = DiskFaultOf(fault) == DiskFault::kDamage ? fault : Read();
  if (DiskFaultOf(place.status()) == DiskFault::kDamage) {
    return OpenEmpty(MessageOf(place.status()));
  }
  RETURN_IF_ERROR(status_->Note(place.status()));
  if (place->stream.cursor.position == Position::kBeforeFirst) {
    return place;
  }
  if (!GUARD("disk.same-functions", place->functions == functions_)) {
    return OpenEmpty("a replay or a copy had ended early, or a function had refused a record");
  }
  return KeepIfUsable(*std::move(place), is_usable);
}

absl::StatusOr<SavedPlace> TableFolder::KeepIfUsable(SavedPlace place,
                                                     Projection::IsUsable is_usable) {
  const TableImage saved = ImageOfBase(base_, place);
  const bool is_own = place.build == build_;
  ASSIGN_OR_RETURN(const bool is_used, is_usable(place.stream.cursor, is_own ? nullptr : &saved));
  if (DiskFaultOf(status_->fault()) == DiskFault::kOutage) {
    return status_->fault();
  }
  if (!is_used) {
    status_->TakeFault().IgnoreError();
    return OpenEmpty("the journal does not confirm its rows");
  }
  if (!is_own) {
    place.build = build_;
    RETURN_IF_ERROR(status_->Note(store_->Write(
        {{DiskChange::Kind::kPut, std::string(kSavedPlaceKey), EncodePlace(place)}})));
  }
  return place;
}

absl::StatusOr<SavedPlace> TableFolder::Read() {
  if (store_ == nullptr) {
    RETURN_IF_ERROR(folder_.Lock());
    ASSIGN_OR_RETURN(store_, table_->disk->open(folder_.path()));
  }
  ASSIGN_OR_RETURN(base_, TableBase::Load(table_, store_->Snapshot(), status_));
  ASSIGN_OR_RETURN(SavedPlace place, ReadPlace(*base_->disk, table_->stream.id()));
  place.index_faults.resize(table_->indexes.size());
  status_->file_bytes = store_->file_bytes();
  return place;
}

absl::StatusOr<SavedPlace> TableFolder::OpenEmpty(std::string_view why) {
  Log(Severity::kWarning, "emptying the folder of a table, and replaying its stream",
      {{"stream", table_->stream.name()}, {"folder", folder_.path()}, {"why", why}});
  store_ = nullptr;
  absl::Status emptied = folder_.Lock();
  emptied = emptied.ok() ? folder_.RemoveFiles() : emptied;
  if (!emptied.ok()) {
    // Half a store must not be used, so the next call tries this again.
    return status_->Note(DiskFaultError(DiskFault::kDamage, MessageOf(emptied)));
  }
  absl::StatusOr<SavedPlace> place = Read();
  RETURN_IF_ERROR(status_->Note(place.status()));
  return place;
}

void TableFolder::StartFlush(std::shared_ptr<const TableImage> frozen, const SavedStream& stream,
                             bool has_all_rows) {
  const bool is_reusable = GUARD("disk.not-after-refusal", !HasRefusedRecord(*frozen)) &&
                           GUARD("disk.whole-copy", has_all_rows);
  SavedPlace place{is_reusable ? functions_ : 0, stream, frozen->index_faults, build_,
                   FunctionsOfEachTable(*table_, build_)};
  has_flush_ended_ = false;
  thread_ = Thread("flush", [this, frozen = std::move(frozen), place = std::move(place)] {
    Flush(*frozen, place);
    GiveFreedMemoryBack();
    has_flush_ended_ = true;
  });
  is_flushing_ = true;
}

void TableFolder::Flush(const TableImage& frozen, const SavedPlace& place) {
  const Duration start = SystemClock().SinceBoot();
  absl::Status flushed = RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
    ASSIGN_OR_RETURN(flushed_, FlushLayer(frozen, place, *base_, *store_));
    return absl::OkStatus();
  });
  if (!flushed.ok()) {
    Log(DiskFaultOf(flushed) == DiskFault::kClosed ? Severity::kInfo : Severity::kError,
        "a table could not be written to the local disk",
        {{"stream", table_->stream.name()}, {"why", MessageOf(flushed)}});
    flushed =
        IsOutOfMemory(flushed) ? DiskFaultError(DiskFault::kOutage, "out of memory") : flushed;
    status_->Note(flushed).IgnoreError();
    return;
  }
  ++status_->flushes;
  status_->flush_seconds +=
      std::chrono::duration<double>(SystemClock().SinceBoot() - start).count();
  status_->file_bytes = store_->file_bytes();
}

bool TableFolder::EndFlush(bool waits) {
  if (!is_flushing_ || (!waits && !has_flush_ended_)) {
    return false;
  }
  thread_.Join();
  is_flushing_ = false;
  if (flushed_ == nullptr) {
    return false;
  }
  base_ = std::exchange(flushed_, nullptr);
  return true;
}

}  // namespace engine::inline libhalo
