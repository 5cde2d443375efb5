// Copies transfers straight into a journal, because writing 100,000,000 events would take an hour.
// Each replay checks these rows like any others.

#pragma once

#include <array>
#include <deque>

#include <absl/strings/str_format.h>

#include "bench/on_disk/transfers.h"
#include "bench/peers/connection.h"
#include "engine/backend/journal.h"

namespace bench {

// REQUIRES: a store has declared the ledger in this database, has written no transfer, and is
// closed.
class JournalFiller {
 public:
  explicit JournalFiller(const std::string& url) : connection_(url) {
    const Answer end = connection_.Ask(
        "select coalesce(max(tx), 0), now()::text, (extract(epoch from now()) * 1e6)::bigint "
        "from halo_journal",
        {});
    last_.stream = Transfers().table.id();
    last_.flags = engine::kEventRecord;
    last_.tx = engine::Tx{std::stoull(std::string(end.Text(0, 0)))};
    time_ = end.Text(0, 1);
    last_.at.micros = std::stoll(std::string(end.Text(0, 2)));
  }

  // Appends so many transfers. Between two events of one, `gap` others begin.
  void Fill(std::uint64_t keys, std::uint64_t gap) {
    std::uint64_t turn = 0;
    connection_.Copy("halo_journal", [&](std::string& lines) {
      for (; turn < keys + (kEventsOfTransfer - 1) * gap && lines.size() < 100'000; ++turn) {
        last_.tx = engine::Tx{Raw(last_.tx) + 1};
        for (std::uint64_t step = 0; step < kEventsOfTransfer; ++step) {
          if (turn >= step * gap && turn - step * gap < keys) {
            AppendEvent(turn - step * gap, step, lines);
          }
        }
      }
    });
    connection_.Run("vacuum analyze");
    connection_.Run("checkpoint");
  }

 private:
  void AppendEvent(std::uint64_t number, std::uint64_t step, std::string& lines) {
    last_.position = Next(last_.position);
    last_.key = KeyOfTransfer(number);
    last_.previous = engine::Position::kBeforeFirst;
    if (step > 0) {
      last_.previous = waiting_.at(step - 1).front();
      waiting_.at(step - 1).pop_front();
    }
    if (step < waiting_.size()) {
      waiting_.at(step).push_back(last_.position);
    }
    last_.payload = engine::Payload(EventOfTransfer(number, step == 0));
    last_.checksum = engine::RowChecksum(last_);
    last_.digest = engine::ChainDigest(last_.digest, last_);
    absl::StrAppendFormat(&lines, "%d\t%d\t%d\t%s\t%s\t%d\t%s\t%d\t%d\t\\\\x%s\n",
                          Raw(last_.stream), Raw(last_.position), Raw(last_.tx), last_.key,
                          step == 0 ? "\\N" : std::to_string(Raw(last_.previous)), last_.flags,
                          time_, static_cast<std::int64_t>(last_.checksum),
                          static_cast<std::int64_t>(Raw(last_.digest)),
                          engine::ToHex(last_.payload.view()));
  }

  Connection connection_;
  engine::Record last_;
  std::string time_;  // It is that of all rows.
  // For each step but the last, these are the positions of the events that still lack a successor.
  std::array<std::deque<engine::Position>, kEventsOfTransfer - 1> waiting_;
};

}  // namespace bench
