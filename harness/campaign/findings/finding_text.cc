#include "harness/campaign/findings/finding_text.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "harness/campaign/findings/defect_match.h"
#include "harness/campaign/findings/released_marks.h"
#include "harness/campaign/findings/shipped_defects.h"
#include "harness/campaign/trial.h"
#include "harness/plan/step_text.h"
#include "harness/run/violation_record.h"
#include "nlohmann/json.hpp"

namespace holdfast::campaign {
namespace {

std::string TextField(const nlohmann::json& defect, const char* name) {
  return defect.contains(name) && defect[name].is_string() ? defect[name].get<std::string>() : "";
}

bool HasDrills(const Finding& finding) {
  return std::ranges::any_of(finding.minimal.plan().steps(), &plan::Step::has_drill);
}

bool EpilogueHasRestored(const Finding& finding) {
  if (finding.result.counters().restores_epilogue() > 0) return true;
  if (HasDrills(finding)) return false;
  // A restore that fails is not counted.
  const auto restores = [](const plan::Step& step) { return step.snapshot().has_restore(); };
  return !finding.result.violations().empty() && finding.result.violations(0).checker() == "restore" &&
         std::ranges::none_of(finding.minimal.plan().steps(), restores);
}

// Returns the name of the system in the tables of known defects, or nothing if they do not apply to the finding.
std::string SystemInTables(const Finding& finding) {
  const Trial& trial = finding.minimal;
  if (finding.result.violations().empty()) return "";
  // Only the findings of drills, and only those with a code, have the facts that tell a tool from a script.
  if (!trial.use().save().empty() && (!HasDrills(finding) || finding.result.violations(0).code().empty())) return "";
  return NameInTables(trial.system());
}

std::vector<nlohmann::json> DefectsLike(const Finding& finding, std::string_view tables) {
  const std::string system = SystemInTables(finding);
  if (system.empty()) return {};
  const run::Violation& stored = finding.result.violations(0);
  const auto is_like = [&](const nlohmann::json& defect) {
    if (!stored.code().empty()) return Resembles(run::FromRecord(stored), finding.minimal.plan(), defect);
    const std::vector<std::string> names = ReleasedResembledNames(finding);
    return std::ranges::contains(names, TextField(defect, "name"));
  };
  std::vector<nlohmann::json> defects;
  for (const nlohmann::json& table : nlohmann::json::parse(tables, nullptr, /*allow_exceptions=*/false)) {
    for (const nlohmann::json& defect : table) {
      const bool is_of_system = TextField(defect, "system") == system || TextField(defect, "also_in") == system;
      if (is_of_system && is_like(defect)) defects.push_back(defect);
    }
  }
  return defects;
}

}  // namespace

faults::Words WordsOf(const Trial& trial) { return plan::WordsFor(trial.plan(), !trial.system().empty()); }

std::vector<std::string> StepLines(const Finding& finding) {
  const Trial& trial = finding.minimal;
  std::vector<std::string> lines;
  for (const plan::Setting& setting : trial.plan().settings()) {
    if (lines.empty()) lines.emplace_back("start with");
    absl::StrAppend(&lines.front(), " ", setting.name(), "=", setting.value());
  }
  if (!trial.use().older().empty()) lines.push_back("let some nodes run the older build in " + trial.use().older());
  for (const plan::Step& step : trial.plan().steps()) lines.push_back(plan::StepText(step, WordsOf(trial)));
  if (trial.has_crash_point()) lines.push_back(CrashPointText(trial.crash_point()));
  if (EpilogueHasRestored(finding)) {
    lines.emplace_back("the epilogue of the run: write some rows, restore a snapshot, read all rows");
  }
  return lines;
}

std::vector<std::string> CommandOutput(const Finding& finding) {
  const run::Result& result = finding.result;
  if (finding.minimal.use().save().empty() || result.violations().empty()) return {};
  const run::Violation& violation = result.violations(0);
  if (violation.checker() == "restore" || HasDrills(finding))
    return {violation.evidence().begin(), violation.evidence().end()};
  std::vector<std::string> lines;
  const std::string& timeline = result.timeline();
  if (!timeline.empty() && !timeline.contains("restore snapshot")) {
    lines.emplace_back("no backup had been restored yet, so this is about the database and not about a backup");
  }
  for (const char* words : {"the command of --save succeeded", "the command of --restore "}) {
    const size_t begin = timeline.rfind(words);
    if (begin != std::string::npos) lines.push_back(timeline.substr(begin, timeline.find('\n', begin) - begin));
  }
  return lines;
}

std::vector<std::string> ResembledDefects(const Finding& finding, std::string_view tables) {
  std::vector<std::string> lines;
  for (const nlohmann::json& defect : DefectsLike(finding, tables)) {
    lines.push_back(absl::StrCat(TextField(defect, "name"), ": ", TextField(defect, "defect"),
                                 " (upstream: ", TextField(defect, "upstream"), ")"));
  }
  return lines;
}

std::vector<std::string> ResembledNames(const Finding& finding) {
  std::vector<std::string> names;
  for (const nlohmann::json& defect : DefectsLike(finding, kKnownDefects)) names.push_back(TextField(defect, "name"));
  return names;
}

bool TakesOtherNames(Finding finding, const plan::Plan& plan, const run::Result& result) {
  const std::vector<std::string> own = ResembledNames(finding);
  *finding.minimal.mutable_plan() = plan;
  finding.result = result;
  const std::vector<std::string> names = ResembledNames(finding);
  return !names.empty() && names != own;
}

std::vector<std::string> UnguardedDefects(const Finding& finding) {
  if (!HasDrills(finding)) return {};
  const auto is_unguarded = [](const nlohmann::json& defect) { return defect.value("no_script_can_guard", false); };
  return std::ranges::all_of(DefectsLike(finding, kKnownDefects), is_unguarded)
             ? ResembledDefects(finding, kKnownDefects)
             : std::vector<std::string>();
}

std::vector<std::string> ReleasedResembledNames(const Finding& finding) {
  const std::string system = SystemInTables(finding);
  if (system.empty() || HasDrills(finding)) return {};
  return ReleasedDefectNames(system, finding.minimal.plan(), finding.result.violations(0));
}

}  // namespace holdfast::campaign
