#include "harness/driver/drill/script_fingerprint.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>

#include "harness/driver/sandbox/script_files.h"
#include "sut/base/prng.h"

namespace holdfast::driver {
namespace {

namespace fs = std::filesystem;

std::set<fs::path> FilesOfRecipe(const fs::path& folder) {
  std::set<fs::path> files;
  std::error_code error;
  for (fs::recursive_directory_iterator entry(folder, fs::directory_options::follow_directory_symlink, error);
       !error && entry != fs::end(entry); entry.increment(error)) {
    files.insert(*entry);
    std::error_code unreadable;
    // A campaign may be kept beside its recipe, and its findings have scripts too.
    if (fs::exists(entry->path() / "campaign.json", unreadable) || unreadable) entry.disable_recursion_pending();
  }
  return files;
}

bool IsScriptOrSettings(const fs::path& file) {
  constexpr std::array kEndings = {".sh",  ".bash", ".py",  ".textproto", ".conf",
                                   ".cnf", ".env",  ".ini", ".yml",       ".yaml"};
  return access(file.c_str(), X_OK) == 0 || std::ranges::count(kEndings, file.extension().string()) > 0 ||
         TextOfScript(file).starts_with("#!");
}

// A path in a script may begin with a variable, which usually holds the script's own folder. The depth is limited,
// since the words of a system's script name many of its neighbours.
void AddNamedScripts(const std::string& text, const fs::path& folder, int depth, std::set<fs::path>* files) {
  for (const std::string& word : PathsInCommand(text)) {
    for (const fs::path& path : {fs::path(word), folder / word, folder / word.substr(word.find('/') + 1)}) {
      std::error_code error;
      const fs::path file = fs::canonical(path, error);
      if (error || !fs::is_regular_file(file, error) || !IsScriptOrSettings(file)) continue;
      if (files->insert(file).second && depth > 0)
        AddNamedScripts(TextOfScript(file), file.parent_path(), depth - 1, files);
    }
  }
}

}  // namespace

uint64_t FingerprintOfScripts(const BackupCommands& commands) {
  std::set<fs::path> files;
  if (commands.recipe) {
    files = FilesOfRecipe(commands.recipe->folder);
  } else {
    AddNamedScripts(commands.save + "\n" + commands.restore, ".", /*depth=*/2, &files);
  }
  std::error_code error;
  std::erase_if(files, [&error](const fs::path& file) { return !fs::is_regular_file(file, error); });
  std::string scripts;
  for (const fs::path& file : files) {
    if (commands.recipe && IsScriptOrSettings(file)) scripts += TextOfScript(file);
  }
  const auto named = PathsInCommand(scripts);
  uint64_t hash = 1;
  for (const fs::path& file : files) {
    const auto names_it = [&file](const fs::path& word) { return word.filename() == file.filename(); };
    if (!IsScriptOrSettings(file) && std::ranges::none_of(named, names_it)) continue;
    const std::string text = TextOfScript(file);
    hash = sut::Mix({hash, text.empty() ? fs::file_size(file, error) : sut::MixString(text)});
  }
  return hash;
}

}  // namespace holdfast::driver
