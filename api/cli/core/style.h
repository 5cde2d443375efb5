// Colour and ages for a person at a terminal. Pipes and files get neither. Thread-safe.

#pragma once

#include <ostream>
#include <string>
#include <string_view>

#include "engine/base/clock.h"

namespace api::cli {

// Says whether `out` is standard output or standard error, and a terminal.
bool IsTerminalStream(const std::ostream& out);

// Says whether `out` is a terminal, NO_COLOR is empty and TERM is not `dumb`.
bool IsStyledStream(const std::ostream& out);

enum class Tone { kPlain, kTitle, kFaint, kGood, kWaiting, kBad };

// Returns `text` in its tone if `out` is styled, and otherwise as it is.
std::string Toned(const std::ostream& out, Tone tone, std::string_view text);

// Returns the tone of a word such as `running` or `denied`.
Tone ToneOfState(std::string_view word);

// Returns a text such as `5m ago` or `in 89d`.
std::string AgeText(engine::Timestamp time, engine::Timestamp now);

struct StyledCell {
  std::string text;
  Tone tone = Tone::kPlain;
};

// Returns what a terminal shows for a cell. The last word of the title decides whether the cell is
// a time or a state, so a name or a reason stays as it is, whatever it looks like.
StyledCell StyleCell(std::string_view title, std::string text, engine::Timestamp now);

}  // namespace api::cli
