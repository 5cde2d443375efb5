#include "api/cli/resources/undo_span.h"

#include <iostream>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/terminal.h"
#include "api/cli/resources/history.h"
#include "api/cli/resources/targets.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"

namespace api::cli::resources {
namespace {

double PositionIn(const std::string& etag) {
  static const RE2 number(R"((\d+))");
  double position = 0;
  return RE2::PartialMatch(etag, number, &position) ? position : 0;
}

// Only admins get X-Halo-Tx, but the history tells every caller the transaction and the actor.
JsonValue HistoryItemOf(ResourceClient& client, const Reply& written) {
  const auto is_it = [position = PositionIn(written.etag)](const JsonValue& item) {
    // The answer to a removal has no tag.
    return position == 0 ? TextAt(item, "action") == "remove"
                         : NumberAt(item, "position") == position;
  };
  const std::string path = "resources/" + PercentEncode(TextAt(written.body, "id"));
  const JsonValue history = ReadHistory(client, path, is_it).value_or(nullptr);
  const JsonArray& items = ListAt(history, "items");
  return !items.empty() && is_it(items.back()) ? items.back() : JsonValue();
}

}  // namespace

void UndoSpan::Add(const Reply& written, const std::string& etag_before) {
  // A request that changed nothing has the tag of an earlier write.
  if (!written.etag.empty() && PositionIn(written.etag) == PositionIn(etag_before)) {
    return;
  }
  last_ = written;
  if (!first_) {
    first_ = written;
  }
}

void UndoSpan::PrintCommand(ResourceClient& client, const ClientFlags& flags) const {
  if (!first_) {
    return;
  }
  const JsonValue first = HistoryItemOf(client, *first_);
  const JsonValue last = first.is_null() ? first : HistoryItemOf(client, last_);
  if (last.is_null()) {
    std::cerr << "`halo undo` takes this back; `halo history` shows the actor and the time\n";
    return;
  }
  std::cerr << absl::StrFormat(
      "to take this back: halo undo --actor %s --since %.0f --until %.0f --reason 'wrong "
      "apply'%s\n",
      Printable(ShellWord(TextAt(first, "actor"))), NumberAt(first, "tx"), NumberAt(last, "tx"),
      ConnectionOptions(flags));
}

}  // namespace api::cli::resources
