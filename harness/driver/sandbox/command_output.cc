#include "harness/driver/sandbox/command_output.h"

#include <algorithm>
#include <fstream>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "harness/history/utf8.h"
#include "re2/re2.h"

namespace holdfast::driver {
namespace {

constexpr std::streamoff kHeadBytesRead = 4 << 20;
constexpr std::streamoff kTailBytesRead = 1 << 20;
constexpr size_t kLineBytesRead = 4'096;
constexpr size_t kOutputBytesShown = 2'000;
constexpr size_t kOutputBytesMasked = 16'000;  // The beginning of a private key tells what it is.
constexpr size_t kComplaintBytesMax = 240;

std::string PartOfFile(std::ifstream* file, std::streamoff begin, std::streamoff end) {
  std::string text(static_cast<size_t>(end - begin), '\0');
  text.resize(static_cast<size_t>(file->seekg(begin).read(text.data(), end - begin).gcount()));
  return text;
}

// A long line is masked before it is cut, since half of a secret can't be recognised.
std::string BeginningOfLine(std::string_view line, Secrets* secrets) {
  if (line.size() <= kLineBytesRead) return std::string(line);
  line = line.substr(0, 2 * kLineBytesRead);
  secrets->Learn(line);
  return secrets->Masked(line).substr(0, kLineBytesRead);
}

std::vector<std::string> LinesOfFile(const std::string& path, Secrets* secrets) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  const std::streamoff size = std::max<std::streamoff>(0, file.tellg());
  const bool is_whole = size <= kHeadBytesRead + kTailBytesRead;
  std::string text = PartOfFile(&file, 0, is_whole ? size : kHeadBytesRead);
  if (!is_whole) {
    const std::string tail = PartOfFile(&file, size - kTailBytesRead, size);
    text += tail.substr(std::min(tail.find('\n'), tail.size()));
  }
  std::vector<std::string> lines;
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    line = absl::StripAsciiWhitespace(line);
    lines.push_back(BeginningOfLine({line.data(), line.size()}, secrets));
  }
  return lines;
}

std::string EndOfLines(const std::vector<std::string>& lines, const Secrets& secrets) {
  auto first = lines.end();
  for (size_t bytes = 0; first != lines.begin() && bytes < kOutputBytesMasked;) bytes += (--first)->size() + 1;
  std::string text = secrets.Masked(absl::StrJoin(first, lines.end(), "\n"));
  const bool is_cut = first != lines.begin() || text.size() > kOutputBytesShown;
  text.erase(0, text.size() - std::min(text.size(), kOutputBytesShown));
  return (is_cut ? "..." : "") + history::ReadableText(absl::StrReplaceAll(text, {{"\n", " | "}, {"\t", " "}}));
}

bool LooksLikeError(const std::string& line) {
  if (line.starts_with('+')) return false;  // `set -x` shows words such as ON_ERROR_STOP.
  // The name of a file, such as with_errors_or_warnings.frm or error.log, says nothing.
  static const RE2 words(R"((?i)errors?($|[^\w.]|\.($|\s))|fatal|panic|failed:|denied|no such|not found|cannot)",
                         RE2::Latin1);
  return RE2::PartialMatch(line, words);
}

}  // namespace

CommandOutput::CommandOutput(const std::string& message_file, const std::string& answer_file, Secrets* secrets)
    : messages_(LinesOfFile(message_file, secrets)), answer_(LinesOfFile(answer_file, secrets)), secrets_(*secrets) {
  for (const auto* lines : {&messages_, &answer_}) secrets->Learn(absl::StrJoin(*lines, "\n"));
}

std::string CommandOutput::End() const {
  return absl::StrCat(EndOfLines(answer_, secrets_), answer_.empty() || messages_.empty() ? "" : " | ",
                      EndOfLines(messages_, secrets_));
}

std::string CommandOutput::Complaint() const {
  if (messages_.empty() && answer_.empty()) return "";
  const std::string* complaint = messages_.empty() ? &answer_.back() : &messages_.back();
  for (const auto* lines : {&answer_, &messages_}) {
    if (const auto error = std::ranges::find_if(*lines, LooksLikeError); error != lines->end()) complaint = &*error;
  }
  return history::ReadableText(absl::StrReplaceAll(secrets_.Masked(*complaint), {{"\t", " "}}), kComplaintBytesMax);
}

}  // namespace holdfast::driver
