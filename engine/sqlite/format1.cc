#include "engine/sqlite/format1.h"

#include <algorithm>
#include <map>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/file_head.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/memory/answer_table.h"
#include "engine/sqlite/journal_tables.h"
#include "engine/sqlite/state_rows.h"
#include "engine/sqlite/stream_reader.h"

namespace engine::sqlite::inline libhalo {
namespace {

constexpr std::size_t kHeaderBytes = 48;
constexpr std::size_t kMinFrameBytes = 44;
constexpr std::size_t kMaxFrameBytes = std::size_t{32} << 20;
constexpr std::uint32_t kCompactedFrame = 3;

// Takes fields off the front of some bytes. Past their end it yields zeros and sets `overrun`.
struct Fields {
  std::string_view Take(std::size_t size) {
    overrun = overrun || size > rest.size();
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  }
  template <class T = std::uint64_t>
  T Number() {
    std::string bytes(Take(sizeof(T)));
    bytes.resize(8);
    return static_cast<T>(ReadU64(bytes));
  }
  template <class Length>
  std::string Text() {
    return std::string(Take(Number<Length>()));
  }
  std::uint64_t Varint() {
    std::uint64_t value = 0;
    for (std::uint64_t shift = 0, byte = 0x80; byte >= 0x80 && shift < 64; shift += 7) {
      byte = Number<std::uint8_t>();
      value |= (byte & 0x7f) << shift;
    }
    return value;
  }

  std::string_view rest;
  bool overrun = false;
};

// A frame's number, which in the journal is its transaction, and the checksum that chains it.
using Link = std::pair<std::uint64_t, std::uint64_t>;

// Returns the intact frame at the start of `bytes` if its number is above `after`, or nothing.
std::string_view FrameAt(std::string_view bytes, std::string_view marker, std::uint64_t after) {
  if (bytes.size() < kMinFrameBytes || !bytes.starts_with(marker)) {
    return {};
  }
  const std::size_t size = ReadU32(bytes.substr(8));
  const bool fits =
      size >= kMinFrameBytes && size <= bytes.size() && ReadU64(bytes.substr(16)) > after;
  return fits && GUARD("format1.frame-checksum", EndsWithChecksum(bytes.substr(0, size)))
             ? bytes.substr(0, size)
             : "";
}

bool IsTornWrite(std::string_view rest, std::string_view marker, std::uint64_t after) {
  std::size_t at = rest.find(marker);
  while (at != std::string_view::npos && FrameAt(rest.substr(at), marker, after).empty()) {
    at = rest.find(marker, at + 1);
  }
  return at == std::string_view::npos && rest.size() <= kMaxFrameBytes;
}

class Format1Reader {
 public:
  Format1Reader(const Directory& directory, Connection& target)
      : directory_(directory), target_(target) {}

  absl::Status Copy() {
    RETURN_IF_ERROR(CopyStreams());
    RETURN_IF_ERROR(ReadHead());
    RETURN_IF_ERROR(directory_.Has("floors") ? CopyFloors() : absl::OkStatus());
    // Names are sorted, so the newest generation of each log wins.
    ASSIGN_OR_RETURN(const auto names, NamesIn(directory_.fd(), directory_.path()));
    std::map<std::string, std::string> segments;
    std::string state = "state-*";
    for (const std::string& name : names) {
      if (name.starts_with("journal-") && !name.ends_with(".tmp")) {
        segments[name.substr(0, sizeof("journal-0123456789abcdef") - 1)] = name;
      } else if (name.starts_with("state-") && !name.ends_with(".tmp")) {
        state = name;
      }
    }
    for (const auto& [first, name] : segments) {
      RETURN_IF_ERROR(CopyLog(name, name == segments.rbegin()->second));
    }
    if (!GUARD("format1.head", acknowledged_.first == 0)) {
      return Flaw(absl::StrFormat("the journal ends after transaction %d, but %d was acknowledged",
                                  last_.first, acknowledged_.first));
    }
    last_ = {};
    RETURN_IF_ERROR(segments.empty() ? absl::OkStatus() : CopyLog(state, true));
    RETURN_IF_ERROR(target_.Run("delete from halo_idempotency where at < ?",
                                {AnswersBefore(time_, kAnswerLifetime).micros}));
    ASSIGN_OR_RETURN(const std::uint64_t copied, VerifyStore(target_));
    return copied == fingerprint_
               ? absl::OkStatus()
               : absl::DataLossError("the copy has other digests than the journal");
  }

 private:
  absl::Status Flaw(std::string_view why) const {
    return absl::DataLossError(
        absl::StrFormat("%s at byte %d: %s", directory_.PathOf(name_), offset_, why));
  }

  // Reads a file whose first `checked` bytes end with their checksum.
  absl::StatusOr<std::string> Load(const FileFormat& format, std::size_t checked = SIZE_MAX) {
    name_ = format.name;
    offset_ = 0;
    ASSIGN_OR_RETURN(std::string bytes, directory_.ReadFile(name_));
    const std::string_view head = std::string_view(bytes).substr(0, checked);
    if (!HasMagic(format, head) || !GUARD("format1.file-checksum", EndsWithChecksum(head))) {
      return Flaw("the header or its checksum is wrong");
    }
    RETURN_IF_ERROR(CheckVersion(format, head));
    return bytes;
  }

  absl::Status CopyStreams() {
    ASSIGN_OR_RETURN(const std::string bytes, Load({"HALOSTRM", 1, "streams"}));
    Catalogue catalogue;
    for (Fields in{FileBody(bytes)}; !in.rest.empty();) {
      StreamSpec& spec = catalogue.emplace_back();
      spec.id = in.Number<StreamId>();
      spec.keyed = in.Number<bool>();
      spec.chained = in.Number<bool>();
      spec.name = in.Text<std::uint16_t>();
    }
    return MergeCatalogue(target_, catalogue).status();
  }

  // The file has two slots, and the newer intact one counts.
  absl::Status ReadHead() {
    name_ = "head";
    ASSIGN_OR_RETURN(std::string bytes, directory_.ReadFile(name_));
    constexpr std::size_t kSecondSlot = 4096;
    bytes.resize(kSecondSlot + kHeaderBytes);
    absl::Status status = Flaw("no head mark is intact");
    for (const std::string& slot : {bytes.substr(0, kHeaderBytes), bytes.substr(kSecondSlot)}) {
      if (slot.starts_with("HALOHEAD") && EndsWithChecksum(slot)) {
        acknowledged_ =
            std::max(acknowledged_, {ReadU64(slot.substr(24)), ReadU64(slot.substr(32))});
        status = absl::OkStatus();
      }
    }
    return status;
  }

  absl::Status CopyFloors() {
    ASSIGN_OR_RETURN(const std::string bytes, Load({"HALOFLRS", 1, "floors"}));
    for (Fields in{FileBody(bytes)}; !in.rest.empty();) {
      const auto stream = static_cast<StreamId>(in.Number());
      const Floor floor{in.Number<Position>(), in.Number<Digest>(), in.Number(), in.Number()};
      RETURN_IF_ERROR(WriteFloor(target_, stream, floor));
      for (std::uint64_t left = in.Number(), position = 0; left > 0 && !in.overrun; --left) {
        compacted_[stream].push_back(Position{position += in.Varint()});
      }
    }
    return absl::OkStatus();
  }

  absl::Status CopyLog(const std::string& name, bool is_newest) {
    const bool is_state = name.starts_with("state-");
    const FileFormat format{is_state ? "HALOSTAT" : "HALOJRNL", is_state ? 1U : 2U, name};
    ASSIGN_OR_RETURN(const std::string bytes, Load(format, kHeaderBytes));
    const std::string marker = bytes.substr(16, 8);
    for (offset_ = kHeaderBytes; offset_ < bytes.size();) {
      const std::string_view rest = std::string_view(bytes).substr(offset_);
      const std::string_view frame = FrameAt(rest, marker, last_.first);
      if (frame.empty()) {
        if (!GUARD("format1.torn-last-only", is_newest && IsTornWrite(rest, marker, last_.first))) {
          return Flaw("the frame is cut off, or its checksum is wrong");
        }
        Log(Severity::kInfo, "the last frame is torn and is left out",
            {{"file", name}, {"bytes", rest.size()}});
        break;
      }
      RETURN_IF_ERROR(CopyFrame(frame, is_state));
      offset_ += frame.size();
    }
    return absl::OkStatus();
  }

  absl::Status CopyFrame(std::string_view frame, bool is_state) {
    Fields in{frame.substr(0, frame.size() - kFileChecksumBytes).substr(12)};
    const auto type = in.Number<std::uint32_t>();
    Link link{in.Number(), ReadU64(frame.substr(frame.size() - kFileChecksumBytes))};
    Link previous{link.first - 1, in.Number()};
    const auto count = in.Number<std::uint32_t>();
    // A compacted frame stands for several, and carries the checksum that the last one had.
    if (type == kCompactedFrame) {
      previous.first = in.Number() - 1;
      link.second = in.Number();
    }
    if (!GUARD("format1.chain", previous == last_)) {
      return Flaw(absl::StrFormat("frame %d does not follow frame %d", link.first, last_.first));
    }
    last_ = link;
    if (link == acknowledged_) {
      acknowledged_ = {};
    }
    for (std::uint32_t i = 0; i < count && !in.overrun; ++i) {
      RETURN_IF_ERROR(is_state ? CopyChange(in) : CopyRow(in));
    }
    while (!in.rest.empty()) {
      const KeptAnswer answer{std::string(in.Take(kAnswerHashBytes)),
                              std::string(in.Take(kAnswerHashBytes)), in.Text<std::uint32_t>(),
                              Tx{link.first}, time_};
      RETURN_IF_ERROR(Insert(target_, {{}, {&answer, 1}}));
    }
    return in.overrun ? Flaw("the frame's content does not fit its length") : absl::OkStatus();
  }

  absl::Status CopyRow(Fields& in) {
    const std::uint64_t checksum = in.Number();
    const auto digest = in.Number<Digest>();
    const Record row{in.Number<StreamId>(),
                     in.Number<Position>(),
                     in.Number<Tx>(),
                     in.Text<std::uint32_t>(),
                     in.Number<Position>(),
                     in.Number<std::uint16_t>(),
                     Timestamp{in.Number<std::int64_t>()},
                     checksum,
                     digest,
                     Payload(in.Text<std::uint32_t>())};
    time_ = row.at;
    if (std::ranges::binary_search(compacted_[row.stream], row.position)) {
      return absl::OkStatus();
    }
    fingerprint_ += FingerprintOf(row);
    return Insert(target_, {{&row, 1}, {}});
  }

  absl::Status CopyChange(Fields& in) {
    const auto table = in.Number<memory::Table>();
    const bool is_put = in.Number<std::uint8_t>() == 1;
    const memory::RowKey key{table, in.Text<std::uint16_t>()};
    std::optional<memory::Row> row;
    if (is_put) {
      const std::uint64_t number = in.Number();
      const bool expires = in.Number<bool>();
      const Timestamp expiry{in.Number<std::int64_t>()};
      row = {in.Text<std::uint32_t>(), number, expires ? std::optional(expiry) : std::nullopt};
    }
    return WriteStateRow(target_, key, row);
  }

  const Directory& directory_;
  Connection& target_;
  std::string name_;
  std::size_t offset_ = 0;
  Link last_;
  Link acknowledged_;  // The journal must reach this frame, which resets it.
  Timestamp time_;
  std::map<StreamId, std::vector<Position>> compacted_;
  std::uint64_t fingerprint_ = 0;
};

}  // namespace

bool IsFormat1File(const std::string& name) {
  return name == "head" || name == "floors" || name == "sealed" || name.starts_with("journal-") ||
         name.starts_with("state-");
}

absl::Status CopyFormat1(const Directory& directory, Connection& target) {
  return Format1Reader(directory, target).Copy();
}

}  // namespace engine::sqlite::inline libhalo
