// POST /api/v1/gateway/dlp/events: each finding of a gateway's scan becomes an audit entry.

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/control/devices/handlers.h"
#include "api/dispatch/commit.h"
#include "api/dispatch/idempotency.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxDlpBatchBytes = std::size_t{4} << 20;
constexpr std::size_t kMaxDlpEvents = 500;

// A gateway drops a whole batch that is refused, so texts that are only for show are cut instead.
constexpr std::pair<const char*, std::size_t> kDlpTexts[] = {
    {"at", 64},    {"chain", 1024},  {"harness", 64}, {"location", 256},
    {"ring", 128}, {"protocol", 64}, {"unit", 128}};

// Faults are noted in `event`.
std::map<std::string, std::string> DlpDetails(const JsonFields& event) {
  struct Form {
    const char* name;
    RE2 pattern;
  };
  static const Form forms[] = {{"kind", "secret|injection"},
                               {"action", "monitor|redact|block"},
                               {"direction", "request|response"},
                               {"detector", "[a-z0-9-]{1,64}"},
                               {"hash", "([0-9a-f]{8})?"}};
  std::map<std::string, std::string> details;
  // The forms keep the secret itself out of the audit, which is never erased.
  for (const auto& [name, form] : forms) {
    details[name] = event.Text(name);
    if (!GUARD("dlp.forms", RE2::FullMatch(details[name], form))) {
      event.Fail(absl::StrFormat("%s must match %s", name, form.pattern()));
    }
  }
  for (const auto& [name, max_bytes] : kDlpTexts) {
    details[name] = ShortenedToBytes(event.Text(name), max_bytes);
  }
  details["claimedGateway"] = ShortenedToBytes(event.Text("gateway"), 64);
  details["signals"] = ShortenedToBytes(JoinTexts(event.Texts("signals")), 1040);
  const std::int64_t score = event.Integer("score");
  details["score"] = score == 0 ? "" : std::to_string(score);
  details["toolData"] = event.Bool("toolData") ? "true" : "";
  std::erase_if(details, [](const auto& detail) { return detail.second.empty(); });
  return details;
}

// Counts the finished entries of one batch for the request that waits for them.
struct DlpProgress {
  engine::Mutex mutex;
  engine::CondVar changed;
  std::size_t finished ABSL_GUARDED_BY(mutex) = 0;
  std::size_t repeated ABSL_GUARDED_BY(mutex) = 0;
  absl::Status failure ABSL_GUARDED_BY(mutex);
};

// Appends one entry. Its key makes that happen once, even if the batch comes again to another
// replica after it was appended in part.
class DlpCommand final : public engine::Command {
 public:
  DlpCommand(engine::AuditDraft entry, const std::string& key, engine::Deadline deadline,
             std::shared_ptr<DlpProgress> progress)
      : entry_(std::move(entry)),
        key_{key, key},
        deadline_(deadline),
        progress_(std::move(progress)) {}

  engine::Deadline deadline() const override { return deadline_; }
  const engine::RetryKey* retry_key() const override { return &key_; }
  engine::Proposal Decide(const engine::DecideContext& /*context*/) override {
    return {.records = {}, .audit = entry_, .handling = {.audits_alone = true}};
  }
  std::string AnswerToKeep(const engine::CommandOutcome& /*outcome*/) override {
    return EncodeAnswer(NoContent());
  }
  void Finish(const engine::CommandOutcome& outcome) override {
    DlpProgress& progress = *progress_;
    engine::MutexLock lock(progress.mutex);
    ++progress.finished;
    progress.repeated += outcome.kind == engine::CommandOutcome::Kind::kRepeated ? 1 : 0;
    progress.failure.Update(outcome.why);
    progress.changed.Signal();
  }

 private:
  const engine::AuditDraft entry_;
  const engine::RetryKey key_;
  const engine::Deadline deadline_;
  const std::shared_ptr<DlpProgress> progress_;
};

// All entries are submitted at once, so that they share transactions. Blocks.
Response AppendDlpEntries(engine::Committer& committer, const Request& request,
                          const std::vector<engine::AuditDraft>& entries) {
  const std::string batch_hash = engine::Sha256Of(request.body());
  const auto shared = std::make_shared<DlpProgress>();
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::string key = engine::Sha256Of(absl::StrFormat("dlp %d %s", i, batch_hash));
    committer.Submit(std::make_unique<DlpCommand>(entries[i], key, request.deadline(), shared));
  }
  DlpProgress& progress = *shared;
  engine::MutexLock lock(progress.mutex);
  while (progress.finished < entries.size()) {
    progress.changed.Wait(progress.mutex);
  }
  // The gateway sends the batch again after a 503, but drops it after a 400, 413 or 422.
  if (!GUARD("dlp.acknowledged", progress.failure.ok())) {
    return ControlError(503, "the audit cannot be written: " + engine::MessageOf(progress.failure))
        .With("Retry-After", "5");
  }
  const bool is_duplicate = !entries.empty() && progress.repeated == entries.size();
  return JsonResponse(
      200, CanonicalJson(JsonObject{{"events", entries.size()}, {"duplicate", is_duplicate}}));
}

Response TakeDlpBatch(engine::Committer& committer, const Call& call) {
  if (call.request->body().size() > kMaxDlpBatchBytes) {
    return ControlError(413, "the batch exceeds 4 MiB");
  }
  const auto body = JsonFields::OfBody(call.request->body(), kMaxDlpBatchBytes, /*allow_nul=*/true);
  const std::string batch = body.Text("batch");
  const std::vector<JsonFields> events = body.Objects("events");
  // An unknown member may then be the events under a wrong name, which a 200 would lose.
  if (!body.Has("events")) {
    body.RefuseUnknown({"batch"});
  }
  if (!body.fault().empty()) {
    return ControlError(400, body.Refusal());
  }
  if (batch.empty() || batch.size() > 64 || events.size() > kMaxDlpEvents) {
    return ControlError(422, "a batch needs an id of 1 to 64 bytes, and may have 500 events");
  }
  std::vector<engine::AuditDraft> entries;
  for (const JsonFields& event : events) {
    const std::string subject = ShortenedToBytes(event.Text("subject"), 256);
    engine::AuditDraft entry =
        AuditDraftOf(call, "dlp." + event.Text("kind"), subject.empty() ? "anonymous" : subject,
                     DlpDetails(event));
    if (!body.fault().empty()) {
      return ControlError(422, absl::StrFormat("events[%d]: %s", entries.size(), body.fault()));
    }
    // All gateways share the token, so none can prove its name.
    entry.actor = "gateway:unverified";
    entry.details["batch"] = batch;
    entries.push_back(std::move(entry));
  }
  return AppendDlpEntries(committer, *call.request, entries);
}

}  // namespace

Route DlpEventsRoute(Host& host, const GatewayGate& gateways) {
  constexpr char kDlpPath[] = "/api/v1/gateway/dlp/events";
  if (!gateways.Opens("dlp")) {
    return {Method::kPost, kDlpPath, Access::kPublic,
            Immediate{[](const Call&) { return ControlError(404, "dlp audit not configured"); }}};
  }
  // One batch at a time leaves room for kills in the committer's queue.
  return {Method::kPost, kDlpPath, Access::kGateway,
          Blocking{&host.Keep<Workers>(1, 256),
                   std::bind_front(TakeDlpBatch, std::ref(host.store.committer()))}};
}

}  // namespace api
