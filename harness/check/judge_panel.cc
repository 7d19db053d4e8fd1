// The judges are listed in the order in which their violations are reported: what clients saw comes first, then what
// replicas did, then what follows from both.

#include "harness/check/judge_panel.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/check/consumer_judge.h"
#include "harness/check/contents_judge.h"
#include "harness/check/inventory.h"
#include "harness/check/linearize/linearizability.h"
#include "harness/check/old_reads_judge.h"
#include "harness/check/one_moment_judge.h"
#include "harness/check/overdue.h"
#include "harness/check/plain_words.h"
#include "harness/check/refused_writes_judge.h"
#include "harness/check/replica_agreement.h"
#include "harness/check/reply_order.h"
#include "harness/check/scan_shape.h"
#include "harness/check/schedule_judge.h"
#include "harness/check/snapshots.h"
#include "harness/check/transactions/row_transactions.h"
#include "harness/check/transactions/transaction_judge.h"
#include "harness/check/watch_judge.h"

namespace holdfast::check {
namespace {

LogPosition PositionOf(const history::OpId& place) {
  if (!place.known()) return {};
  return {.term = place.term, .index = static_cast<uint64_t>(place.index)};
}

// What clients saw of each object fits an order of its operations.
class LinearizabilityJudge final : public Judge {
 public:
  LinearizabilityJudge(int64_t work_max, bool as_transactions)
      : work_max_(work_max), as_transactions_(as_transactions) {}
  std::string name() const override { return "linearizability"; }

  Opinion OnEnd(const RunRecord& record) override {
    for (const history::Operation& operation : record.history.operations) {
      ++inputs_;
      const bool reads = history::OnlyReads(operation.kind) || operation.kind == history::Kind::kIncrement;
      const bool observes = (reads && operation.value != history::kUnobserved) || history::History::HasRows(operation);
      if (operation.ok() && observes) ++observations_;
    }
    if (record.cut_short) return {};
    LinearizabilityOptions options;
    options.limits.work_max = work_max_;
    const LinearizabilityResult result = CheckLinearizability(record.history, options);
    Opinion opinion{.verdict = result.verdict};
    if (result.verdict != Verdict::kPass && !result.reason.empty()) {
      opinion.notes.push_back(absl::StrCat("linearizability: ", result.reason));
    }
    if (result.verdict != Verdict::kFail && as_transactions_) JudgeAsTransactions(record.history);
    if (!result.evidence) return opinion;
    violations_.push_back({name(),
                           "",
                           absl::StrCat("the history of tablet ", result.evidence->object, " is not linearizable"),
                           {result.evidence->Text(record.history),
                            std::string(kInPlainWords) + PlainWords(record.history, *result.evidence)}});
    return opinion;
  }

  uint64_t reads_checked() const override { return observations_; }

 private:
  // The second opinion shares no code with the search, and also has one where the search gives up.
  void JudgeAsTransactions(const history::History& history) {
    const TransactionVerdict verdict = JudgeTransactions(TransactionsOfRows(history), {});
    if (verdict.passed()) return;
    const TransactionFinding& finding = verdict.findings.front();
    std::vector<std::string> evidence = {absl::StrCat(AnomalyName(finding), ": ", finding.text)};
    for (const TransactionId id : finding.transactions)
      evidence.push_back(absl::StrCat("T", id + 1, " is ", history.Describe(id)));
    violations_.push_back(
        {"transactions", "", "batches, scans and snapshots are not strictly serializable", std::move(evidence)});
  }

  const int64_t work_max_;
  const bool as_transactions_;
  uint64_t observations_ = 0;
};

// Inspections and replies alone give it nothing to judge: it needs what replicas apply.
class LedgerJudge final : public Judge {
 public:
  explicit LedgerJudge(const ApplyLedger::OwnsKey& owns_key) : ledger_(owns_key) {}
  std::string name() const override { return "ledger"; }
  const ApplyLedger& ledger() const { return ledger_; }

  std::optional<Violation> OnReply(const ReplySeen& reply) override {
    if (!reply.writes()) return std::nullopt;
    if (reply.result.outcome == history::Outcome::kOk) {
      ledger_.Acknowledged(reply.object, PositionOf(reply.result.position), reply.session, reply.sequence);
    } else if (reply.result.outcome == history::Outcome::kFail && reply.sequence != 0) {
      ledger_.Refused(reply.object, reply.session, reply.sequence);
    }
    return std::nullopt;
  }
  void OnRecovered(const ReplicaName& replica, LogPosition applied) override {
    ++inputs_;
    ledger_.OnRecovered(replica, applied);
  }
  void OnBegun(const ReplicaName& replica, const LedgerEntry& entry) override { ledger_.OnBegun(replica, entry); }
  void OnApplied(const ReplicaName& replica, const LedgerEntry& entry) override {
    ++inputs_;
    ledger_.OnApplied(replica, entry);
  }
  void OnInstalled(const ReplicaName& replica, LogPosition applied) override { ledger_.OnInstalled(replica, applied); }
  void OnInspection(const Inspection& inspection, const InspectionDigest& digest, const CatalogueWindows&) override {
    if (inputs_ > 0) ledger_.Check(inspection, digest);
  }
  void OnLastInput() override {
    if (inputs_ > 0) ledger_.Finish();
  }
  Opinion OnEnd(const RunRecord& record) override {
    Opinion opinion;
    if (record.cut_short) return opinion;
    for (const std::string& reason : ledger_.unjudged()) {
      opinion.notes.push_back(absl::StrCat("not judged: ", reason));
      opinion.verdict = Verdict::kUnknown;
    }
    return opinion;
  }

  std::vector<Violation> violations() const override { return ledger_.violations(); }
  uint64_t comparisons() const override { return ledger_.comparisons(); }

 private:
  ApplyLedger ledger_;
};

class AgreementJudge final : public Judge {
 public:
  std::string name() const override { return "replica-agreement"; }
  void OnInspection(const Inspection& inspection, const InspectionDigest& digest, const CatalogueWindows&) override {
    inputs_ += inspection.replicas.size();
    agreement_.Check(inspection, digest);
  }
  std::vector<Violation> violations() const override { return agreement_.violations(); }
  uint64_t comparisons() const override { return agreement_.comparisons(); }

 private:
  ReplicaAgreement agreement_;
};

class SnapshotsJudge final : public Judge {
 public:
  SnapshotsJudge(const SnapshotsOnDisk::Options& options, bool in_replicas)
      : snapshots_(options), in_replicas_(in_replicas) {}
  std::string name() const override { return "snapshots"; }
  void OnInspection(const Inspection& inspection, const InspectionDigest& digest,
                    const CatalogueWindows& seen) override {
    if (!in_replicas_) return;
    for (const ReplicaInspection& replica : inspection.replicas) inputs_ += replica.snapshots.size();
    snapshots_.Check(inspection, digest, seen);
  }
  std::vector<Violation> violations() const override { return snapshots_.violations(); }
  uint64_t comparisons() const override { return snapshots_.comparisons(); }

 private:
  SnapshotsOnDisk snapshots_;
  const bool in_replicas_;
};

class InventoryJudge final : public Judge {
 public:
  explicit InventoryJudge(uint32_t tablets_per_table) : inventory_(tablets_per_table) {}
  std::string name() const override { return "inventory"; }
  void OnInspection(const Inspection& inspection, const InspectionDigest&, const CatalogueWindows& seen) override {
    inventory_.Check(inspection, seen);
  }
  std::vector<Violation> violations() const override { return inventory_.violations(); }
  uint64_t inputs() const override { return inventory_.quiet_inspections(); }

 private:
  Inventory inventory_;
};

// What clients saw of the catalogue, and of the rows of dropped tables.
class CatalogueJudge final : public Judge {
 public:
  explicit CatalogueJudge(const CatalogueOptions& options) : options_(options) {}
  std::string name() const override { return "catalogue"; }
  Opinion OnEnd(const RunRecord& record) override {
    inputs_ = record.catalogue.size();
    violations_ = CheckCatalogue(record.catalogue, options_);
    std::vector<Violation> uses = CheckTableUses(WindowsOf(record.catalogue).tables, record.table_uses);
    std::move(uses.begin(), uses.end(), std::back_inserter(violations_));
    return {};
  }

 private:
  const CatalogueOptions options_;
};

class ReplyOrderJudge final : public Judge {
 public:
  std::string name() const override { return "reply-order"; }
  Opinion OnEnd(const RunRecord& record) override {
    for (const history::Operation& operation : record.history.operations) inputs_ += operation.hint.known() ? 1 : 0;
    violations_ = CheckReplyOrder(record.history);
    return {};
  }
};

class EndingJudge final : public Judge {
 public:
  std::string name() const override { return "ending"; }
  std::optional<Violation> OnReply(const ReplySeen& reply) override {
    ++inputs_;
    return Add(CheckEnding(reply));
  }
};

// Everything ends, and the cluster becomes idle, in a bounded time after the last fault.
class LivenessJudge final : public Judge {
 public:
  std::string name() const override { return "liveness"; }
  std::vector<Violation> OnRecovery(const LivenessInput& input) override {
    ++inputs_;
    std::vector<Violation> found = CheckLiveness(input);
    violations_.insert(violations_.end(), found.begin(), found.end());
    return found;
  }
};

class ScanJudge final : public Judge {
 public:
  ScanJudge(ApplyLedger::OwnsKey owns_key, std::function<bool(const std::string&, const std::string&)> before)
      : owns_key_(std::move(owns_key)), before_(std::move(before)) {}
  std::string name() const override { return "scan"; }
  std::optional<Violation> OnReply(const ReplySeen& reply) override {
    if (reply.result.results.empty() || reply.result.results.front().rows.empty()) return std::nullopt;
    ++inputs_;
    ScanOrder order{.before = before_, .owns = nullptr};
    if (owns_key_) order.owns = [&](const std::string& key) { return owns_key_(reply.object, key); };
    const std::string what = absl::StrCat("a scan of tablet ", reply.object, " (", reply.text, ")");
    return Add(CheckScanShape(what, reply.result.results.front().rows, order));
  }

 private:
  const ApplyLedger::OwnsKey owns_key_;
  const std::function<bool(const std::string&, const std::string&)> before_;
};

}  // namespace

JudgePanel::JudgePanel(const Options& options) {
  auto ledger = std::make_unique<LedgerJudge>(options.owns_key);
  ledger_ = &ledger->ledger();
  // It names the cause of what the next one only finds impossible.
  if (options.has_driver) judges_.push_back(std::make_unique<RefusedWritesJudge>());
  judges_.push_back(
      std::make_unique<LinearizabilityJudge>(options.search_work_max, /*as_transactions=*/!options.has_driver));
  judges_.push_back(std::move(ledger));
  judges_.push_back(std::make_unique<AgreementJudge>());
  judges_.push_back(std::make_unique<SnapshotsJudge>(
      SnapshotsOnDisk::Options{.tablets_per_table = options.tablets_per_table,
                               .complete_waits_for_majority = options.complete_waits_for_majority},
      options.snapshots_in_replicas));
  judges_.push_back(std::make_unique<InventoryJudge>(options.tablets_per_table));
  judges_.push_back(std::make_unique<CatalogueJudge>(
      CatalogueOptions{options.tables, options.tablets_change, options.is_undisturbed}));
  if (options.has_schedules) judges_.push_back(std::make_unique<ScheduleJudge>());
  judges_.push_back(std::make_unique<ReplyOrderJudge>());
  judges_.push_back(std::make_unique<ScanJudge>(options.owns_key, options.before));
  judges_.push_back(std::make_unique<EndingJudge>());
  if (options.create_us_max > 0) judges_.push_back(std::make_unique<OverdueJudge>(options.create_us_max));
  if (options.limits.log_entries_max > 0) judges_.push_back(std::make_unique<LimitsJudge>(options.limits));
  if (options.one_moment) judges_.push_back(std::make_unique<OneMomentJudge>());
  if (options.must_recover) judges_.push_back(std::make_unique<LivenessJudge>());
  if (options.has_watches) judges_.push_back(std::make_unique<WatchJudge>());
  if (options.has_old_revisions) judges_.push_back(std::make_unique<OldReadsJudge>());
  if (options.has_contents) judges_.push_back(std::make_unique<ContentsJudge>());
  if (options.has_consumers) judges_.push_back(std::make_unique<ConsumerJudge>());
}

JudgePanel::~JudgePanel() = default;

std::vector<Violation> JudgePanel::OnReply(const ReplySeen& reply) {
  std::vector<Violation> found;
  for (const auto& judge : judges_) {
    if (std::optional<Violation> violation = judge->OnReply(reply)) found.push_back(*std::move(violation));
  }
  return found;
}

void JudgePanel::OnRecovered(const ReplicaName& replica, LogPosition applied) {
  for (const auto& judge : judges_) judge->OnRecovered(replica, applied);
}

void JudgePanel::OnBegun(const ReplicaName& replica, const LedgerEntry& entry) {
  for (const auto& judge : judges_) judge->OnBegun(replica, entry);
}

void JudgePanel::OnApplied(const ReplicaName& replica, const LedgerEntry& entry) {
  for (const auto& judge : judges_) judge->OnApplied(replica, entry);
}

void JudgePanel::OnInstalled(const ReplicaName& replica, LogPosition applied) {
  for (const auto& judge : judges_) judge->OnInstalled(replica, applied);
}

std::vector<Violation> JudgePanel::OnCatalogueEntry(const CatalogueEntry& entry) {
  std::vector<Violation> found;
  for (const auto& judge : judges_) {
    if (std::optional<Violation> violation = judge->OnCatalogueEntry(entry)) found.push_back(*std::move(violation));
  }
  return found;
}

void JudgePanel::OnWatch(const WatchSeen& seen) {
  for (const auto& judge : judges_) judge->OnWatch(seen);
}

void JudgePanel::OnOldRead(const OldRead& read) {
  for (const auto& judge : judges_) judge->OnOldRead(read);
}

void JudgePanel::OnContent(const ContentSeen& seen) {
  for (const auto& judge : judges_) judge->OnContent(seen);
}

void JudgePanel::OnConsumer(const ConsumerSeen& seen) {
  for (const auto& judge : judges_) judge->OnConsumer(seen);
}

void JudgePanel::OnInspection(const Inspection& inspection, const CatalogueHistory& so_far) {
  const InspectionDigest digest = DigestOf(inspection);
  const CatalogueWindows seen = WindowsOf(so_far);
  for (const auto& judge : judges_) judge->OnInspection(inspection, digest, seen);
}

std::vector<Violation> JudgePanel::OnRecovery(const LivenessInput& input) {
  std::vector<Violation> found;
  for (const auto& judge : judges_) {
    for (Violation& violation : judge->OnRecovery(input)) found.push_back(std::move(violation));
  }
  return found;
}

void JudgePanel::OnLastInput() {
  for (const auto& judge : judges_) judge->OnLastInput();
}

Opinion JudgePanel::OnEnd(const RunRecord& record) {
  Opinion all;
  for (const auto& judge : judges_) {
    Opinion opinion = judge->OnEnd(record);
    all.verdict = Compose(all.verdict, opinion.verdict);
    std::move(opinion.notes.begin(), opinion.notes.end(), std::back_inserter(all.notes));
  }
  if (comparisons() + reads_checked() == 0) all.verdict = Compose(all.verdict, Verdict::kVacuous);
  if (!violations().empty()) all.verdict = Verdict::kFail;
  return all;
}

std::optional<FoldEffect> JudgePanel::EffectAt(uint32_t object, uint64_t index) const {
  return ledger_->EffectAt(object, index);
}

std::vector<Violation> JudgePanel::violations() const {
  std::vector<Violation> all;
  for (const auto& judge : judges_) {
    std::vector<Violation> found = judge->violations();
    std::move(found.begin(), found.end(), std::back_inserter(all));
  }
  return all;
}

std::vector<std::string> JudgePanel::silent() const {
  std::vector<std::string> names;
  for (const auto& judge : judges_) {
    if (judge->inputs() == 0) names.push_back(judge->name());
  }
  return names;
}

uint64_t JudgePanel::comparisons() const {
  uint64_t comparisons = 0;
  for (const auto& judge : judges_) comparisons += judge->comparisons();
  return comparisons;
}

uint64_t JudgePanel::reads_checked() const {
  uint64_t reads = 0;
  for (const auto& judge : judges_) reads += judge->reads_checked();
  return reads;
}

}  // namespace holdfast::check
