// These functions prepare output for people: commands that can be copied, colours, and help with misspelt names.

#ifndef HARNESS_CLI_TERMINAL_H_
#define HARNESS_CLI_TERMINAL_H_

#include <string>
#include <vector>

namespace holdfast::cli {

// Returns whether the standard output takes colours.
bool HasColours();

// Prints a result. Commands in it begin as HOLDFAST_COMMAND says, which a script that wraps this program sets. Verdicts
// have colours if the output is a terminal and NO_COLOR is empty or not set.
void PrintForPeople(const std::string& text);

// Returns " (did you mean NAME?)" with the name that is most like the wrong one, or nothing if none is near.
std::string DidYouMean(const std::string& wrong, const std::vector<std::string>& names);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_TERMINAL_H_
