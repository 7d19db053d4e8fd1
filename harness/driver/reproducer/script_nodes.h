// The servers of a defect script: the functions that start them, and the faults that stop them.
//
// This class knows which nodes are up or paused at the end of the text that was written so far.

#ifndef HARNESS_DRIVER_REPRODUCER_SCRIPT_NODES_H_
#define HARNESS_DRIVER_REPRODUCER_SCRIPT_NODES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "harness/driver/reproducer/script_text.h"

namespace holdfast::driver {

class ScriptNodes {
 public:
  explicit ScriptNodes(ScriptText* script);

  const std::vector<Place>& places() const { return places_; }
  // Returns the numbers of all nodes, for a loop of the shell.
  std::string Nodes() const;
  // Returns a node that runs.
  uint32_t NodeForRequests() const;
  uint32_t NodeOf(const fault::Target& target) const;

  // Defines server_N and ready_N, unless they are defined in the same way already.
  absl::Status DefineServer(uint32_t n, bool restored);
  // `prepares` is set for the first start. REQUIRES: no node is up.
  void StartAll(bool prepares);
  void StopAll();
  // Starts the nodes that are down, and ends the script with the defect if one of them ends. REQUIRES: is_recorded.
  void StartOrFail(const std::string& sentence);
  // Unimplemented: the fault is no pause, crash or restart.
  absl::Status AddFault(const fault::Fault& fault);
  void EndFaults();

 private:
  absl::Status DefineFromLines(const Request& node);
  // Takes the server as the driver starts it for Holdfast.
  absl::Status DefineFromCommand(const Request& node);
  // Nodes may start in another way after a restore, so that a later definition stands among the steps.
  void Redefine(const std::string& function, std::string* defined);
  // Defines run_in, which runs a program in a node's directory. Root does so as the user that the system wants.
  void DefineLauncher(const std::string& user);
  void DefineReadiness(uint32_t n, const NodeCommand::Ready& ready);
  void Resume(uint32_t n);
  void Signal(uint32_t n, const std::string& signal);
  void Restart(uint32_t n);

  ScriptText& script_;
  const DefectScript& defect_ = script_.defect();
  std::vector<Place> places_;
  std::map<uint32_t, std::string> servers_;  // the functions that are defined now, by node
  std::map<uint32_t, std::string> checks_;   // likewise
  std::set<uint32_t> up_;
  std::set<uint32_t> paused_;
  bool has_setup_ = false;  // the driver has lines for it
};

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_SCRIPT_NODES_H_
