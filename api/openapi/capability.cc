#include "api/openapi/capability.h"

#include <boost/json/serialize.hpp>

#include "api/common/quoting.h"
#include "api/dispatch/kind_catalog.h"
#include "api/openapi/control_plane.h"
#include "api/openapi/document.h"
#include "api/openapi/page.h"

namespace api {
namespace {

// The page has a style of its own and needs nothing else from anywhere.
constexpr std::string_view kPagePolicy =
    "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'";

Response ShowApi(const Call& call) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("id").String("hyperfleet");
  json.Key("kind").String("API");
  json.Key("href").String(call.request->path());
  json.Key("version").String(kVersion);
  json.Key("build_time").String(kBuildTime);
  json.EndObject();
  return response;
}

// The server's URL is the only `url` of a document that is `/`.
std::string WithServerPath(const std::string& document, const std::string& path_prefix) {
  if (path_prefix.empty()) {
    return document;
  }
  const std::string url = YamlString(path_prefix);
  return Substitute(document,
                    {{R"("url":"/")", R"("url":)" + url}, {R"(url: "/")", "url: " + url}});
}

// Keeps the resource API's document and its page for the newest kinds. Thread-safe.
class ResourceDocument {
 public:
  ResourceDocument(const Host& host, std::string path_prefix, bool has_specs)
      : catalog_(host.kinds),
        has_specs_(has_specs),
        is_served_(MayServeResources(host)),
        path_prefix_(std::move(path_prefix)) {}

  // Blocks while the document of new kinds is made.
  Response Get(const engine::View& view, bool wants_page) {
    const KindsPtr kinds = catalog_.Load(view).value_or(catalog_.Newest());
    const engine::MutexLock lock(mutex_);
    if (std::exchange(kinds_, kinds) != kinds) {
      const Kinds& shown = is_served_ ? *kinds : catalog_.of_file();
      const JsonObject document = has_specs_
                                      ? OpenApiDocument(shown.registry, kVersion, shown.schemas)
                                      : OpenApiDocument(shown.registry, kVersion);
      json_ = JsonResponse(200, WithServerPath(boost::json::serialize(document), path_prefix_));
      page_ = TextResponse(200, OpenApiPage(document));
      page_.content_type = "text/html; charset=utf-8";
      page_.With("Content-Security-Policy", std::string(kPagePolicy));
      page_.With("X-Content-Type-Options", "nosniff");
    }
    return wants_page ? page_ : json_;
  }

 private:
  KindCatalog& catalog_;
  const bool has_specs_;
  const bool is_served_;
  const std::string path_prefix_;
  engine::Mutex mutex_;
  KindsPtr kinds_ ABSL_GUARDED_BY(mutex_);
  Response json_ ABSL_GUARDED_BY(mutex_);
  Response page_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

void InstallOpenApi(Host& host, const std::string& path_prefix) {
  auto& typed = host.Keep<ResourceDocument>(host, path_prefix, /*has_specs=*/true);
  // The schemas of specs are for those who may read resources.
  const bool may_anybody_read = host.admission.is_open() && !host.admission.has_tenants();
  auto& anonymous = may_anybody_read
                        ? typed
                        : host.Keep<ResourceDocument>(host, path_prefix, /*has_specs=*/false);
  auto& pool = host.Keep<Workers>(1, std::size_t{256});
  const auto read = [&](bool wants_page) {
    const auto show = [&typed, &anonymous, wants_page](const Call& call,
                                                       const LatestView& view) -> ReadAnswer {
      ResourceDocument& document = call.caller.May(Access::kResources) ? typed : anonymous;
      return [&document, wants_page, view](const auto& /*gone*/) {
        return document.Get(*view.ptr(), wants_page);
      };
    };
    // As a stream, it gives no cursor to a caller without a credential.
    return Read{.show = show, .is_stream = true, .pool = &pool};
  };
  host.routes.Add({{Method::kGet, kApiPath, Access::kPublic, Immediate{ShowApi}}});
  host.routes.AddWithOptionalCredential(
      {Method::kGet, kOpenApiPath, Access::kPublic, read(/*wants_page=*/false)});
  host.routes.AddWithOptionalCredential(
      {Method::kGet, kOpenApiPagePath, Access::kPublic, read(/*wants_page=*/true)});
  host.routes.Add({
      {Method::kGet, "/api/v1/openapi.json", Access::kPublic, Immediate{[path_prefix](const Call&) {
         return JsonResponse(200, WithServerPath(ControlPlaneJson(), path_prefix));
       }}},
      {Method::kGet, "/api/v1/openapi.yaml", Access::kPublic, Immediate{[path_prefix](const Call&) {
         return Response{
             200, "application/yaml", {}, WithServerPath(ControlPlaneYaml(), path_prefix)};
       }}},
  });
}

}  // namespace api
