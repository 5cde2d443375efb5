// `halo audit list`, and the parameters `verb` and `about` that it sends.

#include "engine/audit/audit_chain.h"
#include "engine/sqlite/backend.h"
#include "schemas/streams.h"
#include "tests/control_plane/watch/fixture.h"
#include "tests/support/row_builder.h"

namespace plane::watching {
namespace {

class AuditListTest : public WatchPlane {
 protected:
  // Adds an entry to `chain`. They are a minute apart, and the first is of 2026-01-01T00:00:00Z.
  void AddEntry(const engine::AuditDraft& draft) {
    const std::int64_t seconds = 1'767'225'600 + static_cast<std::int64_t>(chain.size()) * 60;
    chain.push_back(engine::SealAuditEntry(draft, engine::Position{chain.size() + 1},
                                           {seconds * 1'000'000}, chain.empty() ? "" : chain.back(),
                                           {}, {}));
  }

  // The server has no policy, so it adds no entry of its own.
  void ServeChain() {
    {
      engine::file::Options options;
      options.dir = store->data_dir();
      const auto opened = Must(engine::file::Open(schemas::Streams(), std::move(options)));
      const auto transaction = Must(opened->journal().Begin(InAMinute()));
      support::RowBuilder rows(Must(transaction->Read({})));
      for (const std::string& payload : chain) {
        rows.Add(schemas::kAuditStream, "", payload);
      }
      Must(transaction->Append(rows.rows(), {}));
      Must(transaction->Commit(InAMinute()).why);
    }
    flags.clear();
    portal.clear();
    Start();
  }

  Answer List(std::vector<std::string> args) {
    args.insert(args.begin(), {"audit", "list", "-o", "json"});
    const support::Finished run = Halo(args);
    EXPECT_EQ(run.exit.code, 0) << run.err;
    Answer answer;
    answer.json = api::ParseJson(run.out).value.value();
    answer.body = run.err;
    return answer;
  }

  // Returns `COUNT: FIRST-LAST`.
  static std::string SeqsOf(const Answer& list) {
    const int count = list.Count("/entries");
    return count == 0 ? "0"
                      : std::to_string(count) + ": " + list.At("/entries/0/seq") + "-" +
                            list.At("/entries/" + std::to_string(count - 1) + "/seq");
  }

  std::vector<std::string> chain;
};
ON_STORES(AuditListTest, "Files");

TEST_P(AuditListTest, FindsWhoDeletedAResourceByItsName) {
  Start();
  const std::string href = Create("Channel", "europe-prod");
  Send("DELETE", Create("Channel", "europe"));
  caller = As(kAlice);
  Send("DELETE", href);
  const support::Finished text =
      Halo({"audit", "list", "--since", "2h", "--target", "europe-prod", "--action", "delete"});
  EXPECT_THAT(text.out, testing::MatchesRegex(
                            "SEQ +TIME +ACTOR +ACTION +TARGET +NAME +DETAILS\n[0-9]+ +[^ ]+ +"
                            "alice@example.com +resource.delete +channels/[^ ]+ +europe-prod +"
                            "finalizing 0, generation 2, kind Channel, removed 1\n"));
  EXPECT_EQ(text.err, "");
  const std::string id = href.substr(href.rfind('/') + 1);
  for (const std::string& target : {std::string("europe-prod"), id, "channels/" + id}) {
    EXPECT_EQ(List({"--target", target}).Count("/entries"), 2) << target;
  }
  EXPECT_EQ(List({"--action", "resource.delete", "--actor", "ops"}).At("/entries/0/details/name"),
            "europe");
  EXPECT_THAT(Halo({"audit", "list", "--target", "prod"}).out, HasSubstr("no audit entries match"));
  EXPECT_EQ(a().Get("/api/v1/audit?about=europe-prod&verb=delete").Count("/entries"), 1);
  EXPECT_EQ(a().Get("/api/v1/audit?target=europe-prod").Count("/entries"), 0);
  EXPECT_EQ(a().Get("/api/v1/audit?action=delete").Count("/entries"), 0);
  Create("Channel", "europe-prod");
  EXPECT_EQ(a().Get("/api/v1/audit?about=europe-prod").Count("/entries"), 3);
}

TEST_P(AuditListTest, PagesThroughALongChainAndSaysWhenItStops) {
  for (int seq = 1; seq <= 3000; ++seq) {
    AddEntry({.actor = "ops",
              .action = seq % 2 == 0 ? "device.revoke" : "device.enroll",
              .target = "id",
              .details = {{"name", seq % 1000 == 7 ? "laptop.example.com" : "other"}}});
  }
  ServeChain();
  const Answer newest = List({});
  EXPECT_EQ(SeqsOf(newest), "100: 2901-3000");
  EXPECT_EQ(newest.At("/more"), "true");
  EXPECT_EQ(newest.body, "older entries match too; raise --limit, or go on with --until 2900\n");
  EXPECT_EQ(SeqsOf(List({"--until", "2900", "--limit", "1200"})), "1200: 1701-2900");
  const Answer first = List({"--since", "2026-01-01", "--action", "revoke", "--limit", "600"});
  EXPECT_EQ(SeqsOf(first), "600: 2-1200");
  EXPECT_THAT(first.body, HasSubstr("newer entries match too; raise --limit, or go on with --since "
                                    "1200\n"));
  const Answer all = List({"--action", "revoke", "--limit", "1500"});
  EXPECT_EQ(SeqsOf(all) + all.At("/more") + all.body, "1500: 2-3000false");
  EXPECT_EQ(SeqsOf(List({"--target", "laptop.example.com"})), "3: 7-2007");
  EXPECT_EQ(SeqsOf(a().Get("/api/v1/audit?about=laptop.example.com&since=7")), "2: 1007-2007");
  EXPECT_EQ(SeqsOf(List({"--since", "2026-01-02", "--until", "2026-01-02", "--limit", "5000"})),
            "1440: 1441-2880");
  EXPECT_EQ(
      SeqsOf(List({"--since", "2026-01-01T01:02:00+01:00", "--until", "2026-01-01T00:04:00Z"})),
      "3: 3-5");
  EXPECT_EQ(SeqsOf(List({"--since", "7d"})), "0");
  for (const auto& [flag, value] :
       std::vector<std::pair<std::string, std::string>>{{"--since", "yesterday"},
                                                        {"--since", ""},
                                                        {"--until", "2026-02-30"},
                                                        {"--since=1h", "--until=2h"},
                                                        {"--limit", "0"},
                                                        {"--limit", "100001"},
                                                        {"--target", " "}}) {
    const support::Finished run = Halo({"audit", "list", flag, value});
    EXPECT_EQ(run.exit.code, 2) << flag << " " << value << ": " << run.err;
    EXPECT_THAT(run.err, HasSubstr(flag.substr(0, 7)));
  }
}

TEST_P(AuditListTest, NoCellOfTheCsvIsAFormula) {
  const std::vector<std::pair<std::string, std::string>> cells = {
      {"=1+2", "'=1+2"},
      {"+1", "'+1"},
      {"-1", "'-1"},
      {"@SUM(A1)", "'@SUM(A1)"},
      {"  =1", "'  =1"},
      {"\t=1", "' =1"},
      {"\r\n=1", "' =1"},
      {"\u3000＝1", "'\u3000＝1"},
      {"\uFEFF＠x", "'\uFEFF＠x"},
      {"\x01＋1", "'＋1"},
      {"－1", "'－1"},
      {"a;=1;\"-2", "a;'=1;'\"\"-2"},
      {"a\",=1", "a\"\",=1"},
      {"a\x1b[2J\u009b", "a[2J"},
      {"eu-1@example.com", "eu-1@example.com"}};
  for (const auto& cell : cells) {
    AddEntry({.actor = cell.first,
              .action = "test",
              .target = cell.first,
              .details = {{"name", cell.first}}});
  }
  ServeChain();
  const std::string csv = Halo({"audit", "list", "-o", "csv"}).out;
  EXPECT_THAT(csv, testing::StartsWith("seq,time,actor,action,target,name,ip,details,hash\r\n"
                                       "1,\"2026-01-01T00:00:00Z\","));
  for (const auto& cell : cells) {
    const std::string quoted = '"' + cell.second + "\",";
    std::string row = "Z\"," + quoted;
    row.append("\"test\",").append(quoted).append(quoted).append(R"("","{""name"":)");
    EXPECT_THAT(csv, HasSubstr(row));
  }
  const auto controls = std::ranges::count_if(csv, [](unsigned char c) { return c < ' '; });
  EXPECT_EQ(static_cast<std::size_t>(controls), 2 * (cells.size() + 1));
}

TEST_P(AuditListTest, FailsIfTheChainIsBroken) {
  for (const char* target : {"one", "two", "three"}) {
    AddEntry({.actor = "ops", .action = "test", .target = target});
  }
  chain[1].replace(chain[1].find("two"), 3, "owt");
  ServeChain();
  const support::Finished run = Halo({"audit", "list"});
  EXPECT_EQ(run.exit.code, 1);
  EXPECT_EQ(run.out, "");
  EXPECT_THAT(run.err, HasSubstr("the audit chain is broken: seq 3"));
}

}  // namespace
}  // namespace plane::watching
