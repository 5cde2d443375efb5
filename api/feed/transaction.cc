// GET /api/v1/transactions/{tx}: the records of one transaction, decoded, for operators.
//
// The journal has no index by transaction. Numbers never fall along a stream, so a bisection over
// positions finds a transaction in about 20 single-row reads of a stream with a million records.

#include <algorithm>
#include <charconv>
#include <optional>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/dispatch/masked_answers.h"
#include "api/dispatch/store_response.h"
#include "api/feed/handlers.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// An answer has at most so much of each stream. The route of records has the rest.
constexpr int kShownRowsOfStream = 100;
constexpr std::size_t kShownBytesOfStream = std::size_t{1} << 20;

class TransactionReader {
 public:
  TransactionReader(engine::Journal& journal, const KindCatalog* kinds, engine::Tx tx,
                    engine::Deadline deadline)
      : journal_(journal), masker_(MaskedWords(), kinds), tx_(tx), deadline_(deadline) {}

  // Fails with kNotFound if the journal ends before the transaction, and as the journal does.
  absl::Status Write(JsonWriter& json) {
    ASSIGN_OR_RETURN(const std::vector<engine::StreamTail> tails, journal_.Tails(deadline_));
    const engine::Tx newest = std::ranges::max(tails, {}, &engine::StreamTail::tx).tx;
    if (tx_ > newest) {
      return absl::NotFoundError("the journal ends before it");
    }
    json.BeginObject().Key("tx").Uint(engine::Raw(tx_)).Key("newest").Uint(engine::Raw(newest));
    json.Key("streams").BeginArray();
    for (const engine::StreamSpec& spec : journal_.catalogue()) {
      const auto tail = std::ranges::find(tails, spec.id, &engine::StreamTail::stream);
      if (tail != tails.end() && tail->tx >= tx_) {
        RETURN_IF_ERROR(WriteStream(spec, *tail, json));
      }
    }
    json.EndArray().Key("compactedStreams").Value(JsonTexts(compacted_)).EndObject();
    return absl::OkStatus();
  }

 private:
  // Returns the first row at or after `position`. There is one, because the tail is never removed.
  absl::StatusOr<engine::Record> RowFrom(engine::StreamId stream, std::uint64_t position) {
    ASSIGN_OR_RETURN(std::vector<engine::Record> rows,
                     journal_.ReadStream(stream, engine::Position{position}, 1, deadline_));
    if (rows.empty()) {
      return absl::UnavailableError("the store changed during the request");
    }
    return std::move(rows.front());
  }

  // Returns where the transaction's rows begin, or nothing if the stream has none of them.
  absl::StatusOr<std::optional<engine::Position>> FindStart(const engine::StreamTail& tail) {
    // Rows before `low` are older. The first row from `high` on is not, and is of `found`.
    std::uint64_t low = 1;
    std::uint64_t high = engine::Raw(tail.position);
    engine::Tx found = tail.tx;
    while (low < high) {
      const std::uint64_t middle = low + (high - low) / 2;
      ASSIGN_OR_RETURN(const engine::Record row, RowFrom(tail.stream, middle));
      if (row.tx < tx_) {
        low = engine::Raw(row.position) + 1;
      } else {
        high = middle;
        found = row.tx;
      }
    }
    return found == tx_ ? std::optional(engine::Position{high}) : std::nullopt;
  }

  absl::Status WriteStream(const engine::StreamSpec& spec, const engine::StreamTail& tail,
                           JsonWriter& json) {
    if (tail.floor.rows < engine::Raw(tail.floor.position)) {
      ASSIGN_OR_RETURN(const engine::Record floor,
                       RowFrom(spec.id, engine::Raw(tail.floor.position)));
      if (floor.tx >= tx_) {
        compacted_.push_back(spec.name);
      }
    }
    ASSIGN_OR_RETURN(const std::optional<engine::Position> start, FindStart(tail));
    if (!start) {
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const std::vector<engine::Record> rows,
                     journal_.ReadStream(spec.id, *start, kShownRowsOfStream + 1, deadline_));
    json.BeginObject().Key("name").String(spec.name).Key("records").BeginArray();
    std::size_t bytes = 0;
    auto row = rows.begin();
    const auto is_its_own = [&] {
      return row != rows.end() && GUARD("transaction.own-rows", row->tx == tx_);
    };
    for (; is_its_own() && row - rows.begin() < kShownRowsOfStream && bytes < kShownBytesOfStream;
         ++row) {
      ASSIGN_OR_RETURN(const std::string record, masker_.Shown(*row, spec.name));
      bytes += record.size();
      json.Raw(record);
    }
    json.EndArray();
    if (is_its_own()) {
      json.Key("next").Uint(engine::Raw(row->position));
    }
    json.EndObject();
    return absl::OkStatus();
  }

  engine::Journal& journal_;
  RecordMasker masker_;
  const engine::Tx tx_;
  const engine::Deadline deadline_;
  std::vector<std::string> compacted_;
};

}  // namespace

ReadAnswer ShowTransaction(engine::Journal& journal, const KindCatalog* kinds, const Call& call,
                           const LatestView& /*view*/) {
  const std::string_view text = call.request->PathParameter("tx");
  std::uint64_t tx = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), tx);
  if (error != std::errc() || end != text.data() + text.size() || tx == 0) {
    return ControlError(400, "a transaction is a number of 1 or more");
  }
  return [&journal, kinds, request = call.request, tx](const auto& /*gone*/) {
    Response response;
    JsonWriter json(response.body);
    const absl::Status status =
        TransactionReader(journal, kinds, engine::Tx{tx}, request->deadline()).Write(json);
    if (absl::IsNotFound(status)) {
      return ControlError(404, absl::StrFormat("there is no transaction %d yet", tx));
    }
    return status.ok() ? std::move(response) : StoreFailure(*request, status);
  };
}

}  // namespace api
