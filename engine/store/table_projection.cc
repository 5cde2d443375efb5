#include "engine/store/table_projection.h"

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/store/user_code.h"

namespace engine {
namespace {

// A saved row has its position, digest, number of records and key length, its key and its state.
constexpr std::size_t kSavedRowHeadBytes = 4 * sizeof(std::uint64_t);

class TableProjection final : public Projection {
 public:
  explicit TableProjection(Stream stream) : image_(std::move(stream)) {}

  StreamId stream() const override { return image_.stream.id(); }

  // A snapshot of one kind of stream must not load into another.
  std::uint32_t fold_version() const override {
    return 4U * definition().version + (definition().holds_events ? 2 : 0) +
           (definition().spec.keyed ? 1 : 0);
  }

  absl::Status Apply(const Record& record) override {
    if (const absl::Status status = Fold(record); !status.ok()) {
      return absl::DataLossError(absl::StrFormat("record %d of %s: %s", Raw(record.position),
                                                 image_.stream.name(), MessageOf(status)));
    }
    last_ = record.position;
    return absl::OkStatus();
  }

  std::shared_ptr<const ProjectionImage> Publish() override {
    auto image = std::make_shared<TableImage>(image_);
    image->rows = rows_.Snapshot();
    return image;
  }

  absl::Status Load(std::string_view part) override {
    if (!definition().load || part.size() < kSavedRowHeadBytes ||
        ReadU64(part.substr(24)) > part.size() - kSavedRowHeadBytes) {
      return absl::DataLossError("a saved row is cut off");
    }
    TableRow row{std::string(part.substr(kSavedRowHeadBytes, ReadU64(part.substr(24)))),
                 Position{ReadU64(part)}, Digest{ReadU64(part.substr(8))}, ReadU64(part.substr(16)),
                 nullptr};
    part.remove_prefix(kSavedRowHeadBytes + row.key.size());
    const absl::Status loaded = RunUserCode(AllowedCalls::kNone, [&]() -> absl::Status {
      ASSIGN_OR_RETURN(row.state, definition().load(part));
      return absl::OkStatus();
    });
    if (!loaded.ok()) {
      return absl::DataLossError(MessageOf(loaded));
    }
    image_.digest += Raw(row.digest);
    last_ = std::max(last_, row.position);
    rows_.Insert(std::make_shared<const TableRow>(std::move(row)));
    return absl::OkStatus();
  }

  void Reset() override {
    rows_.Clear();
    last_ = Position::kBeforeFirst;
    image_.digest = 0;
    ++image_.rebuilds;
  }

 private:
  const Stream::Definition& definition() const { return image_.stream.definition(); }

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
        !GUARD("library.all-events", record.position == Next(last_))) {
      return absl::DataLossError("compaction has removed earlier events");
    }
    return absl::OkStatus();
  }

  absl::Status Fold(const Record& record) {
    RETURN_IF_ERROR(CheckKind(record));
    if (!definition().spec.keyed) {
      return absl::OkStatus();
    }
    const TableRowPtr* found = rows_.Find(record.key);
    const TableRow* before = found == nullptr ? nullptr : found->get();
    ASSIGN_OR_RETURN(TableRowPtr row, EvolveRow(image_.stream, before, record));
    image_.digest -= before == nullptr ? 0 : Raw(before->digest);
    if (row == nullptr) {
      rows_.Erase(record.key);
    } else {
      image_.digest += Raw(row->digest);
      rows_.Insert(std::move(row));
    }
    return absl::OkStatus();
  }

  TableImage image_;  // Only its copies have rows.
  TableTree rows_;
  Position last_ = Position::kBeforeFirst;
};

}  // namespace

const TableImage& TableImage::In(const View& view, const Stream& stream) {
  return static_cast<const TableImage&>(*view.Find(stream.id())->image);
}

const TableRow* TableImage::Find(std::string_view key) const {
  const TableRowPtr* found = rows.Find(key);
  return found == nullptr ? nullptr : found->get();
}

absl::Status TableImage::Save(const StatePartSink& sink) const {
  return RunUserCode(AllowedCalls::kNone, [&] {
    for (const TableRowPtr& row : rows) {
      const std::string state = stream.definition().save(row->state.get());
      if (state.size() > kMaxRecordBytes) {
        return absl::InvalidArgumentError("a saved state of " + stream.name() + " exceeds 1 MiB");
      }
      std::string part;
      AppendU64(Raw(row->position), part);
      AppendU64(Raw(row->digest), part);
      AppendU64(row->records, part);
      AppendU64(row->key.size(), part);
      RETURN_IF_ERROR(sink(part.append(row->key).append(state)));
    }
    return absl::OkStatus();
  });
}

absl::StatusOr<TableRowPtr> EvolveRow(const Stream& table, const TableRow* before,
                                      const Record& record) {
  if ((record.flags & kTombstone) != 0) {
    return TableRowPtr();
  }
  TableRow row{record.key, record.position, record.digest,
               before == nullptr ? 1 : before->records + 1, nullptr};
  const void* state = before == nullptr ? nullptr : before->state.get();
  const auto evolve = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(row.state, table.definition().evolve(state, record));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(RunUserCode(AllowedCalls::kNone, evolve));
  return std::make_shared<const TableRow>(std::move(row));
}

std::unique_ptr<Projection> MakeTableProjection(Stream stream) {
  return std::make_unique<TableProjection>(std::move(stream));
}

}  // namespace engine
