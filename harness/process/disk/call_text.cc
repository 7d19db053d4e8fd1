#include "harness/process/disk/call_text.h"

#include <iomanip>
#include <string>

#include "absl/strings/escaping.h"

namespace holdfast::process {
namespace {

void WriteName(std::ostream& text, const std::string& name) { text << std::quoted(absl::CEscape(name)) << ' '; }

void ReadName(std::istream& text, std::string* name) {
  std::string escaped;
  if (text >> std::quoted(escaped) && !absl::CUnescape(escaped, name)) text.setstate(std::ios::failbit);
}

}  // namespace

std::ostream& operator<<(std::ostream& text, const CallKind& kind) {
  WriteName(text, kind.program);
  WriteName(text, kind.shape);
  return text << static_cast<int>(kind.operation) << ' ' << kind.is_short << ' ';
}

std::ostream& operator<<(std::ostream& text, const CallCount& count) {
  return text << count.kind << count.count << ' ';
}

std::ostream& operator<<(std::ostream& text, const HeldCall& call) {
  WriteName(text, call.path);
  return text << call.kind << call.process << ' ' << call.offset << ' ';
}

std::ostream& operator<<(std::ostream& text, const PathsSeen& paths) {
  for (const auto* names : {&paths.looked_up, &paths.listed}) {
    text << names->size() << ' ';
    for (const std::string& name : *names) WriteName(text, name);
  }
  return text;
}

std::istream& operator>>(std::istream& text, PathsSeen& paths) {
  for (auto* names : {&paths.looked_up, &paths.listed}) {
    size_t count = 0;
    text >> count;
    for (std::string name; count > 0 && text; --count) {
      ReadName(text, &name);
      names->insert(name);
    }
  }
  return text;
}

std::istream& operator>>(std::istream& text, CallKind& kind) {
  ReadName(text, &kind.program);
  ReadName(text, &kind.shape);
  int operation = 0;
  text >> operation >> kind.is_short;
  kind.operation = static_cast<faults::DiskOperation>(operation);
  return text;
}

std::istream& operator>>(std::istream& text, CallCount& count) { return text >> count.kind >> count.count; }

std::istream& operator>>(std::istream& text, HeldCall& call) {
  ReadName(text, &call.path);
  return text >> call.kind >> call.process >> call.offset;
}

}  // namespace holdfast::process
