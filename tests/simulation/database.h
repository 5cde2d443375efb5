// A database in memory whose history is a tree. Each commit and each step of compaction adds a
// node, and a new incarnation can start from any node. Replicas reach it through connection.h.

#pragma once

#include <deque>
#include <map>

#include "engine/backend/budgets.h"
#include "engine/backend/journal.h"
#include "engine/backend/local_presence.h"
#include "engine/memory/answer_table.h"
#include "engine/memory/budgets.h"
#include "engine/memory/leases.h"
#include "engine/memory/turn.h"

namespace simulation {

using RowTable = std::map<engine::memory::RowKey, engine::memory::Row>;

// One state of the database. It never changes, and lives as long as its database.
struct Node {
  std::size_t IndexOf(engine::StreamId stream) const;
  const engine::StreamTail& TailOf(engine::StreamId stream) const { return tails[IndexOf(stream)]; }
  std::span<const engine::Record* const> RowsAfter(engine::StreamId stream,
                                                   engine::Position position) const;
  engine::News NewsAfter(const engine::Cursors& after) const;

  std::size_t number = 0;  // A later node has a higher one.
  const Node* parent = nullptr;
  const Node* root = nullptr;
  engine::Tx tx = engine::Tx::kBeforeFirst;
  std::vector<engine::Record> appended;
  std::vector<const engine::Record*> compacted;
  std::vector<engine::StreamTail> tails;
  std::vector<std::vector<const engine::Record*>> streams;
  std::shared_ptr<const RowTable> table = std::make_shared<RowTable>();
  std::shared_ptr<const engine::AnswerTable> answers = std::make_shared<engine::AnswerTable>();
};

// Returns the last node that both histories have, or null if they are of different stores.
const Node* CommonAncestor(const Node* one, const Node* other);

class Database;

// One run of the database's server. Thread-safe.
class Incarnation final : public engine::memory::Rows {
 public:
  Incarnation(Database& database, const Node& start, std::uint64_t epoch,
              engine::Whereabouts place);

  const Node& head() const { return *head_; }
  // The caller of these two holds `lock`. Append fails once a later incarnation has begun.
  engine::LockedState Read(const engine::Question& question) const;
  absl::Status Append(std::span<const engine::Record> rows,
                      std::span<const engine::KeptAnswer> answers);
  absl::StatusOr<engine::Floor> Compact(const engine::CompactionStep& step);
  int PruneAnswers(engine::Duration age, int limit);
  std::vector<engine::Timestamp> ReplaceAnswers(engine::Timestamp from, engine::Timestamp until,
                                                const std::string& answer, int limit);

  absl::Status Change(const engine::memory::RowKey& key, const Decide& decide,
                      engine::Deadline deadline) override;
  absl::StatusOr<std::optional<engine::memory::Row>> Read(
      const engine::memory::RowKey& key) const override;
  absl::StatusOr<int> Sweep(int limit, engine::Deadline deadline) override;
  engine::Timestamp Now() const override;

  const engine::Life life;
  const engine::Whereabouts whereabouts;
  engine::memory::Turn lock;
  engine::memory::RowLeases leases{*this};
  engine::LocalPresence presence;

 private:
  friend class Database;

  Node& AddChild();
  RowTable& TableToChange();

  Database& database_;  // Its mutex guards the tables.
  std::atomic<const Node*> head_;
  std::shared_ptr<RowTable> table_;
  std::shared_ptr<const engine::AnswerTable> answers_;
};

// Thread-safe, except for `nodes` and the public members.
class Database {
 public:
  Database(engine::Catalogue streams, const engine::Clock& store_clock);

  // Ends the running incarnation and begins another. Without a location it gets a new one, as a
  // restored dump does. Only a restart keeps the timeline.
  void StartFrom(const Node& node, const std::string& location = "");
  void Restart();
  // Returns the root of a new tree.
  const Node& AddEmpty();
  Incarnation& current() const { return *current_; }
  const Node& head() const { return current().head(); }
  const std::deque<Node>& nodes() const { return nodes_; }

  const engine::Catalogue catalogue;
  const engine::Clock& clock;
  // Budgets are outside the history, and do not fork.
  const std::unique_ptr<engine::Budgets> budgets = engine::memory::MakeBudgets(clock);
  std::function<void(const Node&)> on_node = [](const Node& /*node*/) {};

 private:
  friend class Incarnation;

  engine::Mutex mutex_;
  std::deque<Node> nodes_;
  std::deque<Incarnation> incarnations_;
  std::atomic<Incarnation*> current_ = nullptr;
};

}  // namespace simulation
