#include "api/control/controller/notices.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/identity/secrets.h"
#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/people/requests.h"

namespace api::controller {
namespace {

constexpr int kMaxWaitingNotices = 200;
constexpr std::chrono::microseconds kOldestNoticeAge = std::chrono::hours(24);

// Returns what the row did to the request, or nothing if that is no topic of the channel. The
// audit would not do, because it has no entry for each request that a deprovisioning denies.
std::string OutcomeToNotify(const engine::Record& row, const projections::AccessRequest& request,
                            const std::set<std::string>& topics) {
  if (row.previous == engine::Position::kBeforeFirst) {
    return topics.contains("requests") ? "created" : "";
  }
  if (request.is_pending() || row.at != request.decided_at || !topics.contains("decisions")) {
    return "";
  }
  return request.decided_by == request.user ? "withdrawn" : request.status;
}

JsonObject RequestInNotice(const projections::AccessRequest& request, bool is_decided) {
  JsonObject json{{"id", request.id},
                  {"user", request.user},
                  {"kind", request.kind},
                  {"item", request.item},
                  {"justification", request.justification}};
  for (const auto& [name, text] : TextMap{
           {"decidedBy", request.decided_by}, {"note", request.note}, {"prURL", request.pr_url}}) {
    if (is_decided && !text.empty()) {
      json[name] = text;
    }
  }
  return json;
}

absl::StatusOr<Writes> NoticesOfRequestRows(const NoticeRound& round,
                                            const std::vector<engine::Record>& rows) {
  ASSIGN_OR_RETURN(const auto* requests,
                   engine::ImageIn<projections::Requests>(round.records.view()));
  const engine::Timestamp oldest{engine::SystemClock().Now().micros - kOldestNoticeAge.count()};
  std::set<std::string> planned;
  int too_old = 0;
  Writes writes;
  for (const engine::Record& row : rows) {
    const auto request = requests->Find(row.key);
    const std::string outcome = request ? OutcomeToNotify(row, *request, round.topics) : "";
    if (outcome.empty()) {
      continue;
    }
    if (row.at < oldest && round.records.ConfirmsAge(row.at, kOldestNoticeAge)) {
      ++too_old;
      continue;
    }
    OutboxEntry entry = round.NewEntry("request", request->id, outcome, row.at);
    entry.event["request"] = RequestInNotice(*request, outcome != "created");
    // While the store's clock is behind, several rows of a request can have the same time.
    if (!round.entries.contains(entry.id) && planned.insert(entry.id).second) {
      writes.push_back(entry.ToWrite());
    }
  }
  if (too_old > 0) {
    engine::Log(engine::Severity::kWarning, "events older than 24 hours are not notified",
                {{"channel", round.channel}, {"events", std::to_string(too_old)}});
  }
  return writes;
}

}  // namespace

engine::DocumentId NoticeRound::StateId(const std::string& name) const {
  return {kNoticeStateKind, channel + "/" + name};
}

int NoticeRound::RoomFor(const std::string& noun) const {
  const auto waiting = std::ranges::count_if(entries, [&noun](const auto& row) {
    return row.second.is_pending() && row.second.noun == noun;
  });
  return std::max(0, kMaxWaitingNotices -
                         (GUARD("notices.room", waiting == 0) ? 0 : static_cast<int>(waiting)));
}

OutboxEntry NoticeRound::NewEntry(const std::string& noun, const std::string& target,
                                  const std::string& outcome, engine::Timestamp at) const {
  OutboxEntry entry;
  entry.id = TokenHash(absl::StrFormat("%s %s.%s %d %s", channel, noun, outcome, at.micros, target))
                 .substr(0, 24);
  entry.noun = noun;
  entry.target = target;
  entry.verdict = outcome;
  entry.channel = channel;
  entry.created_at = at;
  entry.event["event"] = noun + "." + outcome;
  return entry;
}

absl::Status PlanRequestNotices(NoticeRound& round, engine::Journal& journal,
                                engine::Position start) {
  const engine::DocumentId id = round.StateId("requests");
  ASSIGN_OR_RETURN(const auto stored, round.records.Find(Stream::kControllerState, id));
  if (!round.topics.contains("requests") && !round.topics.contains("decisions")) {
    return stored ? round.records.Commit({{Stream::kControllerState, id, std::nullopt}})
                  : absl::OkStatus();
  }
  RETURN_IF_ERROR(engine::ImageIn<projections::Requests>(round.records.view()).status());
  const std::uint64_t end = Raw(round.records.view().Find(schemas::kRequestsStream)->position);
  std::uint64_t cursor =
      stored ? static_cast<std::uint64_t>(JsonFields(*stored).Integer("position")) : Raw(start);
  // The journal holds what has no room yet.
  const int room = round.RoomFor("request");
  if (stored && (cursor == end || room == 0)) {
    return absl::OkStatus();
  }
  std::vector<engine::Record> rows;
  if (cursor < end) {
    auto page = engine::ReadRowsFrom(journal, schemas::kRequestsStream,
                                     engine::Position{cursor + 1}, std::clamp(room, 1, 100),
                                     engine::Deadline::After(std::chrono::seconds(5)));
    RETURN_IF_ERROR(engine::WithStreamName(journal.catalogue(), page.status()));
    rows = *std::move(page);
    std::erase_if(rows, [end](const engine::Record& row) { return Raw(row.position) > end; });
  }
  cursor = rows.empty() ? end : Raw(rows.back().position);
  ASSIGN_OR_RETURN(Writes writes, NoticesOfRequestRows(round, rows));
  writes.push_back({Stream::kControllerState, id, absl::StrFormat(R"({"position":%d})", cursor)});
  RETURN_IF_ERROR(round.records.Commit(writes));
  round.has_more = true;
  return absl::OkStatus();
}

}  // namespace api::controller
