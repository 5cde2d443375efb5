// Delivers batches of audit entries to a webhook, to Splunk or to a syslog server.

#pragma once

#include <deque>
#include <span>

#include "api/control/audit/export/chain.h"
#include "api/control/audit/export/config.h"
#include "api/control/audit/export/entry.h"
#include "api/control/audit/export/splunk.h"
#include "api/http_client/uplink.h"

namespace api {

// Returns the bytes that `sink` gets. `host` is this machine's name, or empty. Never blocks.
std::string RenderBatch(const SinkConfig& sink, const std::string& host,
                        std::span<const ExportedEntry> entries);

// Delivery sends batches to one sink, and tells when they count as delivered.
//
// An answer of 2xx confirms a batch, once Splunk has acknowledged it if it offers that. Syslog has
// no answer, and a relay accepts bytes before it knows whether it can pass them on. Such a batch is
// pending until its connection has outlived the write by `confirm_after`; later batches follow
// meanwhile. A failure drops all pending batches, so that they are sent again.
//
// One thread. `sink` must outlive it.
class Delivery {
 public:
  struct Confirmed {
    std::uint64_t entries = 0;
    AuditCursor last = {};
  };

  // `is_wanted` is as of Uplink.
  Delivery(const SinkConfig& sink, std::function<bool()> is_wanted);

  // Returns the entry that the next batch follows: the last pending one, or else `saved`.
  // It first drops the pending batches if the store's history has changed.
  AuditCursor ResumeAfter(const AuditCursor& saved, std::uint64_t history_changes);
  // Blocks and fails as Uplink does. An answer other than 2xx is kUnavailable, but
  // kResourceExhausted if the receiver finds a batch of several entries too large.
  // REQUIRES: there is an entry.
  absl::Status Send(std::span<const ExportedEntry> entries);
  // Returns what was confirmed since the last call. Never blocks. Fails with kUnavailable if the
  // connection of pending batches has ended.
  absl::StatusOr<Confirmed> TakeConfirmed();

  bool HasPending() const { return !pending_.empty(); }
  // Returns when the oldest pending batch can be confirmed; never, if there is none.
  engine::Deadline NextDue() const;

 private:
  struct Pending {
    Confirmed batch;
    engine::Deadline due;
  };

  bool IsSyslog() const { return sink_.type == "syslog"; }
  absl::Status Transfer(std::span<const ExportedEntry> entries);

  const SinkConfig& sink_;
  const std::function<bool()> is_wanted_;
  Uplink uplink_;
  SplunkChannel splunk_;
  std::deque<Pending> pending_;
  std::uint64_t history_changes_ = 0;
};

}  // namespace api
