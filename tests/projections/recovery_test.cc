#include "projections/recovery.h"

#include <gtest/gtest.h>

namespace projections {
namespace {

// Reads a write as 0.4.0 has listed it.
LostWrite OlderLostWrite(const char* action, const char* by, std::int64_t at) {
  flatbuffers::FlatBufferBuilder body;
  const std::vector<std::uint8_t> payload = {1};
  body.Finish(schemas::CreateLostWriteDirect(body, "id", action, "target", &payload, false, by, "",
                                             "", at));
  return LostWrite::From(*flatbuffers::GetRoot<schemas::LostWrite>(body.GetBufferPointer()));
}

TEST(LostWriteTest, IsUncertainIfAnOlderReleaseInferredIt) {
  EXPECT_TRUE(OlderLostWrite("resource.delete", "", 0).is_uncertain);
  EXPECT_TRUE(OlderLostWrite("scim.group.remove-members", "", 0).is_uncertain);
  EXPECT_TRUE(OlderLostWrite("device.revoke", "halo-server", 0).is_uncertain);
  EXPECT_FALSE(OlderLostWrite("resource.delete", "ops", 1).is_uncertain);
  EXPECT_FALSE(OlderLostWrite("device.revoke", "ops", 0).is_uncertain);
}

TEST(LostWriteTest, HidesAnUncertainPayloadFromOlderReleases) {
  engine::Footprint footprint;
  const LostWrite write{.action = "resource.delete",
                        .target = "Cluster/a",
                        .payload = engine::Payload(std::string_view("record")),
                        .id = "id",
                        .is_uncertain = true};
  const engine::Payload stored(Recovery().Draft(write, footprint).payload);
  const auto record = schemas::DecodeAs<schemas::LostWrite>(stored);
  ASSERT_TRUE(record.ok());
  EXPECT_EQ((*record)->payload(), nullptr);
  EXPECT_EQ(LostWrite::From(**record).payload.view(), "record");
}

}  // namespace
}  // namespace projections
