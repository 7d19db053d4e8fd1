// The flags of commands that run a campaign, and the campaign itself: `holdfast run` and `holdfast nightly` differ in
// their stages and in what they print.

#ifndef HARNESS_CLI_CAMPAIGN_FLAGS_H_
#define HARNESS_CLI_CAMPAIGN_FLAGS_H_

#include <CLI/CLI.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "harness/campaign/campaign.h"
#include "harness/campaign/campaign_folder.h"
#include "harness/campaign/options.h"
#include "harness/cli/exit_code.h"
#include "harness/cli/system_options.h"

namespace holdfast::cli {

// The default time for minimising in other systems, where each run takes seconds.
inline constexpr int64_t kSystemMinimizeMsMax = 600'000;

struct CampaignFlags {
  campaign::Options options;  // what the flags say of the runs; the other fields are completed into it
  std::string duration;
  std::optional<uint64_t> seed;
  std::vector<std::string> bugs;
  std::vector<std::string> pinned;  // NAME=VALUE
  SystemFlags system;
  std::string folder;  // empty: nothing but findings is kept
  bool resume = false;
  std::string known_file;
  uint64_t memory_mib = 2048;
  uint64_t disk_mib = 5120;
  campaign::Progress::Where where = campaign::Progress::Where::kEverywhere;
};

// --plans, --duration, --seed, --profile, --bug, --minimize-seconds, --repeat, --jobs and --plan-timeout; --resume,
// --shard, --known, --memory-limit and --disk-limit, which concern the folder; and those of the system.
void AddCampaignFlags(CLI::App* command, CampaignFlags* flags);
// --known.
void AddKnownOption(CLI::App* command, std::string* file);

// Puts what the flags say together into `options`, and checks it. With --resume, the settings of the campaign in
// `folder` count. A user's commands are rehearsed, but nothing is made.
absl::Status Complete(const CLI::App& command, CampaignFlags* flags);

absl::StatusOr<campaign::KnownCauses> LoadKnownCauses(const std::string& file);
campaign::FolderOptions FolderOptionsOf(uint64_t disk_mib);
ExitCode ExitCodeOf(campaign::Campaign::Verdict verdict);

// Runs a campaign in its folder, from the completed flags to the exit status. `print` gets the settings of the
// campaign, which may have begun earlier, and may fail if it writes files.
int RunCampaign(CampaignFlags flags, const std::function<absl::Status(campaign::RunningCampaign*)>& stages,
                const std::function<absl::Status(const campaign::Campaign&, const campaign::Settings&)>& print);

}  // namespace holdfast::cli

#endif  // HARNESS_CLI_CAMPAIGN_FLAGS_H_
