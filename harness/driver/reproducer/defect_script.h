// A shell script that tells a story (story.h), and shows a defect of a system without Holdfast.
//
// The script starts the servers on 127.0.0.1 and carries out the scenes one after the other, with the commands that the
// driver names for them. It needs no model of the data: it runs the same command twice and compares the output, where
// both must be equal: the data of a restored cluster and that at its snapshot, the data before and after a fault, the
// data of all nodes, what the watches of all nodes have reported. Its exit status is 1 if they differ, 0 if not, and
// 125 if it can't run, as `git bisect run` expects it. With --control it leaves out the scene that matters.

#ifndef HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_H_
#define HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/driver/host/live_system.h"
#include "harness/driver/reproducer/story.h"
#include "harness/plan/plan.pb.h"

namespace holdfast::driver {

struct DefectScript {
  std::string headline;   // one line
  std::string directory;  // which the script makes and removes
  std::string programs;   // the folder with the system's programs; empty: they are in PATH
  const plan::Plan& plan;
  Story story = {};
  std::optional<size_t> matters = {};    // the position of the scene that the control leaves out
  bool is_cut_short = false;             // the reduction of the story did not come to its end
  bool is_recorded = false;              // the scenes are acts, and no steps
  std::string kind = {};                 // then, of the things that are compared; empty: a tool or a server fails
  uint32_t own_commands = 0;             // clients that send them, as in plans
  std::vector<std::string> shown_names;  // as Cluster::ShownNames, of the system's present places
  bool compares_watches = false;         // the defect shows in watches; otherwise, in rows
  bool compares_consumers = false;       // the defect shows in what consumers get
  bool compares_contents = false;        // the defect shows in what snapshots contain besides rows
  bool repeats_snapshots = false;        // a snapshot during a load is taken again and again until the load ends
  bool takes_power = false;              // nodes lose their power on a real ext4; otherwise they are only killed
  int64_t speed = 1;                     // how many times faster than real time the plan's gaps pass
  uint32_t leader = 1;                   // the node that stands for the leader in the plan's targets
};

struct WrittenScript {
  std::string text;
  std::string steps;   // its part after the definitions
  uint32_t holds = 0;  // at how many moments the driver can hold its backups
};

// Returns the script. REQUIRES: the system has no private network. Unimplemented: the driver has no command
// for something that the defect needs, or the plan cuts links, which a script can't do.
absl::StatusOr<WrittenScript> WriteDefectScript(const DefectScript& defect, LiveSystem* system);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_REPRODUCER_DEFECT_SCRIPT_H_
