#include "harness/history/jepsen_log.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "harness/history/edn.h"
#include "harness/history/entry_fields.h"
#include "harness/history/jepsen_events.h"

namespace holdfast::history {
namespace {

constexpr std::string_view kLogBlanks = " \t\r\n";

// The next word of a line, from *at on; empty at the end.
std::string_view TakeWord(std::string_view line, size_t* at) {
  const size_t begin = std::min(line.find_first_not_of(kLogBlanks, *at), line.size());
  const size_t end = std::min(line.find_first_of(kLogBlanks, begin), line.size());
  *at = end;
  return line.substr(begin, end - begin);
}

bool WholeNumber(std::string_view digits, int64_t* number) {
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *number);
  return error == std::errc() && end == digits.data() + digits.size() && !digits.empty();
}

// Where an operation stands in a line.
struct Place {
  std::string_view process;
  std::string_view type;
  size_t rest = 0;  // begins behind the type
};

// Finds `PROCESS :TYPE`. Without `known`, the type may be any keyword behind a number.
std::optional<Place> FindOperation(std::string_view line, bool known = true) {
  size_t at = 0;
  std::string_view before = TakeWord(line, &at);
  while (!before.empty()) {
    const std::string_view word = TakeWord(line, &at);
    std::optional<JepsenEvent::Type> type;
    int64_t number = 0;
    const bool matches = word.starts_with(':') &&
                         (known ? JepsenTypeFromName(word, &type) : word.size() > 1 && WholeNumber(before, &number));
    if (matches) return Place{before, word, at};
    before = word;
  }
  return std::nullopt;
}

// True if a bracket or a quote is open at the end of the text.
bool IsOpen(std::string_view text) {
  int depth = 0;
  bool quoted = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\\') {
      ++i;
    } else if (c == '"') {
      quoted = !quoted;
    } else if (!quoted && (c == '[' || c == '(' || c == '{')) {
      ++depth;
    } else if (!quoted && (c == ']' || c == ')' || c == '}')) {
      --depth;
    }
  }
  return quoted || depth > 0;
}

class LogReader {
 public:
  explicit LogReader(JepsenEvents* events) : events_(*events) {}

  // False: error() says why.
  bool Add(std::string_view line, int64_t line_number) {
    if (line.find_first_not_of(kLogBlanks) == std::string_view::npos) return true;
    if (const size_t at = line.find('\r'); at != std::string_view::npos) {
      return Fail(line_number, at, "a carriage return within a line; convert the line ends first: tr '\\r' '\\n'");
    }
    const std::optional<Place> place = FindOperation(line);
    const bool by_logger = BeginsAsLogLine(line);
    if (!place.has_value() && !by_logger && Continues()) {
      text_.append("\n").append(line);
      return true;
    }
    if (!Flush()) return false;
    is_log_ = is_log_ || by_logger;
    if (!place.has_value()) return Other(line, line_number);
    text_ = line;
    line_number_ = line_number;
    return true;
  }

  // To be called behind the last line.
  bool Finish() {
    if (!Flush()) return false;
    if (is_log_ || foreign_.message.empty()) return true;
    // A line that no logger wrote stood between operations without prefix.
    error_ = foreign_;
    return false;
  }

  const ParseError& error() const { return error_; }

 private:
  static constexpr size_t kOperationBytesMax = size_t{1} << 20;

  bool Fail(int64_t line_number, size_t at, std::string message) {
    error_ = {line_number, static_cast<int64_t>(at) + 1, std::move(message)};
    return false;
  }

  // True if the operation at hand goes on in the next line: values and error texts may have line ends.
  bool Continues() const { return !text_.empty() && text_.size() < kOperationBytesMax && IsOpen(text_); }

  // A line without an operation: somebody else's message, or a damaged operation.
  bool Other(std::string_view line, int64_t line_number) {
    const std::optional<Place> damaged = FindOperation(line, false);
    if (damaged.has_value()) {
      return Fail(line_number, static_cast<size_t>(damaged->type.data() - line.data()),
                  "unknown type " + std::string(damaged->type) + "; known are :invoke, :ok, :fail, :info");
    }
    if (!BeginsAsLogLine(line) && foreign_.message.empty()) {
      // A log holds messages of several lines; a bare list of operations does not.
      foreign_ = {line_number, 1, "this is no line of a Jepsen log: PROCESS :TYPE :F VALUE is missing"};
    }
    return true;
  }

  // Reads the operation at hand.
  bool Flush() {
    if (text_.empty()) return true;
    const std::string text = std::exchange(text_, std::string());
    const Place place = *FindOperation(text);
    std::optional<JepsenEvent::Type> type;
    JepsenTypeFromName(place.type, &type);
    int64_t number = 0;
    const bool numbered = WholeNumber(place.process, &number);
    if (!type.has_value() || (!numbered && PlainName(place.process).find("nemesis") != std::string::npos)) return true;
    JepsenEvent event;
    event.type = *type;
    event.process = events_.names.Intern(numbered ? std::to_string(number) : std::string(place.process));
    event.line = static_cast<uint32_t>(line_number_);
    event.column = static_cast<uint32_t>(place.process.data() - text.data()) + 1;
    return Rest(text, place.rest, &event);
  }

  // What stands behind the type: the function, the value, and whatever other columns there are.
  bool Rest(std::string_view line, size_t begin, JepsenEvent* event) {
    // The reader looks through the bracket in front.
    const std::string text = "[" + std::string(line.substr(begin));
    TextSource source(TextSource::FromMemory(text), text.size());
    EdnReader reader(&source);
    EdnValue f;
    if (!reader.Next(&f) || f.type != EdnValue::Type::kKeyword) {
      return Fail(line_number_, begin, "the function behind the type is missing");
    }
    event->f = events_.names.Intern(FunctionFromName(f.text));
    event->has_value = source.Head(text.size()).find_first_not_of(kLogBlanks) != std::string_view::npos;
    EdnValue value;
    const bool is_read = !event->has_value || reader.Next(&value);
    event->set_value(std::move(value));
    if (!is_read) {
      // The text after a failed operation is its reason, in any words.
      event->has_value = false;
      event->has_reason = event->type == JepsenEvent::Type::kFail || event->type == JepsenEvent::Type::kInfo;
      if (!event->has_reason) {
        const bool closed = reader.error().message.empty();
        const int64_t column = closed ? source.column() : reader.error().column;
        return Fail(line_number_, begin + static_cast<size_t>(std::max<int64_t>(column, 2)) - 2,
                    closed ? "a bracket closes that none opened" : reader.error().message);
      }
    }
    const std::string_view columns = source.Head(text.size());
    size_t column_count = 0;
    for (size_t at = 0;;) {
      const std::string_view word = TakeWord(columns, &at);
      if (word.empty()) break;
      column_count += word == "nil" ? 0 : 1;
    }
    // A call has no reason to fail, so that what its end has more than it is one.
    if (event->type == JepsenEvent::Type::kInvoke) {
      columns_of_call_[event->process] = column_count;
    } else if (const auto call = columns_of_call_.find(event->process); call != columns_of_call_.end()) {
      event->has_reason = event->has_reason || column_count > call->second;
    }
    events_.list.push_back(std::move(*event));
    return true;
  }

  JepsenEvents& events_;
  absl::flat_hash_map<Symbol, size_t> columns_of_call_;
  std::string text_;  // the operation at hand; empty: none
  int64_t line_number_ = 0;
  ParseError foreign_;  // the first line that no logger wrote
  ParseError error_;
  bool is_log_ = false;
};

// True if the last line, which has no end, is an operation that was cut off: its function is the beginning of another.
bool IsCutOff(const JepsenEvents& events) {
  const std::string_view last = events.name(events.list.back().f);
  Kind kind;
  if (KindFromName(last, &kind)) return false;
  return std::any_of(events.list.begin(), events.list.end(), [&](const JepsenEvent& event) {
    const std::string_view f = events.name(event.f);
    return f.size() > last.size() && f.starts_with(last);
  });
}

}  // namespace

bool HoldsJepsenOperation(std::string_view line) { return FindOperation(line).has_value(); }

bool BeginsAsLogLine(std::string_view line) {
  size_t at = 0;
  std::string_view word = TakeWord(line, &at);
  if (word.starts_with('[')) word.remove_prefix(1);
  if (word.ends_with(']')) word.remove_suffix(1);
  for (const std::string_view level : {"TRACE", "DEBUG", "INFO", "WARN", "WARNING", "ERROR", "FATAL"}) {
    if (word == level) return true;
  }
  // 2024-01-31 or 01:02:03
  const auto digit = [&](size_t i) { return i < word.size() && word[i] >= '0' && word[i] <= '9'; };
  const bool date = digit(0) && digit(1) && digit(2) && digit(3) && word.size() >= 8 && word[4] == '-' && digit(5);
  const bool time = digit(0) && digit(1) && word.size() >= 5 && word[2] == ':' && digit(3) && digit(4);
  return date || time || line.starts_with("[jepsen") || line.starts_with("jepsen");
}

bool ReadJepsenLog(TextSource* source, EventConsumer* consumer, JepsenEvents* events, ParseError* error) {
  LogReader reader(events);
  std::string_view line;
  bool read = true;
  while (read && source->NextLine(&line)) {
    read = reader.Add(line, source->line() - 1);
    if (read && consumer != nullptr && !consumer->Take(events, error)) return false;
  }
  if (source->too_long()) {
    *error = {source->line(), 1, "the line is too long"};
    return false;
  }
  read = read && reader.Finish();
  const int64_t last = source->line() - 1;
  const bool last_is_cut =
      source->last_line_open() && (read ? !events->list.empty() && events->list.back().line == last && IsCutOff(*events)
                                        : reader.error().line == last);
  if (!read && !last_is_cut) {
    *error = reader.error();
    return false;
  }
  if (last_is_cut) {
    events->remark = "line " + std::to_string(last) + ": the file was cut off here; this line is left out";
    if (read) events->list.pop_back();
  }
  return consumer == nullptr || consumer->Take(events, error);
}

}  // namespace holdfast::history
