// A *stage* describes the machine that a production script expects: its databases, logins, hosts, folders and
// programs. A rehearsal finds it (rehearsal.h), and StagedMachine builds it in a sandbox.
//
// All knowledge of particular databases and their tools is in the program holdfast-stage and in the drivers.

#ifndef HARNESS_DRIVER_STAGE_STAGE_H_
#define HARNESS_DRIVER_STAGE_STAGE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/stage/stage.pb.h"

namespace holdfast::driver {

struct Stage {
  std::string json;  // It holds the script's passwords.
  StageFields fields;
};

// InvalidArgument: this is no stage.
absl::StatusOr<Stage> ParseStage(const absl::StatusOr<std::string>& json);
absl::StatusOr<Stage> LoadStage(const std::string& path);

std::string JsonLine(const google::protobuf::Message& message);

// Runs holdfast-stage in this network namespace, and returns its answer. InvalidArgument has its reason why the script
// can't be tested.
absl::StatusOr<std::string> AskStageProgram(const std::vector<std::string>& arguments, const std::string& input,
                                            int network = -1);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_STAGE_STAGE_H_
