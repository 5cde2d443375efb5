#include "api/policy/decode.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/findings.h"
#include "api/policy/messages.h"
#include "api/policy/slips.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

using NodeKind = YamlNode::Kind;

// Reads the spellings that other readers of the format accept: 1_000, 0x1F, 0o17, 017, 0b1, .5,
// 1e3. Returns null for anything else, including infinity.
JsonValue YamlNumber(std::string text) {
  if (text.find_first_of("+-.0123456789") != 0) {
    return nullptr;
  }
  std::erase(text, '_');
  const int sign = text.starts_with('-') ? -1 : 1;
  text = engine::LowerCase(text.substr(sign < 0 || text.starts_with('+') ? 1 : 0));
  const char* const end = text.data() + text.size();
  struct Radix {
    std::string_view prefix;
    int base;
  };
  for (const auto& [prefix, base] : {Radix{"0x", 16}, {"0o", 8}, {"0b", 2}, {"0", 8}, {"", 10}}) {
    if (std::uint64_t whole = 0; text.starts_with(prefix)) {
      const auto read = std::from_chars(text.data() + prefix.size(), end, whole, base);
      if (read.ec == std::errc() && read.ptr == end && std::in_range<std::int64_t>(whole)) {
        return sign * static_cast<std::int64_t>(whole);
      }
    }
  }
  double number = 0;
  const auto read = std::from_chars(text.data(), end, number);
  if (read.ec != std::errc() || read.ptr != end || !std::isfinite(number) || text.front() == '-') {
    return nullptr;
  }
  if (number == std::floor(number) && number < 0x1p63) {
    return sign * static_cast<std::int64_t>(number);
  }
  return sign * number;
}

constexpr char kSpellingsOfTrue[] = "y, Y, yes, Yes, YES, on, On, ON";
constexpr char kSpellingsOfFalse[] = "n, N, no, No, NO, off, Off, OFF";

// Returns the value of a scalar in a field that has no type.
JsonValue UntypedScalar(const YamlNode& node) {
  if (node.kind == NodeKind::kNull) {
    return nullptr;
  }
  if (node.kind == NodeKind::kPlain) {
    if (IsOneOf(node.text, "true, True, TRUE, false, False, FALSE")) {
      return engine::LowerCase(node.text) == "true";
    }
    if (JsonValue number = YamlNumber(node.text); number.is_number()) {
      return number;
    }
  }
  return boost::json::string(node.text);
}

// A value that does not fit what gateways expect stays as it is.
JsonValue CarriedScalar(const Field* expected, const YamlNode& node) {
  if (expected != nullptr && node.is_scalar()) {
    if (expected->type == Field::Type::kText) {
      return boost::json::string(node.text);
    }
    if (const bool is_true = IsOneOf(node.text, kSpellingsOfTrue);
        expected->type == Field::Type::kFlag &&
        (is_true || IsOneOf(node.text, kSpellingsOfFalse))) {
      return is_true;
    }
  }
  return UntypedScalar(node);
}

std::string UnknownFieldMessage(const Field& record, const YamlEntry& entry,
                                std::string_view path) {
  const std::string_view place = path.empty() ? record.name : path;
  if (IsRestOfNumber(entry)) {
    return absl::StrFormat("a comma splits a number in %s; write it as in 20000 or 0.5", place);
  }
  return absl::StrFormat("unknown field %s in %s; the fields are %s", Quoted(entry.key), place,
                         record.MemberNames());
}

// Decodes one document and remembers the first error.
class Decoder {
 public:
  Decoder(std::string_view file, bool is_strict) : file_(file), is_strict_(is_strict) {}

  absl::StatusOr<Document> Run(const Field& record, const YamlNode& node) {
    document_.json = Child(record, node, "", node.line);
    document_.name = TextAt(document_.json, "name");
    RETURN_IF_ERROR(status_);
    return std::move(document_);
  }

 private:
  JsonValue Mismatch(const YamlNode& node, const std::string& path, std::string_view type) {
    if (status_.ok()) {
      status_ = ErrorAt(file_, node.line,
                        absl::StrFormat("%s must be %s", path.empty() ? "a document" : path, type));
    }
    return nullptr;
  }

  JsonValue Child(const Field& field, const YamlNode& node, const std::string& path, int line) {
    // Long paths would take more memory than the file. Their parent's line is near enough.
    constexpr std::size_t kMaxPathBytes = 160;
    if (path.size() > kMaxPathBytes) {
      return Value(field, node, path.substr(0, kMaxPathBytes));
    }
    if (line > 0) {
      document_.lines.emplace(path, line);
    }
    return Value(field, node, path);
  }

  JsonValue Value(const Field& field, const YamlNode& node, const std::string& path) {
    if (field.shape != Field::Shape::kOne) {
      return field.shape == Field::Shape::kList ? List(field.Element(), node, path)
                                                : Map(field, node, path);
    }
    switch (field.type) {
      case Field::Type::kRecord:
        return Record(field, node, path);
      case Field::Type::kTextOrList:
        // A token spells a boolean claim in lower case.
        if (field.Has(Field::kLoginRule) && UntypedScalar(node).is_bool()) {
          return JsonArray(1, boost::json::string(engine::LowerCase(node.text)));
        }
        return node.is_scalar() ? JsonArray(1, boost::json::string(node.text))
                                : List(Field{field.name}, node, path);
      case Field::Type::kAny:
        if (node.kind == NodeKind::kMap) {
          return Map(field, node, path);
        }
        return node.kind == NodeKind::kList ? List(field, node, path)
                                            : CarriedScalar(field.Expected(), node);
      default:
        return Scalar(field.type, node, path);
    }
  }

  JsonValue Scalar(Field::Type type, const YamlNode& node, const std::string& path) {
    const bool is_null = node.kind == NodeKind::kNull;
    if (type == Field::Type::kText) {
      return is_null || node.is_scalar()
                 ? boost::json::string(is_null ? "" : node.text)
                 : Mismatch(node, path, "text; a value with `: `, `[` or `{` needs quotes");
    }
    const JsonValue value = is_null ? JsonValue(0) : UntypedScalar(node);
    if (type == Field::Type::kInteger) {
      return value.is_int64() ? value : Mismatch(node, path, "a whole number, without quotes");
    }
    if (type == Field::Type::kNumber) {
      return value.is_number() ? value : Mismatch(node, path, "a number, without quotes or a unit");
    }
    if (IsOneOf(node.text, kSpellingsOfTrue)) {
      return true;
    }
    if (is_null || IsOneOf(node.text, kSpellingsOfFalse)) {
      return false;
    }
    return value.is_bool() ? value : Mismatch(node, path, "true or false, without quotes");
  }

  JsonValue List(const Field& element, const YamlNode& node, const std::string& path) {
    if (node.kind != NodeKind::kList && node.kind != NodeKind::kNull) {
      return Mismatch(node, path, "a list; write `[a, b]`, or `- ` before each entry");
    }
    JsonArray list;
    for (const YamlEntry& entry : node.entries) {
      if (entry.value->kind != NodeKind::kNull || element.type == Field::Type::kAny) {
        list.push_back(Child(element, *entry.value, ElementPath(path, list.size()), entry.line));
      }
    }
    return list;
  }

  JsonValue Map(const Field& field, const YamlNode& node, const std::string& path) {
    if (node.kind != NodeKind::kMap && node.kind != NodeKind::kNull) {
      return Mismatch(node, path, "a mapping");
    }
    JsonObject map;
    for (const YamlEntry& entry : node.entries) {
      map[entry.key] =
          Child(field.Entry(entry.key), *entry.value, MemberPath(path, entry.key), entry.line);
    }
    return map;
  }

  JsonValue Record(const Field& record, const YamlNode& node, const std::string& path) {
    JsonObject object;
    if (node.is_scalar() && record.Has(Field::kShorthand)) {
      object[record.members().front().name] = node.text;
      return object;
    }
    if (node.kind != NodeKind::kMap && node.kind != NodeKind::kNull) {
      return Mismatch(node, path, "a mapping");
    }
    for (const YamlEntry& entry : node.entries) {
      if (is_strict_ && status_.ok() &&
          !GUARD("policy.known_fields", record.Member(entry.key) != nullptr)) {
        status_ = ErrorAt(file_, entry.line, UnknownFieldMessage(record, entry, path));
      }
    }
    for (const Field& member : record.members()) {
      const YamlEntry* entry = node.Find(member.name);
      const bool is_shown = member.Has(Field::kShown | Field::kRequired);
      if (entry != nullptr && entry->value->kind != NodeKind::kNull) {
        JsonValue value = Child(member, *entry->value, MemberPath(path, member.name), entry->line);
        if (is_shown || member.Has(Field::kKeptEmpty) || !IsEmptyValue(value)) {
          object[member.name] = std::move(value);
        }
      } else if (entry != nullptr && member.Has(Field::kKeptBlank)) {
        document_.lines.emplace(MemberPath(path, member.name), entry->line);
        const bool is_collection =
            member.shape != Field::Shape::kOne || member.type == Field::Type::kTextOrList;
        object[member.name] = is_collection ? Value(member, YamlNode(), path) : JsonValue();
      } else if (is_shown) {
        object[member.name] = Value(member, YamlNode(), path);
      }
    }
    return object;
  }

  std::string_view file_;
  bool is_strict_;
  Document document_;
  absl::Status status_;
};

absl::Status CheckApiVersion(const Document& document) {
  const std::string version = TextAt(document.json, "apiVersion");
  if (version == kApiVersion || version == kOldApiVersion) {
    return absl::OkStatus();
  }
  return ErrorAt(
      document.file, document.LineOf("apiVersion"),
      (version.empty() ? "apiVersion is required" : "unknown apiVersion " + Quoted(version)) +
          "; use " + kApiVersion);
}

absl::StatusOr<Document> DecodeDocument(const std::string& file, const YamlNode& node) {
  const YamlEntry* kind = node.Find("kind");
  if (kind == nullptr) {
    return ErrorAt(file, node.line, "a document must be a mapping with apiVersion, kind and name");
  }
  const Field* record = KindRecords().Member(kind->value->text);
  if (record == nullptr) {
    return ErrorAt(file, kind->line,
                   absl::StrFormat("unknown kind %s; the kinds are %s", Quoted(kind->value->text),
                                   KindRecords().MemberNames()));
  }
  ASSIGN_OR_RETURN(Document document, Decoder(file, /*is_strict=*/true).Run(*record, node));
  document.file = file;
  RETURN_IF_ERROR(CheckApiVersion(document));
  if (document.name.empty()) {
    return ErrorAt(file, document.LineOf("name"), "name is required");
  }
  return document;
}

bool HasMemberInAnyCase(const Field& record, std::string_view name) {
  const std::string folded = engine::LowerCase(name);
  return std::ranges::any_of(record.members(), [&folded](const Field& member) {
    return member.name.size() == folded.size() && engine::LowerCase(member.name) == folded;
  });
}

// Whether the document is meant for Halo, however damaged. Any one of three signs is enough.
bool IsOwnDocument(const YamlTree& node) {
  if (node->kind != NodeKind::kMap || node->entries.empty()) {
    return std::ranges::any_of(node->entries, IsOwnDocument, &YamlEntry::value);
  }
  const YamlEntry* version = node->Find("apiVersion");
  const YamlEntry* kind = node->Find("kind");
  const auto has_all_keys = [&node](const Field& record) {
    return std::ranges::all_of(node->entries, [&record](const YamlEntry& entry) {
      return HasMemberInAnyCase(record, entry.key);
    });
  };
  // Linters and build pipelines have files with only these keys.
  if (std::ranges::all_of(node->entries, [](const YamlEntry& entry) {
        return IsOneOf(entry.key, "default, env, extends, rules, steps");
      })) {
    return false;
  }
  // Kubernetes has Gateways and Rollouts too.
  return (version != nullptr && engine::LowerCase(version->value->text).starts_with("halo")) ||
         (kind != nullptr && HasMemberInAnyCase(KindRecords(), kind->value->text) &&
          node->Find("metadata") == nullptr) ||
         std::ranges::any_of(KindRecords().members(), has_all_keys) || has_all_keys(RootRecord());
}

bool MentionsOwnFormat(const std::string& text) {
  static const RE2 version(R"((?i)apiVersion\W+halo)");
  static const RE2 kind(R"((?i)\bkind\W+(Profile|Ring|Experiment|Gateway|Toggle|Rollout|Unit)\b)");
  return RE2::PartialMatch(text, version) ||
         (RE2::PartialMatch(text, kind) && text.find("metadata:") == std::string::npos);
}

// Finds a document that is nested in another or was pasted from a diff, as in `+apiVersion`.
bool NamesOwnVersion(const YamlTree& node) {
  return std::ranges::any_of(node->entries, [](const YamlEntry& entry) {
    return (engine::LowerCase(entry.key).ends_with("apiversion") &&
            engine::LowerCase(entry.value->text).starts_with("halo")) ||
           NamesOwnVersion(entry.value);
  });
}

// A file that is not valid YAML needs a sign that it is another tool's: it is hidden, a template or
// a Kubernetes resource.
bool IsOfAnotherTool(const std::string& file, const std::string& text,
                     const absl::StatusOr<std::vector<YamlTree>>& trees) {
  static const RE2 foreign(R"((?m)\{\{-?\s*[.$a-z]|^metadata:)");
  if (!trees.ok()) {
    return !MentionsOwnFormat(text) && (IsHiddenFile(file) || RE2::PartialMatch(text, foreign));
  }
  return !trees->empty() && std::ranges::none_of(*trees, IsOwnDocument) &&
         (IsHiddenFile(file) ||
          (!trees->front()->entries.empty() && std::ranges::none_of(*trees, NamesOwnVersion)));
}

}  // namespace

bool IsHiddenFile(std::string_view path) {
  return path.substr(path.rfind('/') + 1).starts_with('.');
}

absl::StatusOr<Document> DecodeRoot(std::string_view text, YamlSize& total,
                                    std::vector<Issue>* warnings) {
  ASSIGN_OR_RETURN(const auto trees, ParseYaml(kRootFile, text, YamlDocuments::kFirst, total));
  if (trees.empty()) {
    return ErrorAt(kRootFile, 1, "org is required, but the first document is empty");
  }
  ASSIGN_OR_RETURN(Document root,
                   Decoder(kRootFile, /*is_strict=*/true).Run(RootRecord(), *trees[0]));
  root.file = kRootFile;
  if (!TextAt(root.json, "apiVersion").empty()) {
    RETURN_IF_ERROR(CheckApiVersion(root));
  }
  if (TextAt(root.json, "org").empty()) {
    return ErrorAt(kRootFile, root.LineOf("org"), "org is required");
  }
  if (warnings != nullptr) {
    FindSlips(kRootFile, text, trees, {&root, 1}, *warnings);
  }
  return root;
}

absl::StatusOr<std::vector<Document>> DecodeFile(const std::string& file, std::string_view text,
                                                 YamlSize& total, std::vector<Issue>& warnings) {
  const auto trees = ParseYaml(file, text, YamlDocuments::kAll, total);
  std::vector<Document> documents;
  if (const std::string whole(text);
      !total.IsTooLarge() && GUARD("policy.own-files", IsOfAnotherTool(file, whole, trees))) {
    if (!IsHiddenFile(file) || MentionsOwnFormat(whole)) {
      warnings.push_back(SkipWarning(file, "it has no document with the apiVersion of a policy"));
    }
    return documents;
  }
  RETURN_IF_ERROR(trees.status());
  for (const YamlTree& tree : *trees) {
    ASSIGN_OR_RETURN(documents.emplace_back(), DecodeDocument(file, *tree));
  }
  FindSlips(file, text, *trees, documents, warnings);
  return documents;
}

absl::StatusOr<Document> DecodeJson(std::string_view source, const Field& record,
                                    const JsonValue& json) {
  return Decoder(source, /*is_strict=*/false).Run(record, *TreeOfJson(json));
}

}  // namespace api::policy
