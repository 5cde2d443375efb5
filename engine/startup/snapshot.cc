#include "engine/startup/snapshot.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <map>
#include <set>
#include <utility>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_name.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/startup/snapshot_writer.h"
#include "engine/state/history.h"

namespace engine::inline libhalo {
namespace {

constexpr std::string_view kStoreIdPrefix = "store-";
constexpr std::string_view kAsideSuffix = ".tmp";
constexpr std::size_t kTxDigits = 16;
// The states of another build must be checked, which can cost as much as this many rows.
constexpr std::uint64_t kLeadOfOwnSeries = 100'000;

std::string Prefix(const std::string& lane) {
  return absl::StrFormat("snapshot-%s-", lane);
}

// Two lost histories can end at the same transaction, so the name has their digests too.
std::string LostName(const std::string& name, const Cursors& cursors) {
  Digest history = Digest::kEmpty;
  for (const StreamCursor& cursor : cursors) {
    history = CombineHashes(history, Raw(cursor.digest));
  }
  return absl::StrFormat("lost-%s-%s", name, ToHex(Raw(history)));
}

// Empty when it is no name of that lane.
std::optional<Tx> TxOf(const std::string& lane, const std::string& name) {
  const std::string prefix = Prefix(lane);
  if (!name.starts_with(prefix) || name.size() != prefix.size() + kTxDigits) {
    return std::nullopt;
  }
  std::uint64_t tx = 0;
  const char* const end = name.data() + name.size();
  const bool is_hex = std::from_chars(end - kTxDigits, end, tx, 16).ptr == end;
  return is_hex ? std::optional(Tx{tx}) : std::nullopt;
}

absl::Status WriteView(const View& view, Disk& disk, int fd) {
  for (const StreamView& stream : view.streams) {
    if (!GUARD("snapshot.healthy", stream.health.ok())) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %d is stopped", Raw(stream.stream)));
    }
  }
  std::uint64_t offset = 0;
  RETURN_IF_ERROR(WriteSnapshot(view, [&](std::string_view bytes) {
    return WriteAll(disk, fd, bytes, std::exchange(offset, offset + bytes.size()));
  }));
  if (disk.Sync(fd) != 0) {
    return SyncError("syncing a snapshot");
  }
  return absl::OkStatus();
}

// How one stream of a snapshot compares with the store.
struct Standing {
  enum class Kind { kAgrees, kUnknownStream, kCompacted, kDamaged, kEndsBefore, kDiffers };

  bool IsLost() const { return kind == Kind::kEndsBefore || kind == Kind::kDiffers; }

  StreamCursor saved;
  Kind kind = Kind::kAgrees;
  // It is that of the store's row at that position. With an optional, g++ 12 warns in a release.
  Digest stored = Digest::kEmpty;
  bool has_stored = false;
};

absl::Status Disagreement(const Standing& standing) {
  const auto because = [&saved = standing.saved](std::string_view why) {
    return absl::FailedPreconditionError(
        absl::StrFormat("stream %d position %d: %s", Raw(saved.stream), Raw(saved.position), why));
  };
  switch (standing.kind) {
    case Standing::Kind::kUnknownStream:
      return because("the store has no such stream");
    case Standing::Kind::kCompacted:
      return because("the store was compacted past it");
    case Standing::Kind::kDamaged:
      return because("the store's row is damaged");
    case Standing::Kind::kEndsBefore:
      return because("the store ends before it");
    case Standing::Kind::kDiffers:
      return because("the store has another history");
    case Standing::Kind::kAgrees:
      break;
  }
  return absl::OkStatus();
}

// The saved digest vouches for an equal one, whatever has happened to the rest of its row. Any
// other row may be of another history, so the snapshot must be kept.
absl::StatusOr<Standing> StandingAtDamage(Journal& journal, const StreamCursor& saved,
                                          Deadline deadline) {
  using enum Standing::Kind;
  const auto rows = ReadUncheckedRows(journal, saved.stream, saved.position, 1, deadline);
  // A row that cannot be read must not hide that another stream has lost its history.
  if (absl::IsDataLoss(rows.status())) {
    return Standing{saved, kDamaged};
  }
  RETURN_IF_ERROR(rows.status());
  if (rows->empty() || rows->front().position != saved.position) {
    return Standing{saved, kDiffers};
  }
  const Digest stored = rows->front().digest;
  return Standing{saved, stored == saved.digest ? kAgrees : kDiffers, stored, /*has_stored=*/true};
}

absl::StatusOr<Standing> StandingOf(Journal& journal, const StreamCursor& saved,
                                    const std::vector<StreamTail>& tails, Deadline deadline) {
  using enum Standing::Kind;
  const auto tail = std::ranges::find(tails, saved.stream, &StreamTail::stream);
  if (tail == tails.end()) {
    return Standing{saved, kUnknownStream};
  }
  if (saved.position == Position::kBeforeFirst) {
    return Standing{saved, kAgrees};
  }
  if (saved.position > tail->position) {
    return Standing{saved, kEndsBefore};
  }
  Digest stored = tail->digest;
  // Nothing is read where the stream ends there: the row may lie where nothing was read for long.
  if (saved.position != tail->position) {
    const absl::StatusOr<Record> row = ReadRowAt(journal, saved.stream, saved.position, deadline);
    if (absl::IsOutOfRange(row.status()) || IsHistoryChanged(row.status())) {
      return Standing{saved, IsHistoryChanged(row.status()) ? kDiffers : kCompacted};
    }
    if (absl::IsDataLoss(row.status())) {
      return saved.position < tail->floor.position ? Standing{saved, kCompacted}
                                                   : StandingAtDamage(journal, saved, deadline);
    }
    RETURN_IF_ERROR(row.status());
    stored = row->digest;
  }
  if (!GUARD("snapshot.agrees", stored == saved.digest)) {
    return Standing{saved, kDiffers, stored, /*has_stored=*/true};
  }
  return Standing{saved, saved.position < tail->floor.position ? kCompacted : kAgrees};
}

// Returns one for each stream of the header, in its order.
absl::StatusOr<std::vector<Standing>> StandingsOf(Journal& journal, const SnapshotHeader& header,
                                                  Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<StreamTail> tails, journal.Tails(deadline));
  std::vector<Standing> standings;
  for (const SavedStream& saved : header.streams) {
    ASSIGN_OR_RETURN(const Standing standing, StandingOf(journal, saved.cursor, tails, deadline));
    standings.push_back(standing);
  }
  return standings;
}

// Loads the streams that can be used, and leaves the others empty for the replay.
absl::StatusOr<SnapshotHeader> LoadUsableStreams(int fd, const std::vector<Standing>& standings,
                                                 Follower& follower, const Catalogue& catalogue) {
  ASSIGN_OR_RETURN(SnapshotReader reader, SnapshotReader::Open(fd));
  SnapshotHeader header = reader.header();
  const ViewPtr empty = follower.view();
  std::set<StreamId> left_out;
  for (SavedStream& saved : header.streams) {
    const StreamId stream = saved.cursor.stream;
    const StreamView* const ours = empty->Find(stream);
    const auto standing = std::ranges::find(standings, saved.cursor, &Standing::saved);
    if (ours == nullptr || standing == standings.end()) {
      return absl::FailedPreconditionError("the snapshot is of other streams");
    }
    const bool is_compacted = standing->kind == Standing::Kind::kCompacted;
    const std::uint32_t version = ours->image->SavedVersion(ours->fold_version);
    const bool is_elsewhere = version == kSavedElsewhere;
    if (!is_elsewhere &&
        GUARD("snapshot.stream-alone", !is_compacted && saved.fold_version == version)) {
      RETURN_IF_ERROR(Disagreement(*standing));
      continue;
    }
    if (!is_elsewhere) {
      Log(Severity::kInfo, "one stream of a snapshot is replayed",
          {{"stream", NameInCatalogue(catalogue, stream)},
           {"why", is_compacted ? "the store was compacted past it"
                                : "another build or version of its function has saved it"}});
    }
    saved = {.cursor = {.stream = stream},
             .at = {},
             .fold_version = version,
             .state_digest = ours->image->StateDigest()};
    left_out.insert(stream);
  }
  const StatePartSink discard = [](std::string_view /*part*/) { return absl::OkStatus(); };
  const auto read = [&](StreamId stream, const StatePartSink& sink) {
    return reader.ReadStream(stream, left_out.contains(stream) ? discard : sink);
  };
  RETURN_IF_ERROR(follower.Restore(header, read, [&reader] { return reader.Finish(); }));
  return header;
}

std::uint64_t RowsSparedBy(const SnapshotHeader& header, const View& empty) {
  std::uint64_t rows = 0;
  for (const SavedStream& saved : header.streams) {
    const StreamView* const ours = empty.Find(saved.cursor.stream);
    if (ours == nullptr) {
      return 0;
    }
    if (saved.fold_version != kSavedElsewhere &&
        saved.fold_version == ours->image->SavedVersion(ours->fold_version)) {
      rows += Raw(saved.cursor.position);
    }
  }
  return rows;
}

bool IsOutage(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

}  // namespace

// A snapshot whose header was compared with the store.
struct SnapshotDirectory::Candidate {
  bool IsLost() const { return std::ranges::any_of(standings, &Standing::IsLost); }

  absl::Status refusal;  // Why it could not be compared.
  Fd file = {};
  std::vector<Standing> standings = {};
};

absl::StatusOr<SnapshotDirectory> SnapshotDirectory::Open(const std::string& path, Disk& disk) {
  if (mkdir(path.c_str(), 0700) == 0) {
    LeaveToOwner(path);
  } else if (errno != EEXIST) {
    return DiskError(absl::StrFormat("making directory %s", path));
  }
  Fd fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd.get() < 0) {
    return DiskError(absl::StrFormat("opening directory %s", path));
  }
  return SnapshotDirectory(path, disk, std::move(fd));
}

absl::StatusOr<std::string> SnapshotDirectory::ReadStoreId() const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(fd_.get(), path_));
  const auto found = std::ranges::find_if(
      names, [](const std::string& name) { return name.starts_with(kStoreIdPrefix); });
  return found == names.end() ? "" : found->substr(kStoreIdPrefix.size());
}

absl::Status SnapshotDirectory::SaveStoreId(const std::string& id) const {
  ASSIGN_OR_RETURN(const std::string saved, ReadStoreId());
  if (saved == id) {
    return absl::OkStatus();
  }
  const std::string prefix(kStoreIdPrefix);
  const bool is_named = saved.empty() ? Fd(disk_->Create(fd_.get(), prefix + id)).get() >= 0
                                      : disk_->Rename(fd_.get(), prefix + saved, prefix + id) == 0;
  return is_named && disk_->Sync(fd_.get()) == 0 ? absl::OkStatus()
                                                 : DiskError("saving the store's id in " + path_);
}

absl::StatusOr<std::vector<Tx>> SnapshotDirectory::List(const std::string& lane) const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(fd_.get(), path_));
  std::vector<Tx> snapshots;
  for (const std::string& name : names) {
    if (const std::optional<Tx> tx = TxOf(lane, name)) {
      snapshots.push_back(*tx);
    }
  }
  std::ranges::sort(snapshots);
  return snapshots;
}

absl::StatusOr<std::vector<SnapshotFile>> SnapshotDirectory::ListAll(
    const std::string& lane) const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(fd_.get(), path_));
  const std::string prefix = Prefix(lane);
  std::vector<SnapshotFile> files;
  for (const std::string& name : names) {
    const bool has_hash = name.size() > prefix.size() + kTxDigits;
    const std::string series = has_hash ? lane + "-" + name.substr(prefix.size(), kTxDigits) : lane;
    if (const std::optional<Tx> tx = TxOf(series, name)) {
      files.push_back({*tx, series, name});
    }
  }
  std::ranges::stable_sort(files, {}, &SnapshotFile::tx);
  return files;
}

absl::StatusOr<std::vector<SnapshotFile>> SnapshotDirectory::ListBestFirst(
    const std::string& lane, const View& empty, const std::string& own_series) const {
  ASSIGN_OR_RETURN(std::vector<SnapshotFile> files, ListAll(lane));
  std::map<std::string, std::uint64_t> spared;
  for (const SnapshotFile& file : files) {
    const SnapshotHeader header = ReadHeader(file.name).value_or(SnapshotHeader());
    const std::uint64_t rows = RowsSparedBy(header, empty);
    spared[file.series] =
        std::max(spared[file.series], rows + (file.series == own_series ? kLeadOfOwnSeries : 0));
  }
  std::ranges::sort(files, std::greater<>(), [&spared](const SnapshotFile& file) {
    return std::pair(spared[file.series], file.tx);
  });
  return files;
}

absl::Status SnapshotDirectory::KeepStatesOf(const std::string& name,
                                             const std::vector<StreamId>& streams) const {
  ASSIGN_OR_RETURN(const Fd file, OpenFile(name));
  ASSIGN_OR_RETURN(SnapshotReader reader, SnapshotReader::Open(file.get()));
  const bool has_others = std::ranges::any_of(reader.header().streams, [&](const SavedStream& one) {
    return one.fold_version != kSavedElsewhere &&
           std::ranges::count(streams, one.cursor.stream) == 0;
  });
  return has_others ? Write(name, ViewWithStatesOf(reader, streams)) : absl::OkStatus();
}

absl::Status SnapshotDirectory::Save(const std::string& lane, const View& view) const {
  RETURN_IF_ERROR(Write(NameOf(lane, view.tx), view));
  Prune(lane, view.tx);
  return absl::OkStatus();
}

absl::Status SnapshotDirectory::Write(const std::string& name, const View& view) const {
  const std::string aside = name + std::string(kAsideSuffix);
  static_cast<void>(disk_->Remove(fd_.get(), aside));  // Left over from a process that was killed.
  const Fd file(disk_->Create(fd_.get(), aside));
  if (file.get() < 0) {
    return DiskError(absl::StrFormat("making %s/%s", path_, aside));
  }
  LeaveToOwner(path_ + "/" + aside);
  absl::Status written = WriteView(view, *disk_, file.get());
  if (written.ok() && disk_->Rename(fd_.get(), aside, name) != 0) {
    written = DiskError(absl::StrFormat("renaming %s/%s", path_, aside));
  }
  if (!written.ok()) {
    static_cast<void>(disk_->Remove(fd_.get(), aside));
    return written;
  }
  if (disk_->Sync(fd_.get()) != 0) {
    return SyncError(absl::StrFormat("syncing directory %s", path_));
  }
  return absl::OkStatus();
}

absl::Status SnapshotDirectory::RemoveBefore(const std::string& lane, Tx tx) const {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(fd_.get(), path_));
  for (const std::string& name : names) {
    const bool is_unfinished = name.starts_with(Prefix(lane)) && name.ends_with(kAsideSuffix);
    if ((is_unfinished || TxOf(lane, name).value_or(tx) < tx) &&
        disk_->Remove(fd_.get(), name) != 0) {
      return DiskError(absl::StrFormat("removing %s/%s", path_, name));
    }
  }
  return disk_->Sync(fd_.get()) == 0 ? absl::OkStatus() : DiskError("syncing directory " + path_);
}

// Newer ones are of a history that is not ours any more.
void SnapshotDirectory::Prune(const std::string& lane, Tx newest) const {
  const absl::StatusOr<std::vector<std::string>> names = NamesIn(fd_.get(), path_);
  if (!names.ok()) {
    return;  // The next one prunes.
  }
  std::vector<Tx> older;
  for (const std::string& name : *names) {
    const std::optional<Tx> tx = TxOf(lane, name);
    if (tx.has_value() && *tx < newest) {
      older.push_back(*tx);
    } else if ((tx.has_value() && *tx > newest) ||
               (name.starts_with(Prefix(lane)) && name.ends_with(kAsideSuffix))) {
      static_cast<void>(disk_->Remove(fd_.get(), name));
    }
  }
  std::ranges::sort(older, std::greater<>());
  for (std::size_t i = kKept - 1; i < older.size(); ++i) {
    static_cast<void>(disk_->Remove(fd_.get(), NameOf(lane, older[i])));
  }
}

absl::StatusOr<std::optional<RestoredSnapshot>> SnapshotDirectory::Restore(
    const std::string& lane, Follower& follower, Journal& journal, Deadline deadline,
    const std::string& own_series) const {
  ASSIGN_OR_RETURN(const auto files, ListBestFirst(lane, *follower.view(), own_series));
  std::set<StreamId> reported;
  std::optional<RestoredSnapshot> restored;
  for (const SnapshotFile& file : files) {
    // Another series may go further than the restored one, and so prove a loss.
    if (restored && GUARD("snapshot.loss-in-any-series", file.series == restored->file.series)) {
      continue;
    }
    const std::string& name = file.name;
    ASSIGN_OR_RETURN(const Candidate candidate, Examine(name, journal, deadline));
    if (!GUARD("snapshot.lost-history", !candidate.IsLost())) {
      for (const Standing& standing : candidate.standings) {
        if (standing.IsLost() && reported.insert(standing.saved.stream).second) {
          follower.CountHistoryChange();
          ReportHistoryChange(NameInCatalogue(journal.catalogue(), standing.saved.stream),
                              standing.saved,
                              standing.has_stored ? std::optional(standing.stored) : std::nullopt,
                              {name});
        }
      }
      Keep(name, candidate);
      continue;
    }
    if (restored) {
      continue;
    }
    const absl::StatusOr<SnapshotHeader> header =
        candidate.refusal.ok() ? LoadUsableStreams(candidate.file.get(), candidate.standings,
                                                   follower, journal.catalogue())
                               : candidate.refusal;
    if (header.ok()) {
      restored = RestoredSnapshot{*header, file};
      continue;
    }
    // Nothing is known against a file that the disk cannot read.
    Log(Severity::kWarning,
        IsOutage(header.status()) ? "a snapshot could not be used"
                                  : "refused a snapshot; it is not used",
        {{"file", path_ + "/" + name}, {"why", header.status().ToString()}});
  }
  return restored;
}

absl::Status SnapshotDirectory::KeepLost(const std::string& lane, Journal& journal,
                                         Deadline deadline) const {
  ASSIGN_OR_RETURN(const std::vector<SnapshotFile> files, ListAll(lane));
  for (const SnapshotFile& file : files) {
    ASSIGN_OR_RETURN(const Candidate candidate, Examine(file.name, journal, deadline));
    if (candidate.IsLost()) {
      Keep(file.name, candidate);
    }
  }
  return absl::OkStatus();
}

// Fails only when the store cannot be asked: going on then would hide a loss.
absl::StatusOr<SnapshotDirectory::Candidate> SnapshotDirectory::Examine(const std::string& name,
                                                                        Journal& journal,
                                                                        Deadline deadline) const {
  absl::StatusOr<Fd> file = OpenFile(name);
  if (!file.ok()) {
    return Candidate{file.status()};
  }
  const absl::StatusOr<SnapshotReader> reader = SnapshotReader::Open(file->get());
  if (!reader.ok()) {
    return Candidate{reader.status()};
  }
  auto standings = StandingsOf(journal, reader->header(), deadline);
  if (!GUARD("snapshot.compared", !IsOutage(standings.status()))) {
    return standings.status();
  }
  if (!standings.ok()) {
    return Candidate{standings.status()};
  }
  return Candidate{absl::OkStatus(), *std::move(file), *std::move(standings)};
}

void SnapshotDirectory::Keep(const std::string& name, const Candidate& lost) const {
  Cursors cursors(lost.standings.size());
  std::ranges::transform(lost.standings, cursors.begin(), &Standing::saved);
  const std::string kept = LostName(name, cursors);
  if (disk_->Rename(fd_.get(), name, kept) != 0 || disk_->Sync(fd_.get()) != 0) {
    const absl::Status error = DiskError(absl::StrFormat("renaming %s/%s", path_, name));
    Log(Severity::kWarning, "a snapshot of the lost history could not be kept",
        {{"why", error.ToString()}});
    return;
  }
  const Standing& first = *std::ranges::find_if(lost.standings, &Standing::IsLost);
  Log(Severity::kWarning, "kept a snapshot of the lost history",
      {{"file", path_ + "/" + kept}, {"why", Disagreement(first).ToString()}});
}

std::string SnapshotDirectory::NameOf(const std::string& lane, Tx tx) {
  return Prefix(lane) + ToHex(Raw(tx));
}

absl::StatusOr<Fd> SnapshotDirectory::OpenFile(const std::string& name) const {
  Fd file(openat(fd_.get(), name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) {
    return DiskError(absl::StrFormat("opening %s/%s", path_, name));
  }
  return file;
}

absl::Status SnapshotDirectory::SaveDropped(const std::string& lane, View view) const {
  for (StreamView& stream : view.streams) {
    stream.health = absl::OkStatus();  // Its image is that of its position all the same.
  }
  return Write(LostName(NameOf(lane, view.tx), view.cursors()).append(kDroppedEnding), view);
}

absl::StatusOr<std::vector<std::string>> SnapshotDirectory::ListLost(
    const std::string& lane) const {
  ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(fd_.get(), path_));
  const std::string start = "lost-" + Prefix(lane);
  std::erase_if(names, [&start](const std::string& name) { return !name.starts_with(start); });
  return names;
}

absl::StatusOr<SnapshotHeader> SnapshotDirectory::ReadHeader(const std::string& name) const {
  ASSIGN_OR_RETURN(const Fd file, OpenFile(name));
  ASSIGN_OR_RETURN(const SnapshotReader reader, SnapshotReader::Open(file.get()));
  return reader.header();
}

absl::Status SnapshotDirectory::Load(const std::string& name, Follower& follower,
                                     const Catalogue& catalogue) const {
  ASSIGN_OR_RETURN(const SnapshotHeader header, ReadHeader(name));
  std::vector<Standing> standings;
  standings.reserve(header.streams.size());
  for (const SavedStream& saved : header.streams) {
    standings.push_back({saved.cursor});
  }
  ASSIGN_OR_RETURN(const Fd file, OpenFile(name));
  return LoadUsableStreams(file.get(), standings, follower, catalogue).status();
}

absl::Status SnapshotDirectory::LoadStream(const std::string& name, Projection& projection) const {
  ASSIGN_OR_RETURN(const Fd file, OpenFile(name));
  ASSIGN_OR_RETURN(SnapshotReader reader, SnapshotReader::Open(file.get()));
  for (const SavedStream& saved : reader.header().streams) {
    const bool is_wanted = saved.cursor.stream == projection.stream() &&
                           saved.fold_version == projection.fold_version();
    RETURN_IF_ERROR(reader.ReadStream(saved.cursor.stream, [&](std::string_view part) {
      return is_wanted ? projection.Load(part) : absl::OkStatus();
    }));
  }
  return reader.Finish();
}

absl::Status SnapshotDirectory::Remove(const std::string& name) const {
  return disk_->Remove(fd_.get(), name) == 0
             ? absl::OkStatus()
             : DiskError(absl::StrFormat("removing %s/%s", path_, name));
}

absl::Status CheckAgrees(Journal& journal, const SnapshotHeader& header, Deadline deadline) {
  ASSIGN_OR_RETURN(const std::vector<Standing> standings, StandingsOf(journal, header, deadline));
  for (const Standing& standing : standings) {
    RETURN_IF_ERROR(Disagreement(standing));
  }
  return absl::OkStatus();
}

absl::StatusOr<SnapshotHeader> LoadSnapshot(int fd, Follower& follower) {
  ASSIGN_OR_RETURN(SnapshotReader reader, SnapshotReader::Open(fd));
  const auto read = [&reader](StreamId stream, const StatePartSink& sink) {
    return reader.ReadStream(stream, sink);
  };
  const auto finish = [&reader] { return reader.Finish(); };
  RETURN_IF_ERROR(follower.Restore(reader.header(), read, finish));
  return reader.header();
}

absl::StatusOr<std::optional<Fd>> OpenIfSnapshot(const std::string& path) {
  Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) {
    return DiskError("opening " + path);
  }
  char start[kSnapshotMagic.size()] = {};
  const absl::StatusOr<std::size_t> got = ReadAt(file.get(), start, sizeof(start), 0);
  if (!got.ok() || std::string_view(start, *got) != kSnapshotMagic) {
    return std::nullopt;  // A directory cannot be read like this.
  }
  return std::optional<Fd>(std::move(file));
}

}  // namespace engine::inline libhalo
