// The fixture of the tests of audit export and signed heads.

#pragma once

#include "tests/control_plane/export/receiver.h"
#include "tests/control_plane/plane.h"

namespace plane {

class ExportPlane : public Plane {
 protected:
  void SetUp() override;

  // Adds a sink for the next start. It is a webhook unless `fields` has a type.
  void AddSink(const std::string& name, api::JsonObject fields);
  // Appends that many audit entries, through both replicas in turn.
  void Act(int count);
  // Returns a value from the state of the sinks, as b() shows it.
  std::string Shown(const std::string& pointer);
  bool Reaches(int seq, int sink = 0);
  double Metric(Replica& replica, const std::string& name, const std::string& label,
                const std::string& value);
  // Replaces text in a stored entry, behind the servers' backs.
  void EditEntry(int seq, const std::string& from, const std::string& to);
  // Runs a shell command in the test's directory, where `halo` is on the path and $STORE names the
  // store. Returns the exit code, a blank and all output.
  std::string Shell(const std::string& command);

  api::TlsFiles tls;
  api::JsonArray sinks;

 private:
  int actions_ = 0;
};

}  // namespace plane
