// ErasurePlane: servers that know much about Alice, and as much about Malice.

#pragma once

#include "tests/control_plane/plane.h"
#include "tests/control_plane/requests/forge.h"
#include "tests/support/reserved_address.h"

namespace plane::erasure_cases {

inline constexpr char kEraseRoute[] = "/api/v1/users/erase";
inline constexpr char kMalice[] = "malice@example.com";
inline constexpr char kAliceOrder[] =
    R"({"user":" ALICE@example.com","aliases":["wonder-host","Al.Os"],"reason":"ticket 4711"})";

// Whether the bytes have her address, in any case, or another text that only her records have.
bool HasTraceOfAlice(std::string_view bytes);
std::string BytesOfFile(const std::string& path);

class ErasurePlane : public Plane {
 protected:
  void SetUp() override;

  // Gives the user a device that has reported.
  Device EnrollAndReport(const std::string& user, const std::string& hostname);
  static int StatusOfDevice(const Replica& replica, const Device& device);

  // The operator `ops` asks, and Carol confirms. The first returns the path of the confirmation.
  std::string AskForErasure(const std::string& order = kAliceOrder);
  Answer EraseAlice();

  // Says where a new dump, the data directory or a snapshot has a trace of her, apart from the
  // audit and from the journal's rows in the streams of `retained`.
  std::vector<std::string> Traces(const std::vector<std::string>& retained = {});
  // Counts the rows with her present or former address in each stream.
  std::map<std::string, int> RowsWithHerAddress();
  // Runs `halo` with the store's flags, and fails the test unless that succeeds.
  void Verify(const std::string& what);

  std::unique_ptr<Forge> forge;
  support::ReservedAddress closed_port;

 private:
  // Returns the stream's name and the record of each row.
  std::vector<std::pair<std::string, std::string>> JournalRows();
};

}  // namespace plane::erasure_cases
