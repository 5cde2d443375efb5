#include "api/control/erasure/subject.h"

#include <algorithm>

#include "api/identity/user_id.h"
#include "engine/base/text.h"
#include "projections/people/credentials.h"
#include "projections/people/sessions.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

bool IsAsciiByte(char c) {
  return static_cast<unsigned char>(c) < 0x80;
}

bool IsControlByte(char c) {
  return static_cast<unsigned char>(c) < 0x20;
}

bool IsAddressByte(char c) {
  const char lower = engine::LowerAscii(c);
  return (lower >= 'a' && lower <= 'z') || engine::IsDigit(c) || !IsAsciiByte(c) ||
         std::string_view("._%+-'").find(c) != std::string_view::npos;
}

// Calls `test` with each piece of `text` between separators, until it returns true.
bool AnyPieceOf(std::string_view text, const auto& is_separator, const auto& test) {
  while (!text.empty()) {
    const auto size = std::ranges::find_if(text, is_separator) - text.begin();
    if (size > 0 && test(text.substr(0, size))) {
      return true;
    }
    text.remove_prefix(std::min(size + 1, std::ssize(text)));
  }
  return false;
}

// Takes off the quotes, dashes and full stops around a word, also the typographic ones.
std::string_view WithoutPunctuation(std::string_view word) {
  for (std::size_t before = 0; before != word.size();) {
    before = word.size();
    word = engine::Trim(word, ".'-");
    for (const auto& [lead, size] : {std::pair<std::string_view, std::size_t>("\xE2\x80", 3),
                                     std::pair<std::string_view, std::size_t>("\xC2", 2)}) {
      if (word.size() >= size && word.starts_with(lead)) {
        word.remove_prefix(size);
      }
      if (word.size() >= size && word.substr(word.size() - size).starts_with(lead)) {
        word.remove_suffix(size);
      }
    }
  }
  return word;
}

std::string WithSingleBackslashes(std::string_view json) {
  std::string text;
  for (std::size_t at = 0; at < json.size(); ++at) {
    text += json[at];
    at += json.substr(at).starts_with(R"(\\)") ? 1 : 0;
  }
  return text;
}

}  // namespace

ErasureSubject ErasureSubject::OfIds(const std::set<std::string>& canonical_ids) {
  ErasureSubject subject;
  subject.ids_ = canonical_ids;
  for (const std::string& id : canonical_ids) {
    subject.keys_.insert(projections::ErasedKey(id));
    std::string& stem = subject.stems_.emplace_back();
    AnyPieceOf(
        id, [](char c) { return !IsAsciiByte(c) || c == '\\'; },
        [&stem](std::string_view piece) {
          stem = piece.size() > stem.size() ? std::string(piece) : stem;
          return false;
        });
  }
  return subject;
}

ErasureSubject ErasureSubject::OfKeys(const std::vector<std::string>& keys) {
  ErasureSubject subject;
  subject.keys_.insert(keys.begin(), keys.end());
  return subject;
}

bool ErasureSubject::Is(std::string_view id) const {
  if (id.size() > engine::kMaxKeyBytes) {
    return false;
  }
  const std::string canonical = CanonicalUser(id);
  return ids_.empty() ? keys_.contains(projections::ErasedKey(canonical))
                      : ids_.contains(canonical);
}

// In a record, a text lies between zero bytes. In JSON it lies between quotes.
bool ErasureSubject::IsMentionedIn(std::string_view bytes) const {
  const auto is_quoted_id = [this](std::string_view text) {
    return IsWholeText(WithSingleBackslashes(text));
  };
  const auto has_id = [&](std::string_view text) {
    const auto is_quote = [](char c) { return c == '"'; };
    return IsWholeText(text) || HasAddress(text) ||
           (std::ranges::any_of(text, is_quote) && AnyPieceOf(text, is_quote, is_quoted_id));
  };
  return MayBeIn(bytes) && AnyPieceOf(bytes, IsControlByte, has_id);
}

bool ErasureSubject::MayBeIn(std::string_view bytes) const {
  if (ids_.empty()) {
    return true;
  }
  const std::string lower = engine::LowerCase(bytes);
  return std::ranges::any_of(
      stems_, [&lower](const std::string& stem) { return lower.find(stem) != std::string::npos; });
}

// Keys have an id after one of these prefixes, and some have a slash and a number after it.
bool ErasureSubject::IsWholeText(std::string_view text) const {
  if (text.size() < 3) {
    return false;
  }
  for (const std::string_view prefix : {"user:", "host:", projections::kRevokedSubject,
                                        projections::kFormerNameGroup, "members/former-name:"}) {
    const std::string_view rest = text.substr(std::min(prefix.size(), text.size()));
    if (text.starts_with(prefix) && (Is(rest) || Is(rest.substr(0, rest.rfind('/'))))) {
      return true;
    }
  }
  return Is(text);
}

bool ErasureSubject::HasAddress(std::string_view text) const {
  for (auto at = text.find('@'); at != std::string_view::npos; at = text.find('@', at + 1)) {
    std::size_t first = at;
    while (first > 0 && IsAddressByte(text[first - 1])) {
      --first;
    }
    // The word may begin with the rest of an escape, such as `\n`.
    if (first > 0 && text[first - 1] == '\\') {
      first = std::min(at, first + (text[first] == 'u' ? 5 : 1));
    }
    const auto end = std::find_if_not(text.begin() + at + 1, text.end(), IsAddressByte);
    if (Is(WithoutPunctuation({text.begin() + first, end}))) {
      return true;
    }
  }
  return false;
}

}  // namespace api
