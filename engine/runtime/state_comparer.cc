#include "engine/runtime/state_comparer.h"

#include <algorithm>

#include "engine/base/bytes.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kComparisonInterval = std::chrono::seconds(1);
constexpr Duration kHashesTimeout = std::chrono::seconds(2);
// All tables share these two limits of a round.
constexpr std::size_t kHashedRows = 512;
constexpr Duration kHashingTime = std::chrono::milliseconds(10);
// A round is followed by a pause that is this many times as long as its hashing.
constexpr int kPausePerHashingTime = 50;
// Keys that came or went between two views move the other rows to other ranks.
constexpr std::uint64_t kMaxRankShift = 10'000;

std::string HashesKey(const std::string& replica) {
  return "halo/state-hashes/" + replica;
}

}  // namespace

StateComparer::StateComparer(std::vector<ComparedTable> tables, const Follower& follower,
                             const Roster& roster, KeyValue& rows)
    : follower_(follower),
      roster_(roster),
      rows_(rows),
      tables_(tables.begin(), tables.end()),
      ticker_("compare-states", kComparisonInterval, [this] { CompareOnce(); }) {}

std::vector<DifferingTable> StateComparer::differences() const {
  const MutexLock lock(mutex_);
  std::vector<DifferingTable> tables;
  tables.reserve(differences_.size());
  for (const auto& [key, table] : differences_) {
    tables.push_back(table);
  }
  return tables;
}

std::uint64_t StateComparer::differences_found() const {
  const MutexLock lock(mutex_);
  return differences_found_;
}

std::string StateComparer::Encode(const HashesByTable& tables) {
  std::string bytes;
  for (const auto& [id, hashes] : tables) {
    AppendU64(id, bytes);
    AppendU64(hashes.table_rows, bytes);
    AppendU64(hashes.first_rank, bytes);
    AppendU64(hashes.by_row_id.size(), bytes);
    for (const auto& [row_id, hash] : hashes.by_row_id) {
      AppendU64(row_id, bytes);
      AppendU64(hash, bytes);
    }
  }
  return bytes;
}

StateComparer::HashesByTable StateComparer::Decode(std::string_view bytes) {
  constexpr std::size_t kWord = sizeof(std::uint64_t);
  const auto take = [&bytes] { return ReadU64(std::exchange(bytes, bytes.substr(kWord))); };
  HashesByTable tables;
  while (bytes.size() >= 4 * kWord) {
    Hashes& hashes = tables[take()];
    hashes.table_rows = take();
    hashes.first_rank = take();
    for (std::uint64_t count = take(); count > 0 && bytes.size() >= 2 * kWord; --count) {
      std::uint64_t& hash = hashes.by_row_id[take()];
      hash = take();
    }
  }
  return tables;
}

// The heartbeat reports a store that cannot be reached, so errors of the rows are dropped here.
void StateComparer::CompareOnce() {
  const auto heard = roster_.heard();
  if (heard == nullptr || SystemClock().SinceBoot() - heard->at > heard->patience) {
    return;
  }
  std::map<std::string, Roster::Member> others;
  for (const Roster::Member& member : heard->Members()) {
    if (member.is_live && !member.is_self) {
      others.emplace(member.replica.name, member);
    }
  }
  {
    const MutexLock lock(mutex_);
    std::erase_if(differences_, [&](const auto& one) { return !others.contains(one.first.first); });
  }
  const ViewPtr view = follower_.view();
  const auto is_healthy = [](const StreamView& stream) { return stream.health.ok(); };
  if (others.empty() || !next_round_.HasPassed() ||
      !std::ranges::all_of(view->streams, is_healthy)) {
    return;
  }
  HashesByTable ours;
  for (Table& table : tables_) {
    ours[table.id] = HashNextRows(table, *view);
  }
  const auto soon = [] { return Deadline::After(kHashesTimeout); };
  absl::Status reached = rows_.Put(HashesKey(heard->self), Encode(ours), kPresenceTime, soon());
  for (auto other = others.begin(); other != others.end() && reached.ok(); ++other) {
    const absl::StatusOr<std::optional<Entry>> row = rows_.Get(HashesKey(other->first), soon());
    reached = row.status();
    HashesByTable theirs = Decode(row.ok() && row->has_value() ? (*row)->value : "");
    for (Table& table : tables_) {
      if (Differs(table, *view, theirs[table.id])) {
        Report(table, other->second);
      }
    }
  }
  next_round_ = Deadline::After(kPausePerHashingTime * std::exchange(hashing_time_, {}));
}

std::optional<std::uint64_t> StateComparer::HashOf(Table& table, const ComparedRow& row) {
  const Duration start = SystemClock().SinceBoot();
  const absl::StatusOr<std::optional<std::uint64_t>> hash = row.hash();
  hashing_time_ += SystemClock().SinceBoot() - start;
  if (hash.ok()) {
    return *hash;
  }
  table.is_comparable = false;
  Log(Severity::kInfo, "the states of a table cannot be compared with those of other processes",
      {{"table", table.name}, {"why", MessageOf(hash.status())}});
  const MutexLock lock(mutex_);
  std::erase_if(differences_, [&](const auto& one) { return one.second.table == table.name; });
  return std::nullopt;
}

StateComparer::Hashes StateComparer::HashNextRows(Table& table, const View& view) {
  const std::size_t rows = table.count_rows(view);
  std::size_t& rank = table.next_rank;
  rank = rank < rows ? rank : 0;
  Hashes hashes{rows, rank};
  const std::size_t end = std::min(rows, rank + 1 + kHashedRows / tables_.size());
  const Duration enough = hashing_time_ + kHashingTime / std::ssize(tables_);
  if (rank < end && table.is_comparable) {
    table.visit_rows(view, rank, [&](const ComparedRow& row) {
      if (const std::optional<std::uint64_t> hash = HashOf(table, row)) {
        hashes.by_row_id[row.id] = *hash;
      }
      return ++rank < end && table.is_comparable && hashing_time_ <= enough;
    });
  }
  return table.is_comparable ? hashes : Hashes();
}

bool StateComparer::Differs(Table& table, const View& view, const Hashes& theirs) {
  if (theirs.by_row_id.empty()) {
    return false;
  }
  const std::uint64_t rows = table.count_rows(view);
  const std::uint64_t growth =
      std::max(rows, theirs.table_rows) - std::min(rows, theirs.table_rows);
  const std::uint64_t shift = std::min(growth, kMaxRankShift) + theirs.by_row_id.size();
  const std::uint64_t end = std::min(rows, theirs.first_rank + theirs.by_row_id.size() + shift);
  bool differs = false;
  std::uint64_t rank = theirs.first_rank - std::min(theirs.first_rank, shift);
  // It goes on after a difference, because a later row may show that the hashes mean nothing.
  if (rank < end && table.is_comparable) {
    table.visit_rows(view, rank, [&](const ComparedRow& row) {
      if (const auto same = theirs.by_row_id.find(row.id); same != theirs.by_row_id.end()) {
        differs |= HashOf(table, row).value_or(same->second) != same->second;
      }
      return ++rank < end && table.is_comparable;
    });
  }
  return differs && table.is_comparable;
}

void StateComparer::Report(const Table& table, const Roster::Member& other) {
  {
    const MutexLock lock(mutex_);
    if (!differences_.insert({{other.replica.name, table.name}, {table.name, other.host}}).second) {
      return;
    }
    ++differences_found_;
  }
  Log(Severity::kError, "another process has other states for the same records",
      {{"table", table.name},
       {"process", other.host},
       {"cure",
        "if the table's function or codec has changed on purpose, raise StateCodec::version; "
        "otherwise make the function depend only on its state and the record"}});
}

}  // namespace engine::inline libhalo
