// libcurl ignores SSL_CERT_FILE and SSL_CERT_DIR, and takes only one file of authorities. So
// OpenSSL loads the others into its store when a connection begins.

#include "api/http_client/authorities.h"

#include <filesystem>
#include <set>
#include <sstream>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "api/common/text_file.h"
#include "api/http_client/curl_rules.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxAuthorityFileBytes = std::size_t{16} << 20;
constexpr char kUnusable[] = " is missing, unreadable or no valid PEM file";

struct AuthoritySources {
  std::string file;
  std::string folders;
};

AuthoritySources& ProcessAuthorities() {
  static auto* const sources = new AuthoritySources();
  return *sources;
}

// Every connection meets the same fault, so each is logged once.
void WarnOfAuthorities(const std::string& source, const absl::Status& fault) {
  static auto* const mutex = new engine::Mutex();
  static auto* const logged = new std::set<std::string>();
  const engine::MutexLock lock(*mutex);
  if (!fault.ok() && logged->insert(engine::MessageOf(fault)).second) {
    engine::Log(engine::Severity::kWarning, "some certificate authorities cannot be used",
                {{"source", source}, {"cause", engine::MessageOf(fault)}});
  }
}

absl::Status AddAuthorityFile(const std::string& path, X509_STORE* store) {
  RETURN_IF_ERROR(CheckFileSize(path, kMaxAuthorityFileBytes));
  const bool is_loaded = X509_STORE_load_file(store, path.c_str()) == 1;
  ERR_clear_error();
  return is_loaded ? absl::OkStatus() : absl::NotFoundError(path + kUnusable);
}

// OpenSSL's own search of a folder would find only the files with hashed names. The system's folder
// has several links to each file, so the result has the links' targets.
std::set<std::string> FilesOfAuthorityFolders(const std::string& list) {
  namespace fs = std::filesystem;
  std::set<std::string> files;
  std::istringstream folders(list);
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::error_code error;
    for (fs::directory_iterator file(folder, error), end; file != end; file.increment(error)) {
      if (file->is_regular_file(error)) {
        files.insert(fs::canonical(*file, error));
      }
    }
  }
  if (files.empty() && !list.empty()) {
    WarnOfAuthorities("SSL_CERT_DIR", absl::NotFoundError(list + " has no readable file"));
  }
  return files;
}

// The variables may be meant for another program, so a fault in them stops no call.
CURLcode AddAuthorities(CURL* curl, void* context, void* /*unused*/) {
  X509_STORE* const store = SSL_CTX_get_cert_store(static_cast<SSL_CTX*>(context));
  const auto& [file, folders] = ProcessAuthorities();
  std::set<std::string> files = FilesOfAuthorityFolders(folders);
  const char* system_file = nullptr;
  curl_easy_getinfo(curl, CURLINFO_CAINFO, &system_file);
  if (system_file != nullptr && !files.contains(system_file)) {
    AddAuthorityFile(system_file, store).IgnoreError();
  }
  for (const std::string& each : files) {
    const absl::Status added = AddAuthorityFile(each, store);
    // Folders also hold other files.
    if (each.ends_with(".pem") || each.ends_with(".crt")) {
      WarnOfAuthorities("SSL_CERT_DIR", added);
    }
  }
  if (!file.empty() && !files.contains(file)) {
    WarnOfAuthorities("SSL_CERT_FILE", AddAuthorityFile(file, store));
  }
  return CURLE_OK;
}

}  // namespace

void TrustAuthoritiesOf(const std::function<const char*(const char*)>& variable) {
  const auto text = [&variable](const char* name) {
    const char* value = variable(name);
    return value == nullptr ? "" : value;
  };
  ProcessAuthorities() = {text("SSL_CERT_FILE"), text("SSL_CERT_DIR")};
}

void TrustAuthorities(CURL* curl, const TransferRequest& request) {
  // The system's folder of certificates stays in use.
  if (!request.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, request.ca_file.c_str());
  }
  if (const auto& [file, folders] = ProcessAuthorities(); file.empty() && folders.empty()) {
    return;
  }
  // libcurl would fail on a machine without the system's file, or replace the store by a cached
  // one.
  if (request.ca_file.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, nullptr);
  }
  curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, nullptr);
  curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, 0L);
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, AddAuthorities);
}

std::string CurlErrorText(CURLcode code, const std::string& ca_file) {
  return code == CURLE_SSL_CACERT_BADFILE && !ca_file.empty() ? "the CA file " + ca_file + kUnusable
                                                              : curl_easy_strerror(code);
}

}  // namespace api
