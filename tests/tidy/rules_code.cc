#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "tests/tidy/rules.h"

namespace tidy {
namespace {

// Main files put a program together.
bool IsMainFile(const SourceFile& file) {
  return file.IsUnder("api/main") || file.IsUnder("api/cli") || file.IsUnder("api/server") ||
         file.IsUnder("engine/examples") ||
         (file.IsUnder("api") && file.FileName().starts_with("main"));
}

std::string Lower(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return lower;
}

bool IsSql(std::string_view literal) {
  // The words a statement starts with, and one that must follow for it to be no prose.
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 14> kStatements = {{
      {"select ", " from "},
      {"select pg_", "("},
      {"insert into ", "("},
      {"update ", " set "},
      {"delete from ", ""},
      {"create table ", ""},
      {"create index ", ""},
      {"create unique index ", ""},
      {"alter table ", ""},
      {"drop table ", ""},
      {"set local ", ""},
      {"begin isolation ", ""},
      {"with ", " as ("},
      {"copy ", " to stdout"},
  }};
  std::string text = Lower(literal);
  std::replace(text.begin(), text.end(), '\n', ' ');
  text.erase(0, std::min(text.find_first_not_of(' '), text.size()));
  return std::any_of(kStatements.begin(), kStatements.end(), [&](const auto& statement) {
    return text.starts_with(statement.first) && text.find(statement.second) != std::string::npos;
  });
}

bool MayTalkToServers(const SourceFile& file) {
  return file.IsUnder("engine/postgres") || file.IsUnder("tests") || file.IsUnder("bench");
}

struct Ban {
  std::string_view word;  // What no line of code may have.
  std::string_view instead;
};

// Everywhere outside engine/base, tests included.
constexpr Ban kBansEverywhere[] = {
    {"std::mutex", "engine::Mutex"},
    {"std::shared_mutex", "engine::Mutex"},
    {"std::recursive_mutex", "engine::Mutex"},
    {"std::lock_guard", "engine::MutexLock"},
    {"std::unique_lock", "engine::MutexLock"},
    {"std::scoped_lock", "engine::MutexLock"},
    {"std::condition_variable", "engine::CondVar"},
    {"absl::Mutex", "engine::Mutex"},
    {"std::thread", "engine::Thread"},
    {"std::jthread", "engine::Thread"},
    {"rand()", "engine::Random"},
    {"srand", "engine::Random"},
    {"using namespace", "the name in full"},
};

// In everything that serves.
constexpr Ban kBansInProduct[] = {
    {"std::this_thread::sleep_for", "engine::CondVar::WaitUntil"},
    {"std::this_thread::sleep_until", "engine::CondVar::WaitUntil"},
    {"usleep", "engine::CondVar::WaitUntil"},
    {"nanosleep", "engine::CondVar::WaitUntil"},
    {"system_clock::now", "engine::Clock::Now"},
    {"steady_clock::now", "engine::Clock::SinceBoot"},
    {"high_resolution_clock", "engine::Clock::SinceBoot"},
    {"clock_gettime", "engine::Clock"},
    {"gettimeofday", "engine::Clock"},
    {"absl::Now", "engine::Clock::Now"},
    {"std::time", "engine::Clock::Now"},
    {"std::mt19937", "engine::Random"},
    {"std::mt19937_64", "engine::Random"},
    {"RAND_bytes", "engine::Random"},
    {"std::async", "engine::Thread"},
    {"std::random_device", "engine::Random"},
    {"std::stoi", "std::from_chars"},
    {"std::stol", "std::from_chars"},
    {"std::stoul", "std::from_chars"},
    {"std::stoull", "std::from_chars"},
    {"std::stod", "std::from_chars"},
    {"atoi", "std::from_chars"},
    {"std::regex", "RE2, or a parser: std::regex recurses on its input"},
    {"assert", "ENGINE_CHECK"},
    {"std::getenv", "the configuration, which main files read"},
};

// In libraries: standard output and error belong to main files and the log.
constexpr Ban kBansInLibraries[] = {
    {"std::cout", "a result, or engine::Log"},   {"std::cerr", "engine::Log"},
    {"std::printf", "a result, or engine::Log"}, {"std::fprintf", "engine::Log"},
    {"std::puts", "a result, or engine::Log"},   {"std::exit", "absl::Status"},
};

template <std::size_t size>
void CheckBans(const SourceFile& file, const Ban (&bans)[size], Violations& violations) {
  for (std::size_t i = 0; i < file.code.size(); ++i) {
    for (const Ban& ban : bans) {
      if (FindWord(file.code[i], ban.word) != std::string_view::npos) {
        violations.push_back(absl::StrFormat("%s:%d: %s is banned: use %s", file.path, i + 1,
                                             std::string(ban.word), std::string(ban.instead)));
      }
    }
  }
}

bool IsProduct(const SourceFile& file) {
  return file.IsUnder("engine") || file.IsUnder("schemas") || file.IsUnder("projections") ||
         file.IsUnder("api") || file.IsUnder("migrations");
}

// The places in engine/postgres whose text may name the journal's table, other than in quotes as a
// name for the catalogue. Each is a file, and the text around the name.
constexpr std::pair<std::string_view, std::string_view> kUsesOfTheBareJournal[] = {
    {"admin/dump.cc", "exists (select 1 from halo_journal where stream_id"},
    {"admin/inspect.cc", ".halo_journal"},
    {"admin/journal_copy.cc", "copy halo_journal (stream_id, position,"},
    {"admin/loader.cc", "halo_journal"},
    {"admin/migrate.cc", ".halo_journal"},
    {"admin/migrate.cc", "halo_journal"},
    {"admin/rename.cc", ".halo_journal"},
    {"admin/rename.cc", "halo_journal j where j.stream_id = s.stream_id"},
    {"client/query_times.cc", "halo_journal"},
    {"client/query_times.h", "halo_journal"},
    {"journal/append_probe.cc", "into halo_journal select j.* from halo_journal j where false"},
    {"journal/transaction.cc", "halo_journal was replaced"},
    {"postgres.cc", ".halo_journal"},
    {"sql/migration_file.cc", "lock table halo_journal in access share mode"},
    {"sql/reading.cc", "halo_journal r where r.flags & 16"},
    {"sql/rights.h", "halo_journal"},
    {"sql/rows.cc", "the table halo_journal is gone"},
    {"sql/statements.cc", ".halo_journal"},
    {"sql/statements.cc", "@JOURNAL@"},
    {"sql/statements.cc", "@JOURNAL@ in access share mode"},
    {"sql/statements.cc", "insert into @JOURNAL@"},
    {"sql/statements.cc", "delete from @JOURNAL@"},
    {"sql/statements.h", "listen halo_journal"},
    {"sql/statements.h", "notify halo_journal"},
};

// A listed text without a space must be the whole literal.
bool NamesTheBareJournal(const SourceFile& file, std::string text) {
  const auto erase = [&text](std::string_view part) {
    for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part)) {
      text.erase(at, part.size());
    }
  };
  erase("'halo_journal'");
  erase("'@JOURNAL@'");
  for (const auto& [path, use] : kUsesOfTheBareJournal) {
    if (file.path == "engine/postgres/" + std::string(path) &&
        (text == use || use.find(' ') != std::string_view::npos)) {
      erase(use);
    }
  }
  return FindWord(text, "halo_journal") != std::string::npos ||
         text.find("@JOURNAL@") != std::string::npos;
}

bool MayReadRawRows(const SourceFile& file) {
  return file.IsUnder("engine/backend") || file.IsUnder("engine/memory") ||
         file.IsUnder("engine/sqlite") || file.IsUnder("engine/postgres") || file.IsUnder("tests");
}

// A SnapshotReader has a ReadStream too, and its variables are named `reader`.
bool ReadsRawRows(const SourceFile& file, std::string_view line) {
  const auto has = [line](std::string_view word) { return FindWord(line, word) != line.npos; };
  const bool is_of_snapshot =
      has("reader.ReadStream") || file.path.starts_with("engine/startup/snapshot_format.");
  return has("ReadKeyHistory") || (has("ReadStream") && !is_of_snapshot);
}

}  // namespace

Violations CheckRowsComeFromTheReader(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    for (std::size_t i = 0; !MayReadRawRows(file) && i < file.code.size(); ++i) {
      if (ReadsRawRows(file, file.code[i])) {
        violations.push_back(
            absl::StrFormat("%s:%d: read rows through engine/backend/reader.h", file.path, i + 1));
      }
    }
  }
  return violations;
}

Violations CheckJournalIsReadThroughMarks(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    for (const Literal& literal : file.literals) {
      if (file.IsUnder("engine/postgres") && NamesTheBareJournal(file, literal.text)) {
        violations.push_back(absl::StrFormat("%s:%d: read halo_readable() instead of halo_journal",
                                             file.path, literal.line));
      }
    }
  }
  return violations;
}

Violations CheckSqlStaysInBackends(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (MayTalkToServers(file)) {
      continue;
    }
    for (const Include& include : IncludesOf(file)) {
      if (include.path.starts_with("pqxx") || include.path.find("libpq") != std::string::npos) {
        violations.push_back(absl::StrFormat("%s:%d: %s belongs to engine/postgres", file.path,
                                             include.line, include.path));
      }
    }
    for (const Literal& literal : file.literals) {
      if (IsSql(literal.text) && !file.IsUnder("engine/sqlite") &&
          file.path != "api/policy/evidence/queries.cc" && file.path != "api/mirror/tables.cc" &&
          file.path != "api/shadow/postgres_store.cc" &&
          !((file.IsUnder("api/import") || file.IsUnder("api/cli/store")) &&
            file.path.ends_with("_tables.cc"))) {
        violations.push_back(
            absl::StrFormat("%s:%d: SQL belongs to a backend", file.path, literal.line));
      }
    }
  }
  return violations;
}

Violations CheckHttpLibraryStaysInTransport(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    // The library is header-only; the third-party source compiles its one copy.
    if (file.path.starts_with("api/http/transport") || file.path.starts_with("api/third_party") ||
        file.path == "engine/asio.h" || file.path == "engine/beast.h" ||
        file.IsUnder("engine/examples") || file.IsUnder("tests") || file.IsUnder("bench")) {
      continue;
    }
    for (const Include& include : IncludesOf(file)) {
      if (include.path.starts_with("boost/asio") || include.path.starts_with("boost/beast")) {
        violations.push_back(absl::StrFormat("%s:%d: %s belongs to the transport, api/http",
                                             file.path, include.line, include.path));
      }
    }
  }
  return violations;
}

Violations CheckBannedCalls(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (!file.IsCpp() || file.IsUnder("engine/base")) {
      continue;
    }
    CheckBans(file, kBansEverywhere, violations);
    if (IsProduct(file)) {
      for (const Include& include : IncludesOf(file)) {
        const bool is_base64 = include.path == "absl/strings/escaping.h" &&
                               (file.path == "api/identity/base64.cc" ||
                                file.path == "projections/cel/conversions.cc");
        if (include.path.starts_with("absl/strings/") &&
            include.path != "absl/strings/str_format.h" && !is_base64) {
          violations.push_back(
              absl::StrFormat("%s:%d: %s is banned: absl::string_view is a type of its own here",
                              file.path, include.line, include.path));
        }
      }
    }
    if (IsProduct(file) && !IsMainFile(file)) {
      CheckBans(file, kBansInProduct, violations);
      CheckBans(file, kBansInLibraries, violations);
    }
  }
  return violations;
}

Violations CheckLoopsOutliveTheirRange(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    for (std::size_t i = 0; file.IsCpp() && i < file.code.size(); ++i) {
      const std::string_view line = file.code[i];
      const std::size_t loop = line.find("for (");
      const std::size_t range = line.find(" : ", std::min(loop, line.size()));
      const std::string_view whole = line.substr(std::min(range, line.size()));
      if (whole.find("view()->") != whole.npos || whole.find("Last()->") != whole.npos) {
        violations.push_back(absl::StrFormat(
            "%s:%d: what the call gave is gone before the loop begins: name it first", file.path,
            i + 1));
      }
    }
  }
  return violations;
}

Violations CheckGuardIds(const SourceTree& tree) {
  static constexpr std::string_view kCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_.-";
  Violations violations;
  std::map<std::string, std::string> places;
  for (const SourceFile& file : tree.files) {
    if (!IsProduct(file) || file.path == "engine/base/guard.h") {
      continue;
    }
    for (std::size_t i = 0; i < file.code.size(); ++i) {
      const std::size_t at =
          std::min(FindWord(file.code[i], "GUARD("), FindWord(file.code[i], "GUARD_AGAINST("));
      if (at == std::string_view::npos) {
        continue;
      }
      const std::string place = absl::StrFormat("%s:%d", file.path, i + 1);
      std::string_view id = file.lines[i];
      id.remove_prefix(id.find('(', at) + 1);
      id = id.starts_with('"') ? id.substr(1, id.find('"', 1) - 1) : std::string_view();
      if (id.find('.') == std::string_view::npos ||
          id.find_first_not_of(kCharacters) != std::string_view::npos) {
        violations.push_back(place + ": a guard's id reads \"room.what\" and follows on its line");
        continue;
      }
      const auto [first, inserted] = places.emplace(id, place);
      if (!inserted) {
        violations.push_back(absl::StrFormat("%s: guard %s is already at %s", place,
                                             std::string(id), first->second));
      }
    }
  }
  return violations;
}

}  // namespace tidy
