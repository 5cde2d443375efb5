#include "engine/roster.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "engine/base/guard.h"
#include "engine/elector.h"

namespace engine {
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

// Removes the note's elements from `streams`.
std::string TakeNote(std::vector<FoldedStream>& streams) {
  std::ranges::sort(streams, {}, &FoldedStream::stream);
  const auto first =
      std::ranges::lower_bound(streams, StreamId{kFirstNoteStream}, {}, &FoldedStream::stream);
  std::string note;
  for (auto element = first; element != streams.end(); ++element) {
    AppendNoteWord(Raw(element->position), note);
    AppendNoteWord(element->state_digest, note);
  }
  streams.erase(first, streams.end());
  return note;
}

}  // namespace

std::vector<Roster::Member> Roster::Heard::Members() const {
  std::vector<Member> members;
  members.reserve(pulse.replicas.size());
  for (const Replica& replica : pulse.replicas) {
    const std::chrono::microseconds silence(pulse.now.micros - replica.at.micros);
    Member member{replica, replica.name == self, silence <= patience};
    std::istringstream note(TakeNote(member.replica.streams));
    std::getline(note, member.host);
    for (std::string lease; GUARD("roster.silent", member.is_live) && std::getline(note, lease);) {
      member.leases.push_back(lease);
    }
    std::ranges::sort(member.leases);
    members.push_back(std::move(member));
  }
  return members;
}

void Roster::SetHost(std::string host) {
  MutexLock lock(mutex_);
  host_ = std::move(host);
}

void Roster::AddTerm(const std::shared_ptr<const Term>& term) {
  MutexLock lock(mutex_);
  std::erase_if(terms_, [](const auto& old) { return old.expired(); });
  terms_.push_back(term);
}

void Roster::AppendNote(std::vector<FoldedStream>& streams) const {
  std::string note;
  std::vector<std::weak_ptr<const Term>> terms;
  {
    MutexLock lock(mutex_);
    if (host_.empty()) {
      return;
    }
    note = host_;
    terms = terms_;
  }
  for (const auto& weak : terms) {
    if (const auto term = weak.lock(); term != nullptr && term->valid()) {
      note.append("\n").append(term->fence().lease);
    }
  }
  std::uint32_t stream = kFirstNoteStream;
  for (std::size_t offset = 0; offset < note.size(); offset += 2 * kNoteWordBytes) {
    streams.push_back({.stream = StreamId{stream++},
                       .position = Position{NoteWordAt(note, offset)},
                       .state_digest = NoteWordAt(note, offset + kNoteWordBytes)});
  }
}

void Roster::SetHeard(Heard heard) {
  auto shared = std::make_shared<const Heard>(std::move(heard));
  MutexLock lock(mutex_);
  heard_.swap(shared);
}

std::shared_ptr<const Roster::Heard> Roster::heard() const {
  MutexLock lock(mutex_);
  return heard_;
}

}  // namespace engine
