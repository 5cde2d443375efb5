// Implements the functions of strings, with cel-go's extension. Indexes count characters.

#include <algorithm>
#include <cstring>
#include <utility>

#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"
#include "projections/cel/library.h"
#include "projections/cel/wrong_kind.h"

namespace projections::cel {
namespace {

constexpr std::size_t kNoMatch = std::string_view::npos;

// memmem takes linear time, which std::string::find does not.
std::size_t Search(std::string_view text, std::string_view part, std::size_t from = 0) {
  const void* const found =
      memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return found == nullptr ? kNoMatch
                          : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
}

std::string_view CharacterAt(std::string_view text, std::size_t at) {
  std::size_t end = at + 1;
  while (end < text.size() && engine::IsUtf8Continuation(text[end])) {
    ++end;
  }
  return text.substr(at, end - at);
}

// Converts the index in an argument to a byte offset in the receiver.
absl::StatusOr<std::size_t> ByteOffset(const Args& args, std::size_t argument,
                                       std::size_t absent = 0) {
  if (argument >= args.size()) {
    return absent;
  }
  const std::string& text = args[0].text();
  std::int64_t index = args[argument].integer();
  std::size_t at = 0;
  for (; index > 0 && at < text.size(); --index) {
    at += CharacterAt(text, at).size();
  }
  if (index != 0) {
    return absl::InvalidArgumentError("the index is out of range");
  }
  return at;
}

// A limit that is absent or negative is no limit.
std::size_t CountLimit(const Args& args, std::size_t argument) {
  return argument < args.size() ? static_cast<std::size_t>(args[argument].integer()) : SIZE_MAX;
}

Outcome CharAt(const Args& args) {
  ASSIGN_OR_RETURN(const std::size_t at, ByteOffset(args, 1));
  return TextValue(CharacterAt(args[0].text(), at));
}

Outcome Substring(const Args& args) {
  ASSIGN_OR_RETURN(const std::size_t start, ByteOffset(args, 1));
  ASSIGN_OR_RETURN(const std::size_t end, ByteOffset(args, 2, args[0].text().size()));
  if (start > end) {
    return absl::InvalidArgumentError("the substring ends before it starts");
  }
  return Value(args[0].text().substr(start, end - start));
}

Outcome IndexOfText(const Args& args) {
  const std::string_view text = args[0].text();
  ASSIGN_OR_RETURN(const std::size_t from, ByteOffset(args, 2));
  const std::size_t at = Search(text, args[1].text(), from);
  return at == kNoMatch ? IntValue(-1) : IntValue(engine::CountCharacters(text.substr(0, at)));
}

Outcome LastIndexOfText(const Args& args) {
  ASSIGN_OR_RETURN(const std::size_t from, ByteOffset(args, 2, args[0].text().size()));
  std::string part = args[1].text();
  std::string text = args[0].text().substr(0, from + part.size());
  std::ranges::reverse(part);
  std::ranges::reverse(text);
  const std::size_t at = Search(text, part);
  return at == kNoMatch ? IntValue(-1)
                        : IntValue(engine::CountCharacters(text.substr(at + part.size())));
}

// As in cel-go, the empty string is found at any index, and nothing else from the end on.
template <Outcome (*Find)(const Args&)>
Outcome FromIndex(const Args& args) {
  if (args[1].text().empty()) {
    return args[2];
  }
  return std::cmp_less(args[2].integer(), engine::CountCharacters(args[0].text())) ? Find(args)
                                                                                   : IntValue(-1);
}

Outcome UpperAscii(const Args& args) {
  std::string text = args[0].text();
  for (char& c : text) {
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return Value(std::move(text));
}

Outcome Replace(const Args& args) {
  const std::string& text = args[0].text();
  const std::string& old = args[1].text();
  std::string out;
  std::size_t copied = 0;
  std::size_t from = 0;
  for (std::size_t left = CountLimit(args, 3); left > 0 && from <= text.size(); --left) {
    const std::size_t at = Search(text, old, from);
    if (at == kNoMatch) {
      break;
    }
    RETURN_IF_ERROR(args.budget.Spend(1 + args[2].text().size() / kBytesPerStep));
    out.append(text, copied, at - copied).append(args[2].text());
    copied = at + old.size();
    from = old.empty() ? at + std::max<std::size_t>(1, CharacterAt(text, at).size()) : copied;
  }
  return Value(std::move(out.append(text, copied)));
}

Outcome Split(const Args& args) {
  std::string_view rest = args[0].text();
  const std::string& separator = args[1].text();
  Value::List parts;
  for (std::size_t left = CountLimit(args, 2); left > 0 && !(separator.empty() && rest.empty());
       --left) {
    RETURN_IF_ERROR(args.budget.Spend(2));
    const std::size_t end =
        separator.empty() ? CharacterAt(rest, 0).size() : Search(rest, separator);
    parts.push_back(TextValue(left == 1 ? rest : rest.substr(0, end)));
    if (end == kNoMatch) {
      break;
    }
    rest.remove_prefix(end + separator.size());
  }
  return Value(std::move(parts));
}

Outcome Join(const Args& args) {
  std::string out;
  std::string_view separator;
  for (const Value& element : args[0].list()) {
    if (element.kind() != Value::Kind::kText) {
      return WrongKind(".join()", element);
    }
    RETURN_IF_ERROR(args.budget.Spend((separator.size() + element.text().size()) / kBytesPerStep));
    out.append(separator).append(element.text());
    if (args.size() > 1) {
      separator = args[1].text();
    }
  }
  return Value(std::move(out));
}

Outcome TrimSpace(const Args& args) {
  constexpr std::string_view kSpaces =
      " \t\n\v\f\r\u0085\u00A0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008"
      "\u2009\u200A\u2028\u2029\u202F\u205F\u3000";
  const std::string_view text = args[0].text();
  std::size_t start = text.size();
  std::size_t end = text.size();
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view character = CharacterAt(text, at);
    if (kSpaces.find(character) == kNoMatch) {
      start = std::min(start, at);
      end = at + character.size();
    }
    at += character.size();
  }
  return TextValue(text.substr(start, end - start));
}

Outcome ReverseText(const Args& args) {
  const std::string& text = args[0].text();
  std::string out = text;
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view character = CharacterAt(text, at);
    at += character.size();
    character.copy(&out[text.size() - at], character.size());
  }
  return Value(std::move(out));
}

}  // namespace

std::string QuotedText(std::string_view text) {
  constexpr std::string_view kSpecial = "\a\b\f\n\r\t\v\\\"";
  constexpr std::string_view kLetters = "abfnrtv\\\"";
  std::string out = "\"";
  for (const char c : text) {
    const std::size_t index = kSpecial.find(c);
    if (index == kNoMatch) {
      out += c;
    } else {
      out += {'\\', kLetters[index]};
    }
  }
  return std::move(out) + '"';
}

Library StringLibrary() {
  return {
      {".startsWith", "Ss",
       [](const Args& args) -> Outcome {
         return Value(args[0].text().starts_with(args[1].text()));
       }},
      {".endsWith", "Ss",
       [](const Args& args) -> Outcome { return Value(args[0].text().ends_with(args[1].text())); }},
      {".contains", "ss",
       [](const Args& args) -> Outcome {
         return Value(Search(args[0].text(), args[1].text()) != kNoMatch);
       }},
      {".charAt", "si", CharAt},
      {".substring", "si", Substring},
      {".substring", "sii", Substring},
      {".indexOf", "ss", IndexOfText},
      {".indexOf", "ssi", FromIndex<IndexOfText>},
      {".lastIndexOf", "ss", LastIndexOfText},
      {".lastIndexOf", "ssi", FromIndex<LastIndexOfText>},
      {".lowerAscii", "s",
       [](const Args& args) -> Outcome { return Value(engine::LowerCase(args[0].text())); }},
      {".upperAscii", "s", UpperAscii},
      {".replace", "ssS", Replace},
      {".replace", "ssSi", Replace},
      {".split", "ss", Split},
      {".split", "ssi", Split},
      {".join", "l", Join},
      {".join", "lS", Join},
      {".trim", "s", TrimSpace},
      {".reverse", "s", ReverseText},
      {"strings.quote", "s",
       [](const Args& args) -> Outcome { return Value(QuotedText(args[0].text())); }},
  };
}

}  // namespace projections::cel
