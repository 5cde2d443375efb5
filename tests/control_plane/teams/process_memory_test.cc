// Clients get only a share of the memory that the system gives a replica.

#include "api/http/process_memory.h"

#include <fstream>
#include <list>

#include <sys/resource.h>
#include <unistd.h>

#include "engine/base/thread.h"
#include "tests/api/http/raw_client.h"
#include "tests/control_plane/plane.h"
#include "tests/support/paths.h"

namespace plane::process_memory_cases {
namespace {

constexpr std::size_t kMib = std::size_t{1} << 20;

class ProcessMemoryTest : public Plane {
 protected:
  std::size_t DefaultFor(const std::string& groups) {
    Write("root/proc/self/cgroup", groups);
    return api::DefaultClientMemory(PathOf("root"));
  }
  void Limit(const std::string& file, std::size_t mebibytes) {
    Write("root/sys/fs/cgroup/" + file, std::to_string(mebibytes * kMib) + "\n");
  }
  int StatusOfPost(const std::string& body) {
    support::RawClient client(a().server->url().substr(std::string_view("http://").size()));
    client.Request("POST", support::kClusters,
                   "Authorization: " + support::HaloServer::Admin()[0].second + "\r\n", body);
    return client.Read().status;
  }
  // A body that is parsed gets 400, because it has no name.
  void PostNumbersAtOnce(int count, std::size_t size, const testing::Matcher<int>& status) {
    std::string numbers(size, ',');
    for (std::size_t at = 0; at < numbers.size(); at += 2) {
      numbers[at] = '0';
    }
    const std::string body = R"({"spec":{"a":[)" + numbers + "]}}";
    std::list<engine::Thread> clients;
    for (int i = 0; i < count; ++i) {
      clients.emplace_back("client", [&] { EXPECT_THAT(StatusOfPost(body), status); });
    }
  }
};
ON_STORES(ProcessMemoryTest, "Files");

TEST_P(ProcessMemoryTest, TheDefaultIsAShareOfTheLowestLimitOfTheControlGroups) {
  EXPECT_EQ(DefaultFor(""), 192 * kMib);
  Write("root/sys/fs/cgroup/pod/server/memory.max", "max\n");
  EXPECT_EQ(DefaultFor("0::/pod/server\n"), 192 * kMib);
  Limit("pod/memory.max", 512);
  EXPECT_EQ(DefaultFor("0::/pod/server\n"), 192 * kMib);
  Limit("pod/memory.max", 256);
  EXPECT_EQ(DefaultFor("0::/pod/server\n"), 96 * kMib);
  Limit("memory/memory.limit_in_bytes", 128);
  EXPECT_EQ(DefaultFor("5:cpu,cpuacct:/a\n4:memory:/docker/outside\n0::/\n"), 48 * kMib);
  Limit("memory.max", 8);
  EXPECT_EQ(DefaultFor("0::/\n"), api::kLeastClientMemory);
}

TEST_P(ProcessMemoryTest, LargeBodiesGetAnErrorWhereTheAddressSpaceIsShort) {
  Start();
  const auto cluster = [](const std::string& name) {
    return R"({"kind":"Cluster","name":")" + name + R"(","spec":{"a":")" +
           std::string(500'000, 'x') + "\"}}";
  };
  ASSERT_EQ(StatusOfPost(cluster("before")), 201);
  // Each thread maps up to 40 MiB when it first works, whatever the size of its request.
  for (int round = 0; round < 3; ++round) {
    PostNumbersAtOnce(16, 100'001, testing::AnyOf(400, 503));
  }
  const pid_t pid = a().server->process().pid();
  rlim_t pages = 0;
  ASSERT_TRUE(std::ifstream("/proc/" + std::to_string(pid) + "/statm") >> pages);
  const rlim_t bytes = pages * static_cast<rlim_t>(sysconf(_SC_PAGESIZE)) + 150'000'000;
  if (bytes > rlim_t{1} << 40) {
    GTEST_SKIP() << "a sanitizer maps terabytes, and keeps what was freed";
  }
  const rlimit cap{bytes, bytes};
  ASSERT_EQ(prlimit(pid, RLIMIT_AS, &cap, nullptr), 0);
  PostNumbersAtOnce(8, 8'000'001, 503);
  PostNumbersAtOnce(8, 2'000'001, testing::AnyOf(400, 503));
  // A request gives its memory back only after it has been answered.
  EXPECT_TRUE(Eventually([&] { return StatusOfPost(cluster("after")) == 201; }))
      << a().server->process().Stderr();
}

}  // namespace
}  // namespace plane::process_memory_cases
