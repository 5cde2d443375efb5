#include "api/cli/store/audit_copy.h"

#include <memory>

#include <absl/strings/str_format.h>
#include <zlib.h>

#include "api/common/json_path.h"
#include "api/common/text_file.h"
#include "api/common/text_reader.h"
#include "engine/audit/audit_text.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

constexpr std::size_t kMaxCopiedObjectBytes = std::size_t{16} << 20;

// zlib reads a plain file as well as one in gzip.
absl::StatusOr<std::string> ReadCopiedBytes(gzFile file) {
  std::string bytes(kFilePartBytes, '\0');
  if (const int size = gzread(file, bytes.data(), kFilePartBytes); size > 0) {
    bytes.resize(static_cast<std::size_t>(size));
    return bytes;
  }
  int code = Z_OK;
  gzerror(file, &code);
  if (GUARD_AGAINST("export.whole-gzip", code != Z_OK)) {
    return code == Z_ERRNO ? FileUnreadable("the file")
                           : absl::DataLossError("the gzip data is damaged or cut off");
  }
  return "";
}

struct CopiedObject {
  std::string text;  // It is empty at the end of the input.
  bool is_whole = false;
  std::uint64_t line = 0;
};

// Whether `c` can follow `last` outside the strings of an object. An inner object never begins a
// line, so a brace there is the start of the next entry.
bool ContinuesCopiedObject(char c, char last, bool begins_line) {
  if (c == '{') {
    return !begins_line && (last == ':' || last == '[' || last == ',');
  }
  constexpr std::string_view kJsonCharacters = " \t\r\n\"}[]:,+-.0123456789Etruefalsn";
  return kJsonCharacters.find(c) != std::string_view::npos;
}

// Returns the next outermost JSON object, or as much of it as can be JSON. A brace in another
// program's line therefore hides none of the lines after it. Counts lines in `line`.
CopiedObject NextCopiedObject(std::streambuf& input, std::uint64_t& line) {
  for (int c = input.sgetc(); c != EOF && c != '{'; c = input.snextc()) {
    line += c == '\n' ? 1 : 0;
  }
  CopiedObject object{.text = "", .line = line};
  int depth = 0;
  bool is_quoted = false;
  bool is_escaped = false;
  char last = 0;
  while (input.sgetc() != EOF && object.text.size() < kMaxCopiedObjectBytes && !object.is_whole) {
    const auto c = static_cast<char>(input.sgetc());
    if (is_quoted ? c == '\n'
                  : depth > 0 && !ContinuesCopiedObject(c, last, object.text.back() == '\n')) {
      break;
    }
    input.sbumpc();
    object.text.push_back(c);
    line += c == '\n' ? 1 : 0;
    last = static_cast<unsigned char>(c) > ' ' ? c : last;
    if (is_quoted) {
      is_quoted = is_escaped || c != '"';
      is_escaped = !is_escaped && c == '\\';
    } else if (c == '"') {
      is_quoted = true;
    } else if (c == '{') {
      ++depth;
    } else if (c == '}') {
      object.is_whole = --depth == 0;
    }
  }
  return object;
}

// Whether the text, which may be damaged, has the members of an entry in one of its formats.
bool ResemblesCopiedEntry(std::string_view text) {
  const auto has = [text](auto... parts) {
    return ((text.find(parts) != std::string_view::npos) && ...);
  };
  const bool begins_as_entry =
      text.starts_with(R"({"seq":)") && has(R"(,"time":")", R"(","actor":")");
  return begins_as_entry || has(R"("seq")", R"("actor")", R"("action")", R"("prev")") ||
         has(R"({"activity_id":99,"activity_name":)") ||
         has(R"("class_uid")", R"("raw_data")", R"("Halos")") ||
         has(R"("stream")", R"("audit")", R"("position")");
}

JsonValue ParseCopiedJson(std::string_view text) {
  return ParseJson(text, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
}

// Restores the hashed bytes of an entry that a receiver has parsed and written in its own way.
std::string CanonicalLine(const JsonValue& entry) {
  std::string line = R"({"seq":)" + CanonicalJson(ValueAt(entry, "seq"));
  const auto add = [&line](std::string_view before, std::string_view key, const JsonValue& text) {
    engine::AppendAuditText(key, line.append(before));
    engine::AppendAuditText(TextAt(text, ""), line.append(":"));
  };
  for (const char* key : {"time", "actor", "action", "target", "ip", "requestId"}) {
    if (const JsonValue& text = ValueAt(entry, key); !text.is_null()) {
      add(",", key, text);
    }
  }
  std::map<std::string_view, const JsonValue*> details;
  for (const auto& detail : MapAt(entry, "details")) {
    details[detail.key()] = &detail.value();
  }
  for (const auto& [key, text] : details) {
    add(key == details.begin()->first ? R"(,"details":{)" : ",", key, *text);
  }
  line += details.empty() ? "" : "}";
  line += ValueAt(entry, "redacted") == JsonValue(true) ? R"(,"redacted":true)" : "";
  add(",", "prev", ValueAt(entry, "prev"));
  add(",", "hash", ValueAt(entry, "hash"));
  return line + "}";
}

absl::StatusOr<ExportedEntry> EntryOfEvent(const JsonValue& event) {
  if (TextAt(event, "stream") == "audit" && ValueAt(event, "payload").is_string()) {
    return ExportedEntry::FromPayload(engine::FromHex(TextAt(event, "payload")).value_or(""));
  }
  const std::string raw_data = TextOr(event, "raw_data", TextAt(event, "unmapped.raw_data"));
  const bool is_ocsf = !raw_data.empty();
  if (!is_ocsf && ValueAt(event, "seq").is_null()) {
    return absl::DataLossError("the object is not an audit entry in valid JSON");
  }
  ASSIGN_OR_RETURN(auto entry, ExportedEntry::FromLine(is_ocsf ? raw_data : CanonicalLine(event)));
  // People read the event's fields, so those must say what the hashed bytes say.
  const bool agrees = JsonEquals(event, ParseCopiedJson(is_ocsf ? entry.Ocsf() : entry.line)) ||
                      (is_ocsf && JsonEquals(event, ParseCopiedJson(entry.EarlierOcsf())));
  if (!GUARD("export.event-fields", agrees)) {
    return absl::DataLossError(
        absl::StrFormat("audit entry %d: its fields differ from the hashed entry", entry.seq));
  }
  return entry;
}

absl::StatusOr<ExportedEntry> EntryOfObject(std::string_view object) {
  if (auto entry = ExportedEntry::FromLine(object); entry.ok()) {
    return entry;
  }
  const JsonValue json = ParseCopiedJson(object);
  const JsonValue& event = ValueAt(json, "event");
  if (event.is_null()) {
    return EntryOfEvent(json);
  }
  // The bytes in Splunk's envelope come first, because imported entries have other escapes.
  object.remove_suffix(1);
  auto entry = ExportedEntry::FromLine(object.substr(std::min(object.find('{', 1), object.size())));
  return entry.ok() && event.is_object() ? entry : EntryOfEvent(event);
}

// A receiver that stops can keep half an entry, which the sink then sends again. Such a piece is a
// fault only if no entry follows it, or if the next one does not fit.
absl::Status VisitCopiedEntries(std::streambuf& input, const EntryVisitor& visit,
                                std::uint64_t& line) {
  std::uint64_t cut_line = 0;
  for (CopiedObject object = NextCopiedObject(input, line); !object.text.empty();
       object = NextCopiedObject(input, line)) {
    if (!ResemblesCopiedEntry(object.text)) {
      continue;
    }
    if (!object.is_whole) {
      cut_line = cut_line == 0 ? object.line : cut_line;
      continue;
    }
    ASSIGN_OR_RETURN(const ExportedEntry entry, EntryOfObject(object.text));
    if (const absl::Status visited = visit(entry); !visited.ok()) {
      const std::string cut =
          cut_line == 0 ? "" : absl::StrFormat("; the entry on line %d is cut off", cut_line);
      return {visited.code(), engine::MessageOf(visited) + cut};
    }
    cut_line = 0;
  }
  line = cut_line == 0 ? line : cut_line;
  return cut_line == 0 ? absl::OkStatus() : absl::DataLossError("the entry is cut off");
}

}  // namespace

absl::Status ReadAuditCopy(const std::string& path, const EntryVisitor& visit) {
  RETURN_IF_ERROR(CheckFileSize(path, SIZE_MAX));  // A device would never end.
  const std::unique_ptr<gzFile_s, decltype(&gzclose)> file(gzopen(path.c_str(), "rbe"), gzclose);
  if (file == nullptr) {
    return FileUnreadable(path);
  }
  TextReader input("the file", [&] { return ReadCopiedBytes(file.get()); });
  std::uint64_t line = 1;
  const absl::Status visited = VisitCopiedEntries(input, visit, line);
  const absl::Status status = input.status().ok() ? visited : input.status();
  return {status.code(), absl::StrFormat("%s:%d: %s", path, line, engine::MessageOf(status))};
}

}  // namespace api::cli
