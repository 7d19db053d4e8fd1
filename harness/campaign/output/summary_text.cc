#include "harness/campaign/output/summary_text.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/campaign_json.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/output/backup_verdict.h"
#include "harness/campaign/output/markdown.h"
#include "harness/campaign/output/progress.h"
#include "harness/run/coverage.h"

namespace holdfast::campaign {
namespace {

constexpr int kChatCausesMax = 6;
constexpr size_t kChatLineBytesMax = 160;
constexpr int kStepsShownMax = 12;
constexpr int kMarkdownCausesMax = 30;
constexpr int kNotesShownMax = 5;

// "412,007"
std::string Grouped(int64_t count) {
  std::string text = absl::StrCat(count);
  for (size_t at = text.size(); at > 3;) text.insert(at -= 3, 1, ',');
  return text;
}

std::string Counted(int64_t count, const std::string& one, const std::string& many) {
  return absl::StrCat(Grouped(count), " ", count == 1 ? one : many);
}

std::string PlansText(const Campaign& campaign) {
  if (!campaign.backups().has_list()) return Counted(campaign.plans(), "plan", "plans");
  std::vector<std::string> shards;
  for (const Part& part : campaign.parts()) {
    if (!part.shard().empty()) shards.push_back(part.shard());
  }
  return ListText(campaign.backups().list(), shards);
}

int64_t SumOfCounts(const Campaign& campaign, std::initializer_list<std::string_view> names) {
  double sum = 0;
  for (const Count& count : campaign.counts()) sum += std::ranges::count(names, count.name()) > 0 ? count.times() : 0;
  return static_cast<int64_t>(sum);
}

// What a campaign on a user's backups shows in place of the counts of other campaigns.
std::string BackupCampaignText(const Campaign& campaign) {
  const auto counted = [&campaign](std::string_view name, const char* one, const char* many) {
    return Counted(SumOfCounts(campaign, {name}), one, many);
  };
  std::string text =
      absl::StrFormat("  %s and %s in %.0f s, with %s and %s\n", counted("snapshots asked", "backup", "backups"),
                      counted("restores chaos", "restore", "restores"), campaign.seconds(),
                      counted("transactions", "transaction", "transactions"),
                      counted("own commands", "native command", "native commands"));
  text += BackupsText(campaign.backups());
  for (const std::string& note : campaign.notes()) absl::StrAppend(&text, "  note: ", note, "\n");
  return text;
}

// "12.2 a second". Plans in real servers are slower: "7.5 a minute".
std::string RateText(const Campaign& campaign) {
  const double rate = campaign.plans_per_second();
  return rate < 1 ? absl::StrFormat("%.1f a minute", 60 * rate) : absl::StrFormat("%.1f a second", rate);
}

// "2 new causes, 1 still there": those of the states that occur.
std::string CausesText(const Campaign& campaign, const std::vector<Cause::State>& states) {
  std::vector<std::string> parts;
  for (const Cause::State state : states) {
    const uint32_t count = CausesIn(campaign, state);
    if (count == 0) continue;
    parts.push_back(absl::StrCat(count, " ", StateText(state)));
  }
  return absl::StrJoin(parts, ", ");
}

std::string Shortened(std::string line) {
  std::replace(line.begin(), line.end(), '\n', ' ');
  if (line.size() <= kChatLineBytesMax) return line;
  size_t end = kChatLineBytesMax - 3;
  // Not in the middle of a character of UTF-8.
  while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xc0) == 0x80) --end;
  return line.substr(0, end) + "...";
}

std::string FewSteps(const Cause& cause, const std::string& indent) {
  std::string text;
  const int shown = std::min(cause.steps_size(), kStepsShownMax);
  for (int i = 0; i < shown; ++i) absl::StrAppend(&text, indent, i + 1, ". ", cause.steps(i), "\n");
  if (shown < cause.steps_size()) {
    absl::StrAppend(&text, indent, "... and ", cause.steps_size() - shown, " more steps\n");
  }
  return text;
}

// Every count of the campaign: what the plans did, how often each probe was hit, and how often each fault met each
// phase.
std::string CountsText(const Campaign& campaign) {
  std::string text = "what the plans did\n";
  for (const Count& count : campaign.counts())
    absl::StrAppendFormat(&text, "  %-34s %12.0f\n", count.name(), count.times());
  const Coverage& coverage = campaign.coverage();
  text += "probes, by hits\n";
  for (const Coverage::Probe& probe : coverage.probes()) {
    absl::StrAppendFormat(&text, "  %-34s %12.0f\n", probe.name(), probe.times());
  }
  for (const std::string& probe : coverage.probes_never_reached())
    absl::StrAppendFormat(&text, "  %-34s        never\n", probe);
  absl::StrAppendFormat(&text, "%-20s", "faults, by phase");
  for (const std::string& fault : coverage.faults()) absl::StrAppendFormat(&text, " %13s", fault);
  // The cells are in the order of the phases, and then of the faults.
  for (int i = 0; i < coverage.cells_size(); ++i) {
    if (i % coverage.faults_size() == 0) absl::StrAppendFormat(&text, "\n  %-18s", coverage.cells(i).phase());
    absl::StrAppendFormat(&text, " %13.0f", coverage.cells(i).times());
  }
  return text + "\n";
}

}  // namespace

std::string StateText(Cause::State state) {
  switch (state) {
    case Cause::NEW:
      return "new";
    case Cause::STILL_THERE:
      return "still there";
    case Cause::KNOWN:
      return "known";
    default:
      return "gone";
  }
}

std::string Headline(const Campaign& campaign) {
  const std::string open = CausesText(campaign, {Cause::NEW, Cause::STILL_THERE});
  const std::string closed = CausesText(campaign, {Cause::KNOWN, Cause::GONE});
  const std::string besides = closed.empty() ? "" : absl::StrCat(" Besides: ", closed, ".");
  const int64_t count = CausesIn(campaign, Cause::NEW) + CausesIn(campaign, Cause::STILL_THERE);
  switch (campaign.verdict()) {
    case Campaign::FINDINGS:
      return absl::StrCat(Counted(count, "cause", "causes"), " of failure ",
                          campaign.backups().has_list() ? "after " : "in ", PlansText(campaign), ": ", open, ".",
                          besides);
    case Campaign::VOID:
      return absl::StrCat("Void, this campaign proves nothing: ", campaign.canary().explanation(),
                          open.empty() ? "" : absl::StrCat(" Causes of failure all the same: ", open, "."), besides);
    case Campaign::INCONCLUSIVE:
      return absl::StrCat("Inconclusive: ", campaign.notes().empty() ? "too little was judged" : campaign.notes(0),
                          " (", PlansText(campaign), ").", besides);
    default:
      return absl::StrCat("No failure in ", campaign.backups().has_list() ? PlansText(campaign) + ", with " : "",
                          campaign.has_backups()
                              ? Counted(SumOfCounts(campaign, {"restores chaos"}), "restore", "restores")
                              : PlansText(campaign),
                          ".", besides);
  }
}

std::string ChatText(const Campaign& campaign, const std::string& folder) {
  std::string text = Shortened(absl::StrCat(campaign.headline(), " (", DurationText(campaign.seconds()), ", commit ",
                                            campaign.build().commit(), ")")) +
                     "\n";
  int shown = 0;
  for (const Cause& cause : campaign.causes()) {
    if (shown == kChatCausesMax) break;
    ++shown;
    absl::StrAppend(&text,
                    Shortened(absl::StrFormat("%-11s  %s  %s", StateText(cause.state()), cause.id(), cause.headline())),
                    "\n");
  }
  if (shown < campaign.causes_size()) absl::StrAppend(&text, "and ", campaign.causes_size() - shown, " more causes\n");
  if (!campaign.interrupted().empty()) absl::StrAppend(&text, "ended early: ", campaign.interrupted(), "\n");
  absl::StrAppend(&text, "report: ", folder, "/report/index.html\n");
  return text;
}

std::string TerminalText(const Campaign& campaign, bool is_verbose) {
  const auto sum = [&](std::initializer_list<std::string_view> names) { return SumOfCounts(campaign, names); };
  std::string text =
      absl::StrCat(Campaign::Verdict_Name(campaign.verdict()), campaign.interrupted().empty() ? "" : " (interrupted)",
                   ": ", campaign.headline(), "\n");
  if (campaign.has_backups()) return text + BackupCampaignText(campaign);
  const auto add = [&text](std::string_view name, const std::string& value) {
    absl::StrAppendFormat(&text, "  %-14s %s\n", name, value);
  };
  uint64_t passed = 0, vacuous = 0, unknown = 0, failed = 0;
  double processor_s = 0;
  for (const Profile& profile : campaign.profiles()) {
    passed += profile.passed();
    vacuous += profile.vacuous();
    unknown += profile.unknown();
    failed += profile.failed();
    processor_s += profile.seconds();
  }
  add("plans", absl::StrFormat("%d run in %.1f s (%s)", campaign.plans(), campaign.seconds(), RateText(campaign)));
  add("verdicts", absl::StrFormat("%d pass, %d vacuous, %d unknown, %d failed", passed, vacuous, unknown, failed));
  add("work", absl::StrFormat("%d operations, %d snapshots, %d restores",
                              sum({"operations ok", "operations failed", "operations indeterminate"}),
                              sum({"snapshots complete"}), sum({"restores chaos", "restores epilogue"})));
  std::vector<std::string> workloads;
  for (const char* name : {"transactions", "increments", "own commands", "procedures"}) {
    if (sum({name}) > 0) workloads.push_back(absl::StrCat(sum({name}), " ", name));
  }
  if (!workloads.empty()) add("", absl::StrJoin(workloads, ", "));
  add("faults", absl::StrFormat("%d crashes, %d of the network, %d of disks and clocks, %d pauses",
                                sum({"crashes", "power losses"}), sum({"network faults"}),
                                sum({"disk faults", "rotten bits", "disks lost", "clock faults"}), sum({"pauses"})));
  // Systems behind a driver have no states to compare.
  const int64_t compared = sum({"comparisons"});
  add("judged", absl::StrCat(sum({"inspections"}), " inspections",
                             compared > 0 ? absl::StrCat(", ", compared, " states compared") : ""));
  const Coverage& coverage = campaign.coverage();
  const int probes = coverage.probes_size() + coverage.probes_never_reached_size();
  if (coverage.probes_never_reached_size() > 0) {
    add("never hit", absl::StrFormat("%d of %d probes", coverage.probes_never_reached_size(), probes));
  }
  if (coverage.pairs_possible() > 0) {
    add("covered", absl::StrFormat("%d of %d pairs of a phase and a disturbance", coverage.pairs_met(),
                                   coverage.pairs_possible()));
  }
  if (!coverage.commands().empty()) {
    add("covered", absl::StrFormat("%d of %d pairs of a native command and a phase", CommandPairsMet(coverage),
                                   coverage.commands_size() * coverage.command_phases_size()));
  }
  if (is_verbose) {
    add("time", absl::StrFormat("%.1f s of the plans' time, %.1f s of processor time", campaign.seconds_simulated(),
                                processor_s));
  }
  const int notes = is_verbose ? campaign.notes_size() : std::min(campaign.notes_size(), kNotesShownMax);
  for (int i = 0; i < notes; ++i) add("note", campaign.notes(i));
  if (notes < campaign.notes_size()) add("", "--verbose shows all notes");
  return is_verbose ? text + CountsText(campaign) : text;
}

std::string CauseText(const Cause& cause, const std::string& folder, bool is_verbose) {
  std::string text = absl::StrCat("FOUND by ", cause.found_by(), cause.state() == Cause::NEW ? "" : ", still there",
                                  "\n", cause.headline(), "\n");
  if (!cause.code().empty()) absl::StrAppend(&text, "code: ", cause.code(), "\n");
  if (is_verbose) absl::StrAppend(&text, "    ", absl::StrJoin(cause.evidence(), "\n    "), "\n");
  for (const std::string& line : cause.output()) absl::StrAppend(&text, "  ", line, "\n");
  for (const std::string& line : cause.resembles()) absl::StrAppend(&text, "resembles the known defect ", line, "\n");
  if (cause.times_seen() > 1) absl::StrAppend(&text, "failed by it: ", cause.times_seen(), " plans\n");
  if (cause.repeats() > 0) {
    absl::StrAppend(&text, "failed in the same way in ", cause.repeats_failed(), " of ", cause.repeats(), " repeats\n");
  }
  // A script that was made from the record says more than the first steps of a long plan.
  if (cause.script_runs() == 0 || cause.repeats() > 0) {
    absl::StrAppend(&text, cause.is_minimal() ? "minimal steps:\n" : "steps:\n", FewSteps(cause, "  "));
  }
  if (cause.steps().empty()) text += "  no steps: the run's own epilogue is enough\n";
  if (cause.folder().empty()) {
    return absl::StrCat(text, "finding: it could not be written",
                        folder.empty() ? "" : "; its folder follows once the disk has room", "\n");
  }
  const std::string path = PathIn(folder, cause.folder());
  if (!cause.minimize().empty()) absl::StrAppend(&text, "make it smaller: ", cause.minimize(), "\n");
  if (!cause.explain().empty()) absl::StrAppend(&text, "why it fails: ", cause.explain(), "\n");
  return absl::StrCat(text, "finding: ", path, "\nreplay it: ", cause.replay(), "\n",
                      WithoutHoldfastText({.script = "", .runs = cause.script_runs(), .shown = cause.script_shown()},
                                          cause.why_no_script(), path));
}

std::string CoverageJson(const Campaign& campaign, const std::string& profile) {
  nlohmann::ordered_json json = {{"format_version", 1}, {"profile", profile}, {"plans", campaign.plans()}};
  if (campaign.parts_size() > 0) json["seed"] = campaign.parts(0).seed();
  const Coverage& coverage = campaign.coverage();
  // The same fields for all systems, whatever they can show.
  for (const plan::Phase phase : run::kPhases) {
    for (const std::string& fault : run::FaultNames()) json["cells"][std::string(run::PhaseName(phase))][fault] = 0;
  }
  for (const Coverage::Cell& cell : coverage.cells()) {
    json["cells"][cell.phase()][cell.fault()] = static_cast<uint64_t>(cell.times());
  }
  for (const Coverage::Probe& probe : coverage.probes())
    json["probes"][probe.name()] = static_cast<uint64_t>(probe.times());
  for (const std::string& probe : coverage.probes_never_reached()) json["probes"][probe] = 0;
  json["pairs"] = {{"possible", coverage.pairs_possible()},
                   {"met", coverage.pairs_met()},
                   {"never_met", std::vector(coverage.pairs_never_met().begin(), coverage.pairs_never_met().end())}};
  json["missed"] = std::vector<std::string>(coverage.missed().begin(), coverage.missed().end());
  return json.dump(2);
}

std::string MarkdownSummary(const Campaign& campaign) {
  std::string text = absl::StrCat("## Holdfast: ", MarkdownText(campaign.headline()), "\n\n");
  if (!campaign.causes().empty())
    text += "| state | cause | what the judge reports | seen | replay |\n|---|---|---|---|---|\n";
  int shown = 0;
  for (const Cause& cause : campaign.causes()) {
    if (shown == kMarkdownCausesMax) break;
    ++shown;
    const std::string link = cause.link().empty() ? "" : absl::StrCat(" (", MarkdownLink("link", cause.link()), ")");
    absl::StrAppend(&text, "| ", StateText(cause.state()), link, " | ", MarkdownCode(cause.id()), " | ",
                    MarkdownText(cause.headline()), " | ", cause.times_seen(), " | ", MarkdownCode(cause.replay()),
                    " |\n");
  }
  if (shown < campaign.causes_size()) {
    absl::StrAppend(&text, "\n", campaign.causes_size() - shown, " more causes are in `campaign.json`.\n");
  }
  for (const Cause& cause : campaign.causes()) {
    if (cause.state() != Cause::NEW || shown-- <= 0) continue;
    absl::StrAppend(&text, "\n<details><summary>Minimal steps of ", MarkdownText(cause.id()), "</summary>\n\n",
                    MarkdownBlock(FewSteps(cause, "")), "</details>\n");
  }
  const Coverage& coverage = campaign.coverage();
  if (campaign.has_backups()) {
    text += BackupsMarkdown(campaign.backups());
  } else {
    absl::StrAppend(&text, "\n", PlansText(campaign), " in ", DurationText(campaign.seconds()), " (",
                    RateText(campaign), "), commit ", MarkdownCode(campaign.build().commit()), "; ",
                    NightOf(campaign).cells_reached(), " of ", coverage.cells_size(),
                    " pairs of snapshot phase and fault, ", coverage.probes_size(), " of ",
                    coverage.probes_size() + coverage.probes_never_reached_size(), " probes reached.\n");
  }
  if (campaign.has_canary()) absl::StrAppend(&text, "\n", MarkdownText(campaign.canary().explanation()), "\n");
  for (const std::string& note : campaign.notes()) absl::StrAppend(&text, "\n- ", MarkdownText(note), "\n");
  return text;
}

}  // namespace holdfast::campaign
