// `halo devices enroll`: makes this machine a device without installing halod.

#include <array>

#include <absl/strings/str_format.h>
#include <re2/re2.h>
#include <unistd.h>

#include "api/cli/control/devices.h"
#include "api/cli/core/new_files.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api::cli {
namespace {

struct DeviceEnrollFlags {
  const ServerFlags* server = nullptr;
  std::string file = "halod.yaml";
};

struct EnrolledMachine {
  std::string config;
  std::string id;
  std::string token;
};

// Sends none of the user's credentials. The request is a GET if `body` is empty.
absl::StatusOr<std::string> CallAsMachine(const ServerFlags& server, const std::string& path,
                                          const std::string& token, const std::string& body) {
  ASSIGN_OR_RETURN(TransferRequest request, AuthorizedRequest(server, "/api/v1/" + path));
  request.headers = {{"Content-Type", "application/json"}};
  if (!token.empty()) {
    request.headers.emplace_back("Authorization", "Bearer " + token);
  }
  if (!body.empty()) {
    request.body = body;
  }
  ASSIGN_OR_RETURN(TransferAnswer answer, Transfer(request, std::atomic<bool>(false)));
  if (answer.status / 100 != 2) {
    const std::string why = TextAt(ParseJson(answer.body).value.value_or(nullptr), "error");
    return absl::AbortedError(absl::StrFormat("the server answered %d: %s", answer.status,
                                              Printable(why.substr(0, 1000))));
  }
  return std::move(answer.body);
}

absl::StatusOr<std::string> AskForEnrollmentToken(const ServerFlags& server) {
  ASSIGN_OR_RETURN(const JsonValue answer,
                   HavingMember("token", CallServer(server, "me/enrollments", "{}")));
  return TextAt(answer, "token");
}

absl::StatusOr<EnrolledMachine> EnrollWithToken(const ServerFlags& server,
                                                const std::string& token) {
  static const RE2 parts(R"((?s), device ([\w-]+),.*\ndeviceToken: ([\w-]+)\n)");
  const JsonObject body{{"token", token}, {"os", "linux"}, {"withoutAgent", true}};
  EnrolledMachine machine;
  ASSIGN_OR_RETURN(machine.config, CallAsMachine(server, "enroll", "", CanonicalJson(body)));
  if (!RE2::PartialMatch(machine.config, parts, &machine.id, &machine.token)) {
    return absl::DataLossError("the server's answer is not the configuration of a device");
  }
  return machine;
}

// Returns the device's ring and user.
absl::StatusOr<JsonValue> SendFirstReport(const ServerFlags& server, const std::string& token,
                                          const std::string& hostname) {
  ASSIGN_OR_RETURN(const std::string text, CallAsMachine(server, "fleet/ring", token, ""));
  JsonValue ring = ParseJson(text).value.value_or(nullptr);
  const JsonObject report{{"hostname", hostname}, {"ring", TextAt(ring, "ring")}};
  RETURN_IF_ERROR(CallAsMachine(server, "fleet/report", token, CanonicalJson(report)).status());
  return ring;
}

// The commands pass the token through a pipe, because other users can read a command line.
void PrintEnrolledMachine(const JsonValue& result, std::ostream& out) {
  const std::string file = ShellWord(TextAt(result, "file"));
  const auto fetch = [&](const char* route) {
    return absl::StrFormat(
        "  sed -n 's/^deviceToken: /Authorization: Bearer /p' <%s |\n    curl -sSH @- %s", file,
        ShellWord(TextAt(result, "server") + "/api/v1/fleet/" + route));
  };
  out << PrintableLines(absl::StrFormat(
      "%s is enrolled as device %s of %s, in the ring %s.\n"
      "%s holds its token. With that it reads its ring:\n\n%s\n\n"
      "It reads the signed kill list in the same way:\n\n%s | cut -d'\"' -f4 | base64 -d\n\n"
      "A device that stops reporting makes its user fail posture checks. If no agent will run\n"
      "here, end the trial with `halo devices revoke --mine %s`.\n",
      Printable(TextAt(result, "hostname")), TextAt(result, "id"),
      Printable(TextAt(result, "user")), Printable(TextAt(result, "ring")), file, fetch("ring"),
      fetch("killswitch"), TextAt(result, "id").substr(0, 8)));
}

absl::Status DevicesEnroll(const DeviceEnrollFlags& flags, Format format, std::ostream& out) {
  const ServerFlags& server = *flags.server;
  if (flags.file.empty() || flags.file == "-") {
    return absl::InvalidArgumentError("--out must name a new file");
  }
  ASSIGN_OR_RETURN(const std::string base, BaseUrl(server));
  ASSIGN_OR_RETURN(const std::string token, AskForEnrollmentToken(server));
  // The file comes before the device, so that no device is made whose token cannot be kept.
  NewFiles made;
  const auto file = made.Create(flags.file, NewFiles::kPrivate);
  if (!file.ok()) {
    return absl::FailedPreconditionError(engine::MessageOf(file.status()) +
                                         "; nothing was enrolled, so name another file with --out");
  }
  ASSIGN_OR_RETURN(const EnrolledMachine machine, EnrollWithToken(server, token));
  if (const absl::Status kept = NewFiles::Fill(*file, flags.file, machine.config); !kept.ok()) {
    return absl::DataLossError(
        absl::StrFormat("%s; the device's token is lost, so run `halo devices revoke --mine %s`",
                        engine::MessageOf(kept), machine.id));
  }
  made.Keep();
  std::array<char, 254> hostname = {};
  gethostname(hostname.data(), hostname.size() - 1);
  const auto ring = SendFirstReport(server, machine.token, hostname.data());
  if (!ring.ok()) {
    return absl::AbortedError(
        absl::StrFormat("device %s is enrolled and %s holds its token, but its report failed: %s",
                        machine.id, flags.file, engine::MessageOf(ring.status())));
  }
  return PrintResult(JsonObject{{"id", machine.id},
                                {"hostname", hostname.data()},
                                {"user", TextAt(*ring, "subject")},
                                {"ring", TextAt(*ring, "ring")},
                                {"file", flags.file},
                                {"server", base}},
                     format, out, PrintEnrolledMachine);
}

}  // namespace

void AddDeviceEnrollment(Command& devices, ServerFlags& server) {
  Command& enroll =
      devices.AddCommand("enroll", "enroll this machine as your device", "halo devices enroll");
  DeviceEnrollFlags& flags = enroll.Bind(DevicesEnroll);
  flags.server = &server;
  enroll.Add("--out", &flags.file, "a new file for the device's settings and token (halod.yaml)",
             {.value_name = "FILE"});
  AddServerFlags(enroll, server);
}

}  // namespace api::cli
