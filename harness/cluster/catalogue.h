// Facet of a cluster: snapshots, their restores, and whole tables.
//
// All systems share one model: a list of snapshots and restorations, each with a state. A system that takes a snapshot
// in the background answers a create at once and shows CREATING until the snapshot is COMPLETE. A system whose snapshot
// is a file that one member writes answers when the file is complete, and the adapter keeps the list. The same holds
// for restores: one that needs all nodes stopped is carried out by the adapter, which stops the nodes, restores each of
// them, starts them again and answers when clients can use the cluster. Capabilities::snapshots says which kind it is.

#ifndef HARNESS_CLUSTER_CATALOGUE_H_
#define HARNESS_CLUSTER_CATALOGUE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/catalogue/catalogue_history.h"
#include "harness/check/inspection.h"
#include "harness/history/operation.h"

namespace holdfast {

// The caller chooses the numbers of snapshots and restorations, so that a request can be repeated.
struct CatalogueCall {
  check::CatalogueOperation::Kind kind = check::CatalogueOperation::Kind::kList;
  uint32_t session = 0;
  uint32_t snapshot = 0;            // kCreate, kRestore, kDelete
  uint32_t restoration = 0;         // kRestore
  uint32_t truncated_permille = 0;  // kRestore: as in the plan
  bool keeps_history = false;       // kCreate: likewise
  // kRestore: the moment that is to come back, in the cluster's time. nullopt: that of the snapshot.
  std::optional<int64_t> moment_us = {};
  std::vector<uint32_t> tables = {};  // kCreate: the tables that the snapshot covers; kDropTable: the one to drop
  uint32_t node = 0;                  // kCreate: the member whose state is saved; 0: the system chooses
  int64_t deadline_us = 0;            // as in Call
  uint64_t identity = 0;              // likewise
  // These are as in check::CatalogueOperation, for systems with Ability::kSchedules.
  uint32_t schedule = 0;
  int64_t interval_us = 0;
  int64_t retention_us = 0;
};
struct CatalogueResult {
  history::Outcome outcome = history::Outcome::kIndeterminate;  // the rule is that of CallResult
  check::RefusalReason refusal = check::RefusalReason::kNone;   // kFail only
  std::string message = {};                                     // the system's own words, for reports
  uint64_t log_index = 0;  // where in the log of the catalogue the request took effect; a hint; 0: unknown
  // kCreate: the revision up to which the snapshot claims to hold everything. kRestore: the revision at which the rows
  // were replaced. A hint; unknown if the system does not say.
  history::OpId cut = {};
  // kRestore: the state that the snapshot was found to hold, by its revision at the time of the snapshot. Likewise.
  history::OpId restored_cut = {};
  // Nothing of the request is left to be done: the snapshot is complete, the rows are restored, the snapshot is gone.
  // If the outcome is kIndeterminate, the request has taken effect by now or never will. False: the work may have begun
  // only, and the list of snapshots and restorations shows its end.
  bool is_finished = false;
  // kCreate: everything that own commands had made at the moment of the snapshot, if the system can tell it.
  std::optional<check::Rows> content = {};
  std::vector<check::CatalogueOperation::Listed> snapshots = {};     // kList
  std::vector<check::CatalogueOperation::Listed> restorations = {};  // kList
  std::vector<check::CatalogueOperation::ListedTable> tables = {};   // kListTables; also tables being dropped
  std::vector<uint32_t> schedules = {};                              // kList
  std::vector<check::CatalogueOperation::Scheduled> scheduled = {};  // kList
  std::vector<check::CatalogueOperation::Rhythm> rhythms = {};       // kList
};
using CatalogueDone = std::function<void(const CatalogueResult&)>;

class Catalogue {
 public:
  virtual ~Catalogue() = default;

  // Starts a request. `done` is called once, at the latest shortly after the deadline. Imports go through Backups.
  virtual void AskCatalogue(CatalogueCall call, CatalogueDone done) = 0;
};

}  // namespace holdfast

#endif  // HARNESS_CLUSTER_CATALOGUE_H_
