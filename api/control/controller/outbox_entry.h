// An OutboxEntry is one pull request or notification of the controller. The API lists it as an
// effect. Never blocks.
//
// It is a document of `controller-state`. The stream `effects` cannot hold it, because every
// replica retries what is pending there, while only the leader may act on this.

#pragma once

#include "api/control/controller/records.h"

namespace api::controller {

inline constexpr char kOutboxKind[] = "effect";
// Notices (notices.h) have a kind of their own, so that no controller's tick acts on them.
inline constexpr char kNoticeKind[] = "notice";

struct OutboxEntry {
  bool is_pending() const { return state == "pending"; }
  bool is_pull_request() const { return channel.empty(); }
  bool is_notice() const { return noun == "request" || noun == "budget"; }
  // Returns the noun with `.pr` or `.notify`.
  std::string kind() const { return noun + (is_pull_request() ? ".pr" : ".notify"); }
  std::string subject() const { return noun + " " + target; }
  Write ToWrite() const;

  std::string id;    // The intent records it.
  std::string noun;  // It is `experiment`, `rollout`, `request` or `budget`.
  std::string target;
  std::string verdict;
  std::string channel;
  std::string policy_digest;
  std::string state = "pending";  // It ends as `done` or `abandoned`.
  // It was abandoned because its verdict no longer held, and resumes if that verdict returns.
  bool is_withdrawn = false;
  bool is_urgent = false;
  std::uint32_t attempts = 0;
  std::string last_error;
  std::string url;
  engine::Timestamp created_at;
  engine::Timestamp ended_at;
  std::string follows;  // A notification names the entry of its pull request here.
  JsonObject event;     // Only a pending notification has it.
};

// Returns the entries by id. Fails with kDataLoss if the stream is damaged.
absl::StatusOr<std::map<std::string, OutboxEntry>> ReadOutbox(const engine::View& view,
                                                              const char* kind = kOutboxKind);
// Returns the entries of both kinds.
absl::StatusOr<std::map<std::string, OutboxEntry>> ReadOutboxAndNotices(const engine::View& view);

}  // namespace api::controller
