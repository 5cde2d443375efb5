// GET /api/v1/transactions/{tx}: the records of one transaction, decoded, for operators.
//
// The journal has no index by transaction. Numbers never fall along a stream, so a search over
// positions finds a transaction with a few dozen single-row reads, even among a million records.

#include <algorithm>
#include <charconv>
#include <optional>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/dispatch/masked_answers.h"
#include "api/dispatch/store_response.h"
#include "api/feed/handlers.h"
#include "engine/backend/stream_walk.h"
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
  absl::Status WriteStream(const engine::StreamSpec& spec, const engine::StreamTail& tail,
                           JsonWriter& json) {
    if (tail.floor.rows < engine::Raw(tail.floor.position)) {
      ASSIGN_OR_RETURN(const engine::Record floor,
                       engine::ReadRowFrom(journal_, spec.id, tail.floor.position, deadline_));
      if (floor.tx >= tx_) {
        compacted_.push_back(spec.name);
      }
    }
    ASSIGN_OR_RETURN(
        const std::optional<engine::Record> before,
        engine::FindLastRow(journal_, spec.id, {.last = tail.position}, deadline_,
                            [this](const engine::Record& row) { return row.tx < tx_; }));
    engine::StreamWalk walk(journal_,
                            {.stream = spec.id,
                             .after = {before ? before->position : engine::Position::kBeforeFirst},
                             .last = {tail.position},
                             .passes_gap = engine::AnyGap,
                             .page_rows = kShownRowsOfStream,
                             .first_page_rows = 2});
    ASSIGN_OR_RETURN(const engine::Record* row, walk.Next(deadline_));
    const auto is_its_own = [&] {
      return row != nullptr && GUARD("transaction.own-rows", row->tx == tx_);
    };
    if (!is_its_own()) {
      return absl::OkStatus();
    }
    json.BeginObject().Key("name").String(spec.name).Key("records").BeginArray();
    std::size_t bytes = 0;
    for (int shown = 0; is_its_own() && shown < kShownRowsOfStream && bytes < kShownBytesOfStream;
         ++shown) {
      ASSIGN_OR_RETURN(const std::string record, masker_.Shown(*row, spec.name));
      bytes += record.size();
      json.Raw(record);
      ASSIGN_OR_RETURN(row, walk.Next(deadline_));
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
