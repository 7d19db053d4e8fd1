#include "harness/cli/history_file.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace holdfast::cli {

void HistoryFile::Closer::operator()(std::FILE* file) const {
  if (file != stdin) std::fclose(file);
}

HistoryFile::HistoryFile(const std::string& path, std::function<bool()> stop)
    : path_(path), stop_(std::move(stop)), file_(path == "-" ? stdin : std::fopen(path.c_str(), "rb")) {
  if (file_ == nullptr) {
    open_error_ = std::strerror(errno);
    return;
  }
  struct stat status = {};
  const bool sized = fstat(fileno(file_.get()), &status) == 0 && S_ISREG(status.st_mode);
  const auto read_some = [this](char* bytes, size_t size) -> size_t {
    stopped_ = stopped_ || (stop_ && stop_());
    return stopped_ ? 0 : std::fread(bytes, 1, size, file_.get());
  };
  source_ = std::make_unique<history::TextSource>(read_some, sized ? static_cast<size_t>(status.st_size) : 0);
}

std::string HistoryFile::Problem() const {
  if (file_ == nullptr) return path_ + ": " + open_error_;
  if (stopped_) return path_ + ": the file was not read to its end";
  if (std::ferror(file_.get()) != 0) return path_ + ": cannot be read";
  return "";
}

std::string HistoryFile::ErrorText(const history::ParseError& error) const {
  return path_ + ":" + std::to_string(error.line) + ":" + std::to_string(error.column) + ": " + error.message;
}

bool ReadHistory(HistoryFile* file, const history::ImportOptions& options, history::Imported* imported,
                 std::string* error) {
  history::ParseError parse_error;
  const bool read = file->source() != nullptr && history::Import(file->source(), options, imported, &parse_error);
  *error = file->Problem();
  if (!error->empty()) return false;
  if (!read) *error = file->ErrorText(parse_error);
  return read;
}

absl::Status SetFormat(const std::string& name, history::ImportOptions* options) {
  if (name.empty() || history::FormatFromName(name, &options->format.emplace())) return absl::OkStatus();
  return absl::InvalidArgumentError("unknown format '" + name + "'; there are: " + history::FormatNames());
}

}  // namespace holdfast::cli
