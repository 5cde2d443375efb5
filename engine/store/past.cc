#include "engine/store/past.h"

#include "engine/backend/reader.h"
#include "engine/past.h"
#include "engine/state/stream_loader.h"
#include "engine/store/backend.h"
#include "engine/store/call.h"
#include "engine/store/fetch.h"
#include "engine/store/own_streams.h"
#include "engine/store/padding.h"
#include "engine/tables/disk/disk_projection.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/user_code.h"
#include "engine/tables/view_reader.h"

namespace engine::inline libhalo {
namespace {

absl::Status CompactedPast(const Stream& table) {
  return absl::OutOfRangeError(table.name() + " was compacted or purged past that point");
}

// A replay goes `through` one transaction, and then has the state after the record `last`.
struct Reach {
  Tx through = Tx::kBeforeFirst;
  Record last = {};
};

// For a point below the floor it finds no transaction, and the replay then fails with kOutOfRange.
absl::StatusOr<Reach> ReachOf(Journal& journal, const Stream& stream, const StreamTail& tail,
                              const AsOf& point, Deadline deadline) {
  // Padding changes no state, so it counts from the record before it.
  const auto counted = [](const Record& row) { return RecordBeforePadding(row).value_or(row); };
  const auto is_included = [&](const Record& row) { return point.Includes(counted(row)); };
  ASSIGN_OR_RETURN(
      const std::optional<Record> row,
      UnavailableIfHistoryChanged(FindLastRow(
          journal, stream.id(), {tail.floor.position, tail.position}, deadline, is_included)));
  return row ? Reach{row->tx, counted(*row)} : Reach();
}

// Returns the stream as of `point`. Its health is kOutOfRange if it was compacted past that. The
// projection of a stream on disk must outlive the result.
absl::StatusOr<StreamView> ReplayUntil(Journal& journal, const std::vector<StreamTail>& tails,
                                       const Stream& stream,
                                       std::unique_ptr<Projection>& projection, const AsOf& point,
                                       ReplayOptions options) {
  StreamView empty;
  empty.stream = stream.id();
  empty.image = projection->Publish();
  const auto tail = std::ranges::find(tails, stream.id(), &StreamTail::stream);
  if (tail == tails.end()) {
    return empty;
  }
  Projections projections;
  projections.push_back(std::move(projection));
  StreamLoader loader(FollowedStream::Of(std::move(projections)));
  ASSIGN_OR_RETURN(const Reach reach, ReachOf(journal, stream, *tail, point, options.deadline));
  options.through = reach.through;
  const absl::Status replayed = loader.Replay(journal, options);
  if (absl::IsOutOfRange(replayed)) {
    empty.health = CompactedPast(stream);
    return empty;
  }
  RETURN_IF_ERROR(replayed);
  FollowedStream loaded = std::move(std::move(loader).TakeStreams().front());
  RETURN_IF_ERROR(loaded.health);
  projection = std::move(loaded.projection);
  return StreamView{.stream = stream.id(),
                    .position = loaded.cursor.position,
                    .digest = loaded.cursor.digest,
                    .tx = reach.last.tx,
                    .at = reach.last.at,
                    .health = absl::OkStatus(),
                    .image = projection->Publish()};
}

absl::Status ReplayInTurn(
    StoreCore& core, Deadline deadline, const std::atomic<bool>& cancelled,
    absl::FunctionRef<absl::Status(Journal& journal, const ReplayOptions& options)> replay) {
  return core.replays().Run(deadline, [&] {
    return cancelled
               ? StoppedError()
               : replay(core.runtime().journal(), {.deadline = deadline, .cancelled = &cancelled});
  });
}

// It keeps one key's newest record, and decodes none.
class NewestRecord final : public Projection {
 public:
  NewestRecord(StreamId stream, std::string key, std::vector<Record>& newest)
      : stream_(stream), key_(std::move(key)), newest_(newest) {}

  StreamId stream() const override { return stream_; }
  std::uint32_t fold_version() const override { return 1; }
  absl::Status Apply(const Record& record) override {
    if (record.key == key_) {
      newest_.assign((record.flags & kTombstone) == 0 ? 1 : 0, record);
    }
    return absl::OkStatus();
  }
  std::shared_ptr<const ProjectionImage> Publish() override { return std::make_shared<Nothing>(); }
  absl::Status Load(std::string_view /*part*/) override { return absl::OkStatus(); }
  void Reset() override { newest_.clear(); }

 private:
  struct Nothing final : ProjectionImage {
    std::uint64_t StateDigest() const override { return 0; }
    absl::Status Save(const StatePartSink& /*sink*/) const override { return absl::OkStatus(); }
  };

  const StreamId stream_;
  const std::string key_;
  std::vector<Record>& newest_;
};

}  // namespace

absl::StatusOr<std::vector<Record>> FindPastRecord(StoreCore& core, const Stream& table,
                                                   const std::string& key, const AsOf& point,
                                                   Deadline deadline,
                                                   const std::atomic<bool>& cancelled) {
  std::vector<Record> newest;
  const auto replay = [&](Journal& journal, const ReplayOptions& options) -> absl::Status {
    ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
    std::unique_ptr<Projection> projection =
        std::make_unique<NewestRecord>(table.id(), key, newest);
    ASSIGN_OR_RETURN(const StreamView replayed,
                     ReplayUntil(journal, tails, table, projection, point, options));
    return replayed.health;
  };
  RETURN_IF_ERROR(ReplayInTurn(core, deadline, cancelled, replay));
  return newest;
}

absl::StatusOr<Checkpoint> FindPastEnd(Journal& journal, const Stream& events, Position end,
                                       const AsOf& point, Deadline deadline) {
  StreamTail tail;
  tail.position = end;
  ASSIGN_OR_RETURN(const Reach reach, ReachOf(journal, events, tail, point, deadline));
  return Checkpoint::After(reach.last);
}

struct AsOf::Age {
  Duration length = {};
  Mutex mutex;
  std::optional<Timestamp> time ABSL_GUARDED_BY(mutex);
};

AsOf AsOf::Ago(Duration age) {
  AsOf point = Timestamp();
  point.age_ = std::make_shared<Age>();
  point.age_->length = age;
  return point;
}

AsOf AsOf::At(Timestamp now) const {
  if (age_ == nullptr) {
    return *this;
  }
  const MutexLock lock(age_->mutex);
  age_->time =
      age_->time.value_or(Timestamp{now.micros - age_->length / std::chrono::microseconds(1)});
  return *age_->time;
}

struct PastStore::Replayed {
  absl::Status Replay(const AsOf& point, Journal& journal, const ReplayOptions& options) {
    // The tails are of one moment. So the streams fit together, even if the point lies after it.
    ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(options.deadline));
    view = {};
    projections.clear();
    for (const TableSpecPtr& table : declared.tables()) {
      if (Raw(table->stream.id()) >= kFirstOwnStream) {
        continue;
      }
      projections.push_back(MakeTemporaryProjection(table, directory));
      ASSIGN_OR_RETURN(StreamView stream, ReplayUntil(journal, tails, table->stream,
                                                      projections.back(), point, options));
      view.tx = std::max(view.tx, stream.tx);
      view.at = std::max(view.at, stream.at);
      view.streams.push_back(std::move(stream));
    }
    std::ranges::sort(view.streams, {}, &StreamView::stream);
    return absl::OkStatus();
  }

  Declarations declared;
  std::string directory;  // The streams on disk get temporary folders there.
  Projections projections = {};
  View view = {};
};

absl::StatusOr<PastStore> PastStore::Open(const std::string& where, std::vector<Stream> streams,
                                          const AsOf& point, const StoreOptions& options) {
  ASSIGN_OR_RETURN(
      Declarations declared,
      Declarations::Make(std::move(streams),
                         {.snapshot_dir = options.on_disk == nullptr ? "" : options.snapshot_dir,
                          .stops_only_bad_keys = options.stops_only_bad_keys,
                          .on_disk = options.on_disk}));
  ASSIGN_OR_RETURN(const auto engine, OpenBackendForReading(where, declared.catalogue(), options));
  const auto replayed =
      std::make_shared<Replayed>(Replayed{std::move(declared), DirectoryOfFolders(options)});
  // A backend in this process leaves the clock out.
  ASSIGN_OR_RETURN(const News news, engine->journal().ReadAfter({}, Deadline::Infinite()));
  const Timestamp now =
      news.clock.value_or((options.clock == nullptr ? SystemClock() : *options.clock).Now());
  RETURN_IF_ERROR(CatchOutOfMemory([&] {
    return replayed->Replay(point.At(now), engine->journal(), {.deadline = Deadline::Infinite()});
  }));
  return PastStore(replayed);
}

absl::StatusOr<PastStore> PastStore::Open(Store& store, const AsOf& point,
                                          std::optional<Duration> timeout) {
  return store.core_->watch().Run("OpenPast", [&]() -> absl::StatusOr<PastStore> {
    RETURN_IF_ERROR(CheckCallAllowed(AllowedCalls::kReads));
    RETURN_IF_ERROR(CheckTimeout(timeout));
    StoreCore& core = *store.core_;
    const auto replayed =
        std::make_shared<Replayed>(Replayed{core.declared(), DirectoryOfFolders(core.options())});
    const Deadline deadline = core.NewDeadline(timeout);
    RETURN_IF_ERROR(
        FetchAndRead(core, deadline, [&](const View& /*present*/, const auto& has_ended) {
          return ReplayInTurn(core, deadline, has_ended,
                              std::bind_front(&Replayed::Replay, replayed, point.At(core.Now())));
        }));
    return PastStore(replayed);
  });
}

absl::Status PastStore::Read(const ReadFunction& read) const {
  return RunRead(ViewReader(replayed_->declared, replayed_->view, [this] { return time(); }), read);
}

Tx PastStore::tx() const {
  return replayed_->view.tx;
}

Timestamp PastStore::time() const {
  return replayed_->view.at;
}

}  // namespace engine::inline libhalo
