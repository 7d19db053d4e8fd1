// The text of a defect script while it is written, and the lines that the driver has for requests.
//
// All parts of the writer (script_*.h) append to one such text, so each line can use the functions of the shell that
// the lines before it have defined. Each part is given the parts that it builds on, which outlive it.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_TEXT_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_TEXT_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "harness/driver/reproducer/defect_script.h"

namespace holdfast::driver {

class ScriptText {
 public:
  ScriptText(const DefectScript& defect, LiveSystem* system) : defect_(defect), system_(*system) {}

  const DefectScript& defect() const { return defect_; }
  LiveSystem& system() const { return system_; }
  const std::string& definitions() const { return definitions_; }
  const std::string& text() const { return text_; }

  // Puts functions of the shell before all steps, unless the same text is there already.
  void Define(const std::string& functions);
  void Append(const std::string& text) { text_ += text; }
  void Line(const std::string& line);
  void Title(const std::string& title);
  // Returns a time of the plan as the argument of `sleep`.
  std::string Seconds(uint64_t us) const;

  // Returns the driver's lines for a request, or nullopt if it has none. It defines the functions that they need.
  std::optional<ScriptLines> LinesFor(const Request& request, uint32_t node = 0);
  std::optional<ScriptLines> LinesFor(const Script& wanted);
  // Defines a function that makes the request. Returns false if the driver has no lines for it.
  bool DefineFunction(const std::string& name, const Request& request);

  // Returns the text as one word of the shell.
  static std::string Quoted(const std::string& word);

 private:
  const DefectScript& defect_;
  LiveSystem& system_;
  std::string definitions_;
  std::string text_;
  std::set<std::string> defined_;
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_TEXT_H_
