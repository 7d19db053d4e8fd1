// Makes the values of objects short enough for a sentence. A value may have many lines, such as one for each attribute.
// Nothing is rewritten: what is shown is a part of the value, and "..." stands for the rest. Pure functions.

#ifndef HARNESS_CHECK_BACKUPS_SHOWN_VALUES_H_
#define HARNESS_CHECK_BACKUPS_SHOWN_VALUES_H_

#include <string>
#include <utility>

namespace holdfast::check {

// Returns the beginning of the value in one line.
std::string ShownAlone(const std::string& value);

// Returns a line for each of two values that has the first place at which they differ.
std::pair<std::string, std::string> ShownApart(const std::string& one, const std::string& other);

// Returns an integer with commas: "5,012".
std::string ShownNumber(std::string number);

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_BACKUPS_SHOWN_VALUES_H_
