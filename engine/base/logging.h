// Structured logs: one JSON object a line on standard error.
//
//   Log(Severity::kWarning, "database not reachable", {{"attempt", 3}, {"of", 10}});
//   {"timestamp":"2026-11-30T15:08:32.000125Z","level":"warn","message":"database not reachable",
//    "attempt":3,"of":10}
//
// Thread-safe; a line is written with one call and never mixed with another. May block on the
// descriptor as any write does. Never log secrets: a field is printed as given.

#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <variant>

#include "engine/base/json/text.h"
#include "engine/base/log_sink.h"

namespace engine::inline libhalo {

struct LogField {
  std::string_view key;
  std::variant<std::string, std::int64_t, std::uint64_t, double, bool> value;

  LogField(std::string_view k, std::string v) : key(k), value(std::move(v)) {}
  LogField(std::string_view k, std::string_view v) : key(k), value(std::string(v)) {}
  LogField(std::string_view k, const char* v) : key(k), value(std::string(v)) {}
  LogField(std::string_view k, bool v) : key(k), value(v) {}
  LogField(std::string_view k, double v) : key(k), value(v) {}
  template <std::signed_integral T>
  LogField(std::string_view k, T v) : key(k), value(static_cast<std::int64_t>(v)) {}
  template <std::unsigned_integral T>
    requires(!std::same_as<T, bool>)
  LogField(std::string_view k, T v) : key(k), value(static_cast<std::uint64_t>(v)) {}
};

void Log(Severity severity, std::string_view message, std::initializer_list<LogField> fields = {});

}  // namespace engine::inline libhalo
