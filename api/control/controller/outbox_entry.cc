#include "api/control/controller/outbox_entry.h"

#include "api/common/json_fields.h"
#include "engine/base/status_macros.h"

namespace api::controller {
namespace {

constexpr std::pair<const char*, std::string OutboxEntry::*> kEntryTexts[] = {
    {"noun", &OutboxEntry::noun},
    {"target", &OutboxEntry::target},
    {"verdict", &OutboxEntry::verdict},
    {"channel", &OutboxEntry::channel},
    {"policyDigest", &OutboxEntry::policy_digest},
    {"state", &OutboxEntry::state},
    {"lastError", &OutboxEntry::last_error},
    {"url", &OutboxEntry::url},
    {"follows", &OutboxEntry::follows},
};

}  // namespace

Write OutboxEntry::ToWrite() const {
  std::string text;
  JsonWriter json(text);
  json.BeginObject();
  for (const auto& [name, member] : kEntryTexts) {
    json.Key(name).String(this->*member);
  }
  json.Key("withdrawn").Bool(is_withdrawn).Key("urgent").Bool(is_urgent);
  json.Key("attempts").Uint(attempts);
  json.Key("createdAt").String(engine::FormatTimestamp(created_at));
  if (is_pending()) {
    json.Key("event").Raw(CanonicalJson(event));
  } else {
    json.Key("endedAt").String(engine::FormatTimestamp(ended_at));
  }
  json.EndObject();
  return {Stream::kControllerState, {is_notice() ? kNoticeKind : kOutboxKind, id}, text};
}

absl::StatusOr<std::map<std::string, OutboxEntry>> ReadOutbox(const engine::View& view,
                                                              const char* kind) {
  ASSIGN_OR_RETURN(const TextMap documents,
                   ListDocuments(view, Stream::kControllerState, {kind, ""}));
  std::map<std::string, OutboxEntry> entries;
  for (const auto& [id, body] : documents) {
    const JsonFields fields(body);
    OutboxEntry& entry = entries[id];
    entry.id = id;
    for (const auto& [name, member] : kEntryTexts) {
      entry.*member = fields.Text(name);
    }
    entry.is_withdrawn = fields.Bool("withdrawn");
    entry.is_urgent = fields.Bool("urgent");
    entry.attempts = static_cast<std::uint32_t>(fields.Integer("attempts"));
    entry.created_at = fields.Time("createdAt").value_or(engine::Timestamp());
    entry.ended_at = fields.Time("endedAt").value_or(engine::Timestamp());
    if (const JsonObject* event = fields.Value("event").if_object()) {
      entry.event = *event;
    }
  }
  return entries;
}

absl::StatusOr<std::map<std::string, OutboxEntry>> ReadOutboxAndNotices(const engine::View& view) {
  ASSIGN_OR_RETURN(auto entries, ReadOutbox(view));
  ASSIGN_OR_RETURN(auto notices, ReadOutbox(view, kNoticeKind));
  entries.merge(notices);
  return entries;
}

}  // namespace api::controller
