#include "harness/driver/sandbox/script_secrets.h"

#include <filesystem>
#include <system_error>

#include "harness/driver/sandbox/script_files.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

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
