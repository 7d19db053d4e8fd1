#include "harness/history/edn.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "harness/history/edn_number.h"
#include "harness/history/edn_plain.h"
#include "harness/history/utf8.h"

namespace holdfast::history {
namespace {

enum ByteClass : uint8_t { kOfToken, kBlank, kPunctuation };

constexpr std::array<ByteClass, 256> kByteClasses = [] {
  std::array<ByteClass, 256> classes = {};
  for (const char c : std::string_view(" \t\n\r,\f\v\x1C\x1D\x1E\x1F")) classes[static_cast<uint8_t>(c)] = kBlank;
  for (const char c : std::string_view("()[]{}\";")) classes[static_cast<uint8_t>(c)] = kPunctuation;
  return classes;
}();

bool IsEdnBlank(int c) { return kByteClasses[static_cast<uint8_t>(c)] == kBlank; }
bool IsEdnDelimiter(char c) { return kByteClasses[static_cast<uint8_t>(c)] != kOfToken; }
bool IsDigit(char c) { return c >= '0' && c <= '9'; }

// True if a token begins as a number does, so that it must be one.
bool BeginsNumber(std::string_view token) {
  if (token[0] == '+' || token[0] == '-') token.remove_prefix(1);
  return !token.empty() && IsDigit(token[0]);
}

}  // namespace

bool EdnReader::Fail(std::string message) {
  if (error_.message.empty()) error_ = {source_->line(), source_->column(), std::move(message)};
  return false;
}

// The text ended where more was needed: it was cut off there, unless a bracket or a quote is missing further up.
bool EdnReader::FailAtEnd(std::string message) {
  if (!error_.message.empty()) return false;
  if (swallows_next_) {
    error_ = {top_line_, top_column_,
              "the value that begins here does not end before the next one begins in line " +
                  std::to_string(swallowed_line_)};
    return false;
  }
  cut_off_ = true;
  return Fail(std::move(message));
}

// A token that makes no sense, which may have been cut off if the text ends behind it.
bool EdnReader::FailInToken(std::string message) {
  return source_->Peek() < 0 ? FailAtEnd(std::move(message)) : Fail(std::move(message));
}

// Consumes one byte. REQUIRES: there is one.
void EdnReader::Take() {
  const int c = source_->Peek();
  if (c == '\n') {
    line_blank_ = true;
  } else if (line_blank_ && !IsEdnBlank(c)) {
    line_blank_ = false;
    const bool begins_value = c == '{' || c == '#';
    if (begins_value && !swallows_next_ && source_->line() > top_line_ && source_->column() <= top_column_) {
      swallows_next_ = true;
      swallowed_line_ = source_->line();
    }
  }
  source_->Next();
}

// Consumes bytes and appends them to the text. REQUIRES: they are the next ones, and none of them ends a line.
void EdnReader::TakeRun(std::string_view run, std::string* text) {
  text->append(run);
  for (; line_blank_ && !run.empty(); run.remove_prefix(1)) Take();
  source_->Skip(run.size());
}

// Blanks and comments. False at the end of the text.
bool EdnReader::SkipBlank() {
  while (true) {
    const int c = source_->Peek();
    if (c < 0) return false;
    if (c == ';') {
      while (source_->Peek() >= 0 && source_->Peek() != '\n') Take();
    } else if (IsEdnBlank(c)) {
      Take();
    } else {
      return true;
    }
  }
}

// Also skips `#_` with the value that it discards. False at the end of the text or on an error.
bool EdnReader::SkipBlankAndDiscarded(int depth) {
  while (SkipBlank()) {
    if (source_->Peek() != '#' || source_->PeekSecond() != '_') return true;
    Take();
    Take();
    EdnValue discarded;
    if (!Read(&discarded, depth + 1)) return false;
  }
  return false;
}

bool EdnReader::Next(EdnValue* value) {
  while (true) {
    top_line_ = source_->line();
    top_column_ = source_->column();
    swallows_next_ = false;
    if (!SkipBlankAndDiscarded(0)) {
      if (!error_.message.empty()) return false;
      if (outer_close_ != 0 && !outer_closed_) return FailAtEnd("the list does not end");
      return false;
    }
    const int c = source_->Peek();
    // Files that were put together hold one list after the other.
    if (outer_closed_ && c != '[' && c != '(') return Fail("text after the end of the list");
    if (std::exchange(outer_closed_, false)) outer_close_ = 0;
    if (outer_close_ != 0 && c == outer_close_) {
      Take();
      outer_closed_ = true;
      continue;
    }
    if (outer_close_ == 0 && (c == '[' || c == '(')) {
      outer_close_ = c == '[' ? ']' : ')';
      Take();
      continue;
    }
    top_line_ = source_->line();
    top_column_ = source_->column();
    return Read(value, 0);
  }
}

bool EdnReader::Read(EdnValue* value, int depth) {
  if (depth > kEdnDepthMax) return Fail("nested too deep");
  if (!SkipBlankAndDiscarded(depth)) return FailAtEnd("the text ends within a value");
  const int64_t line = source_->line();
  const int64_t column = source_->column();
  const auto read = [&] {
    const Syntax syntax = json_ ? Syntax::kJson : Syntax::kEdn;
    if (const size_t size = ReadPlainCollection(source_->Unread(), syntax, line, column, depth, value); size > 0) {
      Take();
      source_->Skip(size - 1);
      return true;
    }
    *value = EdnValue();
    const int c = source_->Peek();
    switch (c) {
      case '[':
        return ReadItems(value, EdnValue::Type::kList, ']', depth);
      case '(':
        return ReadItems(value, EdnValue::Type::kList, ')', depth);
      case '{':
        return ReadItems(value, EdnValue::Type::kMap, '}', depth);
      case '"':
        return ReadString(value);
      case '\\':
        return ReadCharacter(value);
      case '#':
        return ReadDispatch(value, depth);
      case '^': {
        Take();
        EdnValue metadata;
        return Read(&metadata, depth + 1) && Read(value, depth + 1);
      }
      case ']':
      case ')':
      case '}':
        return Fail(std::string("unexpected '") + static_cast<char>(c) + "'");
      default:
        return ReadToken(value);
    }
  };
  if (!read()) return false;
  value->line = line;
  value->column = column;
  return true;
}

bool EdnReader::ReadItems(EdnValue* value, EdnValue::Type type, char close, int depth) {
  value->type = type;
  Take();
  std::vector<EdnValue>& items = open_items_[static_cast<size_t>(depth)];
  items.clear();
  while (true) {
    if (!SkipBlankAndDiscarded(depth)) return FailAtEnd("the text ends within a list");
    if (source_->Peek() == close) break;
    const bool key = type == EdnValue::Type::kMap && items.size() % 2 == 0;
    EdnValue& item = items.emplace_back();
    if (!Read(&item, depth + 1)) return false;
    // Where a closing bracket is missing, the next event becomes a key of this one.
    if (depth == 0 && key && item.type == EdnValue::Type::kMap && !swallows_next_) {
      swallows_next_ = true;
      swallowed_line_ = item.line;
    }
    if (json_ && key && !TakeColon()) return false;
  }
  Take();
  if (type == EdnValue::Type::kMap && items.size() % 2 != 0) return Fail("a map has a key without a value");
  value->items.assign(std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
  return true;
}

// What stands between a key and its value in JSON.
bool EdnReader::TakeColon() {
  if (!SkipBlank()) return FailAtEnd("the text ends within an object");
  if (source_->Peek() != ':') return Fail("a colon is missing behind a key");
  Take();
  return true;
}

bool EdnReader::ReadString(EdnValue* value) {
  value->type = EdnValue::Type::kString;
  Take();
  while (true) {
    const int c = source_->Peek();
    if (c < 0) return FailAtEnd("the text ends within a string");
    const auto is_special = [](int byte) { return byte == '"' || byte == '\\' || byte == '\n'; };
    if (is_special(c)) {
      Take();
      if (c == '"') return true;
      if (c == '\n') value->text += '\n';
      if (c == '\\' && !ReadEscape(&value->text)) return false;
    } else {
      const std::string_view unread = source_->Unread();
      TakeRun({unread.begin(), std::ranges::find_if(unread, is_special)}, &value->text);
    }
    if (value->text.size() > kEdnTokenBytesMax) return Fail("a string is too long");
  }
}

// Returns what stands behind a backslash in a string.
bool EdnReader::ReadEscape(std::string* text) {
  static constexpr std::string_view kLetters = "ntrbf\"\\'/";
  static constexpr std::string_view kMeanings = "\n\t\r\b\f\"\\'/";
  int c = source_->Peek();
  if (c < 0) return FailAtEnd("the text ends within a string");
  if (c >= '0' && c <= '7') {
    uint32_t code = 0;
    for (int i = 0; i < 3 && source_->Peek() >= '0' && source_->Peek() <= '7'; ++i) {
      code = code * 8 + static_cast<uint32_t>(source_->Peek() - '0');
      Take();
    }
    if (code > 0377) return Fail("an octal escape is at most \\377");
    AppendUtf8(code, text);
    return true;
  }
  Take();
  if (c == 'u') {
    uint32_t code = 0;
    if (!ReadHexadecimal(&code)) return false;
    if (IsHighSurrogate(code) && source_->Peek() == '\\' && source_->PeekSecond() == 'u') {
      Take();
      Take();
      uint32_t low = 0;
      if (!ReadHexadecimal(&low)) return false;
      if (IsLowSurrogate(low)) {
        AppendUtf8(CodeOfSurrogates(code, low), text);
        return true;
      }
      AppendUtf8(code, text);
      code = low;
    }
    AppendCodeOrByte(code, text);
    return true;
  }
  const size_t letter = kLetters.find(static_cast<char>(c));
  if (letter == std::string_view::npos) return Fail("unknown escape in a string");
  *text += kMeanings[letter];
  return true;
}

bool EdnReader::ReadHexadecimal(uint32_t* code) {
  *code = 0;
  for (int i = 0; i < 4; ++i) {
    const int c = source_->Peek();
    if (c < 0) return FailAtEnd("the text ends within a string");
    const int digit = HexadecimalDigit(static_cast<char>(c));
    if (digit < 0) return Fail("\\u needs four hexadecimal digits");
    *code = *code * 16 + static_cast<uint32_t>(digit);
    Take();
  }
  return true;
}

// A regular expression: a string in which a backslash stands for itself.
bool EdnReader::ReadPattern(EdnValue* value) {
  value->type = EdnValue::Type::kTagged;
  value->text = "regex";
  EdnValue pattern;
  pattern.type = EdnValue::Type::kString;
  Take();
  while (true) {
    const int c = source_->Peek();
    if (c < 0) return FailAtEnd("the text ends within a regular expression");
    Take();
    if (c == '"') break;
    pattern.text += static_cast<char>(c);
    if (c == '\\' && source_->Peek() >= 0) {
      pattern.text += static_cast<char>(source_->Peek());
      Take();
    }
    if (pattern.text.size() > kEdnTokenBytesMax) return Fail("a string is too long");
  }
  value->items.push_back(std::move(pattern));
  return true;
}

// \a, \newline, \u00e9, \o141. The first character after the backslash belongs to the token, whatever it is.
bool EdnReader::ReadCharacter(EdnValue* value) {
  static constexpr std::pair<std::string_view, char> kNames[] = {{"newline", '\n'}, {"space", ' '},   {"tab", '\t'},
                                                                 {"return", '\r'},  {"backspace", 8}, {"formfeed", 12}};
  value->type = EdnValue::Type::kCharacter;
  Take();
  if (source_->Peek() < 0) return FailAtEnd("the text ends within a character");
  std::string token(1, static_cast<char>(source_->Peek()));
  Take();
  if (!TakeToken(&token)) return false;
  for (const auto& [name, character] : kNames) {
    if (token == name) {
      value->text = character;
      return true;
    }
  }
  uint32_t code = 0;
  if (token.size() > 1 && (token[0] == 'u' || token[0] == 'o')) {
    const bool octal = token[0] == 'o';
    const bool sized = octal ? token.size() <= 4 : token.size() == 5;
    bool digits = sized;
    for (const char c : std::string_view(token).substr(1)) {
      const int digit = HexadecimalDigit(c);
      digits = digits && digit >= 0 && (!octal || digit < 8);
      code = code * (octal ? 8 : 16) + static_cast<uint32_t>(digit);
    }
    if (!digits) return FailInToken("unknown character \\" + token);
    AppendCodeOrByte(code, &value->text);
    return true;
  }
  if (token.size() != Utf8Length(token[0])) return FailInToken("unknown character \\" + token);
  value->text = std::move(token);
  return true;
}

bool EdnReader::TakeToken(std::string* text) {
  while (true) {
    const std::string_view unread = source_->Unread();
    const std::string_view run(unread.begin(), std::ranges::find_if(unread, IsEdnDelimiter));
    TakeRun(run, text);
    if (text->size() > kEdnTokenBytesMax) return Fail("a token is too long");
    if (unread.empty() || run.size() < unread.size()) return true;
  }
}

bool EdnReader::ReadToken(EdnValue* value) {
  std::string token;
  if (!TakeToken(&token)) return false;
  if (token == (json_ ? "null" : "nil")) return true;
  if (token[0] == ':') {
    token.erase(0, token.starts_with("::") ? 2 : 1);
    if (token.empty()) return FailInToken("empty keyword");
    value->type = EdnValue::Type::kKeyword;
    value->text = std::move(token);
  } else if (BeginsNumber(token)) {
    value->type = EdnValue::Type::kNumber;
    if (!CanonicalNumber(token, &value->text)) {
      return FailInToken("'" + token + "' is no number");
    }
  } else {
    // A quoted symbol is that symbol.
    value->type = EdnValue::Type::kSymbol;
    value->text = token.substr(token[0] == '\'' ? 1 : 0);
  }
  return true;
}

bool EdnReader::ReadDispatch(EdnValue* value, int depth) {
  Take();
  switch (source_->Peek()) {
    case '{':
      return ReadItems(value, EdnValue::Type::kSet, '}', depth);
    case '"':
      return ReadPattern(value);
    case '#':
      return ReadSymbolicNumber(value);
    case ':':
      return ReadNamespacedMap(value, depth);
    case '<':
      return ReadUnreadable(value);
    case '\'':  // a var, as #'user/x
      Take();
      return Read(value, depth + 1);
    case '^': {  // the older form of metadata
      Take();
      EdnValue metadata;
      return Read(&metadata, depth + 1) && Read(value, depth + 1);
    }
    default:
      break;
  }
  value->type = EdnValue::Type::kTagged;
  if (!TakeToken(&value->text)) return false;
  if (value->text.empty()) return FailInToken("empty tag");
  value->items.emplace_back();
  return Read(&value->items.front(), depth + 1);
}

// ##NaN, ##Inf, ##-Inf
bool EdnReader::ReadSymbolicNumber(EdnValue* value) {
  Take();
  value->type = EdnValue::Type::kNumber;
  value->text = "##";
  if (!TakeToken(&value->text)) return false;
  if (value->text == "##NaN" || value->text == "##Inf" || value->text == "##-Inf") return true;
  return FailInToken("'" + value->text + "' is no number");
}

// #<Class text>: what older versions of Clojure print for objects that they cannot read again.
bool EdnReader::ReadUnreadable(EdnValue* value) {
  value->type = EdnValue::Type::kSymbol;
  value->text = "#";
  int open = 0;
  do {
    const int c = source_->Peek();
    if (c < 0) return FailAtEnd("the text ends within an object");
    if (c == '<') ++open;
    if (c == '>') --open;
    value->text += static_cast<char>(c);
    Take();
    if (value->text.size() > kEdnTokenBytesMax) return Fail("a token is too long");
  } while (open > 0);
  return true;
}

// #:name{:a 1} is {:name/a 1}; a key :_/a keeps no namespace.
bool EdnReader::ReadNamespacedMap(EdnValue* value, int depth) {
  std::string name;
  if (!TakeToken(&name)) return false;
  name.erase(0, name.starts_with("::") ? 2 : 1);
  if (!SkipBlank()) return FailAtEnd("the text ends within a map");
  if (source_->Peek() != '{') return Fail("a map is needed behind #:" + name);
  if (!ReadItems(value, EdnValue::Type::kMap, '}', depth)) return false;
  for (size_t i = 0; i < value->items.size(); i += 2) {
    EdnValue& key = value->items[i];
    if (key.type != EdnValue::Type::kKeyword && key.type != EdnValue::Type::kSymbol) continue;
    if (key.text.starts_with("_/")) {
      key.text.erase(0, 2);
    } else if (key.text.find('/') == std::string::npos && !name.empty()) {
      key.text.insert(0, name + "/");
    }
  }
  return true;
}

}  // namespace holdfast::history
