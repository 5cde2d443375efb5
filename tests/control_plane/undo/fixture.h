// A server with tenants and with kinds of every shape, for the tests of revert, restore and undo.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/support/openapi.h"

namespace undo_cases {

using plane::Answer;
using plane::HttpHeaders;
using plane::Must;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

inline const std::string kApi = "/api/hyperfleet/v1/";
inline constexpr char kScript[] = "script";

// The credentials of an operator who acts for the tenant `org`, or as the system if that is empty.
HttpHeaders By(const std::string& user, const std::string& org = "one", HttpHeaders more = {});

// Returns a member of each item of an array, with a blank after each.
std::string Each(const Answer& answer, const std::string& array, const std::string& member);

// Returns the member `references` of a request.
std::string RefersTo(const std::string& type, const std::vector<Answer>& targets);

class UndoTest : public plane::Plane {
 protected:
  // With `has_schema`, the `size` in a channel's spec must be at most 5.
  void Serve(bool has_schema = false);

  // A path without a leading slash is below kApi. The answer is checked against its document.
  Answer Send(const std::string& method, const std::string& path, const std::string& body = "",
              const HttpHeaders& headers = By(plane::kAlice));
  Answer Show(const Answer& resource, const std::string& more = "");
  // These throw unless they succeed. `more` continues the body.
  Answer Make(const std::string& kind, const std::string& name, const Answer* owner = nullptr,
              const std::string& more = "", const HttpHeaders& headers = By(plane::kAlice));
  Answer Patch(const Answer& resource, const std::string& members,
               const HttpHeaders& headers = By(plane::kAlice));
  Answer Delete(const Answer& resource, const HttpHeaders& headers = By(plane::kAlice));

  Answer Restore(const Answer& resource, const HttpHeaders& headers = By(plane::kAlice));
  // Undoes what kScript did, as the operator `ops`.
  Answer Undo(const std::string& since, const std::string& query = "", const std::string& more = "",
              const HttpHeaders& tenant = {});
  // Returns the number that the next transaction will have, or a lower one after the last change.
  std::string NextTx();
  Answer NewestAudit();

  // Stops the server, compacts all of `resources` but its last record, and starts it again.
  void Compact();
  void ExpectStoreVerifies();
  // Runs a shell as Alice. Returns the exit code, a blank, standard output and standard error.
  std::string Sh(const std::string& script);

 private:
  std::unique_ptr<support::OpenApi> document_;
};

// The same, for the tests in which the store matters.
class UndoStoreTest : public UndoTest {};

}  // namespace undo_cases
