// Damages each field of the example policies in the usual ways. Whoever gains a toggle, a role, a
// ring or money by that must show in an issue. HALO_TEST_DAMAGE_ALL=1 tries every damage, not a
// sample.

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>

#include "api/common/text_file.h"
#include "api/policy/assign.h"
#include "api/policy/decode.h"
#include "api/policy/directory.h"
#include "engine/base/text.h"
#include "tests/api/policy/fixture.h"
#include "tests/support/seeded_random.h"

namespace api::policy {
namespace {

// One key or list entry in block style, so that each can be damaged alone.
struct BlockLine {
  std::size_t indent;
  std::string key;    // With its colon, or a dash.
  std::string value;  // As YAML. It is empty above the lines of a collection.
  std::string path;
  std::size_t end = 0;                   // The index after the lines that belong to it.
  std::size_t hash = std::string::npos;  // The column of the `#` that comments it out.
};
using BlockLines = std::vector<BlockLine>;

void AddBlockLines(const YamlNode& node, std::size_t indent, const std::string& path,
                   BlockLines& lines) {
  const bool is_list = node.kind == YamlNode::Kind::kList;
  for (const YamlEntry& entry : node.entries) {
    const YamlNode& value = *entry.value;
    std::string text = value.text;
    if (value.kind == YamlNode::Kind::kQuoted) {
      text = CanonicalJson(JsonValue(text));
    } else if (value.entries.empty() && value.kind >= YamlNode::Kind::kList) {
      text = value.kind == YamlNode::Kind::kList ? "[]" : "{}";
    }
    const std::size_t index = lines.size();
    const std::string inner = MemberPath(path, entry.key);
    lines.push_back({indent, is_list ? "-" : entry.key + ":", text, inner});
    AddBlockLines(value, indent + 2, inner, lines);
    lines[index].end = lines.size();
  }
}

BlockLines BlockLinesOf(const std::string& text) {
  YamlSize size;
  BlockLines lines;
  const std::vector<YamlTree> trees = ParseYaml("", text, YamlDocuments::kAll, size).value();
  for (const YamlTree& tree : trees) {
    const std::size_t index = lines.size();
    lines.push_back({0, "---", "", ""});
    AddBlockLines(*tree, 0, "", lines);
    lines[index].end = lines.size();
  }
  return lines;
}

std::string TextOfBlockLines(const BlockLines& lines) {
  std::string text;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const BlockLine& line = lines[i];
    std::string written = std::string(line.indent, ' ') + line.key + " ";
    // A mapping in a list starts on the line of its dash.
    const bool is_joined = line.key == "-" && i + 1 < lines.size() &&
                           lines[i + 1].indent > line.indent && lines[i + 1].hash == line.hash;
    written += is_joined ? lines[i + 1].key + " " + lines[i + 1].value : line.value;
    i += is_joined ? 1 : 0;
    text += (line.hash == std::string::npos ? written : written.insert(line.hash, "# ")) + "\n";
  }
  return text;
}

// Returns `text` with its first letter, or all letters, in the other case.
std::string InOtherCase(std::string text, bool is_whole) {
  for (char& c : text) {
    if (const int letter = static_cast<unsigned char>(c); std::isalpha(letter) != 0) {
      c = static_cast<char>(std::islower(letter) != 0 ? std::toupper(letter)
                                                      : std::tolower(letter));
      if (!is_whole) {
        break;
      }
    }
  }
  return text;
}

const Names kDamages = {
    "blank", "empty text", "first letter", "all letters", "key's case",       "quoted",
    "list",  "mapping",    "word",         "comment",     "indented comment", "one-line comment"};

void DamageBlockLine(const std::string& damage, std::size_t index, BlockLines& lines) {
  BlockLine& line = lines[index];
  if (damage.ends_with("comment")) {
    const std::size_t column = damage.starts_with("indented") ? line.indent : 0;
    for (std::size_t i = index; i < (damage.starts_with("one") ? index + 1 : line.end); ++i) {
      lines[i].hash = column;
    }
    return;
  }
  if (line.key == "---") {
    return;
  }
  if (damage == "key's case") {
    line.key = InOtherCase(line.key, false);
  } else if (damage.find("letter") != std::string::npos) {
    line.value = InOtherCase(line.value, damage == "all letters");
  } else if (damage == "quoted") {
    line.value = line.value.empty() || line.value[0] == '"' ? line.value : "'" + line.value + "'";
  } else {
    const bool is_text = line.end == index + 1 && !line.value.empty() &&
                         !engine::IsDigit(line.value[0]) && !IsOneOf(line.value, "true, false");
    const std::map<std::string, std::string> values = {{"blank", ""},
                                                       {"empty text", "''"},
                                                       {"list", "[[" + line.value + "]]"},
                                                       {"mapping", "{a: [b]}"},
                                                       {"word", is_text ? line.value : "some"}};
    line.value = values.at(damage);
    const auto first = lines.begin() + static_cast<std::ptrdiff_t>(index);
    const auto count = static_cast<std::ptrdiff_t>(line.end - index);
    lines.erase(first + 1, first + count);
  }
}

struct Person {
  std::string id;
  Names groups;
};

// Returns the people that the lines name, in each group and in all, and strangers in many buckets.
std::vector<Person> PeopleIn(const std::map<std::string, BlockLines>& files) {
  NameSet users = {"stranger@example.com"};
  NameSet groups = {"acme-ai-platform"};
  for (const auto& [file, lines] : files) {
    for (const BlockLine& line : lines) {
      const std::string name(engine::Trim(line.value, "\""));
      if (line.key == "-" && !name.empty()) {
        (line.path.ends_with("users") || name.find('@') != std::string::npos ? users : groups)
            .insert(name);
      }
    }
  }
  std::vector<Person> people;
  for (const std::string& user : users) {
    people.push_back({user, {}});
    people.push_back({user, Names(groups.begin(), groups.end())});
    for (const std::string& group : groups) {
      people.push_back({user, {group}});
    }
  }
  for (std::size_t i = 0; i < 200; ++i) {
    const Names held = {*std::next(groups.begin(), static_cast<std::ptrdiff_t>(i % groups.size()))};
    people.push_back({"u" + std::to_string(i) + "@example.com", i % 3 == 0 ? Names() : held});
  }
  return people;
}

// Who has what, and what holds whom back.
struct Standing {
  NameSet grants;
  NameSet limits;
};

void AddStanding(const Policy& policy, const Person& person, Standing& standing) {
  const std::string who =
      person.id + " in " +
      (person.groups.size() == 1 ? person.groups[0]
                                 : std::to_string(person.groups.size()) + " groups") +
      ": ";
  const Ring* found = RingOf(policy, person.id, person.groups);
  const std::string ring = found == nullptr ? "" : found->name;
  standing.grants.insert(who + "ring " + ring);
  for (const std::string& role : RolesOf(policy, person.id, person.groups)) {
    standing.grants.insert(who + role);
  }
  for (const Toggle& toggle : policy.toggles) {
    if (DecideToggle(toggle, person.id, person.groups, ring, false).on) {
      standing.grants.insert(who + toggle.name);
    }
  }
  if (const Unit* unit = UnitOf(policy, person.id, person.groups)) {
    standing.limits.insert(who + "unit " + unit->name);
  }
  for (const JsonValue& budget : ListAt(policy.gateway.value().json, "budgets")) {
    const NameSet groups = NameSetAt(budget, "groups");
    const NameSet rings = NameSetAt(budget, "rings");
    const auto is_listed = [&groups](const std::string& group) { return groups.contains(group); };
    if ((groups.empty() || std::ranges::any_of(person.groups, is_listed)) &&
        (rings.empty() || rings.contains(ring))) {
      for (const char* field : {"scope", "window", "period", "limitUSD", "limitTokens", "action"}) {
        standing.limits.insert(who + TextAt(budget, "name") +
                               CanonicalJson(ValueAt(budget, field)));
      }
    }
  }
}

Standing StandingIn(const Policy& policy, const std::vector<Person>& people) {
  Standing standing;
  for (const Person& person : people) {
    AddStanding(policy, person, standing);
  }
  const JsonValue& gateway = policy.gateway.value().json;
  for (const auto& route : MapAt(gateway, "models")) {
    if (const JsonValue* price =
            MapAt(gateway, "pricing").if_contains(TextAt(route.value(), "model"))) {
      standing.limits.insert(CanonicalJson(*price));
    }
  }
  for (const Experiment& experiment : policy.experiments) {
    standing.grants.insert(experiment.name +
                           CanonicalJson(ValueAt(experiment.json, "stopping.maxSpendUSD")));
  }
  for (const char* rule : {"allowedDomains", "requiredClaims", "requireAcr", "requireAmr"}) {
    // Another case asks for another claim, which admits nobody new.
    standing.limits.insert(rule + engine::LowerCase(CanonicalJson(
                                      ValueAt(policy.root.json, MemberPath("identity", rule)))));
  }
  return standing;
}

// Returns one thing that somebody has gained, or an empty text.
std::string GainBetween(const Standing& before, const Standing& after) {
  Names gains;
  std::ranges::set_difference(after.grants, before.grants, std::back_inserter(gains));
  std::ranges::set_difference(before.limits, after.limits, std::back_inserter(gains));
  return gains.empty() ? "" : gains.front();
}

class DamagedExample {
 public:
  explicit DamagedExample(const std::string& directory)
      : contents_(ReadContents(directory, [](const std::string&) {})), texts_(contents_.files) {
    texts_[kRootFile] = ReadTextFile(directory + "/" + kRootFile).value();
    for (const auto& [file, text] : texts_) {
      files_[file] = BlockLinesOf(text);
    }
    const auto policy = LoadContents(contents_).value();
    EXPECT_FALSE(policy->Refusal());
    for (const Issue& issue : policy->issues) {
      old_issues_.insert(issue.path + issue.message);
    }
    digest_ = policy->digest;
    people_ = PeopleIn(files_);
    before_ = StandingIn(*policy, people_);
    for (const auto& [file, lines] : files_) {
      EXPECT_EQ(LoadWith(file, TextOfBlockLines(lines)).value()->digest, policy->digest) << file;
    }
  }

  // Tries the damages that `is_chosen` picks, and returns their number.
  int TryDamages(const std::function<bool()>& is_chosen) const {
    int count = 0;
    for (const auto& [file, lines] : files_) {
      for (std::size_t i = 0; i < lines.size() * kDamages.size(); ++i) {
        const BlockLine& line = lines[i / kDamages.size()];
        const std::string& damage = kDamages[i % kDamages.size()];
        if (is_chosen() && !IsAnotherValidValue(damage, line)) {
          BlockLines damaged = lines;
          DamageBlockLine(damage, i / kDamages.size(), damaged);
          ExpectNoSilentGain(file, TextOfBlockLines(damaged), damage + " of " + line.path);
          ++count;
        }
      }
      // The lines as their author wrote them, with flow style and anchors.
      const std::string& text = texts_.at(file);
      for (std::size_t at = 0; at < text.size();
           at = std::min(text.find('\n', at), text.size()) + 1) {
        if (is_chosen()) {
          ExpectNoSilentGain(file, std::string(text).insert(at, "#"), "# at " + std::to_string(at));
          ++count;
        }
      }
    }
    return count;
  }

 private:
  // A login may require any claim and any text, and a wrong one admits nobody.
  bool IsAnotherValidValue(const std::string& damage, const BlockLine& line) const {
    if (line.path.starts_with("identity.require") || line.path == "identity.allowedDomains") {
      return damage == "word" || (damage == "mapping" && line.path == "identity.requiredClaims") ||
             (damage == "key's case" && line.path.starts_with("identity.requiredClaims."));
    }
    return damage.find("letter") != std::string::npos && IsAnotherName(line);
  }

  // A group or an id without `@` that the policy names once is simply another one in another case.
  bool IsAnotherName(const BlockLine& line) const {
    const auto names_people = [](const BlockLine& other) {
      const std::string path = engine::LowerCase(other.path);
      return other.key == "-" &&
             (path.ends_with("groups") || path.ends_with("users") || path == "team" ||
              path.starts_with("identity.roles")) &&
             !path.starts_with("governance");
    };
    int mentions = 0;
    for (const auto& [file, lines] : files_) {
      for (const BlockLine& other : lines) {
        mentions += names_people(other) && other.value == line.value ? 1 : 0;
      }
    }
    return names_people(line) && mentions == 1 && line.value.find('@') == std::string::npos;
  }

  absl::StatusOr<std::shared_ptr<const Policy>> LoadWith(const std::string& file,
                                                         const std::string& text) const {
    Contents contents = contents_;
    if (file == kRootFile) {
      contents.warnings.clear();
      contents.root = DecodeRoot(text, contents.root_size, &contents.warnings);
    } else {
      contents.files[file] = text;
    }
    return LoadContents(contents);
  }

  void ExpectNoSilentGain(const std::string& file, const std::string& text,
                          const std::string& damage) const {
    const auto loaded = LoadWith(file, text);
    const auto is_old = [this](const Issue& issue) {
      return old_issues_.contains(issue.path + issue.message);
    };
    if (loaded.ok() && std::ranges::all_of((*loaded)->issues, is_old) &&
        (*loaded)->digest != digest_) {
      EXPECT_EQ(GainBetween(before_, StandingIn(**loaded, people_)), "") << file << ": " << damage;
    }
  }

  Contents contents_;
  std::map<std::string, std::string> texts_;
  std::map<std::string, BlockLines> files_;
  std::string digest_;
  NameSet old_issues_;
  std::vector<Person> people_;
  Standing before_;
};

TEST(PolicyDamageTest, NobodyGainsAnythingWithoutAnIssue) {
  Names directories;
  for (const char* own : {"tests/api/policy/examples/company", "tests/api/policy/examples/simple",
                          "tools/demo/policy", "tests/console/policy"}) {
    directories.push_back(std::string(HALO_SOURCE_ROOT "/") + own);
  }
  for (const char* name :
       {"simple", "startup-minimal", "direct-anthropic", "codex-heavy", "acme-corp"}) {
    if (std::filesystem::exists(PublishedPolicies() + name)) {
      directories.push_back(PublishedPolicies() + name);
    }
  }
  const bool tries_all = std::getenv("HALO_TEST_DAMAGE_ALL") != nullptr;
  support::SeededRandom random;
  int count = 0;
  for (const std::string& directory : directories) {
    SCOPED_TRACE(directory);
    const std::uint64_t one_in = directory == directories.front() ? 10 : 100;
    count += DamagedExample(directory).TryDamages(
        [&] { return tries_all || random.Below(one_in) == 0; });
  }
  std::cout << count << " damages were tried\n";
  EXPECT_GT(count, 0);
}

}  // namespace
}  // namespace api::policy
