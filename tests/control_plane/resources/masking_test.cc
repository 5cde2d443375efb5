#include "api/cli/resources/masking.h"

#include <gtest/gtest.h>

namespace resource_cli {
namespace {

std::string WithMask(const std::string& text) {
  return api::cli::resources::MaskedText(text, {"password"});
}

TEST(MaskedTextTest, HidesAPasswordWithASlash) {
  for (const std::string password : {"hush", "hu/sh", "/hush", "hush/", "7a1/+b/c=="}) {
    EXPECT_EQ(WithMask("at pg://u:" + password + "@h:5432/db now"), "at pg://u:***@h:5432/db now");
  }
  EXPECT_EQ(WithMask("redis://:hu/sh@a,redis://:hu/sh@b"), "redis://:***@a,redis://:***@b");
}

TEST(MaskedTextTest, KeepsAnAtSignInAPath) {
  for (const char* url : {"oci://registry:5000/app@sha256:ab", "http://[::1]:80/@a",
                          "ssh://git@forge:org/repo@v1", "https://host/a:b/c@d"}) {
    EXPECT_EQ(WithMask(url), url);
  }
}

}  // namespace
}  // namespace resource_cli
