// Random runs of a group under loss, duplication, reordering, partitions, crashes, slow disks, compaction, installs,
// transfers and membership changes; then the faults end, and the group must recover and have kept its promises.
//
// A run is a function of its seed, which a failure prints. TestCluster checks safety after every event.

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sut/base/prng.h"
#include "sut/base/testing/cases.h"
#include "sut/raft/describe.h"
#include "sut/raft/testing/test_cluster.h"

namespace sut::raft {
namespace {

struct RunOptions {
  uint64_t seed = 0;
  int replicas = 3;
  int events = 2500;
  bool change_membership = false;
  // Part of the group loses power again and again, which ends leases, and somebody campaigns at once: many short terms
  // that leave entries behind (Raft paper, figure 8).
  bool short_terms = false;
  bool bug_vote_not_persisted = false;
};

// What all runs together have exercised; a test of nothing must fail.
struct Exercise {
  uint64_t acknowledged = 0;
  uint64_t reads = 0;
  uint64_t installs = 0;
  uint64_t crashes = 0;
  uint64_t transfers = 0;
  uint64_t config_changes = 0;
};

class RandomRun {
 public:
  explicit RandomRun(const RunOptions& options)
      : options_(options),
        prng_(Mix({options.seed, static_cast<uint64_t>(options.replicas)})),
        cluster_([this](ReplicaId id) { return RaftOptions(id); }) {
    // Swarm: each run has its own mix of faults, some of them none of a kind.
    loss_one_in_ = prng_.OneIn(3) ? 0 : 2 + prng_.NextBelow(30);
    duplicate_one_in_ = prng_.OneIn(3) ? 0 : 2 + prng_.NextBelow(10);
    reorder_ = !prng_.OneIn(3);
    crash_one_in_ = prng_.OneIn(4) ? 0 : 30 + prng_.NextBelow(400);
    partition_one_in_ = prng_.OneIn(3) ? 0 : 50 + prng_.NextBelow(400);
    compact_one_in_ = prng_.OneIn(4) ? 0 : 10 + prng_.NextBelow(100);
    slow_disk_one_in_ = 1 + prng_.NextBelow(6);
    for (int i = 1; i <= options.replicas; ++i) founders_.voters.push_back(ReplicaId{static_cast<uint64_t>(i)});
    for (const ReplicaId id : founders_.voters) cluster_.Add(id, founders_);
    next_id_ = static_cast<uint64_t>(options.replicas) + 1;
  }

  // What went wrong, if anything did.
  std::optional<std::string> Run(Exercise& exercise) {
    for (int event = 0; event < options_.events && !cluster_.violation(); ++event) Step(exercise);
    if (!cluster_.violation()) Recover();
    exercise.acknowledged += cluster_.acknowledged().size();
    exercise.reads += cluster_.reads_answered();
    exercise.installs += cluster_.installs_finished();
    return cluster_.violation();
  }

 private:
  Options RaftOptions(ReplicaId id) {
    Options options;
    options.heartbeat_ticks = 2;
    options.election_ticks_min = 8;
    options.election_ticks = [seed = options_.seed, id](Term term) {
      return static_cast<int>(8 + Below(Mix({seed, id.value, term.value}), 8));
    };
    options.entries_per_append_max = options_.short_terms ? 1 : 1 + static_cast<int>(Below(Mix({options_.seed, 1}), 5));
    options.appends_in_flight_max = 1 + static_cast<int>(Below(Mix({options_.seed, 2}), 4));
    options.proposals_pending_max = 20;
    if (options_.bug_vote_not_persisted) options.bugs.Plant(Bug::kVoteNotPersisted);
    return options;
  }

  bool Chance(uint64_t one_in) { return one_in != 0 && prng_.OneIn(one_in); }

  ReplicaId AnyReplica() {
    auto it = cluster_.replicas().begin();
    std::advance(it, static_cast<ptrdiff_t>(prng_.NextBelow(cluster_.replicas().size())));
    return it->first;
  }

  void Step(Exercise& exercise) {
    const ReplicaId id = AnyReplica();
    if (!cluster_.IsUp(id)) {
      if (prng_.OneIn(8)) cluster_.Restart(id);
      return;
    }
    if (Chance(crash_one_in_)) {
      cluster_.Crash(id, prng_.NextBelow(3));
      ++exercise.crashes;
      return;
    }
    if (options_.short_terms && prng_.OneIn(40)) return LosePower(exercise);
    if (Chance(partition_one_in_)) ChangePartition();
    switch (prng_.NextBelow(8)) {
      case 0:
      case 1:
        cluster_.Tick(id);
        break;
      case 2:
        Ask(id, exercise);
        break;
      default:
        MoveMessage();
        break;
    }
    if (!cluster_.installs().empty() && prng_.OneIn(6)) {
      cluster_.FinishInstall(prng_.NextBelow(cluster_.installs().size()), !prng_.OneIn(3));
    }
    if (Chance(compact_one_in_)) Compact(id);
    for (auto& [other, host] : cluster_.replicas()) {
      if (host.raft == nullptr) continue;
      cluster_.Drain(other);
      if (!host.unsynced.empty() && prng_.OneIn(slow_disk_one_in_)) cluster_.Sync(other);
    }
  }

  void LosePower(Exercise& exercise) {
    while (!cluster_.network().empty() && !prng_.OneIn(10)) cluster_.Drop(0);
    for (auto& [id, host] : cluster_.replicas()) {
      if (host.raft == nullptr || prng_.OneIn(3)) continue;
      cluster_.Crash(id, prng_.NextBelow(2));
      ++exercise.crashes;
      cluster_.Restart(id);
    }
    const ReplicaId candidate = AnyReplica();
    if (cluster_.IsUp(candidate)) cluster_.Campaign(candidate);
  }

  void Ask(ReplicaId id, Exercise& exercise) {
    const ReplicaId leader = cluster_.leader();
    // Mostly a leader is asked, though perhaps an old one.
    const ReplicaId asked = leader.is_none() || prng_.OneIn(4) ? id : leader;
    switch (prng_.NextBelow(40)) {
      case 0:
        cluster_.Campaign(id);
        return;
      case 1:
        if (prng_.OneIn(3)) cluster_.StepDown(asked);
        return;
      case 2:
      case 3:
        if (cluster_.Transfer(asked, AnyReplica()).ok()) ++exercise.transfers;
        return;
      case 4:
      case 5:
      case 6:
        if (options_.change_membership) ChangeMembership(asked, exercise);
        return;
      default:
        // A refusal is as good an outcome as another here.
        if (prng_.OneIn(4)) {
          (void)cluster_.ReadIndex(asked);
        } else {
          (void)cluster_.Propose(asked, absl::StrCat("value ", ++next_value_));
        }
        return;
    }
  }

  void MoveMessage() {
    const size_t count = cluster_.network().size();
    if (count == 0) return;
    const size_t position = reorder_ && prng_.OneIn(3) ? prng_.NextBelow(count) : 0;
    // A flood is cut short, so that the oldest messages do not age without end.
    if (Chance(loss_one_in_) || count > 400) {
      cluster_.Drop(position);
    } else {
      cluster_.Deliver(position, Chance(duplicate_one_in_));
    }
  }

  void ChangePartition() {
    if (prng_.OneIn(2)) {
      cluster_.Heal();
      return;
    }
    std::vector<std::vector<ReplicaId>> sides(2);
    for (const auto& [id, host] : cluster_.replicas()) sides[prng_.NextBelow(2)].push_back(id);
    cluster_.Partition(sides);
  }

  void Compact(ReplicaId id) {
    cluster_.Flush(id);
    const uint64_t flushed = cluster_.replica(id).flushed.applied.index.value;
    const uint64_t retained = prng_.NextBelow(10);
    if (flushed > retained) cluster_.Compact(id, Index{flushed - retained});
  }

  void ChangeMembership(ReplicaId asked, Exercise& exercise) {
    const Config& present = cluster_.replica(asked).raft->status().config;
    Config next = present;
    const uint64_t choice = prng_.NextBelow(4);
    std::optional<ReplicaId> added;
    if (choice == 0 && present.voters.size() > 2) {
      next.voters.erase(next.voters.begin() + static_cast<ptrdiff_t>(prng_.NextBelow(next.voters.size())));
    } else if (choice == 1 && !present.learners.empty()) {
      const ReplicaId promoted = next.learners.front();
      next.learners.erase(next.learners.begin());
      next.voters.insert(std::upper_bound(next.voters.begin(), next.voters.end(), promoted), promoted);
    } else if (next_id_ <= 9 && present.voters.size() + present.learners.size() < 6) {
      added = ReplicaId{next_id_};
      (choice == 2 ? next.voters : next.learners).push_back(*added);
    }
    if (!cluster_.ProposeConfig(asked, next).ok()) return;
    ++exercise.config_changes;
    if (added.has_value()) {
      ++next_id_;
      cluster_.Add(*added, Config{});
    }
  }

  // The faults end. Within a bounded time there is a leader that everybody in its configuration agrees with, a proposal
  // gets through, and everything that was acknowledged is there.
  void Recover() {
    cluster_.Heal();
    for (auto& [id, host] : cluster_.replicas()) {
      if (host.raft == nullptr) cluster_.Restart(id);
    }
    for (int tick = 0; tick < 400 && !cluster_.violation(); ++tick) {
      for (auto& [id, host] : cluster_.replicas()) cluster_.Tick(id);
      if (!cluster_.Settle(1000, true)) return cluster_.Fail("liveness: messages go round without end");
      const ReplicaId leader = cluster_.leader();
      if (leader.is_none()) continue;
      if (!proposed_last_ && cluster_.Propose(leader, "last").ok()) proposed_last_ = true;
      if (proposed_last_ && Converged(leader)) {
        cluster_.CheckAcknowledged();
        if (cluster_.reads_open() != 0) cluster_.Fail("liveness: a read was neither answered nor given up");
        return;
      }
      const bool lost_with_leader = proposed_last_ && tick % 100 == 99;
      if (lost_with_leader) proposed_last_ = false;
    }
    if (!cluster_.violation()) cluster_.Fail("liveness: no agreement within 400 ticks after the faults ended");
  }

  bool Converged(ReplicaId leader) {
    const Status& status = cluster_.replica(leader).raft->status();
    if (status.commit != status.last.index || status.config.voters.empty()) return false;
    for (const std::vector<ReplicaId>* group : {&status.config.voters, &status.config.learners}) {
      for (const ReplicaId id : *group) {
        if (cluster_.replica(id).store.applied != status.last) return false;
      }
    }
    return true;
  }

  RunOptions options_;
  Prng prng_;
  TestCluster cluster_;
  Config founders_;
  uint64_t next_id_ = 0;
  uint64_t next_value_ = 0;
  bool proposed_last_ = false;
  uint64_t loss_one_in_ = 0;
  uint64_t duplicate_one_in_ = 0;
  bool reorder_ = false;
  uint64_t crash_one_in_ = 0;
  uint64_t partition_one_in_ = 0;
  uint64_t compact_one_in_ = 0;
  uint64_t slow_disk_one_in_ = 1;
};

Exercise RunMany(RunOptions options, uint64_t seeds) {
  Exercise exercise;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    options.seed = seed;
    const std::optional<std::string> violation = RandomRun(options).Run(exercise);
    EXPECT_EQ(violation, std::nullopt) << "seed " << seed;
    if (violation.has_value()) break;
  }
  return exercise;
}

void ExpectExercised(const Exercise& exercise, uint64_t seeds) {
  EXPECT_GT(exercise.acknowledged, seeds * 10);
  EXPECT_GT(exercise.reads, seeds);
  EXPECT_GT(exercise.installs, seeds / 10);
  EXPECT_GT(exercise.crashes, seeds);
  EXPECT_GT(exercise.transfers, seeds / 4);
  std::cout << "acknowledged " << exercise.acknowledged << ", reads " << exercise.reads << ", installs "
            << exercise.installs << ", crashes " << exercise.crashes << ", transfers " << exercise.transfers
            << ", configuration changes " << exercise.config_changes << "\n";
}

TEST(RaftRandomTest, ThreeReplicasKeepTheirPromises) {
  constexpr uint64_t kSeeds = Cases(1000);
  ExpectExercised(RunMany({.replicas = 3}, kSeeds), kSeeds);
}

TEST(RaftRandomTest, FiveReplicasKeepTheirPromises) {
  constexpr uint64_t kSeeds = Cases(700);
  ExpectExercised(RunMany({.replicas = 5}, kSeeds), kSeeds);
}

TEST(RaftRandomTest, ReplicasThatComeAndGoKeepTheirPromises) {
  constexpr uint64_t kSeeds = Cases(1000);
  const Exercise exercise = RunMany({.replicas = 3, .events = 4000, .change_membership = true}, kSeeds);
  ExpectExercised(exercise, kSeeds);
  EXPECT_GT(exercise.config_changes, kSeeds);
}

TEST(RaftRandomTest, ReplicasThatLeadShortTermsKeepTheirPromises) {
  constexpr uint64_t kSeeds = Cases(700);
  const Exercise exercise = RunMany({.replicas = 5, .events = 2500, .short_terms = true}, kSeeds);
  EXPECT_GT(exercise.acknowledged, kSeeds);
  EXPECT_GT(exercise.crashes, kSeeds * 50);
}

TEST(RaftRandomTest, OneReplicaKeepsItsPromises) {
  constexpr uint64_t kSeeds = Cases(200);
  const Exercise exercise = RunMany({.replicas = 1, .events = 1500}, kSeeds);
  EXPECT_GT(exercise.acknowledged, kSeeds * 10);
  EXPECT_GT(exercise.crashes, kSeeds);
}

// Planted bug 31: somewhere among these runs a replica comes back without its vote, and the invariants say so.
TEST(RaftRandomTest, VotesThatAreNotPersistedAreFound) {
  int found = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Exercise exercise;
    RunOptions options{.seed = seed, .replicas = 3, .bug_vote_not_persisted = true};
    const std::optional<std::string> violation = RandomRun(options).Run(exercise);
    if (!violation.has_value()) continue;
    ++found;
    const bool about_votes = violation->find("memory:") == 0 || violation->find("election safety:") == 0;
    EXPECT_TRUE(about_votes) << *violation;
  }
  EXPECT_GT(found, 20);
}

}  // namespace
}  // namespace sut::raft
