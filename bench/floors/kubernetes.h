// The peer that does Halo's job: three Kubernetes API servers that keep clusters as a custom
// resource. Each has one of three etcd members beside it, and those stand 1 ms from each other.

#pragma once

#include "bench/floors/etcd.h"
#include "bench/load/bodies.h"
#include "bench/load/http_load.h"

namespace bench {

// Calls block, and end the program on an error.
class Kubernetes {
 public:
  // `program` is the path of kube-apiserver.
  explicit Kubernetes(const std::string& program);
  // Checks that etcd has a key for each acknowledged create.
  ~Kubernetes();

  const LoadTarget& target() const { return target_; }
  CallSource Creates();
  // REQUIRES: there are clusters.
  CallSource Reads();

 private:
  void StartServers(const std::string& program);
  void WaitUntilServed(const std::string& path) const;

  const Etcd etcd_{kFleetServers};
  const std::unique_ptr<support::PrivateDirectory> directory_;
  const std::array<support::ReservedAddress, kFleetServers> addresses_;
  std::vector<std::unique_ptr<support::Process>> servers_;
  LoadTarget target_;
  std::string name_;  // In both, NAME stands for a cluster's number.
  std::string body_;
  std::size_t creates_ = 0;
  std::size_t reads_ = 0;
};

}  // namespace bench
