#include "harness/driver/stage/rehearsal.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/driver/drill/child_work.h"
#include "harness/driver/drill/driver_drill_site.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

// A client may wait for its server for a long time. What the script has not shown by then, it shows with a server.
constexpr uint64_t kServerlessMsMax = 3'000;
// But no server can start until the system is known.
constexpr uint64_t kSystemlessMsMax = 30'000;

absl::StatusOr<Stage> Learn(const Stage& stage, const RehearsedRun& run) {
  return ParseStage(AskStageProgram({"learn"}, stage.json + JsonLine(run)));
}

// holdfast-stage refuses a script after a few rounds, so this ends.
absl::StatusOr<Stage> RepeatRounds(Stage stage, const std::function<absl::StatusOr<Stage>(const Stage&)>& round) {
  do {
    const auto results = InChildProcess([&](const BeginStep&) -> absl::StatusOr<std::vector<std::string>> {
      const absl::StatusOr<Stage> learnt = round(stage);
      if (!learnt.ok()) return learnt.status();
      return std::vector{learnt->json};
    });
    if (!results.ok()) return results.status();
    stage = *ParseStage(results->front());
  } while (stage.fields.next() == StageFields::START_OVER);
  return stage;
}

absl::StatusOr<Stage> RoundWithoutServer(const Stage& stage, const std::string& work_parent) {
  const auto guard = RunGuard::Start({.parent = work_parent, .guard_binary = ""});
  if (!guard.ok()) return guard.status();
  const std::string& directory = (*guard)->directory();
  const auto sandbox = Sandbox::Enter(directory, *WithStage({}, stage).sandbox);
  if (!sandbox.ok()) {
    return absl::UnavailableError(absl::StrCat("no sandbox can be made here (", sandbox.status().message(),
                                               "); `holdfast doctor` says what it needs"));
  }
  StagedMachine machine(stage, directory);
  if (absl::Status built = machine.Build(/*network=*/-1); !built.ok()) return built;
  UserCommand::Options options{.command = stage.fields.save(),
                               .environment = {(*guard)->mark()},
                               .output_file = directory + "/output",
                               .is_apart = true};
  machine.BeginNight();
  machine.Prepare(/*restores=*/false, &options);
  absl::StatusOr<std::unique_ptr<UserCommand>> command = UserCommand::Start(options);
  if (!command.ok()) return command.status();
  (*command)->Await(stage.fields.system().empty() ? kSystemlessMsMax : kServerlessMsMax);
  if (!(*command)->health().ok()) return (*command)->health();
  command->reset();
  RehearsedRun run;
  run.set_work_directory(directory);
  return Learn(stage, run);
}

absl::StatusOr<CommandRun> RunNext(StageFields::Next next, DriverDrillSite* site) {
  plan::Step step;
  step.mutable_drill()->set_is_calm(true);
  if (next == StageFields::RESTORE) {
    const auto restored = site->Restore({.backup = 2}, DrillSite::Server::kProvided, step);
    return restored.ok() ? absl::StatusOr<CommandRun>(restored->command) : restored.status();
  }
  const auto period = site->Perform(next == StageFields::SECOND_NIGHT ? 2 : 1, step);
  return period.ok() ? absl::StatusOr<CommandRun>(period->command) : period.status();
}

absl::StatusOr<Stage> RoundOnServer(const Stage& first, LiveSystem::Options options) {
  options.backup = WithStage(options.backup, first);
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options);
  if (!system.ok()) return system.status();
  RehearsedRun run;
  run.set_work_directory((*system)->guard().directory());
  run.set_has_server(true);
  const SharedFolders folders;
  DriverDrillSite site(*std::move(system), {.commands = options.backup}, &folders);
  absl::Status status = site.Open();
  if (status.ok()) status = site.KeepMachine();
  if (!status.ok()) return status;
  absl::StatusOr<Stage> stage = first;
  for (StageFields::Next next = StageFields::START_OVER;;) {
    if (next == StageFields::RESTORE) site.ForgetMachine();
    const absl::StatusOr<CommandRun> command = RunNext(next, &site);
    if (!command.ok()) return command.status();
    run.set_succeeded(command->succeeded);
    run.set_complaint(command->complaint);
    run.clear_changed_files();
    run.clear_backup_files();
    for (const std::filesystem::path& file : site.ChangedFiles()) {
      run.add_changed_files(history::ReadableText(file.string()));
      if (MayBePartOfBackup(file)) run.add_backup_files(*run.changed_files().rbegin());
    }
    stage = Learn(*stage, run);
    next = stage.ok() ? stage->fields.next() : StageFields::DONE;
    if (next == StageFields::START_OVER || next == StageFields::DONE) return stage;
  }
}

}  // namespace

absl::StatusOr<Stage> RehearseWithoutServer(Stage stage, const std::string& work_parent) {
  return RepeatRounds(std::move(stage), [&](const Stage& first) { return RoundWithoutServer(first, work_parent); });
}

absl::StatusOr<Stage> RehearseOnServer(Stage stage, const LiveSystem::Options& options) {
  return RepeatRounds(std::move(stage), [&options](const Stage& first) { return RoundOnServer(first, options); });
}

}  // namespace holdfast::driver
