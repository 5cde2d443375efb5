#include "api/policy/proposals/yaml_edit.h"

#include "api/common/quoting.h"
#include "engine/base/status_message.h"
#include "tests/control_plane/plane.h"
#include "tests/support/seeded_random.h"

namespace plane {
namespace {

constexpr char kRingHead[] = "kind: Ring\nname: r # é\n";

// Each letter of `path` is a step. `change` is `=`, `+` or `-`, followed by JSON.
std::string EditedRing(const std::string& text, std::string_view path, const std::string& change) {
  api::proposals::Edit edit{
      "Ring",
      "r",
      {},
      api::ParseJson(change.substr(1)).value.value(),
      static_cast<api::proposals::Edit::Action>(std::string_view("=+-").find(change[0]))};
  for (const char step : path) {
    edit.path.emplace_back(1, step);
  }
  const auto edited = EditYaml("f.yaml", text, edit);
  return edited.value_or(engine::MessageOf(edited.status()));
}

// The columns are the text before, the path, the change and the text after.
const char* const kYamlEdits[][4] = {
    {"a:   x y  # c", "a", R"(="z")", "a:   z  # c"},
    {"a: 'x''y'", "a", R"(="it's")", "a: 'it''s'"},
    {R"(a: "x\"" # ")", "a", R"(="z")", R"(a: "z" # ")"},
    {"a: x\n  y\nb: 1", "a", "=0.5", "a: 0.5\nb: 1"},
    {"a: &k !!str x", "a", R"(="z")", "a: &k !!str z"},
    {"a: x", "a", R"(="off")", R"(a: "off")"},
    {"a: x", "a", R"(="1e3")", R"(a: "1e3")"},
    {"a: # c\nb: 1", "a", "=true", "a: true # c\nb: 1"},
    {"a:", "a", "=1", "a: 1"},
    {"a: null", "a", "=1", "a: 1"},
    {"b: 1", "a", "=2", "a: 2\nb: 1"},
    {"b: |\n  t\nc: 1 # c", "ab", R"(+["z"])", "b: |\n  t\nc: 1 # c\na:\n  b:\n    - z"},
    {"a:\n    c: >\n      t\n\nd: 1", "ab", "=1", "a:\n    c: >\n      t\n    b: 1\n\nd: 1"},
    {"a: ~ # c", "ab", R"(+["z"])", "a: # c\n  b:\n    - z"},
    {"a:\n  b:\nc: 1", "ab", R"(+["z"])", "a:\n  b:\n    - z\nc: 1"},
    {"a:\n- x # c\n\n# d\nb: 1", "a", R"(+["x","z"])", "a:\n- x # c\n- z\n\n# d\nb: 1"},
    {"a: &k # c\n   - x", "a", R"(+["z"])", "a: &k # c\n   - x\n   - z"},
    {"a: [x, 'w',] # c", "a", R"(+["z"])", "a: # c\n  - x\n  - 'w'\n  - z"},
    {"a: []", "a", R"(+[{"name":"z","b":["c"]}])", "a:\n  - name: z\n    b:\n      - c"},
    {"a: [\n  x, # ]\n  ]", "a", R"(+["z"])", "a: [\n  x, z, # ]\n  ]"},
    {"a: {b: [x], c: 1}", "ab", R"(+["z"])", "a: {b: [x, z], c: 1}"},
    {"a: { c: 1 }", "ab", R"(+["z"])", "a: { c: 1, b: [z] }"},
    {"a: {}", "ab", "=1", "a: {b: 1}"},
    {"a: {b: , c: 1}", "ab", "=1", "a: {b: 1 , c: 1}"},
    {"a:\n  - name: p\n  - name: q", "apb", "=1", "a:\n  - name: p\n    b: 1\n  - name: q"},
    {"a:\n  - {b: 1}\n  - {b: 2}", "a1b", "=3", "a:\n  - {b: 1}\n  - {b: 3}"},
    {"a:\n  - x # c\n  # d\n  - w\n  - z", "a", R"(-["x","z"])", "a:\n  # d\n  - w"},
    {"a: [x, z, w, x, v]", "a", R"(-["x","z"])", "a: [w, v]"},
    {"b: &k [x]\na: *k", "a", R"(+["z"])", "b: &k [x]\na:\n  - x\n  - z"},
    {"b: &k {c: [x]}\na: {<<: *k}", "ac", R"(+["z"])", "b: &k {c: [x]}\na: {<<: *k, c: [x, z]}"},
};

TEST(YamlEditTest, AnEditKeepsEveryOtherByteInAnySurroundings) {
  support::SeededRandom random;
  const char* const above[] = {"", "# ü\n\n", "---\n---\n",
                               "kind: Ring\nname: s\na: [x]\n--- # c\n"};
  const char* const below[] = {"", "\n", "\n\n# end", "\n...\n", "\n---\nkind: Ring\nname: r\n"};
  const char* const breaks[] = {"\n", "\r\n", "\r"};
  for (const auto& [before, path, change, after] : kYamlEdits) {
    for (int round = 0; round < 30; ++round) {
      const std::string head = above[random.Below(4)] + std::string(kRingHead);
      const char* tail = below[random.Below(5)];
      const auto whole = [&](const char* text) {
        return api::Substitute(head + text + tail, {{"\n", breaks[round % 3]}});
      };
      if (const std::string got = EditedRing(whole(before), path, change); got != whole(after)) {
        ADD_FAILURE() << testing::PrintToString(whole(before)) << " became "
                      << testing::PrintToString(got);
        break;
      }
    }
  }
}

TEST(YamlEditTest, AnyTextCanBeAppendedAndRemovedWithoutATrace) {
  support::SeededRandom random;
  const char* const pieces[] = {"a",  "1",      " ",      ":",      "#", "\n",   "\r",   "\t",
                                "'",  "\"",     "\\",     ",",      "]", "}",    "-",    "*",
                                "&",  "!",      "|",      "@",      "~", "null", "true", "é",
                                "😀", "\u2028", "\u0085", "\u00A0", "?", "."};
  const char* const lists[] = {"a:\n  b:\n  - x # c\n", "a: {b: [ x ]}"};
  for (int round = 0; round < 1000; ++round) {
    std::string entry;
    for (auto left = random.Below(5); left > 0; --left) {
      entry += pieces[random.Below(std::size(pieces))];
    }
    const std::string json = api::CanonicalJson(api::JsonTexts({entry}));
    const std::string text = kRingHead + std::string(lists[round % 2]);
    ASSERT_EQ(EditedRing(EditedRing(text, "ab", "+" + json), "ab", "-" + json), text) << json;
  }
}

TEST(YamlEditTest, AnEditThatCannotStayInItsPlaceIsRefused) {
  const char* const refused[][4] = {{"a: &k [x]\nb: *k", "a", R"(+["z"])", "through an anchor"},
                                    {"a: &k {c: 1}\nb: {<<: *k}", "ac", "=2", "through an anchor"},
                                    {"a: |\n  x\n", "a", "=1", "| or > style"},
                                    {"a: >-\n  x\n", "a", "=1", "| or > style"},
                                    {"a: [x]", "a", "=1", "not a single value"},
                                    {"a: x", "a", "+[1]", "not a list"},
                                    {"a: x", "ab", "=1", "through a single value"},
                                    {"a: [", "a", "=1", "f.yaml:3"}};
  for (const auto& [text, path, change, cause] : refused) {
    EXPECT_THAT(EditedRing(kRingHead + std::string(text), path, change), HasSubstr(cause));
  }
}

}  // namespace
}  // namespace plane
