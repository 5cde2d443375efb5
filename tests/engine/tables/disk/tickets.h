// The tables that the tests keep on disk.

#pragma once

#include <atomic>
#include <charconv>
#include <climits>

#include "engine/store.h"

namespace engine::inline libhalo {

// Counts the objects that it is a member of.
struct Alive {
  Alive() { Add(); }
  Alive(const Alive& /*other*/) { Add(); }
  Alive& operator=(const Alive&) = default;
  ~Alive() { --now; }
  bool operator==(const Alive&) const = default;

  static void Add() {
    const int count = ++now;
    for (int seen = peak; seen < count && !peak.compare_exchange_weak(seen, count);) {
    }
  }

  static inline std::atomic<int> now = 0;
  static inline std::atomic<int> peak = 0;
};

// An event, and a saved ticket, is a number, a space and a label.
struct Ticket {
  static Ticket Of(std::string_view text) {
    Ticket ticket;
    std::from_chars(text.begin(), text.end(), ticket.sum);
    ticket.label = text.substr(text.find(' ') + 1);
    return ticket;
  }
  std::string Text() const { return std::to_string(sum) + " " + label; }
  bool operator==(const Ticket&) const = default;

  int sum = 0;
  std::string label = {};
  Alive alive = {};
};

struct TicketRules {
  // The table refuses the amount 13, and the index of digits refuses the sum 7.
  bool is_strict = false;
  bool ignores_labels = false;  // Its writes can then make labels clash.
  bool forgets_labels = false;  // The codec is wrong.
  // Without these, the states and entries belong to one build.
  std::optional<std::uint16_t> version = {};
  std::optional<std::uint16_t> index_version = {};
  std::string digit_prefix = {};
  int largest_amount = INT_MAX;  // The table of amounts refuses a larger one.
  std::function<void(const Ticket& before)> on_fold = {};
};

// The events of a key add up, and one with a label replaces the last label.
struct Tickets {
  explicit Tickets(TicketRules given = {}) : rules(std::move(given)) {}

  StateCodec<Ticket> Codec() const {
    return {.version = rules.version.value_or(1),
            .save =
                [forgets = rules.forgets_labels](const Ticket& ticket) {
                  return Ticket{ticket.sum, forgets ? "" : ticket.label}.Text();
                },
            .load = Ticket::Of,
            .reuse_across_builds = rules.version.has_value()};
  }
  static Ticket Add(Ticket ticket, std::string_view payload) {
    Ticket event = Ticket::Of(payload);
    ticket.sum += event.sum;
    ticket.label = event.label.empty() ? std::move(ticket.label) : std::move(event.label);
    return ticket;
  }
  // It removes rows, and begins them again.
  static absl::StatusOr<Ticket> AddUpTo20(Ticket ticket, std::string_view payload) {
    ticket = Add(std::move(ticket), payload);
    return ticket.sum > 20 ? RemoveRow() : absl::StatusOr<Ticket>(ticket);
  }
  static std::string AmountOf(std::string_view payload) {
    return std::to_string(Ticket::Of(payload).sum);
  }

  std::vector<Stream> All() const {
    return {table, by_label, by_digit, by_amount, log, log_by_amount, secrets};
  }
  Change Append(std::string key, int amount, const std::string& label = "") const {
    return table.Append(std::move(key), Ticket{amount, label}.Text());
  }

  const TicketRules rules;
  const std::shared_ptr<std::atomic<int>> folds = std::make_shared<std::atomic<int>>();
  const EventTable<Ticket> table{
      1, "tickets",
      [is_strict = rules.is_strict, on_fold = rules.on_fold, count = folds](
          Ticket ticket, std::string_view payload) -> absl::StatusOr<Ticket> {
        ++*count;
        if (on_fold) {
          on_fold(ticket);
        }
        if (is_strict && payload.starts_with("13 ")) {
          return absl::InvalidArgumentError("thirteen");
        }
        return Add(std::move(ticket), payload);
      },
      Codec()};
  const UniqueIndex<Ticket> by_label{table, "by-label",
                                     [ignores = rules.ignores_labels](const Ticket& ticket) {
                                       return ignores ? "" : ticket.label;
                                     },
                                     rules.index_version};
  const Index<Ticket> by_digit{
      table, "by-digit",
      [given = rules](const Ticket& ticket) -> absl::StatusOr<Keys> {
        if (given.is_strict && ticket.sum == 7) {
          return absl::InvalidArgumentError("seven");
        }
        Keys digits;
        for (int rest = ticket.sum; rest > 0; rest /= 10) {
          digits.all.push_back(given.digit_prefix + std::to_string(rest % 10));
        }
        return digits;
      },
      rules.index_version};
  const DerivedTable<Ticket> by_amount{
      table, "by-amount", AmountOf,
      [largest = rules.largest_amount](Ticket ticket, std::string_view payload) {
        return Ticket::Of(payload).sum > largest ? absl::InvalidArgumentError("too large")
                                                 : AddUpTo20(std::move(ticket), payload);
      },
      Codec()};
  const EventLog log{2, "log"};
  const DerivedTable<Ticket> log_by_amount{log, "log-by-amount", AmountOf, Add, Codec()};
  const StateTable<Ticket> secrets{3, "secrets", Ticket::Of, Codec()};
};

}  // namespace engine::inline libhalo
