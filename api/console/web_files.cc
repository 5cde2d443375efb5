#include "api/console/web_files.h"

#include "api/console/web_generated.h"

namespace api {

std::map<std::string_view, std::string_view> WebFiles() {
  std::map<std::string_view, std::string_view> files;
  for (const web::EmbeddedFile& file : web::kEmbeddedFiles) {
    files[file.name] = file.bytes;
  }
  return files;
}

}  // namespace api
