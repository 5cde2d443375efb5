#include "engine/tables/disk/key_sorter.h"

#include <algorithm>
#include <cstring>
#include <span>

#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

// A merge has one block of each run in memory.
constexpr std::size_t kSpillBlocksInMemory = 1024;
constexpr std::size_t kSmallestSpillBlockBytes = std::size_t{4} << 10;
constexpr std::size_t kLargestSorterBytes = std::size_t{64} << 20;

// An entry is these sizes, its key and its value. Only this process reads it.
struct SortedSizes {
  static SortedSizes Of(std::string_view entry) {
    SortedSizes sizes = {};
    std::memcpy(&sizes, entry.data(), sizeof sizes);
    return sizes;
  }

  std::uint64_t key : 24;
  std::uint64_t value : 40;
};

std::string_view KeyOfSorted(std::string_view entry) {
  return entry.substr(sizeof(SortedSizes), SortedSizes::Of(entry).key);
}

// Returns the first eight bytes as a number. Keys with different heads are in the order of those.
std::uint64_t HeadOfKey(std::string_view key) {
  std::uint64_t head = 0;
  for (std::size_t i = 0; i < sizeof head; ++i) {
    head = head << 8 | (i < key.size() ? static_cast<unsigned char>(key[i]) : 0U);
  }
  return head;
}

// It stands before the value of one entry of a run, so that long values wait on the disk.
struct RunCursor {
  absl::Status ReadKey() {
    RETURN_IF_ERROR(reader.Read(sizeof(SortedSizes), sizes));
    return reader.Read(SortedSizes::Of(sizes).key, key);
  }

  SpillFile::Reader reader;
  std::string sizes = {};
  std::string key = {};
};

// Of two entries with one key, that of the earlier run comes first.
absl::Status MergeRuns(
    const SpillFile& file, std::span<const SpillFile::Run> runs,
    absl::FunctionRef<absl::Status(const RunCursor& at, std::string_view value)> visit) {
  std::vector<RunCursor> cursors;
  cursors.reserve(runs.size());
  std::vector<std::pair<std::uint64_t, RunCursor*>> heap;  // Each has the head of its key.
  const auto is_later = [](const auto& a, const auto& b) {
    if (a.first != b.first) {
      return a.first > b.first;
    }
    const int order = a.second->key.compare(b.second->key);
    return order != 0 ? order > 0 : a.second > b.second;
  };
  const auto advance = [&](RunCursor& cursor) -> absl::Status {
    if (!cursor.reader.has_ended()) {
      RETURN_IF_ERROR(cursor.ReadKey());
      heap.emplace_back(HeadOfKey(cursor.key), &cursor);
      std::push_heap(heap.begin(), heap.end(), is_later);
    }
    return absl::OkStatus();
  };
  for (const SpillFile::Run& run : runs) {
    cursors.push_back({SpillFile::Reader(file, run)});
    RETURN_IF_ERROR(advance(cursors.back()));
  }
  std::string value;
  while (!heap.empty()) {
    std::pop_heap(heap.begin(), heap.end(), is_later);
    RunCursor& first = *heap.back().second;
    heap.pop_back();
    RETURN_IF_ERROR(first.reader.Read(SortedSizes::Of(first.sizes).value, value));
    RETURN_IF_ERROR(visit(first, value));
    RETURN_IF_ERROR(advance(first));
  }
  return absl::OkStatus();
}

}  // namespace

KeySorter::KeySorter(Disk& disk, std::string folder, std::size_t memory)
    : disk_(disk),
      folder_(std::move(folder)),
      memory_(std::min(memory, kLargestSorterBytes)),
      block_bytes_(std::max(memory_ / kSpillBlocksInMemory, kSmallestSpillBlockBytes)) {
  // Growing would need the memory twice. Pages that stay untouched take none.
  entries_.reserve(memory_ - memory_ / 4);
  handles_.reserve(memory_ / 4 / sizeof(Handle));
}

absl::Status KeySorter::Add(std::string_view key, std::string_view value) {
  const SortedSizes sizes{key.size(), value.size()};
  const std::size_t size = sizeof sizes + key.size() + value.size();
  if (!handles_.empty() &&
      (entries_.size() + size > memory_ - memory_ / 4 || handles_.size() == handles_.capacity())) {
    RETURN_IF_ERROR(WriteRun());
  }
  handles_.push_back({0, entries_.size()});
  entries_.append(reinterpret_cast<const char*>(&sizes), sizeof sizes).append(key).append(value);
  return absl::OkStatus();
}

std::string_view KeySorter::EntryOf(const Handle& handle) const {
  const std::string_view rest = std::string_view(entries_).substr(handle.offset);
  const SortedSizes sizes = SortedSizes::Of(rest);
  return rest.substr(0, sizeof sizes + sizes.key + sizes.value);
}

// Most comparisons need only the heads, and so miss no cache of the processor.
void KeySorter::SortHandles() {
  const auto key_of = [this](const Handle& handle) { return KeyOfSorted(EntryOf(handle)); };
  std::string_view shared = handles_.empty() ? "" : key_of(handles_.front());
  for (const Handle& handle : handles_) {
    shared = {shared.begin(), std::ranges::mismatch(shared, key_of(handle)).in1};
  }
  for (Handle& handle : handles_) {
    handle.head = HeadOfKey(key_of(handle).substr(shared.size()));
  }
  std::ranges::sort(handles_, [&](const Handle& a, const Handle& b) {
    if (a.head != b.head) {
      return a.head < b.head;
    }
    const int order = key_of(a).compare(key_of(b));
    return order != 0 ? order < 0 : a.offset < b.offset;
  });
}

absl::Status KeySorter::WriteRun() {
  if (!file_) {
    ASSIGN_OR_RETURN(file_, SpillFile::Create(disk_, folder_, block_bytes_));
  }
  SortHandles();
  for (const Handle& handle : handles_) {
    RETURN_IF_ERROR(file_->Append(EntryOf(handle)));
  }
  ASSIGN_OR_RETURN(runs_.emplace_back(), file_->EndRun());
  entries_.clear();
  handles_.clear();
  return absl::OkStatus();
}

absl::Status KeySorter::Drain(Visit visit, GoesOn goes_on) && {
  if (runs_.empty()) {
    SortHandles();
    for (const Handle& handle : handles_) {
      const std::string_view entry = EntryOf(handle);
      const std::string_view key = KeyOfSorted(entry);
      RETURN_IF_ERROR(goes_on());
      RETURN_IF_ERROR(visit(key, entry.substr(sizeof(SortedSizes) + key.size())));
    }
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(WriteRun());
  std::string().swap(entries_);
  std::vector<Handle>().swap(handles_);
  const std::size_t width = std::max<std::size_t>(2, memory_ / block_bytes_);
  while (runs_.size() > width) {
    RETURN_IF_ERROR(MergeIntoFewerRuns(width, goes_on));
  }
  return MergeRuns(*file_, runs_, [&](const RunCursor& at, std::string_view value) {
    RETURN_IF_ERROR(goes_on());
    return visit(at.key, value);
  });
}

absl::Status KeySorter::MergeIntoFewerRuns(std::size_t width, GoesOn goes_on) {
  ASSIGN_OR_RETURN(SpillFile next, SpillFile::Create(disk_, folder_, block_bytes_));
  const auto copy = [&](const RunCursor& at, std::string_view value) {
    RETURN_IF_ERROR(goes_on());
    RETURN_IF_ERROR(next.Append(at.sizes));
    RETURN_IF_ERROR(next.Append(at.key));
    return next.Append(value);
  };
  std::vector<SpillFile::Run> merged;
  for (std::span<const SpillFile::Run> rest = runs_; !rest.empty();) {
    const std::size_t taken = std::min(width, rest.size());
    RETURN_IF_ERROR(MergeRuns(*file_, rest.first(taken), copy));
    ASSIGN_OR_RETURN(merged.emplace_back(), next.EndRun());
    rest = rest.subspan(taken);
  }
  file_ = std::move(next);
  runs_ = std::move(merged);
  return absl::OkStatus();
}

}  // namespace engine::inline libhalo
