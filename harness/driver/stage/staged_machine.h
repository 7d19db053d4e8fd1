// A sandbox that has been made to look like the machine of a stage, with its stand-ins and its calendar.
//
// The stand-ins leave their records in the folder `stage` of the work directory, and the buckets of S3 lie beside it.
// Both belong to other machines, so no full disk reaches them. One thread, and one command at a time.

#ifndef HARNESS_DRIVER_STAGE_STAGED_MACHINE_H_
#define HARNESS_DRIVER_STAGE_STAGED_MACHINE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "harness/driver/sandbox/user_command.h"
#include "harness/driver/stage/night_clock.h"
#include "harness/driver/stage/stage.h"

namespace holdfast::driver {

inline constexpr char kBucketsFolder[] = "stage-buckets";

class StagedMachine {
 public:
  StagedMachine(Stage stage, std::string work_directory)
      : stage_(std::move(stage)), work_directory_(std::move(work_directory)) {}

  // `network` is that of the commands. REQUIRES: this process is in a sandbox that has the stage's opened folders.
  absl::Status Build(int network) const;
  // Returns "NAME=value", by which a driver finds the stage.
  std::string DriverVariable() const;

  // It goes back with each saved state.
  struct Calendar {
    std::vector<Night> nights = {};
    uint32_t failed_in_a_row = 0;
    int64_t last_good_ns = 0;  // on the script's clock
  };
  Calendar& calendar() { return calendar_; }
  // The last two of the stage's failed nights come over a year after the others, which outlasts any deletion by age.
  void BeginNight();
  void EndNight(bool is_good);

  // Changes a command so that it runs on the stage. Until the stage fits, it is traced instead of watched.
  void Prepare(bool restores, UserCommand::Options* command) const;
  // These two are about the last command. ResourceExhausted: a stand-in was called in a way that it does not know.
  absl::Status Health() const;
  bool HasReportedFailure() const;

 private:
  std::string RecordsFolder() const { return work_directory_ + "/stage"; }
  std::string Record(const std::string& name) const;

  const Stage stage_;
  const std::string work_directory_;
  Calendar calendar_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_STAGE_STAGED_MACHINE_H_
