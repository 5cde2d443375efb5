// CommandFlags: the command line of `halo-server`, which `halo doctor` reads too. CLI11 is slow to
// compile, so only the programs' own sources include this. One thread.

#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "api/main/halos_flags.h"
#include "api/main/settings.h"

namespace api {

// Declares the flags of a command; after parsing, `Given` has their values by name.
class CommandFlags {
 public:
  CommandFlags(CLI::App& command, unsigned bit) {
    for (const Setting& setting : AllSettings()) {
      if (setting.flag.empty() || (setting.commands & bit) == 0) {
        continue;
      }
      std::string names = "--" + std::string(setting.flag);
      if (!setting.alias.empty()) {
        names += (setting.alias.size() == 1 ? ",-" : ",--") + std::string(setting.alias);
      }
      const std::string help(setting.help);
      CLI::Option* option =
          setting.value.empty() ? command.add_flag(names, help) : command.add_option(names, help);
      if (!setting.value.empty()) {
        // `--log-masking-enabled` alone is `true`.
        const bool is_bool = setting.value == "BOOL";
        option->type_name(std::string(setting.value))->expected(is_bool ? 0 : 1, 1);
        option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
      }
      if (setting.value == "FILE" || setting.value == "DIR") {
        option->check(
            [](const std::string& path) { return path.empty() ? "the path is empty" : ""; });
      }
      options_.emplace_back(setting.flag, option);
    }
  }

  // Declares only those flags of Halos that `words` have, so that the help shows none of them.
  void AddHalosFlags(CLI::App& serve, const std::vector<std::string>& words) {
    for (const HalosFlag& flag : HalosFlags()) {
      const std::string name = "--" + std::string(flag.name);
      const auto names_it = [&name](const std::string& word) {
        return word.substr(0, word.find('=')) == name;
      };
      if (flag.name != flag.ours && std::ranges::any_of(words, names_it)) {
        CLI::Option* option = flag.is_switch() ? serve.add_flag(name) : serve.add_option(name);
        option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
        options_.emplace_back(flag.name, option);
      }
    }
  }

  std::map<std::string, std::string, std::less<>> Given() const {
    std::map<std::string, std::string, std::less<>> given;
    for (const auto& [flag, option] : options_) {
      if (option->count() > 0) {
        const std::vector<std::string>& results = option->results();
        const std::string text = results.empty() ? "" : results.back();
        given.emplace(flag, text.empty() && option->get_expected_min() == 0 ? "true" : text);
      }
    }
    return given;
  }

 private:
  std::vector<std::pair<std::string, CLI::Option*>> options_;
};

}  // namespace api
