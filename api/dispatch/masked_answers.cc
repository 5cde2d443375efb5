#include "api/dispatch/masked_answers.h"

#include "api/common/json_path.h"
#include "api/dispatch/intent.h"
#include "api/dispatch/read_job.h"
#include "api/dispatch/report_masks.h"
#include "api/http/gzip.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/log_format.h"

namespace api {
namespace {

// Parsing takes many times the memory of the text.
constexpr std::size_t kMostMaskedValues = 1'000'000;

class AnswerMasker {
 public:
  AnswerMasker(const KindCatalog& kinds, engine::ViewPtr view)
      : reports_(kinds.store().journal(), std::move(view), kinds.Newest(), MaskedWords()) {}

  // The console hides a whole spec if it gets no mask, as in an answer that is too large or deep.
  // A list of reports does not name its resource, so `id` is the one in the request's path.
  void AddTo(std::string& body, const std::string& id) {
    if (engine::EstimateJsonValues(body) > kMostMaskedValues) {
      return;
    }
    JsonParse parsed = ParseJson(body, JsonNumbers::kExact, /*allow_nul=*/true);
    if (parsed.value) {
      Visit(*parsed.value, "", id);
      if (has_changed_) {
        body = CanonicalJson(*parsed.value);
      }
    }
  }

 private:
  // The states in the plan of an undo have the kind of their change.
  void Visit(JsonValue& value, const std::string& outer_kind, const std::string& outer_id) {
    if (JsonArray* items = value.if_array()) {
      for (JsonValue& item : *items) {
        Visit(item, outer_kind, outer_id);
      }
    } else if (JsonObject* object = value.if_object()) {
      const std::string kind = TextOr(value, "kind", outer_kind);
      const std::string id = TextOr(value, "resource.id", TextOr(value, "id", outer_id));
      // Only Halo's own members lead on, because users choose the names within a spec or a schema.
      for (const char* key : {"items", "resource", "restored_with", "changes", "from", "to",
                              "status", "conditions", "waitsFor"}) {
        if (JsonValue* inner = object->if_contains(key)) {
          Visit(*inner, kind, id);
        }
      }
      AddMask(value, kind, id);
      MaskCondition(*object, id);
    }
  }

  void AddMask(JsonValue& value, const std::string& kind, const std::string& id) {
    JsonObject& object = value.get_object();
    JsonObject mask = MaskOfKind(value, reports_.words()).get_object();
    for (const std::string_view key : {"spec", "labels"}) {
      if (const JsonValue* part = object.if_contains(key)) {
        const auto schema = key == "spec" ? reports_.kinds().schemas.Find(kind) : nullptr;
        mask[key] = schemas::MaskOf(*part, reports_.words(), PasswordsIn(schema.get(), *part));
      }
    }
    for (const std::string_view key : {"data", "metadata"}) {
      if (const JsonValue* part = object.if_contains(key)) {
        mask[key] = schemas::MaskOf(*part, reports_.Of(id));
      }
    }
    if (!mask.empty()) {
      object["secrets"] = std::move(mask);
      has_changed_ = true;
    }
  }

  void MaskCondition(JsonObject& object, const std::string& id) {
    if (const std::string whole(TextIn(object, "message")); MaskText(object, "message", id)) {
      object["unmaskedMessage"] = whole;
    }
    // Other reasons are what people have said about their changes.
    if (object.contains("type")) {
      MaskText(object, "reason", id);
    }
  }

  // Returns whether the text has secrets.
  bool MaskText(JsonObject& object, std::string_view key, const std::string& id) {
    const std::string whole(TextIn(object, key));
    const std::string shown = whole.empty() ? whole : reports_.Of(id).Text(whole);
    if (shown != whole) {
      object[key] = shown;
      has_changed_ = true;
    }
    return shown != whole;
  }

  ReportMasks reports_;
  bool has_changed_ = false;
};

class MaskingSink : public AnswerSink, public std::enable_shared_from_this<MaskingSink> {
 public:
  MaskingSink(const std::shared_ptr<RouteJob>& job, Workers& workers, const KindCatalog& kinds,
              Dispatcher::Post post)
      : request_(job->call.request),
        tenant_(job->call.tenant_name),
        read_(std::holds_alternative<Read>(job->route->action)
                  ? std::static_pointer_cast<ReadJob>(job)
                  : nullptr),
        workers_(workers),
        kinds_(kinds),
        post_(std::move(post)),
        responder_(std::move(job->responder)) {}

  void Answer(Response response) override {
    if (response.status / 100 != 2 || response.body.empty()) {
      return responder_.Answer(std::move(response));
    }
    response_ = std::move(response);
    // A report of the past repeats the secrets of that time.
    const auto read = read_.lock();
    const bool has_resources = read != nullptr && read->view != nullptr &&
                               read->view->Find(schemas::kResourcesStream) != nullptr;
    view_ = has_resources ? read->view : kinds_.store().main().Last();
    // A long read's thread must not queue short work.
    post_([self = shared_from_this()] {
      if (!self->workers_.Run([self] { self->Finish(); }, Work::kShort, self->tenant_)) {
        self->responder_.Answer(StoreFailure(
            *self->request_, absl::ResourceExhaustedError("the workers' queue is full")));
      }
    });
  }

  void Abandon() override { const Responder dropped = std::move(responder_); }
  bool Gone() const override { return responder_.Gone(); }

 private:
  void Finish() {
    AnswerMasker(kinds_, view_).AddTo(response_.body, std::string(request_->PathParameter("id")));
    CompressFor(*request_, response_.With("Vary", kMaskHeader));
    responder_.Answer(std::move(response_));
  }

  const RequestPtr request_;
  const std::string tenant_;
  const std::weak_ptr<ReadJob> read_;  // It owns this sink.
  Workers& workers_;
  const KindCatalog& kinds_;
  const Dispatcher::Post post_;
  Responder responder_;
  Response response_;
  engine::ViewPtr view_;
};

}  // namespace

schemas::SensitiveWords MaskedWords() {
  const auto logged = engine::MaskedLogFields();
  return logged.empty() ? schemas::ParseSensitiveWords(engine::kDefaultMaskedFields)
                        : schemas::SensitiveWords(logged.begin(), logged.end());
}

bool WantsMasks(Access access, const Request& request) {
  return IsAboutResources(access) && request.Header(kMaskHeader) == "true" &&
         (!IsMutation(request) || IsDryRun(request));
}

void AddMasksToAnswer(const std::shared_ptr<RouteJob>& job, Workers& workers,
                      const KindCatalog& kinds, Dispatcher::Post post) {
  job->responder = Responder(std::make_shared<MaskingSink>(job, workers, kinds, std::move(post)));
}

}  // namespace api
