#include "harness/driver/stage/staged_machine.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "harness/driver/stage/sent_messages.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

constexpr char kStagePrograms[] = "/run/holdfast";
constexpr int64_t kLongOutageDays = 400;
constexpr int64_t kNewYearNs = kFirstNightNs + 251 * kDayNs;
constexpr std::streamsize kRecordBytesMax = 1 << 20;

}  // namespace

absl::Status StagedMachine::Build(int network) const {
  std::error_code error;
  std::filesystem::create_directories(kStagePrograms, error);
  const absl::Status written = WriteStandIns(absl::StrCat(kStagePrograms, "/bin"));
  return written.ok() ? AskStageProgram({"build", work_directory_}, stage_.json, network).status() : written;
}

std::string StagedMachine::DriverVariable() const {
  return absl::StrCat("HOLDFAST_STAGE=", kStagePrograms, "/stage.json");
}

void StagedMachine::BeginNight() {
  // The times of files come from this clock, which lags behind the exact one.
  timespec now{};
  clock_gettime(CLOCK_REALTIME_COARSE, &now);
  std::vector<Night>& nights = calendar_.nights;
  // Two nights follow the outage, since a script may delete its daily backups on all days of the week but one.
  const int64_t days = calendar_.failed_in_a_row + 2 == stage_.fields.failed_nights() ? kLongOutageDays : 1;
  nights.push_back(
      {now.tv_sec * kSecondNs + now.tv_nsec, nights.empty() ? kFirstNightNs : nights.back().script_ns + days * kDayNs});
  if (nights.size() == stage_.fields.new_year_night() && calendar_.failed_in_a_row == 0) {
    nights.back().script_ns = std::max(nights.back().script_ns, kNewYearNs);
  }
}

void StagedMachine::EndNight(bool is_good) {
  calendar_.failed_in_a_row = is_good ? 0 : calendar_.failed_in_a_row + 1;
  if (is_good) calendar_.last_good_ns = calendar_.nights.back().script_ns;
}

void StagedMachine::Prepare(bool restores, UserCommand::Options* command) const {
  const StageFields& stage = stage_.fields;
  command->command =
      absl::StrCat(kStagePrograms, "/run ", restores ? "restore " : "backup ", QuotedForShell(command->command));
  std::string nights = absl::StrCat(kNightsVariable, "=");
  for (const Night& night : calendar_.nights) absl::StrAppend(&nights, " ", night.real_ns, " ", night.script_ns);
  command->environment.push_back(nights);
  command->environment.push_back(absl::StrCat("HOLDFAST_GOOD_NIGHT=", calendar_.last_good_ns / kSecondNs));
  for (const StageFields::Mount& mount : stage.mounts()) {
    if (restores && mount.only_in_backups()) continue;
    command->mounts.emplace_back(absl::StrCat(work_directory_, "/node-1/", mount.source()), mount.target());
  }
  if (stage.next() != StageFields::DONE) command->watch.reset();
  if (command->watch) command->watch->spared_prefix = RecordsFolder();
}

absl::Status StagedMachine::Health() const {
  const std::string problem = Record("problem");
  if (problem.empty()) return absl::OkStatus();
  return absl::ResourceExhaustedError(history::ReadableText(problem.substr(0, problem.find('\n'))));
}

bool StagedMachine::HasReportedFailure() const {
  const auto& good = stage_.fields.good_messages();
  return DiffersFromGoodNights(Record("messages"), {good.begin(), good.end()});
}

std::string StagedMachine::Record(const std::string& name) const {
  std::string text(kRecordBytesMax, '\0');
  text.resize(std::ifstream(RecordsFolder() + "/" + name).read(text.data(), kRecordBytesMax).gcount());
  return text;
}

}  // namespace holdfast::driver
