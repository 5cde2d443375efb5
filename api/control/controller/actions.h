// An Action records one step that the controller took after a verdict. Never blocks.
//
// Each action is a document of the stream `controller-state`. The controller forgets an experiment
// by removing the documents whose keys start with its ActionPrefix.

#pragma once

#include "api/common/json_fields.h"
#include "engine/documents.h"

namespace api::controller {

struct Action {
  // Reads what Encode writes. `fields` gets a fault if it is something else.
  static Action From(const JsonFields& fields);
  // Returns the document's body, which is also a line of Halos' controller-state.jsonl.
  std::string Encode() const;
  // The kind is `action`, and the name is `<experiment>/<verdict>/<action>`.
  engine::DocumentId id() const;

  std::string experiment;
  std::string verdict;
  // It is `rollback`, `kill`, `pr`, `hold`, `notify:<channel>` or `intent:<action>`. An imported
  // `notify` stands for all channels.
  std::string action;
  std::string detail = {};
  engine::Timestamp at = {};
};

std::string ActionPrefix(const std::string& experiment);

}  // namespace api::controller
