// Serves the console's files. The transport compresses them and adds the security headers.

#include "api/common/quoting.h"
#include "api/console/handlers.h"
#include "api/console/web_files.h"
#include "api/http/path_prefix.h"
#include "api/identity/base64.h"
#include "engine/base/sha256.h"

namespace api {
namespace {

const char* WebFileType(std::string_view name) {
  constexpr std::pair<const char*, const char*> kTypes[] = {
      {".html", "text/html; charset=utf-8"},
      {".js", "text/javascript; charset=utf-8"},
      {".css", "text/css; charset=utf-8"},
      {".svg", "image/svg+xml"},
      {".png", "image/png"}};
  for (const auto& [ending, type] : kTypes) {
    if (name.ends_with(ending)) {
      return type;
    }
  }
  return "application/octet-stream";
}

Response ShowWebFile(const char* type, std::string_view bytes, const std::string& tag,
                     const Call& call) {
  Response response;
  // The tag is weak because the compressed form shares it.
  response.With("ETag", "W/" + tag).With("Cache-Control", "no-cache");
  response.content_type = type;
  if (HasEntityTag(*call.request, tag)) {
    response.status = 304;
    return response.With("Vary", "Accept-Encoding");
  }
  response.body = bytes;
  return response;
}

}  // namespace

void AddConsolePages(Host& host, const Portal& portal) {
  std::map<std::string_view, std::string_view> files = WebFiles();
  // Relative links would fail at `/halo`, and behind a proxy that strips the prefix the server
  // cannot tell that address from `/halo/`.
  const std::string prefix = Substitute(PathPrefixOf(portal.base_url), {{"&", "&amp;"}});
  files["index.html"] = host.Keep<std::string>(
      Substitute(files["index.html"], {{"\"/console/", '"' + prefix + "/console/"}}));
  for (const auto& [name, bytes] : files) {
    const std::string tag = '"' + EncodeBase64Url(engine::Sha256Of(bytes).substr(0, 12)) + '"';
    host.routes.Add({{Method::kGet, name == "index.html" ? "/" : "/console/" + std::string(name),
                      Access::kPublic,
                      Immediate{std::bind_front(ShowWebFile, WebFileType(name), bytes, tag)}}});
  }
}

}  // namespace api
