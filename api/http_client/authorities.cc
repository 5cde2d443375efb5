// libcurl ignores SSL_CERT_FILE and SSL_CERT_DIR, and takes only one file of authorities. So each
// source is added to OpenSSL's store when a connection begins.

#include "api/http_client/authorities.h"

#include <filesystem>
#include <memory>
#include <set>
#include <sstream>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <re2/re2.h>

#include "api/common/text_file.h"
#include "api/http_client/curl_rules.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxAuthorityFileBytes = std::size_t{16} << 20;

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

// OpenSSL's loader of whole files would drop all certificates for one that is damaged, or for files
// that were joined without a line break. So it gets one certificate at a time.
absl::Status AddAuthorityFile(const std::string& path, X509_STORE* store) {
  static const auto* const block = new RE2(
      R"((-----BEGIN [\w ]*CERTIFICATE-----[^-]*[^-\s])\s*(-----END [\w ]*CERTIFICATE-----))");
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path, kMaxAuthorityFileBytes));
  re2::StringPiece rest(text);
  bool has_one = false;
  for (std::string pem, end; RE2::FindAndConsume(&rest, *block, &pem, &end);) {
    pem += "\n" + end;
    const std::unique_ptr<BIO, decltype(&BIO_free)> input(
        BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509_AUX(input.get(), nullptr, nullptr, nullptr), X509_free);
    if (certificate != nullptr && X509_STORE_add_cert(store, certificate.get()) == 1) {
      has_one = true;
    } else {
      ERR_clear_error();
      WarnOfAuthorities(path, absl::DataLossError(path + " has a damaged certificate"));
    }
  }
  return has_one ? absl::OkStatus() : absl::NotFoundError(path + " has no certificate in PEM");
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

// The variables may be meant for another program, so only a fault in `ca_file` stops the call.
CURLcode AddAuthorities(CURL* curl, void* context, void* ca_file) {
  X509_STORE* const store = SSL_CTX_get_cert_store(static_cast<SSL_CTX*>(context));
  const auto& [file, folders] = ProcessAuthorities();
  std::set<std::string> files = FilesOfAuthorityFolders(folders);
  const char* system_file = nullptr;
  curl_easy_getinfo(curl, CURLINFO_CAINFO, &system_file);
  files.insert(system_file == nullptr ? "" : system_file);
  for (const std::string& each : files) {
    AddAuthorityFile(each, store).IgnoreError();  // Folders also hold other files.
  }
  if (!file.empty() && !files.contains(file)) {
    WarnOfAuthorities("SSL_CERT_FILE", AddAuthorityFile(file, store));
  }
  const std::string path = static_cast<const char*>(ca_file);
  const absl::Status added = path.empty() ? absl::OkStatus() : AddAuthorityFile(path, store);
  WarnOfAuthorities("the CA file", added);
  return added.ok() ? CURLE_OK : CURLE_SSL_CACERT_BADFILE;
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
  // libcurl would fail on a machine without the system's file, or replace the store by a cached
  // one.
  curl_easy_setopt(curl, CURLOPT_CAINFO, nullptr);
  curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO, nullptr);
  curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, 0L);
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_FUNCTION, AddAuthorities);
  curl_easy_setopt(curl, CURLOPT_SSL_CTX_DATA, request.ca_file.c_str());
}

std::string CurlErrorText(CURLcode code) {
  return code == CURLE_SSL_CACERT_BADFILE ? "a certificate of the CA file cannot be read"
                                          : curl_easy_strerror(code);
}

}  // namespace api
