#include "api/cli/resources/plan.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/core/progress.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/targets.h"
#include "api/common/json_path.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"
#include "projections/resources/rules.h"

namespace api::cli::resources {
namespace {

// The names and owners of one search may take this much of its 4,096 bytes.
constexpr std::size_t kBatchBytes = 3500;

projections::Labels LabelsIn(const JsonValue& resource) {
  projections::Labels labels;
  for (const auto& label : MapAt(resource, "labels")) {
    labels.emplace(label.key(), TextAt(label.value(), ""));
  }
  return labels;
}

// The order of targets and a type without targets have no meaning.
JsonObject WritableOf(const JsonValue& resource, projections::RequestedReferences references) {
  JsonObject types;
  for (auto& [type, targets] : references) {
    std::ranges::sort(targets, {}, &projections::RequestedTarget::id);
    JsonArray list;
    for (const projections::RequestedTarget& target : targets) {
      list.emplace_back(JsonObject{{"id", target.id}, {"kind", target.kind}});
    }
    types[type] = std::move(list);
  }
  JsonObject writable;
  writable["spec"] = MapAt(resource, "spec");
  writable["labels"] = MapAt(resource, "labels");
  writable["references"] = std::move(types);
  return writable;
}

absl::Status RefuseFirst(const Document& document, const std::string& field,
                         const std::vector<projections::FieldError>& errors) {
  return errors.empty() ? absl::OkStatus() : document.Refuse(field, errors.front().message);
}

// Adds the place to an error that the document has caused.
absl::Status AtField(const Document& document, const std::string& field,
                     const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsFailedPrecondition(status)
             ? document.Refuse(field, engine::MessageOf(status))
             : status;
}

int DepthOf(const ResourceClient& client, const Kind& kind) {
  int depth = 0;
  for (const Kind* at = &kind; !at->is_root() && std::cmp_less(depth, client.kinds().size());
       ++depth) {
    at = client.FindKind(at->parent_kind).value_or(at);
  }
  return depth;
}

// Puts owners and targets of references first, and otherwise keeps the order of the documents.
// Returns in `stuck` the nodes that wait for a circle.
std::vector<Node*> InOrderOfNeed(const std::vector<Node*>& nodes, bool only_for_new,
                                 std::vector<Node*>& stuck) {
  std::map<const Node*, std::vector<std::size_t>> waiting_for;
  std::vector<int> waits(nodes.size());
  std::set<std::size_t> ready;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto wait_for = [&](const Node* other) {
      if (other != nullptr && other->document != nullptr &&
          (only_for_new ? other->live.is_null() : other != nodes[i])) {
        waiting_for[other].push_back(i);
        ++waits[i];
      }
    };
    wait_for(nodes[i]->owner);
    for (const auto& reference : nodes[i]->references) {
      wait_for(reference.second);
    }
    if (waits[i] == 0) {
      ready.insert(i);
    }
  }
  std::vector<Node*> ordered;
  while (!ready.empty()) {
    ordered.push_back(nodes[*ready.begin()]);
    ready.erase(ready.begin());
    for (const std::size_t next : waiting_for[ordered.back()]) {
      if (--waits[next] == 0) {
        ready.insert(next);
      }
    }
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (waits[i] > 0) {
      stuck.push_back(nodes[i]);
    }
  }
  return ordered;
}

}  // namespace

std::string Node::id() const {
  return TextAt(live, "id");
}

std::string Node::label() const {
  std::string path = name;
  for (const Node* above = owner; above != nullptr; above = above->owner) {
    path.insert(0, above->name + "/");
  }
  return Printable(engine::LowerCase(kind->kind) + "/" + path);
}

projections::Tenancy Node::tenant() const {
  return TenancyAt(live.is_null() && document != nullptr ? document->value : live, "tenancy");
}

absl::StatusOr<Reply> Create(ResourceClient& client, const Node& node, JsonObject body,
                             bool is_dry_run) {
  body["kind"] = node.kind->kind;
  body["name"] = node.name;
  const std::string above =
      node.owner == nullptr ? "" : PathOf(*node.owner->kind, node.owner->live) + "/";
  return client.Change("POST", above + node.kind->plural + (is_dry_run ? "?dryRun=All" : ""),
                       std::move(body), /*etag=*/"", node.new_tenant);
}

bool AreCompatible(const projections::Tenancy& one, const projections::Tenancy& other) {
  return projections::MergeTenancies(one, other).has_value();
}

projections::RequestedReferences Node::WantedReferences() const {
  projections::RequestedReferences wanted;
  for (const auto& [type, target] : references) {
    wanted[type].push_back({TextOr(target->live, "id", target->label()), target->kind->kind});
  }
  return wanted;
}

std::vector<const Node*> Node::Links() const {
  std::vector<const Node*> links = {owner};
  for (const auto& reference : references) {
    links.push_back(reference.second);
  }
  std::erase(links, nullptr);
  return links;
}

absl::Status Node::Refuse(const absl::Status& why) const {
  return document->Refuse("", label() + ": " + engine::MessageOf(why));
}

JsonObject Node::Wanted() const {
  return WithRunLabelsOf(live, WritableOf(document->value, WantedReferences()));
}

JsonObject WritablePart(const JsonValue& resource) {
  projections::RequestedReferences references;
  for (const auto& type : MapAt(resource, "references")) {
    for (const JsonValue& target : ListAt(type.value(), "")) {
      references[type.key()].push_back({TextAt(target, "id"), TextAt(target, "kind")});
    }
  }
  return WritableOf(resource, std::move(references));
}

absl::StatusOr<std::vector<Node*>> Plan::Make(std::vector<Document> documents) {
  documents_ = std::move(documents);
  // Owners come before their children here.
  std::map<std::pair<int, const Kind*>, std::vector<const Document*>> by_kind;
  for (const Document& document : documents_) {
    const absl::StatusOr<const Kind*> kind = client_.FindKind(TextAt(document.value, "kind"));
    RETURN_IF_ERROR(AtField(document, "kind", kind.status()));
    RETURN_IF_ERROR(Check(**kind, document));
    by_kind[{DepthOf(client_, **kind), *kind}].push_back(&document);
  }
  std::vector<Node*> nodes;
  for (const auto& [place, of_kind] : by_kind) {
    RETURN_IF_ERROR(AddKind(*place.second, of_kind, nodes));
  }
  std::ranges::sort(nodes, {}, &Node::document);
  for (Node* node : nodes) {
    RETURN_IF_ERROR(AddReferences(*node));
  }
  std::vector<Node*> stuck;
  nodes = InOrderOfNeed(nodes, purpose_ == Purpose::kApply, stuck);
  if (purpose_ == Purpose::kDelete) {
    nodes.insert(nodes.end(), stuck.begin(), stuck.end());
    std::ranges::reverse(nodes);
  } else if (!stuck.empty()) {
    return stuck.front()->document->Refuse(
        "references", stuck.front()->label() +
                          " needs new resources that refer to each other in a circle; apply them "
                          "without one of these references first");
  }
  return nodes;
}

absl::Status Plan::Check(const Kind& kind, const Document& document) const {
  const JsonValue& value = document.value;
  if (kind.is_root() != ValueAt(value, "owner_references").is_null()) {
    return document.Refuse(
        "owner_references",
        kind.is_root() ? absl::StrFormat("a %s has no owner", kind.kind)
                       : absl::StrFormat("a %s needs its %s: add `owner_references: {name: NAME}`",
                                         kind.kind, kind.parent_kind));
  }
  // An unset variable in a template leaves the field blank.
  if (value.get_object().contains("tenancy") && ValueAt(value, "tenancy").is_null() &&
      GUARD_AGAINST("cli.blank-tenancy", client_.HasTenants())) {
    return document.Refuse("tenancy", "tenancy is blank; name the tenant, or remove the field");
  }
  if (!MapAt(value, "tenancy").empty() && !client_.IsOfNamedTenant(value)) {
    return document.Refuse("tenancy",
                           "the resource is of another tenant than --tenant names; remove its "
                           "`tenancy` if you mean that");
  }
  if (purpose_ == Purpose::kDelete) {
    return absl::OkStatus();
  }
  if (!GUARD("cli.spec-required", ValueAt(value, "spec").is_object())) {
    return document.Refuse("spec", "the resource needs a spec; write `spec: {}` for an empty one");
  }
  RETURN_IF_ERROR(
      RefuseFirst(document, "name", projections::CheckName(TextAt(value, "name"), kind)));
  const projections::Labels labels = LabelsIn(value);
  RETURN_IF_ERROR(RefuseFirst(document, "labels", projections::CheckLabels(labels)));
  const auto too_large = projections::CheckSize(CanonicalJson(ValueAt(value, "spec")), labels);
  return too_large ? document.Refuse("spec", too_large->detail) : absl::OkStatus();
}

absl::Status Plan::AddKind(const Kind& kind, const std::vector<const Document*>& documents,
                           std::vector<Node*>& nodes) {
  Progress progress("reading " + kind.plural, documents.size());
  std::vector<Node*> batch;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < documents.size(); ++i) {
    const JsonValue& value = documents[i]->value;
    Node& node = nodes_.emplace_back(Node{&kind, TextAt(value, "name"), nullptr, documents[i]});
    nodes.push_back(&node);
    if (!IsDeleting(value)) {
      if (!kind.is_root()) {
        const auto owner =
            Resolve(kind.parent_kind, ValueAt(value, "owner_references"), node.tenant());
        RETURN_IF_ERROR(AtField(*node.document, "owner_references", owner.status()));
        node.owner = *owner;
      }
      batch.push_back(&node);
      bytes += node.name.size() + (kind.is_root() ? 3 : 42);
    } else if (purpose_ == Purpose::kDelete) {
      // The name may belong to a new resource by now.
      ASSIGN_OR_RETURN(const Found found,
                       client_.ListByIds(kind.plural, {TextAt(value, "id")}, {.is_brief = true}));
      node.live = found.items.empty() ? JsonValue() : found.items.front();
      RETURN_IF_ERROR(Register(node));
    }
    if (bytes >= kBatchBytes || i + 1 == documents.size()) {
      RETURN_IF_ERROR(Match(batch));
      for (Node* matched : batch) {
        RETURN_IF_ERROR(Register(*matched));
      }
      batch.clear();
      bytes = 0;
      progress.Show(i + 1);
    }
  }
  return absl::OkStatus();
}

absl::Status Plan::Match(std::span<Node* const> nodes) {
  std::set<std::string> names;
  std::set<std::string> owners;
  for (const Node* node : nodes) {
    if (node->owner == nullptr || !node->owner->live.is_null()) {
      names.insert(node->name);
    }
    if (node->owner != nullptr && !node->owner->live.is_null()) {
      owners.insert(node->owner->id());
    }
  }
  if (names.empty()) {
    return absl::OkStatus();
  }
  const std::string search =
      SearchBoth(SearchIn("name", names), owners.empty() ? "" : SearchIn("owner_id", owners));
  ASSIGN_OR_RETURN(const Found found, client_.List(nodes.front()->kind->plural, {search}));
  std::map<std::pair<std::string, std::string>, std::vector<const JsonValue*>> by_place;
  for (const JsonValue& item : found.items) {
    by_place[{TextAt(item, "owner_references.id"), TextAt(item, "name")}].push_back(&item);
  }
  for (Node* node : nodes) {
    const std::string owner = node->owner == nullptr ? "" : node->owner->id();
    const JsonValue& wanted = node->document->value;
    std::vector<const JsonValue*> namesakes = by_place[{owner, node->name}];
    // An org sees the resources of its projects, but may use their names for its own.
    if (const std::size_t named = client_.named_dimensions();
        named > 0 && node->owner == nullptr && MapAt(wanted, "tenancy").empty()) {
      std::erase_if(namesakes, [named](const JsonValue* item) {
        return GUARD_AGAINST("cli.narrower-tenant", MapAt(*item, "tenancy").size() > named);
      });
    }
    absl::StatusOr<JsonValue> live = Choose(namesakes, wanted);
    RETURN_IF_ERROR(AtField(*node->document, "name", live.status()));
    node->live = *std::move(live);
    for (const JsonValue* item : namesakes) {
      if (node->namesake.is_null() && IsDeleting(*item) &&
          AreCompatible(TenancyAt(*item, "tenancy"), node->tenant())) {
        node->namesake = *item;
      }
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<JsonValue> Plan::Choose(const std::vector<const JsonValue*>& found,
                                       const JsonValue& wanted) {
  const JsonObject& tenancy = MapAt(wanted, "tenancy");
  JsonArray active;
  JsonArray deleting;
  for (const JsonValue* item : found) {
    const JsonObject& own = MapAt(*item, "tenancy");
    if (GUARD("cli.document-tenant", tenancy.empty() || own == tenancy) ||
        (own.empty() && GUARD("cli.tenantless-namesake", !client_.HasTenants()))) {
      (IsDeleting(*item) ? deleting : active).push_back(*item);
    }
  }
  if (GUARD_AGAINST("cli.force-file-namesake", is_forced_)) {
    active.insert(active.end(), deleting.begin(), deleting.end());
  }
  JsonArray& candidates = active.empty() && purpose_ == Purpose::kDelete ? deleting : active;
  for (JsonValue& candidate : candidates) {
    if (candidates.size() == 1 || TextAt(candidate, "id") == TextAt(wanted, "id")) {
      return std::move(candidate);
    }
  }
  if (candidates.empty()) {
    return JsonValue();
  }
  RETURN_IF_ERROR(AddNames(client_, "", candidates));
  return absl::FailedPreconditionError(absl::StrFormat(
      "the name \"%s\" is ambiguous; add the `id`, the `tenancy` or the `owner_references` of "
      "one of these, or use --tenant:%s",
      TextAt(wanted, "name"), CandidateLines(candidates, candidates.size())));
}

absl::Status Plan::Register(Node& node) {
  if (!IsDeleting(node.document->value)) {
    // With an operator's token, a new resource gets the tenant of the headers, whatever its
    // document says.
    if (purpose_ == Purpose::kApply && node.live.is_null() && client_.named_dimensions() > 0 &&
        MapAt(node.document->value, "tenancy").size() > client_.named_dimensions()) {
      return node.document->Refuse("tenancy",
                                   "to create the resource, --tenant must name all of its tenancy");
    }
    std::vector<Node*>& namesakes = by_name_[{node.kind, node.owner, node.name}];
    for (const Node* other : namesakes) {
      const bool are_apart = node.owner == nullptr && !node.tenant().empty() &&
                             !other->tenant().empty() && node.tenant() != other->tenant() &&
                             client_.HasTenants();
      if (GUARD_AGAINST("cli.resource-twice", other->id() == node.id() && !are_apart)) {
        return node.document->Refuse(
            "", absl::StrFormat("%s is described twice; the first is at %s:%d", node.label(),
                                other->document->file, other->document->line));
      }
    }
    namesakes.push_back(&node);
    if (node.owner != nullptr) {
      by_name_[{node.kind, nullptr, node.name}].push_back(&node);
    }
  }
  if (const std::string id = TextAt(node.document->value, "id"); !id.empty()) {
    // A copy of a document may have kept the id, which then names neither.
    const auto [known, is_new] = by_document_id_.emplace(id, &node);
    known->second = is_new ? &node : nullptr;
  }
  if (!node.live.is_null()) {
    by_live_id_.emplace(node.id(), &node);
  }
  return absl::OkStatus();
}

absl::Status Plan::AddReferences(Node& node) {
  const Document& document = *node.document;
  if (purpose_ == Purpose::kDelete) {
    for (const auto& type : MapAt(node.live, "references")) {
      for (const JsonValue& target : ListAt(type.value(), "")) {
        node.references.emplace_back(type.key(), by_live_id_[TextAt(target, "id")]);
      }
    }
    return absl::OkStatus();
  }
  if (IsDeleting(document.value)) {
    return absl::OkStatus();
  }
  for (const auto& type : MapAt(document.value, "references")) {
    const std::string name = type.key();
    const auto known =
        std::ranges::find(node.kind->references, name, &projections::ReferenceDescriptor::ref_type);
    if (known == node.kind->references.end()) {
      return document.Refuse("references", absl::StrFormat("a %s has no reference type \"%s\"",
                                                           node.kind->kind, Printable(name)));
    }
    for (const JsonValue& link : type.value().get_array()) {
      const absl::StatusOr<Node*> target =
          Resolve(known->target_kind, link, TenancyAt(document.value, "tenancy"));
      RETURN_IF_ERROR(AtField(document, "references", target.status()));
      node.references.emplace_back(name, *target);
    }
  }
  return RefuseFirst(document, "references",
                     projections::CheckReferences(node.WantedReferences(), *node.kind));
}

// A name wins over an id, which means nothing on another server. Among namesakes, those of `tenant`
// win.
absl::StatusOr<Node*> Plan::Resolve(const std::string& kind_name, const JsonValue& link,
                                    const projections::Tenancy& tenant) {
  ASSIGN_OR_RETURN(const Kind* kind, client_.FindKind(kind_name));
  const JsonValue& above = ValueAt(link, "owner_references");
  if (client_.FindKind(TextOr(link, "kind", kind_name)).value_or(nullptr) != kind ||
      (kind->is_root() && !above.is_null())) {
    return absl::FailedPreconditionError(absl::StrFormat("this must name a %s", kind->kind));
  }
  const std::string id = TextAt(link, "id");
  const std::string name = TextAt(link, "name");
  Node* owner = nullptr;
  if (!above.is_null()) {
    ASSIGN_OR_RETURN(owner, Resolve(kind->parent_kind, above, tenant));
  }
  if (Node* same = by_document_id_[id]; same != nullptr && same->kind == kind &&
                                        (name.empty() || name == same->name) &&
                                        (owner == nullptr || owner == same->owner)) {
    return same;
  }
  std::vector<Node*> described = by_name_[{kind, owner, name}];
  std::erase_if(described, [&tenant](const Node* other) {
    return !GUARD("cli.link-tenant", AreCompatible(other->tenant(), tenant));
  });
  if (described.size() == 1) {
    return described.front();
  }
  if (described.size() > 1 && id.empty()) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "both %s and %s have this name; add the `id` or the `owner_references` of one, or give "
        "this document a `tenancy`",
        described[0]->label(), described[1]->label()));
  }
  Node*& known = by_link_[{kind, owner, name, id, tenant}];
  if (known == nullptr) {
    ASSIGN_OR_RETURN(known, ResolveOnServer(*kind, owner, link, tenant));
  }
  return known;
}

absl::StatusOr<Node*> Plan::ResolveOnServer(const Kind& kind, Node* owner, const JsonValue& link,
                                            const projections::Tenancy& tenant) {
  const std::string name = TextAt(link, "name");
  const std::string typed = TextOr(link, "name", TextAt(link, "id"));
  const std::string search =
      SearchBoth((name.empty() ? "id = " : "name = ") + SearchText(typed),
                 owner == nullptr ? "" : "owner_id = " + SearchText(owner->id()));
  ASSIGN_OR_RETURN(const Found found,
                   client_.List(kind.plural, {.search = search, .is_brief = true}));
  std::vector<const JsonValue*> items;
  for (const JsonValue& item : found.items) {
    items.push_back(&item);
  }
  const auto is_foreign = [&](const JsonValue* item) {
    return !AreCompatible(TenancyAt(*item, "tenancy"), tenant) &&
           TextAt(*item, "id") != TextAt(link, "id");
  };
  if (!std::ranges::all_of(items, is_foreign)) {
    std::erase_if(items, is_foreign);
  }
  ASSIGN_OR_RETURN(JsonValue live, Choose(items, link));
  if (live.is_null() && client_.LacksRight(Access::kResources, kind)) {
    ASSIGN_OR_RETURN(live, UnreadableResource(kind, TextAt(link, "id")));
  }
  if (live.is_null() && purpose_ == Purpose::kApply) {
    return absl::NotFoundError(
        absl::StrFormat("there is no %s \"%s\" in the input or on the server%s", kind.kind,
                        Printable(typed), items.empty() ? "" : " that is not being deleted"));
  }
  if (live.is_null()) {
    return &nodes_.emplace_back(Node{&kind, typed, owner});
  }
  Node*& node = by_live_id_[TextAt(live, "id")];
  if (node == nullptr) {
    node = &nodes_.emplace_back(Node{&kind, TextOr(live, "name", typed), owner});
    node->live = std::move(live);
  }
  return node;
}

}  // namespace api::cli::resources
