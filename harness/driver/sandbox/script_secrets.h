// Finds the secrets that a user's scripts hold. One that is set before `set -x` stands alone in the trace, where
// nothing else would tell that it is one.

#ifndef HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_
#define HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_

#include <string>

#include "harness/cluster/secrets.h"

namespace holdfast::driver {

// Learns from the command, from the small text files that it names, and from those that these read with `source`.
// Nothing is run, so a path with a variable is looked for only beside the script.
void LearnSecretsOfCommand(const std::string& command, Secrets* secrets);
// The same for the files of a folder.
void LearnSecretsOfFolder(const std::string& folder, Secrets* secrets);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_
