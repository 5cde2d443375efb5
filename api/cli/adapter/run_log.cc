#include "api/cli/adapter/run_log.h"

#include <algorithm>
#include <utility>

#include "api/cli/adapter/run_secrets.h"
#include "api/cli/adapter/subprocess.h"
#include "api/cli/core/flags.h"
#include "api/cli/core/terminal.h"
#include "api/common/shortened.h"
#include "engine/audit/audit_text.h"
#include "engine/base/text.h"
#include "schemas/text_mask.h"

namespace api::cli::adapter {
namespace {

constexpr std::chrono::seconds kLongRunTime(5);
// The first two limits apply to each stream of a run.
constexpr std::size_t kMaxLoggedBytes = std::size_t{256} << 10;
constexpr std::size_t kMaxLoggedLines = 2000;
constexpr std::size_t kMaxLoggedLineBytes = 2000;

// Splits one stream into lines.
class StreamLog {
 public:
  StreamLog(const char* stream, const std::vector<std::string>& secrets,
            const RunLog::LineHandler& on_line)
      : stream_(stream),
        secrets_(secrets),
        on_line_(on_line),
        mask_(MaskFlags().words(), secrets) {}

  void Add(const std::string& bytes) {
    text_ += bytes;
    // The data of a report is masked by its structure, which needs all of it.
    if (stream_ == std::string_view("stdout") &&
        engine::Trim(WithoutByteOrderMark(text_), " \t\r\n").starts_with('{')) {
      return;
    }
    PassWholeLines();
  }

  // A line that was cut may end in half a secret, so it is left out.
  void End(bool was_cut) {
    if (done_ == 0 &&
        ParseJson(engine::ValidAuditText(WithoutByteOrderMark(text_)), JsonNumbers::kExact).ok()) {
      Pass(MaskedOutput(text_, secrets_));
    } else {
      text_ += was_cut ? "" : "\n";
      PassWholeLines();
    }
    if (was_cut || lines_ > kMaxLoggedLines) {
      on_line_(stream_, "(the rest of this output is not logged)");
    }
  }

 private:
  void PassWholeLines() {
    for (std::size_t end = 0;
         lines_ <= kMaxLoggedLines && (end = text_.find('\n', done_)) != std::string::npos;
         done_ = end + 1) {
      Pass(MaskedLine(text_.substr(done_, end - done_), mask_));
    }
  }

  void Pass(const std::string& masked) {
    const std::string line = Printable(masked);
    if (!engine::Trim(line).empty() && ++lines_ <= kMaxLoggedLines) {
      on_line_(stream_, ShortenedToBytes(line, kMaxLoggedLineBytes));
    }
  }

  const char* const stream_;
  const std::vector<std::string>& secrets_;
  const RunLog::LineHandler& on_line_;
  schemas::TextMask mask_;
  std::string text_;
  std::size_t done_ = 0;  // This many bytes of the text have been passed on.
  std::size_t lines_ = 0;
};

}  // namespace

RunLog::RunLog(std::vector<std::string> secrets, LineHandler on_line,
               std::function<void()> on_long_run)
    : secrets_(std::move(secrets)),
      on_line_(std::move(on_line)),
      on_long_run_(std::move(on_long_run)),
      thread_("run-log", [this] { PassLinesOn(); }) {}

RunLog::~RunLog() {
  const engine::MutexLock lock(mutex_);
  has_ended_ = true;
  changed_.Signal();
}

void RunLog::Add(std::string_view bytes, Inbox& inbox) {
  const engine::MutexLock lock(mutex_);
  inbox.unread += bytes.substr(0, kMaxLoggedBytes - std::min(inbox.total_bytes, kMaxLoggedBytes));
  inbox.total_bytes += bytes.size();
  changed_.Signal();
}

void RunLog::PassLinesOn() {
  StreamLog output_log("stdout", secrets_, on_line_);
  StreamLog errors_log("stderr", secrets_, on_line_);
  auto long_run = engine::Deadline::After(kLongRunTime);
  Inbox output;
  Inbox errors;
  for (bool has_ended = false; !has_ended;) {
    {
      const engine::MutexLock lock(mutex_);
      if (!has_ended_ && output_.unread.empty() && errors_.unread.empty()) {
        changed_.WaitUntil(mutex_, long_run);
      }
      output = {std::exchange(output_.unread, {}), output_.total_bytes};
      errors = {std::exchange(errors_.unread, {}), errors_.total_bytes};
      has_ended = has_ended_;
    }
    errors_log.Add(errors.unread);
    output_log.Add(output.unread);
    if (!has_ended && long_run.HasPassed()) {
      long_run = engine::Deadline::Infinite();
      on_long_run_();
    }
  }
  errors_log.End(errors.total_bytes > kMaxLoggedBytes);
  output_log.End(output.total_bytes > kMaxLoggedBytes);
}

}  // namespace api::cli::adapter
