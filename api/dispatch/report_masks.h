// ReportMasks hides the secrets of a resource's specs in what its adapters have reported, and in
// the conditions that quote them. One thread; Of blocks while it reads a resource's history, which
// it does at most once for each.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "api/dispatch/kind_catalog.h"
#include "api/spec_schema/spec_secrets.h"
#include "projections/resources/image.h"
#include "schemas/text_mask.h"

namespace api {

class ReportMasks {
 public:
  // `journal` must outlive it.
  ReportMasks(engine::Journal& journal, engine::ViewPtr view, KindsPtr kinds,
              schemas::SensitiveWords words);

  // The result is valid until a call for another resource. It knows only the usual forms of secrets
  // if the view lacks the resource, and hides everything if the history could not be read.
  schemas::TextMask& Of(std::string_view resource_id);

  // Says why the store did not answer. It is not asked again after that.
  const absl::Status& status() const { return status_; }
  const Kinds& kinds() const { return *kinds_; }
  const schemas::SensitiveWords& words() const { return words_; }

 private:
  std::optional<SecretValues> SecretsOf(std::string_view resource_id);
  std::optional<SecretValues> ReadEarlier(const projections::ResourceEntry& resource,
                                          const SpecSchema* schema, const SecretValues& present);

  engine::Journal& journal_;
  const engine::ViewPtr view_;
  const KindsPtr kinds_;
  const schemas::SensitiveWords words_;
  // The keys are ids. Each has the secrets that only the resource's earlier specs have.
  std::map<std::string_view, std::optional<SecretValues>> earlier_;
  std::string last_id_;
  std::optional<schemas::TextMask> last_;
  absl::Status status_;
};

}  // namespace api
