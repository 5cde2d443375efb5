#include "tests/soak/authors.h"

#include <absl/strings/str_format.h>

#include "engine/base/status_message.h"
#include "tests/soak/violation.h"

namespace soak {

std::vector<AuditLine> AuditAfter(const Site& site, int replica, std::int64_t seq) {
  constexpr int kPage = 500;
  std::vector<AuditLine> lines;
  std::string next = std::to_string(seq);
  for (int count = kPage; count == kPage;) {
    const plane::Answer page =
        site.Get(replica, absl::StrFormat("/api/v1/audit?since=%s&limit=%d", next, kPage));
    count = page.Count("/entries");
    for (int i = 0; i < count; ++i) {
      const auto at = [&](const char* member) {
        return page.At(absl::StrFormat("/entries/%d/%s", i, member));
      };
      const std::string target = at("action").starts_with("resource.")
                                     ? at("details/kind") + "/" + at("details/name")
                                     : at("target");
      lines.push_back({at("actor"), {at("action"), target}});
    }
    next = page.At("/next");
  }
  return lines;
}

std::vector<ListedWrite> ListedWrites(const Site& site) {
  const plane::Answer list = site.Get(0, "/api/v1/recovery");
  std::vector<ListedWrite> writes;
  for (int i = 0; i < list.Count("/writes"); ++i) {
    const auto at = [&](const char* member) {
      return list.At(absl::StrFormat("/writes/%d/%s", i, member));
    };
    writes.push_back({at("id"), {at("action"), at("target")}, at("uncertain") == "true"});
  }
  return writes;
}

void Authors::Add(const std::vector<AuditLine>& entries) {
  lost_.insert(lost_.end(), entries.begin(), entries.end());
}

void Authors::Check(std::vector<AuditLine> entries) const {
  for (const ListedWrite& write : ListedWrites(site_)) {
    const std::string& action = write.what.action;
    const bool removes = action.ends_with(".delete") || action.ends_with(".revoke") ||
                         action.ends_with(".kill") || action.ends_with(".unkill");
    if (removes && !write.is_uncertain && std::ranges::count(listed_before_, write) == 0) {
      entries.push_back({kRecoveryActor, write.what});
    }
  }
  if (const absl::Status checked = CheckAuthors(lost_, entries); !checked.ok()) {
    throw Violation(engine::MessageOf(checked));
  }
}

}  // namespace soak
