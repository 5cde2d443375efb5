#include "api/policy/slips.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/bounds.h"
#include "api/policy/fields.h"
#include "api/policy/findings.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

constexpr char kProseFields[] = "description, instructions, reason";
constexpr char kNameListFields[] =
    "users, groups, owners, team, adminGroups, viewer, operator, approver, auditor, admin, "
    "allowedDomains, deniedDomains, denied, blocked, deniedTools, rings, units";
constexpr char kToolListFields[] = "allow, deny, ask";
constexpr char kTwoEntries[] = "this is one entry; give each its own `- `, or use `[a, b]`";

struct TextSlip {
  std::string_view fields;  // Empty: all but prose.
  RE2 pattern;
  const char* message;
};

// Returns null if the text of `field` looks as meant.
const char* SlipInText(std::string_view field, const std::string& text) {
  static const TextSlip slips[] = {
      {"", R"(^[\x{AB}\x{2018}-\x{201E}])", "curly quotes are part of the value; use ' or \""},
      {"", R"([\x00-\x08\x0B\x0C\x0E-\x1F\x7F-\x9F]|\b[A-Z]:[\t\n\r])",
       "the value has a control character; use single quotes to keep a backslash"},
      {kNameListFields, R"(^[^=]*[,;]|@.*\s.*@)", kTwoEntries},
      {kNameListFields, R"(^\s+\S|\S\s+$)", "the blanks around the name are part of it"},
      {kNameListFields, R"(^(?i:OU|DC)=[^,]*$)",
       "a comma within `[...]` splits a name; put the whole name in quotes"},
      {"allow, deny, ask, protectedPaths", R"([\t\n\r])",
       "the value has a tab or a line break; use single quotes to keep a backslash"},
      {kToolListFields, R"(^[\w.*-]+(\([^()]*\))?[\s,;]+[\w*])", kTwoEntries},
      {"allowedDomains, deniedDomains", R"(\S\s+\S)", kTwoEntries},
      {"protectedPaths", R"([,;]\s*[/~.])", kTwoEntries},
      {kToolListFields, R"(^\w+\([^)]*$)",
       "the bracket is not closed; a rule with a comma or ` #` needs quotes"},
  };
  if (IsOneOf(field, kProseFields)) {
    return nullptr;
  }
  if (HasInvisibleCharacter(text)) {
    return "the value has a no-break space or an invisible character; type it again";
  }
  for (const TextSlip& slip : slips) {
    if (RE2::PartialMatch(text, slip.pattern) &&
        (slip.fields.empty() || IsOneOf(field, slip.fields))) {
      return slip.message;
    }
  }
  return nullptr;
}

const char* SlipInNumber(std::string_view field, const std::string& text) {
  static const RE2 octal(R"([-+]?0[0_]*[1-7][0-7_]+)");
  static const RE2 thousands(R"([1-9]\d{0,2}\.\d{3})");
  if (RE2::FullMatch(text, octal)) {
    return "a leading zero makes the number octal, so 025 is 21; remove the zero";
  }
  return field.ends_with("USD") && RE2::FullMatch(text, thousands)
             ? "the dot starts the decimals, so 20.000 is 20; write thousands without it"
             : nullptr;
}

// Whether a gateway can read the value that Halo carries for it.
bool FitsCarriedType(const Field& expected, const YamlNode& node, bool is_element) {
  static const RE2 flag("(?i)true|false|yes|no|on|off|y|n");
  static const RE2 whole(R"([-+]?(\d[\d_]*(\.0*)?([eE]\+?\d+)?|0[xob][[:xdigit:]_]+))");
  static const RE2 number(R"([-+]?[\d_.]+([eE][-+]?\d+)?)");
  if (expected.shape == Field::Shape::kList && !is_element) {
    return false;
  }
  if (expected.type == Field::Type::kFlag) {
    return RE2::FullMatch(node.text, flag) &&
           (node.kind == YamlNode::Kind::kPlain || node.text.size() < 4);
  }
  return expected.type == Field::Type::kText ||
         (node.kind == YamlNode::Kind::kPlain &&
          RE2::FullMatch(node.text, expected.type == Field::Type::kInteger ? whole : number));
}

// Whether losing the field, or a field within it, can give somebody more.
bool FieldDecides(const Field& field) {
  return field.Has(Field::kDecides | Field::kAddsUp) ||
         std::ranges::any_of(field.members(), FieldDecides);
}

// A comment that reads like YAML, and not like prose.
struct DisabledLine {
  enum class Form { kMember, kTextEntry, kRecordEntry };

  Form form = Form::kMember;
  std::string key;
  std::string value;
  bool begins_entry = false;      // It follows the dash of an entry that is not commented out.
  bool has_live_entries = false;  // The list below the key now continues the one above it.
};
using DisabledLines = std::map<int, DisabledLine>;

std::optional<DisabledLine> ReadDisabledLine(const std::string& comment, bool has_own_line) {
  static const RE2 member(R"(["']?([^\s"'{]+?)["']?:(?:\s+([\[{"'|>&*].*|\S+(?: \S+)?))?)");
  static const RE2 record_entry(R"(-\s+\w+:(\s.*)?|(-\s+)?\{.*)");
  static const RE2 text_entry(
      R"(-\s+(["'*].*|\w+[(=].*|\S+( \S+){0,2})|[^\s@]+@\S+|\S+,|["'].*["'],?)");
  DisabledLine line;
  if (RE2::FullMatch(comment, record_entry)) {
    line.form = DisabledLine::Form::kRecordEntry;
  } else if (!RE2::FullMatch(comment, member, &line.key, &line.value)) {
    if (!has_own_line || !RE2::FullMatch(comment, text_entry)) {
      return std::nullopt;
    }
    line.form = DisabledLine::Form::kTextEntry;
  }
  return line;
}

// Returns the commented-out lines. A commented-out block counts by its first line.
DisabledLines FindDisabledLines(std::string_view text) {
  static const RE2 comment(R"(^((?:|.*?\s)#[#\s]*)(\S.*?)(?:\s+#.*|\s*)$)");
  constexpr std::size_t kNoBlock = std::string::npos;
  constexpr std::size_t kLongestLine = 4096;
  DisabledLines lines;
  std::size_t block_column = kNoBlock;
  ForEachYamlLine(text, [&](int number, std::string_view line) {
    const bool has_own_line = engine::Trim(line).starts_with('#');
    block_column = has_own_line ? block_column : kNoBlock;
    if (const auto above = lines.find(number - 1); above != lines.end()) {
      DisabledLine& key = above->second;
      key.has_live_entries =
          !key.key.empty() && key.value.empty() && engine::Trim(line).starts_with("- ");
    }
    std::string lead;
    std::string body;
    if (line.find('#') == std::string_view::npos || lines.size() >= kMaxDirectoryEntries ||
        !RE2::FullMatch(std::string(line.substr(0, kLongestLine)), comment, &lead, &body) ||
        lead.size() > block_column) {
      return;
    }
    block_column = kNoBlock;
    if (const auto disabled = ReadDisabledLine(body, has_own_line)) {
      lines[number] = *disabled;
      lines[number].begins_entry = engine::Trim(line).starts_with("- #");
      if (disabled->key == "kind" && KindRecords().Member(disabled->value) != nullptr) {
        block_column = 0;
      } else if (disabled->form != DisabledLine::Form::kTextEntry && disabled->value.empty() &&
                 engine::LowerAscii(body.front()) == body.front()) {
        block_column = lead.size();
      }
    }
  });
  return lines;
}

// Returns the first line with content after the document that starts at `first_line`, or 0.
int LineOfSecondDocument(std::string_view text, int first_line) {
  bool is_past = false;
  int found = 0;
  ForEachYamlLine(text, [&](int number, std::string_view line) {
    const std::string_view marker = engine::Trim(line.substr(0, 4));
    if (number > first_line && marker.size() == 3 && line.starts_with(marker) &&
        IsOneOf(marker, "---, ...")) {
      is_past = true;
      line.remove_prefix(marker.size());
    }
    line = engine::Trim(line);
    if (is_past && found == 0 && !line.empty() && !line.starts_with('#')) {
      found = number;
    }
  });
  return found;
}

// A value with its field, and the lines from its key up to the next value's.
struct WrittenValue {
  Field field;
  const YamlNode* node;
  std::string path;
  int line;
  int end_line;
  bool decides = false;  // It lies within a field that has Field::kDecides.
  bool is_element = false;
  int first_line = line;  // A list's record may begin with comments, so above its first key.

  bool is_list() const {
    return field.shape == Field::Shape::kList ||
           (field.shape == Field::Shape::kOne && field.type == Field::Type::kTextOrList);
  }
};

// Walks one document.
struct SlipFinder {
  Document& document;
  DisabledLines& disabled;
  std::vector<Issue>& warnings;

  void Warn(std::string_view path, int line, const char* message) const {
    if (message != nullptr && warnings.size() < kMaxListedIssues) {
      warnings.emplace_back(IssueIn(document, /*is_error=*/false, path, message)).line = line;
    }
  }

  void Visit(WrittenValue value) const {
    constexpr std::size_t kLongestPath = 160;
    value.path.resize(std::min(value.path.size(), kLongestPath));
    value.decides = value.decides || value.field.Has(Field::kDecides | Field::kAddsUp);
    const YamlNode& node = *value.node;
    if (node.has_unknown_tag) {
      Warn(value.path, value.line,
           "Halo ignores a tag such as `!include`; write the value itself, in quotes if it starts "
           "with `!`");
    }
    const bool is_blank =
        node.kind == YamlNode::Kind::kNull || (node.is_scalar() && engine::Trim(node.text).empty());
    if (GUARD_AGAINST("policy.blank-field",
                      is_blank && (value.decides || FieldDecides(value.field)))) {
      Warn(value.path, value.line, "the value is blank, so it does not count; set or remove it");
    } else if (node.is_scalar()) {
      Warn(value.path, value.line, SlipInScalar(value));
      // A `#` within a block of text begins no comment.
      const auto line_count = static_cast<int>(std::ranges::count(node.text, '\n'));
      disabled.erase(disabled.upper_bound(node.line), disabled.upper_bound(node.line + line_count));
    }
    VisitEntries(value);
    ClaimDisabledLines(value);
  }

  static const char* SlipInScalar(const WrittenValue& value) {
    const YamlNode& node = *value.node;
    const Field* expected = value.field.Expected();
    if (expected != nullptr && !FitsCarriedType(*expected, node, value.is_element)) {
      return "gateways expect another type here, and refuse the snapshot";
    }
    if (node.is_folded && value.is_element) {
      return "the next line continues this entry; it needs its own `- ` or a comma before it";
    }
    using enum Field::Type;
    const Field::Type type = (expected != nullptr ? *expected : value.field).type;
    const bool may_be_number = type == kInteger || type == kNumber || type == kAny;
    const char* slip = may_be_number && node.kind == YamlNode::Kind::kPlain
                           ? SlipInNumber(value.field.name, node.text)
                           : nullptr;
    return slip != nullptr ? slip : SlipInText(value.field.name, node.text);
  }

  void VisitEntries(const WrittenValue& parent) const {
    std::vector<const YamlEntry*> entries;
    entries.reserve(parent.node->entries.size());
    for (const YamlEntry& entry : parent.node->entries) {
      entries.push_back(&entry);
    }
    const bool is_list = parent.node->kind == YamlNode::Kind::kList;
    const bool is_record =
        parent.field.shape == Field::Shape::kOne && parent.field.type == Field::Type::kRecord;
    if (!is_list) {
      std::ranges::sort(entries, {}, &YamlEntry::line);
    }
    std::size_t index = 0;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const YamlEntry& entry = *entries[i];
      const bool is_null = entry.value->kind == YamlNode::Kind::kNull;
      // An alias has the lines of its anchor.
      WrittenValue value{
          parent.field.Element(),
          entry.value.get(),
          is_list ? ElementPath(parent.path, index) : MemberPath(parent.path, entry.key),
          std::max(entry.line, parent.line),
          i + 1 < entries.size() ? entries[i + 1]->line : parent.end_line,
          parent.decides,
          is_list};
      if (is_list) {
        const int line_above = i > 0 ? entries[i - 1]->line : parent.line;
        value.first_line = entry.value->entries.empty() ? value.line : line_above;
        index += is_null ? 0 : 1;
        value.field.type =
            value.field.type == Field::Type::kTextOrList ? Field::Type::kText : value.field.type;
      } else if (is_record) {
        value.field = *parent.field.Member(entry.key);
      } else {
        value.field = parent.field.Entry(entry.key);
        Warn(value.path, value.line,
             IsRestOfNumber(entry) ? "a comma splits a number; write it as in 20000 or 0.5"
                                   : SlipInText("", entry.key));
      }
      Visit(std::move(value));
    }
  }

  // Takes the lines that would be entries of `value`. Inner values have taken theirs before.
  void ClaimDisabledLines(const WrittenValue& value) const {
    // A grant is decoded as any value, so that a fault costs only its entry.
    const bool is_grant = value.is_element && IsOneOf(value.field.name, "teams, roleBindings");
    const Field field = is_grant ? value.field.AsRead().Element() : value.field;
    auto next = disabled.lower_bound(value.first_line);
    while (next != disabled.end() && next->first < value.end_line) {
      const DisabledLine& line = next->second;
      bool fits = false;
      bool decides = value.decides || line.has_live_entries;
      if (line.form != DisabledLine::Form::kMember) {
        fits = value.is_list() && (line.form == DisabledLine::Form::kRecordEntry) ==
                                      (field.type == Field::Type::kRecord);
      } else if (field.shape == Field::Shape::kMap) {
        fits = decides && engine::LowerAscii(line.key.front()) == line.key.front() &&
               value.node->Find(line.key) == nullptr;
      } else if (const Field* member = field.Member(line.key);
                 member != nullptr && field.type == Field::Type::kRecord && !value.is_list()) {
        fits = value.node->Find(line.key) == nullptr;
        decides = decides || FieldDecides(*member);
      }
      if (GUARD_AGAINST("policy.commented-out", fits && decides)) {
        // A line above the first key may also be an old value of the entry before.
        if (!line.key.empty() && (next->first >= value.line || line.begins_entry)) {
          const std::string path = MemberPath(value.path, line.key);
          document.commented_out.insert(path);
          document.lines.emplace(path, next->first);
        }
        Warn(MemberPath(value.path, line.key), next->first,
             line.key.empty() ? "an entry is commented out; restore the line or delete it"
                              : "the field is commented out; restore the line or delete it");
      }
      next = fits && decides ? disabled.erase(next) : std::next(next);
    }
  }
};

}  // namespace

bool IsRestOfNumber(const YamlEntry& entry) {
  return entry.value->kind == YamlNode::Kind::kNull && !entry.key.empty() &&
         engine::IsDigit(entry.key.front()) &&
         entry.key.find_first_not_of("0123456789.") == std::string::npos;
}

void FindSlips(std::string_view file, std::string_view text, std::span<const YamlTree> trees,
               std::span<Document> documents, std::vector<Issue>& warnings) {
  const bool is_root = file == kRootFile;
  DisabledLines disabled = FindDisabledLines(text);
  for (std::size_t i = 0; i < trees.size(); ++i) {
    const Field& record =
        is_root ? RootRecord() : *KindRecords().Member(TextAt(documents[i].json, "kind"));
    const int end = i + 1 < trees.size() ? trees[i + 1]->line : std::numeric_limits<int>::max();
    SlipFinder{documents[i], disabled, warnings}.Visit(
        {record, trees[i].get(), "", i == 0 ? 1 : trees[i]->line, end});
  }
  for (const auto& [number, line] : disabled) {
    if (line.key == "kind" && IsOneOf(line.value, "Ring, Toggle, Unit, Gateway, Profile") &&
        warnings.size() < kMaxListedIssues) {
      warnings.push_back({false, "",
                          absl::StrFormat("a %s in %s is commented out; restore it or delete it",
                                          line.value, Quoted(file)),
                          std::string(file), number});
    }
  }
  if (const int line = is_root ? LineOfSecondDocument(text, trees.front()->line) : 0; line > 0) {
    warnings.push_back({false, "",
                        "Halo skips all but the first document of halos.yaml; move the others to "
                        "another file",
                        kRootFile, line});
  }
}

}  // namespace api::policy
