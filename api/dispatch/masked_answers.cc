#include "api/dispatch/masked_answers.h"

#include "api/common/json_path.h"
#include "api/dispatch/intent.h"
#include "api/http/gzip.h"
#include "api/spec_schema/passwords.h"
#include "engine/base/log_format.h"
#include "schemas/text_mask.h"

namespace api {
namespace {

// Parsing takes many times the memory of the text.
constexpr std::size_t kMostMaskedValues = 1'000'000;

class AnswerMasker {
 public:
  explicit AnswerMasker(KindsPtr kinds) : kinds_(std::move(kinds)) {}

  // The console hides a whole spec if it gets no mask, as in an answer that is too large or deep.
  void AddTo(std::string& body) {
    if (engine::EstimateJsonValues(body) > kMostMaskedValues) {
      return;
    }
    JsonParse parsed = ParseJson(body, JsonNumbers::kExact, /*allow_nul=*/true);
    if (parsed.value) {
      Visit(*parsed.value, "");
      if (has_changed_) {
        body = CanonicalJson(*parsed.value);
      }
    }
  }

 private:
  // The states in the plan of an undo have the kind of their change.
  void Visit(JsonValue& value, const std::string& outer_kind) {
    if (JsonArray* items = value.if_array()) {
      for (JsonValue& item : *items) {
        Visit(item, outer_kind);
      }
    } else if (JsonObject* object = value.if_object()) {
      const std::string kind = TextOr(value, "kind", outer_kind);
      // Only Halo's own members lead on, because users choose the names within a spec or a schema.
      for (const char* key : {"items", "resource", "restored_with", "changes", "from", "to",
                              "status", "conditions", "waitsFor"}) {
        if (JsonValue* inner = object->if_contains(key)) {
          Visit(*inner, kind);
        }
      }
      AddMask(*object, kind);
      MaskMessage(*object);
    }
  }

  void AddMask(JsonObject& object, const std::string& kind) {
    JsonObject mask;
    for (const std::string_view key : {"spec", "labels", "data", "metadata"}) {
      if (const JsonValue* part = object.if_contains(key)) {
        const auto schema = key == "spec" ? kinds_->schemas.Find(kind) : nullptr;
        mask[key] = schemas::MaskOf(*part, words_, PasswordsIn(schema.get(), *part));
      }
    }
    if (!mask.empty()) {
      object["secrets"] = std::move(mask);
      has_changed_ = true;
    }
  }

  void MaskMessage(JsonObject& object) {
    const std::string whole(TextIn(object, "message"));
    if (const std::string shown = messages_.Text(whole); shown != whole) {
      object["message"] = shown;
      object["unmaskedMessage"] = whole;
      has_changed_ = true;
    }
  }

  const KindsPtr kinds_;
  const schemas::SensitiveWords words_ = MaskedWords();
  schemas::TextMask messages_{words_};
  bool has_changed_ = false;
};

class MaskingSink : public AnswerSink, public std::enable_shared_from_this<MaskingSink> {
 public:
  MaskingSink(const Call& call, Workers& workers, const KindCatalog& kinds, Dispatcher::Post post,
              Responder responder)
      : request_(call.request),
        tenant_(call.tenant_name),
        workers_(workers),
        kinds_(kinds),
        post_(std::move(post)),
        responder_(std::move(responder)) {}

  void Answer(Response response) override {
    if (response.status / 100 != 2 || response.body.empty()) {
      return responder_.Answer(std::move(response));
    }
    response_ = std::move(response);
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
    AnswerMasker(kinds_.Newest()).AddTo(response_.body);
    CompressFor(*request_, response_.With("Vary", kMaskHeader));
    responder_.Answer(std::move(response_));
  }

  const RequestPtr request_;
  const std::string tenant_;
  Workers& workers_;
  const KindCatalog& kinds_;
  const Dispatcher::Post post_;
  Responder responder_;
  Response response_;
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

Responder WithMasks(const Call& call, Workers& workers, const KindCatalog& kinds,
                    Dispatcher::Post post, Responder responder) {
  return Responder(
      std::make_shared<MaskingSink>(call, workers, kinds, std::move(post), std::move(responder)));
}

}  // namespace api
