// libcurl ignores SSL_CERT_FILE and SSL_CERT_DIR, and takes one file of authorities only. So all
// sources are joined in memory.

#include "api/http_client/authorities.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>

#include <absl/strings/str_format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "api/http_client/curl_rules.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::uintmax_t kMaxAuthorityFileBytes = std::uintmax_t{16} << 20;

// Certificates in PEM. Most occur in several sources, and each costs time to parse.
using Authorities = std::set<std::string>;

// `source` is the setting that names the file.
absl::Status ReadAuthorityFile(const char* source, const std::string& path, Authorities& found) {
  const auto refuse = [&](const std::string& why) {
    return absl::UnavailableError(absl::StrFormat("%s %s cannot be used: %s", source, path, why));
  };
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error || size > kMaxAuthorityFileBytes) {
    return refuse(error ? error.message() : "it is larger than 16 MiB");
  }
  std::string text(size, '\0');
  if (!std::ifstream(path).read(text.data(), static_cast<std::streamsize>(size))) {
    return refuse("it cannot be read");
  }
  constexpr std::string_view kEnd = "CERTIFICATE-----";
  bool has_one = false;
  for (std::size_t begin = text.find("-----BEGIN "); begin != std::string::npos;) {
    const std::size_t next = text.find("-----BEGIN ", begin + 1);
    const std::string_view block = std::string_view(text).substr(begin, next - begin);
    if (const std::size_t end = block.find(kEnd, block.find("-----END "));
        end != std::string_view::npos) {
      found.emplace(block.substr(0, end + kEnd.size()));
      has_one = true;
    }
    begin = next;
  }
  return has_one ? absl::OkStatus() : refuse("it holds no certificate in PEM");
}

// The files need no hashed names. Folders also hold other files, which are skipped.
absl::Status ReadAuthorityFolders(const std::string& list, Authorities& found) {
  bool has_folder = false;
  std::istringstream folders(list);
  for (std::string folder; std::getline(folders, folder, ':');) {
    std::error_code error;
    std::filesystem::directory_iterator file(folder, error);
    has_folder = has_folder || !error;
    for (; !error && file != std::filesystem::directory_iterator(); file.increment(error)) {
      ReadAuthorityFile("SSL_CERT_DIR", file->path().string(), found).IgnoreError();
    }
  }
  return has_folder ? absl::OkStatus()
                    : absl::UnavailableError(absl::StrFormat(
                          "SSL_CERT_DIR %s cannot be used: it names no readable folder", list));
}

bool IsReadableCertificate(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(
      PEM_read_bio_X509_AUX(input.get(), nullptr, nullptr, nullptr), X509_free);
  ERR_clear_error();
  return certificate != nullptr;
}

// Every connection meets the same fault, so each is logged once.
void WarnOfSkippedAuthorities(const absl::Status& fault) {
  static auto* const mutex = new engine::Mutex();
  static auto* const logged = new std::set<std::string>();
  const engine::MutexLock lock(*mutex);
  if (!fault.ok() && logged->insert(engine::MessageOf(fault)).second) {
    engine::Log(engine::Severity::kWarning, "some certificate authorities are skipped",
                {{"cause", engine::MessageOf(fault)}});
  }
}

// The variables only add authorities and may be meant for another program, so a fault in them must
// not stop the calls to servers that the system trusts.
void AddAuthoritiesOfVariables(const std::string& file, const std::string& folders,
                               Authorities& found) {
  Authorities added;
  if (!file.empty()) {
    WarnOfSkippedAuthorities(ReadAuthorityFile("SSL_CERT_FILE", file, added));
  }
  if (!folders.empty()) {
    WarnOfSkippedAuthorities(ReadAuthorityFolders(folders, added));
  }
  for (const std::string& certificate : added) {
    // libcurl would refuse all certificates for one that is damaged.
    if (found.contains(certificate) || IsReadableCertificate(certificate)) {
      found.insert(certificate);
    } else {
      WarnOfSkippedAuthorities(
          absl::UnavailableError("a certificate of SSL_CERT_FILE or SSL_CERT_DIR cannot be read"));
    }
  }
}

struct AuthoritySources {
  std::string file;
  std::string folders;
};

AuthoritySources& ProcessAuthorities() {
  static auto* const sources = new AuthoritySources();
  return *sources;
}

}  // namespace

void TrustAuthoritiesOf(const std::function<const char*(const char*)>& variable) {
  const auto text = [&variable](const char* name) {
    const char* value = variable(name);
    return value == nullptr ? "" : value;
  };
  ProcessAuthorities() = {text("SSL_CERT_FILE"), text("SSL_CERT_DIR")};
}

absl::Status TrustAuthorities(CURL* curl, const TransferRequest& request) {
  const auto& [file, folders] = ProcessAuthorities();
  if ((file.empty() && folders.empty()) || OriginOfUrl(request.url).scheme != "https") {
    return absl::OkStatus();
  }
  Authorities found;
  if (!request.ca_file.empty()) {
    RETURN_IF_ERROR(ReadAuthorityFile("the CA file", request.ca_file, found));
  }
  const char* system_file = nullptr;
  curl_easy_getinfo(curl, CURLINFO_CAINFO, &system_file);
  if (system_file != nullptr) {
    ReadAuthorityFile("the system's file", system_file, found).IgnoreError();
  }
  AddAuthoritiesOfVariables(file, folders, found);
  if (found.empty()) {
    return absl::OkStatus();
  }
  std::string pem;
  for (const std::string& certificate : found) {
    pem.append(certificate).append("\n");
  }
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
  curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
  curl_easy_setopt(curl, CURLOPT_PROXY_CAINFO_BLOB, &blob);
  return absl::OkStatus();
}

std::string CurlErrorText(CURLcode code) {
  return code == CURLE_SSL_CACERT_BADFILE ? "a certificate of the CA file cannot be read"
                                          : curl_easy_strerror(code);
}

}  // namespace api
