#include "harness/driver/reproducer/defect_script.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "harness/driver/driver_requests.h"
#include "harness/driver/kept_evidence.h"
#include "harness/driver/reproducer/defect_script_helpers.h"
#include "harness/driver/reproducer/script_acts.h"
#include "harness/driver/reproducer/script_snapshots.h"
#include "harness/plan/step_text.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::driver {
namespace {

// Writes the script in the order of a run: the start, the steps, and the epilogue.
class Writer {
 public:
  Writer(const DefectScript& defect, LiveSystem* system) : defect_(defect), script_(defect, system) {}

  absl::StatusOr<WrittenScript> Write() {
    if (!defect_.is_recorded) script_.Define(kScriptEqual);
    if (defect_.takes_power) {
      script_.Define(kScriptDisks);
      script_.Line(absl::StrCat("for n in ", nodes_.Nodes(), "; do new_disk $n; done"));
    }
    absl::Status status = Begin();
    for (size_t i = 0; i < defect_.story.scenes.size() && status.ok(); ++i) status = AddScene(i);
    if (status.ok() && defect_.is_recorded) acts_.End();
    if (status.ok() && !defect_.is_recorded) status = AddEnd();
    if (!status.ok()) return status;
    script_.Append("\necho 'The defect did not show.'\n");
    return WrittenScript{.text = absl::StrCat(Head(), kScriptHelpers, is_embedded_ ? kScriptEmbedded : kScriptServers,
                                              kScriptAwait, "\n", script_.definitions(), script_.text()),
                         .steps = script_.text(),
                         .holds = acts_.holds()};
  }

 private:
  std::string Head() const {
    return absl::StrCat(
        "#!/usr/bin/env bash\n# ", VersionsOf(script_.system().description()), ": ",
        absl::StrReplaceAll(defect_.headline, {{"\n", " "}}), "\n#\n# The steps follow the functions. ",
        is_embedded_ ? "All processes" : "The servers listen on 127.0.0.1, and", " end with the script.\n",
        "# Exit status: 1 if the defect shows, 0 if it does not, 125 if the script can't run here.\n",
        defect_.matters
            ? "# With --control the script leaves out the step that matters, and the defect does not show.\n"
            : "",
        defect_.is_cut_short ? "# The time for making it shorter was over, so some of its steps may not matter.\n" : "",
        "set -um\ncontrol=\n", defect_.matters ? "[ \"${1-}\" != --control ] || control=yes\n" : "",
        defect_.programs.empty() ? "" : "PATH=" + ScriptText::Quoted(defect_.programs) + ":$PATH\n",
        defect_.takes_power ? kScriptOwnMounts : "", "dir=", defect_.directory);
  }

  // Defines how each node is started and how its data is read, and starts the nodes and the clients.
  absl::Status Begin() {
    for (const Place& place : nodes_.places()) {
      if (absl::Status defined = nodes_.DefineServer(place.n(), /*restored=*/false); !defined.ok()) return defined;
      if (defect_.is_recorded) continue;
      if (absl::Status defined = readers_.DefineReaders(place.n()); !defined.ok()) return defined;
    }
    nodes_.StartAll(/*prepares=*/true);
    if (defect_.is_recorded) return acts_.DefineReaders();
    if (defect_.compares_contents || defect_.compares_consumers) readers_.AddConsumers();
    readers_.BeginReading();
    return clients_.BeginOwnCommands();
  }

  absl::Status AddScene(size_t position) {
    const std::optional<plan::Step>& step = defect_.story.scenes[position].step;
    if (!step) return acts_.Add(position);
    if (defect_.matters == position) script_.Line("\nif [ -z \"$control\" ]; then :");
    absl::Status added = AddStep(*step, static_cast<int>(position) + 1);
    if (defect_.matters == position) script_.Line("fi");
    return added;
  }

  absl::Status AddStep(const plan::Step& step, int number) {
    // Reads change nothing, and the script compares by itself.
    if (plan::OnlyReads(step)) return absl::OkStatus();
    if (step.workload().kind() == plan::Workload::OWN_COMMANDS) return absl::OkStatus();  // They have begun already.
    script_.Title(absl::StrCat("Step ", number, ": ", plan::StepText(step, faults::Words::kOneDataSet)));
    constexpr int64_t kWorthWaitingUs = 500'000;
    if (static_cast<int64_t>(step.gap_us()) / defect_.speed >= kWorthWaitingUs)
      script_.Line(absl::StrCat("sleep ", script_.Seconds(step.gap_us())));
    switch (step.action_case()) {
      case plan::Step::kClient:
        return clients_.AddWrite(step);
      case plan::Step::kLoad:
        return clients_.AddLoad(step.load());
      case plan::Step::kSnapshot:
        return snapshots_.AddSnapshotStep(step.snapshot());
      case plan::Step::kFault:
        if (step.fault().has_crash_all() && step.fault().crash_all().kind() == fault::Crash::POWER_LOSS &&
            defect_.takes_power) {
          return TakeAllPower();
        }
        return nodes_.AddFault(step.fault());
      case plan::Step::kMaintenance: {
        Request request;
        request.mutable_maintain()->set_node(nodes_.NodeOf(step.maintenance().target()));
        request.mutable_maintain()->set_kind(step.maintenance().kind() == plan::Maintenance::FLUSH ? "flush"
                                                                                                   : "compact");
        return clients_.AddRequest(request);
      }
      default:
        script_.Line("# A script can't do this, and goes on without it.");
        return absl::OkStatus();
    }
  }

  // All nodes lose their power right after a write, and start again. They must have the rows that they had.
  absl::Status TakeAllPower() {
    clients_.WaitForLoad();
    nodes_.EndFaults();
    Request write;
    AddOperation({.kind = history::Kind::kPut, .key = "last", .value = absl::StrCat(script_.text().size())}, 0,
                 write.mutable_invoke());
    if (!script_.DefineFunction("last_write", write))
      return absl::UnimplementedError("the driver has no command for a put");
    script_.Line("await last_write\nrows_1 >\"$dir/confirmed\" || exit 125");
    for (const char* action : {"stop ", "lose_power ", "start ", "await ready_"}) {
      script_.Line(absl::StrCat("for n in ", nodes_.Nodes(), "; do ", action, "$n; done"));
    }
    script_.Line(
        "(await rows_1) || { rows_1; defect 'After a loss of power on ext4, the rows can not be read any more.'; }");
    script_.Line(
        "equal 'cat \"$dir/confirmed\"' rows_1 'After a loss of power on ext4, confirmed writes are missing.'");
    return absl::OkStatus();
  }

  absl::Status AddEnd() {
    script_.Title("All faults end. Now all nodes must agree.");
    clients_.WaitForLoad();
    nodes_.EndFaults();
    for (const Place& place : nodes_.places()) {
      if (is_embedded_) break;
      const uint32_t n = place.n();
      script_.Line(absl::StrCat("kill -0 \"${server[", n, "]}\" 2>/dev/null || defect 'The server of node ", n,
                                " has ended by itself.'"));
    }
    readers_.CompareWatches();
    readers_.CompareConsumers();
    if (defect_.compares_watches || defect_.compares_consumers) return absl::OkStatus();
    readers_.CompareReplicas();
    if (defect_.plan.skip_epilogue()) return absl::OkStatus();
    if (absl::Status restored = snapshots_.RestoreTheRest(); !restored.ok()) return restored;
    if (!defect_.takes_power || defect_.plan.skip_power_loss()) return absl::OkStatus();
    script_.Title("All nodes lose their power.");
    return TakeAllPower();
  }

  const DefectScript& defect_;
  ScriptText script_;
  const bool is_embedded_ = script_.system().description().embedded();
  ScriptNodes nodes_{&script_};
  ScriptReaders readers_{&script_, &nodes_};
  ScriptClients clients_{&script_, &nodes_};
  ScriptSnapshots snapshots_{&script_, &nodes_, &readers_, &clients_};
  ScriptActs acts_{&script_, &nodes_, &snapshots_};
};

}  // namespace

absl::StatusOr<WrittenScript> WriteDefectScript(const DefectScript& defect, LiveSystem* system) {
  return Writer(defect, system).Write();
}

}  // namespace holdfast::driver
