// Imports what the real server of Halos wrote, and repeats the reads that it answered. An answer
// must have every member of the recorded one, apart from recorded_differences.txt.
//
// The data is not in this repository. The tests are skipped unless $HALO_TEST_DATA/halos or
// ../shared/data/halos has it.

#include <cmath>
#include <filesystem>
#include <sstream>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/common/json_path.h"
#include "api/common/text_file.h"
#include "api/control/people/cookie.h"
#include "api/identity/base64.h"
#include "api/identity/secrets.h"
#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

using api::JsonValue;
using api::ListAt;
using api::TextAt;
using api::ValueAt;

std::string RecordedFile(const std::string& name) {
  return Must(api::ReadTextFile(HALO_SOURCE_ROOT "/tests/control_plane/import/" + name));
}

bool IsKnownDifference(const std::string& place) {
  static const RE2 known([] {
    std::istringstream lines(RecordedFile("recorded_differences.txt"));
    std::string any;
    for (std::string line; std::getline(lines, line);) {
      if (!line.empty() && !line.starts_with('#')) {
        any += (any.empty() ? "" : "|") + line;
      }
    }
    return any;
  }());
  return RE2::FullMatch(place, known);
}

// Halo keeps times in UTC, and to the microsecond. Sums of dollars differ in their last bits.
bool IsSameScalar(const JsonValue& recorded, const JsonValue& answered) {
  if (recorded.is_number() && answered.is_number()) {
    return std::abs(api::NumberAt(recorded, "") - api::NumberAt(answered, "")) < 1e-9;
  }
  const auto time = engine::ParseTimestamp(TextAt(recorded, ""));
  return recorded == answered || (time && time == engine::ParseTimestamp(TextAt(answered, "")));
}

void ExpectAsRecorded(const std::string& place, const JsonValue& recorded,
                      const JsonValue& answered) {
  if (IsKnownDifference(place)) {
    return;
  }
  if (recorded.is_object() && answered.is_object()) {
    for (const auto& member : recorded.get_object()) {
      const JsonValue* other = answered.get_object().if_contains(member.key());
      ExpectAsRecorded(place + "/" + std::string(member.key()), member.value(),
                       other == nullptr ? JsonValue("<absent>") : *other);
    }
  } else if (recorded.is_array() && answered.is_array() &&
             recorded.get_array().size() == answered.get_array().size()) {
    for (std::size_t i = 0; i < recorded.get_array().size(); ++i) {
      ExpectAsRecorded(place + "/" + std::to_string(i), recorded.at(i), answered.at(i));
    }
  } else if (!IsSameScalar(recorded, answered)) {
    ADD_FAILURE() << place << "\n  Halos: " << api::CanonicalJson(recorded).substr(0, 600)
                  << "\n  Halo:  " << api::CanonicalJson(answered).substr(0, 600);
  }
}

// Returns the members of a toggle's document that a list of toggles shows only in short.
JsonValue PayloadOfRecordedToggle(const JsonValue& toggle) {
  const std::string hook =
      R"({"hooks":[{"event":"PostToolUse","matcher":"Edit|Write","command":"/bin/true"}]})";
  const std::map<std::string, std::string> payloads = {
      {"format-hook", R"({"harnesses":{"claude-code":)" + hook + R"(,"codex":)" + hook + "}}"},
      {"github-mcp", R"({"harnesses":{"claude-code":{"mcpServers":[)"
                     R"({"name":"github","url":"https://api.githubcopilot.com/mcp/"}]}}})"},
      {"sonnet-next-route",
       R"({"routes":{"sonnet":{"upstream":"anthropic-direct","model":"claude-sonnet-5-5"}}})"}};
  return api::ParseJson(payloads.at(TextAt(toggle, "name"))).value.value();
}

class RecordedHalosTest : public Importing {
 protected:
  void SetUp() override {
    const char* const root = std::getenv("HALO_TEST_DATA");
    data_ = std::string(root != nullptr ? root : HALO_SOURCE_ROOT "/../shared/data") + "/halos/";
    if (!std::filesystem::exists(data_)) {
      GTEST_SKIP() << data_ << " does not exist";
    }
    Importing::SetUp();
  }

  std::string DataFile(const std::string& name) const { return data_ + name; }

  static std::string OutputOf(const std::vector<std::string>& argv) {
    const std::string outcome = Outcome({argv});
    EXPECT_THAT(outcome, testing::StartsWith("0 "));
    return outcome.substr(2);
  }

  std::string ImportArchive(const std::string& name) const {
    std::filesystem::create_directory(PathOf("source"));
    OutputOf({"tar", "-xzf", DataFile(name), "-C", PathOf("source")});
    support::ProcessOptions command = Command();
    command.env = clock_;
    return Outcome(command);
  }

  std::string ImportDump(const std::string& name) const {
    const std::string url = Must(support::SharedCluster().CreateDatabase("halos"));
    OutputOf({"psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-d", url, "-f",
              Write("dump.sql", OutputOf({"gzip", "-dc", DataFile(name)}))});
    return Outcome({{support::Program("halo-server"), "import", "--from-halos-url-file",
                     Write("from", url), store->flags()[0], store->flags()[1]},
                    clock_});
  }

  // From here on, the programs run at the time of the recorded reads.
  void ReadRecording(const std::string& name) {
    std::istringstream lines(OutputOf({"gzip", "-dc", DataFile(name)}));
    for (std::string line; std::getline(lines, line);) {
      RE2::GlobalReplace(&line, R"(http://[0-9.:]+/scim/)", TextAt(portal, "baseURL") + "/scim/");
      calls_.push_back(api::ParseJson(line).value.value());
    }
    now_ = engine::ParseTimestamp(TextAt(Recorded("budgets"), "at")).value();
    clock_ = ClockOffBy(
        absl::StrFormat("%+d", (now_.micros - engine::SystemClock().Now().micros) / 1'000'000));
  }

  void ExpectServedAndVerified() {
    Start();
    EXPECT_EQ(a().Get("/api/v1/audit").At("/verified"), "true");
    EXPECT_EQ(a().Get("/api/v1/freeze").At("/incident/reason"), "INC-42");
    ExpectVerified();
  }

  void ExpectTheRecordedAnswers() {
    WritePolicy();
    LearnCredentials();
    flags["scim-token-sha256-file"] =
        Write("scim", api::TokenHash(kGatewayToken + std::string("s")));
    portal["codespacesURL"] = "https://codespaces.example.com/new";
    Start(clock_);
    EXPECT_GT(RepeatReads(/*of_posture=*/false), 100);
    // With a registry that does not answer, no device is compliant.
    portal.erase("registry");
    Start(clock_);
    EXPECT_GT(RepeatReads(/*of_posture=*/true), 8);
    ExpectVerified();
  }

 private:
  const JsonValue& Recorded(const std::string& path) const {
    const auto call = std::ranges::find_if(calls_, [&path](const JsonValue& one) {
      return TextAt(one, "phase") == "reads" && TextAt(one, "path") == path;
    });
    return ValueAt(calls_.at(static_cast<std::size_t>(call - calls_.begin())), "answer");
  }

  void WriteDocument(const std::string& kind, api::JsonObject document) const {
    for (const char* shown : {"verdict", "stale", "payload", "kill"}) {
      document.erase(shown);
    }
    document["apiVersion"] = "halos.dev/v1";
    document["kind"] = kind;
    Write("policy/" + TextAt(document, "name") + ".yaml", api::CanonicalJson(document));
  }

  void WritePolicy() const {
    const std::string text = RecordedFile("recorded_policy.yaml");
    Write("policy/halos.yaml", text.substr(0, text.find("---")));
    Write("policy/policy.yaml", text.substr(text.find("---")));
    Replace("policy/halos.yaml", "$REASON",
            TextAt(ListAt(Recorded("freeze"), "rings.ring3-ga.active").at(0), "reason"));
    for (const std::string unit : {"payments", "checkout"}) {
      Write(
          "policy/" + unit + "/unit.yaml",
          absl::StrFormat("{apiVersion: halos.dev/v1, kind: Unit, name: %s, owners: [a@b.example],"
                          " members: {groups: [%s-eng]}}",
                          unit, unit));
    }
    for (const JsonValue& experiment : ListAt(Recorded("experiments"), "")) {
      WriteDocument("Experiment", experiment.as_object());
    }
    for (const JsonValue& rollout : ListAt(Recorded("rollouts"), "")) {
      WriteDocument("Rollout", api::MapAt(rollout, "rollout"));
    }
    for (const JsonValue& toggle : ListAt(Recorded("toggles"), "toggles")) {
      api::JsonObject document = toggle.as_object();
      document[TextAt(toggle, "axis")] = PayloadOfRecordedToggle(toggle);
      WriteDocument("Toggle", document);
    }
  }

  HttpHeaders SessionOf(const std::string& user, const std::vector<std::string>& groups,
                        engine::Timestamp since) const {
    const api::Cookie cookie{.user = user,
                             .groups = groups,
                             .issued_nanos = since.micros * 1000,
                             .expires_seconds = now_.micros / 1'000'000 + 3600};
    return {{"Cookie", "halo_session=" + api::SealCookie(cookie, kSessionKey)}};
  }

  // The recording has no headers. But its answers have the tokens, and its audit has the logins.
  void LearnCredentials() {
    std::map<std::string, std::vector<std::string>> groups = {
        {"admin@acme.example", {"ai-platform"}}};
    std::string token;
    int service_tokens = 0;
    for (const JsonValue& call : calls_) {
      const JsonValue& answer = ValueAt(call, "answer");
      if (TextAt(call, "phase") != "life") {
        continue;
      }
      RE2::PartialMatch(TextAt(answer, ""), "deviceToken: (\\S+)", &token);
      if (TextAt(call, "path") == "fleet/ring") {
        devices_[TextAt(answer, "subject")] = Bearer(token);
        groups[TextAt(answer, "subject")] = api::NamesAt(answer, "groups");
      } else if (TextAt(call, "path") == "service-tokens") {
        const std::string number = std::to_string(++service_tokens);
        callers_["sat" + (number == "1" ? "" : number)] = Bearer(TextAt(answer, "token"));
      }
    }
    for (const JsonValue& entry : ListAt(Recorded("audit?limit=500"), "entries")) {
      const std::string user = TextAt(entry, "actor");
      const std::string name = user.substr(0, user.find('@'));
      if (TextAt(entry, "action") == "login") {
        engine::Timestamp since = engine::ParseTimestamp(TextAt(entry, "time")).value();
        if (callers_.contains(user)) {
          callers_["revoked session"] = callers_[user];
          // Halos dates a revocation a minute ahead, and the next login after that.
          since.micros += 60'000'000;
        }
        callers_[user] = SessionOf(user, groups[user], since);
        callers_[name] = SessionOf(user, {name}, since);
      }
    }
    ASSERT_FALSE(callers_["revoked session"].empty());
  }

  HttpHeaders HeadersFor(const std::string& path, const std::string& caller) {
    if (path.starts_with("gateway/")) {
      return Bearer(kGatewayToken);
    }
    if (path.starts_with("/scim/")) {
      return Bearer(kGatewayToken + std::string("s"));
    }
    return path == "fleet/ring" ? devices_.at(caller) : callers_[caller];
  }

  // Returns the number of reads.
  int RepeatReads(bool of_posture) {
    // The reads without a label are the admin's, and after the revoked session dev0's.
    std::string caller = "admin@acme.example";
    int count = 0;
    for (const JsonValue& call : calls_) {
      const std::string path = TextAt(call, "path");
      if (TextAt(call, "phase") == "reads" &&
          of_posture == (path == "me/devices" || path.starts_with("gateway/posture"))) {
        Repeat(call, api::TextOr(call, "label", caller));
        ++count;
      }
      caller = TextAt(call, "label") == "revoked session" ? "dev0@acme.example" : caller;
    }
    return count;
  }

  void Repeat(const JsonValue& call, const std::string& caller) {
    const std::string path = TextAt(call, "path");
    const JsonValue& recorded = ValueAt(call, "answer");
    const JsonValue& body = ValueAt(call, "body");
    // The data also has the entries that the later reads added.
    const JsonValue& total = ValueAt(recorded, "total");
    const std::string until =
        path.starts_with("audit?") && !total.is_null() ? "&until=" + api::CanonicalJson(total) : "";
    // Replica::Call would refuse what Halos stored in its own form, such as a time with an offset.
    const support::HttpRequest request{
        TextAt(call, "method"), (path.starts_with('/') ? "" : "/api/v1/") + path + until,
        body.is_null() ? "" : api::CanonicalJson(body), HeadersFor(path, caller)};
    Answer answer{Must(support::HttpClient(a().server->url()).Call(request)), {}};
    answer.json = api::ParseJson(answer.body).value.value_or(nullptr);
    if (path == "gateway/killswitch") {  // The recording has it decoded.
      answer.json.as_object()["payload"] =
          api::ParseJson(api::DecodeBase64(answer.At("/payload")).value()).value.value();
    }
    const std::string place = caller + " " + path + " ";
    // Halos 0.4.0 has no service tokens.
    if (path != "service-tokens" || ValueAt(call, "status") != JsonValue(404)) {
      ExpectAsRecorded(place + "status", ValueAt(call, "status"), answer.status);
    }
    // Some calls were recorded without their answer, and one with the page for an unknown path.
    if (recorded.is_structured() && ValueAt(call, "status") == JsonValue(answer.status)) {
      ExpectAsRecorded(place, recorded, answer.json);
    }
  }

  std::string data_;
  std::vector<JsonValue> calls_;
  engine::Timestamp now_;
  std::vector<std::string> clock_;
  std::map<std::string, HttpHeaders> callers_;  // By the label of a call.
  std::map<std::string, HttpHeaders> devices_;  // By user.
};
// The clock of a store on Postgres cannot be set back.
ON_STORES(RecordedHalosTest, "Files");

TEST_P(RecordedHalosTest, TheSignedDirectoryVerifiesAndAnswersAsHalosDid) {
  ReadRecording("v0.8.1-signed.requests.jsonl.gz");
  ASSERT_THAT(ImportArchive("v0.8.1-signed.tar.gz"), HasSubstr("audit chain verifies"));
  EXPECT_THAT(Halo({"audit", "verify", "--public-key-file", DataFile("v0.8.1-signed.audit.pub")}),
              HasSubstr("signed through seq"));
  ExpectTheRecordedAnswers();
}

TEST_P(RecordedHalosTest, TheOlderDumpVerifiesAndAnswersAsHalosDid) {
  ReadRecording("v0.4.0.requests.jsonl.gz");
  ASSERT_THAT(ImportDump("v0.4.0.sql.gz"), HasSubstr("audit chain verifies"));
  ExpectTheRecordedAnswers();
}

TEST_P(RecordedHalosTest, TheNewerDumpVerifies) {
  ASSERT_THAT(ImportDump("v0.8.1.sql.gz"), HasSubstr("audit chain verifies"));
  ExpectServedAndVerified();
}

TEST_P(RecordedHalosTest, TheErasedDirectoryVerifies) {
  ASSERT_THAT(ImportArchive("v0.8.1-erased.tar.gz"), HasSubstr("redacted 4 audit entries"));
  ExpectServedAndVerified();
  EXPECT_THAT(Halo({"audit", "verify"}), HasSubstr("4 entries were redacted"));
}

}  // namespace
}  // namespace plane
