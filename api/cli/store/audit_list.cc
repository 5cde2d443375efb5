#include "api/cli/store/audit_list.h"

#include <algorithm>
#include <iostream>

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/store/time_flag.h"
#include "api/common/flag.h"
#include "api/common/json_path.h"
#include "api/common/terminal_text.h"
#include "engine/audit/audit_cover.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "projections/audit_index.h"

namespace api::cli {
namespace {

constexpr std::uint64_t kMostAuditEntries = 100'000;
constexpr std::uint64_t kAuditPageEntries = 500;

struct AuditListFlags {
  ServerFlags server;
  std::optional<std::string> since;
  std::optional<std::string> until;
  std::optional<std::string> actor;
  std::optional<std::string> action;
  std::optional<std::string> target;
  std::uint64_t limit = 100;
};

// The bounds are seqs or times, as the route takes them. An empty one is absent.
struct AuditListQuery {
  std::string since;
  std::string until;
  std::string actor;
  projections::AuditFilter words;
};

// The route's `since` leaves out an entry of exactly that time, but the flag includes it.
absl::StatusOr<std::string> AuditBoundOf(const std::optional<std::string>& text, bool is_since) {
  if (!text ||
      (text->size() < 19 && !text->empty() && std::ranges::all_of(*text, engine::IsDigit))) {
    return text.value_or("");
  }
  const std::optional<engine::Timestamp> time = ParseMoment(*text, /*ends_day=*/!is_since);
  if (!time) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s takes a time (2026-11-30T14:02:00Z), a date (2026-11-30), an age (30m, 2h, 7d) or a "
        "seq, not '%s'",
        is_since ? "--since" : "--until", Printable(*text)));
  }
  return engine::FormatTimestamp({std::max<std::int64_t>(time->micros - (is_since ? 1 : 0), 0)});
}

// A blank value, as from a variable that is not set, must not match everything.
absl::StatusOr<std::optional<std::string>> AuditWordOf(const std::optional<std::string>& text,
                                                       std::string_view flag) {
  if (!text) {
    return text;
  }
  const std::string word(engine::Trim(*text, " \t\r\n"));
  if (word.empty()) {
    return absl::InvalidArgumentError(absl::StrFormat("%s must not be empty", flag));
  }
  return std::optional(word);
}

absl::StatusOr<AuditListQuery> AuditListQueryOf(const AuditListFlags& flags) {
  if (flags.limit < 1 || flags.limit > kMostAuditEntries) {
    return absl::InvalidArgumentError(
        absl::StrFormat("--limit must be from 1 to %d", kMostAuditEntries));
  }
  AuditListQuery query;
  ASSIGN_OR_RETURN(query.since, AuditBoundOf(flags.since, /*is_since=*/true));
  ASSIGN_OR_RETURN(query.until, AuditBoundOf(flags.until, /*is_since=*/false));
  const auto since = engine::ParseTimestamp(query.since);
  const auto until = engine::ParseTimestamp(query.until);
  if (since && until && *until < *since) {
    return absl::InvalidArgumentError("--until lies before --since");
  }
  ASSIGN_OR_RETURN(const auto actor, AuditWordOf(flags.actor, "--actor"));
  query.actor = actor.value_or("");
  ASSIGN_OR_RETURN(query.words.verb, AuditWordOf(flags.action, "--action"));
  ASSIGN_OR_RETURN(query.words.about, AuditWordOf(flags.target, "--target"));
  return query;
}

std::uint64_t SeqOfListedEntry(const JsonValue& entry) {
  return static_cast<std::uint64_t>(std::clamp(NumberAt(entry, "seq"), 0.0, 1e18));
}

absl::StatusOr<JsonArray> FetchAuditPage(const ServerFlags& server, const AuditListQuery& query,
                                         std::uint64_t size) {
  const std::string form = EncodeForm({{"limit", std::to_string(size)},
                                       {"since", query.since},
                                       {"until", query.until},
                                       {"actor", query.actor},
                                       {"verb", query.words.verb.value_or("")},
                                       {"about", query.words.about.value_or("")}});
  ASSIGN_OR_RETURN(const JsonValue page,
                   HavingMember("entries", CallServer(server, "audit?" + form)));
  if (!GUARD("cli.audit-verified", FlagAt(page, "verified"))) {
    return absl::DataLossError(absl::StrFormat(
        "the server says that the audit chain is broken: %s; run `halo audit verify` on its store",
        Printable(TextAt(page, "verifyError"))));
  }
  return ListAt(page, "entries");
}

// Returns up to `wanted` matches, forwards from `since` or else backwards from the end.
absl::StatusOr<JsonArray> FetchAuditMatches(const ServerFlags& server, AuditListQuery query,
                                            std::uint64_t wanted) {
  const bool is_forwards = !query.since.empty();
  JsonArray found;
  std::uint64_t last = is_forwards ? 0 : ~std::uint64_t{0};
  for (std::uint64_t size = std::min(wanted, kAuditPageEntries);; size = kAuditPageEntries) {
    ASSIGN_OR_RETURN(JsonArray page, FetchAuditPage(server, query, size));
    if (!is_forwards) {
      std::reverse(page.begin(), page.end());
    }
    for (JsonValue& entry : page) {
      const std::uint64_t seq = SeqOfListedEntry(entry);
      if (seq == 0 || (is_forwards ? seq <= last : seq >= last)) {
        return absl::DataLossError("the server's audit entries are out of order");
      }
      last = seq;
      if (found.size() < wanted) {
        found.push_back(std::move(entry));
      }
    }
    if (page.size() < size || found.size() == wanted) {
      return found;
    }
    (is_forwards ? query.since : query.until) = std::to_string(is_forwards ? last : last - 1);
  }
}

void PrintAuditTable(const JsonValue& result, std::ostream& out) {
  JsonArray rows = ListAt(result, "entries");
  for (JsonValue& row : rows) {
    const std::string name = TextAt(row, "details.name");
    JsonObject details;
    for (const auto& detail : MapAt(row, "details")) {
      if (detail.key() != "name" && detail.key() != engine::kCoverRecordsDetail &&
          detail.key() != engine::kCoverHashDetail) {
        details[detail.key()] = detail.value();
      }
    }
    row.as_object()["name"] = name;
    row.as_object()["details"] = std::move(details);
  }
  PrintList(rows,
            {{"SEQ", "seq"},
             {"TIME", "time"},
             {"ACTOR", "actor"},
             {"ACTION", "action"},
             {"TARGET", "target"},
             {"NAME", "name"},
             {"DETAILS", "details"}},
            "no audit entries match; --actor and --target take a whole name or id", out);
}

// Whether a spreadsheet could read `text` as a formula, after it has dropped blanks and quotes.
bool StartsLikeFormula(std::string_view text) {
  while (!text.empty()) {
    const std::string_view first = text.substr(0, engine::Utf8SequenceLength(text));
    const bool is_dropped = first == " " || first == "\"" || first == "\u00A0" ||
                            first == "\u1680" || (first >= "\u2000" && first <= "\u2060") ||
                            first == "\u3000" || first == "\uFEFF";
    if (!is_dropped) {
      return std::ranges::any_of(
          std::initializer_list<std::string_view>{"=", "+", "-", "@", "＝", "＋", "－", "＠"},
          [first](std::string_view sign) { return sign == first; });
    }
    text.remove_prefix(first.size());
  }
  return false;
}

// A spreadsheet that splits at semicolons ignores our quotes, so a cell can start after each one.
std::string AuditCsvCell(std::string_view raw) {
  const std::string text = Printable(raw);
  std::string cell = "\"";
  for (std::size_t i = 0; i < text.size(); ++i) {
    if ((i == 0 || text[i - 1] == ';') &&
        GUARD_AGAINST("cli.csv-formula", StartsLikeFormula(std::string_view(text).substr(i)))) {
      cell += '\'';
    }
    cell.append(text[i] == '"' ? 2 : 1, text[i]);
  }
  return cell + '"';
}

void PrintAuditCsv(const JsonValue& result, std::ostream& out) {
  out << "seq,time,actor,action,target,name,ip,details,hash\r\n";
  for (const JsonValue& entry : ListAt(result, "entries")) {
    out << SeqOfListedEntry(entry);
    for (const std::string& text :
         {TextAt(entry, "time"), TextAt(entry, "actor"), TextAt(entry, "action"),
          TextAt(entry, "target"), TextAt(entry, "details.name"), TextAt(entry, "ip"),
          PrintableJson(CanonicalJson(MapAt(entry, "details"))), TextAt(entry, "hash")}) {
      out << ',' << AuditCsvCell(text);
    }
    out << "\r\n";
  }
}

absl::Status ListAuditEntries(const AuditListFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const AuditListQuery query, AuditListQueryOf(flags));
  ASSIGN_OR_RETURN(JsonArray entries, FetchAuditMatches(flags.server, query, flags.limit + 1));
  std::string note;
  if (entries.size() > flags.limit) {
    entries.pop_back();
    const std::uint64_t seq = SeqOfListedEntry(entries.back());
    note = absl::StrFormat("%s entries match too; raise --limit, or go on with %s %d\n",
                           flags.since ? "newer" : "older", flags.since ? "--since" : "--until",
                           flags.since ? seq : seq - 1);
  }
  if (!flags.since) {
    std::reverse(entries.begin(), entries.end());
  }
  JsonObject result;
  result["entries"] = std::move(entries);
  result["more"] = !note.empty();
  RETURN_IF_ERROR(PrintResult(JsonValue(std::move(result)), format, out,
                              format == Format::kCsv ? PrintAuditCsv : PrintAuditTable));
  std::cerr << note;
  return absl::OkStatus();
}

}  // namespace

void AddAuditList(Command& audit) {
  Command& list = audit.AddCommand("list", "show who did what and when, from a server",
                                   "halo audit list --since 2h --target europe-prod");
  list.prints_csv = true;
  auto& flags = BindRemote(list, ListAuditEntries);
  list.Add("--since", &flags.since, "from this time, date (UTC) or age (2h, 7d), or after a seq");
  list.Add("--until", &flags.until, "up to this time, date, age or seq");
  list.Add("--actor", &flags.actor, "only what this user or token did");
  list.Add("--action", &flags.action, "only this action: resource.delete, or just delete");
  list.Add("--target", &flags.target, "only entries about this name or id");
  list.Add("--limit", &flags.limit, "the most entries: the newest, or the first after --since",
           {.shows_default = true});
}

}  // namespace api::cli
