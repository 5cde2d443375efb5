// Shows experiments with their verdicts.

#include "api/control/policy/handlers.h"
#include "api/http/problem.h"
#include "api/policy/evidence/run.h"
#include "api/policy/evidence/verdicts_file.h"
#include "api/policy/views.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "projections/documents.h"

namespace api {
namespace {

// A verdict that cannot be read is left out, so that the experiment can still be seen and killed.
class VerdictLookup {
 public:
  VerdictLookup(const std::string& file, const LatestView& view)
      : documents_(view.Get<projections::Documents>().value_or(nullptr)) {
    if (auto rows = evidence::ReadVerdicts(file); rows.ok()) {
      filed_ = *std::move(rows);
    } else {
      engine::Log(engine::Severity::kWarning, "the verdicts file is ignored",
                  {{"error", engine::MessageOf(rows.status())}});
    }
  }

  // Returns the newer of the store's and the file's report as JSON, or "" if neither has one.
  std::string Find(const std::string& experiment) const {
    const projections::Document* document =
        documents_ == nullptr ? nullptr : documents_->Find({evidence::kVerdictKind, experiment});
    const auto stored = evidence::Report::Decode(document == nullptr ? "" : document->body);
    const auto filed = filed_.find(experiment);
    if (filed != filed_.end() &&
        (!stored.ok() || filed->second.evaluated_at > stored->evaluated_at)) {
      return filed->second.Encode();
    }
    return stored.ok() ? stored->Encode() : "";
  }

 private:
  const projections::Documents* documents_;
  evidence::ReportsByName filed_;
};

std::string EncodedRun(const PolicyCall& call, const std::string& experiment) {
  const auto run = evidence::ExperimentRun::In(*call.view.ptr(), experiment).value_or(std::nullopt);
  return run ? CanonicalJson(run->ToJson()) : "";
}

}  // namespace

Response ListExperiments(const std::string& verdicts_file, const PolicyCall& call) {
  const VerdictLookup verdicts(verdicts_file, call.view);
  Response response;
  JsonWriter json(response.body);
  json.BeginArray();
  for (const policy::Experiment& experiment : call.policy.experiments) {
    WriteExperiment(experiment, json, verdicts.Find(experiment.name),
                    EncodedRun(call, experiment.name));
  }
  json.EndArray();
  return response;
}

Response ShowExperiment(const std::string& verdicts_file, const PolicyCall& call) {
  const auto* experiment = call.policy.FindExperiment(call.request.PathParameter("name"));
  if (experiment == nullptr) {
    return ControlError(404, "experiment not found");
  }
  Response response;
  JsonWriter json(response.body);
  WriteExperiment(*experiment, json, VerdictLookup(verdicts_file, call.view).Find(experiment->name),
                  EncodedRun(call, experiment->name));
  return response;
}

}  // namespace api
