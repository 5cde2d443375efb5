#include "engine/postgres/sql/migration_file.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "migrations/embedded_migrations.h"

namespace engine::postgres::inline libhalo {
namespace {

bool IsWordCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

// Takes the words of SQL, in lower case, that are neither in comments nor quoted. A statement's
// end is a word too: ";".
class WordReader {
 public:
  explicit WordReader(std::string_view text) : rest_(text) {}

  // Empty at the end.
  std::string Next() {
    while (!rest_.empty()) {
      if (rest_.front() == ';') {
        rest_.remove_prefix(1);
        return ";";
      }
      if (IsWordCharacter(rest_.front())) {
        return TakeWord();
      }
      if (!SkipQuoted()) {
        rest_.remove_prefix(1);
      }
    }
    return "";
  }

 private:
  std::string TakeWord() {
    const auto end = std::ranges::find_if_not(rest_, IsWordCharacter);
    std::string word(rest_.begin(), end);
    rest_.remove_prefix(word.size());
    return LowerCase(word);
  }

  bool SkipQuoted() {
    if (rest_.starts_with("--")) {
      return SkipPast("\n", 2);
    }
    if (rest_.starts_with("/*")) {
      return SkipPast("*/", 2);
    }
    if (rest_.front() == '\'' || rest_.front() == '"') {
      return SkipPast(rest_.substr(0, 1), 1);
    }
    if (rest_.front() == '$') {
      const auto end = std::find_if_not(rest_.begin() + 1, rest_.end(), IsWordCharacter);
      if (end != rest_.end() && *end == '$') {
        const std::string_view tag(rest_.data(), static_cast<std::size_t>(end - rest_.begin()) + 1);
        return SkipPast(tag, tag.size());
      }
    }
    return false;
  }

  bool SkipPast(std::string_view closing, std::size_t opening_size) {
    const std::size_t at = rest_.find(closing, opening_size);
    rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + closing.size());
    return true;
  }

  std::string_view rest_;
};

absl::Status Refuse(std::string_view name, std::string_view why) {
  return absl::InvalidArgumentError(absl::StrFormat("migration %s: %s", name, why));
}

// Words that no migration may contain, wherever they stand.
constexpr std::string_view kForbiddenWords[] = {"drop", "rename", "truncate", "concurrently",
                                                "vacuum"};
// Statements that end or split the transaction.
constexpr std::string_view kForbiddenStarts[] = {"begin",    "start", "commit",    "end",
                                                 "rollback", "abort", "savepoint", "release"};

absl::Status CheckStatements(const MigrationSource& source) {
  WordReader words(source.text);
  std::string first;
  std::string second;
  for (std::string word = words.Next(); !word.empty(); word = words.Next()) {
    if (word == ";") {
      first.clear();
      second.clear();
      continue;
    }
    if (std::ranges::count(kForbiddenWords, word) != 0) {
      return Refuse(source.name, absl::StrFormat("it contains `%s`", word));
    }
    if (first.empty()) {
      if (std::ranges::count(kForbiddenStarts, word) != 0) {
        return Refuse(source.name, absl::StrFormat("a statement starts with `%s`", word));
      }
      first = word;
    } else if (second.empty()) {
      second = word;
    }
    if (first == "alter" && second == "table" && word == "type") {
      return Refuse(source.name, "it changes a type");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<int> MinBinarySchema(const MigrationSource& source, int version) {
  constexpr std::string_view kHeader = "-- min-binary-schema: ";
  std::string_view rest = source.text;
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (!line.starts_with(kHeader)) {
      continue;
    }
    int number = 0;  // It stays zero if the line has no number.
    std::from_chars(line.data() + kHeader.size(), line.data() + line.size(), number);
    if (number < 1 || number > version) {
      return Refuse(source.name, "min-binary-schema is not between 1 and its own number");
    }
    return number;
  }
  return Refuse(source.name, "the line `-- min-binary-schema: N` is missing");
}

// A mutant takes a check out of one file's text. Other builds return the text as it is.
std::string WithGuards(const MigrationSource& source) {
  std::string sql(source.text);
  const auto take_out = [&sql](bool is_removed, std::string_view check, std::string_view instead) {
    if (const std::size_t at = is_removed ? sql.find(check) : sql.npos; at != sql.npos) {
      sql.replace(at, check.size(), instead);
    }
  };
  if (source.name == "halo_append.sql") {
    take_out(GUARD("postgres.guess-tails", false), "is_done := is_expected and", "is_done :=");
    take_out(GUARD("postgres.guess-server", false), "::integer <> journal", " is null");
    take_out(GUARD("postgres.guess-isolation", false), "'read committed') then",
             "'repeatable read') then");
    take_out(GUARD("postgres.guess-not-early", false), "between not_before and expires;",
             "<= expires;");
    take_out(GUARD("postgres.guess-inserted", false), "inserted >= new_rows", "true");
  } else if (source.name == "halo_catch_up.sql") {
    take_out(GUARD("postgres.quiet-snapshot", false),
             "is_quiet := ", "is_quiet := quiet_snapshot <> '' or ");
    take_out(GUARD("postgres.quiet-session", false), "pg_backend_pid(), ' ', ", "");
    const bool is_unlocked = GUARD("postgres.catch-up-locks", false);
    take_out(is_unlocked, "plpgsql volatile", "plpgsql stable");
    take_out(is_unlocked, "lock table halo_journal in access share mode;", "");
    take_out(GUARD("postgres.catch-up-files", false), "if 2 > (", "if 0 > (");
  } else if (source.name == "halo_lock.sql") {
    take_out(GUARD("postgres.lock-routine", false),
             "pg_advisory_xact_lock(locked_journal::integer, 0)", "0");
  } else if (source.name == "halo_reader_rows.sql") {
    take_out(GUARD("postgres.reader-metadata", false), "$4 or exists", "true or exists");
  } else if (source.name == "halo_reader_streams.sql") {
    take_out(GUARD("postgres.reader-role", false), "where pg_has_role",
             "where true or pg_has_role");
    take_out(GUARD("postgres.reader-streams", false), "s.stream_id in (table named)", "true");
    take_out(GUARD("postgres.reader-keys", false), "'person-keys/'", "'nothing/'");
  } else if (source.name == "halo_refuse_older.sql") {
    take_out(GUARD("postgres.barrier", false), "if is_refused then", "if false then");
  } else if (source.name == "halo_tails.sql") {
    take_out(GUARD("postgres.tails-lock", false), "plpgsql volatile", "plpgsql stable");
  } else if (source.name == "0006_upgrades.sql") {
    take_out(GUARD("postgres.no-statistics", false), "set statistics 0", "set statistics -1");
    take_out(GUARD("postgres.statistics-removed", false), "continue when", "continue when true or");
  }
  return sql;
}

absl::StatusOr<Migration> ParseMigration(const MigrationSource& source, int version) {
  const std::string start = absl::StrFormat("%04d_", version);
  const std::string_view name = source.name;
  if (name.size() <= start.size() + 4 || !name.ends_with(".sql") || name.find('/') != name.npos) {
    return Refuse(name, "the name is not NNNN_what.sql");
  }
  if (!name.starts_with(start)) {
    return Refuse(name, absl::StrFormat("the next number is %04d", version));
  }
  ASSIGN_OR_RETURN(const int min_binary_schema, MinBinarySchema(source, version));
  RETURN_IF_ERROR(CheckStatements(source));
  return Migration{version, std::string(name), min_binary_schema, WithGuards(source)};
}

}  // namespace

absl::StatusOr<std::vector<Migration>> ParseMigrations(std::span<const MigrationSource> sources) {
  std::vector<Migration> migrations;
  for (const MigrationSource& source : sources) {
    ASSIGN_OR_RETURN(Migration migration,
                     ParseMigration(source, static_cast<int>(migrations.size()) + 1));
    migrations.push_back(std::move(migration));
  }
  return migrations;
}

const std::vector<Migration>& EmbeddedMigrations() {
  static const std::vector<Migration>& migrations = *[] {
    std::vector<MigrationSource> sources;
    std::vector<Routine> routines;
    for (const auto& [name, text] : engine::migrations::kEmbeddedFiles) {
      if (name.starts_with("halo_")) {
        routines.push_back({std::string(name.substr(0, name.find('.'))), WithGuards({name, text})});
      } else {
        sources.push_back({name, text});
      }
    }
    absl::StatusOr<std::vector<Migration>> parsed = ParseMigrations(sources);
    ENGINE_CHECK(parsed.ok());
    parsed->back().routines = std::move(routines);
    return new std::vector(*std::move(parsed));
  }();
  return migrations;
}

}  // namespace engine::postgres::inline libhalo
