// Audit logs in which Halos has erased people, and logs that only claim so.

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/control/audit/expected_head.h"
#include "api/identity/ed25519.h"
#include "engine/base/bytes.h"
#include "engine/sqlite/backend.h"
#include "projections/audit.h"
#include "tests/control_plane/clocks.h"
#include "tests/control_plane/export/fixture.h"
#include "tests/control_plane/import/redacted_chain.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::StartsWith;

// Entry 2 names Ann and Ben, and entry 3 names Ann.
RedactedChain ChainAboutAnn() {
  RedactedChain chain;
  chain.Add({.actor = "root", .action = "login"});
  chain.Add({.actor = "Ann", .action = "user.revoke", .target = "Ben", .details = {{"a", "<"}}});
  chain.Add({.actor = "Ann", .action = "logout"});
  return chain;
}

std::string RedactAnn(RedactedChain& chain) {
  return chain.Redact(2, "Ann", "erased-1") + "," + chain.Redact(3, "Ann", "erased-1");
}

// Each chain has good links, and a redacted entry that must not count.
std::map<std::string, RedactedChain> ForgedRedactions() {
  std::map<std::string, RedactedChain> forged;
  const auto begin = [&forged](const char* name) -> RedactedChain& {
    return forged[name] = ChainAboutAnn();
  };
  begin("no voucher").Redact(2, "Ann", "Eve");
  RedactedChain& other = begin("other bytes than vouched");
  other.Vouch(RedactAnn(other));
  other.Redact(2, "Ben", "Eve");
  RedactedChain& edited = begin("a voucher that is redacted, and vouched for");
  edited.Vouch("nothing");
  edited.Vouch(edited.Redact(4, "nothing", RedactAnn(edited)));
  RedactedChain& relied_on = begin("a cut that is redacted, and vouched for");
  relied_on.Vouch(relied_on.Redact(3, "logout", "audit.retention"));
  RedactedChain& action = begin("a voucher that is no erasure");
  action.Add({.actor = "Eve", .action = "login", .details = {{"redacted", RedactAnn(action)}}});
  return forged;
}

class RedactionTest : public ExportPlane {
 protected:
  void SetUp() override {
    ExportPlane::SetUp();
    Write("audit.pub", Must(api::Ed25519Key::FromPrivatePem(PrivateKeyPem("audit"))).PublicPem());
  }

  std::string Server(const std::string& arguments) {
    return Shell(support::Program("halo-server") + " " + arguments);
  }
  std::string Import(const RedactedChain& chain) {
    Write("source/audit.jsonl", chain.Text());
    return Server("import --from-data-dir source $STORE");
  }
  std::string VerifyCopy(const std::string& text, const std::string& more = "") {
    return Shell("halo audit verify --file " + Write("copy", text) + " " + more);
  }

  // Writes rows with good checksums and digests, as anyone can who may write to the store.
  std::unique_ptr<engine::Engine> Forge(const RedactedChain& chain, const std::string& dir) const {
    auto engine = Must(engine::file::Open(schemas::Streams(), {.dir = PathOf(dir)}));
    const auto transaction = Must(engine->journal().Begin(engine::Deadline::Infinite()));
    const engine::LockedState state = Must(transaction->Read({}));
    engine::Record row;
    row.stream = schemas::kAuditStream;
    row.tx = Next(state.last_tx);
    row.at = state.now;
    std::vector<engine::Record> rows;
    rows.reserve(chain.payloads.size());
    for (const std::string& payload : chain.payloads) {
      row.position = Next(row.position);
      row.payload = engine::Payload(payload);
      row.checksum = RowChecksum(row);
      row.digest = ChainDigest(row.digest, row);
      rows.push_back(row);
    }
    Must(transaction->Append(std::move(rows), {}));
    Must(transaction->Commit(engine::Deadline::Infinite()).why);
    return engine;
  }

  // Folds the entries from `first` on, as a server does.
  static absl::Status Fold(const RedactedChain& chain, projections::AuditProjection& projection,
                           std::size_t first = 1) {
    absl::Status status;
    for (std::size_t seq = first; seq <= chain.payloads.size() && status.ok(); ++seq) {
      engine::Record row;
      row.position = engine::Position{seq};
      row.payload = engine::Payload(chain.payloads[seq - 1]);
      status = projection.Apply(row);
    }
    return status;
  }
};
ON_STORES(RedactionTest, "Files");

TEST_P(RedactionTest, ALogWithTwoErasuresImportsAndVerifiesInEveryForm) {
  RedactedChain chain = ChainAboutAnn();
  chain.Sign();
  const std::string before = chain.Text();
  chain.Vouch(RedactAnn(chain), "audit");
  chain.Vouch(chain.Redact(2, "Ben", "erased-2"), "audit");
  ASSERT_THAT(Import(chain), AllOf(StartsWith("0 "), HasSubstr("redacted 2 audit entries")));
  ASSERT_THAT(Server("export $STORE --to-data-dir back --format jsonl"), StartsWith("0 "));
  EXPECT_EQ(Must(api::ReadTextFile(PathOf("back/audit.jsonl"))), chain.Text());

  Receiver native(tls);
  Receiver ocsf(tls);
  AddSink("native", {{"url", native.url()}, {"format", "native"}});
  AddSink("ocsf", {{"url", ocsf.url()}, {"format", "ocsf"}});
  flags["audit-signing-key-file"] = Write("audit.pem", PrivateKeyPem("audit"));
  Start();
  ASSERT_TRUE(Reaches(7, 0) && Reaches(7, 1));  // That is Halo's own signed head.
  const Answer page = a().Get("/api/v1/audit?actor=erased-1");
  EXPECT_EQ(page.At("/verified") + page.At("/entries/1/redacted"), "truetrue");
  const std::string key = " --public-key-file audit.pub";
  const auto is_verified = AllOf(StartsWith("0 "), HasSubstr("2 entries were redacted"));
  EXPECT_THAT(Shell("halo audit verify $STORE" + key), is_verified);
  EXPECT_THAT(Shell("halo journal verify $STORE"), StartsWith("0 "));
  EXPECT_THAT(VerifyCopy(native.Bodies(), key), is_verified);
  EXPECT_THAT(VerifyCopy(ocsf.Bodies(), key), is_verified);
  EXPECT_THAT(VerifyCopy(before, "$STORE" + key), is_verified);
  // A receiver may write the entries in its own way, and so may a tool before the import.
  EXPECT_THAT(Shell("sed -i 's/\":/\": /g' source/audit.jsonl; "
                    "halo audit verify --file source/audit.jsonl"),
              is_verified);
  EXPECT_THAT(Server("import --from-data-dir source --dry-run"), StartsWith("0 "));
  EXPECT_THAT(Shell("halo audit prove 1 $STORE > proof; halo audit check proof" + key),
              StartsWith("0 proof verified: entry 1"));
  EXPECT_THAT(Shell("head -4 proof > part; halo audit check part" + key),
              HasSubstr("entry 2 is marked as redacted"));
}

TEST_P(RedactionTest, TheLogSurvivesAnErasureInHaloAndAMoveToPostgres) {
  RedactedChain chain = ChainAboutAnn();
  chain.Vouch(RedactAnn(chain));
  ASSERT_THAT(Import(chain), StartsWith("0 "));
  portal = {{"baseURL", "https://halo.example.com"},
            {"sessionKeyFile", Write("session-key", kSessionKey)}};
  flags = {{"policy-dir", PathOf("policy")}, {"token-file", Write("fleet-token", kFleetToken)}};
  Start();
  const std::string order = R"({"user":"dan@example.com","reason":"ticket 1"})";
  const std::string id = a().Post("/api/v1/users/erase", order).At("/id");
  EXPECT_EQ(a().Post("/api/v1/users/erase/" + id + "/confirm", order, As(kCarol)).status / 100, 2);
  Must(a().server->Stop());
  const auto moved = Must(support::TestStore::OnPostgres());
  const std::string target = moved->flags()[0] + " " + moved->flags()[1];
  ASSERT_THAT(Server("import --from-data-dir " + store->data_dir() + " " + target),
              StartsWith("0 "));
  EXPECT_THAT(Shell("halo audit verify " + target), HasSubstr("2 entries were redacted"));
  const Replica replica{Must(support::HaloServer::Start(*moved))};
  EXPECT_EQ(replica.Get("/api/v1/audit").At("/verified"), "true");
}

TEST_P(RedactionTest, RetentionCutsBeforeOrAfterRedactedEntries) {
  RedactedChain chain = ChainAboutAnn();
  const std::string list = RedactAnn(chain);
  chain.Vouch(list);
  // The last entry always stays, so the cut would end with the redacted entry 3.
  ASSERT_THAT(Import(chain), StartsWith("0 "));
  flags = {{"retention-audit", "720h"}, {"retention-interval", "100ms"}};
  Start(ConfirmedClock({}));
  ASSERT_TRUE(Eventually([this] {
    return Shell("halo audit verify $STORE").starts_with("0 audit verified: entries 5 to");
  })) << Shell("halo audit verify $STORE");
  const Answer cuts = a().Get("/api/v1/audit?action=audit.retention");
  EXPECT_EQ(cuts.At("/verified"), "true");
  EXPECT_EQ(cuts.At("/entries/0/details/through"), "1");
}

TEST_P(RedactionTest, AForgedRedactionIsRefusedByEveryReader) {
  std::map<std::string, RedactedChain> forged = ForgedRedactions();
  const auto is_refused = AllOf(Not(StartsWith("0 ")), HasSubstr("is marked as redacted"));
  int number = 0;
  for (const auto& [name, chain] : forged) {
    SCOPED_TRACE(name);
    EXPECT_THAT(Import(chain), is_refused);
    EXPECT_THAT(VerifyCopy(chain.Text()), is_refused);
    const std::string dir = "forged-" + std::to_string(++number);
    Forge(chain, dir);
    EXPECT_THAT(Shell("halo audit verify --data-dir " + dir), is_refused);
    projections::AuditProjection projection;
    Must(Fold(chain, projection));
    EXPECT_THAT(projection.CheckReplayed().ToString(), is_refused);
  }
  EXPECT_THAT(Server("export --data-dir forged-1 --to-data-dir moved"), is_refused);
  // The link after a voucher protects its list.
  RedactedChain chain = ChainAboutAnn();
  chain.Vouch("nothing");
  chain.Add({.actor = "root", .action = "login"});
  const std::string list = RedactAnn(chain);
  chain.payloads[3].replace(chain.payloads[3].find("nothing"), 7, list);
  EXPECT_THAT(Import(chain), HasSubstr("prev of seq 5 is not the hash"));
}

TEST_P(RedactionTest, NoVoucherCountsOnceHaloHasWrittenToTheLog) {
  RedactedChain chain = ChainAboutAnn();
  chain.Add({.actor = "ops", .action = "kill", .details = {{"halo.records", "killswitch:1"}}});
  projections::AuditProjection running;
  Must(Fold(chain, running));
  Must(running.CheckReplayed());
  chain.Vouch(RedactAnn(chain));
  EXPECT_THAT(VerifyCopy(chain.Text()), HasSubstr("entry 2 is marked as redacted"));
  chain.Add({.actor = "Eve", .action = "login"});
  chain.Redact(6, "Eve", "Ben");
  EXPECT_THAT(Fold(chain, running, 5).ToString(), HasSubstr("entry 6: it is marked as redacted"));
}

TEST_P(RedactionTest, AnExpectedHeadRevealsALaterVoucher) {
  RedactedChain chain = ChainAboutAnn();
  const std::string expected = chain.Add({.actor = "root", .action = "login"});
  chain.Vouch(RedactAnn(chain));
  const auto engine = Forge(chain, "forged");
  const auto find = [&engine](const std::string& hash) {
    return api::FindAuditEntry(engine->journal(), schemas::kAuditStream, hash,
                               engine::Deadline::Infinite())
        .ToString();
  };
  EXPECT_THAT(find(expected), HasSubstr("entry 5 has redacted earlier entries since"));
  EXPECT_EQ(find(engine::AuditHash(chain.payloads.back())), "OK");
}

TEST_P(RedactionTest, InASignedLogOnlyASignedErasureVouches) {
  const auto verify = [this](std::size_t since, const std::string& erasure_key) {
    RedactedChain chain = ChainAboutAnn();
    chain.since = since;
    chain.Vouch(RedactAnn(chain), erasure_key);
    chain.Sign();
    return VerifyCopy(chain.Text(), "--public-key-file audit.pub");
  };
  EXPECT_THAT(verify(1, "audit"), StartsWith("0 "));
  EXPECT_THAT(verify(5, ""), StartsWith("0 "));
  EXPECT_THAT(verify(4, ""), HasSubstr("entry 4: it vouches for redacted entries, but no given"));
  EXPECT_THAT(verify(1, "other"), HasSubstr("entry 4: it vouches for redacted entries"));
  // A server begins to sign anew if the signed heads are redacted too. Another copy still has them.
  RedactedChain chain = ChainAboutAnn();
  chain.Sign();
  Write("heads", chain.Text());
  chain.Vouch(chain.Redact(4, "audit.checkpoint", "login"));
  chain.since = 6;
  chain.Sign();
  EXPECT_THAT(VerifyCopy(chain.Text(), "--public-key-file audit.pub --heads-from heads"),
              HasSubstr("entry 5: it vouches for redacted entries"));
}

class RedactionOnPostgresTest : public RedactionTest {};
ON_STORES(RedactionOnPostgresTest, "Postgres");

TEST_P(RedactionOnPostgresTest, ARunningServerNoticesAnEditThatClaimsToBeARedaction) {
  RedactedChain chain = ChainAboutAnn();
  while (chain.payloads.size() < projections::AuditLimits().recent_entries + 10) {
    chain.Add({.actor = "root", .action = "login"});
  }
  ASSERT_THAT(Import(chain), StartsWith("0 "));
  Start();
  ASSERT_TRUE(Eventually([this] { return a().Get("/api/v1/audit").At("/verified") == "true"; }));
  const auto column = [this](const std::string& value) {
    return std::stoll(Must(support::SqlValue(
        store->owner_url(),
        "select " + value + " from halo_journal where stream_id = 1 and position = 2")));
  };
  chain.Redact(2, "Ann", "Eve");
  engine::Record row;
  row.stream = schemas::kAuditStream;
  row.position = engine::Position{2};
  row.tx = engine::Tx{static_cast<std::uint64_t>(column("tx"))};
  row.at = {column("(extract(epoch from at) * 1000000)::bigint")};
  row.payload = engine::Payload(chain.payloads[1]);
  Must(support::Sql(store->owner_url(),
                    absl::StrFormat("update halo_journal set record = '\\x%s', checksum = %d where "
                                    "stream_id = 1 and position = 2",
                                    engine::ToHex(chain.payloads[1]),
                                    static_cast<std::int64_t>(RowChecksum(row)))));
  EXPECT_THAT(a().Get("/api/v1/audit?since=0&limit=5").body, Not(HasSubstr("Eve")));
  EXPECT_TRUE(Eventually([this] {
    return a().Get("/api/v1/audit?limit=1").At("/verifyError").starts_with("seq 2: ");
  }));
}

}  // namespace
}  // namespace plane
