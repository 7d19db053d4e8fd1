// The result of `holdfast check` for one file, whichever judge has read it. check_command.cc prints it as text or as
// JSON.

#ifndef HARNESS_CLI_CHECKED_FILE_H_
#define HARNESS_CLI_CHECKED_FILE_H_

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "harness/cli/exit_code.h"

namespace holdfast::cli {

struct CheckedFile {
  ExitCode code = kExitInconclusive;
  std::string verdict = "unknown";
  std::string reason = {};  // follows the verdict in its line
  std::string model = {};
  std::string counted = "operations";
  size_t count = 0;
  int64_t read_us = 0;
  int64_t judged_us = 0;
  std::string details = {};                                          // further lines of the text
  nlohmann::ordered_json fields = nlohmann::ordered_json::object();  // further fields of the JSON object
  std::string evidence_json = {};                                    // one more field, which is JSON already
};

inline CheckedFile BadFile(const std::string& why) {
  return {.code = kExitBadInput, .verdict = "bad input", .reason = why};
}

inline int64_t MicrosecondsSince(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now() - start).count();
}

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_CHECKED_FILE_H_
