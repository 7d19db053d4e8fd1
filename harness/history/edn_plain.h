// The quick way to read what nearly all entries of a history are: a collection within one line that holds only whole
// numbers, keywords, nil, booleans, strings without escapes, and more such collections. EdnReader reads all else, and
// finds the errors. Pure.
#ifndef HOLDFAST_HARNESS_HISTORY_EDN_PLAIN_H_
#define HOLDFAST_HARNESS_HISTORY_EDN_PLAIN_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "harness/history/edn.h"

namespace holdfast::history {

// Reads the collection with which the text begins, and returns its length. Returns 0, and leaves anything in `value`,
// if the text begins otherwise. The memory that `value` holds is used again. `line`, `column` and `depth` say where the
// text stands. REQUIRES: a zero byte follows the text.
size_t ReadPlainCollection(std::string_view text, Syntax syntax, int64_t line, int64_t column, int depth,
                           EdnValue* value);

}  // namespace holdfast::history

#endif  // HOLDFAST_HARNESS_HISTORY_EDN_PLAIN_H_
