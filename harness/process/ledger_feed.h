// Follows the apply ledgers of all servers, and passes what they report on to the observer of the cluster.
//
// Thread rule: one thread. The servers write beside it.

#ifndef HARNESS_PROCESS_LEDGER_FEED_H_
#define HARNESS_PROCESS_LEDGER_FEED_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "harness/cluster/cluster.h"
#include "harness/intree/disk_inspection.h"
#include "harness/intree/plan_ids.h"
#include "harness/intree/tablet_lines.h"
#include "harness/process/ledger_file.h"

namespace holdfast::process {

class LedgerFeed {
 public:
  struct Reports {
    std::function<void(uint32_t node, uint16_t port)> on_serving;  // the node listens there on 127.0.0.1
    std::function<void(uint32_t probe)> on_probe;
  };
  // The lines and the observer outlive the feed.
  LedgerFeed(const PlanIds& ids, TabletLines* lines, ClusterObserver* observer, Reports reports);

  // A life of the node begins, and writes its ledger to this file.
  void Begin(const NodeLife& life, const std::string& file);
  // The node's life is over, and everything has been read.
  void End(uint32_t node) { nodes_.erase(node); }
  // Passes on what the node has written since the last call. REQUIRES: its life has begun.
  absl::Status Read(uint32_t node);

 private:
  struct Node {
    uint32_t incarnation = 0;
    std::unique_ptr<LedgerReader> ledger;
  };
  void Take(const NodeLife& life, const LedgerRecord& record);
  void TakeEntry(const NodeLife& life, const LedgerRecord::Entry& entry, TabletLines::Stage stage);

  const PlanIds ids_;
  TabletLines* const lines_;
  ClusterObserver* const observer_;
  const Reports reports_;
  std::map<uint32_t, Node> nodes_;
};

}  // namespace holdfast::process

#endif  // HARNESS_PROCESS_LEDGER_FEED_H_
