// A plan matches documents with the server's resources. It only reads. One thread.

#pragma once

#include <deque>
#include <span>
#include <tuple>

#include "api/cli/resources/documents.h"
#include "api/cli/resources/resource_client.h"
#include "projections/resources/references.h"

namespace api::cli::resources {

// A node is a resource that a document describes or links to.
struct Node {
  // The id is empty while the resource does not exist.
  std::string id() const;
  std::string label() const;
  // Returns the resource's tenancy, or its document's while it does not exist.
  projections::Tenancy tenant() const;
  // Returns the spec, labels and references that the document asks for, as a PATCH sends them.
  JsonObject Wanted() const;
  // A target that does not exist yet has its label for an id.
  projections::RequestedReferences WantedReferences() const;
  // Returns the owner and the targets of the references.
  std::vector<const Node*> Links() const;
  // Adds the file, the line and the label to a failure. The node must have a document.
  absl::Status Refuse(const absl::Status& why) const;

  const Kind* kind = nullptr;
  std::string name;
  Node* owner = nullptr;
  const Document* document = nullptr;  // It is null if the resource is only linked to.
  JsonValue live = {};                 // It is null if the resource does not exist.
  std::vector<std::pair<std::string, Node*>> references = {};
  projections::Tenancy new_tenant = {};  // A create names it; see CheckTenants.
  std::optional<projections::Tenancy> rehearsed_tenant = {};  // A dry run created it there.
  JsonValue namesake = {};  // This resource has the same name and is being deleted.
};

// Creates the node's resource in its `new_tenant`. Its owner must exist.
absl::StatusOr<Reply> Create(ResourceClient& client, const Node& node, JsonObject body,
                             bool is_dry_run = false);

// Whether no dimension has different values in the two.
bool AreCompatible(const projections::Tenancy& one, const projections::Tenancy& other);

// Returns that part of a resource in the form of Node::Wanted.
JsonObject WritablePart(const JsonValue& resource);

class Plan {
 public:
  enum class Purpose { kApply, kDelete };

  // With `is_forced`, a name is ambiguous if a resource that is being deleted has it too.
  Plan(ResourceClient& client, Purpose purpose, bool is_forced = false)
      : client_(client), purpose_(purpose), is_forced_(is_forced) {}

  // Returns a node for each document, in the order in which to write them. It checks all that can
  // be known without a write, and fails with the file and the line. Call it once.
  absl::StatusOr<std::vector<Node*>> Make(std::vector<Document> documents);

  // Reads `live` again for nodes of one kind, which have documents.
  absl::Status Match(std::span<Node* const> nodes);

 private:
  absl::Status AddKind(const Kind& kind, const std::vector<const Document*>& documents,
                       std::vector<Node*>& nodes);
  absl::Status Check(const Kind& kind, const Document& document) const;
  absl::Status Register(Node& node);
  absl::Status AddReferences(Node& node);
  absl::StatusOr<Node*> Resolve(const std::string& kind_name, const JsonValue& link,
                                const projections::Tenancy& tenant);
  absl::StatusOr<Node*> ResolveOnServer(const Kind& kind, Node* owner, const JsonValue& link,
                                        const projections::Tenancy& tenant);
  absl::StatusOr<JsonValue> Choose(const std::vector<const JsonValue*>& found,
                                   const JsonValue& wanted);

  ResourceClient& client_;
  const Purpose purpose_;
  const bool is_forced_;
  std::vector<Document> documents_;
  std::deque<Node> nodes_;
  std::map<std::string, Node*> by_document_id_;
  std::map<std::string, Node*> by_live_id_;
  // A child is here twice: with its owner, and with null for links that name no owner.
  std::map<std::tuple<const Kind*, const Node*, std::string>, std::vector<Node*>> by_name_;
  std::map<std::tuple<const Kind*, const Node*, std::string, std::string, projections::Tenancy>,
           Node*>
      by_link_;
};

}  // namespace api::cli::resources
