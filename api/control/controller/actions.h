// An Action records one step that the controller took after a verdict. Never blocks.
//
// Each action is a document of the stream `controller-state`. The controller forgets an experiment
// by removing the documents whose keys start with its ActionPrefix.

#pragma once

#include "api/common/json_fields.h"
#include "engine/write/documents.h"

namespace api::controller {

// An ActionKey names something that the controller does once after a verdict.
struct ActionKey {
  // The detail of a rollback is its report, and that of a pull request is its URL. The detail of a
  // kill is its outcome, unless it is enforced.
  enum Kind { kRollback, kHold, kKill, kPullRequest, kNotification };

  // Returns the stored name, such as `intent:notify:slack`. A rollout's step has several verdicts,
  // so it passes one, as in `pr:advance`.
  std::string Name(const std::string& verdict = "") const;

  Kind kind;
  std::string channel = {};  // An imported notification without one stands for all channels.
  bool is_intent = false;    // The detail of an intent is the id of its OutboxEntry.
};

struct Action {
  // Reads what Encode writes. `fields` gets a fault if it is something else.
  static Action From(const JsonFields& fields);
  // Returns the document's body, which is also a line of Halos' controller-state.jsonl.
  std::string Encode() const;
  // The kind is `action`, and the name is `<experiment>/<verdict>/<action>`.
  engine::DocumentId id() const;

  std::string experiment;
  std::string verdict;
  std::string action;  // It is the name of an ActionKey.
  std::string detail = {};
  engine::Timestamp at = {};
};

std::string ActionPrefix(const std::string& experiment);

}  // namespace api::controller
