#include <sstream>

#include "api/control/audit/export/signed_head.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

class SignedHeadTest : public ExportPlane {
 protected:
  void UseKey(const std::string& name) {
    flags["audit-signing-key-file"] = Write(name + ".pem", PrivateKeyPem(name));
    Write(name + ".pub", Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem(name))).PublicPem());
  }

  // A server signs when it starts, so a restart puts the checkpoint at a known place.
  void RestartToSign(int seq, const std::string& key = "audit") {
    Must(a().server->Stop());
    UseKey(key);
    Start();
    ASSERT_TRUE(Eventually([&] { return Shown("/signedHead/seq") == std::to_string(seq); }));
  }

  std::string Verify(const std::string& arguments) {
    return Shell("halo audit verify --public-key-file audit.pub " + arguments);
  }
};
ON_BOTH_STORES(SignedHeadTest);

TEST_P(SignedHeadTest, TheHeadIsSignedAsItMovesAndOpenSslAgrees) {
  UseKey("audit");
  flags["audit-checkpoint-interval"] = "100ms";
  StartTwo();
  for (const std::string seq : {"1", "3"}) {
    Act(1);
    ASSERT_TRUE(Eventually([&] { return Shown("/signedHead/seq") == seq; }));
  }
  const Answer log = b().Get("/api/v1/audit");
  EXPECT_EQ(log.At("/entries/3/action"), "audit.checkpoint");
  Write("text", "halos.audit.checkpoint.v3\n" + log.At("/entries/1/details/log") + "\n2\n3\n" +
                    log.At("/entries/2/hash") + "\n" + log.At("/entries/3/time"));
  Write("sig", log.At("/entries/3/details/sig"));
  EXPECT_THAT(Shell("base64 -d sig > raw; openssl pkeyutl -verify -pubin -inkey audit.pub -rawin "
                    "-in text -sigfile raw"),
              HasSubstr("0 Signature Verified"));
  EXPECT_EQ(log.At("/entries/3/details/keyId").substr(7),
            Shell("openssl pkey -pubin -in audit.pub -outform DER | sha256sum").substr(2, 64));
  EXPECT_THAT(Verify("$STORE"), HasSubstr("signed through seq 3"));
  EXPECT_THAT(
      Shell("halo audit prove 2 $STORE > p; halo audit check --public-key-file audit.pub p"),
      HasSubstr("0 proof verified: entry 2"));
  EXPECT_EQ(Shown("/total"), "4");
}

TEST_P(SignedHeadTest, NothingIsSignedOverAnEditedEntry) {
  Start();
  Act(3);
  Must(a().server->Stop());
  UseKey("audit");
  flags["audit-checkpoint-interval"] = "100ms";
  EditEntry(2, "exp-", "EXP-");
  Start();
  Must(a().server->process().WaitForErrorLine("head was not signed",
                                              engine::Deadline::After(std::chrono::seconds(30))));
  EXPECT_EQ(Shown("/signedHead"), "<absent>");
}

class AuditCopyTest : public SignedHeadTest {
 protected:
  // Entries 3 and 6 are checkpoints. `old/` is the store before entry 4, and `all` has every line.
  void SetUp() override {
    SignedHeadTest::SetUp();
    Start();
    Act(2);
    RestartToSign(2);
    ASSERT_THAT(Shell("mkdir old; halo backup $STORE old/halo.db"), testing::StartsWith("0"));
    Act(2);
    RestartToSign(5);
    ASSERT_EQ(Shell("(halo audit prove 1 $STORE; halo audit prove 4 $STORE) > all"), "0 ");
  }

  std::string VerifyOutputOf(const std::string& command, const std::string& more = "") {
    EXPECT_EQ(Shell("(" + command + ") > copy"), "0 ");
    return Verify("--file copy " + more);
  }
};
ON_STORES(AuditCopyTest, "Files");

TEST_P(AuditCopyTest, EveryExportedFormatVerifies) {
  const Receiver webhook(tls);
  const Receiver splunk(tls);
  AddSink("hook", {{"url", webhook.url()}, {"format", "ocsf"}});
  AddSink("hec", {{"url", splunk.url()},
                  {"type", "splunk-hec"},
                  {"index", "main"},
                  {"token", api::JsonObject{{"file", Write("token", "t\n")}}}});
  RestartToSign(5);
  ASSERT_TRUE(Reaches(6, 0) && Reaches(6, 1));
  EXPECT_EQ(splunk.requests().at(0)->Header("Authorization").value(), "Splunk t");
  EXPECT_THAT(splunk.Bodies(), HasSubstr(R"("sourcetype":"halo:audit","index":"main","event":{)"));
  Write("ocsf", webhook.Bodies());
  Write("hec", splunk.Bodies());
  for (const char* command :
       {"cat ocsf", "cat hec", "head -4 all; tail -5 all", "iconv -f UTF-8 -t UTF-16 all",
        "iconv -f UTF-8 -t UTF-32 all | gzip",
        "python3 -m json.tool --json-lines --sort-keys < hec",
        "halo journal export $STORE --stream audit --file rows > /dev/null; cat rows"}) {
    EXPECT_THAT(VerifyOutputOf(command), HasSubstr("0 audit verified: entries 1 to 6")) << command;
  }
  EXPECT_THAT(VerifyOutputOf("sed s/exp-1/exp-9/ ocsf"), HasSubstr("its fields differ"));
  EXPECT_EQ(Shell("cat hec hec > twice; halo audit prove 3 --file twice"), Shell("tail -4 all"));
}

TEST_P(AuditCopyTest, ASharedSyslogFileVerifiesPlainAndRotated) {
  Write("foreign", R"(Dec 26 10:00:00 h kernel: audit: avc: denied { read } for name="x
Dec 26 10:00:01 h app[7]: {"level":"info","seq":3,"msg":"a } b"}
Dec 26 10:00:02 h app[7]: cannot parse {"open":"quote
Dec 26 10:00:03 h app[7]: config = {"list":[
Dec 26 10:00:04 h app[7]: main() {
)");
  const std::string mixed = R"(while read -r line; do cat foreign; printf '%s%s\n' "$h" "$line";
                               done < all; cat foreign)";
  for (const std::string& command :
       {"h='Dec 26 10:00:05 h halo-server '; " + mixed, mixed, "(" + mixed + ") | gzip",
        std::string("head -3 all | gzip; tail -3 all | gzip"),
        std::string("head -c 17000000 /dev/zero; cat all"),
        // The receiver stopped within entry 4, which the sink then sent again.
        std::string("head -4 all | head -c -99; echo; tail -3 all")}) {
    EXPECT_THAT(VerifyOutputOf(command), HasSubstr("0 audit verified: entries 1 to 6")) << command;
  }
}

TEST_P(AuditCopyTest, OcsfOfAnEarlierReleaseAndOfALongEntryVerifies) {
  const auto entry = Must(api::ExportedEntry::FromPayload(engine::EncodeAuditEntry(
      {engine::Position{1}, {}, {"al", "authz.deny", std::string(70'000, 't'), "", "", {}}, ""})));
  EXPECT_THAT(entry.EarlierOcsf(), HasSubstr(R"("status":"Success")"));
  EXPECT_THAT(entry.EarlierOcsf(), Not(HasSubstr("src_endpoint")));
  Write("both", entry.EarlierOcsf() + entry.Ocsf());
  EXPECT_THAT(Shell("halo audit verify --file both"), HasSubstr("0 audit verified"));
}

TEST_P(AuditCopyTest, HeadsFromAnotherCopyRevealACutOffTail) {
  Shell("tail -1 all > newest; head -2 all > unsigned");
  EXPECT_THAT(Verify("$STORE --heads-from newest"), HasSubstr("0 audit verified"));
  EXPECT_THAT(Verify("--data-dir old"), HasSubstr("signed through seq 2"));
  EXPECT_THAT(Verify("--data-dir old --heads-from newest"), HasSubstr("tail was cut off"));
  EXPECT_THAT(VerifyOutputOf("head -5 all", "--heads-from all"), HasSubstr("tail was cut off"));
  EXPECT_THAT(Verify("$STORE --heads-from unsigned"), HasSubstr("no signed head"));
  EXPECT_THAT(Verify("--file unsigned"), HasSubstr("no signed head"));
}

TEST_P(AuditCopyTest, ChangedCopiesAreRefused) {
  // The forger changes entry 1 and computes all hashes again.
  std::string forged;
  std::string prev;
  std::istringstream lines(Shell("cat all").substr(2));
  for (std::string line; std::getline(lines, line);) {
    api::ExportedEntry entry = Must(api::ExportedEntry::FromLine(line));
    entry.what.actor = entry.seq == 1 ? kCarol : entry.what.actor;
    entry = Must(api::ExportedEntry::FromPayload(
        engine::EncodeAuditEntry({engine::Position{entry.seq}, entry.time, entry.what, prev})));
    prev = entry.hash;
    forged += entry.line + "\n";
  }
  Write("forged", forged);
  constexpr std::pair<const char*, const char*> kChanges[] = {
      {"cat forged", "entry 2: the chain up to here is not the one signed"},
      {"head -1 forged; tail -5 all", "entry 2: prev is not"},
      {"cat all forged", "entry 1: it differs"},
      {"sed 6s/halo-server/x/ all", "copy:6: audit entry 6: the hash does not match"},
      {"sed 4d all", "seq 4 was expected"},
      {"sed 1d all", "starts at seq 2"},
      {"head -c -9 all", "cut off"},
      {"sed '6s/,/,,/' all", "not an audit entry"},
      {"sed '4s/.........$//' all", "seq 4 was expected.*line 4 is cut off"},
      {"gzip < all | head -c -4", "gzip data is damaged or cut off"},
      {"echo {}", "no audit entries"},
      {"echo", "no audit entries"}};
  for (const auto& [command, says] : kChanges) {
    EXPECT_THAT(VerifyOutputOf(command),
                testing::ContainsRegex("^1 error: .*" + std::string(says)));
  }
  EXPECT_THAT(VerifyOutputOf("sed 1d all", "--partial --output json"), HasSubstr(R"("first":2)"));
  EXPECT_THAT(Verify("--file old"), HasSubstr("Is a directory"));
}

TEST_P(AuditCopyTest, AProofNeedsAHeadThatATrustedKeySigned) {
  Act(1);
  EXPECT_EQ(Shell("halo audit prove 7 $STORE"),
            "1 error: no signed head covers audit entry 7 yet\n");
  EXPECT_EQ(Shell("halo audit prove 8 $STORE"), "1 error: there is no audit entry 8\n");
  RestartToSign(7, "new");
  Shell("halo audit prove 7 $STORE > proof; tail -1 proof > bare; cat audit.pub new.pub > both");
  const std::string check = "halo audit check --public-key-file ";
  EXPECT_THAT(Shell(check + "both proof"), HasSubstr("0 proof verified: entry 7"));
  EXPECT_THAT(Shell(check + "audit.pub proof"), HasSubstr("no given key verifies"));
  EXPECT_THAT(Shell(check + "both bare"), HasSubstr("no signed head"));
  EXPECT_THAT(Verify("$STORE --public-key-file new.pub"), HasSubstr("signed through seq 7"));
}

TEST_P(AuditCopyTest, AnExportCreatesTheTargetOfALink) {
  EXPECT_EQ(Shell("ln -s old/rows link; halo journal export $STORE --stream audit --file link > "
                  "out; wc -l < old/rows"),
            "0 6\n");
}

}  // namespace
}  // namespace plane
