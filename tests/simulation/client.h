// The operators, the identity provider and the users. They act only through the routes.

#pragma once

#include "tests/simulation/replica.h"

namespace simulation {

class Client {
 public:
  // It chooses a few topics, so that a run's requests meet on the same subjects.
  Client(const Database& database, const Checker& checker, std::deque<Replica>& replicas,
         Story& story);

  void ChangeSomething(Replica& replica);
  // Makes the request that a script names. Returns false if there is none such.
  bool Request(const std::string& word, Replica& replica);
  void ApplyAll(Replica& replica);
  void DismissAll(Replica& replica);
  // Returns whether the replica says that it holds the store.
  bool IsHeld(Replica& replica);
  void Confirm(Replica& replica);
  // Returns the answer's status.
  int AddDisk(int size, Replica& replica);
  // Some automation does this, whatever has happened to the store.
  void LabelWaitingVolumes(Replica& replica);
  // Makes the replica catch up. Returns whether it has answered with the list.
  bool ReadKillList(Replica& replica);

 private:
  api::Response Send(Replica& replica, const char* method, const std::string& path,
                     const std::string& body = "", const std::string& cookie = "");
  // Returns a subject that the store has, or null.
  const Fact* Pick(Kind kind) const;
  // Returns a text in quotes that no other request has.
  std::string NewName(const char* stem);

  // Creates a cluster if `cluster` is null.
  void WriteCluster(const Fact* cluster, Replica& replica);
  void Report(const Fact& cluster, Replica& replica);
  void AddUser(Replica& replica);
  void Enroll(const Fact& user, Replica& replica);
  void Revoke(const Fact& device, Replica& replica);
  void ChangeKill(Replica& replica);
  void ChangeFreeze(Replica& replica);
  void ChangeUser(Replica& replica);
  void ChangeGroup(Replica& replica);
  void ChangeDevice(Replica& replica);
  void ChangeServiceToken(Replica& replica);
  void ChangeCluster(Replica& replica);
  // Changes or deletes the kind Disk, while each replica gets a write of a disk.
  void ChangeKindUnderLoad(Replica& replica);
  void DefineDisks(int maximum, Replica& replica);
  void WriteDisk(Replica& replica);
  void ChangeVolume(Replica& replica);
  void Label(const std::string& id, Replica& replica);
  bool RequestForVolume(const std::string& word, Replica& replica);

  const Database& database_;
  const Checker& checker_;
  std::deque<Replica>& replicas_;
  Story& story_;
  std::vector<void (Client::*)(Replica&)> topics_;
  int names_ = 0;
};

}  // namespace simulation
