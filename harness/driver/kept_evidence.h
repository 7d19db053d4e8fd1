// The folder `evidence` of a finding in a system behind a driver. Each file is there if the run had its content.
//
//   backup.tar.gz      the backup that was wrong, with all that its restore needs
//   expected.txt       the content that was expected: a line for each thing, with a tab between its name and its value
//   seen.txt           the content that was read
//   differences.txt    the lines of the two that differ
//   rows.diff          the rows behind the digests that differ
//   record.textproto   what was really done in the run: Record of driver.proto

#ifndef HARNESS_DRIVER_KEPT_EVIDENCE_H_
#define HARNESS_DRIVER_KEPT_EVIDENCE_H_

#include <string>

#include "absl/status/statusor.h"
#include "harness/cluster/system.h"
#include "harness/driver/host/live_system.h"

namespace holdfast::driver {

struct EvidenceOfRun {
  const Evidence& evidence;
  Record record;
  std::string backup;  // the path of the snapshot that the evidence names; may be empty
};
// Returns the path of a new folder in `parent`, or an empty one if there is nothing to keep or no room for it.
std::string WriteEvidence(EvidenceOfRun run, const std::string& parent, LiveSystem* system);

// InvalidArgument, with file and line: the record is damaged. NotFound: there is none.
absl::StatusOr<Record> ReadRecord(const std::string& folder);

// Does the work of System::RestoreEvidence, on a new cluster with these options.
absl::StatusOr<RestoredEvidence> RestoreKeptBackup(const std::string& folder, const LiveSystem::Options& options);

// Returns the system and its tools with their versions, such as "mongodb 8.3.7, mongodump 100.13.0".
std::string VersionsOf(const Description& description);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_KEPT_EVIDENCE_H_
