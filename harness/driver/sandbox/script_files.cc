#include "harness/driver/sandbox/script_files.h"

#include <cstdint>
#include <fstream>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace holdfast::driver {

std::string TextOfScript(const std::filesystem::path& path) {
  constexpr uintmax_t kScriptBytesMax = 256 << 10;
  std::error_code error;
  const uintmax_t bytes = std::filesystem::file_size(path, error);
  if (error || bytes > kScriptBytesMax) return "";
  std::string text(bytes, '\0');
  std::ifstream(path, std::ios::binary).read(text.data(), static_cast<std::streamsize>(bytes));
  return absl::StrContains(text, '\0') ? "" : text;
}

std::vector<std::string> PathsInCommand(const std::string& command) {
  return absl::StrSplit(command, absl::ByAnyChar(" \t\n;&|<()'\"="), absl::SkipEmpty());
}

}  // namespace holdfast::driver
