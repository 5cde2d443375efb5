#include "engine/sqlite/free_space.h"

#include <algorithm>
#include <map>
#include <vector>

#include "engine/base/status_macros.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr std::uint64_t kPagesInOneClearing = 1024;
constexpr std::size_t kFileHeaderBytes = 100;
// An overflow page begins with a page number. From this one on, it could pass for a tree's page.
constexpr std::uint64_t kAmbiguousPageNumber = std::uint64_t{2} << 24;

std::size_t BigEndianAt(std::string_view bytes, std::size_t at, std::size_t size) {
  std::size_t number = 0;
  for (const char byte : bytes.substr(at, size)) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  return number;
}

struct PageRange {
  std::size_t from;
  std::size_t to;
};

// Returns the gap before the cells and the free blocks among them. Other kinds of pages have none.
std::vector<PageRange> UnusedRangesOf(std::string_view page, std::size_t header) {
  std::vector<PageRange> ranges;
  const std::size_t kind = BigEndianAt(page, header, 1);
  const bool is_leaf = kind == 10 || kind == 13;
  if (!is_leaf && kind != 2 && kind != 5) {
    return ranges;
  }
  const std::size_t cells = BigEndianAt(page, header + 3, 2);
  const std::size_t content = BigEndianAt(page, header + 5, 2);
  std::size_t end = content == 0 ? page.size() : content;
  ranges.push_back({header + (is_leaf ? 8 : 12) + 2 * cells, end});
  for (std::size_t block = BigEndianAt(page, header + 1, 2);
       block >= end && block + 4 <= page.size(); block = BigEndianAt(page, block, 2)) {
    end = block + std::max<std::size_t>(BigEndianAt(page, block + 2, 2), 4);
    ranges.push_back({block + 4, end});
  }
  return ranges;
}

// Goes through SQLite's own descriptor, because closing another one would drop its locks.
class PageFile {
 public:
  PageFile(Connection& writer, std::int64_t page_bytes) : writer_(writer), bytes_(page_bytes) {
    sqlite3_file_control(writer.handle(), "main", SQLITE_FCNTL_FILE_POINTER,
                         static_cast<void*>(&file_));
  }

  absl::StatusOr<std::string> Read(std::uint64_t number) const {
    std::string page(bytes_, '\0');
    RETURN_IF_ERROR(writer_.StatusOf(
        file_->pMethods->xRead(file_, page.data(), static_cast<int>(bytes_), OffsetOf(number))));
    return page;
  }
  absl::Status Write(std::uint64_t number, const std::string& page, PageRange range) const {
    return writer_.StatusOf(file_->pMethods->xWrite(file_, page.data() + range.from,
                                                    static_cast<int>(range.to - range.from),
                                                    OffsetOf(number) + Signed(range.from)));
  }
  absl::Status Sync() const {
    return writer_.StatusOf(file_->pMethods->xSync(file_, SQLITE_SYNC_NORMAL));
  }

 private:
  std::int64_t OffsetOf(std::uint64_t number) const { return Signed(number - 1) * bytes_; }

  Connection& writer_;
  const std::int64_t bytes_;
  sqlite3_file* file_ = nullptr;
};

// Maps each free page from `first` to `last` to the number of its bytes that are in use.
absl::StatusOr<std::map<std::uint64_t, std::size_t>> FreePagesBetween(const PageFile& file,
                                                                      std::string_view header,
                                                                      std::uint64_t first,
                                                                      std::uint64_t last) {
  std::map<std::uint64_t, std::size_t> found;
  const auto note = [&](std::uint64_t number, std::size_t used) {
    if (number >= first && number <= last) {
      found[number] = used;
    }
  };
  const std::uint64_t expected = BigEndianAt(header, 36, 4);
  std::uint64_t listed = 0;
  std::uint64_t trunk = BigEndianAt(header, 32, 4);
  while (trunk != 0 && listed < expected) {
    ASSIGN_OR_RETURN(const std::string page, file.Read(trunk));
    const std::size_t leaves = BigEndianAt(page, 4, 4);
    const std::size_t used = 8 + 4 * leaves;
    if (used > page.size()) {
      break;
    }
    note(trunk, used);
    for (std::size_t at = 8; at < used; at += 4) {
      note(BigEndianAt(page, at, 4), 0);
    }
    listed += 1 + leaves;
    trunk = BigEndianAt(page, 0, 4);
  }
  if (trunk != 0 || listed != expected) {
    return absl::DataLossError("the list of free pages is damaged");
  }
  return found;
}

}  // namespace

absl::StatusOr<std::uint64_t> ClearFreeSpace(Connection& writer, std::uint64_t done) {
  ASSIGN_OR_RETURN(const std::int64_t page_bytes, writer.Number("pragma page_size"));
  ASSIGN_OR_RETURN(const std::uint64_t pages, writer.Number("pragma page_count"));
  const PageFile file(writer, page_bytes);
  ASSIGN_OR_RETURN(const std::string header, file.Read(1));
  // The maps of `auto_vacuum` could pass for a tree's pages too, and extensions reserve bytes.
  if (pages >= kAmbiguousPageNumber || BigEndianAt(header, 52, 4) != 0 || header[20] != 0) {
    return absl::FailedPreconditionError(
        writer.path() + " is too large or has auto_vacuum; stop the server and run `vacuum`");
  }
  const std::uint64_t last = std::min(done + kPagesInOneClearing, pages);
  ASSIGN_OR_RETURN(const auto free_pages, FreePagesBetween(file, header, done + 1, last));
  bool has_written = false;
  for (std::uint64_t number = done + 1; number <= last; ++number) {
    ASSIGN_OR_RETURN(std::string page, file.Read(number));
    std::vector<PageRange> ranges;
    if (const auto unused = free_pages.find(number); unused == free_pages.end()) {
      ranges = UnusedRangesOf(page, number == 1 ? kFileHeaderBytes : 0);
    } else {
      ranges.push_back({unused->second, page.size()});
    }
    for (const auto& [from, to] : ranges) {
      if (to <= page.size() && page.find_first_not_of('\0', from) < to) {
        page.replace(from, to - from, to - from, '\0');
        RETURN_IF_ERROR(file.Write(number, page, {from, to}));
        has_written = true;
      }
    }
  }
  RETURN_IF_ERROR(has_written ? file.Sync() : absl::OkStatus());
  return last == pages ? 0 : last;
}

}  // namespace engine::sqlite::inline libhalo
