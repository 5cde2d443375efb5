// The parts of `halo init` (docs/operate/install.md): the user's answers, and the texts that follow
// from them. One thread.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "projections/registry.h"

namespace api::cli::init {

inline constexpr char kLocalUrl[] = "http://127.0.0.1:8080";

struct InitFlags {
  std::string directory;
  std::string url;
  std::string org;
  std::string issuer;
  std::string client_id;
  std::optional<std::string> client_secret_file;
  std::vector<std::string> admin_groups;
  std::vector<std::string> allowed_domains;
  std::optional<std::string> database_url_file;
  bool insecure_tls = false;
  std::vector<std::string> kinds;
  bool no_stock_kinds = false;
};

// The answers, checked and with their defaults.
struct Setup {
  std::string directory;  // It is absolute and has no slash at the end.
  std::string data_dir;   // It is unused if there is a database.
  std::string url;
  std::string org;
  std::string issuer;
  std::string client_id;
  std::string client_secret;
  std::vector<std::string> admin_groups;
  std::vector<std::string> allowed_domains;
  std::string database_url;
  bool insecure_tls = false;
  std::string store_id;  // It is empty if a store that was there already has none yet.
  std::vector<projections::EntityDescriptor> kinds;
  bool has_stock_kinds = true;
  bool is_service = false;  // halo.service will run the server.

  bool is_behind_proxy() const { return url.starts_with("https:"); }
  std::string PathOf(const std::string& name) const { return directory + "/" + name; }
};

// Reads the flags and their files, and asks on a terminal if there are no flags. Blocks. Fails with
// kInvalidArgument for a wrong flag, and never quotes a secret.
absl::StatusOr<Setup> ReadSetup(const InitFlags& flags, const std::string& directory);

struct File {
  std::string name;  // It is relative to the directory.
  std::string text;
  bool is_secret = false;
};

// Returns all files but halo.yaml, with new keys and tokens.
absl::StatusOr<std::vector<File>> FilesOf(const Setup& setup);
// Returns the text of halo.yaml.
std::string ServerSettings(const Setup& setup);

// Makes the store unless it exists, and returns its id. Blocks.
absl::StatusOr<std::string> MakeStore(const Setup& setup);

}  // namespace api::cli::init
