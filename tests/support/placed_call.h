// One placed write, for tests that drive a journal on Postgres by hand.

#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/backend/placement.h"
#include "engine/base/check.h"
#include "engine/postgres/postgres.h"
#include "tests/support/row_builder.h"

namespace support {

// Opens an engine whose calls expire only with their deadlines.
inline std::unique_ptr<engine::Engine> OpenPatient(const std::string& url,
                                                   const engine::Catalogue& streams = Streams()) {
  engine::postgres::Options options;
  options.url = url;
  options.wake_ups = false;
  options.streak_pause = std::chrono::seconds(20);
  return engine::postgres::Open(streams, options).value();
}

// Returns where the readable rows end.
inline engine::LockedState EndsOf(std::vector<engine::StreamTail> tails) {
  engine::LockedState state;
  state.tails = std::move(tails);
  for (const engine::StreamTail& tail : state.tails) {
    state.last_tx = std::max(state.last_tx, tail.tx);
  }
  return state;
}
inline engine::LockedState EndsOf(engine::Journal& journal) {
  return EndsOf(journal.Tails(Soon()).value());
}

// Its view is what the journal showed when it was made.
class PlacedCall {
 public:
  explicit PlacedCall(engine::Journal& journal) : PlacedCall(journal, EndsOf(journal)) {
    ENGINE_CHECK(has_begun());
  }
  PlacedCall(engine::Journal& journal, engine::LockedState view)
      : view_(std::move(view)), rows_(view_), transaction_(journal.BeginPlaced()) {
    for (const engine::StreamTail& tail : view_.tails) {
      assumed_.after.push_back({tail.stream, tail.position, tail.digest});
    }
  }

  bool has_begun() const { return transaction_ != nullptr; }

  PlacedCall& Add(engine::StreamId stream, const std::string& key, const std::string& payload,
                  engine::Position previous = {}, std::uint16_t flags = 0) {
    rows_.Add(stream, key, payload, previous, flags);
    return *this;
  }
  // Stores a response under a retry key that must be new.
  PlacedCall& Keep(const std::string& key) {
    assumed_.answers.push_back(key);
    answers_.push_back({key, key, "response", engine::Next(view_.last_tx), {}});
    return *this;
  }
  PlacedCall& DependOn(engine::Dependencies dependencies) {
    dependencies_ = std::move(dependencies);
    return *this;
  }

  engine::PlacedOutcome Commit(engine::Deadline deadline = Soon()) {
    return transaction_->Commit({rows_.rows(), answers_, assumed_, view_.last_tx, dependencies_},
                                deadline);
  }
  absl::StatusOr<std::optional<engine::Tx>> Resolve(engine::Deadline deadline = Soon()) {
    return transaction_->Resolve(deadline);
  }

 private:
  const engine::LockedState view_;
  RowBuilder rows_;
  std::unique_ptr<engine::PlacedTransaction> transaction_;
  engine::Question assumed_;
  std::vector<engine::KeptAnswer> answers_;
  engine::Dependencies dependencies_;
};

// Returns SQL that lets each insert of a mark run `body`, which is PL/pgSQL.
inline std::string BeforeEachMark(const std::string& body) {
  return "create or replace function before_mark() returns trigger language plpgsql as $$ begin " +
         body +
         "; return new; end $$; create or replace trigger before_mark before insert on halo_durable"
         " for each row execute function before_mark()";
}

}  // namespace support
