#include "api/common/yaml.h"

#include <algorithm>
#include <map>
#include <utility>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/common/yaml_scanner.h"
#include "engine/base/guard.h"

namespace api {
namespace {

constexpr std::string_view kStandardTagPrefix = "tag:yaml.org,2002:";
constexpr std::size_t kMaxTagHandles = 100;

constexpr char kIndentAdvice[] =
    "the line does not fit those above it; check its indentation, its dash and its colon";
constexpr char kOutsideAdvice[] = "this text is outside the document; check its indentation";
constexpr char kKeyAdvice[] = "a key must be text; put it in quotes";

// Parses by recursive descent, which the limit on depth bounds. Throws YamlError.
class YamlParser {
 public:
  YamlParser(std::string_view text, const YamlOptions& options, YamlExtent& total)
      : in_(text), options_(options), total_(total) {}

  std::vector<YamlValue> ReadDocuments() {
    std::vector<YamlValue> documents;
    while (true) {
      const bool has_end_marker = SkipEndMarkers();
      ReadDirectives();
      if (in_.Peek() == '\0') {
        return documents;
      }
      const bool is_done = options_.is_first_enough && !documents.empty();
      if (in_.AtMarker("---")) {
        in_.Advance(3);
      } else if (is_done || (!documents.empty() && !has_end_marker)) {
        throw YamlError{in_.line(), kOutsideAdvice};
      }
      if (is_done) {
        return documents;
      }
      anchors_.clear();
      documents.push_back(ReadBlockValue(-1, Place::kAfterKey));
    }
  }

 private:
  using Kind = YamlValue::Kind;
  using Tag = YamlValue::Tag;
  using Values = std::vector<YamlValue>;

  // An explicit entry of a mapping has the lines `? key` and `: value`.
  enum class Place { kAfterKey, kAfterDash, kExplicit };

  struct Anchor {
    std::optional<YamlValue> value;  // It is missing while the value is being read.
    YamlExtent extent;
    std::size_t height = 0;
  };

  // A draft is a value that is being read.
  struct Draft {
    bool has_properties() const { return anchor != nullptr || value.tag != Tag::kNone; }

    YamlValue value;
    std::shared_ptr<Anchor> anchor;
    YamlExtent total_before;
    std::size_t deepest_before = 0;
  };

  [[noreturn]] void Fail(std::string_view cause) const { ThrowInvalidYaml(in_.line(), cause); }

  bool SkipEndMarkers() {
    bool has_one = false;
    for (in_.SkipGap(); in_.AtMarker("..."); in_.SkipGap()) {
      has_one = true;
      in_.Advance(3);
      in_.TakeBlanks();
      if (!in_.AtLineEnd()) {
        throw YamlError{in_.line(), kOutsideAdvice};
      }
    }
    return has_one;
  }

  void ReadDirectives() {
    tag_prefixes_ = {{"!!", kStandardTagPrefix}};
    for (; in_.column() == 0 && in_.Peek() == '%'; in_.SkipGap()) {
      const std::string_view name = in_.TakeWord(false);
      in_.TakeBlanks();
      const std::string_view argument = in_.TakeWord(false);
      in_.TakeBlanks();
      if (name == "%TAG") {
        if (tag_prefixes_.size() > kMaxTagHandles) {
          Fail("there are too many %TAG directives");
        }
        tag_prefixes_[argument] = in_.TakeWord(false);
      } else if (name == "%YAML" && (!argument.starts_with("1.") || !in_.AtLineEnd())) {
        Fail("%YAML takes a version such as 1.2");
      }
      in_.TakeRestOfLine();
    }
  }

  Tag ResolveTag(std::string_view name) const {
    static constexpr std::pair<std::string_view, Tag> kTags[] = {
        {"str", Tag::kText},       {"seq", Tag::kText},  {"map", Tag::kText},
        {"timestamp", Tag::kText}, {"int", Tag::kTyped}, {"float", Tag::kTyped},
        {"bool", Tag::kTyped},     {"null", Tag::kNull}, {"binary", Tag::kBinary}};
    if (name == "!") {
      return Tag::kText;
    }
    std::string_view prefix;
    if (name.starts_with("!<") && name.ends_with('>')) {
      prefix = name.substr(2, kStandardTagPrefix.size());
      name = name.substr(2 + prefix.size(), name.size() - prefix.size() - 3);
    } else if (const auto handle = tag_prefixes_.find(name.substr(0, name.rfind('!') + 1));
               handle != tag_prefixes_.end()) {
      prefix = handle->second;
      name.remove_prefix(handle->first.size());
    }
    for (const auto& [known, tag] : kTags) {
      if (prefix == kStandardTagPrefix && name == known) {
        return tag;
      }
    }
    return Tag::kUnknown;
  }

  void Count(const YamlExtent& more, std::size_t height) {
    total_.values += more.values;
    total_.bytes += more.bytes;
    if (!GUARD("yaml.values", total_.values <= options_.limit.values) ||
        !GUARD("yaml.text-bytes", total_.bytes <= options_.limit.bytes)) {
      throw YamlError{
          in_.line(),
          absl::StrFormat("%s exceeds %d values or %d MiB with aliases expanded", options_.subject,
                          options_.limit.values, options_.limit.bytes >> 20)};
    }
    deepest_ = std::max(deepest_, depth_ + height);
    if (!GUARD("yaml.depth", deepest_ <= options_.max_depth)) {
      throw YamlError{in_.line(),
                      absl::StrFormat("values nest deeper than %d levels", options_.max_depth)};
    }
  }

  // Returns a null at the current position.
  Draft StartValue() {
    Draft draft{{}, nullptr, total_, std::exchange(deepest_, 0)};
    Count({1, 0}, 0);
    MarkBegin(draft);
    draft.value.lead = std::max(draft.value.begin, 1U) - 1;
    return draft;
  }

  void MarkBegin(Draft& draft) const {
    draft.value.begin = draft.value.end = in_.Offset();
    if (!draft.has_properties()) {
      draft.value.start = draft.value.begin;
      draft.value.line = in_.line();
    }
  }

  YamlValue Finish(Draft& draft) {
    if (draft.value.is_null() && draft.value.tag != Tag::kNone) {
      draft.value.kind = Kind::kScalar;
    }
    if (draft.anchor != nullptr) {
      const YamlExtent extent{total_.values - draft.total_before.values,
                              total_.bytes - draft.total_before.bytes};
      *draft.anchor = {draft.value, extent, deepest_ - depth_};
    }
    deepest_ = std::max(deepest_, draft.deepest_before);
    return std::move(draft.value);
  }

  YamlValue MissingValue() {
    Draft draft = StartValue();
    return Finish(draft);
  }

  YamlValue FinishScalar(Draft& draft, std::string text, bool is_plain) {
    YamlValue& value = draft.value;
    value.end = in_.Offset();
    if (!is_plain && value.tag == Tag::kNone) {
      value.tag = Tag::kText;
    }
    const bool spells_null = text == "~" || text == "null" || text == "Null" || text == "NULL";
    if (value.tag != Tag::kNone || !spells_null) {
      Count({0, text.size()}, 0);
      value.kind = Kind::kScalar;
      value.text = std::move(text);
    }
    return Finish(draft);
  }

  YamlValue FinishCollection(Draft& draft, Kind kind, Values children) {
    for (std::size_t i = 0; kind == Kind::kMap && i < children.size(); i += 2) {
      if (!children[i].is_scalar()) {
        throw YamlError{std::max(children[i].line, children[i].alias_line), kKeyAdvice};
      }
    }
    draft.value.kind = kind;
    draft.value.end = draft.value.is_flow ? in_.Offset() : children.back().end;
    draft.value.shared_children = std::make_shared<Values>(std::move(children));
    return Finish(draft);
  }

  // Reads an anchor or a tag, and returns whether there was one.
  bool ReadProperty(Draft& draft) {
    if (!in_.AtAnyOf("&!")) {
      return false;
    }
    MarkBegin(draft);
    const std::string_view name = in_.TakeName();
    if (name.front() == '!' && draft.value.tag == Tag::kNone) {
      draft.value.tag = ResolveTag(name);
    } else if (name.front() == '&' && name.size() > 1 && draft.anchor == nullptr) {
      draft.anchor = anchors_[name.substr(1)] = std::make_shared<Anchor>();
    } else {
      Fail("a value that starts with `&` or `!` needs quotes");
    }
    MarkBegin(draft);
    return true;
  }

  YamlValue ReadAlias(Draft& draft) {
    const auto found = anchors_.find(in_.TakeName().substr(1));
    if (found == anchors_.end()) {
      Fail(
          "a value that starts with `*` needs quotes, unless an anchor (`&`) above defines that "
          "name");
    }
    if (draft.has_properties()) {
      Fail("an alias cannot have an anchor or a tag");
    }
    const Anchor& anchor = *found->second;
    if (!anchor.value) {
      throw YamlError{in_.line(), "an alias refers to a value that contains it"};
    }
    Count({anchor.extent.values - 1, anchor.extent.bytes}, anchor.height);
    const YamlValue alias = std::exchange(draft.value, *anchor.value);
    draft.value.alias_line = alias.line;
    draft.value.lead = alias.lead;
    draft.value.start = draft.value.begin = alias.begin;
    draft.value.end = in_.Offset();
    return Finish(draft);
  }

  // Reads anything but a block. With `keeps_last_colon`, the text of `[2001:db8::]` has both
  // colons, as for Go's readers, and is not the key of a mapping.
  YamlValue ReadInline(Draft& draft, int indent, bool in_flow, bool keeps_last_colon = false) {
    MarkBegin(draft);
    if (in_.Peek() == '*') {
      return ReadAlias(draft);
    }
    if (in_.AtAnyOf("[{")) {
      return ReadFlowCollection(draft);
    }
    if (in_.AtAnyOf("\"'")) {
      return FinishScalar(draft, in_.TakeQuoted(), false);
    }
    if (in_.AtAnyOf("@%`")) {
      Fail(in_.column() == 0 && in_.Peek(1) == '`'
               ? "the line is Markdown"
               : "a value that starts with `@`, `%` or a backtick needs quotes");
    }
    if (in_.AtIndicator('-')) {
      Fail(
          "a list starts on the line below its key, and a value that starts with `- ` needs "
          "quotes");
    }
    if (in_.AtAnyOf(",]}|>") || in_.AtIndicator('?') || in_.AtIndicator(':')) {
      Fail(absl::StrFormat("remove the stray `%c`, or put the value in quotes", in_.Peek()));
    }
    const int line = in_.line();
    std::string text = in_.TakePlain(indent, in_flow);
    const char next = in_.Peek(1);
    if (keeps_last_colon && in_.Peek() == ':' && (next == ',' || next == ']' || next == '}')) {
      text += ':';
      in_.Advance();
    }
    draft.value.is_folded = in_.line() != line;
    return FinishScalar(draft, std::move(text), true);
  }

  YamlValue ReadFlowValue(bool is_key = false) {
    Draft draft = StartValue();
    do {
      in_.SkipGap();
    } while (ReadProperty(draft));
    const bool is_empty = in_.AtDocumentEnd() || in_.AtAnyOf(",]}") || in_.AtIndicator(':', true);
    return is_empty ? Finish(draft) : ReadInline(draft, -1, true, !is_key);
  }

  bool TakeExplicitKeyMark() {
    const bool is_there = in_.AtIndicator('?');
    in_.Advance(is_there ? 1 : 0);
    return is_there;
  }

  YamlValue ReadValueOfFlowKey() {
    if (in_.Peek() != ':') {
      return MissingValue();
    }
    in_.Advance();
    return ReadFlowValue();
  }

  // The entry of `[a: b]` is a mapping with one key.
  YamlValue ReadFlowListEntry() {
    const int line = in_.line();
    const bool is_explicit = TakeExplicitKeyMark();
    YamlValue first = ReadFlowValue(/*is_key=*/is_explicit);
    in_.SkipGap();
    if (!is_explicit && (in_.Peek() != ':' || in_.line() != line)) {
      return first;
    }
    Draft pair = StartValue();
    pair.value.line = line;
    pair.value.start = pair.value.begin = first.start;
    ++depth_;
    Values children = {std::move(first), ReadValueOfFlowKey()};
    --depth_;
    return FinishCollection(pair, Kind::kMap, std::move(children));
  }

  // Indentation does not count between brackets.
  YamlValue ReadFlowCollection(Draft& draft) {
    const bool is_map = in_.Peek() == '{';
    const char closing = is_map ? '}' : ']';
    Values children;
    int line = in_.line();
    ++depth_;
    do {
      const std::uint32_t lead = in_.Offset();
      in_.Advance();
      in_.SkipGap();
      if (in_.Peek() == closing || in_.AtDocumentEnd()) {
        break;
      }
      line = in_.line();
      if (is_map) {
        TakeExplicitKeyMark();
        children.push_back(ReadFlowValue(/*is_key=*/true));
        in_.SkipGap();
        children.push_back(ReadValueOfFlowKey());
      } else {
        children.push_back(ReadFlowListEntry());
        children.back().lead = lead;
      }
      in_.SkipGap();
    } while (in_.Peek() == ',');
    --depth_;
    if (in_.Peek() != closing) {
      ThrowInvalidYaml(line,
                       absl::StrFormat("a `%c` is not closed, or a value within it needs quotes or "
                                       "a comma",
                                       is_map ? '{' : '['));
    }
    in_.Advance();
    draft.value.is_flow = true;
    return FinishCollection(draft, is_map ? Kind::kMap : Kind::kList, std::move(children));
  }

  // Files that were joined may lack the `...` before a directive.
  bool AtEndOfBlocks() const {
    return in_.AtDocumentEnd() || in_.AtMarker("%YAML") || in_.AtMarker("%TAG");
  }

  // Moves to the next text, and returns whether it belongs to the block at `indent`.
  bool ContinuesBlock(int indent) {
    in_.SkipGap();
    if (AtEndOfBlocks() || in_.column() < indent) {
      return false;
    }
    if (in_.BlanksBefore().find('\t') != std::string_view::npos) {
      Fail("a tab cannot indent a key or a dash");
    }
    if (in_.column() > indent) {
      Fail(kIndentAdvice);
    }
    return true;
  }

  YamlValue ReadAfterIndicator(int indent, Place place) {
    in_.Advance();
    return ReadBlockValue(indent, place);
  }

  void ReadBlockMapEntry(int indent, Values& children) {
    if (in_.AtIndicator('?')) {
      children.push_back(ReadAfterIndicator(indent, Place::kExplicit));
      const bool has_value = ContinuesBlock(indent) && in_.AtIndicator(':');
      children.push_back(has_value ? ReadAfterIndicator(indent, Place::kExplicit) : MissingValue());
      return;
    }
    if (in_.AtIndicator('-')) {
      Fail(kIndentAdvice);
    }
    const int line = in_.line();
    Draft key = StartValue();
    while (ReadProperty(key)) {
      in_.TakeBlanks();
    }
    const bool is_empty = in_.AtIndicator(':') || in_.AtLineEnd();
    children.push_back(is_empty ? Finish(key) : ReadInline(key, indent, false));
    in_.TakeBlanks();
    if (in_.line() != line || !in_.AtIndicator(':')) {
      ThrowInvalidYaml(line, "the key needs a colon and a space after it");
    }
    children.push_back(ReadAfterIndicator(indent, Place::kAfterKey));
  }

  YamlValue ReadBlockCollection(Draft& draft) {
    MarkBegin(draft);
    const int indent = in_.column();
    const bool is_map = !in_.AtIndicator('-');
    Values children;
    ++depth_;
    while (ContinuesBlock(indent) && (is_map || in_.AtIndicator('-'))) {
      if (is_map) {
        ReadBlockMapEntry(indent, children);
      } else {
        children.push_back(ReadAfterIndicator(indent, Place::kAfterDash));
      }
    }
    --depth_;
    return FinishCollection(draft, is_map ? Kind::kMap : Kind::kList, std::move(children));
  }

  // Returns whether the line that starts here is the value of the key or dash at `indent`.
  bool IsValueBelow(int indent, Place place) {
    if (in_.column() != indent) {
      return in_.column() > indent;
    }
    // YAML allows only a list directly under its key, but the others cannot be mistaken either.
    return in_.AtIndicator('-') ? place != Place::kAfterDash
                                : in_.AtAnyOf("[{\"'|>") && !in_.AtKey();
  }

  void ExpectLineEndAfter(const YamlValue& value) {
    in_.TakeBlanks();
    if (in_.AtLineEnd()) {
      return;
    }
    if (!in_.AtIndicator(':')) {
      if (value.is_scalar() && value.alias_line == 0 && value.line != in_.line()) {
        ThrowInvalidYaml(value.line, absl::StrFormat("a quote is not closed, or text follows its "
                                                     "end on line %d",
                                                     in_.line()));
      }
      Fail(in_.AtIndicator(',')
               ? "a stray comma follows the value"
               : "text follows a closing quote or bracket; put the whole value in quotes");
    }
    if (value.is_flow) {
      throw YamlError{in_.line(), kKeyAdvice};
    }
    Fail(value.is_folded ? kIndentAdvice : "a value that contains `: ` needs quotes");
  }

  // `indent` is the column of the enclosing block, or -1 for a document.
  YamlValue ReadBlockValue(int indent, Place place) {
    Draft draft = StartValue();
    do {
      in_.SkipGap();
      const bool is_below = in_.IsFirstInLine();
      if (AtEndOfBlocks() || (is_below && !IsValueBelow(indent, place))) {
        return Finish(draft);
      }
      const bool may_nest = is_below || (place != Place::kAfterKey && !draft.has_properties());
      if (may_nest && (in_.AtIndicator('-') || in_.AtKey())) {
        return ReadBlockCollection(draft);
      }
    } while (ReadProperty(draft));
    if (in_.AtAnyOf("|>")) {
      MarkBegin(draft);
      return FinishScalar(draft, in_.TakeBlock(indent), false);
    }
    YamlValue value = ReadInline(draft, indent, false);
    ExpectLineEndAfter(value);
    return value;
  }

  YamlScanner in_;
  const YamlOptions& options_;
  YamlExtent& total_;
  std::size_t depth_ = 0;
  std::size_t deepest_ = 0;  // The greatest depth since the innermost draft started.
  std::map<std::string_view, std::shared_ptr<Anchor>> anchors_;
  std::map<std::string_view, std::string_view> tag_prefixes_;
};

// Returns where `//` or `/*` begins a word. The reader takes such a comment for text.
std::size_t FindForeignComment(std::string_view text) {
  for (std::size_t at = text.find('/'); at != std::string_view::npos; at = text.find('/', at + 1)) {
    const std::string_view mark = text.substr(at, 2);
    if ((mark == "//" || mark == "/*") &&
        (at == 0 || std::string_view(" \t\n").find(text[at - 1]) != std::string_view::npos)) {
      return at;
    }
  }
  return std::string_view::npos;
}

}  // namespace

YamlStream ReadYaml(std::string_view text, const YamlOptions& options, YamlExtent& total) {
  try {
    return {YamlParser(text, options, total).ReadDocuments(), std::nullopt};
  } catch (const YamlError& error) {
    return {{}, error};
  }
}

absl::StatusOr<YamlValue> ReadYamlDocument(std::string_view text) {
  YamlExtent total;
  YamlStream stream = ReadYaml(text, {}, total);
  if (stream.error) {
    return absl::InvalidArgumentError(
        absl::StrFormat("line %d: %s", stream.error->line, stream.error->message));
  }
  if (stream.documents.size() > 1) {
    return AtLine(stream.documents[1], "there is more than one document");
  }
  return stream.documents.empty() ? YamlValue() : std::move(stream.documents.front());
}

absl::Status AtLine(const YamlValue& value, std::string_view what) {
  return absl::InvalidArgumentError(absl::StrFormat("line %d: %s", value.line, what));
}

std::string YamlHint(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) {
    return " (the file has NUL bytes; UTF-16 and UTF-32 need a byte-order mark)";
  }
  if (text.starts_with("```")) {
    return " (remove the Markdown fence)";
  }
  std::string hint = TabHint(text);
  if (const std::size_t at = text.find("\u00A0"); at != std::string_view::npos) {
    hint += absl::StrFormat(" (line %d has a no-break space)",
                            std::ranges::count(text.substr(0, at), '\n') + 1);
  }
  if (const std::size_t at = FindForeignComment(text); at != std::string_view::npos) {
    hint += absl::StrFormat(
        " (line %d has `%s`, but JSON has no comments, and those of YAML start with #)",
        std::ranges::count(text.substr(0, at), '\n') + 1, text.substr(at, 2));
  }
  return hint;
}

}  // namespace api
