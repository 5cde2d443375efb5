// Settings: what the server can be told, and where from.
//
// flag > environment HALO_<FLAG> > environment HYPERFLEET_<KEY> > configuration file > default.
// A setting that stands alone is a Flag, of a capability or of ServeFlags. The tables of
// settings.cc list those that are read together: listeners, database, identity and log.

#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "api/common/flag.h"
#include "api/identity/options.h"
#include "api/main/refusals.h"
#include "projections/registry.h"

namespace api {

// These join the values of CommandBit. No capability has a flag for them.
inline constexpr unsigned kImportCommand = kMigrateCommand << 1;
inline constexpr unsigned kExportCommand = kImportCommand << 1;

// Every setting, in the order of `--help`; no two flags or keys are the same.
std::span<const Setting> AllSettings();

// What a configuration file says.
struct ConfigFile {
  std::map<std::string, std::string, std::less<>> values;  // By key.
  // `entities`, or else the stock kinds, followed by `extra_entities`. Empty: the file has neither.
  std::optional<std::vector<projections::EntityDescriptor>> entities;
  std::size_t stock_entities = 0;           // The first so many are the stock kinds.
  std::vector<IssuerOptions> issuers;       // `server.jwt.configs`
  std::vector<TenantDimension> dimensions;  // `server.tenant.dimensions`
  std::set<std::string> refused_keys;       // Their values are missing above.
};

// Reads YAML text, and returns nothing if it is not YAML. `refusals` gets that, and each key that
// is unknown, is there twice or has a value of the wrong kind, as kInvalidArgument with the line.
std::optional<ConfigFile> InspectConfigFile(const std::string& text, Refusals& refusals);

// Where a file is looked for when none is named.
std::span<const std::string_view> UsualConfigFiles();

// The whole file, decoded as by ReadTextFile. Fails with kNotFound and the reason when it
// cannot be read.
absl::StatusOr<std::string> ReadFile(const std::string& path);

using Environment = std::map<std::string, std::string, std::less<>>;

class Settings {
 public:
  struct Value {
    std::string text;
    std::string source;  // `--listen`, `HALO_LISTEN`, `server.port in FILE`: for messages.
    bool from_flag = false;
    bool from_file = false;
    std::string_view alias = {};  // The flag's other spelling, which the user may have typed.
  };

  // A setting that somebody gave, and what it is; secrets as `***REDACTED***`.
  struct Line {
    std::string_view name;
    std::string text;
  };

  // `flags` by the flag's name. The configuration file is read here: --config, HYPERFLEET_CONFIG,
  // or the first of `usual_files` that is there (none need be); then its settings of
  // FlagEffect::kNone are listed in `without_effect`. A variable HALO_... that is no setting is
  // refused too (api/main/variables.h). `flags` may have those of Halos (api/main/halos_flags.h).
  static absl::StatusOr<Settings> Load(std::map<std::string, std::string, std::less<>> flags,
                                       Environment environment,
                                       std::span<const std::string_view> usual_files = {});
  // Does the same without checking the variables, and goes on after a refused key. If the file is
  // unreadable or no YAML, the result has a path but no file.
  static Settings Inspect(std::map<std::string, std::string, std::less<>> flags,
                          Environment environment, std::span<const std::string_view> usual_files,
                          Refusals& refusals);

  // By flag, or by key where there is no flag. Empty: nobody said anything.
  std::optional<Value> Find(std::string_view flag_or_key) const;

  // A variable of the environment that is none of ours, such as OTEL_SERVICE_NAME. Empty: not set.
  std::string Variable(std::string_view name) const;

  // Settings of this effect that somebody gave.
  std::vector<Value> Given(FlagEffect effect) const;

  // For the log.
  std::vector<Line> Dump() const;

  // Of the configuration file; empty without one.
  const std::string& path() const { return path_; }
  bool has_file() const { return file_.has_value(); }
  const std::optional<ConfigFile>& file() const { return file_; }
  bool IsRefused(const std::string& key) const {
    return file_ && file_->refused_keys.contains(key);
  }
  const std::vector<std::string>& without_effect() const { return without_effect_; }

 private:
  std::optional<Value> Find(const Setting& setting) const;
  void ReadConfigFile(Refusals& refusals);
  std::string FindFile(std::span<const std::string_view> usual_files) const;

  std::map<std::string, std::string, std::less<>> flags_;
  Environment typed_names_;  // By flag, if it was given under the name that Halos has for it.
  Environment environment_;
  std::optional<ConfigFile> file_;
  std::string path_;
  std::vector<std::string> without_effect_;
};

}  // namespace api
