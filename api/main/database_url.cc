#include "api/main/database_url.h"

#include <charconv>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/main/values.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/postgres/client/address.h"

namespace api {
namespace {

using engine::postgres::UrlReader;

// A part of the URL. The key with `_file` behind it names a file that holds the value.
struct UrlPart {
  std::string_view key;
  std::string_view keyword;  // Of libpq.
  std::string_view fallback;
};
constexpr UrlPart kUrlParts[] = {{"database.host", "host", "localhost"},
                                 {"database.port", "port", "5432"},
                                 {"database.name", "dbname", "hyperfleet"},
                                 {"database.username", "user", "hyperfleet"},
                                 {"database.password", "password", ""}};

// `'it''s'` of libpq's key=value form: quotes and backslashes are escaped with a backslash.
std::string Quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') {
      quoted.push_back('\\');
    }
    quoted.push_back(c);
  }
  return quoted + "'";
}

UrlReader FixedText(std::string text) {
  return [text = std::move(text)] { return text; };
}

// Reads a regular file at every call, and anything else, such as a pipe, only now.
absl::StatusOr<UrlReader> TextOfFile(const std::string& path) {
  if (std::error_code error; std::filesystem::is_regular_file(path, error)) {
    return UrlReader([path] { return ReadTextFile(path); });
  }
  ASSIGN_OR_RETURN(std::string text, ReadTextFile(path));
  return FixedText(std::move(text));
}

// A value wins over a file, except that a variable wins over the configuration file.
std::optional<Settings::Value> FileOfPart(const Settings& settings, const UrlPart& part) {
  const auto value = settings.Find(part.key);
  const auto file = settings.Find(std::string(part.key) + "_file");
  return file && (!value || (value->from_file && !file->from_file)) ? file : std::nullopt;
}

// Blanks can belong to a password, so only its line ending is removed.
std::string ValueInFile(const UrlPart& part, std::string_view text) {
  return std::string(part.keyword == "password" ? text.substr(0, text.find_last_not_of("\r\n") + 1)
                                                : engine::Trim(text, " \t\r\n"));
}

// An empty file counts as a setting that is not given.
bool IsEmptyFile(const UrlPart& part, const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) {
    return false;
  }
  const absl::StatusOr<std::string> text = ReadTextFile(path);
  return text.ok() && ValueInFile(part, *text).empty();
}

// Returns `keyword=value` behind a blank, or nothing for an empty value.
absl::StatusOr<std::string> PairOfPart(const UrlPart& part, const Settings::Value& value) {
  if (part.keyword != "port") {
    return value.text.empty() ? "" : absl::StrFormat(" %s=%s", part.keyword, Quoted(value.text));
  }
  std::uint16_t port = 0;
  const char* last = value.text.data() + value.text.size();
  if (std::from_chars(value.text.data(), last, port).ptr != last || port == 0) {
    return BadValue(value, "must be 1 to 65535");
  }
  return absl::StrFormat(" port=%d", port);
}

absl::StatusOr<UrlReader> ReaderOfPart(const Settings& settings, const UrlPart& part) {
  const Settings::Value plain =
      settings.Find(part.key).value_or(Settings::Value{std::string(part.fallback), ""});
  const std::optional<Settings::Value> file = FileOfPart(settings, part);
  if (!file) {
    return UrlReader([part, plain] { return PairOfPart(part, plain); });
  }
  ASSIGN_OR_RETURN(const UrlReader read, TextOfFile(file->text));
  ASSIGN_OR_RETURN(const std::string at_start, read());
  const bool was_empty = ValueInFile(part, at_start).empty();
  return UrlReader([part, plain, file, read, was_empty]() -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const std::string text, read());
    const std::string value = ValueInFile(part, text);
    // A file that is being rewritten must not bring the default host or user back.
    if (value.empty() && !was_empty) {
      return absl::FailedPreconditionError(file->text + " is empty");
    }
    return PairOfPart(part, value.empty() ? plain : Settings::Value{value, file->source});
  });
}

absl::StatusOr<UrlReader> UrlOfParts(const Settings& settings) {
  std::size_t dialect = 0;
  RETURN_IF_ERROR(ReadChoice(settings, "database.dialect", {"postgres"}, dialect));
  std::vector<UrlReader> pieces;
  for (const UrlPart& part : kUrlParts) {
    ASSIGN_OR_RETURN(UrlReader piece, ReaderOfPart(settings, part));
    pieces.push_back(std::move(piece));
  }
  std::string ssl_mode = "disable";
  std::string root_cert;
  RETURN_IF_ERROR(ReadText(settings, "database.ssl.mode", ssl_mode));
  RETURN_IF_ERROR(ReadText(settings, "database.ssl.root_cert_file", root_cert));
  pieces.insert(pieces.end() - 1, FixedText(" sslmode=" + Quoted(ssl_mode)));
  if (!root_cert.empty()) {
    RETURN_IF_ERROR(CheckFileSize(root_cert));
    pieces.push_back(FixedText(" sslrootcert=" + Quoted(root_cert)));
  }
  return UrlReader([pieces = std::move(pieces)]() -> absl::StatusOr<std::string> {
    std::string url;
    for (const UrlReader& piece : pieces) {
      ASSIGN_OR_RETURN(const std::string text, piece());
      url += text;
    }
    return url.substr(1);
  });
}

absl::StatusOr<engine::postgres::Options> ReadOptions(const Settings& settings, UrlReader url) {
  engine::postgres::Options options;
  options.application_name = "halo-server";
  options.conn_max_idle_time = std::chrono::minutes(1);
  ASSIGN_OR_RETURN(options.url, url());
  options.read_url = std::move(url);
  std::size_t pooler = 0;
  RETURN_IF_ERROR(ReadChoice(settings, "database-pooler", {"auto", "none", "transaction"}, pooler));
  options.pooler = static_cast<engine::postgres::Pooler>(pooler);
  std::int64_t max_conns = options.max_conns;
  std::int64_t max_idle = options.max_idle_conns;
  std::int64_t attempts = options.connect_attempts;
  RETURN_IF_ERROR(ReadWith(settings, "database-max-conns", IntegerIn(max_conns, 5, 200)));
  RETURN_IF_ERROR(ReadWith(settings, "database-max-idle-conns", IntegerIn(max_idle, 0, 200)));
  RETURN_IF_ERROR(ReadWith(settings, "database-connect-attempts", IntegerIn(attempts, 1, 10'000)));
  options.max_conns = static_cast<int>(max_conns);
  options.max_idle_conns = static_cast<int>(max_idle);
  options.connect_attempts = static_cast<int>(attempts);
  RETURN_IF_ERROR(
      ReadWith(settings, "database-conn-max-lifetime", DurationIn(options.conn_max_lifetime)));
  RETURN_IF_ERROR(
      ReadWith(settings, "database-conn-max-idle-time", DurationIn(options.conn_max_idle_time)));
  RETURN_IF_ERROR(
      ReadWith(settings, "database-request-timeout", DurationIn(options.request_timeout)));
  RETURN_IF_ERROR(
      ReadWith(settings, "database-connect-interval", DurationIn(options.connect_interval)));
  RETURN_IF_ERROR(ReadBool(settings, "database-insecure-tls", options.insecure_tls));
  RETURN_IF_ERROR(ReadBool(settings, "database.debug", options.log_statements));
  RETURN_IF_ERROR(ReadWith(settings, "database.pool.advisory_lock_timeout",
                           DurationIn(options.migration_patience)));
  RETURN_IF_ERROR(ReadBool(settings, "require-synchronous", options.require_synchronous));
  return options;
}

}  // namespace

absl::StatusOr<bool> HasDatabase(const Settings& settings) {
  const bool by_file = settings.Find("database-url-file").has_value();
  for (const UrlPart& part : kUrlParts) {
    const auto file = FileOfPart(settings, part);
    const auto value = file && !IsEmptyFile(part, file->text) ? file : settings.Find(part.key);
    if (value && by_file) {
      return absl::FailedPreconditionError(
          absl::StrFormat("%s and --database-url-file both name a database", value->source));
    }
    if (value) {
      return true;
    }
  }
  return by_file;
}

absl::StatusOr<engine::postgres::Options> ReadDatabase(const Settings& settings) {
  UrlReader url;
  if (const auto path = settings.Find("database-url-file")) {
    ASSIGN_OR_RETURN(url, TextOfFile(path->text));
  } else {
    ASSIGN_OR_RETURN(url, UrlOfParts(settings));
  }
  ASSIGN_OR_RETURN(engine::postgres::Options options, ReadOptions(settings, std::move(url)));
  if (const auto path = settings.Find("direct-database-url-file")) {
    ASSIGN_OR_RETURN(options.read_direct_url, TextOfFile(path->text));
    ASSIGN_OR_RETURN(options.direct_url, options.read_direct_url());
  }
  return options;
}

absl::StatusOr<engine::postgres::Options> ReadDirectDatabase(const Settings& settings) {
  const auto path = settings.Find("direct-database-url-file");
  if (!path) {
    return ReadDatabase(settings);
  }
  ASSIGN_OR_RETURN(UrlReader url, TextOfFile(path->text));
  ASSIGN_OR_RETURN(engine::postgres::Options options, ReadOptions(settings, std::move(url)));
  options.pooler = engine::postgres::Pooler::kNone;
  return options;
}

absl::StatusOr<engine::postgres::Options> ReadMirrorDatabase(const Settings& settings) {
  engine::postgres::Options options;
  ASSIGN_OR_RETURN(options.read_url, TextOfFile(settings.Find("mirror-url-file")->text));
  ASSIGN_OR_RETURN(options.url, options.read_url());
  RETURN_IF_ERROR(ReadBool(settings, "database-insecure-tls", options.insecure_tls));
  options.application_name = "halo-mirror";
  return options;
}

std::string AddressOfDatabase(const engine::postgres::Options& options) {
  namespace postgres = engine::postgres;
  const auto servers = postgres::ParseAddress(options.url, /*insecure_tls=*/true, "");
  std::string address;
  for (const auto& server : servers.value_or(std::vector<postgres::ServerParams>())) {
    address += postgres::Describe(server) + " " + postgres::ParamOf(server, "user") + " " +
               postgres::ParamOf(server, "options") + "\n";
  }
  return address;
}

}  // namespace api
