// This class reads what a user's command has printed. It takes only the first 4 MiB and the last MiB of a file, and the
// first 4,096 bytes of each line.

#ifndef HARNESS_DRIVER_SANDBOX_COMMAND_OUTPUT_H_
#define HARNESS_DRIVER_SANDBOX_COMMAND_OUTPUT_H_

#include <string>
#include <vector>

#include "harness/cluster/secrets.h"

namespace holdfast::driver {

class CommandOutput {
 public:
  // `answer_file` is empty if the standard output is among the messages. `secrets` learns from both files.
  // REQUIRES: it outlives this.
  CommandOutput(const std::string& message_file, const std::string& answer_file, Secrets* secrets);

  // Returns the lines of the answer that are not empty, without the blanks around them. They are not masked.
  const std::vector<std::string>& answer() const { return answer_; }
  // Returns the end of all output as one line, without secrets.
  std::string End() const;
  // Returns the first line that looks like an error, or else the last one, without secrets.
  std::string Complaint() const;

 private:
  const std::vector<std::string> messages_;
  const std::vector<std::string> answer_;
  const Secrets& secrets_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_COMMAND_OUTPUT_H_
