#include <gmock/gmock.h>

#include "tests/support/process.h"

namespace simulation {
namespace {

using testing::HasSubstr;

support::Finished Simulate(std::vector<std::string> flags) {
  flags.insert(flags.begin(), {SIMULATE_PROGRAM, "--jobs", "1", "--seed", "1"});
  return support::RunProcess({.argv = flags}, engine::Deadline::After(std::chrono::minutes(10)))
      .value();
}

// Returns the output up to the CPU time.
std::string ExpectClean(const std::vector<std::string>& flags) {
  const support::Finished run = Simulate(flags);
  EXPECT_EQ(run.exit.code, 0) << run.out << run.err;
  return run.out.substr(0, run.out.find("CPU time"));
}

// The search stops at the first seed with this violation. Its range has many such seeds.
void ExpectFound(const std::string& guard, const std::string& violation) {
  support::Finished search;
  int found = 0;
  while (search.out.find("VIOLATION: " + violation) == std::string::npos) {
    search = Simulate({"--seed", std::to_string(found + 1), "--seeds", std::to_string(1000 - found),
                       "--without", guard});
    ASSERT_EQ(search.exit.code, 1) << search.out << search.err;
    found = std::stoi(search.out.substr(search.out.find(' ')));
  }
  const std::string seed = std::to_string(found);
  EXPECT_THAT(Simulate({"--seed", seed, "--without", guard}).out,
              testing::StartsWith(search.out.substr(0, search.out.find("seeds from"))));
  ExpectClean({"--seed", seed});
}

TEST(SimulationTest, PassesTheFixedSeeds) {
  EXPECT_THAT(ExpectClean({"--seeds", "125"}), HasSubstr("125 clean"));
}

TEST(SimulationTest, RepeatsASeedExactly) {
  const std::string steps = ExpectClean({"--seeds", "2", "--verbose"});
  EXPECT_EQ(ExpectClean({"--seeds", "2", "--verbose"}), steps);
  EXPECT_THAT(steps, testing::EndsWith(ExpectClean({"--seeds", "2", "--jobs", "2"})));
}

TEST(SimulationTest, RefusesWrongFlags) {
  for (const std::string flag : {"--seed", "--seeds", "--jobs", "--without", "--other"}) {
    const support::Finished run = Simulate({flag, "nothing"});
    EXPECT_EQ(run.exit.code, 2);
    EXPECT_THAT(run.err, HasSubstr(flag));
  }
  EXPECT_THAT(Simulate({"--script", "restore-1"}).out, HasSubstr("word is unknown"));
}

TEST(SimulationTest, FindsARemovalThatNobodyAskedFor) {
  ExpectFound("recovery.fork", "nobody asked for this");
}

TEST(SimulationTest, FindsALeaversDeviceThatWorksAgain) {
  ExpectFound("recovery.deprovisioned", "a leaver's device works again");
}

TEST(SimulationTest, FindsARemovalByAWrongClock) {
  ExpectFound("clock.jump", "removed before its age");
}

TEST(SimulationTest, FindsAReplicaThatServesAnotherStore) {
  ExpectFound("identity.other-store", "another store is served");
}

TEST(SimulationTest, FindsARestoredStoreThatIsServedWithoutAWitness) {
  ExpectFound("vouching.has-served", "a restored store for which nobody vouches");
}

TEST(SimulationTest, FindsAGenerationThatIsUsedTwice) {
  ExpectFound("recovery.lost-generation", "a lost generation is used again");
}

TEST(SimulationTest, FindsARenewalThatLacksEarlierTimes) {
  ExpectFound("renewal.whole-times", "a report or a condition has a wrong time");
}

TEST(SimulationTest, FindsAWriteByAnOlderVersionOfItsKind) {
  ExpectFound("kinds.current", "a spec has committed against its schema");
}

TEST(SimulationTest, FindsARefusalByAnOlderVersionOfAKind) {
  ExpectFound("kinds.confirmed-refusal", "an allowed spec is refused");
}

TEST(SimulationTest, FindsADeletionWhoseLostUndoWasListed) {
  ExpectFound("deletion.lost-restore", "deleted although a replica remembered the undo");
}

TEST(SimulationTest, FindsADeletionRightAfterAnOutage) {
  ExpectFound("deletion.after-outage", "deleted too soon after an outage");
}

TEST(SimulationTest, FindsADeletionBeforeItsDelay) {
  EXPECT_THAT(Simulate({"--script", "volume delete week", "--without", "deletion.due"}).out,
              HasSubstr("deleted too soon after the request"));
}

TEST(ScriptedDisasterTest, KeepsAVolumeWhoseLostUndoAReplicaSaw) {
  ExpectClean(
      {"--script",
       "volume delete backup undo week week restore-1 week week kept apply week week kept"});
}

TEST(ScriptedDisasterTest, KeepsAVolumeThatWasLabelledAfterItsUndoWasLost) {
  ExpectClean({"--script", "volume delete undo failover label apply dismiss week week kept"});
}

TEST(ScriptedDisasterTest, KeepsAVolumeWhoseListedUndoMeetsAnOlderRequestWithALaterTime) {
  ExpectClean({"--script",
               "volume ahead delete backup month undo delete backup undo restore-2 restore-1 "
               "apply dismiss week week kept"});
}

TEST(ScriptedDisasterTest, KeepsAVolumeWhoseListedCreationMeetsTheRequestThatItUndid) {
  ExpectClean({"--script",
               "user backup volume delete backup undo restore-1 restore-2 label apply dismiss "
               "week week kept"});
}

TEST(ScriptedDisasterTest, KeepsAVolumeWhoseListedUndoLooksOlderThanItsRequest) {
  const std::string rest = " cancel restore-1 restore-2 apply dismiss month week week kept";
  ExpectClean({"--script", "user backup volume delete backup behind" + rest});
  ExpectClean({"--script", "user backup volume ahead delete backup month" + rest});
  ExpectClean({"--script", "volume delete backup cancel ahead delete backup month" + rest});
}

TEST(ScriptedDisasterTest, KeepsADeletionThatWasRequestedAfterAListedCreation) {
  ExpectClean({"--script",
               "user backup volume only-a delete backup only-b restore-1 restore-2 apply dismiss "
               "week week gone"});
}

TEST(ScriptedDisasterTest, StartsADelayAgainThatBeganWhileTheClockWasAhead) {
  ExpectClean({"--script", "ramdisk ahead delete month wait gone"});
}

TEST(ScriptedDisasterTest, ServesForAWhileBeforeItDeletesAfterAnOutage) {
  ExpectClean({"--seeds", "4", "--script", "ramdisk delete outage kept wait gone"});
}

TEST(ScriptedDisasterTest, TakesAnUndoAfterAnOutageThatOutlastedTheDelay) {
  ExpectClean({"--seeds", "4", "--script", "ramdisk delete outage undo wait kept"});
}

TEST(ScriptedDisasterTest, StartsTheDelayAgainAfterAFailover) {
  ExpectClean({"--script", "volume delete week cluster failover apply week kept week gone"});
}

TEST(ScriptedDisasterTest, KeepsTheDelayThroughARestartAndAWitnessedSwitchover) {
  ExpectClean({"--script", "volume delete week stop restart start restart wait kept week gone"});
  ExpectClean({"--script", "volume delete week backup restore-1 wait kept week gone"});
}

TEST(ScriptedDisasterTest, StartsTheDelayAgainAfterAHoldAndOnATimelineWithoutAWitness) {
  const std::string rest = " week kept week gone";
  ExpectClean({"--script", "volume delete week cluster backup stop restore-1 start-held" + rest});
  ExpectClean({"--script", "volume delete week cluster user stop failover start dismiss" + rest});
}

TEST(ScriptedDisasterTest, KeepsTheDelayThroughARollingRestart) {
  ExpectClean({"--script", "volume delete week roll wait kept week gone"});
}

TEST(ScriptedDisasterTest, TakesAnUndoBetweenTwoRollingRestarts) {
  ExpectClean({"--script", "volume delete week roll undo roll week week kept"});
}

TEST(ScriptedDisasterTest, TightensAKindAgainAfterAFailover) {
  ExpectClean({"--script", "kind-5 disk-5 kind-3 failover disk-4 apply refused-4 disk-3"});
}

TEST(ScriptedDisasterTest, ObeysAKindThatChangedDuringAnOutage) {
  ExpectClean({"--script", "kind-5 only-a kind-3 outage refused-4 only-b kind-4 outage disk-4"});
}

TEST(ScriptedDisasterTest, WaitsAWholeDelayAfterALostUndoThatNoReplicaSaw) {
  const std::string loss =
      "volume wait delete backup only-a undo week week only-b restore-1 week kept ";
  ExpectClean({"--script", loss + "all apply week week kept"});
  ExpectClean({"--script", loss + "week gone"});
}

TEST(ScriptedDisasterTest, BringsBackAVolumeThatWentBeforeItsLostUndoWasListed) {
  ExpectClean(
      {"--script",
       "volume wait delete backup only-a undo only-b restore-1 week week gone all apply kept"});
}

TEST(ScriptedDisasterTest, RepeatsAFinishedDeletionAtOnceButOnlyByItsId) {
  const std::string rest = "week week gone restore-1 apply kept confirm gone";
  ExpectClean({"--script", "volume delete backup " + rest});
  ExpectClean({"--script", "volume backup delete " + rest});
}

TEST(ScriptedDisasterTest, WaitsAWholeDelayAfterALossThatIsClosedAtOnce) {
  ExpectClean({"--seeds", "4", "--script",
               "volume wait delete backup only-a cluster only-b restore-1 week all apply week kept "
               "week gone"});
}

TEST(ScriptedDisasterTest, RepeatsNoLostDeletionThatWasUndone) {
  const std::string undone = "volume backup delete only-a undo ";
  ExpectClean({"--script", undone + "only-b restore-1 all apply week week kept"});
  ExpectClean({"--script", undone + "restore-1 all apply week week kept"});
}

TEST(ScriptedDisasterTest, ListsNoPostponementAsALostDeletion) {
  ExpectClean(
      {"--script",
       "volume delete backup undo backup restore-1 week restore-2 apply delete week week gone"});
}

TEST(ScriptedDisasterTest, RepeatsAFreezeWhileTheRowsTimeStandsStill) {
  ExpectClean(
      {"--script", "ahead user month backup freeze freeze backup restore-1 freeze restore-2"});
}

TEST(ScriptedDisasterTest, RepeatsARevocationBelowTheFloor) {
  ExpectClean({"--script",
               "user backup enroll enroll enroll month backup restore-1 enroll revoke restore-2"});
}

TEST(ScriptedDisasterTest, ListsTheHigherGenerationWhateverTheClocksSay) {
  ExpectClean(
      {"--script", "cluster backup ahead cluster month restore-1 backup cluster restore-2"});
}

TEST(ScriptedDisasterTest, KeepsAListedGenerationIfABackupListsALowerOne) {
  ExpectClean({"--script", "cluster backup cluster restore-1 backup cluster restore-1 restore-2"});
}

TEST(ScriptedDisasterTest, KeepsAListedGenerationIfAnOlderBackupLosesALowerOneToo) {
  ExpectClean({"--script", "cluster backup cluster backup cluster restore-2 restore-1"});
  ExpectClean({"--script", "user backup cluster backup cluster restore-2 restore-1 apply cluster"});
  ExpectClean({"--script", "cluster backup cluster backup delete-cluster restore-2 restore-1"});
}

TEST(ScriptedDisasterTest, KeepsAListedWriteIfABackupHasCompactedItsOwnList) {
  ExpectClean(
      {"--script",
       "cluster backup user restore-1 dismiss month wait backup cluster restore-1 restore-2"});
}

TEST(ScriptedDisasterTest, WaitsForTheOldPrimaryThatReturnsDuringARecovery) {
  ExpectClean(
      {"--seeds", "100", "--script", "cluster backup cluster backup interrupt-1 restore-2"});
}

TEST(ScriptedDisasterTest, RepeatsADenialIfARestoreFillsAnEmptyDatabaseDuringAComparison) {
  ExpectClean(
      {"--seed", "1", "--seeds", "100", "--script", "cluster wait backup only-a freeze refill-1"});
}

TEST(ScriptedDisasterTest, KeepsAListedChangeBesideAnUncertainDeletion) {
  ExpectClean({"--seeds", "20", "--script",
               "user backup cluster backup cluster cluster cluster user interrupt-1 restore-2"});
}

TEST(ScriptedDisasterTest, RetentionRemovesTheListedEnrollmentOfItsDevice) {
  ExpectClean({"--script", "user backup enroll only-a revoke only-b restore-1 all month apply"});
}

TEST(ScriptedDisasterTest, ALostListRevivesNoRemovedDevice) {
  const std::string removal = "user backup enroll only-a revoke month ";
  const std::string detour = "backup only-b restore-1 restore-2 apply";
  ExpectClean({"--script", removal + detour});
  ExpectClean({"--script", removal + "enroll enroll month " + detour});
}

}  // namespace
}  // namespace simulation
