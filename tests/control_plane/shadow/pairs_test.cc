#include <numeric>

#include "api/policy/load.h"
#include "api/shadow/file_store.h"
#include "api/shadow/pair_file.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/shadow/fixture.h"

namespace plane {
namespace {

constexpr char kExamplePair[] =
    R"({"id":"00112233445566aa","time":"2026-10-22T09:00:00Z","experiment":"exp-a","ring":"pilot",)"
    R"("protocol":"anthropic-messages","request":{"model":"fast","max_tokens":1000,"messages":)"
    R"([{"role":"user","content":"hi"}]},"control":{"target":{"upstream":"up-a","model":"m-1"},)"
    R"("status":200,"latency_ms":12,"input_tokens":3,"output_tokens":5,"response":{"ok":true}},)"
    R"("candidate":{"target":{"variant":"b","upstream":"up-b","model":"m-2"},"status":503,)"
    R"("latency_ms":7,"input_tokens":0,"output_tokens":0,"response":"busy",)"
    R"("error":"upstream status 503"},"cost_usd_estimate":0.000084})";

struct CountingNonce final : engine::Random {
  void Fill(char* out, std::size_t size) override { std::iota(out, out + size, '\0'); }
};

TEST_P(ShadowFileTest, KC27TheSealedExampleDecryptsOnlyWithItsKey) {
  const auto policy = Must(api::policy::Load(PathOf("policy")));
  const api::shadow::ShadowPair pair =
      api::shadow::MakePair("00112233445566aa", *engine::ParseTimestamp("2026-10-22T09:00:00Z"),
                            Must(api::shadow::PlanJob(MirrorJob(), policy.get(), {})),
                            {{200, 12, {3, 5}, 84'000, R"({"ok":true})"},
                             {503, 7, {}, 0, R"("busy")", "upstream status 503"}});
  EXPECT_EQ(pair.row, kExamplePair);
  api::shadow::PairKeys keys;
  Must(keys.Add(PathOf("key")));
  CountingNonce nonce;
  const std::string sealed = keys.Seal(pair.id, pair.time, pair.row, nonce);
  EXPECT_EQ(engine::ToHex(engine::Sha256Of(sealed)),
            "08748d9e81439e87e0649d29c6d597d2bbea076cc3be2880cd16f14bf4f36a9c");
  Write("rows", sealed);
  Write("other", std::string(43, 'A') + "=");
  const std::string decrypt = "halo-shadow decrypt-pairs -pair-key-file ";
  EXPECT_EQ(Shell(decrypt + "key -pair-key-file other rows"), "0 " + pair.row + "\n");
  EXPECT_EQ(Shell("iconv -t UTF-16 rows > wide; " + decrypt + "key wide"), "0 " + pair.row + "\n");
  EXPECT_EQ(Shell(decrypt + "key < wide"), "0 " + pair.row + "\n");
  EXPECT_THAT(Shell("head -c 99 wide | " + decrypt + "key"), HasSubstr("mark of UTF-16LE, but is"));
  EXPECT_THAT(Shell(decrypt + "other rows"), HasSubstr("1 error: line 1: no key"));
  EXPECT_THAT(Shell(decrypt + "key rows > /dev/full"), HasSubstr("1 error: cannot write"));
  Write("rows", sealed + "\r\n\r\n" + std::string(sealed).replace(7, 1, "f") + "\n" + sealed);
  EXPECT_THAT(Shell(decrypt + "key rows"), HasSubstr("1 " + pair.row + "\nerror: line 3: "));
}

TEST_P(ShadowFileTest, KC28WithAKeyAPlainRowNeedsPermission) {
  const std::string row = std::string(kExamplePair) + "\n";
  const std::string decrypt = "halo-shadow decrypt-pairs " + Write("rows", row);
  EXPECT_THAT(Shell(decrypt + " -pair-key-file key"), HasSubstr("1 error: line 1: "));
  EXPECT_EQ(Shell(decrypt + " -pair-key-file key -allow-plaintext-pairs"), "0 " + row);
  EXPECT_EQ(Shell(decrypt), "0 " + row);
}

TEST_P(ShadowFileTest, PruningKeepsNewRowsAndThoseWithoutAReadableTime) {
  const std::string kept = "torn{\n{}\n{\"time\":\"soon\"}\n{\"time\":\"2999-01-01T00:00:00Z\"}\n";
  const std::string old = R"({"time":"2001-01-01T00:00:00Z"})";
  Write("pairs.jsonl", kept + old);
  Write("pairs.jsonl.jobs/1.lost", old);
  Serve("-retention 0");
  EXPECT_EQ(Shell("cat pairs.jsonl"), "0 " + kept + old);
  const ShadowWorker worker = Serve();
  EXPECT_EQ(Shell("cat pairs.jsonl; ls pairs.jsonl.jobs; stat -c %a pairs.jsonl"),
            "0 " + kept + "600\n");
  worker.Accept();
  worker.AwaitMetric("mirrored_total", 1);
  EXPECT_EQ(Shell("wc -l < pairs.jsonl"), "0 5\n");
  EXPECT_THAT(api::shadow::OpenFileStore(PathOf("pairs.jsonl"), "default").status().ToString(),
              HasSubstr("another halo-shadow"));
}

TEST_P(ShadowPoolerTest, ExportPagesByTimeAndIdAndPruningRemovesOldPairs) {
  Query(
      "insert into halo_shadow_pairs select n % 700 + 1000 || '-' || n,"
      " now() - interval '31 days' * (n < 700)::int,"
      " (n || repeat(' ', 5000000 * (n = 9)::int))::bytea from generate_series(1200, 1, -1) n");
  const std::string exported = "halo-shadow export-pairs | tr -d ' '";
  EXPECT_EQ(Shell(exported), Shell("seq 1200"));
  Serve();
  EXPECT_EQ(Shell(exported), Shell("seq 700 1200"));
}

TEST_P(ShadowFileTest, PruningReachesTheTargetOfALink) {
  Shell("ln -s real link");
  Write("real", "{\"time\":\"2001-01-01T00:00:00Z\"}\n{}\n");
  Must(api::shadow::PrunePairs(PathOf("link"), PathOf("scratch"), engine::SystemClock().Now()));
  EXPECT_EQ(Shell("test -L link && cat real"), "0 {}\n");
}

}  // namespace
}  // namespace plane
