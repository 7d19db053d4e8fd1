#include "harness/driver/sandbox/script_secrets.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

constexpr uintmax_t kScriptBytesMax = 256 << 10;

void LearnSecretsOfScript(const fs::path& script, Secrets* secrets) {
  static const RE2 kSource(R"re((?:^|[\s;&|])(?:source|\.)[ \t]+["']?((?:\$\([^\n]*\)"?)?[^\s;&|"']+))re", RE2::Latin1);
  const std::string text = TextOfScript(script);
  secrets->Learn(text);
  re2::StringPiece rest(text);
  for (std::string path; RE2::FindAndConsume(&rest, kSource, &path);) {
    secrets->Learn(TextOfScript(path));
    secrets->Learn(TextOfScript(script.parent_path() / fs::path(path).filename()));
  }
}

}  // namespace

std::string TextOfScript(const fs::path& path) {
  std::error_code error;
  const uintmax_t bytes = fs::file_size(path, error);
  if (error || bytes > kScriptBytesMax) return "";
  std::string text(bytes, '\0');
  std::ifstream(path, std::ios::binary).read(text.data(), static_cast<std::streamsize>(bytes));
  return absl::StrContains(text, '\0') ? "" : text;
}

std::vector<std::string> PathsInCommand(const std::string& command) {
  return absl::StrSplit(command, absl::ByAnyChar(" \t\n;&|()'\"="), absl::SkipEmpty());
}

void LearnSecretsOfCommand(const std::string& command, Secrets* secrets) {
  secrets->Learn(command);
  for (const std::string& word : PathsInCommand(command)) LearnSecretsOfScript(word, secrets);
}

void LearnSecretsOfFolder(const std::string& folder, Secrets* secrets) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, error))
    LearnSecretsOfScript(entry.path(), secrets);
}

}  // namespace holdfast::driver
