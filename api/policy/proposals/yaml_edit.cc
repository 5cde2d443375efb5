#include "api/policy/proposals/yaml_edit.h"

#include <absl/strings/str_format.h>

#include "api/policy/document.h"
#include "api/policy/messages.h"
#include "api/policy/proposals/yaml_splice.h"
#include "api/policy/yaml_tree.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::proposals {
namespace {

// A plain scalar becomes a number or a boolean only if that keeps its spelling.
JsonValue MeaningOf(const policy::YamlNode& node) {
  using enum policy::YamlNode::Kind;
  JsonValue value;
  if (node.kind == kMap) {
    JsonObject& members = value.emplace_object();
    for (const policy::YamlEntry& entry : node.entries) {
      members[entry.key] = MeaningOf(*entry.value);
    }
  } else if (node.kind == kList) {
    JsonArray& entries = value.emplace_array();
    for (const policy::YamlEntry& entry : node.entries) {
      entries.push_back(MeaningOf(*entry.value));
    }
  } else if (node.kind != kNull) {
    const auto typed = node.kind == kPlain ? ParseJson(node.text).value : std::nullopt;
    value = typed && CanonicalJson(*typed) == node.text ? *typed : JsonValue(node.text);
  }
  return value;
}

absl::StatusOr<JsonArray> MeaningOfFile(const std::string& file, const std::string& text) {
  policy::YamlSize size;
  ASSIGN_OR_RETURN(const auto trees, ParseYaml(file, text, policy::YamlDocuments::kAll, size));
  JsonArray documents;
  for (const policy::YamlTree& tree : trees) {
    documents.push_back(MeaningOf(*tree));
  }
  return documents;
}

// A mapping is known by its name, and a scalar by its text.
std::string LabelOf(const JsonValue& entry) {
  const JsonValue& label = entry.is_object() ? ValueAt(entry, "name") : entry;
  return label.is_string() ? std::string(ViewOf(label))
         : label.is_null() ? ""
                           : CanonicalJson(label);
}

absl::StatusOr<std::size_t> IndexOfStep(const JsonArray& list, const std::string& step) {
  for (const bool by_name : {true, false}) {
    for (std::size_t i = 0; i < list.size(); ++i) {
      if (step == (by_name ? LabelOf(list[i]) : std::to_string(i))) {
        return i;
      }
    }
  }
  return absl::InvalidArgumentError("there is no entry " + policy::Quoted(step));
}

// Makes an edit twice: in the meaning of a document, and in its text.
class DocumentEditor {
 public:
  DocumentEditor(const std::string& text, const Edit& edit)
      : text_(text), edit_(edit), splicer_(text) {}

  absl::StatusOr<std::string> Apply(JsonValue& meaning, const Span& document) {
    RETURN_IF_ERROR(Visit(meaning, &document, &document, 0));
    return is_changed_ ? splicer_.Finish() : text_;
  }

 private:
  // `span` is null below the last collection that is written out on the path. The caller at that
  // collection writes the whole new value, so the anchor of an alias or a merge key is untouched.
  absl::Status Visit(JsonValue& value, const Span* span, const Span* parent, std::size_t depth) {
    if (span != nullptr && span->kind != Span::Kind::kList && span->kind != Span::Kind::kMap) {
      if (span->begin > text_.size() || text_[span->begin] == '|' || text_[span->begin] == '>') {
        return absl::InvalidArgumentError("a value in | or > style cannot be edited");
      }
      RETURN_IF_ERROR(Visit(value, nullptr, nullptr, depth));
      splicer_.Replace(*parent, *span, value);
      return absl::OkStatus();
    }
    if (depth == edit_.path.size()) {
      return Change(value, span, parent);
    }
    const std::string& step = edit_.path[depth];
    if (value.is_array()) {
      ASSIGN_OR_RETURN(const std::size_t index, IndexOfStep(value.get_array(), step));
      return Visit(value.at(index), span ? &span->children[index] : nullptr, span, depth + 1);
    }
    if (!value.is_null() && !value.is_object()) {
      return absl::InvalidArgumentError("the path leads through a single value");
    }
    JsonValue& member = (value.is_null() ? value.emplace_object() : value.get_object())[step];
    const Span* written = span ? span->Member(step) : nullptr;
    RETURN_IF_ERROR(Visit(member, written, span, depth + 1));
    if (span != nullptr && written == nullptr) {
      const bool follows_name = depth == 0 && member.is_primitive();
      splicer_.AddMember(*span, follows_name ? span->Member("name") : nullptr, step, member);
    }
    return absl::OkStatus();
  }

  absl::Status Change(JsonValue& value, const Span* span, const Span* parent) {
    if (edit_.action == Edit::Action::kSet) {
      if (value.is_structured()) {
        return absl::InvalidArgumentError("this is not a single value");
      }
      is_changed_ = !JsonEquals(value, edit_.value);
      value = edit_.value;
      return absl::OkStatus();
    }
    if (!value.is_null() && !value.is_array()) {
      return absl::InvalidArgumentError("this is not a list");
    }
    JsonArray& list = value.is_null() ? value.emplace_array() : value.get_array();
    policy::NameSet present;
    for (const JsonValue& entry : list) {
      present.insert(LabelOf(entry));
    }
    if (edit_.action == Edit::Action::kRemove) {
      return Remove(list, present, span);
    }
    JsonArray added;
    for (const JsonValue& entry : ListAt(edit_.value, "")) {
      if (present.insert(LabelOf(entry)).second) {
        added.push_back(entry);
        list.push_back(entry);
      }
    }
    is_changed_ = !added.empty();
    if (span != nullptr) {
      splicer_.Append(*parent, *span, added);
    }
    return absl::OkStatus();
  }

  absl::Status Remove(JsonArray& list, const policy::NameSet& present, const Span* span) {
    const policy::NameSet labels = policy::NameSetAt(edit_.value, "");
    for (const std::string& label : labels) {
      if (!present.contains(label)) {
        return absl::InvalidArgumentError(policy::Quoted(label) + " is not in the list");
      }
    }
    if (labels.size() == present.size()) {
      return absl::InvalidArgumentError("the list would become empty");
    }
    std::vector<bool> is_removed;
    for (const JsonValue& entry : std::exchange(list, JsonArray())) {
      is_removed.push_back(labels.contains(LabelOf(entry)));
      if (!is_removed.back()) {
        list.push_back(entry);
      }
    }
    is_changed_ = !labels.empty();
    if (span != nullptr) {
      splicer_.Remove(*span, is_removed);
    }
    return absl::OkStatus();
  }

  const std::string& text_;
  const Edit& edit_;
  YamlSplicer splicer_;
  bool is_changed_ = false;
};

absl::Status CannotEdit(const std::string& file, const Edit& edit, const std::string& cause) {
  std::string path;
  for (const std::string& step : edit.path) {
    path = policy::MemberPath(path, step);
  }
  return policy::ErrorAt(file, 0,
                         absl::StrFormat("%s of %s %s: %s", path, edit.kind, edit.name, cause));
}

}  // namespace

absl::StatusOr<std::string> EditYaml(const std::string& file, const std::string& text,
                                     const Edit& edit) {
  ASSIGN_OR_RETURN(JsonArray documents, MeaningOfFile(file, text));
  for (std::size_t i = 0; i < documents.size(); ++i) {
    if (TextAt(documents[i], "kind") != edit.kind || LabelOf(documents[i]) != edit.name) {
      continue;
    }
    const std::vector<Span> layout = LayoutOf(text);
    if (layout.size() != documents.size()) {
      return CannotEdit(file, edit, "the layout of the file is not supported");
    }
    absl::StatusOr<std::string> edited = DocumentEditor(text, edit).Apply(documents[i], layout[i]);
    if (!edited.ok()) {
      return CannotEdit(file, edit, engine::MessageOf(edited.status()));
    }
    const absl::StatusOr<JsonArray> reread = MeaningOfFile(file, *edited);
    if (!GUARD("proposals.reread",
               *edited == text || (reread.ok() && JsonEquals(*reread, documents)))) {
      return CannotEdit(file, edit,
                        "other values would change too, for example through an anchor; edit the "
                        "file by hand");
    }
    return edited;
  }
  return absl::NotFoundError(file + " has no such document");
}

}  // namespace api::proposals
