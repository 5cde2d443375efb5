#include "api/cli/adapter/run_secrets.h"

#include <algorithm>
#include <cstring>

#include <re2/re2.h>
#include <unistd.h>

#include "api/cli/core/flags.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/spec_schema/passwords.h"
#include "api/spec_schema/spec_secrets.h"
#include "engine/audit/audit_text.h"
#include "engine/base/bytes.h"
#include "engine/base/text.h"

namespace api::cli::adapter {
namespace {

// A variable such as PWD or KUBECONFIG has the path of a file, which is no secret.
std::vector<std::string> SecretsOfEnvironment() {
  JsonObject variables;
  for (char** next = environ; *next != nullptr; ++next) {
    const char* equals = std::strchr(*next, '=');
    if (equals != nullptr && (equals[1] != '/' || access(equals + 1, F_OK) != 0)) {
      variables[std::string_view(*next, equals - *next)] = equals + 1;
    }
  }
  return schemas::SecretsIn(variables, MaskFlags().words());
}

// Returns a mask for the passwords of all resources within `value`.
JsonValue PasswordsWithin(const JsonValue& value, const SchemaOfKind& schema_of) {
  JsonObject mask;
  if (const std::string kind = TextAt(value, "kind");
      !kind.empty() && !MapAt(value, "spec").empty()) {
    mask["spec"] = PasswordsIn(schema_of(kind), ValueAt(value, "spec"));
    return mask;
  }
  for (const auto& member : MapAt(value, "")) {
    if (member.key() != "data") {
      mask[member.key()] = PasswordsWithin(member.value(), schema_of);
    }
  }
  const JsonArray& items = ListAt(value, "");
  for (std::size_t i = 0; i < items.size(); ++i) {
    mask[std::to_string(i)] = PasswordsWithin(items[i], schema_of);
  }
  return mask;
}

// A secret that is printed in another encoding than UTF-8 is recognized by its ASCII characters.
void AddAsciiForms(const SecretValues& secrets, std::vector<std::string>& forms) {
  for (std::string secret : secrets) {
    if (std::erase_if(secret, [](unsigned char byte) { return byte >= 0x80; }) > 0 &&
        secret.size() >= schemas::kShortestKnownValue) {
      forms.push_back(std::move(secret));
    }
  }
}

// After a stray ESC, these characters are taken for a sequence, and only the rest is left to mask.
void AddFormsAfterEscape(const SecretValues& secrets, std::vector<std::string>& forms) {
  for (const std::string& secret : secrets) {
    if (secret.find_first_of("78=>M\\") == 0 && secret.size() > schemas::kShortestKnownValue) {
      forms.push_back(secret.substr(1));
    }
  }
}

// Removes the escape sequences that it knows. It keeps the text of an unknown or unfinished one,
// because that may be the start of a secret, and the mask would not recognize the rest alone.
std::string WithoutSequences(std::string written) {
  static const RE2 sequence(R"(\x1b\[[0-?]*[ -/]*[@-~])"                 // Colours and moves.
                            R"(|\x1b[\]PX^_][^\a\x1b\n]*(?:\a|\x1b\\))"  // Links and titles.
                            R"(|\x1b[()*+][0-2AB]|\x1b%[@G])"            // Character sets.
                            R"(|\x1b[78=>M\\])"  // The cursor and the keypad.
                            R"(|\xef\xbb\xbf)",  // A byte-order mark.
                            RE2::Latin1);
  RE2::GlobalReplace(&written, sequence, "");
  return written;
}

// Takes each line of `joined` from `marked` instead, if the two differ only by U+FFFD.
std::string WithMarksOf(std::string_view marked, std::string_view joined) {
  const auto take_line = [](std::string_view& text) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size()) + 1);
    text.remove_prefix(line.size());
    return line;
  };
  const auto bare = [](std::string_view line) { return Substitute(line, {{"\uFFFD", ""}}); };
  std::string text;
  while (!marked.empty() || !joined.empty()) {
    const std::string_view with_marks = take_line(marked);
    const std::string_view without = take_line(joined);
    text += bare(with_marks) == bare(without) ? with_marks : without;
  }
  return text;
}

// U+FFFD could split a secret or its name. So it stays only where the mask then hides the same as
// it does without the bad bytes.
template <typename Hide>
std::string MaskedPlainText(const std::string& written, schemas::TextMask& mask, const Hide& hide) {
  const std::string plain = WithoutSequences(written);
  if (engine::IsUtf8(plain)) {
    return hide(mask, PrintableLines(plain));
  }
  schemas::TextMask trial = mask;
  const std::string marked = hide(trial, PrintableLines(engine::ValidAuditText(plain)));
  return WithMarksOf(marked, hide(mask, PrintableLines(plain)));
}

std::string MaskedTextOrJson(schemas::TextMask& mask, const std::string& plain) {
  const JsonParse json = ParseJson(plain, JsonNumbers::kExact);
  return mask.Text(
      json.value ? CanonicalJson(schemas::Masked(*json.value, schemas::MaskOf(*json.value, mask)))
                 : plain);
}

}  // namespace

std::vector<std::string> SecretsOfRun(const std::string& input, const SchemaOfKind& schema_of) {
  static const std::vector<std::string> of_environment = SecretsOfEnvironment();
  const JsonValue value =
      ParseJson(input, JsonNumbers::kNearest, /*allow_nul=*/true).value.value_or(nullptr);
  const std::vector<std::string> of_input =
      schemas::SecretsIn(value, MaskFlags().words(), PasswordsWithin(value, schema_of));
  SecretValues secrets(of_input.begin(), of_input.end());
  secrets.insert(of_environment.begin(), of_environment.end());
  std::vector<std::string> forms = WithEncodings(secrets);
  AddAsciiForms(secrets, forms);
  AddFormsAfterEscape(secrets, forms);
  return forms;
}

std::string MaskedLine(const std::string& written, schemas::TextMask& mask) {
  return MaskedPlainText(written, mask, std::mem_fn(&schemas::TextMask::Line));
}

std::string MaskedOutput(const std::string& written, const std::vector<std::string>& secrets) {
  schemas::TextMask mask(MaskFlags().words(), secrets);
  return MaskedPlainText(written, mask, MaskedTextOrJson);
}

}  // namespace api::cli::adapter
