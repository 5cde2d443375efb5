// The model: what one correct server answers to each operation of the soak.
//
// A mark is a number that only one write carries, so every state names the writes that made it.
// Thread-safe; never blocks.

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "tests/soak/checker.h"

namespace soak::model {

using Mark = std::int64_t;

inline constexpr char kDone[] = "done";
inline constexpr char kUnchanged[] = "unchanged";
inline constexpr char kAbsent[] = "absent";
inline constexpr char kRefused[] = "refused";
inline constexpr char kNameTaken[] = "name taken";
inline constexpr char kOtherVersion[] = "other version";

// The object is a name, which one resource after the other may have. A resource is known by the
// mark of its create. With `if_value`, a patch applies only to the version that has this mark.
std::string ResourceText(Mark born, std::int64_t generation, Mark value);
Operation Create(const std::string& name, Mark mark);
Operation Patch(const std::string& name, Mark born, std::optional<Mark> if_value, Mark mark);
Operation Delete(const std::string& name, Mark born);
Operation ReadResource(const std::string& name);

// A read answers with the mark of the kill that is in force.
Operation Kill(const std::string& toggle, Mark mark);
Operation Unkill(const std::string& toggle);
Operation ReadKill(const std::string& toggle);

// The object is an enrollment token and the device that it makes.
Operation Launch(const std::string& device);
Operation Enroll(const std::string& device);
Operation RevokeDevice(const std::string& device);
Operation UseDevice(const std::string& device);

// A session is known by the mark of its login.
Operation LogIn(const std::string& user, Mark session);
Operation LogOut(const std::string& user, Mark session);
Operation RevokeSessions(const std::string& user);
Operation UseSession(const std::string& user, Mark session);

// A read answers with the sum.
Operation Spend(const std::string& subject, std::int64_t tokens);
Operation ReadSpent(const std::string& subject);

// The states that an object may have after the store went back from `lost` to `saved`: those of
// the backup, with the denials that were lost. A resource will skip its lost generations. The
// name's first word gives the object's kind.
std::set<State> AfterLoss(const std::string& object, const State& saved, const State& lost);

// The rule for a store that went back from `first_end` to `fork`, and now returns to a backup
// between the two. Of the lost kills, only one that the backup's history had stays lifted.
Checker::LossRule AfterReturn(Checker::Backup fork, Checker::Backup first_end);

// The rule for a store that is about to lose writes which nobody acknowledges. A replica may see
// and list them, so a resource may skip their generations. It ignores `saved`.
std::set<State> BeforeUnknownLoss(const std::string& object, const State& saved, const State& now);

}  // namespace soak::model
