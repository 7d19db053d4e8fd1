// Opening history files for the commands that read them: streamed, with errors as `file:line:column: why`.

#ifndef HARNESS_CLI_HISTORY_FILE_H_
#define HARNESS_CLI_HISTORY_FILE_H_

#include <cstdio>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "harness/history/import.h"
#include "harness/history/text_source.h"

namespace holdfast::cli {

class HistoryFile {
 public:
  // "-" is the standard input. Reading ends once `stop` returns true; it may be empty.
  HistoryFile(const std::string& path, std::function<bool()> stop);

  const std::string& path() const { return path_; }
  // nullptr if the file could not be opened.
  history::TextSource* source() { return source_.get(); }
  // Why the file was not read to its end, as one line for the user; empty: it was.
  std::string Problem() const;
  std::string ErrorText(const history::ParseError& error) const;

 private:
  struct Closer {
    void operator()(std::FILE* file) const;
  };

  const std::string path_;
  const std::function<bool()> stop_;
  std::unique_ptr<std::FILE, Closer> file_;
  std::string open_error_;
  bool stopped_ = false;
  std::unique_ptr<history::TextSource> source_;
};

// Reads a history. False: *error is one line for the user.
bool ReadHistory(HistoryFile* file, const history::ImportOptions& options, history::Imported* imported,
                 std::string* error);

// Takes the value of --format, which may be empty. An unknown one lists the known ones.
absl::Status SetFormat(const std::string& name, history::ImportOptions* options);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_HISTORY_FILE_H_
