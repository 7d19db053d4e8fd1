// Finds and reads the scripts of a user's command, without running anything.

#ifndef HARNESS_DRIVER_SANDBOX_SCRIPT_FILES_H_
#define HARNESS_DRIVER_SANDBOX_SCRIPT_FILES_H_

#include <filesystem>
#include <string>
#include <vector>

namespace holdfast::driver {

// Returns an empty text for anything but a small text file.
std::string TextOfScript(const std::filesystem::path& path);
// Returns the words that may name a file.
std::vector<std::string> PathsInCommand(const std::string& command);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_SANDBOX_SCRIPT_FILES_H_
