// Address: where the database is, as a list of servers to try in turn.
//
// Thread-safe. Only ParseAddress blocks, to look for the files of certificate authorities.

#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

namespace engine::postgres::inline libhalo {

// One server: libpq's keywords and values.
using ServerParams = std::map<std::string, std::string>;

// Takes a connection URL apart: one entry a host, keepalive settings added where the URL has none.
// target_session_attrs becomes `any`, because server_picker.h asks each server itself.
//
// Each server must be this machine (a unix socket, `localhost`, a loopback address) or be reached
// with sslmode=verify-full, unless `insecure_tls`. Libpq's defaults and the environment (PGHOST,
// PGSSLMODE, ...) count as if they were written in the URL. Refused as well is what would weaken
// that unseen: an empty place in a list of hosts (the environment fills it), an encryption that
// takes the place of TLS or a TLS before 1.2, a service file, `options` that set anything but the
// search_path and the role, and of several hosts a standby.
//
// Fails with kInvalidArgument. No message contains the password. If a refused value comes from the
// environment, the message names its variable.
absl::StatusOr<std::vector<ServerParams>> ParseAddress(const std::string& url, bool insecure_tls,
                                                       const std::string& application_name);

// Returns the value of a keyword; empty if there is none.
std::string ParamOf(const ServerParams& params, const std::string& name);

// Returns the schemas of the search path that the server's `options` set, or nothing if they set
// none. `$user` stays as it is.
std::optional<std::vector<std::string>> SearchPathOf(const ServerParams& server);

// Returns the role that the server's `options` set; empty if they set none.
std::string RoleOf(const ServerParams& server);

// Whether libpq takes this `host` for a unix socket.
bool IsSocketPath(const std::string& host);

// `host:port/database` for messages.
std::string Describe(const ServerParams& server);

}  // namespace engine::postgres::inline libhalo
