#include "api/policy/proposals/yaml_splice.h"

#include <re2/re2.h>

#include "api/common/yaml.h"
#include "engine/base/guard.h"

namespace api::proposals {
namespace {

// Returns a scalar that YAML 1.1 and 1.2 read as this text. It keeps the quotes of `old` if it can.
std::string TextScalar(std::string text, const std::string& old = "") {
  static const RE2 plain(R"((?:\pL|\d[\w.+-]*@|\d+\.\d+\.\d)(?::?[\pL\w@.+/-])*)");
  static const RE2 keyword("(?i)y|n|yes|no|on|off|true|false|null");
  static const RE2 date(R"(\d{4}-\d\d-\d\d)");
  static const RE2 printable(R"([\pL\pM\pN\pP\pS ]*)");
  if (old.starts_with('\'') && RE2::FullMatch(text, printable)) {
    RE2::GlobalReplace(&text, "'", "''");
    return "'" + text + "'";
  }
  const bool is_plain = (RE2::FullMatch(text, plain) && !RE2::FullMatch(text, keyword)) ||
                        (RE2::FullMatch(text, date) && RE2::FullMatch(old, date));
  if (!old.starts_with('"') && GUARD("proposals.text", is_plain)) {
    return text;
  }
  return QuotedYaml(text);
}

std::string FlowText(const JsonValue& value) {
  std::string inner;
  if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      inner += (inner.empty() ? "" : ", ") + TextScalar(member.key()) + ": ";
      inner += FlowText(member.value());
    }
    return "{" + inner + "}";
  }
  if (value.is_array()) {
    for (const JsonValue& entry : value.get_array()) {
      inner += (inner.empty() ? "" : ", ") + FlowText(entry);
    }
    return "[" + inner + "]";
  }
  return value.is_string() ? TextScalar(std::string(ViewOf(value))) : CanonicalJson(value);
}

// Returns the entries of a collection, each behind `new_line`. Empty if `value` has none.
std::string BlockText(const JsonValue& value, const std::string& new_line) {
  const std::string deeper = new_line + "  ";
  std::string lines;
  if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      const std::string nested = BlockText(member.value(), deeper);
      lines += new_line + TextScalar(member.key()) + ":";
      lines += nested.empty() ? " " + FlowText(member.value()) : nested;
    }
  } else if (value.is_array()) {
    for (const JsonValue& entry : value.get_array()) {
      const std::string nested = BlockText(entry, deeper);
      lines += new_line + "- " + (nested.empty() ? FlowText(entry) : nested.substr(deeper.size()));
    }
  }
  return lines;
}

}  // namespace

YamlSplicer::YamlSplicer(std::string_view text) : text_(text) {
  if (const std::string_view first = text.substr(LineEnd(0), 2); first.starts_with('\r')) {
    line_break_ = first == "\r\n" ? "\r\n" : "\r";
  }
}

void YamlSplicer::Replace(const Span& parent, const Span& old, const JsonValue& value) {
  if (const std::string lines = parent.is_flow ? "" : BlockText(value, NewLineIn(parent) + "  ");
      !lines.empty()) {
    return MoveToLines(old, lines);
  }
  const std::string written(text_.substr(old.begin, old.end - old.begin));
  Put(old.begin, old.end,
      (written.empty() ? " " : "") +
          (value.is_string() ? TextScalar(std::string(ViewOf(value)), written) : FlowText(value)));
}

void YamlSplicer::AddMember(const Span& map, const Span* after, const std::string& key,
                            const JsonValue& value) {
  JsonObject member;
  member[key] = value;
  if (map.is_flow) {
    return PutInFlow(map, member);
  }
  PutLinesAfter(after == nullptr ? map.end : after->end, BlockText(member, NewLineIn(map)));
}

void YamlSplicer::Append(const Span& parent, const Span& list, const JsonArray& entries) {
  if (!list.is_flow) {
    return PutLinesAfter(list.end, BlockText(entries, NewLineIn(list)));
  }
  // A list over several lines may hold comments, so it keeps its brackets.
  if (parent.is_flow || LineEnd(list.lead) < list.end) {
    return PutInFlow(list, entries);
  }
  const std::string new_line = NewLineIn(parent) + "  ";
  std::string lines;
  for (const Span& entry : list.children) {
    lines.append(new_line).append("- ").append(text_.substr(entry.start, entry.end - entry.start));
  }
  MoveToLines(list, lines + BlockText(entries, new_line));
}

void YamlSplicer::Remove(const Span& list, const std::vector<bool>& is_removed) {
  bool has_kept_one = false;
  for (std::size_t i = 0; i < list.children.size(); ++i) {
    const Span& entry = list.children[i];
    if (!is_removed[i]) {
      has_kept_one = true;
    } else if (!list.is_flow) {
      const std::string_view above = text_.substr(0, LineStart(entry.lead));
      Put(above.size() - (above.ends_with("\r\n") ? 2 : 1), LineEnd(entry.end), "");
    } else if (has_kept_one) {
      Put(entry.lead, entry.lead + 1, "");
      const std::size_t blanks = BeforeBlanks(entry.start);
      Put(blanks == entry.lead + 1 ? blanks : entry.start, entry.end, "");
    } else {
      const Span& next = list.children[i + 1];
      Put(entry.start, entry.end, "");
      Put(next.lead, BeforeBlanks(next.start) == next.lead + 1 ? next.start : next.lead + 1, "");
    }
  }
}

std::string YamlSplicer::Finish() {
  Put(text_.size(), text_.size(), "");
  return std::move(out_);
}

void YamlSplicer::Put(std::size_t begin, std::size_t end, std::string_view bytes) {
  out_.append(text_.substr(copied_, begin - copied_)).append(bytes);
  copied_ = std::min(end, text_.size());
}

void YamlSplicer::PutLinesAfter(std::size_t position, const std::string& lines) {
  Put(LineEnd(position), LineEnd(position), lines);
}

void YamlSplicer::PutInFlow(const Span& collection, const JsonValue& more) {
  const bool is_empty = collection.children.empty();
  const std::size_t at = is_empty ? collection.begin + 1 : collection.children.back().end;
  const std::string bracketed = FlowText(more);
  Put(at, at, (is_empty ? "" : ", ") + bracketed.substr(1, bracketed.size() - 2));
}

// A comment behind the old value stays on the line of the key.
void YamlSplicer::MoveToLines(const Span& old, const std::string& lines) {
  Put(BeforeBlanks(old.begin), old.end, "");
  PutLinesAfter(old.end, lines);
}

std::size_t YamlSplicer::LineStart(std::size_t position) const {
  return text_.substr(0, position).find_last_of("\r\n") + 1;
}

std::size_t YamlSplicer::LineEnd(std::size_t position) const {
  return std::min(text_.find_first_of("\r\n", position), text_.size());
}

std::size_t YamlSplicer::BeforeBlanks(std::size_t position) const {
  return text_.substr(0, position).find_last_not_of(" \t") + 1;
}

std::string YamlSplicer::NewLineIn(const Span& block) const {
  return line_break_ + std::string(block.begin - LineStart(block.begin), ' ');
}

}  // namespace api::proposals
