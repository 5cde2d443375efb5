#include "projections/keyed/slots.h"

#include <numeric>
#include <set>

#include <gtest/gtest.h>

#include "engine/base/bytes.h"
#include "projections/field_hash.h"
#include "tests/projections/resources/store.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace projections {
namespace {

TEST(SlotsTest, SnapshotsAndTheirCopiesStayApart) {
  support::SeededRandom random;
  const std::array<int, 100> targets = {};
  std::vector<std::pair<Slots<int>, std::vector<const int*>>> versions(1);
  for (int step = 0; step < 60; ++step) {
    auto& [slots, model] = versions[step % 2 == 0 ? 0 : random.Below(versions.size())];
    for (int i = 0; i < 80; ++i) {
      const std::size_t slot = i % 2 == 0 ? model.size() : random.Below(model.size());
      model.resize(std::max(model.size(), slot + 1));
      model[slot] = &targets[random.Below(targets.size())];
      slots.Set(static_cast<Slot>(slot), model[slot]);
    }
    versions.emplace_back(slots.Snapshot(), std::vector(model));
  }
  for (const auto& [slots, model] : versions) {
    ASSERT_EQ(slots.size(), model.size());
    for (Slot slot = 0; slot < slots.size(); ++slot) {
      ASSERT_EQ(slots[slot], model[slot]);
    }
  }
}

// Changes one field that an index or the outline depends on.
void ChangeOneField(engine::Random& random, ResourceState& state) {
  const std::string text = std::to_string(random.Below(3));
  const std::function<void()> changes[] = {
      [&] { state.kind = "Kind" + text; },
      [&] { state.name = text; },
      [&] { state.labels = text == "0" ? Labels() : Labels{{"team", text}}; },
      [&] { state.labels[text] = "1"; },
      [&] { state.tenancy["org"] = text; },
      [&] { state.created_time.micros = std::stoi(text); },
      [&] { state.owner = OwnerState{text, "Kind0", "/owner"}; },
      [&] { state.deletion.emplace(); },
      [&] { state.spec = R"({"size":)" + text + "}"; }};
  changes[random.Below(std::size(changes))]();
}

std::string IndexesAsText(const ResourcesImage& image) {
  const auto describe = [&image](std::uint64_t hash, Slot slot) {
    const ResourceEntry& entry = *image.slots<ResourceEntry>()[slot];
    EXPECT_EQ(&entry, image.Find(entry.id()));
    return std::to_string(hash) + " " + std::string(entry.id()) + " " +
           std::to_string(entry.spec_outline().members()[0].code) + "\n";
  };
  std::string text;
  for (const MarkKey& key : image.tree<ByMark>()) {
    text += describe(key.mark, key.slot);
  }
  std::multiset<std::string> names;
  for (const NameKey& key : image.tree<ByName>()) {
    names.insert(describe(key.hash, key.slot));
  }
  return std::accumulate(names.begin(), names.end(), text);
}

TEST(SlotsTest, UpdatedIndexesEqualThoseOfANewProjection) {
  support::SeededRandom random;
  ResourcesProjection updated;
  std::map<std::string, engine::Record> newest;
  for (int step = 0; step < 400; ++step) {
    const std::string id = std::to_string(random.Below(12));
    const auto before = ImageOf(updated);
    const std::string text_before = IndexesAsText(*before);
    if (random.Below(8) == 0) {
      updated.Remove(id);
      newest.erase(id);
    } else {
      ResourceState state;
      state.id = id;
      state.spec = R"({"size":9})";
      state = newest.contains(id) ? StateOf(before->Find(id)->table()) : state;
      ChangeOneField(random, state);
      newest[id].key = id;
      newest[id].payload = engine::Payload(EncodeResource(state));
      ASSERT_OK(updated.Apply(newest[id]));
    }
    ResourcesProjection fresh;
    for (const auto& [key, record] : newest) {
      ASSERT_OK(fresh.Apply(record));
    }
    ASSERT_EQ(IndexesAsText(*ImageOf(updated)), IndexesAsText(*ImageOf(fresh)));
    ASSERT_EQ(IndexesAsText(*before), text_before);
  }
  EXPECT_LE(ImageOf(updated)->slots<ResourceEntry>().size(), 12U);
}

// State digests are stored, and replicas of other releases compare them.
TEST(FieldHashTest, HashesTheSameBytesAtEveryLength) {
  for (std::uint32_t size = 0; size < 300; ++size) {
    const std::string text(size, 'x');
    std::string bytes;
    engine::AppendU32(size, bytes);
    engine::AppendU64(7, bytes.append(text));
    ASSERT_EQ(FieldHash().Text(text).Number(std::uint64_t{7}).Result(), engine::Checksum64(bytes));
  }
}

}  // namespace
}  // namespace projections
