#include "harness/plan/generate/disk_draft.h"

#include <algorithm>

#include "harness/plan/damaged_nodes.h"
#include "harness/plan/generate/draft.h"

namespace holdfast::plan {
namespace {

constexpr Range kErrorHealUs = {200'000, 5'000'000};
constexpr Range kFullUs = {300'000, 4'000'000};
constexpr Range kBackSoonUs = {50'000, 500'000};
constexpr Range kSlowUs = {300'000, 5'000'000};

struct Choice {
  fault::Disk::Operation operation;
  fault::PathClass path_class;
};

// What a snapshot is made of.
constexpr Choice kCreateErrors[] = {
    {fault::Disk::SYNC, fault::SST},
    {fault::Disk::APPEND, fault::SST},
    {fault::Disk::CREATE, fault::SST},
    {fault::Disk::LINK, fault::SST},
    {fault::Disk::LINK, fault::TMP},
    {fault::Disk::SYNC, fault::MANIFEST},
    {fault::Disk::CREATE, fault::TMP},
    {fault::Disk::APPEND, fault::TMP},
    {fault::Disk::SYNC, fault::TMP},
    {fault::Disk::RENAME, fault::TMP},
    {fault::Disk::APPEND, fault::SNAPSHOT_METADATA},
    {fault::Disk::SYNC, fault::SNAPSHOT_METADATA},
    {fault::Disk::SYNC_DIRECTORY, fault::TMP},
    {fault::Disk::SYNC_DIRECTORY, fault::SNAPSHOT},
};

// Where a node works: what is struck at random would mostly be the log.
constexpr Choice kErrors[] = {
    {fault::Disk::SYNC, fault::RAFT_LOG},
    {fault::Disk::APPEND, fault::RAFT_LOG},
    {fault::Disk::CREATE, fault::RAFT_LOG},
    {fault::Disk::READ, fault::RAFT_LOG},
    {fault::Disk::SYNC, fault::SST},
    {fault::Disk::APPEND, fault::SST},
    {fault::Disk::READ, fault::SST},
    {fault::Disk::OPEN, fault::SST},
    {fault::Disk::LINK, fault::SST},
    {fault::Disk::APPEND, fault::MANIFEST},
    {fault::Disk::SYNC, fault::MANIFEST},
    {fault::Disk::OPEN, fault::MANIFEST},
    {fault::Disk::CREATE, fault::TMP},
    {fault::Disk::APPEND, fault::TMP},
    {fault::Disk::SYNC, fault::TMP},
    {fault::Disk::LINK, fault::TMP},
    {fault::Disk::RENAME, fault::TMP},
    {fault::Disk::UNLINK, fault::TMP},
    {fault::Disk::MAKE_DIRECTORY, fault::TMP},
    {fault::Disk::SYNC_DIRECTORY, fault::TMP},
    {fault::Disk::SYNC_DIRECTORY, fault::SNAPSHOT},
    {fault::Disk::READ, fault::SNAPSHOT},
    {fault::Disk::RENAME, fault::SNAPSHOT},
    {fault::Disk::UNLINK, fault::SNAPSHOT},
    {fault::Disk::APPEND, fault::SNAPSHOT_METADATA},
    {fault::Disk::SYNC, fault::SNAPSHOT_METADATA},
    {fault::Disk::READ, fault::SNAPSHOT_METADATA},
    {fault::Disk::SYNC_DIRECTORY, fault::OTHER},
    {fault::Disk::MAKE_DIRECTORY, fault::OTHER},
    {fault::Disk::RENAME, fault::MANIFEST},
};

constexpr Choice kRecoveryErrors[] = {
    {fault::Disk::READ, fault::SST},   {fault::Disk::READ, fault::RAFT_LOG}, {fault::Disk::READ, fault::MANIFEST},
    {fault::Disk::OPEN, fault::SST},   {fault::Disk::SYNC, fault::RAFT_LOG}, {fault::Disk::SYNC, fault::MANIFEST},
    {fault::Disk::UNLINK, fault::TMP}, {fault::Disk::RENAME, fault::TMP},
};

constexpr fault::PathClass kDamaged[] = {fault::RAFT_LOG,          fault::SST, fault::MANIFEST, fault::SNAPSHOT,
                                         fault::SNAPSHOT_METADATA, fault::TMP};

// Where what fails would have made something durable.
constexpr Choice kFailedSyncs[] = {
    {fault::Disk::SYNC, fault::RAFT_LOG},           {fault::Disk::SYNC, fault::RAFT_LOG},
    {fault::Disk::SYNC, fault::RAFT_LOG},           {fault::Disk::SYNC, fault::SST},
    {fault::Disk::SYNC, fault::MANIFEST},           {fault::Disk::SYNC, fault::TMP},
    {fault::Disk::SYNC, fault::SNAPSHOT_METADATA},  {fault::Disk::SYNC_DIRECTORY, fault::TMP},
    {fault::Disk::SYNC_DIRECTORY, fault::SNAPSHOT}, {fault::Disk::SYNC_DIRECTORY, fault::OTHER},
};

// Full for a moment, or beyond a quota, just when this is done.
bool TakesRoom(fault::Disk::Operation operation) {
  return operation == fault::Disk::APPEND || operation == fault::Disk::CREATE || operation == fault::Disk::LINK ||
         operation == fault::Disk::MAKE_DIRECTORY;
}

}  // namespace

bool DiskDraft::DiskFault(uint64_t at_us) {
  const uint64_t kind = draft_->random()->NextBelow(100);
  if (kind < 25 && DiskDamage(at_us)) return true;
  if (kind < 35 && DiskLatency(at_us)) return true;
  if (kind < 57 && DiskErrorInRecovery(at_us)) return true;
  if (kind < 72 && DiskErrorThenPowerLoss(at_us)) return true;
  return DiskError(at_us);
}

bool DiskDraft::DiskError(uint64_t at_us) {
  if (!draft_->swarm().has(Kind::kDiskError)) return false;
  // At a random moment disks have little to do; while a snapshot is made they have.
  const bool at_create = !draft_->snapshots().all().empty() && draft_->Chance(500);
  if (at_create) {
    const uint64_t create_us =
        draft_->snapshots().all()[draft_->random()->NextBelow(draft_->snapshots().all().size())].at_us;
    at_us = create_us - std::min(create_us, draft_->BetweenMs(0, 40));
  }
  fault::Disk* disk = draft_->AddFault(at_us)->mutable_disk();
  *disk->mutable_target() = draft_->AnyTarget();
  const uint64_t kind = draft_->random()->NextBelow(100);
  if (kind < 25) {  // full: nothing can be added any more
    disk->set_effect(fault::Disk::NO_SPACE);
    disk->set_nth(static_cast<uint32_t>(draft_->Between(1, 40)));
    disk->set_lasting(true);
    disk->set_heal_after_us(Draw(kFullUs, draft_->random()));
    return true;
  }
  const Choice& choice = at_create && draft_->Chance(600)
                             ? kCreateErrors[draft_->random()->NextBelow(std::size(kCreateErrors))]
                             : kErrors[draft_->random()->NextBelow(std::size(kErrors))];
  disk->set_operation(choice.operation);
  disk->set_path_class(choice.path_class);
  if (TakesRoom(choice.operation) && draft_->Chance(350)) disk->set_effect(fault::Disk::NO_SPACE);
  if (choice.operation == fault::Disk::APPEND && draft_->Chance(350)) disk->set_effect(fault::Disk::SHORT);
  disk->set_nth(static_cast<uint32_t>(draft_->Between(1, draft_->Chance(700) ? 4 : 40)));
  if (draft_->Chance(150)) {
    disk->set_lasting(true);
  } else if (draft_->Chance(300)) {
    disk->set_times(static_cast<uint32_t>(draft_->Between(2, 6)));
  }
  if (!draft_->Chance(100)) disk->set_heal_after_us(Draw(kErrorHealUs, draft_->random()));
  return true;
}

// Two faults on purpose: what a node needs to come back is what it can't read or write.
bool DiskDraft::DiskErrorInRecovery(uint64_t at_us) {
  if (!draft_->swarm().has(Kind::kDiskError) || !draft_->faults().can_crash()) return false;
  const fault::Target node = draft_->AnyNode();
  // A store that was never flushed has no files that could be read.
  if (draft_->Chance(600)) draft_->options()->set_flush_after_entries(draft_->Between(1, 8));
  // A node that starts mostly reads its stores.
  const Choice& choice = draft_->Chance(650) ? kRecoveryErrors[0]
                                             : kRecoveryErrors[draft_->random()->NextBelow(std::size(kRecoveryErrors))];
  draft_->faults().Crash(at_us, node, kBackSoonUs);
  // Armed when the node is down: its first operations are those of its start.
  fault::Disk* disk = draft_->AddFault(at_us + 1)->mutable_disk();
  *disk->mutable_target() = node;
  disk->set_operation(choice.operation);
  disk->set_path_class(choice.path_class);
  if (draft_->Chance(700)) {
    // The master's store comes first. To open it takes seven reads for each of its tables, and one more. What is read
    // then is the catalogue.
    const uint64_t tables = draft_->Between(1, 4);
    disk->set_nth(static_cast<uint32_t>(draft_->Between(7 * tables + 2, 8 * tables + 1)));
  } else {
    disk->set_nth(static_cast<uint32_t>(draft_->Between(1, 40)));
  }
  disk->set_heal_after_us(Draw(kErrorHealUs, draft_->random()) + kBackSoonUs.max);
  return true;
}

// Whoever goes on after a sync that failed has promised what the power takes. The errors last until then, since the
// next sync that succeeds makes up for those before.
bool DiskDraft::DiskErrorThenPowerLoss(uint64_t at_us) {
  if (!draft_->swarm().has(Kind::kDiskError) || !draft_->swarm().has(Kind::kPowerLoss)) return false;
  if (!draft_->snapshots().all().empty() && draft_->Chance(300)) {
    const uint64_t create_us =
        draft_->snapshots().all()[draft_->random()->NextBelow(draft_->snapshots().all().size())].at_us;
    at_us = create_us - std::min(create_us, draft_->BetweenMs(0, 40));
  }
  const fault::Target node = draft_->AnyNode();
  const Choice& choice = kFailedSyncs[draft_->random()->NextBelow(std::size(kFailedSyncs))];
  fault::Disk* disk = draft_->AddFault(at_us)->mutable_disk();
  *disk->mutable_target() = node;
  disk->set_operation(choice.operation);
  disk->set_path_class(choice.path_class);
  const uint64_t loss_us = draft_->BetweenMs(5, 400);
  disk->set_lasting(true);
  disk->set_heal_after_us(loss_us);
  draft_->clients().AddBurst({.at_us = at_us,
                              .spread_us = loss_us,
                              .count = draft_->Between(4, 10),
                              .on_tablet = draft_->Chance(500),
                              .tablet = draft_->AnyTablet(),
                              .writes_only = true});
  return draft_->faults().PowerLoss(at_us + loss_us - 1, node, kBackSoonUs);
}

// The next operation of the disk fails on the node that hits the probe.
bool DiskDraft::DiskErrorWhen(uint64_t at_us, ProbeNames probes) {
  if (!draft_->swarm().has(Kind::kDiskError)) return false;
  ++draft_->mutable_counts()->faults;
  fault::Disk* disk = draft_->AddWhen(at_us, probes)->mutable_fault()->mutable_disk();
  const Choice& choice = kErrors[draft_->random()->NextBelow(std::size(kErrors))];
  disk->set_operation(choice.operation);
  disk->set_path_class(choice.path_class);
  if (TakesRoom(choice.operation) && draft_->Chance(500)) disk->set_effect(fault::Disk::NO_SPACE);
  disk->set_nth(static_cast<uint32_t>(draft_->Between(1, 3)));
  disk->set_heal_after_us(Draw(kErrorHealUs, draft_->random()));
  return true;
}

bool DiskDraft::DiskLatency(uint64_t at_us) {
  if (!draft_->swarm().has(Kind::kDiskLatency)) return false;
  fault::Disk* disk = draft_->AddFault(at_us)->mutable_disk();
  *disk->mutable_target() = draft_->AnyTarget();
  disk->set_effect(fault::Disk::LATENCY);
  disk->set_operation(draft_->Chance(600) ? fault::Disk::SYNC : fault::Disk::ANY_OPERATION);
  disk->set_latency_us(draft_->Between(1, draft_->Chance(500) ? 5'000 : 200'000));
  disk->set_lasting(true);
  disk->set_heal_after_us(Draw(kSlowUs, draft_->random()));
  return true;
}

bool DiskDraft::MayDamage() {
  if (!draft_->swarm().has(Kind::kDiskDamage) || DamagedNodesMax(draft_->shape()) == 0) return false;
  if (damaged_node_ == 0)
    damaged_node_ = 1 + static_cast<uint32_t>(draft_->random()->NextBelow(draft_->shape().nodes()));
  if (damaged_node_ == 1 && draft_->shape().masters() == 1)
    damaged_node_ = 2;  // Nothing can stand in for an only master.
  return true;
}

bool DiskDraft::UnreadableTables(uint64_t at_us, const fault::Target& target, uint64_t lasting_us) {
  if (!draft_->swarm().has(Kind::kDiskError)) return false;
  fault::Disk* disk = draft_->AddFault(at_us)->mutable_disk();
  *disk->mutable_target() = target;
  disk->set_operation(fault::Disk::READ);
  disk->set_path_class(fault::SST);
  disk->set_lasting(true);
  disk->set_heal_after_us(lasting_us);
  return true;
}

void DiskDraft::DrawNextError(fault::Disk* disk, When* when) {
  const bool is_any = draft_->Chance(450);
  if (when->times() > 1 && draft_->Chance(800))
    when->set_changes_later(static_cast<uint32_t>(is_any ? draft_->Between(1, 7) : 1));
  if (is_any) {
    disk->set_nth(static_cast<uint32_t>(draft_->Between(1, draft_->Chance(600) ? 8 : 60)));
  } else {
    // These are weighted by how much the nodes do them.
    disk->set_operation(kErrors[draft_->random()->NextBelow(std::size(kErrors))].operation);
    disk->set_nth(static_cast<uint32_t>(draft_->Chance(500) ? 1 : draft_->Between(2, 5)));
    if (draft_->Chance(200)) disk->set_times(static_cast<uint32_t>(draft_->Between(2, 6)));
  }
  if (TakesRoom(disk->operation()) && draft_->Chance(400)) disk->set_effect(fault::Disk::NO_SPACE);
  disk->set_heal_after_us(draft_->BetweenMs(30, 500));
}

void DiskDraft::DrawNextDelay(fault::Disk* disk) {
  disk->set_effect(fault::Disk::LATENCY);
  disk->set_latency_us(draft_->BetweenMs(30, draft_->Chance(600) ? 500 : 2500));
  disk->set_heal_after_us(20'000);
}

bool DiskDraft::StallCreates(uint64_t at_us, const fault::Target& target, uint64_t lasting_us) {
  if (!draft_->swarm().has(Kind::kDiskError)) return false;
  fault::Disk* disk = draft_->AddFault(at_us)->mutable_disk();
  *disk->mutable_target() = target;
  disk->set_operation(fault::Disk::APPEND);
  disk->set_path_class(fault::SNAPSHOT_METADATA);
  disk->set_lasting(true);
  disk->set_heal_after_us(lasting_us);
  return true;
}

std::optional<fault::Target> DiskDraft::RotLargest(uint64_t at_us, fault::PathClass path_class) {
  if (!MayDamage()) return std::nullopt;
  fault::Rot* rot = draft_->AddFault(at_us)->mutable_rot();
  *rot->mutable_target() = draft_->Node(damaged_node_);
  rot->set_path_class(path_class);
  rot->set_largest(true);
  return rot->target();
}

std::optional<fault::Target> DiskDraft::Rot(uint64_t at_us, fault::PathClass path_class) {
  // Changes of groups need every disk that is left.
  if (draft_->profile().disk_permille == 0 || !MayDamage()) return std::nullopt;
  fault::Rot* rot = draft_->AddFault(at_us)->mutable_rot();
  *rot->mutable_target() = draft_->Node(damaged_node_);
  rot->set_path_class(path_class);
  // Much of a file is not rows, and not every snapshot is restored.
  rot->set_files(static_cast<uint32_t>(draft_->Between(1, 6)));
  rot->set_bits(static_cast<uint32_t>(draft_->Between(1, 2)));
  return draft_->Node(damaged_node_);
}

bool DiskDraft::DiskDamage(uint64_t at_us) {
  if (!MayDamage()) return false;
  fault::Fault* fault = draft_->AddFault(at_us);
  const fault::PathClass path_class = kDamaged[draft_->random()->NextBelow(std::size(kDamaged))];
  if (draft_->Chance(550)) {
    *fault->mutable_rot()->mutable_target() = draft_->Node(damaged_node_);
    fault->mutable_rot()->set_path_class(path_class);
    if (draft_->Chance(300)) fault->mutable_rot()->set_files(static_cast<uint32_t>(draft_->Between(2, 6)));
    if (draft_->Chance(300)) fault->mutable_rot()->set_bits(static_cast<uint32_t>(draft_->Between(2, 8)));
    return true;
  }
  fault::Disk* disk = fault->mutable_disk();
  *disk->mutable_target() = draft_->Node(damaged_node_);
  disk->set_effect(draft_->Chance(500) ? fault::Disk::LOST : fault::Disk::MISDIRECTED);
  disk->set_operation(fault::Disk::APPEND);
  // Finished snapshots are not written any more.
  disk->set_path_class(path_class == fault::SNAPSHOT ? fault::TMP : path_class);
  disk->set_nth(static_cast<uint32_t>(draft_->Between(1, 12)));
  return true;
}

}  // namespace holdfast::plan
