// Reads EDN, the text form of Clojure's data: everything that Clojure's `pr` writes. JSON is read into the same values.
//
// Numbers have one spelling each after reading: 5N, +5 and 5M are the number 5, 4/2 is 2. Lists and vectors are the
// same. Metadata and discarded forms (#_) leave no trace. Strings are UTF-8; a lone surrogate \udc80 to \udcff stands
// for the byte 80 to ff, so that bytes that are no text survive (edn_write.cc writes them so). Values are nested at
// most kEdnDepthMax deep. One thread.
#ifndef HOLDFAST_HARNESS_HISTORY_EDN_H_
#define HOLDFAST_HARNESS_HISTORY_EDN_H_

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "harness/history/history.h"
#include "harness/history/text_source.h"

namespace holdfast::history {

inline constexpr int kEdnDepthMax = 64;
inline constexpr size_t kEdnTokenBytesMax = size_t{1} << 26;

struct EdnValue {
  enum class Type : uint8_t { kNil, kNumber, kString, kKeyword, kSymbol, kCharacter, kList, kSet, kMap, kTagged };
  Type type = Type::kNil;
  // kNumber: its only spelling. kKeyword: without the colon. kCharacter: the character in UTF-8. kTagged: the tag.
  std::string text;
  std::vector<EdnValue> items;  // kList, kSet: elements; kMap: key, value, key, value ...; kTagged: the one value
  int64_t line = 0, column = 0;

  bool nil() const { return type == Type::kNil; }
  bool keyword(std::string_view name) const { return type == Type::kKeyword && text == name; }
  bool collection() const { return type == Type::kList || type == Type::kSet; }
};

// The text of a value: equal values, and only these, have equal texts. Strings are quoted.
std::string EdnText(const EdnValue& value);

// JSON is read as the EDN that it nearly is: an object is a map whose keys are strings, null is nil.
enum class Syntax : uint8_t { kEdn, kJson };

// Reads values one after another; the brackets of outer lists or vectors are looked through.
class EdnReader {
 public:
  explicit EdnReader(TextSource* source, Syntax syntax = Syntax::kEdn)
      : source_(source), json_(syntax == Syntax::kJson) {}

  // False at the end of the text, or on an error (then error().message is set). Uses the memory of `value` again.
  bool Next(EdnValue* value);
  const ParseError& error() const { return error_; }
  // True if the error is that the text ends within its last value, or before the end of the outer list.
  bool cut_off() const { return cut_off_; }

 private:
  bool SkipBlank();
  bool SkipBlankAndDiscarded(int depth);
  bool Read(EdnValue* value, int depth);
  bool ReadItems(EdnValue* value, EdnValue::Type type, char close, int depth);
  bool TakeColon();
  bool ReadString(EdnValue* value);
  bool ReadPattern(EdnValue* value);
  bool ReadEscape(std::string* text);
  bool ReadHexadecimal(uint32_t* code);
  bool ReadCharacter(EdnValue* value);
  bool ReadToken(EdnValue* value);
  bool TakeToken(std::string* text);
  bool ReadDispatch(EdnValue* value, int depth);
  bool ReadSymbolicNumber(EdnValue* value);
  bool ReadUnreadable(EdnValue* value);
  bool ReadNamespacedMap(EdnValue* value, int depth);
  bool Fail(std::string message);
  bool FailAtEnd(std::string message);
  bool FailInToken(std::string message);
  void Take();
  void TakeRun(std::string_view run, std::string* text);

  TextSource* source_;
  const bool json_;
  ParseError error_;
  char outer_close_ = 0;  // what closes the outer list; 0: not in one
  bool outer_closed_ = false;
  bool cut_off_ = false;
  // Where the outermost value at hand begins, and whether a later line starts another one within it, which means that a
  // bracket or a quote is missing there.
  int64_t top_line_ = 0, top_column_ = 0;
  bool line_blank_ = true;  // nothing but blanks so far in this line
  bool swallows_next_ = false;
  int64_t swallowed_line_ = 0;
  // By depth: the items of the collection that is being read, so that each collection is allocated once.
  std::array<std::vector<EdnValue>, kEdnDepthMax + 1> open_items_;
};

// Calls `write` with one line after another, each with its end: one event a line, as Jepsen writes them.
void WriteEdn(const History& history, const std::function<void(std::string_view)>& write);

}  // namespace holdfast::history

#endif  // HOLDFAST_HARNESS_HISTORY_EDN_H_
