#include "api/cli/store/program_records.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/person_keys_mark.h"
#include "engine/base/bytes.h"
#include "engine/base/json/text.h"
#include "engine/base/status_macros.h"
#include "engine/store.h"

namespace api::cli {
namespace {

bool IsPlainText(std::string_view bytes) {
  const auto is_control = [](unsigned char c) {
    return c < ' ' && c != '\t' && c != '\n' && c != '\r';
  };
  return engine::IsUtf8(bytes) && std::ranges::none_of(bytes, is_control);
}

std::string AsJsonString(std::string_view text) {
  std::string quoted;
  engine::AppendJsonString(text, quoted);
  return quoted;
}

std::string BytesMember(const char* text_name, const char* hex_name, std::string_view bytes) {
  return IsPlainText(bytes) ? absl::StrFormat(R"("%s":%s)", text_name, AsJsonString(bytes))
                            : absl::StrFormat(R"("%s":"%s")", hex_name, engine::ToHex(bytes));
}

}  // namespace

absl::StatusOr<bool> ArePersonKeys(engine::Engine& store, std::span<const engine::Record> page) {
  const auto is_state = [](const engine::Record& row) {
    return (row.flags & engine::kStateRecord) != 0;
  };
  if (std::ranges::none_of(page, is_state)) {
    return false;
  }
  const engine::StreamSpec spec{.id = page.front().stream, .name = ""};
  ASSIGN_OR_RETURN(const auto marked,
                   engine::FindPersonKeys(store.key_value(), {spec}, engine::Deadline::Infinite()));
  return !marked.empty();
}

absl::StatusOr<std::string> PayloadMember(const StoreLayout& layout, const engine::Record& row) {
  const std::string_view payload = row.payload.view();
  if ((row.flags & engine::kTombstone) != 0 && payload.empty()) {
    return R"("removed":true)";
  }
  if (row.stream == layout.audit) {
    RETURN_IF_ERROR(engine::DecodeAuditEntry(payload).status());
    return R"("record":)" + std::string(payload);
  }
  if (row.stream == layout.checkpoints) {
    const auto checkpoint = engine::Checkpoint::Parse(payload);
    if (!checkpoint.ok()) {
      return absl::DataLossError("the record is no checkpoint of a job");
    }
    return absl::StrFormat(R"("record":{"position":%d,"digest":"%s"})", Raw(checkpoint->position()),
                           engine::ToHex(Raw(checkpoint->digest())));
  }
  if (row.stream == layout.lineage.stream) {
    ASSIGN_OR_RETURN(const engine::Branch branch, layout.lineage.decode(row.payload));
    return absl::StrFormat(R"("record":{"store_id":%s,"branch_id":%s,"detached":%s})",
                           AsJsonString(branch.store_id), AsJsonString(branch.id),
                           branch.is_detached ? "true" : "false");
  }
  return BytesMember("text", "hex", payload);
}

std::string ProgramRowJson(const engine::Record& row, const std::string& stream,
                           const std::string& members) {
  const std::string key =
      row.key.empty() ? ""
                      : absl::StrFormat(R"(,%s,"previous":%d)",
                                        BytesMember("key", "key_hex", row.key), Raw(row.previous));
  std::string metadata;
  for (const auto& [name, value] : row.metadata.all()) {
    metadata += (metadata.empty() ? R"("metadata":{)" : ",") + AsJsonString(name) + ":" +
                AsJsonString(value);
  }
  metadata += metadata.empty() ? "" : "},";
  return absl::StrFormat(
      R"({"stream":%s,"position":%d,"tx":%d,"at":"%s"%s,"flags":%d,"checksum":"%s","digest":"%s",)"
      "%s%s}",
      AsJsonString(stream), Raw(row.position), Raw(row.tx), engine::FormatTimestamp(row.at), key,
      row.flags, engine::ToHex(row.checksum), engine::ToHex(Raw(row.digest)), metadata, members);
}

std::string TableCheck::Take(const engine::Record& row, engine::Position floor) {
  const int kind = row.flags & (engine::kEventRecord | engine::kStateRecord);
  // The engine's lower interfaces set neither flag, and leave the links to the program.
  if (kind == 0) {
    return TakeLink(row, row.position);
  }
  if (kind_ != 0 && kind != kind_) {
    return "the stream holds both events and states";
  }
  kind_ = kind;
  if (kind == engine::kEventRecord && row.position <= floor) {
    return "the stream holds events, but it was compacted";
  }
  return TakeLink(row, floor);
}

// Compaction has removed the rows that those at or below the floor link to.
std::string TableCheck::TakeLink(const engine::Record& row, engine::Position floor) {
  if (row.key.empty()) {
    return "";
  }
  const engine::Position expected = std::exchange(newest_[row.key], row.position);
  if ((row.flags & engine::kTombstone) != 0) {
    newest_.erase(row.key);
  }
  if (row.position <= floor || row.previous == expected) {
    return "";
  }
  return absl::StrFormat("previous is %d, but it must be %d for this key", Raw(row.previous),
                         Raw(expected));
}

}  // namespace api::cli
