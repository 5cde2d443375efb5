#include "tests/simulation/database.h"

#include <algorithm>

#include "engine/backend/append_check.h"
#include "engine/backend/compaction_check.h"
#include "engine/backend/news_page.h"
#include "engine/base/status_macros.h"

namespace simulation {

using engine::Record;

// Streams are mostly numbered from 1 without gaps.
std::size_t Node::IndexOf(engine::StreamId stream) const {
  const std::size_t guess = Raw(stream) - 1;
  if (guess < tails.size() && tails[guess].stream == stream) {
    return guess;
  }
  return static_cast<std::size_t>(std::ranges::find(tails, stream, &engine::StreamTail::stream) -
                                  tails.begin());
}

std::span<const Record* const> Node::RowsAfter(engine::StreamId stream,
                                               engine::Position position) const {
  const std::vector<const Record*>& rows = streams.at(IndexOf(stream));
  return {std::ranges::upper_bound(rows, position, {}, &Record::position), rows.end()};
}

engine::News Node::NewsAfter(const engine::Cursors& after) const {
  engine::NewsPage page(after);
  for (const engine::StreamCursor& cursor : after) {
    const engine::StreamTail& tail = TailOf(cursor.stream);
    if (Next(cursor.position) < tail.floor.position) {
      page.Leave(cursor.stream);
    } else if (cursor.position < tail.position) {
      for (const Record* row : RowsAfter(cursor.stream, cursor.position)) {
        if (!page.Add(*row)) {
          break;
        }
      }
    }
  }
  return std::move(page).Finish();
}

const Node* CommonAncestor(const Node* one, const Node* other) {
  if (one->root != other->root) {
    return nullptr;
  }
  while (one != other) {
    const Node*& later = one->number > other->number ? one : other;
    later = later->parent;
  }
  return one;
}

Incarnation::Incarnation(Database& database, const Node& start, std::uint64_t epoch,
                         engine::Whereabouts place)
    : life{{std::to_string(epoch)}, epoch},
      whereabouts(std::move(place)),
      presence(database.clock),
      database_(database),
      head_(&start),
      table_(std::make_shared<RowTable>(*start.table)),
      answers_(start.answers) {}

engine::LockedState Incarnation::Read(const engine::Question& question) const {
  const engine::MutexLock held(database_.mutex_);
  engine::LockedState state{head().NewsAfter(question.after), head().tails, head().tx, Now()};
  state.news.origin = life.origin;
  state.clock = state.now;
  for (const engine::StreamTail& tail : state.tails) {
    state.now.micros = std::max(state.now.micros, tail.at.micros);
  }
  state.answers = answers_->Find(question.answers);
  return state;
}

Node& Incarnation::AddChild() {
  const Node& parent = head();
  return database_.nodes_.emplace_back(Node{database_.nodes_.size(),
                                            &parent,
                                            parent.root,
                                            parent.tx,
                                            {},
                                            {},
                                            parent.tails,
                                            parent.streams,
                                            table_,
                                            answers_});
}

absl::Status Incarnation::Append(std::span<const Record> rows,
                                 std::span<const engine::KeptAnswer> answers) {
  const engine::MutexLock held(database_.mutex_);
  if (this != &database_.current()) {
    return absl::UnavailableError("the database has stopped");
  }
  if (answers_->HasAny(answers)) {
    return absl::AbortedError("the key has an answer already");
  }
  RETURN_IF_ERROR(CheckAppend(database_.catalogue, head().tails, head().tx, {rows, answers}));
  if (!answers.empty()) {
    const auto more = std::make_shared<engine::AnswerTable>(*answers_);
    for (const engine::KeptAnswer& answer : answers) {
      more->Add(answer);
    }
    answers_ = more;
  }
  Node& node = AddChild();
  node.tx = rows.back().tx;
  node.tails = TailsAfter(database_.catalogue, std::move(node.tails), rows);
  node.appended.assign(rows.begin(), rows.end());
  for (const Record& row : node.appended) {
    node.streams[node.IndexOf(row.stream)].push_back(&row);
  }
  head_ = &node;
  database_.on_node(node);
  return absl::OkStatus();
}

absl::StatusOr<engine::Floor> Incarnation::Compact(const engine::CompactionStep& step) {
  const engine::MutexLock held(database_.mutex_);
  const std::size_t index = head().IndexOf(step.stream);
  RETURN_IF_ERROR(CheckCompaction(
      database_.catalogue, index < head().tails.size() ? head().tails[index] : engine::StreamTail(),
      step));
  std::vector<const Record*> left;
  std::vector<const Record*> removed;
  std::uint64_t sum = 0;
  for (const Record* row : head().streams[index]) {
    const auto named =
        std::ranges::lower_bound(step.remove, row->position, {}, &engine::RowKey::position);
    const bool goes =
        named != step.remove.end() && named->position == row->position && named->key == row->key;
    (goes ? removed : left).push_back(row);
    sum += goes ? row->checksum : 0;
  }
  if (removed.size() != step.remove.size()) {
    return RowsAreMissing(step, removed.size());
  }
  Node& node = AddChild();
  node.tails[index].floor = FloorAfter(step, removed.size(), sum);
  node.streams[index] = std::move(left);
  node.compacted = std::move(removed);
  head_ = &node;
  database_.on_node(node);
  return node.tails[index].floor;
}

int Incarnation::PruneAnswers(engine::Duration age, int limit) {
  const engine::MutexLock held(database_.mutex_);
  const auto fewer = std::make_shared<engine::AnswerTable>(*answers_);
  answers_ = fewer;
  return static_cast<int>(fewer->Prune(AnswersBefore(Now(), age), static_cast<std::size_t>(limit)));
}

std::vector<engine::Timestamp> Incarnation::ReplaceAnswers(engine::Timestamp from,
                                                           engine::Timestamp until,
                                                           const std::string& answer, int limit) {
  const engine::MutexLock held(database_.mutex_);
  const auto changed = std::make_shared<engine::AnswerTable>(*answers_);
  answers_ = changed;
  return changed->Replace(from, until, answer, static_cast<std::size_t>(limit));
}

RowTable& Incarnation::TableToChange() {
  if (table_.use_count() > 1) {
    table_ = std::make_shared<RowTable>(*table_);
  }
  return *table_;
}

absl::Status Incarnation::Change(const engine::memory::RowKey& key, const Decide& decide,
                                 engine::Deadline /*deadline*/) {
  const engine::MutexLock held(database_.mutex_);
  const auto found = table_->find(key);
  const auto verdict = decide(found == table_->end() ? nullptr : &found->second, Now());
  if (verdict.row) {
    TableToChange()[key] = *verdict.row;
  } else if (verdict.changes) {
    TableToChange().erase(key);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<engine::memory::Row>> Incarnation::Read(
    const engine::memory::RowKey& key) const {
  const engine::MutexLock held(database_.mutex_);
  const auto found = table_->find(key);
  return found == table_->end() ? std::nullopt : std::optional(found->second);
}

absl::StatusOr<int> Incarnation::Sweep(int limit, engine::Deadline /*deadline*/) {
  const engine::MutexLock held(database_.mutex_);
  return static_cast<int>(std::erase_if(TableToChange(), [&](const auto& row) {
    return row.first.table == engine::memory::Table::kKeyValue && !row.second.IsLive(Now()) &&
           limit-- > 0;
  }));
}

engine::Timestamp Incarnation::Now() const {
  return database_.clock.Now();
}

Database::Database(engine::Catalogue streams, const engine::Clock& store_clock)
    : catalogue(std::move(streams)), clock(store_clock) {
  StartFrom(AddEmpty());
}

void Database::StartFrom(const Node& node, const std::string& location) {
  const engine::MutexLock held(mutex_);
  const std::size_t epoch = incarnations_.size() + 1;
  current_ = &incarnations_.emplace_back(
      *this, node, epoch,
      engine::Whereabouts{location.empty() ? "dump-" + std::to_string(epoch) : location,
                          static_cast<std::int32_t>(epoch)});
}

void Database::Restart() {
  const engine::MutexLock held(mutex_);
  const Incarnation& before = current();
  Incarnation& after =
      incarnations_.emplace_back(*this, head(), incarnations_.size() + 1, before.whereabouts);
  after.table_ = std::make_shared<RowTable>(*before.table_);
  current_ = &after;
}

const Node& Database::AddEmpty() {
  const engine::MutexLock held(mutex_);
  Node& root = nodes_.emplace_back();
  root.number = nodes_.size() - 1;
  root.root = &root;
  root.tails = EmptyTails(catalogue);
  root.streams.resize(catalogue.size());
  on_node(root);
  return root;
}

}  // namespace simulation
