#include "harness/campaign/text_file.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"

namespace holdfast::campaign {
namespace {

absl::Status FileError(const std::string& path, const char* action) {
  return absl::UnavailableError(absl::StrCat(path, ": can't be ", action, ": ", std::strerror(errno)));
}

absl::Status WriteAndClose(const std::string& path, std::string_view text, bool syncs) {
  std::FILE* const file = std::fopen(path.c_str(), "wbe");
  if (file == nullptr) return FileError(path, "written");
  const bool is_written = std::fwrite(text.data(), 1, text.size(), file) == text.size() && std::fflush(file) == 0 &&
                          (!syncs || fsync(fileno(file)) == 0);
  absl::Status status = is_written ? absl::OkStatus() : FileError(path, "written");
  if (std::fclose(file) != 0) status.Update(FileError(path, "written"));
  return status;
}

}  // namespace

absl::StatusOr<std::string> ReadText(const std::string& path) {
  const std::ifstream file(path, std::ios::binary);
  if (!file) return absl::NotFoundError(FileError(path, "read").message());
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

absl::Status WriteText(const std::string& path, std::string_view text) {
  return WriteAndClose(path, text, /*syncs=*/false);
}

absl::Status ReplaceText(const std::string& path, std::string_view text) {
  const std::string draft = path + ".new";
  absl::Status status = WriteAndClose(draft, text, /*syncs=*/true);
  if (status.ok() && std::rename(draft.c_str(), path.c_str()) != 0) status = FileError(path, "replaced");
  if (!status.ok()) unlink(draft.c_str());
  return status;
}

}  // namespace holdfast::campaign
