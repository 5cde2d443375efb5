// Reads what the releases recorded (README.md), and compares today's answers with it.

#pragma once

#include <string>
#include <tuple>
#include <vector>

#include "api/common/json.h"

namespace released {

inline constexpr char kFolder[] = HALO_SOURCE_ROOT "/tests/released/";

// Returns the names of the releases' folders.
std::vector<std::string> Releases();
// Returns those whose expected.json has this member.
std::vector<std::string> ReleasesWith(const std::string& member);

// Returns the release and the name of every store that has recorded digests, such as "files",
// "large_group" and "teams_postgres".
std::vector<std::tuple<std::string, std::string>> RecordedStores();

// Returns whether a recorded store is one of a pair beside the main one, such as "teams_files".
bool IsFurther(const std::string& store);

// Returns a release's expected.json, with today's value wherever README.md names a difference.
const api::JsonValue& ExpectedOf(const std::string& release);

// Fails the test and returns null unless `text` is JSON.
api::JsonValue Parse(const std::string& text);

// Expects everything of `before` in `now`, whose objects may have more members. Failures name the
// place below `path`.
void ExpectKept(const api::JsonValue& before, const api::JsonValue& now, const std::string& path);

}  // namespace released
