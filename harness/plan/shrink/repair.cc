#include "harness/plan/shrink/repair.h"

#include <algorithm>
#include <utility>

#include "harness/plan/steps/fields.h"
#include "harness/plan/validate.h"

namespace holdfast::plan {
namespace {

// Followers of groups that are smaller now: another one, or the leader if there is none.
void FitFollower(const Shape& shape, fault::Target* target) {
  if (target->role() != fault::Target::FOLLOWER && target->role() != fault::Target::MASTER_FOLLOWER) return;
  const uint32_t group = target->role() == fault::Target::FOLLOWER ? shape.replication_factor() : MasterCount(shape);
  if (group > 1) {
    target->set_ordinal(target->ordinal() % (group - 1));
    return;
  }
  target->set_role(target->role() == fault::Target::FOLLOWER ? fault::Target::LEADER : fault::Target::MASTER_LEADER);
  target->clear_ordinal();
}

// Table `removed` is gone: the ones above it move down. False if `table` was the one.
bool Renumber(uint32_t removed, uint32_t* table) {
  if (*table == removed) return false;
  if (*table > removed) --*table;
  return true;
}

// Returns false if the step makes no sense without the table.
bool RemoveTableFromStep(uint32_t removed, Step* step) {
  bool makes_sense = true;
  ChangeNumbers("table", step, [&](const google::protobuf::Message& in, uint32_t* table) {
    if (Renumber(removed, table)) return true;
    // A fault or a move of a leader that named the removed table gets the first table instead.
    makes_sense &= in.GetDescriptor() == fault::Target::descriptor() || in.GetDescriptor() == LeaderMove::descriptor();
    *table = 0;
    return true;
  });
  ChangeNumbers("tables", step, [removed](const auto&, uint32_t* table) { return Renumber(removed, table); });
  return makes_sense;
}

}  // namespace

void KeepSteps(Plan* plan, const std::function<bool(Step*)>& keep) {
  uint64_t carried_us = 0;
  int kept = 0;
  for (int i = 0; i < plan->steps_size(); ++i) {
    Step* step = plan->mutable_steps(i);
    step->set_gap_us(std::min(kGapUsMax, step->gap_us() + carried_us));
    if (!keep(step)) {
      carried_us = step->gap_us();
      continue;
    }
    carried_us = 0;
    if (kept != i) plan->mutable_steps()->SwapElements(kept, i);
    ++kept;
  }
  plan->mutable_steps()->DeleteSubrange(kept, plan->steps_size() - kept);
}

void Repair(const Capabilities& system, Plan* plan) {
  StepChecker checker(*plan, system);
  KeepSteps(plan, [&checker](Step* step) { return checker.Check(*step).ok(); });
}

void SetNodes(Plan* plan, uint32_t nodes) {
  plan->mutable_shape()->set_nodes(nodes);
  if (plan->shape().masters() >= nodes) plan->mutable_shape()->clear_masters();
  for (Step& step : *plan->mutable_steps()) {
    ForEachTarget(&step, [nodes](fault::Target* target) {
      if (target->role() == fault::Target::NODE && target->node() > nodes)
        target->set_node((target->node() - 1) % nodes + 1);
    });
  }
  SetReplicationFactor(plan, std::min(nodes, plan->shape().replication_factor()));
}

void SetReplicationFactor(Plan* plan, uint32_t factor) {
  plan->mutable_shape()->set_replication_factor(factor);
  for (Step& step : *plan->mutable_steps()) {
    ForEachTarget(&step, [plan](fault::Target* target) { FitFollower(plan->shape(), target); });
  }
}

void RemoveTable(Plan* plan, uint32_t table) {
  plan->mutable_shape()->set_tables(plan->shape().tables() - 1);
  KeepSteps(plan, [table](Step* step) { return RemoveTableFromStep(table, step); });
}

void FoldTables(Plan* plan) {
  plan->mutable_shape()->set_tables(1);
  for (Step& step : *plan->mutable_steps()) {
    bool is_first = true;
    const auto fold = [&is_first](const auto&, uint32_t* table) {
      *table = 0;
      return std::exchange(is_first, false);
    };
    ChangeNumbers("table", &step, fold);
    is_first = true;
    ChangeNumbers("tables", &step, fold);
  }
}

void SetTablets(Plan* plan, uint32_t tablets) {
  const uint32_t before = plan->shape().tablets_per_table();
  plan->mutable_shape()->set_tablets_per_table(tablets);
  if (plan->shape().tablets_at_start() >= tablets) plan->mutable_shape()->set_tablets_at_start(tablets / 2);
  for (Step& step : *plan->mutable_steps()) {
    // Tablets are ranges of hashes: the new number is that of the range that holds most of the old one.
    ChangeNumbers("tablet", &step, [before, tablets](const auto&, uint32_t* tablet) {
      *tablet = *tablet * tablets / before;
      return true;
    });
  }
}

void SetClients(Plan* plan, uint32_t clients) {
  plan->set_clients(clients);
  for (Step& step : *plan->mutable_steps()) {
    for (const char* field : {"client", "clients_inside"}) {
      ChangeNumbers(field, &step, [clients](const auto&, uint32_t* client) {
        *client %= clients;
        return true;
      });
    }
  }
}

}  // namespace holdfast::plan
