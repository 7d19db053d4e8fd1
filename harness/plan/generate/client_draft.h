// What the clients of a drafted plan do: reads and writes of rows, alone, in bursts and as loads, and leases.

#ifndef HARNESS_PLAN_GENERATE_CLIENT_DRAFT_H_
#define HARNESS_PLAN_GENERATE_CLIENT_DRAFT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/plan/generate/draft_terms.h"
#include "harness/plan/generate/key_pool.h"
#include "harness/plan/generate/snapshot_draft.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::plan {

class Draft;

// Work of several clients at once.
struct Burst {
  uint64_t at_us = 0;
  uint64_t spread_us = 0;
  uint64_t count = 0;
  bool on_tablet = false;  // all of it on `tablet`
  TabletRef tablet = {};
  bool writes_only = false;
  bool reads_only = false;
  bool scans_only = false;
  bool increments_mostly = false;
  std::vector<uint32_t> clients = {};  // only these; empty: any
};

class ClientDraft {
 public:
  // Draws the keys. The draft outlives this object.
  explicit ClientDraft(Draft* draft);

  void AddClientOperation(uint64_t at_us) { AddBurst({.at_us = at_us, .count = 1}); }
  void AddBurst(const Burst& burst);
  Step* Get(uint64_t at_us, TabletRef tablet);
  // Adds writes of a few clients to all tablets of a table, each sent as soon as the one before was acknowledged. They
  // last some hundred milliseconds. Meanwhile the whole table is read several times.
  void AddStream(uint64_t at_us, uint32_t table);
  // Makes logs longer than the system keeps them, or not quite; often while a node is paused, so that it misses them.
  void AddLoad(uint64_t at_us);
  // Overwrites large values while snapshots are taken, so that these take long enough to meet changes.
  void AddLargeLoad(uint64_t at_us);
  // Grants a lease, puts rows under it, and often revokes it, over some seconds.
  void AddLease(uint64_t at_us);
  // Reads of the snapshot's tables: gets, and a scan of each tablet.
  void Observe(uint64_t at_us, const CreatedSnapshot& snapshot);

  // Returns some clients, but not all; none if there is only one.
  std::vector<uint32_t> SomeClients();
  std::vector<uint32_t> AllClientsBut(const std::vector<uint32_t>& clients) const;
  // Returns one of these clients, or any client if the list is empty.
  uint32_t ClientOf(const std::vector<uint32_t>& clients);

 private:
  void FillOperation(const Burst& burst, TabletRef tablet, ClientOperation* operation);
  void FillMutation(const Burst& burst, TabletRef tablet, Mutation* mutation);
  // Returns whether a batch may have keys of all tablets that begin in the same one.
  bool CanWriteAcrossSplits() const;
  void AddCondition(ClientOperation::Batch* batch);
  // Fills in a scan of the tablet, now and then one of its whole table.
  void FillScan(uint32_t tablet, ClientOperation::Scan* scan);
  // Returns whether tables have several tablets that the system can read at one moment.
  bool CanScanTables() const;
  std::string DrawValue();
  // Returns the number of a shown name for a key, or 0 for most keys.
  uint32_t DrawShownKey();

  Draft* const draft_;
  KeyPool keys_;
  uint64_t values_ = 0;
  uint64_t scans_ = 0;                              // drawn so far
  std::map<std::string, std::string> last_values_;  // that were drawn, by key; only for plans with conditions
};

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_CLIENT_DRAFT_H_
