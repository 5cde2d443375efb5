#include "tests/released/recording.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>

#include <gtest/gtest.h>

namespace released {

using api::JsonValue;

namespace {

// No recorded answer has a budget with `action: warn`, so one that only warned had no action.
void EnforceBudgetsWithoutAction(JsonValue& value) {
  if (api::JsonObject* object = value.if_object()) {
    if (object->contains("budget") && object->contains("action")) {
      object->at("action") = "enforce";
    }
    for (auto& member : *object) {
      EnforceBudgetsWithoutAction(member.value());
    }
  } else if (api::JsonArray* array = value.if_array()) {
    for (JsonValue& item : *array) {
      EnforceBudgetsWithoutAction(item);
    }
  }
}

JsonValue ReadCorrected(const std::string& release) {
  std::ifstream file(kFolder + release + "/expected.json");
  JsonValue expected = Parse({std::istreambuf_iterator<char>(file), {}});
  EnforceBudgetsWithoutAction(expected);
  // This release counted the drift of a revoked laptop.
  if (release == "cd2696b") {
    for (const char* backend : {"files", "postgres"}) {
      JsonValue& fleet = expected.at(backend).at("/api/v1/fleet").at(1);
      fleet.at("driftHosts") = 0;
      fleet.at_pointer("/rings/0/driftHosts") = 0;
    }
  }
  // This release gave killed flags a reason for which some providers drop the value.
  if (release == "ca59039") {
    for (const char* requests : {"files_requests", "postgres_requests"}) {
      JsonValue& answer = expected.at(requests).at("flags of an application").at("answer");
      for (JsonValue& flag : answer.at("flags").as_array()) {
        if (flag.at("reason") == "DISABLED") {
          flag.at("reason") = "STATIC";
          flag.at("metadata").as_object()["killed"] = true;
        }
      }
    }
  }
  // Every store has all features, so the route that reported on an upgrade is gone.
  if (release == "cd6c28a") {
    for (const std::string backend : {"_files", "_postgres"}) {
      for (const std::string store : {"upgraded", "unfinished"}) {
        expected.at(store + backend).at("/api/v1/upgrade") = Parse("[404, {}]");
      }
      JsonValue& requests = expected.at("unfinished" + backend + "_requests");
      requests.at("kind in an upgraded store").at("status") = 201;
    }
  }
  return expected;
}

}  // namespace

std::vector<std::string> Releases() {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(kFolder)) {
    if (entry.is_directory()) {
      names.push_back(entry.path().filename());
    }
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> ReleasesWith(const std::string& member) {
  std::vector<std::string> names = Releases();
  std::erase_if(names, [&](const std::string& name) {
    return !ExpectedOf(name).as_object().contains(member);
  });
  return names;
}

std::vector<std::tuple<std::string, std::string>> RecordedStores() {
  std::vector<std::tuple<std::string, std::string>> stores;
  for (const std::string& release : Releases()) {
    for (const auto& member : ExpectedOf(release).as_object()) {
      if (const std::string name = member.key(); name.ends_with("_digests")) {
        stores.emplace_back(release, name.substr(0, name.rfind('_')));
      }
    }
  }
  return stores;
}

bool IsFurther(const std::string& store) {
  return store.ends_with("_files") || store.ends_with("_postgres");
}

const JsonValue& ExpectedOf(const std::string& release) {
  static const auto all = [] {
    std::map<std::string, JsonValue> read;
    for (const std::string& name : Releases()) {
      read[name] = ReadCorrected(name);
    }
    return read;
  }();
  return all.at(release);
}

JsonValue Parse(const std::string& text) {
  const api::JsonParse parsed = api::ParseJson(text);
  EXPECT_TRUE(parsed.ok()) << text;
  return parsed.value.value_or(nullptr);
}

void ExpectKept(const JsonValue& before, const JsonValue& now, const std::string& path) {
  if (before.is_object() && now.is_object()) {
    for (const auto& member : before.get_object()) {
      const std::string key = member.key();
      // These two report the progress of a background check.
      if (key != "verifiedThrough" && key != "fullScanAt") {
        ASSERT_TRUE(now.get_object().contains(key)) << path << "." << key << " is gone";
        ExpectKept(member.value(), now.at(key), path + "." + key);
      }
    }
  } else if (before.is_array() && now.is_array()) {
    ASSERT_EQ(now.get_array().size(), before.get_array().size()) << path;
    for (std::size_t i = 0; i < before.get_array().size(); ++i) {
      ExpectKept(before.at(i), now.at(i), path + "." + std::to_string(i));
    }
  } else {
    EXPECT_EQ(api::CanonicalJson(now), api::CanonicalJson(before)) << path;
  }
}

}  // namespace released
