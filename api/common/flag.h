// Flag: a setting together with the variable that it sets. One row gives it a command-line flag, an
// environment variable, a key in the configuration file, and its help.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/amounts.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"

namespace api {

// Commands that a flag belongs to.
enum CommandBit : unsigned { kServeCommand = 1, kMigrateCommand = 2 };

enum class FlagEffect {
  kWorks,
  kNone,        // Accepted for files written for other servers; a warning says it does nothing.
  kOnDatabase,  // Works only where a database keeps the data; api/main/serve_config.cc refuses it
                // elsewhere.
  kOnDisk,      // Works only where something keeps the data.
};

struct Setting {
  std::string_view flag;   // `listen`; empty: not on the command line.
  std::string_view alias;  // Another spelling of the flag, a letter for a short one; can be empty.
  std::string_view key;    // `server.timeouts.read`; empty: not in the file.
  std::string_view value;  // `HOST:PORT`; empty: a switch.
  std::string_view help;
  unsigned commands = kServeCommand;
  FlagEffect effect = FlagEffect::kWorks;
};

struct Flag {
  // Gets the text that the user gave. The message of kInvalidArgument says what the value must be,
  // and is shown with the flag's name. Other errors are shown as they are.
  using Setter = std::function<absl::Status(const std::string& text)>;

  Setting setting;
  Setter set;
};

template <class Integer>
Flag::Setter IntegerIn(Integer& out, std::int64_t min, std::int64_t max) {
  return [&out, min, max](const std::string& text) -> absl::Status {
    ASSIGN_OR_RETURN(const std::int64_t number, ParseInteger(text, min, max));
    out = static_cast<Integer>(number);
    return absl::OkStatus();
  };
}
// The bounds are written as users write them. Only a `min` of "0" accepts zero.
Flag::Setter DurationIn(engine::Duration& out, const char* min = "1ns",
                        const char* max = "2500000h");

// Accepts true, yes, on, t, y, 1 and their opposites, in any case. Empty for anything else.
std::optional<bool> ParseBool(std::string_view text);
Flag::Setter SwitchTo(bool& out);
Flag::Setter TextTo(std::string& out);

// The help and the setter of `--confirm-time`.
inline constexpr char kConfirmTimeHelp[] =
    "the current time in RFC 3339; resumes removal by age after a jump of the clock";
Flag::Setter ConfirmedTimeTo(std::optional<engine::Timestamp>& out);

}  // namespace api
