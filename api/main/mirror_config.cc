#include "api/main/mirror_config.h"

#include "api/import/import.h"
#include "api/main/database_url.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/foreign_session.h"

namespace api {

absl::StatusOr<std::shared_ptr<mirror::Mirror>> ConfigureMirror(const Settings& settings,
                                                                ServerOptions& server) {
  const std::optional<Settings::Value> file = settings.Find("mirror-url-file");
  if (!file) {
    return nullptr;
  }
  const auto options = ReadMirrorDatabase(settings);
  auto connector = options.ok() ? engine::postgres::ForeignConnector(*options) : options.status();
  RETURN_IF_ERROR(importing::At(file->source, connector.status()));
  auto mirror = std::make_shared<mirror::Mirror>(*std::move(connector));
  server.backend_metrics = [mirror, others = server.backend_metrics](Samples& samples) {
    if (others) {
      others(samples);
    }
    mirror->AddMetrics(samples);
  };
  return mirror;
}

}  // namespace api
