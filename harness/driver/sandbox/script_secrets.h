// Finds the secrets that a user's scripts hold. One that is set before `set -x` stands alone in the trace, where
// nothing else would tell that it is one.

#ifndef HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_
#define HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_

#include <filesystem>
#include <string>
#include <vector>

#include "harness/cluster/secrets.h"

namespace holdfast::driver {

// Returns an empty text for anything but a small text file.
std::string TextOfScript(const std::filesystem::path& path);
// Returns the words that may name a file.
std::vector<std::string> PathsInCommand(const std::string& command);

// Learns from the command, from the small text files that it names, and from those that these read with `source`.
// Nothing is run, so a path with a variable is looked for only beside the script.
void LearnSecretsOfCommand(const std::string& command, Secrets* secrets);
// The same for the files of a folder.
void LearnSecretsOfFolder(const std::string& folder, Secrets* secrets);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_SCRIPT_SECRETS_H_
