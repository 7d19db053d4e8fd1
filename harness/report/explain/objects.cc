#include "harness/report/explain/objects.h"

#include <array>

#include "absl/strings/ascii.h"

namespace holdfast::report {
namespace {

// "plan step 2" is left out: explanations say what the step does.
constexpr std::array<std::string_view, 8> kNumbered = {"node",   "tablet",  "table",       "snapshot",
                                                       "client", "session", "restoration", "replica"};

size_t DigitsAt(std::string_view text, size_t at) {
  size_t digits = 0;
  while (at + digits < text.size() && absl::ascii_isdigit(static_cast<unsigned char>(text[at + digits]))) ++digits;
  return digits;
}

bool BeginsWord(std::string_view text, size_t at) {
  return at == 0 || !absl::ascii_isalnum(static_cast<unsigned char>(text[at - 1]));
}

void AddNumbered(std::string_view text, std::string_view word, std::set<std::string>* objects) {
  const std::string before = std::string(word) + " ";
  for (size_t at = text.find(before); at != std::string_view::npos; at = text.find(before, at + 1)) {
    const size_t digits = DigitsAt(text, at + before.size());
    if (digits > 0 && BeginsWord(text, at)) objects->emplace(text.substr(at, before.size() + digits));
  }
}

void AddKeys(std::string_view text, std::set<std::string>* objects) {
  constexpr std::string_view kBefore = "key \"";
  for (size_t at = text.find(kBefore); at != std::string_view::npos; at = text.find(kBefore, at + 1)) {
    const size_t end = text.find('"', at + kBefore.size());
    if (end == std::string_view::npos) return;
    objects->emplace(text.substr(at, end + 1 - at));
  }
}

}  // namespace

std::set<std::string> ObjectsIn(std::string_view text) {
  std::set<std::string> objects;
  for (const std::string_view word : kNumbered) AddNumbered(text, word, &objects);
  AddKeys(text, &objects);
  return objects;
}

std::set<std::string> ObjectsOf(const run::Violation& violation) {
  std::set<std::string> objects = ObjectsIn(violation.summary());
  for (const std::string& line : violation.evidence()) objects.merge(ObjectsIn(line));
  return objects;
}

bool TellsOperations(std::string_view object) {
  return object.starts_with("key ") || object.starts_with("snapshot ") || object.starts_with("restoration ");
}

bool Names(std::string_view text, std::string_view object) {
  if (object.starts_with("key ")) return text.find(object.substr(4)) != std::string_view::npos;
  for (size_t at = text.find(object); at != std::string_view::npos; at = text.find(object, at + 1)) {
    if (BeginsWord(text, at) && DigitsAt(text, at + object.size()) == 0) return true;
  }
  return false;
}

}  // namespace holdfast::report
