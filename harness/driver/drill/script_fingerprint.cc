#include "harness/driver/drill/script_fingerprint.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>

#include "harness/driver/sandbox/script_files.h"
#include "sut/base/prng.h"

namespace holdfast::driver {

uint64_t FingerprintOfScripts(const BackupCommands& commands) {
  constexpr std::array kEndings = {".sh", ".bash", ".py", ".textproto", ".conf", ".cnf"};
  std::set<std::filesystem::path> files;
  std::error_code error;
  if (commands.recipe) {
    for (std::filesystem::recursive_directory_iterator entry(commands.recipe->folder, error);
         !error && entry != end(entry); entry.increment(error)) {
      files.insert(*entry);
      std::error_code unreadable;
      // A campaign may be kept beside its recipe, and its findings have scripts too.
      if (exists(entry->path() / "campaign.json", unreadable) || unreadable) entry.disable_recursion_pending();
    }
  } else {
    for (const std::string& word : PathsInCommand(commands.save + "\n" + commands.restore)) files.emplace(word);
  }
  uint64_t hash = 1;
  for (const std::filesystem::path& file : files) {
    const std::string text = TextOfScript(file);
    const bool is_script = text.starts_with("#!") || std::ranges::count(kEndings, file.extension().string()) > 0;
    if (is_script) hash = sut::Mix({hash, sut::MixString(text)});
  }
  return hash;
}

}  // namespace holdfast::driver
