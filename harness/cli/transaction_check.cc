#include "harness/cli/transaction_check.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <vector>

#include "harness/check/transactions/bank.h"
#include "harness/check/transactions/entry_stream.h"
#include "harness/check/transactions/growing_set.h"
#include "harness/check/transactions/transaction_judge.h"
#include "harness/check/transactions/transaction_reader.h"
#include "harness/history/foreign_file.h"
#include "harness/history/utf8.h"

namespace holdfast::cli {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kHeadBytes = 64 * 1024;

void AddRemark(const std::string& remark, CheckedFile* checked) {
  checked->details += "  " + remark + "\n";
  checked->fields["remarks"].push_back(remark);
}

void AddAnomaly(const std::string& anomaly, const std::string& text, const std::vector<std::string>& transactions,
                CheckedFile* checked) {
  if (checked->reason.find(anomaly) == std::string::npos)
    checked->reason += (checked->reason.empty() ? "" : ", ") + anomaly;
  checked->details += "  " + anomaly + ": " + text + "\n";
  for (const std::string& transaction : transactions) checked->details += "    " + transaction + "\n";
  checked->fields["findings"].push_back({{"anomaly", anomaly}, {"text", text}});
  if (!transactions.empty()) checked->fields["findings"].back()["transactions"] = transactions;
}

// `property` is the verdict of a history without anomalies. REQUIRES: the count is set, and the anomalies that are
// shown were added.
void SetVerdict(const std::string& property, size_t anomalies, CheckedFile* checked) {
  checked->verdict = checked->count == 0 ? "vacuous" : anomalies > 0 ? "not " + property : property;
  checked->code = anomalies > 0 ? kExitFinding : checked->count == 0 ? kExitInconclusive : kExitPass;
  checked->fields["finding_count"] = anomalies;
  const size_t shown = checked->fields["findings"].size();
  if (anomalies > shown) checked->details += "  and " + std::to_string(anomalies - shown) + " more of these kinds\n";
}

bool JudgeLevel(check::EntryStream* entries, check::Workload workload, check::IsolationLevel level,
                const FileLimits& limits, CheckedFile* checked) {
  const Clock::time_point start = Clock::now();
  check::TransactionHistory history;
  if (!check::ReadTransactions(entries, workload, &history)) return false;
  checked->read_us = MicrosecondsSince(start);
  const Clock::time_point judging = Clock::now();
  const check::TransactionVerdict verdict = check::JudgeTransactions(
      history, {.level = level, .outside_writers = workload == check::Workload::kRwRegister, .stop = [&limits] {
                  return limits.TimeIsOver();
                }});
  checked->judged_us = MicrosecondsSince(judging);
  const std::string level_name(check::IsolationLevelName(level));
  checked->fields["level"] = level_name;
  checked->count = history.size();
  const bool is_unknown = verdict.stopped && verdict.passed();
  if (is_unknown) AddRemark(limits.Reason(check::Limit::kStopped), checked);
  if (verdict.ambiguous_count > 0) {
    AddRemark(
        "values that several transactions wrote to one key tell nothing: " + std::to_string(verdict.ambiguous_count),
        checked);
  }
  if (verdict.outside_count > 0) {
    AddRemark(
        "reads of values that nobody wrote in this history tell nothing: " + std::to_string(verdict.outside_count),
        checked);
  }
  if (!entries->remark().empty()) AddRemark(entries->remark(), checked);
  for (const check::TransactionFinding& finding : verdict.findings) {
    std::vector<std::string> transactions;
    for (const check::TransactionId id : finding.transactions) transactions.push_back(history.Describe(id));
    AddAnomaly(check::AnomalyName(finding), finding.text, transactions, checked);
  }
  if (!is_unknown) SetVerdict(level_name, verdict.finding_count, checked);
  return true;
}

bool JudgePlainly(check::EntryStream* entries, check::Workload workload, const TransactionFlags& flags,
                  CheckedFile* checked) {
  const Clock::time_point start = Clock::now();
  check::PlainVerdict verdict;
  const bool read = workload == check::Workload::kBank
                        ? check::JudgeBank(entries, {flags.total_amount, flags.allow_negative_balances}, &verdict)
                        : check::JudgeGrowingSet(entries, workload, &verdict);
  if (!read) return false;
  checked->judged_us = MicrosecondsSince(start);
  checked->counted = "operations";
  checked->count = verdict.read_count == 0 ? 0 : verdict.operation_count;
  if (!entries->remark().empty()) AddRemark(entries->remark(), checked);
  for (const check::PlainFinding& finding : verdict.findings) AddAnomaly(finding.anomaly, finding.text, {}, checked);
  SetVerdict("consistent", verdict.finding_count, checked);
  return true;
}

}  // namespace

std::optional<check::Workload> TransactionWorkload(const std::string& model, const std::string& format,
                                                   HistoryFile* file) {
  check::Workload workload;
  if (!model.empty()) return check::WorkloadFromName(model, &workload) ? std::optional(workload) : std::nullopt;
  const bool has_entries = format.empty() || format == "json" || format.ends_with("-edn");
  if (file->source() == nullptr || !has_entries) return std::nullopt;
  return check::RecognizeWorkload(file->source()->Head(kHeadBytes));
}

CheckedFile CheckTransactionHistory(HistoryFile* file, check::Workload workload, const TransactionFlags& flags,
                                    FileLimits& limits) {
  const std::string& path = file->path();
  const std::string model(check::WorkloadName(workload));
  if (file->source() == nullptr) return BadFile(file->Problem());
  check::IsolationLevel level = check::DefaultLevel(workload);
  if (!flags.level.empty() && !check::HasIsolationLevel(workload)) {
    return BadFile(path + ": model " + model + " has no levels of isolation");
  }
  if (!flags.level.empty() && !check::IsolationLevelFromName(flags.level, &level)) {
    return BadFile("unknown level '" + flags.level + "'; there are: " + check::IsolationLevelNames());
  }
  history::TextSource& source = *file->source();
  const std::string_view head = source.Head(kHeadBytes);
  if (const std::string foreign = history::DescribeForeignFile(head); !foreign.empty()) {
    return BadFile(path + ":1:1: " + foreign);
  }
  const history::Syntax syntax = check::SyntaxOf(head).value_or(history::Syntax::kEdn);
  if (head.starts_with(history::kUtf8ByteOrderMark)) source.Drop(history::kUtf8ByteOrderMark.size());
  check::EntryStream entries(&source, syntax);
  CheckedFile unread{.model = model,
                     .counted = "transactions",
                     .fields = {{"finding_count", 0}, {"findings", nlohmann::ordered_json::array()}}};
  CheckedFile checked = unread;
  const bool judged = check::HasIsolationLevel(workload) ? JudgeLevel(&entries, workload, level, limits, &checked)
                                                         : JudgePlainly(&entries, workload, flags, &checked);
  if (limits.reached() != check::Limit::kNone) {
    AddRemark(limits.Reason(limits.reached()) + "; the file was not read to its end", &unread);
    return unread;
  }
  if (const std::string problem = file->Problem(); !problem.empty()) return BadFile(problem);
  return judged ? checked : BadFile(file->ErrorText(entries.error()));
}

}  // namespace holdfast::cli
