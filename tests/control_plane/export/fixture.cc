#include "tests/control_plane/export/fixture.h"

#include <absl/strings/str_format.h>

#include "tests/support/certificate.h"
#include "tests/support/exposition.h"

namespace plane {

void ExportPlane::SetUp() {
  Plane::SetUp();
  flags.clear();
  portal.clear();
  const support::Certificate made = Must(support::MakeCertificate());
  tls = {Write("tls.crt", made.certificate), Write("tls.key", made.key)};
}

void ExportPlane::AddSink(const std::string& name, api::JsonObject fields) {
  fields.insert({{"name", name}, {"type", "webhook"}, {"caFile", tls.cert_file}});
  sinks.push_back(std::move(fields));
  flags["audit-config"] =
      Write("audit.json",
            R"({"export":{"batchSize":3,"pollIntervalSeconds":1,"maxBackoffSeconds":1,"sinks":)" +
                api::CanonicalJson(sinks) + "}}");
}

void ExportPlane::Act(int count) {
  for (int i = 0; i < count; ++i) {
    const std::string path = absl::StrFormat("/api/v1/experiments/exp-%d/kill", ++actions_);
    ASSERT_EQ((i % 2 == 0 ? a() : b()).Post(path, R"({"reason":"é > \"}\" \\"})").Said(), "200");
  }
}

std::string ExportPlane::Shown(const std::string& pointer) {
  return b().Get("/api/v1/audit/sinks").At(pointer);
}

bool ExportPlane::Reaches(int seq, int sink) {
  return Eventually(
      [&] { return Shown(absl::StrFormat("/sinks/%d/cursor/seq", sink)) == std::to_string(seq); });
}

double ExportPlane::Metric(Replica& replica, const std::string& name, const std::string& label,
                           const std::string& value) {
  return Must(support::Exposition::Parse(replica.Get("/metrics").body))
      .Value(name, {{label, value}})
      .value();
}

void ExportPlane::EditEntry(int seq, const std::string& from, const std::string& to) {
  const std::string texts = absl::StrFormat("'%s', '%s'", from, to);
  const std::string sql = absl::StrFormat(
      "update halo_journal set record = %s where stream_id = 1 and position = %d",
      GetParam() == "Files"
          ? "cast(replace(record, " + texts + ") as blob)"
          : "convert_to(replace(convert_from(record, 'UTF8'), " + texts + "), 'UTF8')",
      seq);
  if (GetParam() == "Files") {
    ASSERT_EQ(Shell("sqlite3 -cmd '.timeout 9000' " + store->data_dir() + "/*.db \"" + sql + '"'),
              "0 ");
  } else {
    Must(support::Sql(store->owner_url(), sql));
  }
}

std::string ExportPlane::Shell(const std::string& command) {
  const support::Finished run =
      Must(support::RunProcess({.argv = {"sh", "-c", R"(halo() { "$PROGRAM" "$@"; }; )" + command},
                                .env = {"PROGRAM=" + support::Program("halo"),
                                        "STORE=" + store->flags()[0] + "=" + store->flags()[1]},
                                .working_directory = PathOf("")},
                               engine::Deadline::After(std::chrono::minutes(1))));
  return std::to_string(run.exit.code) + " " + run.out + run.err;
}

}  // namespace plane
