// ScimPlane: servers with SCIM switched on.

#pragma once

#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "engine/audit/audit_cover.h"
#include "tests/control_plane/scim/calls.h"

namespace plane {

// Returns "200", "404" or "400 invalidValue".
inline std::string ScimVerdict(const Answer& answer) {
  const std::string type = answer.At("/scimType");
  return answer.status < 400 ? answer.Said()
                             : answer.At("/status") + (type == "<absent>" ? "" : " " + type);
}

inline Answer AskDirectory(const Replica& replica, const std::string& subject = kAlice) {
  return replica.Get("/api/v1/gateway/directory?subject=" + subject, Bearer(kGatewayToken));
}

// `type` is "Users" or "Groups". `more` holds further parameters, each after an ampersand.
inline Answer SearchScim(const Replica& replica, const std::string& type, const std::string& filter,
                         const std::string& more = "") {
  return Scim(replica, "GET", type + "?filter=" + api::QueryEscape(filter) + more);
}

class ScimPlane : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    flags["scim-token-sha256-file"] =
        Write("scim", "\xEF\xBB\xBF# Two tokens\r\n\r\n" + api::TokenHash(kScimToken) + "\r\n" +
                          api::TokenHash("next"));
  }

  // Fills the empty store with the users u0, u1 and so on, and returns their ids.
  std::vector<std::string> ImportScimUsers(int count) {
    std::vector<std::string> ids;
    std::string lines;
    for (int i = 0; i < count; ++i) {
      const std::string hash = api::TokenHash(std::to_string(i));
      ids.push_back(hash.substr(0, 8) + "-0000-4000-8000-" + hash.substr(8, 12));
      absl::StrAppendFormat(&lines, R"({"user":{"id":"%s","userName":"u%d","active":true}}%c)",
                            ids.back(), i, '\n');
    }
    Write("source/scim.jsonl", lines);
    std::vector<std::string> argv = {support::Program("halo-server"), "import", "--from-data-dir",
                                     PathOf("source")};
    argv.insert(argv.end(), store->flags().begin(), store->flags().end());
    Must(support::RunToSuccess({argv}, engine::Deadline::After(std::chrono::minutes(2))));
    return ids;
  }

  // Returns each entry as "ACTION TARGET name=value ...", without the id, which it must have.
  std::vector<std::string> ScimAudit(const std::string& query = "") {
    std::vector<std::string> lines;
    Answer audit = b().Get("/api/v1/audit?actor=scim" + query);
    for (api::JsonValue& item : audit.json.at("entries").as_array()) {
      const api::JsonObject& entry = item.as_object();
      std::string& line =
          lines.emplace_back(api::TextIn(entry, "action") + " " + api::TextIn(entry, "target"));
      EXPECT_EQ(item.at("details").at("id").as_string().size(), 36U);
      for (const auto& detail : item.at("details").as_object()) {
        const std::string name(detail.key());
        if (name != "id" && name != engine::kCoverRecordsDetail &&
            name != engine::kCoverHashDetail) {
          line.append(" ").append(name).append("=").append(api::ViewOf(detail.value()));
        }
      }
    }
    return lines;
  }
};

}  // namespace plane
