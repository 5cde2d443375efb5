#include "engine/tables/table_projection.h"

#include <list>
#include <set>

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/tables/reserved.h"
#include "engine/tables/rows_builder.h"
#include "engine/tables/user_code.h"

namespace engine::inline libhalo {
namespace {

class TableProjection final : public Projection {
 public:
  explicit TableProjection(TableImage image) : image_(std::move(image)) {
    TakeTreesOfImage();
    if (!indexes_.empty()) {
      rows_.SetObserver(std::bind_front(&TableProjection::Reindex, this));
    }
  }

  StreamId stream() const override { return table().stream.id(); }

  // A snapshot of one kind of stream must not load into another.
  std::uint32_t fold_version() const override {
    return 4U * definition().version + (definition().holds_events ? 2 : 0) +
           (definition().spec.keyed ? 1 : 0);
  }

  absl::Status Apply(const Record& record) override {
    if (image_.failure.ok()) {
      image_.failure = Fold(record);
    }
    if (!image_.failure.ok()) {
      return RefusalOf(table().stream, record, image_.failure);
    }
    image_.last = record.position;
    return absl::OkStatus();
  }

  std::shared_ptr<const ProjectionImage> Publish() override {
    TableTree::Snapshots rows = rows_.Snapshot();
    auto image = std::make_shared<TableImage>(image_);
    image->rows = std::move(rows);
    image->stopped = stopped_.Snapshot();
    std::ranges::transform(indexes_, image->indexes.begin(), &IndexBuilder::Snapshot);
    for (std::size_t i = 0; i < derived_.size(); ++i) {
      image->derived[i].rows = derived_[i].Snapshot();
    }
    published_ = image_.last;
    return image;
  }

  absl::Status Load(std::string_view part) override {
    std::string long_row;
    if (const std::optional<std::string_view> piece = PieceIn(part)) {
      pieces_ += *piece;
      if (!piece->empty()) {
        return absl::OkStatus();
      }
      long_row.swap(pieces_);
      part = long_row;
    }
    if (IsHeading(part)) {
      loaded_headings_.emplace(part);
      loading_ = std::ranges::find(table().derived, part, HeadingOf) - table().derived.begin();
      return absl::OkStatus();
    }
    if (loading_ == derived_.size()) {
      return absl::OkStatus();  // This program does not declare that derived table.
    }
    ASSIGN_OR_RETURN(TableRow row,
                     LoadRow(loading_ ? table().derived[*loading_] : table().stream, part));
    image_.last = std::max(image_.last, row.position);
    if (loading_) {
      derived_[*loading_].Put(std::make_shared<const TableRow>(std::move(row)));
    } else {
      const TableRow* same_key = rows_.Find(row.key);
      Replace(same_key, std::make_shared<const TableRow>(std::move(row)));
    }
    return absl::OkStatus();
  }

  absl::Status CheckLoaded() const override {
    for (const Stream& derived : table().derived) {
      if (!GUARD("library.derived-in-snapshot", loaded_headings_.contains(HeadingOf(derived)))) {
        return absl::FailedPreconditionError(
            absl::StrFormat("the snapshot lacks version %d of the derived table %s",
                            derived.definition().version, derived.name()));
      }
    }
    return absl::OkStatus();
  }

  void Reset() override {
    TableImage empty(image_.table, image_.build);
    empty.rebuilds = image_.rebuilds + 1;
    image_ = std::move(empty);
    pieces_.clear();
    loaded_headings_.clear();
    loading_.reset();
    TakeTreesOfImage();
  }

 private:
  const TableSpec& table() const { return *image_.table; }
  const Stream::Definition& definition() const { return table().stream.definition(); }

  void TakeTreesOfImage() {
    rows_.ContinueFrom(std::exchange(image_.rows, {}));
    stopped_.ContinueFrom(std::exchange(image_.stopped, {}));
    indexes_.clear();
    for (IndexImage& index : image_.indexes) {
      indexes_.emplace_back(table(), indexes_.size(), std::exchange(index, {}));
    }
    derived_ = std::vector<RowsBuilder>(image_.derived.size());
    for (std::size_t i = 0; i < derived_.size(); ++i) {
      derived_[i].ContinueFrom(std::exchange(image_.derived[i].rows, {}));
    }
    published_ = image_.last;
  }

  bool IsUnshared(const TableRow* row) const {
    return row != nullptr && GUARD("library.shared-state", row->position > published_);
  }

  absl::Status CheckKind(const Record& record) const {
    const bool wants_events = definition().holds_events;
    const int other_kind = wants_events ? kStateRecord | kTombstone : kEventRecord;
    if (!GUARD("library.kind", (record.flags & other_kind) == 0)) {
      return absl::DataLossError(wants_events ? "the stream holds states; declare a StateTable"
                                              : "the stream holds events, so it is no StateTable");
    }
    if (record.key.empty() == definition().spec.keyed) {
      return absl::DataLossError(record.key.empty() ? "the stream has no keys; declare an EventLog"
                                                    : "the stream has keys, so it is no EventLog");
    }
    if (wants_events && definition().spec.keyed &&
        !GUARD("library.all-events", record.position == Next(image_.last))) {
      return absl::DataLossError("compaction has removed earlier events");
    }
    return absl::OkStatus();
  }

  absl::Status Fold(const Record& record) {
    RETURN_IF_ERROR(CheckKind(record));
    if (IsPadding(record) && record.key.starts_with(kPurgeKey)) {
      image_.purged = record.tx;
      image_.purged_at = record.at;
    }
    absl::Status fault;
    if (definition().spec.keyed) {
      const TableRow* before = rows_.Find(record.key);
      ASSIGN_OR_RETURN(TableRowPtr row, RowAfter(before, record));
      fault = row == nullptr ? absl::OkStatus() : row->fault;
      Replace(before, std::move(row));
    }
    for (std::size_t i = 0; i < derived_.size(); ++i) {
      absl::Status& own_fault = image_.derived[i].fault;
      if (GUARD_AGAINST("library.derived-stops", !fault.ok())) {
        own_fault.Update(fault);
      }
      if (const absl::Status folded = own_fault.ok() ? FoldDerived(i, record) : absl::OkStatus();
          !folded.ok()) {
        RETURN_IF_ERROR(IsOutOfMemory(folded) ? folded : absl::OkStatus());
        own_fault = RefusalOf(table().stream, record, folded);
      }
    }
    return absl::OkStatus();
  }

  // A stopped row still takes each record's place, so the digest equals that of other releases.
  absl::StatusOr<TableRowPtr> RowAfter(const TableRow* before, const Record& record) const {
    absl::Status fault =
        before != nullptr && definition().holds_events ? before->fault : absl::OkStatus();
    if (GUARD("library.stays-stopped", fault.ok())) {
      absl::StatusOr<TableRowPtr> row = EvolveRow(table(), before, record, IsUnshared(before));
      if (row.ok() || !table().stops_only_bad_keys || IsOutOfMemory(row.status())) {
        return row;
      }
      fault = RefusalOf(table().stream, record, row.status());
    }
    TableRow stopped{record.key, record.position, record.digest, 1, nullptr, std::move(fault)};
    stopped.records += before == nullptr ? 0 : before->records;
    return std::make_shared<const TableRow>(std::move(stopped));
  }

  // `rows_` keeps `before` alive, so it changes last.
  void Replace(const TableRow* before, TableRowPtr after) {
    if (before != nullptr) {
      image_.digest -= Raw(before->digest);
      if (!before->fault.ok()) {
        stopped_.Erase(before->key);
      }
    }
    if (after != nullptr) {
      image_.digest += Raw(after->digest);
      if (!after->fault.ok()) {
        stopped_.Insert(after);
      }
      rows_.Put(std::move(after));
    } else if (before != nullptr) {
      rows_.Erase(before->key);
    }
  }

  void Reindex(const TableRow* before, const TableRow* after) {
    if (after != nullptr && after->fault.ok() && image_.failure.ok()) {
      image_.failure = SetIndexKeys(table(), *after);
    }
    for (IndexBuilder& index : indexes_) {
      index.Replace(before, after);
    }
  }

  absl::Status FoldDerived(std::size_t slot, const Record& event) {
    const Stream& derived = table().derived[slot];
    ASSIGN_OR_RETURN(const std::vector<std::string> keys, DerivedKeysOf(derived, event));
    for (const std::string& key : keys) {
      const TableRow* before = derived_[slot].Find(key);
      ASSIGN_OR_RETURN(TableRowPtr row,
                       EvolveDerivedRow(derived, key, before, event, IsUnshared(before)));
      derived_[slot].Put(std::move(row));
    }
    return absl::OkStatus();
  }

  TableImage image_;  // Only its copies have trees.
  RowsBuilder rows_;
  TableTree stopped_;
  std::list<IndexBuilder> indexes_;
  std::vector<RowsBuilder> derived_;
  Position published_ = Position::kBeforeFirst;  // No image has a row that lies after this.
  std::set<std::string> loaded_headings_;
  std::optional<std::size_t> loading_;  // The derived table whose rows Load gets.
  std::string pieces_;                  // Load has got this much of a long row.
};

}  // namespace

std::unique_ptr<Projection> TableImage::Fork() const {
  return std::make_unique<TableProjection>(*this);
}

std::unique_ptr<Projection> MakeTableProjection(TableSpecPtr table, std::uint64_t build) {
  return std::make_unique<TableProjection>(TableImage(std::move(table), build));
}

}  // namespace engine::inline libhalo
