// Portal: the settings of `--portal-config` (docs/reference/portal-file.md).

#pragma once

#include <map>
#include <string>

#include <absl/status/statusor.h>

namespace api::proposals {
struct Repository;
}  // namespace api::proposals

namespace api {

// A setting that was not given is empty. The server never changes a Portal after its start, so any
// thread may read it.
struct Portal {
  std::string base_url;  // It has no trailing slash.
  std::string support_url;

  std::string registry;  // `HOST[:PORT]/REPOSITORY`
  bool registry_plain_http = false;
  std::string registry_user;
  std::string registry_password_file;  // Some registries issue passwords that last only hours.
  std::string release_key_pem;         // The public key in `pubKeyFile`.

  std::string halod_url;                            // A template with {os} and {arch}.
  std::map<std::string, std::string> halod_sha256;  // Lower-case hex by `<os>-<arch>`.
  std::string devcontainer_feature;
  std::string devcontainer_image;
  std::string codespaces_url;  // A template with {ring} and {user}.
  std::string coder_url;       // A template with {ring} and {user}.

  std::string policy_repo_dir;
  std::string policy_subdir;
  std::string policy_base = "main";
  std::string forge;
  std::string forge_url;
  std::string forge_token_file;

  // These are the trimmed contents of the secret files. Never log them.
  std::string session_key;
  std::string oidc_client_secret;
  std::string registry_password;

  // The file with the bearer token that an issuer wants for its keys, by the issuer's URL. The
  // policy cannot name it: whoever edits the policy could then have any file sent anywhere.
  std::map<std::string, std::string> issuer_token_files;
};

// Reads and checks the file and the files that it names. Blocks. An error has a line for each key
// at fault, and never quotes a secret.
absl::StatusOr<Portal> LoadPortal(const std::string& path);

// Returns the clone for pull requests. Its directory is empty if there is none. Never blocks.
proposals::Repository CloneOf(const Portal& portal, const std::string& served_directory);

}  // namespace api
