#include "harness/campaign/output/backup_verdict.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/output/markdown.h"

namespace holdfast::campaign {
namespace {

std::string CountOfRestores(uint64_t count) { return absl::StrCat(count, count == 1 ? " restore" : " restores"); }

Backups::Row BackupRowOf(const run::DrillTally::Row& counts) {
  Backups::Row row;
  row.set_name(counts.name());
  std::vector<std::string> parts;
  row.set_struck(static_cast<uint32_t>(counts.struck()));
  if (counts.is_unpromised() && counts.held() + counts.failed() > 0) {
    row.set_state(Backups::Row::NOT_PROMISED);
    row.set_text(absl::StrCat("not promised: wrong in ", counts.failed(), " of ",
                              CountOfRestores(counts.failed() + counts.held())));
    return row;
  }
  if (counts.failed() > 0) {
    row.set_state(Backups::Row::FAILED);
    parts.push_back(
        absl::StrCat("FAILED in ", counts.failed(), " of ", CountOfRestores(counts.failed() + counts.held())));
  } else if (counts.held() + counts.reported() > 0 && !counts.is_unpromised()) {
    row.set_state(Backups::Row::HELD);
    parts.push_back(counts.held() > 0 ? "held in " + CountOfRestores(counts.held()) : "held");
  } else {
    parts.push_back("not tested");
    parts.push_back(counts.why_not());
  }
  if (counts.reported() > 0 && !counts.is_unpromised()) {
    parts.push_back(absl::StrCat("the command reported the failure ",
                                 counts.reported() == 1 ? "once" : absl::StrCat(counts.reported(), " times")));
  }
  row.set_text(absl::StrJoin(parts, counts.held() + counts.failed() > 0 ? "; " : ": "));
  return row;
}

std::string TimeOfCommand(const char* what, const run::DrillTally::Times& times) {
  if (times.runs() == 0) return absl::StrCat("no ", what, " succeeded");
  return absl::StrFormat("a %s took %.2f s on average and %.2f s at most", what,
                         static_cast<double>(times.total_ms()) / static_cast<double>(times.runs()) / 1e3,
                         static_cast<double>(times.longest_ms()) / 1e3);
}

}  // namespace

Backups BackupsOf(const run::DrillTally& tally) {
  Backups backups;
  for (const run::DrillTally::Row& row : tally.objects()) *backups.add_objects() = BackupRowOf(row);
  for (const run::DrillTally::Row& row : tally.situations()) *backups.add_situations() = BackupRowOf(row);
  backups.set_times(absl::StrCat("On the sample database, ", TimeOfCommand("slowed backup", tally.saves()), "; ",
                                 TimeOfCommand("restore", tally.restores()), "."));
  uint64_t struck = 0;
  for (const run::DrillTally::Row& row : tally.situations()) struck += row.struck();
  if (struck > 0) absl::StrAppend(backups.mutable_times(), " Faults, expiries and forks of the history: ", struck, ".");
  if (tally.restores_saved() > 0) {
    absl::StrAppend(backups.mutable_times(),
                    " Restores that were left out, since an earlier one had read the same: ", tally.restores_saved(),
                    ".");
  }
  return backups;
}

bool IsFinished(const FaultList& list) { return list.is_whole() && list.done() == list.entries(); }

std::string ListText(const FaultList& list, const std::vector<std::string>& shards) {
  const std::string part =
      shards.empty() ? ""
                     : absl::StrCat(shards.size() == 1 ? "shard " : "shards ", absl::StrJoin(shards, ", "), " of ");
  return absl::StrCat(list.done(), " of ", list.is_whole() ? "" : "at least ", list.entries(), " entries of ", part,
                      "the list of faults",
                      list.not_struck() > 0 ? absl::StrCat(" (", list.not_struck(), " did not strike)") : "");
}

std::string BackupsText(const Backups& backups) {
  size_t width = 0;
  for (const auto* rows : {&backups.objects(), &backups.situations()}) {
    for (const Backups::Row& row : *rows) width = std::max(width, row.name().size());
  }
  std::string text;
  for (const auto& [title, rows] :
       {std::pair("what comes back", &backups.objects()), {"situation", &backups.situations()}}) {
    absl::StrAppend(&text, "\n  ", title, "\n");
    for (const Backups::Row& row : *rows) {
      absl::StrAppendFormat(&text, "    %-*s  %s\n", static_cast<int>(width), row.name(), row.text());
    }
  }
  return absl::StrCat(text, "\n  ", backups.times(), "\n");
}

std::string BackupsMarkdown(const Backups& backups) {
  std::string text;
  for (const auto& [title, rows] :
       {std::pair("what comes back", &backups.objects()), {"situation", &backups.situations()}}) {
    absl::StrAppend(&text, "\n| ", title, " | result |\n|---|---|\n");
    for (const Backups::Row& row : *rows) {
      absl::StrAppend(&text, "| ", MarkdownText(row.name()), " | ", MarkdownText(row.text()), " |\n");
    }
  }
  return absl::StrCat(text, "\n", MarkdownText(backups.times()), "\n");
}

}  // namespace holdfast::campaign
