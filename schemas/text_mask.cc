#include "schemas/text_mask.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <re2/re2.h>

#include "engine/base/json/canonical.h"
#include "engine/base/text.h"

namespace schemas {
namespace {

constexpr std::size_t kNowhere = std::string_view::npos;
// Each value is searched for in each line, and a resource's writers choose the numbers of both.
constexpr std::size_t kMostSearchedBytes = std::size_t{1} << 31;
constexpr std::size_t kBytesPerSearch = 16;
constexpr char kBlanks[] = " \t\r";
constexpr char kNameCharacters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-[]";

struct SecretPatterns {
  // The group of each is a secret. A password may contain any character, so it reaches as far as it
  // possibly can. In a URL, digits before a slash are a port.
  std::array<RE2, 7> forms = {{
      {R"(://[^\s/:\[]*:(\d+|(?:/|\d*[^\s\d/])\S*)@)", RE2::Latin1},
      {R"((?i)(?:authorization|cookie)\\*["']?[ \t]*[:=][ \t]*(\S.*))", RE2::Latin1},
      {R"(\bBearer[ \t]+([\w.~+/=-]+))", RE2::Latin1},
      {R"((?i)[?&](?:key|sig|[\w-]*signature)=([^\s&"']+))", RE2::Latin1},
      {R"(\bcurl\b.*?\s(?:-u|--user)[ \t=]*[^\s:]*:(.+))", RE2::Latin1},
      {R"(\b(eyJ[\w-]+\.[\w-]+\.[\w-]*))", RE2::Latin1},
      {R"(\b((?:halo_sat_|gh[pousr]_|github_pat_|glpat-|xox[abprs]-|AKIA)[\w-]{16,}))",
       RE2::Latin1},
  }};
  RE2 private_key{R"(-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(.*))", RE2::Latin1};

  // These match what follows a secret's name.
  RE2 before_password{R"([ \t\\]*[=:'"])", RE2::Latin1};
  // A colon needs a blank or a quote, because `external-secrets:v1` is an image.
  RE2 before_token{R"((?:\\*["'][ \t]*[:=]|[ \t]*=>?|[ \t]*:[ \t])[ \t]*)", RE2::Latin1};
  RE2 opening_quote{R"((?:\\*["']?[ \t]*[=:][ \t]*|[ \t]+)\$?["'])", RE2::Latin1};
  RE2 opening_block{R"(:(?:[ \t]+[|>][-+\d]*)?\s*$)", RE2::Latin1};
};

const SecretPatterns& Patterns() {
  static const SecretPatterns patterns;
  return patterns;
}

// Returns the end of a match that begins at `begin`, or kNowhere.
std::size_t EndOfMatch(std::string_view line, std::size_t begin, const RE2& pattern) {
  re2::StringPiece rest(line.data() + begin, line.size() - begin);
  return RE2::Consume(&rest, pattern) ? line.size() - rest.size() : kNowhere;
}

bool IsQuote(char c) {
  return c == '"' || c == '\'';
}

char CharacterBefore(std::string_view line, std::size_t offset) {
  return offset == 0 ? ' ' : line[offset - 1];
}

// Returns the offset after the quote that closes a value, or kNowhere.
std::size_t EndOfQuoted(std::string_view line, std::size_t at, char quote) {
  while (at < line.size()) {
    const std::string_view rest = line.substr(at);
    // Shells write a quote within quotes in these two ways.
    if (quote == '\'' && (rest.starts_with(R"('\'')") || rest.starts_with(R"('"'"')"))) {
      at += rest[1] == '\\' ? 4U : 5U;
    } else if (rest.front() == quote) {
      return at + 1;
    } else {
      at += rest.front() == '\\' ? 2U : 1U;
    }
  }
  return kNowhere;
}

// Returns the offset of a flag's value, as in `--token VALUE`, or kNowhere.
std::size_t BeginOfFlagValue(std::string_view line, std::size_t begin, std::size_t end) {
  const std::size_t value = line.find_first_not_of(kBlanks, end);
  return line[begin] == '-' && value != end ? value : kNowhere;
}

// A member that is hidden already must not take the rest of its JSON with it.
bool IsHiddenMember(std::string_view line, std::size_t end_of_name) {
  const std::size_t value = EndOfMatch(line, end_of_name, Patterns().before_token);
  return value != kNowhere && line.substr(value).starts_with(R"("***")");
}

void ForEachLine(std::string_view text, const auto& visit) {
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    visit(text.substr(begin, end - begin), begin);
    begin = end + 1;
  }
}

}  // namespace

TextMask::TextMask(SensitiveWords words, const std::vector<std::string>& values)
    : words_(std::move(words)) {
  for (const std::string& value : values) {
    if (value.empty() || value == "true" || value == "false") {
      continue;
    }
    whole_values_.insert(value);
    ForEachLine(value, [this](std::string_view line, std::size_t /*offset*/) {
      const std::string part(engine::Trim(line, kBlanks));
      if (part.size() >= kShortestKnownValue && part != "true" && part != "false") {
        const std::string in_json = engine::CanonicalJson(engine::JsonValue(part));
        values_.insert({part, in_json.substr(1, in_json.size() - 2)});
      }
    });
  }
}

TextMask TextMask::HidingAll(SensitiveWords words) {
  TextMask mask(std::move(words));
  mask.searched_bytes_ = kMostSearchedBytes;
  return mask;
}

std::string TextMask::Line(std::string_view line) {
  return Hide(line, FindInLine(line));
}

std::string TextMask::Text(std::string_view text) {
  return Hide(text, FindInText(text));
}

std::vector<std::string> TextMask::SecretsIn(std::string_view text) {
  std::vector<std::string> secrets;
  for (const auto& [begin, end] : FindInText(text)) {
    secrets.emplace_back(text.substr(begin, end - begin));
  }
  return secrets;
}

TextMask::Spans TextMask::FindInText(std::string_view text) {
  const Open of_stream = std::exchange(open_, Open());
  Spans spans;
  ForEachLine(text, [&](std::string_view line, std::size_t offset) {
    for (const auto& [begin, end] : FindInLine(line)) {
      spans.emplace_back(offset + begin, offset + end);
    }
  });
  open_ = of_stream;
  return spans;
}

TextMask::Spans TextMask::FindInLine(std::string_view line) {
  const std::size_t indent = line.find_first_not_of(kBlanks);
  if (words_.empty() || indent == kNowhere) {
    return {};
  }
  searched_bytes_ += values_.size() * (line.size() + kBytesPerSearch);
  if (searched_bytes_ >= kMostSearchedBytes ||
      (open_.block_indent && indent > *open_.block_indent)) {
    return {{indent, line.size()}};
  }
  open_.block_indent.reset();
  Spans spans;
  if (open_.is_private_key || open_.quote != 0) {
    spans.emplace_back(indent, line.size());
  }
  if (open_.quote != 0 && EndOfQuoted(line, 0, open_.quote) != kNowhere) {
    open_.quote = 0;
  }
  const auto add = [&](const char* secret, std::size_t size) {
    const auto begin = static_cast<std::size_t>(secret - line.data());
    spans.emplace_back(begin, begin + size);
  };
  const re2::StringPiece whole(line.data(), line.size());
  re2::StringPiece secret;
  if (RE2::PartialMatch(whole, Patterns().private_key, &secret)) {
    add(secret.data(), secret.size());
    open_.is_private_key = true;
  }
  if (const std::size_t end = line.rfind("-----END "); end != kNowhere) {
    open_.is_private_key = open_.is_private_key && line.find("-----BEGIN ", end) != kNowhere;
  }
  for (const RE2& form : Patterns().forms) {
    for (re2::StringPiece rest = whole; RE2::FindAndConsume(&rest, form, &secret);) {
      add(secret.data(), secret.size());
    }
  }
  for (const std::string& value : values_) {
    // Unlike std::search, memmem takes linear time on any text.
    for (std::size_t at = 0; const void* found = memmem(line.data() + at, line.size() - at,
                                                        value.data(), value.size());) {
      add(static_cast<const char*>(found), value.size());
      at = spans.back().second;
    }
  }
  FindAfterNames(line, spans);
  std::ranges::sort(spans);
  Spans merged;
  for (const auto& [begin, end] : spans) {
    if (!merged.empty() && begin <= merged.back().second) {
      merged.back().second = std::max(merged.back().second, end);
    } else if (begin < end) {
      merged.emplace_back(begin, end);
    }
  }
  return merged;
}

void TextMask::FindAfterNames(std::string_view line, Spans& spans) {
  std::string_view previous;
  std::size_t end = 0;
  // The value of a secret's name reaches up to here. Only a password within it can reach further.
  std::size_t end_of_value = 0;
  for (std::size_t begin = 0; (begin = line.find_first_of(kNameCharacters, end)) != kNowhere;) {
    end = std::min(line.find_first_not_of(kNameCharacters, begin), line.size());
    const std::string_view name = line.substr(begin, end - begin);
    const bool is_paired_value = open_.is_pair && name == "value";
    const bool is_sensitive = IsSensitive(name, words_);
    open_.is_pair = is_sensitive && (previous == "name" || previous == "key");
    previous = name;
    // `"$PWD"` uses a variable, and gives it no value.
    const bool is_use = CharacterBefore(line, begin) == '$' &&
                        !engine::Trim(line.substr(end, 2), kBlanks).starts_with('=');
    if ((!is_sensitive && !is_paired_value) || is_use || IsHiddenMember(line, end)) {
      continue;
    }
    const bool is_password = is_paired_value || IsPasswordName(name);
    if (is_password) {
      const std::size_t value = std::min(EndOfMatch(line, end, Patterns().before_password),
                                         BeginOfFlagValue(line, begin, end));
      spans.emplace_back(std::min(value, line.size()), line.size());
    }
    if (begin >= end_of_value) {
      const std::size_t end_of_token = is_password ? end : FindToken(line, begin, end, spans);
      // `secret "db"` names a secret, whereas `PASSWORD 'x'` is one.
      if (is_password || end_of_token > end || line.substr(end).starts_with(':')) {
        end_of_value = std::max(end_of_token, NoteOpenValue(line, begin, end));
      }
    }
  }
}

// A token is one word. If it has quotes it may be anything, and takes the rest of the line.
std::size_t TextMask::FindToken(std::string_view line, std::size_t begin, std::size_t end,
                                Spans& spans) {
  const std::size_t value =
      std::min(EndOfMatch(line, end, Patterns().before_token), BeginOfFlagValue(line, begin, end));
  if (value >= line.size()) {
    return end;
  }
  const char before = CharacterBefore(line, begin);
  if (IsQuote(line[value]) || line[value] == '\\' || line[value] == '{' || line[value] == '[' ||
      line.substr(value).starts_with("$'") || (IsQuote(before) && line[end] == '=')) {
    spans.emplace_back(value, line.size());
    return value;
  }
  const char* ends = before == '?' || before == '&' ? " \t\r&\"'" : kBlanks;
  return spans.emplace_back(value, std::min(line.find_first_of(ends, value), line.size())).second;
}

std::size_t TextMask::NoteOpenValue(std::string_view line, std::size_t begin, std::size_t end) {
  if (EndOfMatch(line, end, Patterns().opening_block) != kNowhere) {
    open_.block_indent = begin;
    return end;
  }
  // A shell's trace puts the quote before the name, as in `export 'PGPASSWORD=a b'`.
  const bool is_quoted_pair =
      IsQuote(CharacterBefore(line, begin)) && line.substr(end).starts_with('=');
  const std::size_t value =
      is_quoted_pair ? begin : EndOfMatch(line, end, Patterns().opening_quote);
  if (value == kNowhere) {
    return end;
  }
  const std::size_t closed = EndOfQuoted(line, value, line[value - 1]);
  if (closed == kNowhere && open_.quote == 0) {
    open_.quote = line[value - 1];
  }
  return std::min(closed, line.size());
}

std::string TextMask::Hide(std::string_view text, const Spans& spans) {
  std::string shown;
  std::size_t done = 0;
  for (const auto& [begin, end] : spans) {
    shown.append(text.substr(done, begin - done)).append(kHidden);
    done = end;
  }
  return shown.append(text.substr(done));
}

}  // namespace schemas
