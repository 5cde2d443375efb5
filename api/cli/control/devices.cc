// `halo devices`.

#include "api/cli/control/devices.h"

#include <sstream>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/style.h"
#include "api/cli/core/terminal.h"
#include "api/common/quoting.h"
#include "api/identity/user_id.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr std::size_t kShortestDevicePrefix = 4;
constexpr std::size_t kDeviceCandidatesShown = 20;

struct DeviceFlags {
  ServerFlags server;
  std::string name;
  bool mine = false;
  std::string reason;
  std::optional<std::string> user;
  std::string state;
  std::optional<std::string> search;
  bool wide = false;
};

std::string DeviceState(const JsonValue& device) {
  if (FlagAt(device, "revoked")) {
    return "revoked";
  }
  const auto expiry = engine::ParseTimestamp(TextAt(device, "expiresAt"));
  return expiry && *expiry < engine::SystemClock().Now() ? "expired" : "active";
}

absl::StatusOr<JsonArray> FetchDevices(const ServerFlags& server, bool with_hosts) {
  ASSIGN_OR_RETURN(JsonValue devices,
                   CallServer(server, with_hosts ? "devices?hostname=true" : "devices"));
  if (!devices.is_array()) {
    return absl::DataLossError("the server's answer is not a list of devices");
  }
  return std::move(devices.get_array());
}

// Returns them in the form of FetchDevices.
absl::StatusOr<JsonArray> FetchOwnDevices(const ServerFlags& server) {
  ASSIGN_OR_RETURN(const JsonValue own, HavingMember("devices", CallServer(server, "me/devices")));
  JsonArray devices;
  for (const JsonValue& entry : ListAt(own, "devices")) {
    JsonObject device = MapAt(entry, "device");
    device["hostname"] = TextAt(entry, "last.hostname");
    devices.emplace_back(std::move(device));
  }
  return devices;
}

// A machine that was enrolled again has left dead records with its host name, and they do not count
// beside a live one.
std::vector<const JsonValue*> DevicesCalled(const JsonArray& devices, const std::string& name) {
  const std::string wanted = engine::LowerCase(name);
  const auto has_name = [&wanted](const JsonValue& device) {
    return !wanted.empty() && engine::LowerCase(TextAt(device, "hostname")) == wanted;
  };
  const bool is_live = std::ranges::any_of(devices, [&has_name](const JsonValue& device) {
    return has_name(device) && DeviceState(device) == "active";
  });
  std::vector<const JsonValue*> found;
  for (const JsonValue& device : devices) {
    if ((has_name(device) && (!is_live || DeviceState(device) == "active")) ||
        (wanted.size() >= kShortestDevicePrefix && TextAt(device, "id").starts_with(wanted))) {
      found.push_back(&device);
    }
  }
  return found;
}

absl::Status RefuseAmbiguousDevice(const std::string& name, std::vector<const JsonValue*> found) {
  std::string text =
      absl::StrFormat("%s fits %d devices; name one by its id:", Printable(name), found.size());
  found.resize(std::min(found.size(), kDeviceCandidatesShown));
  for (const JsonValue* device : found) {
    text += "\n  " + Printable(JoinTexts({TextAt(*device, "id"), TextOr(*device, "hostname", "-"),
                                          TextAt(*device, "userID"), DeviceState(*device),
                                          "last seen " + Cell(*device, "lastSeen")},
                                         "  "));
  }
  return absl::FailedPreconditionError(text);
}

using DeviceCall = std::function<absl::StatusOr<JsonValue>(const std::string& id)>;

// Makes `call` for the device that the user means. A whole id comes first and needs no list, so
// no device can take another's place by reporting that id as its host name.
absl::StatusOr<JsonValue> CallForDevice(const DeviceFlags& flags, const DeviceCall& call) {
  absl::StatusOr<JsonValue> by_id =
      absl::InvalidArgumentError("no device has this id or host name; `halo devices` lists them");
  // The check keeps a name from changing the path of the request.
  if (policy::IsValidName(engine::LowerCase(flags.name))) {
    by_id = call(flags.name);
    if (!IsRefusalWith(by_id.status(), 404)) {
      return by_id;
    }
  }
  ASSIGN_OR_RETURN(const JsonArray devices, flags.mine
                                                ? FetchOwnDevices(flags.server)
                                                : FetchDevices(flags.server, /*with_hosts=*/true));
  std::vector<const JsonValue*> found = DevicesCalled(devices, flags.name);
  if (found.empty()) {
    return by_id;
  }
  if (!GUARD("cli.one-device", found.size() == 1)) {
    return RefuseAmbiguousDevice(flags.name, std::move(found));
  }
  ASSIGN_OR_RETURN(const std::string id, PathSegment(TextAt(*found.front(), "id")));
  return call(id);
}

bool PassesDeviceFilters(const DeviceFlags& flags, const JsonValue& device) {
  const std::string user = TextAt(device, "userID");
  if ((flags.user && CanonicalUser(*flags.user) != CanonicalUser(user)) ||
      (!flags.state.empty() && flags.state != DeviceState(device))) {
    return false;
  }
  if (!flags.search) {
    return true;
  }
  const std::string text =
      CanonicalUser(JoinTexts({TextAt(device, "id"), user, TextAt(device, "hostname")}, " "));
  std::istringstream words(CanonicalUser(*flags.search));
  return std::all_of(
      std::istream_iterator<std::string>(words), std::istream_iterator<std::string>(),
      [&text](const std::string& word) { return text.find(word) != std::string::npos; });
}

absl::Status DevicesList(const DeviceFlags& flags, Format format, std::ostream& out) {
  const bool with_hosts = flags.wide || flags.user || flags.search || !flags.state.empty() ||
                          (format == Format::kText && IsTerminalStream(out));
  ASSIGN_OR_RETURN(JsonArray all, FetchDevices(flags.server, with_hosts));
  JsonArray devices;
  for (JsonValue& device : all) {
    if (PassesDeviceFilters(flags, device)) {
      devices.push_back(std::move(device));
    }
  }
  if (format == Format::kJson) {
    PrintJsonLine(devices, out);
    return absl::OkStatus();
  }
  TableRows rows = {{"ID", "HOST", "USER", "STATE", "ENROLLED", "LAST SEEN"}};
  for (const JsonValue& device : devices) {
    rows.push_back({TextAt(device, "id"), TextAt(device, "hostname"), TextAt(device, "userID"),
                    DeviceState(device), TextAt(device, "createdAt"), TextAt(device, "lastSeen")});
  }
  if (!with_hosts) {
    for (std::vector<std::string>& row : rows) {
      row.erase(row.begin() + 1);
    }
  }
  PrintTable(std::move(rows), out);
  return absl::OkStatus();
}

absl::Status DevicesShow(const DeviceFlags& flags, Format format, std::ostream& out) {
  const auto show = [&flags](const std::string& id) {
    return CallServer(flags.server, "devices/" + id);
  };
  ASSIGN_OR_RETURN(const JsonValue answer, CallForDevice(flags, show));
  if (format == Format::kJson) {
    PrintJsonLine(answer, out);
    return absl::OkStatus();
  }
  PrintTable({{"id", TextAt(answer, "device.id")},
              {"user", TextAt(answer, "device.userID")},
              {"groups", Cell(answer, "device.groups")},
              {"state", DeviceState(ValueAt(answer, "device"))},
              {"enrolled", TextAt(answer, "device.createdAt")},
              {"expires", TextAt(answer, "device.expiresAt")},
              {"last seen", TextAt(answer, "device.lastSeen")},
              {"reports", std::to_string(ListAt(answer, "history").size())},
              {"hostname", TextAt(answer, "last.hostname")},
              {"ring", TextAt(answer, "last.ring")},
              {"release", TextAt(answer, "last.digest")},
              {"drift", JoinTexts(NamesAt(answer, "last.drift"))},
              {"last error", TextAt(answer, "last.lastError")}},
             out);
  return absl::OkStatus();
}

absl::Status DevicesRevoke(const DeviceFlags& flags, Format format, std::ostream& out) {
  std::string revoked;
  const auto revoke = [&flags, &revoked](const std::string& id) {
    revoked = id;
    return CallServer(flags.server, (flags.mine ? "me/devices/" : "devices/") + id + "/revoke",
                      CanonicalJson(JsonObject{{"reason", flags.reason}}));
  };
  const absl::Status status = CallForDevice(flags, revoke).status();
  if (!flags.mine && IsRefusalWith(status, 403)) {
    return absl::AbortedError(engine::MessageOf(status) +
                              "; to revoke a device of your own, add --mine");
  }
  RETURN_IF_ERROR(status);
  if (format == Format::kJson) {
    PrintJsonLine(JsonObject{{"id", revoked}, {"revoked", true}}, out);
  } else {
    out << "device " << revoked << " is revoked\n";
  }
  return absl::OkStatus();
}

void AddDeviceFilters(Command& command, DeviceFlags& flags) {
  command.Add("--user", &flags.user, "only the devices of this user");
  command.Add("--state", &flags.state, "only the devices in this state",
              {.choices = {"active", "expired", "revoked"}});
  command.Add("--search", &flags.search, "only those whose id, host name or user has these words");
  command.Add("--wide", &flags.wide, "show host names also in a pipe or in JSON");
}

}  // namespace

void AddDeviceCommands(Command& halo) {
  constexpr char kNameHelp[] = "its id, the first 4 or more characters of that, or its host name";
  Command& devices = halo.AddCommand("devices", "enroll, list, show or revoke devices",
                                     "halo devices --server https://halo.example.com");
  auto& flags = devices.Bind(DevicesList);
  AddDeviceFilters(devices, flags);
  AddDeviceEnrollment(devices, flags.server);
  Command& list =
      devices.AddCommand("list", "list devices", "halo devices list --user dana@example.com");
  AddDeviceFilters(list, list.Bind(DevicesList, flags));
  Command& show = devices.AddCommand("show", "show a device and its last report",
                                     "halo devices show dana-laptop");
  show.Add("DEVICE", &show.Bind(DevicesShow, flags).name, kNameHelp, {.required = true});
  Command& revoke = devices.AddCommand("revoke", "revoke a device's credential",
                                       "halo devices revoke dana-laptop --reason stolen");
  revoke.Add("DEVICE", &revoke.Bind(DevicesRevoke, flags).name, kNameHelp, {.required = true});
  revoke.Add("--mine", &flags.mine, "revoke a device of your own, which needs no role");
  revoke.Add("--reason", &flags.reason, "why, for the audit; up to 500 characters");
  for (Command* command : {&devices, &list, &show, &revoke}) {
    AddServerFlags(*command, flags.server);
  }
}

}  // namespace api::cli
