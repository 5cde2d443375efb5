#include "engine/replica_note.h"

#include <algorithm>
#include <sstream>

namespace engine::inline halo {
namespace {

// The note has the host and then the leases, one on each line. Element i is the stream
// kFirstNoteStream + i, and has 16 bytes of it: 8 as its position and 8 as its state digest.
constexpr std::uint32_t kFirstNoteStream = 1'000'000'000;
constexpr std::size_t kNoteWordBytes = 8;

// The first byte is the lowest. Zeros fill up the end.
std::uint64_t NoteWordAt(const std::string& note, std::size_t offset) {
  std::uint64_t word = 0;
  for (std::size_t i = 0; i < kNoteWordBytes && offset + i < note.size(); ++i) {
    word |= std::uint64_t{static_cast<unsigned char>(note[offset + i])} << (8 * i);
  }
  return word;
}

void AppendNoteWord(std::uint64_t word, std::string& note) {
  for (; word != 0; word >>= 8) {
    note.push_back(static_cast<char>(word & 0xff));
  }
}

}  // namespace

void AppendNoteOf(const Replica& replica, std::vector<FoldedStream>& elements) {
  if (replica.host.empty()) {
    return;
  }
  std::string note = replica.host;
  for (const std::string& lease : replica.leases) {
    note.append("\n").append(lease);
  }
  std::uint32_t stream = kFirstNoteStream;
  for (std::size_t offset = 0; offset < note.size(); offset += 2 * kNoteWordBytes) {
    elements.push_back({.stream = StreamId{stream++},
                        .position = Position{NoteWordAt(note, offset)},
                        .state_digest = NoteWordAt(note, offset + kNoteWordBytes)});
  }
}

void TakeNote(Replica& replica) {
  const auto elements = std::ranges::stable_partition(replica.streams, [](const FoldedStream& one) {
    return one.stream < StreamId{kFirstNoteStream};
  });
  std::string note;
  for (const FoldedStream& element : elements) {
    AppendNoteWord(Raw(element.position), note);
    AppendNoteWord(element.state_digest, note);
  }
  replica.streams.erase(elements.begin(), elements.end());
  std::istringstream lines(note);
  std::getline(lines, replica.host);
  for (std::string lease; std::getline(lines, lease);) {
    replica.leases.push_back(lease);
  }
}

}  // namespace engine::inline halo
