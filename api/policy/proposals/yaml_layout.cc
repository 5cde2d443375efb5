#include "api/policy/proposals/yaml_layout.h"

#include "api/common/yaml.h"
#include "api/policy/bounds.h"

namespace api::proposals {
namespace {

Span SpanOf(const YamlValue& value) {
  using enum Span::Kind;
  Span span{kAlias, value.lead, value.start, value.begin, value.end, false, {}, {}};
  if (value.alias_line == 0) {
    span.kind = value.is_map() ? kMap : value.is_list() ? kList : value.is_null() ? kNull : kScalar;
    span.is_flow = value.is_flow;
    span.text = value.text;
    for (const YamlValue& child : value.children()) {
      span.children.push_back(SpanOf(child));
    }
  }
  return span;
}

}  // namespace

const Span* Span::Member(std::string_view key) const {
  for (std::size_t i = 0; i + 1 < children.size(); i += 2) {
    if (children[i].text == key) {
      return &children[i + 1];
    }
  }
  return nullptr;
}

std::vector<Span> LayoutOf(std::string_view text) {
  YamlExtent total;
  const YamlStream stream =
      ReadYaml(text, {.limit = {policy::kMaxPolicyValues, policy::kMaxPolicyBytes}}, total);
  std::vector<Span> documents;
  for (const YamlValue& document : stream.documents) {
    if (!document.is_null()) {
      documents.push_back(SpanOf(document));
    }
  }
  return documents;
}

}  // namespace api::proposals
