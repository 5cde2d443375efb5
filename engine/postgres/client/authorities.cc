#include "engine/postgres/client/authorities.h"

#include <array>

#include <glob.h>
#include <libpq-fe.h>
#include <openssl/x509.h>
#include <pwd.h>
#include <unistd.h>

namespace engine::postgres::inline libhalo {
namespace {

constexpr char kSystemAuthorities[] = "system";

bool LibpqKnowsSystemAuthorities() {
  return PQlibVersion() >= 160000;
}

bool FileExists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

std::string& ChosenAuthorityFile() {
  static auto* const path = new std::string();
  return *path;
}

// Some versions of libpq find the home folder as a shell does, and others ask only the account.
bool HomeHasAuthorities() {
  const std::string file = "/.postgresql/root.crt";
  passwd entry{};
  passwd* account = nullptr;
  std::array<char, 4096> texts{};
  getpwuid_r(geteuid(), &entry, texts.data(), texts.size(), &account);
  glob_t found{};
  const bool is_under_tilde = glob(("~" + file).c_str(), GLOB_TILDE_CHECK, nullptr, &found) == 0;
  globfree(&found);
  return is_under_tilde || (account != nullptr && FileExists(account->pw_dir + file));
}

std::string FileOfSystemAuthorities() {
  if (!ChosenAuthorityFile().empty()) {
    return ChosenAuthorityFile();
  }
  // OpenSSL's own path is a link that a small image may lack.
  const char* own = X509_get_default_cert_file();
  return FileExists(own) ? own : "/etc/ssl/certs/ca-certificates.crt";
}

}  // namespace

void SetMachineAuthorityFile(const char* path) {
  ChosenAuthorityFile() = path == nullptr ? "" : path;
}

void ChooseAuthorities(bool must_verify, ServerParams& server) {
  const std::string named = ParamOf(server, "sslrootcert");
  // A libpq that knows this value refuses every weaker mode with it. An older one takes it for a
  // missing file, and connects.
  const bool implies_verification =
      named == kSystemAuthorities && (must_verify || LibpqKnowsSystemAuthorities());
  server.emplace("sslmode", implies_verification ? "verify-full" : "prefer");
  // Anybody can get a certificate from a public authority, so the host's name must count too.
  if (server["sslmode"] == "verify-full" &&
      (named == kSystemAuthorities || (named.empty() && !HomeHasAuthorities()))) {
    server["sslrootcert"] =
        LibpqKnowsSystemAuthorities() ? kSystemAuthorities : FileOfSystemAuthorities();
  }
}

std::string WithAuthorityAdvice(std::string message) {
  const std::size_t advice = message.find("\nEither provide the file");
  if (advice == std::string::npos &&
      message.find("certificate verify failed") == std::string::npos) {
    return message;
  }
  message.resize(advice != std::string::npos ? advice : message.find_last_not_of('\n') + 1);
  return message + "; name the authority of the database's certificate with sslrootcert=FILE";
}

}  // namespace engine::postgres::inline libhalo
