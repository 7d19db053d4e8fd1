// The folder of a campaign, which outlives the campaign and serves the next ones too:
//
//   campaign.json        the result, for programs: campaign.proto
//   summary.md           the result as Markdown, for a pull request
//   junit.xml            the result as tests, for continuous integration
//   report/index.html    the result as a page
//   findings/            a folder for each cause, see harness/campaign/findings/finding.h
//   found/               failing plans that are still being investigated
//   unknown/             plans that a judge could not decide
//   state                what the campaign needs to go on, see state_file.h
//
// Contract: a folder that is damaged, foreign, in use or from a newer version is refused and stays as it is. Save works
// on a full disk. The other files are whole or absent; they appear once there is room.
//
// A campaign that nobody wants to keep has a passing folder. Only its findings are written, to findings/ of the present
// directory.

#ifndef HARNESS_CAMPAIGN_CAMPAIGN_FOLDER_H_
#define HARNESS_CAMPAIGN_CAMPAIGN_FOLDER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/campaign/campaign.pb.h"
#include "harness/campaign/findings/finding.h"
#include "harness/campaign/state.pb.h"
#include "harness/campaign/state_file.h"

namespace holdfast::campaign {

struct FolderOptions {
  uint64_t bytes_max = uint64_t{5} << 30;
  // Writes report/index.html below the folder. May be empty.
  std::function<absl::Status(const Campaign& campaign, const std::string& folder)> write_report = nullptr;
};

class CampaignFolder {
 public:
  // Makes the folder if it does not exist. It may hold findings that `holdfast run --out` of older versions has put
  // there. Errors are one line that names the folder or the file.
  static absl::StatusOr<std::unique_ptr<CampaignFolder>> Open(const std::string& path, const FolderOptions& options);
  static std::unique_ptr<CampaignFolder> Passing();
  // Reads the state of a campaign that does not run, and changes nothing.
  static absl::StatusOr<StoredCampaign> Read(const std::string& path);

  // Returns whether the campaign outlives its process.
  bool is_kept() const { return state_ != nullptr; }
  // Empty: the present directory.
  const std::string& path() const { return path_; }
  // The state that the folder held when it was opened. Empty if it is new.
  const StoredCampaign& stored() const { return stored_; }

  absl::Status Save(const StoredCampaign& state);
  // Writes everything that is made from the result.
  absl::Status Publish(const Campaign& campaign);

  // Writes a finding below `part` ("findings", "found" or "unknown"), and returns its folder relative to path().
  absl::StatusOr<std::string> WriteFinding(const Finding& finding, const std::string& part);
  void Remove(const std::string& relative);
  // Returns whether the disk has room for a finding.
  bool HasRoom() const;
  // Deletes files until the folder is within its limit: first undecided plans, then the histories and backups of
  // findings, and those of causes that are gone first. What replays a cause is never deleted. Returns what was deleted,
  // in words; empty if nothing was.
  std::string MakeRoom(const Campaign& campaign);

 private:
  CampaignFolder(std::string path, FolderOptions options, std::unique_ptr<StateFile> state)
      : path_(std::move(path)), options_(std::move(options)), state_(std::move(state)) {}

  const std::string path_;
  const FolderOptions options_;
  const std::unique_ptr<StateFile> state_;  // null in a passing folder
  StoredCampaign stored_;
};

// Returns a path in the folder of a campaign, as commands take it.
std::string PathIn(const std::string& folder, const std::string& relative);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_CAMPAIGN_FOLDER_H_
