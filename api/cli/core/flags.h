// The flags that commands of all kinds share.

#pragma once

#include <string>

#include "engine/base/log_format.h"
#include "schemas/mask.h"

namespace api::cli {

// Only a command with `prints_csv` gets kCsv.
enum class Format { kText, kJson, kCsv };

// Which members of specs, labels and reports a command masks.
struct MaskFlags {
  bool show_secrets = false;
  std::string fields{engine::kDefaultMaskedFields};

  schemas::SensitiveWords words() const {
    return schemas::ParseSensitiveWords(show_secrets ? "" : fields);
  }
};

struct StorageFlags {
  std::string data_dir;
  std::string database_url_file;
  bool insecure_tls = false;
  std::string database_url = {};  // It stands in for the file, and no flag sets it.
};

}  // namespace api::cli
