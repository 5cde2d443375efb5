#include "api/cli/resources/documents.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include <absl/strings/str_format.h>

#include "api/cli/resources/yaml_values.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/resources/document.h"

namespace api::cli::resources {
namespace {

using Documents = std::vector<Document>;
using Shape = policy::YamlNode::Kind;

constexpr char kBlanks[] = " \t\r\n";
constexpr char kNothingToKeep[] = "there are no resources, and --prune refuses empty input";
constexpr char kPartialPage[] = "the list has fewer items than its total, and --prune needs all";

bool IsFieldOfResource(std::string_view field) {
  return std::ranges::count(projections::kResourceMembers, field) > 0;
}

// Any other field beside `items` would be lost, so such a mapping is refused as a resource.
bool IsFieldOfList(std::string_view field) {
  static const std::set<std::string_view> fields = {"items", "kind",  "page",
                                                    "size",  "total", "next_cursor"};
  return fields.contains(field);
}

bool IsLink(const JsonValue& link) {
  const auto is_known = [](const auto& member) {
    const std::string_view key = member.key();
    return key == "owner_references"
               ? IsLink(member.value())
               : member.value().is_string() &&
                     (key == "name" || key == "id" || key == "kind" || key == "href");
  };
  return !TextOr(link, "name", TextAt(link, "id")).empty() &&
         std::ranges::all_of(MapAt(link, ""), is_known);
}

absl::Status CheckLinks(const Document& document) {
  const JsonValue& owner = ValueAt(document.value, "owner_references");
  if (!owner.is_null() && !IsLink(owner)) {
    return document.Refuse("owner_references", "owner_references must be {name: NAME} or {id: ID}");
  }
  for (const auto& type : MapAt(document.value, "references")) {
    if (!type.value().is_array() || !std::ranges::all_of(type.value().get_array(), IsLink)) {
      return document.Refuse("references",
                             absl::StrFormat("references.%s must be a list of {name: NAME} or "
                                             "{id: ID}",
                                             std::string(type.key())));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckFields(const Document& document) {
  const JsonValue& value = document.value;
  if (!value.is_object()) {
    return document.Refuse("", "a resource must be a mapping with kind, name and spec");
  }
  const bool is_manifest =
      !TextAt(value, "apiVersion").empty() && ValueAt(value, "metadata").is_object();
  if (value.get_object().contains("plural") ||
      (is_manifest && TextAt(value, "kind") == "CustomResourceDefinition")) {
    return document.Refuse("", "the document defines a kind; use `halo kinds apply`");
  }
  if (is_manifest) {
    return document.Refuse("",
                           "halo takes no Kubernetes manifest; move name and labels to the top, "
                           "and remove apiVersion and metadata");
  }
  for (const auto& member : value.get_object()) {
    if (!GUARD("cli.unknown-field", IsFieldOfResource(member.key()))) {
      return document.Refuse(
          member.key(),
          absl::StrFormat("unknown field %s; a resource has kind, name, spec, labels, "
                          "owner_references, references and tenancy",
                          policy::Quoted(member.key())));
    }
  }
  for (const std::string field : {"kind", "name"}) {
    if (TextAt(value, field).empty()) {
      return document.Refuse(field, "the resource needs a " + field + ", as text");
    }
  }
  for (const std::string field : {"spec", "labels", "references", "tenancy"}) {
    if (!ValueAt(value, field).is_null() && !ValueAt(value, field).is_object()) {
      return document.Refuse(field, field + " must be a mapping");
    }
  }
  for (const auto& label : MapAt(value, "labels")) {
    if (!label.value().is_string()) {
      return document.Refuse("labels", absl::StrFormat("the label %s must be text; quote its value",
                                                       policy::Quoted(label.key())));
    }
  }
  return CheckLinks(document);
}

absl::Status AddYamlResource(const std::string& file, const policy::YamlNode& node, Content content,
                             Documents& documents) {
  Document document{file, node.line};
  ASSIGN_OR_RETURN(
      document.value,
      ValueOfYaml(file, node, content == Content::kKinds ? Scalars::kSchema : Scalars::kText));
  for (const policy::YamlEntry& entry : node.entries) {
    if (!entry.key.empty()) {
      document.field_lines[entry.key] = entry.line;
    }
    if (entry.key == "spec" && content != Content::kKinds) {
      ASSIGN_OR_RETURN(document.value.at("spec"),
                       ValueOfYaml(file, *entry.value, Scalars::kTyped, entry.key));
    }
  }
  documents.push_back(std::move(document));
  return absl::OkStatus();
}

// JsonPiece is one top-level value of a text, with the lines of what may be its items.
struct JsonPiece {
  std::string_view text;
  int line = 0;
  std::vector<int> item_lines = {};
};

// Cuts the first value off `text`, without judging it. `line` follows the start of `text`.
JsonPiece TakeJsonPiece(std::string_view& text, int& line) {
  JsonPiece piece;
  std::string open;
  bool is_in_string = false;
  std::size_t end = 0;
  while (end < text.size() && (piece.line == 0 || !open.empty())) {
    const char c = text[end++];
    line += c == '\n' ? 1 : 0;
    if (piece.line == 0 && std::string_view(kBlanks).find(c) == std::string_view::npos) {
      piece.line = line;
    }
    if (is_in_string) {
      end += c == '\\' && end < text.size() ? 1 : 0;
      is_in_string = c != '"';
    } else if (c == '"') {
      is_in_string = true;
    } else if (c == '{' || c == '[') {
      if (open == "[" || open == "{[") {
        piece.item_lines.push_back(line);
      }
      open += c;
    } else if ((c == '}' || c == ']') && !open.empty()) {
      open.pop_back();
    }
  }
  piece.text = text.substr(0, end);
  text.remove_prefix(end);
  return piece;
}

// Takes several values in a row too, as jq prints them.
absl::StatusOr<Documents> ParseJsonResources(const std::string& file, std::string_view text,
                                             bool needs_all) {
  Documents documents;
  for (int line = 1; text.find_first_not_of(kBlanks) != std::string_view::npos;) {
    const int first_line = line;
    const JsonPiece piece = TakeJsonPiece(text, line);
    JsonParse parsed = ParseJson(piece.text, JsonNumbers::kExact);
    if (!parsed.ok()) {
      const auto breaks = std::ranges::count(piece.text.substr(0, parsed.error.offset), '\n');
      return policy::ErrorAt(file, first_line + static_cast<int>(breaks),
                             "invalid JSON: " + parsed.error.message);
    }
    JsonValue value = std::move(parsed.value).value_or(nullptr);
    const bool has_items = ValueAt(value, "items").is_array() &&
                           std::ranges::all_of(value.get_object(), [](const auto& member) {
                             return IsFieldOfList(member.key());
                           });
    if (!has_items && !value.is_array()) {
      documents.push_back({file, piece.line, {}, std::move(value)});
      continue;
    }
    JsonArray& items = (has_items ? value.at("items") : value).get_array();
    if (needs_all && has_items && static_cast<double>(items.size()) < NumberAt(value, "total")) {
      return policy::ErrorAt(file, piece.line, kPartialPage);
    }
    for (std::size_t i = 0; i < items.size(); ++i) {
      const bool has_line = i < piece.item_lines.size() && items[i].is_structured();
      documents.push_back(
          {file, has_line ? piece.item_lines[i] : piece.line, {}, std::move(items[i])});
    }
  }
  return documents;
}

// One reader bounds all input together, so that many files cannot add up to more.
class InputReader {
 public:
  explicit InputReader(Content content) : content_(content) {}

  bool needs_all() const {
    return GUARD_AGAINST("cli.prune-partial", content_ == Content::kAllResources);
  }

  absl::Status Parse(const std::string& file, std::string_view text) {
    bytes_ += text.size();
    if (bytes_ > kMaxTextFileBytes) {
      return policy::ErrorAt(file, 0, "the input is larger than 64 MiB; apply it in parts");
    }
    text.remove_prefix(text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
    ASSIGN_OR_RETURN(Documents parsed, ParseEither(file, text));
    for (Document& document : parsed) {
      if (content_ != Content::kKinds) {
        RETURN_IF_ERROR(CheckFields(document));
      }
      documents_.push_back(std::move(document));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Documents> Finish(const absl::Status& status, const std::string& sources) {
    if (!status.ok()) {
      return absl::FailedPreconditionError(status.message());
    }
    // An empty list is fine, but no text at all usually means that its producer failed.
    if (!has_content_) {
      return absl::FailedPreconditionError(
          policy::Printable(sources) +
          (content_ == Content::kKinds ? ": there are no kinds" : ": there are no resources"));
    }
    return std::move(documents_);
  }

 private:
  // JSON has a reader of its own, because there `1.10` and `1e5` are numbers without a doubt.
  absl::StatusOr<Documents> ParseEither(const std::string& file, std::string_view text) {
    const std::string_view start = engine::Trim(text, kBlanks);
    const bool is_commented_json = file.ends_with(".json") && start.starts_with('/');
    if (!start.starts_with('{') && !start.starts_with('[') && !is_commented_json) {
      return ParseYamlResources(file, text);
    }
    has_content_ = true;
    absl::StatusOr<Documents> json = ParseJsonResources(file, text, needs_all());
    const bool looks_like_json = engine::Trim(start, "{[ \t\r\n").starts_with('"');
    // As YAML, a mistake such as `"size": 2 // two` would become text in silence.
    const bool may_be_yaml = !looks_like_json || file.ends_with(".yaml") ||
                             file.ends_with(".yml") || text.find("\n---") != std::string_view::npos;
    if (json.ok() || file.ends_with(".json") || !may_be_yaml) {
      return json;
    }
    absl::StatusOr<Documents> yaml = ParseYamlResources(file, text);
    return yaml.ok() || !looks_like_json ? std::move(yaml) : std::move(json);
  }

  absl::StatusOr<Documents> ParseYamlResources(const std::string& file, std::string_view text) {
    const auto trees = policy::ParseYaml(file, text, policy::YamlDocuments::kAll, yaml_size_);
    if (!trees.ok()) {
      return absl::InvalidArgumentError(Substitute(engine::MessageOf(trees.status()),
                                                   {{"the policy exceeds", "the input exceeds"}}));
    }
    if (needs_all() && trees->empty()) {
      return policy::ErrorAt(file, 0, kNothingToKeep);
    }
    Documents documents;
    for (const policy::YamlTree& tree : *trees) {
      has_content_ = true;
      const policy::YamlEntry* items = tree->Find("items");
      const bool has_items =
          items != nullptr && items->value->kind == Shape::kList &&
          std::ranges::all_of(tree->entries, IsFieldOfList, &policy::YamlEntry::key);
      if (!has_items && tree->kind != Shape::kList) {
        RETURN_IF_ERROR(AddYamlResource(file, *tree, content_, documents));
        continue;
      }
      if (const policy::YamlEntry* total = tree->Find("total");
          needs_all() && has_items && total != nullptr &&
          items->value->entries.size() < std::strtoull(total->value->text.c_str(), nullptr, 10)) {
        return policy::ErrorAt(file, total->line, kPartialPage);
      }
      for (const policy::YamlEntry& item : (has_items ? items->value : tree)->entries) {
        RETURN_IF_ERROR(AddYamlResource(file, *item.value, content_, documents));
      }
    }
    return documents;
  }

  const Content content_;
  Documents documents_;
  std::size_t bytes_ = 0;
  policy::YamlSize yaml_size_;
  bool has_content_ = false;
};

// Leaves out hidden entries, and follows no link to a folder, which could lead in a circle.
absl::Status AddFilesIn(const std::string& folder, bool is_recursive, bool needs_all,
                        std::set<std::string>& files) {
  const std::size_t known = files.size();
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::filesystem::path& path = entry->path();
    const std::string ending = engine::LowerCase(path.extension().string());
    std::error_code ignored;
    if (path.filename().string().starts_with('.')) {
      continue;
    }
    if (needs_all && entry->is_symlink(ignored) && !entry->is_regular_file(ignored)) {
      return policy::ErrorAt(
          path.string(), 0,
          "halo follows only links to files, so --prune would miss this link's resources");
    }
    if (entry->is_directory(ignored)) {
      if (is_recursive && !entry->is_symlink(ignored)) {
        RETURN_IF_ERROR(AddFilesIn(path.string(), is_recursive, needs_all, files));
      }
    } else if (ending == ".yaml" || ending == ".yml" || ending == ".json") {
      files.insert(path.string());
    }
  }
  if (needs_all && !error && files.size() == known) {
    return policy::ErrorAt(folder, 0, kNothingToKeep);
  }
  return error ? absl::NotFoundError(absl::StrFormat("cannot read %s: %s", folder, error.message()))
               : absl::OkStatus();
}

absl::Status ReadPath(const std::string& path, bool is_recursive, InputReader& reader) {
  if (path == "-") {
    ASSIGN_OR_RETURN(const std::string text, ReadStandardInput(kMaxTextFileBytes));
    return reader.Parse("standard input", text);
  }
  std::set<std::string> files;
  if (std::error_code ignored; std::filesystem::is_directory(path, ignored)) {
    RETURN_IF_ERROR(AddFilesIn(path, is_recursive, /*needs_all=*/false, files));
    if (std::set<std::string> all; reader.needs_all()) {
      RETURN_IF_ERROR(AddFilesIn(path, /*is_recursive=*/true, /*needs_all=*/true, all));
      if (all != files) {
        return policy::ErrorAt(path, 0,
                               "its folders have files too; --prune needs -R, or the files' names");
      }
    }
  } else {
    files.insert(path);
  }
  for (const std::string& file : files) {
    ASSIGN_OR_RETURN(const std::string text, ReadTextFile(file));
    RETURN_IF_ERROR(reader.Parse(file, text));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Document::Refuse(const std::string& field, std::string_view message) const {
  const auto found = field_lines.find(field);
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s%s", policy::Located(file, found == field_lines.end() ? line : found->second, ""),
      message));
}

absl::StatusOr<std::vector<Document>> ReadDocuments(const std::vector<std::string>& paths,
                                                    bool is_recursive, Content content) {
  InputReader reader(content);
  absl::Status status;
  for (std::size_t i = 0; i < paths.size() && status.ok(); ++i) {
    status = ReadPath(paths[i], is_recursive, reader);
  }
  return reader.Finish(
      status, paths == std::vector<std::string>{"-"} ? "standard input" : JoinTexts(paths, ", "));
}

}  // namespace api::cli::resources
