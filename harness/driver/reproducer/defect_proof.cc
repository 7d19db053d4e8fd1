#include "harness/driver/reproducer/defect_proof.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/kept_evidence.h"
#include "harness/driver/reproducer/defect_script.h"
#include "harness/driver/reproducer/defect_script_helpers.h"
#include "harness/driver/reproducer/reduce_story.h"
#include "harness/driver/reproducer/report_draft.h"
#include "harness/driver/reproducer/script_runs.h"
#include "harness/driver/reproducer/script_verdict.h"
#include "harness/plan/steps/step_kinds.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

// A script of a plan waits for its replicas and between its steps, so it runs less often.
constexpr uint32_t kRunsOfRecord = 10;
constexpr uint32_t kRunsOfPlan = 5;
constexpr size_t kTries = 3;  // of each script of a plan, until one shows the defect
constexpr size_t kControlsMax = 4;

bool IsLeaderRole(const fault::Target& target) { return target.role() != fault::Target::NODE; }

// Returns whether it matters which node the script takes for the leader.
bool StrikesRoles(const plan::Plan& plan) {
  return std::any_of(plan.steps().begin(), plan.steps().end(), [](const plan::Step& step) {
    return IsLeaderRole(step.fault().pause().target()) || IsLeaderRole(step.fault().crash().target());
  });
}

bool UsesShownNames(const plan::Plan& plan) {
  return std::any_of(plan.steps().begin(), plan.steps().end(), [](const plan::Step& step) {
    const auto& mutations = step.client().write().mutations();
    return std::any_of(mutations.begin(), mutations.end(),
                       [](const plan::Mutation& mutation) { return mutation.shown_key() > 0; });
  });
}

std::string DirectoryOf(const Description& system, const plan::Plan& plan) {
  std::string name = absl::StrFormat("%s-defect-%04x", system.name(), plan.seed() & 0xffff);
  for (char& c : name) c = std::isalnum(static_cast<unsigned char>(c)) != 0 ? c : '-';
  return "/tmp/" + name;
}

// Backups and restores are what a control has to keep.
bool CanMatter(const Scene& scene) {
  if (!scene.step) return !scene.is_backup() && !scene.act.has_restore();
  return !plan::OnlyReads(*scene.step) && !scene.step->has_snapshot() && !scene.step->has_workload();
}

// Returns how many things the script has last found as expected.
uint64_t ThingsCompared(const std::string& output) {
  uint64_t things = 0;
  RE2::PartialMatch(output, R"((?s).*\b(\d+) things are as expected)", &things);
  return things;
}

std::string BackupOf(const check::Violation* violation) {
  const check::Fact* const backup = violation == nullptr ? nullptr : check::FindFact(violation->facts, "backup");
  return backup == nullptr ? "" : backup->Text();
}

class Proof {
 public:
  // The system runs no servers. It reserves the ports of the scripts, which their servers can bind all the same.
  Proof(const DefectToShow& defect, const LiveSystem::Options& options, int64_t speed,
        std::unique_ptr<LiveSystem> system)
      : defect_(defect),
        system_(std::move(system)),
        wanted_{.headline = defect.headline,
                .directory = DirectoryOf(system_->description(), defect.plan),
                .programs = options.programs,
                .plan = defect.plan,
                .story = {.nodes = options.nodes, .settings = options.tuning},
                .shown_names = {},
                .speed = speed},
        runs_(options, wanted_.directory) {}

  absl::StatusOr<ShownDefect> OfRecord(const Record& record) {
    wanted_.is_recorded = true;
    wanted_.kind = IsAboutContent(*defect_.violation) ? KindOf(*defect_.violation) : "";
    for (const Description::Tuning& flag : system_->description().tuning()) {
      if (!flag.values().empty()) wanted_.story.settings.try_emplace(flag.flag(), flag.values(0));
    }
    wanted_.story.scenes = ScenesOf(record);
    const absl::StatusOr<WrittenScript> whole = WriteDefectScript(wanted_, system_.get());
    if (!whole.ok()) return whole.status();
    const FirstThatShows shows = [this](size_t count, const std::function<Story(size_t)>& story) {
      return First(count, [&](size_t i) { wanted_.story = story(i); });
    };
    SetDeadline(defect_.search_ms);
    const std::optional<Story> found = FindStory({.whole = wanted_.story,
                                                  .snapshot = record.snapshot(),
                                                  .holds = whole->holds,
                                                  .words = WordsIn(*defect_.violation)},
                                                 shows);
    if (!found) return NotShown("the commands of the run were sent again by one client, and did not show the defect");
    SetDeadline(defect_.reduce_ms);
    wanted_.story = ReduceStory(*found, shows, [this](const Story& story) { return Failing(story); });
    return Prove(kRunsOfRecord, /*is_cut_short=*/IsOver());
  }

  absl::StatusOr<ShownDefect> OfPlan() {
    wanted_.story.scenes = ScenesOf(defect_.plan);
    for (const plan::Step& step : defect_.plan.steps()) {
      if (step.workload().kind() == plan::Workload::OWN_COMMANDS) wanted_.own_commands += step.workload().clients();
    }
    wanted_.compares_watches = defect_.judge == "watches";
    wanted_.compares_consumers = defect_.judge == "consumers";
    wanted_.compares_contents = defect_.judge == "resources";
    wanted_.takes_power =
        defect_.lost_power && system_->harmless_power_loss() == Description::PowerLoss::always && CanMountExt4();
    if (absl::Status learnt = LearnShownNames(); !learnt.ok()) return learnt;
    if (const auto written = WriteDefectScript(wanted_, system_.get()); !written.ok()) return written.status();
    const size_t ways = 2 * static_cast<size_t>(StrikesRoles(defect_.plan) ? wanted_.story.nodes : 1);
    const auto choose = [this](size_t way) {
      wanted_.leader = static_cast<uint32_t>(way / 2 + 1);
      wanted_.repeats_snapshots = way % 2 == 1;
    };
    SetDeadline(defect_.search_ms);
    // Many defects do not show every time.
    for (size_t tries = 0; tries < kTries; ++tries) {
      ends_.clear();
      const std::optional<size_t> way = First(ways, choose);
      if (!way) continue;
      choose(*way);
      return Prove(kRunsOfPlan, /*is_cut_short=*/false);
    }
    const char* where = wanted_.takes_power  ? " on a real ext4"
                        : defect_.lost_power ? " with kills in place of losses of power"
                                             : "";
    return NotShown(absl::StrCat("a script with the same steps was run", where, ", and did not show the defect"));
  }

 private:
  void SetDeadline(int64_t ms) { deadline_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(ms); }
  bool IsStopped() const { return !broken_.ok() || (defect_.should_stop && defect_.should_stop()); }
  bool IsOver() const { return IsStopped() || std::chrono::steady_clock::now() >= deadline_; }

  absl::Status NotShown(const std::string& reason) const {
    if (!broken_.ok()) return broken_;
    return IsOver() ? absl::CancelledError("the search for one was stopped") : absl::NotFoundError(reason);
  }

  absl::Status LearnShownNames() {
    if (!UsesShownNames(defect_.plan)) return absl::OkStatus();
    // The names depend on the addresses, which are those of the script only here.
    if (absl::Status started = system_->Start(); !started.ok()) return started;
    Request request;
    request.mutable_shown();
    const absl::StatusOr<Answer> shown = system_->Ask(request);
    for (uint32_t node = 1; node <= system_->nodes().size(); ++node) system_->nodes().Kill(node);
    if (!shown.ok()) return absl::IsUnimplemented(shown.status()) ? absl::OkStatus() : shown.status();
    for (const ShownTexts::Text& text : shown->shown().texts()) wanted_.shown_names.push_back(text.text());
    return absl::OkStatus();
  }

  // Returns an empty text if the driver has no script for what is wanted.
  WrittenScript Written() { return WriteDefectScript(wanted_, system_.get()).value_or(WrittenScript()); }

  bool Shows(const ScriptEnd& end) const {
    return end.shows() && (!wanted_.is_recorded || ShowsViolation(end.output, *defect_.violation));
  }

  std::vector<ScriptEnd> Run(const std::vector<std::string>& scripts, bool is_control) {
    absl::StatusOr<std::vector<ScriptEnd>> ends = runs_.Run(scripts, is_control, [this] { return IsOver(); });
    broken_.Update(ends.status());
    return ends.ok() ? *std::move(ends) : std::vector<ScriptEnd>(scripts.size());
  }

  // `choose` changes what is wanted to one of so many candidates. Returns the first whose script shows the defect. No
  // script runs twice.
  std::optional<size_t> First(size_t count, const std::function<void(size_t)>& choose) {
    std::vector<size_t> hashes;  // of the candidates so far
    for (size_t i = 0; i < count && !IsOver();) {
      std::vector<std::string> scripts;
      while (hashes.size() < count && scripts.size() < runs_.at_once()) {
        choose(hashes.size());
        std::string script = Written().text;
        hashes.push_back(std::hash<std::string>()(script));
        const auto [known, is_new] = ends_.try_emplace(hashes.back());
        if (is_new && !script.empty()) scripts.push_back(std::move(script));
        if (Shows(known->second)) break;
      }
      std::vector<ScriptEnd> ends = Run(scripts, /*is_control=*/false);
      for (size_t k = 0; k < ends.size(); ++k) ends_[std::hash<std::string>()(scripts[k])] = std::move(ends[k]);
      for (; i < hashes.size(); ++i) {
        if (Shows(ends_[hashes[i]])) return i;
      }
    }
    return std::nullopt;
  }

  std::set<size_t> Failing(const Story& story) {
    std::set<size_t> failing;
    wanted_.story = story;
    if (IsOver()) return failing;
    const std::string script = absl::StrReplaceAll(Written().text, {{kScriptSend, kScriptSendEach}});
    const std::string output = Run({script}, /*is_control=*/false).front().output;
    re2::StringPiece rest(output);
    for (size_t position = 0; RE2::FindAndConsume(&rest, R"(command (\d+) fails)", &position);)
      failing.insert(position);
    return failing;
  }

  // Chooses one of the last scenes as the one that matters, and returns the output of its control. Of those that pass,
  // the one that leaves most to compare says most.
  std::optional<std::string> ChooseControl() {
    std::vector<size_t> positions;
    for (size_t i = wanted_.story.scenes.size(); i-- > 0 && positions.size() < kControlsMax;) {
      if (CanMatter(wanted_.story.scenes[i])) positions.push_back(i);
    }
    // Without its crash a script has nothing to show, so commands come first.
    std::ranges::stable_partition(positions, [this](size_t i) { return wanted_.story.scenes[i].is_command(); });
    std::optional<size_t> best;
    std::string output;
    for (const size_t position : positions) {
      const bool can_be_better =
          wanted_.story.scenes[position].is_command() && !wanted_.kind.empty() && ThingsCompared(output) == 0;
      if (IsOver() || (best && !can_be_better)) break;
      wanted_.matters = position;
      const ScriptEnd end = Run({Written().text}, /*is_control=*/true).front();
      if (!end.passes() || (best && ThingsCompared(end.output) == 0)) continue;
      best = position;
      output = end.output;
    }
    wanted_.matters = best;
    return best ? std::optional(output) : std::nullopt;
  }

  absl::StatusOr<ShownDefect> Prove(uint32_t runs, bool is_cut_short) {
    std::string output = ends_[std::hash<std::string>()(Written().text)].output;
    wanted_.is_cut_short = is_cut_short;
    SetDeadline(defect_.search_ms);
    const std::optional<std::string> control = ChooseControl();
    const WrittenScript script = Written();
    if (script.text.empty()) return NotShown("the driver has stopped to answer");  // Ctrl-C also ends the driver.
    ShownDefect shown{.script = script.text, .on_ext4 = wanted_.takes_power};
    while (shown.runs < runs && !IsOver()) {
      const size_t at_once = std::min<size_t>(runs_.at_once(), runs - shown.runs);
      for (const ScriptEnd& end : Run(std::vector<std::string>(at_once, script.text), /*is_control=*/false)) {
        shown.runs += end.status >= 0 || !IsOver() ? 1 : 0;
        shown.shown += Shows(end) ? 1 : 0;
      }
    }
    if (!broken_.ok()) return broken_;
    // The run that has found the script was chosen for its result, so it does not count.
    if (shown.shown == 0) {
      return NotShown(absl::StrCat("a script showed the defect once, and then in none of ", shown.runs, " runs"));
    }
    if (wanted_.matters) shown.needed_command = wanted_.story.scenes[*wanted_.matters].act.command().name();
    shown.report = ReportDraft({.versions = VersionsOf(system_->description()),
                                .backup = BackupOf(defect_.violation),
                                .headline = defect_.headline,
                                .steps = script.steps,
                                .output = std::move(output),
                                .control = control,
                                .shown = shown});
    return shown;
  }

  const DefectToShow& defect_;
  const std::unique_ptr<LiveSystem> system_;
  DefectScript wanted_;
  const ScriptRuns runs_;
  std::map<size_t, ScriptEnd> ends_;  // by the hash of the script
  std::chrono::steady_clock::time_point deadline_;
  absl::Status broken_;
};

}  // namespace

bool CanMountExt4() {
  return geteuid() == 0 && process::MountedDisk::Possible().ok() && access("/dev/loop-control", W_OK) == 0 &&
         FindProgram("mkfs.ext4").ok();
}

absl::StatusOr<ShownDefect> ProveDefect(const DefectToShow& defect, LiveSystem::Options options, int64_t speed) {
  const bool is_of_workload =
      defect.judge == "transactions" || defect.judge == "counters" || defect.judge == "namespaces";
  const absl::StatusOr<Record> record = defect.evidence.empty() ? Record() : ReadRecord(defect.evidence);
  if (absl::IsInvalidArgument(record.status())) return record.status();
  const bool has_record = record.ok() && std::ranges::any_of(record->acts(), &Act::has_command) &&
                          (is_of_workload || defect.judge == "restore" || defect.judge == "node");
  if (is_of_workload && !has_record)
    return absl::UnimplementedError("the driver has not recorded the commands of this workload");
  options.own_network = false;
  options.nodes = defect.plan.shape().nodes();
  for (const plan::Setting& setting : defect.plan.settings()) options.tuning[setting.name()] = setting.value();
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
  if (!system.ok()) return system.status();
  Proof proof(defect, options, speed, *std::move(system));
  return has_record ? proof.OfRecord(*record) : proof.OfPlan();
}

}  // namespace holdfast::driver
