#include "engine/checkpoint.h"

#include <charconv>

#include <absl/strings/str_format.h>

namespace engine::inline libhalo {
namespace {

// An empty text would let a file that was cut off start a subscriber over.
constexpr std::string_view kStartText = "start";

std::string_view LineOfFile(std::string_view text) {
  text.remove_prefix(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

// The callers print what they have read, and compare that with the text.
std::uint64_t LeadingNumber(std::string_view digits, int base = 10) {
  std::uint64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
  return value;
}

Checkpoint LeadingCheckpoint(std::string_view text) {
  return {Position{LeadingNumber(text)},
          Digest{LeadingNumber(text.substr(text.find('-') + 1), 16)}};
}

}  // namespace

std::string Checkpoint::ToString() const {
  return absl::StrFormat("%d-%016x", Raw(position_), Raw(digest_));
}

absl::StatusOr<Checkpoint> Checkpoint::Parse(std::string_view text) {
  text = LineOfFile(text);
  const Checkpoint parsed = LeadingCheckpoint(text);
  if (parsed.ToString() != text) {
    return absl::InvalidArgumentError("a checkpoint is a text such as 42-00c0ffee00c0ffee");
  }
  return parsed;
}

Checkpoint MergedCheckpoint::Of(StreamId stream) const {
  const auto found = streams_.find(stream);
  return found == streams_.end() ? Checkpoint() : found->second;
}

void MergedCheckpoint::Set(StreamId stream, Checkpoint checkpoint) {
  if (checkpoint == Checkpoint()) {
    streams_.erase(stream);
  } else {
    streams_[stream] = checkpoint;
  }
}

std::string MergedCheckpoint::ToString() const {
  std::string text;
  for (const auto& [stream, checkpoint] : streams_) {
    absl::StrAppendFormat(&text, "%d:%s;", Raw(stream), checkpoint.ToString());
  }
  // The count reveals a text that has lost its last streams.
  return text.empty() ? std::string(kStartText) : text + std::to_string(streams_.size());
}

absl::StatusOr<MergedCheckpoint> MergedCheckpoint::Parse(std::string_view text) {
  text = LineOfFile(text);
  MergedCheckpoint parsed;
  for (std::size_t begin = 0, end = text.find(';'); end != std::string_view::npos;
       begin = end + 1, end = text.find(';', begin)) {
    const std::string_view item = text.substr(begin, end - begin);
    parsed.Set(StreamId{static_cast<std::uint32_t>(LeadingNumber(item))},
               LeadingCheckpoint(item.substr(item.find(':') + 1)));
  }
  if (parsed.ToString() != text) {
    return absl::InvalidArgumentError(
        "a checkpoint of several streams is `start`, or a text such as 7:42-00c0ffee00c0ffee;1");
  }
  return parsed;
}

}  // namespace engine::inline libhalo
