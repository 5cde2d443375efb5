// The command line and the variables of halo-shadow. A flag takes one dash or two.

#pragma once

#include <span>
#include <string>
#include <vector>

#include "api/shadow/replay.h"
#include "api/shadow/sealing.h"

namespace api::shadow {

struct Config {
  enum Command : unsigned { kServe = 1, kExportPairs = 2, kDecryptPairs = 4 };

  Command command = kServe;
  std::string message;  // The help or the version. If it is set, the program only prints it.

  std::string listen = "127.0.0.1:8090";
  std::string metrics_listen;
  std::string policy;
  std::string token_hash;
  std::string out = "pairs.jsonl";
  PairKeys keys;
  UpstreamHeaders upstream_headers;
  std::string database_url_file;
  bool auto_migrate = false;
  bool database_insecure_tls = false;
  std::string budget_scope = "default";
  std::size_t queue = 64;
  std::size_t workers = 4;
  engine::Duration retention = std::chrono::hours(720);
  std::optional<engine::Timestamp> confirmed_time;
  double budget_usd = 50;
  Prices prices;  // For the models that the policy has no price for.

  std::string input = "-";
  bool allow_plaintext = false;
};

// `args` are the words after the program's name. Blocks to read the files of keys and headers.
// Wrong use fails with kInvalidArgument.
absl::StatusOr<Config> ReadConfig(std::span<const std::string> args, const Variables& variables);

}  // namespace api::shadow
