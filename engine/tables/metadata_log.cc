#include "engine/tables/metadata_log.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/backend/stream_check.h"
#include "engine/base/bytes.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kMaxMetadataNames = 16;
constexpr std::size_t kMaxMetadataNameBytes = 64;
constexpr std::size_t kMaxMetadataValueBytes = 512;
// A search reads all candidates once they are this few.
constexpr std::uint64_t kMetadataCandidates = 64;
constexpr std::uint64_t kMetadataPageRows = 1000;

Metadata ParseMetadata(std::string_view text) {
  Metadata::Values values;
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos;
       text.remove_prefix(end + 1)) {
    const std::string_view line = text.substr(0, end);
    values.emplace(line.substr(0, line.find('=')), line.substr(line.find('=') + 1));
  }
  return Metadata(std::move(values));
}

// The journal has no index of transactions. But they rise with the log's positions, and by at least
// as much, so each known row bounds where another can be.
class MetadataSearch {
 public:
  using ReadPage = decltype(&ReadRowsFrom);

  MetadataSearch(Journal& journal, ReadPage read, Position end, Deadline deadline)
      : journal_(journal), read_(read), end_(Raw(end)), deadline_(deadline) {}

  // Returns null if no row has that `tx`. It reads ahead for `wanted` calls. REQUIRES: `tx` rises.
  absl::StatusOr<const Record*> Find(Tx tx, std::size_t wanted) {
    std::optional<Known> above;
    for (bool halves = false;; halves = !halves) {
      const auto row = std::ranges::lower_bound(rows_, tx, {}, &Record::tx);
      if (row != rows_.end() && row->tx == tx) {
        return &*row;
      }
      below_ = row == rows_.begin() ? below_ : Known::Of(*std::prev(row));
      above = row == rows_.end() ? above : Known::Of(*row);
      std::uint64_t first = below_.position + 1;
      std::uint64_t last = std::min(end_, below_.position + (Raw(tx) - below_.tx));
      if (above) {
        first = std::max(first, above->position - std::min(above->position, above->tx - Raw(tx)));
        last = std::min(last, above->position - 1);
      }
      if (first > last) {
        return nullptr;
      }
      const bool are_few = last - first < kMetadataCandidates;
      const std::uint64_t from =
          are_few ? first : std::clamp(Guess(tx, above, halves), first, last);
      const std::uint64_t count = are_few ? std::min(last - first + wanted, kMetadataPageRows) : 1;
      ASSIGN_OR_RETURN(rows_, read_(journal_, kMetadataStream, Position{from},
                                    static_cast<int>(count), deadline_));
      // Rows that break the order would keep the search from ending.
      if (rows_.empty() || rows_.front().position != Position{from} ||
          Raw(rows_.front().tx) <= below_.tx || !std::ranges::is_sorted(rows_, {}, &Record::tx)) {
        return nullptr;
      }
    }
  }

 private:
  struct Known {
    static Known Of(const Record& row) { return {Raw(row.position), Raw(row.tx)}; }

    std::uint64_t position = 0;
    std::uint64_t tx = 0;
  };

  // Interpolation is quick if the rows are spread evenly, and halving bounds the worst case.
  std::uint64_t Guess(Tx tx, const std::optional<Known>& above, bool halves) const {
    if (!above) {
      return end_;
    }
    const double share = halves ? 0.5
                                : static_cast<double>(Raw(tx) - below_.tx) /
                                      static_cast<double>(above->tx - below_.tx);
    return below_.position + static_cast<std::uint64_t>(
                                 share * static_cast<double>(above->position - below_.position));
  }

  Journal& journal_;
  const ReadPage read_;
  const std::uint64_t end_;
  const Deadline deadline_;
  Known below_;
  std::vector<Record> rows_;  // They come from the last read.
};

}  // namespace

// It is never destroyed, because a store in a static variable uses it until it is.
const Stream& Store::MetadataLog() {
  static const auto* const log =
      new EventLog(static_cast<std::uint32_t>(kMetadataStream), "halo-metadata");
  return *log;
}

Metadata MetadataOfJob(const Metadata& own, const Metadata& inherited, std::string cause) {
  Metadata::Values values = own.all();
  values["cause"] = std::move(cause);
  for (const auto& entry : inherited.all()) {
    if (values.size() <= kMaxMetadataNames) {
      values.insert(entry);
    }
  }
  return Metadata(std::move(values));
}

absl::StatusOr<Change> ChangeOfMetadata(const Metadata& metadata) {
  if (metadata.all().size() - metadata.all().count("cause") > kMaxMetadataNames) {
    return absl::InvalidArgumentError("a write's metadata has at most 16 names");
  }
  std::string text;
  for (const auto& [name, value] : metadata.all()) {
    if (name.empty() || name.size() > kMaxMetadataNameBytes ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") != std::string::npos) {
      return absl::InvalidArgumentError(
          "a name of metadata must have 1 to 64 characters of a-z, 0-9, `.`, `_` and `-`");
    }
    if (value.size() > kMaxMetadataValueBytes || !IsUtf8(value) ||
        std::ranges::any_of(value, [](unsigned char c) { return c < ' '; })) {
      return absl::InvalidArgumentError(
          "the metadata " + name +
          " must be UTF-8 of at most 512 bytes, without control characters");
    }
    text.append(name).append("=").append(value).append("\n");
  }
  return Change{Store::MetadataLog(), "", std::move(text)};
}

absl::Status AttachMetadata(Journal& journal, Position end, std::span<Record> records,
                            Deadline deadline) {
  std::vector<Record*> wanting;
  for (Record& record : records) {
    if ((record.flags & kHasMetadata) != 0) {
      wanting.push_back(&record);
    }
  }
  std::ranges::sort(wanting, {}, &Record::tx);
  // Only the rows that are found need a check, so damage concerns only its own write.
  MetadataSearch search(journal, ReadUncheckedRows, end, deadline);
  for (std::size_t i = 0; i < wanting.size(); ++i) {
    Record& record = *wanting[i];
    if (i > 0 && wanting[i - 1]->tx == record.tx) {
      record.metadata = wanting[i - 1]->metadata;
      continue;
    }
    ASSIGN_OR_RETURN(const Record* row, search.Find(record.tx, wanting.size() - i));
    if (row != nullptr) {
      RETURN_IF_ERROR(VerifyChecksum(*row));
    } else {
      // A damaged row may have misled the search.
      MetadataSearch checked(journal, ReadRowsFrom, end, deadline);
      RETURN_IF_ERROR(UnavailableIfHistoryChanged(checked.Find(record.tx, 1).status()));
    }
    // After a restore, another write can have that number. Its time tells them apart.
    if (row == nullptr || row->at != record.at) {
      return absl::UnavailableError(
          absl::StrFormat("halo-metadata lacks the record of write %d; the store was restored just "
                          "now, or is damaged",
                          Raw(record.tx)));
    }
    record.metadata = ParseMetadata(row->payload.view());
  }
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
