#include "harness/driver/stage/stage.h"

#include <google/protobuf/util/json_util.h>

#include <fstream>
#include <sstream>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver {

absl::StatusOr<Stage> ParseStage(const absl::StatusOr<std::string>& json) {
  if (!json.ok()) return json.status();
  Stage stage{*json, {}};
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  if (google::protobuf::util::JsonStringToMessage(*json, &stage.fields, options).ok() && !stage.fields.save().empty()) {
    return stage;
  }
  return absl::InvalidArgumentError("it is no stage that `holdfast try` has written");
}

absl::StatusOr<Stage> LoadStage(const std::string& path) {
  std::ostringstream json;
  if (!(json << std::ifstream(path).rdbuf())) return absl::InvalidArgumentError(path + ": it can't be read");
  absl::StatusOr<Stage> stage = ParseStage(json.str());
  return stage.ok() ? stage : absl::InvalidArgumentError(absl::StrCat(path, ": ", stage.status().message()));
}

std::string JsonLine(const google::protobuf::Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  options.always_print_primitive_fields = true;
  std::string json;
  return google::protobuf::util::MessageToJsonString(message, &json, options).ok() ? json + "\n" : "{}\n";
}

absl::StatusOr<std::string> AskStageProgram(const std::vector<std::string>& arguments, const std::string& input,
                                            int network) {
  constexpr int64_t kAnswerMsMax = 300'000;
  constexpr int kRefusal = 2;
  process::NodeProcess::Options launch;
  launch.binary = ProgramBeside("holdfast-stage");
  if (launch.binary.empty()) return absl::NotFoundError("the program holdfast-stage is not beside this one");
  launch.arguments = arguments;
  launch.network = network;
  const absl::StatusOr<Finished> finished = RunProgram(launch, input, kAnswerMsMax);
  if (!finished.ok()) return finished.status();
  if (finished->ok()) return finished->output;
  const absl::string_view reason = absl::StripAsciiWhitespace(finished->output);
  return finished->end.exit_code == kRefusal
             ? absl::InvalidArgumentError(reason)
             : absl::InternalError(absl::StrCat("holdfast-stage ", finished->end.Text(), ": ", reason));
}

}  // namespace holdfast::driver
