#include "harness/campaign/campaign_folder.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "harness/campaign/campaign_json.h"
#include "harness/campaign/output/junit.h"
#include "harness/campaign/output/summary_text.h"
#include "harness/campaign/text_file.h"

namespace holdfast::campaign {
namespace {

namespace fs = std::filesystem;

constexpr const char* kStateName = "state";
constexpr const char* kJsonName = "campaign.json";
constexpr const char* kFindingParts[] = {"findings", "found", "unknown"};
// A finding of real processes can have a long history.
constexpr uint64_t kFindingBytesMax = 16 << 20;

std::vector<fs::path> EntriesOf(const fs::path& folder) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) entries.push_back(entry.path());
  std::sort(entries.begin(), entries.end());
  return entries;
}

// A campaign that was killed leaves folders and files that it had not finished writing.
void RemoveUnfinished(const fs::path& folder) {
  std::error_code error;
  for (const char* part : kFindingParts) {
    for (const fs::path& entry : EntriesOf(folder / part)) {
      if (absl::StartsWith(entry.filename().string(), ".unfinished-")) fs::remove_all(entry, error);
    }
  }
  for (const fs::path& entry : EntriesOf(folder)) {
    if (entry.extension() == ".new") fs::remove(entry, error);
  }
}

// Returns whether older versions have put the entry into the folder of --out.
bool IsOldFinding(const fs::path& entry) {
  std::error_code error;
  return fs::exists(entry / "verdict.json", error) || entry.filename() == "found";
}

// campaign.json is made from the state, but other programs rest on it: a campaign must not replace one that it can't
// read.
absl::Status CheckJson(const fs::path& file) {
  std::error_code error;
  if (!fs::exists(file, error)) return absl::OkStatus();
  return ParseCampaignJson(ReadText(file).value_or(""), file.string()).status();
}

absl::StatusOr<StoredCampaign> ParseState(const StateFile& file, const std::string& path) {
  StoredCampaign stored;
  if (stored.ParseFromString(file.content())) return stored;
  return absl::InvalidArgumentError(absl::StrCat(path, ": damaged: its content makes no sense"));
}

struct File {
  fs::path path;
  uint64_t bytes = 0;
  int rank = 0;  // those with the lowest one are deleted first
  fs::file_time_type written;
};

uint64_t SizeOf(const fs::path& folder) {
  uint64_t bytes = 0;
  std::error_code error;
  for (const auto& entry : fs::recursive_directory_iterator(folder, error)) {
    if (entry.is_regular_file(error)) bytes += entry.file_size(error);
  }
  return bytes;
}

int RankOf(Cause::State state) {
  switch (state) {
    case Cause::GONE:
      return 2;
    case Cause::KNOWN:
      return 3;
    case Cause::STILL_THERE:
      return 4;
    default:
      return 5;
  }
}

}  // namespace

std::string PathIn(const std::string& folder, const std::string& relative) {
  return (fs::path(folder) / relative).string();
}

absl::StatusOr<std::unique_ptr<CampaignFolder>> CampaignFolder::Open(const std::string& path,
                                                                     const FolderOptions& options) {
  std::error_code error;
  if (fs::exists(path, error) && !fs::is_directory(path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is not a folder"));
  }
  const bool existed = fs::exists(path, error);
  if (!existed) fs::create_directories(path, error);
  if (error) return absl::InvalidArgumentError(absl::StrCat(path, ": ", error.message()));
  const std::string state_path = (fs::path(path) / kStateName).string();
  const std::vector<fs::path> entries = EntriesOf(path);
  const bool has_state = std::find(entries.begin(), entries.end(), fs::path(state_path)) != entries.end();
  const auto foreign = std::ranges::find_if_not(entries, IsOldFinding);
  if (!has_state && foreign != entries.end()) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is not the folder of a campaign, since it holds ",
                                                   foreign->filename().string(), "; name a new or an empty folder"));
  }
  // A campaign that was killed while it made its first file has left nothing.
  const bool unfinished = has_state && entries.size() == 1 && StateFile::IsUnfinished(state_path);
  if (unfinished) fs::remove(state_path, error);
  if (!has_state || unfinished) {
    absl::StatusOr<std::unique_ptr<StateFile>> state = StateFile::Create(state_path);
    if (!state.ok() && !existed) fs::remove(path, error);
    if (!state.ok()) return state.status();
    return std::unique_ptr<CampaignFolder>(new CampaignFolder(path, options, *std::move(state)));
  }
  absl::StatusOr<std::unique_ptr<StateFile>> state = StateFile::Open(state_path, StateFile::Access::kWrite);
  if (!state.ok()) return state.status();
  absl::StatusOr<StoredCampaign> stored = ParseState(**state, state_path);
  if (!stored.ok()) return stored.status();
  if (absl::Status status = CheckJson(fs::path(path) / kJsonName); !status.ok()) return status;
  RemoveUnfinished(path);
  std::unique_ptr<CampaignFolder> folder(new CampaignFolder(path, options, *std::move(state)));
  folder->stored_ = *std::move(stored);
  return folder;
}

std::unique_ptr<CampaignFolder> CampaignFolder::Passing() {
  return std::unique_ptr<CampaignFolder>(new CampaignFolder("", {}, nullptr));
}

absl::StatusOr<StoredCampaign> CampaignFolder::Read(const std::string& path) {
  std::error_code error;
  const std::string state_path = (fs::path(path) / kStateName).string();
  if (!fs::is_directory(path, error)) return absl::NotFoundError(absl::StrCat(path, ": there is no such folder"));
  if (!fs::exists(state_path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is not the folder of a campaign"));
  }
  const absl::StatusOr<std::unique_ptr<StateFile>> state = StateFile::Open(state_path, StateFile::Access::kRead);
  if (!state.ok()) return state.status();
  return ParseState(**state, state_path);
}

absl::Status CampaignFolder::Save(const StoredCampaign& state) {
  return is_kept() ? state_->Save(state.SerializeAsString()) : absl::OkStatus();
}

absl::Status CampaignFolder::Publish(const Campaign& campaign) {
  if (!is_kept()) return absl::OkStatus();
  const fs::path folder(path_);
  const absl::StatusOr<std::string> json = CampaignJson(campaign);
  if (!json.ok()) return json.status();
  absl::Status status = ReplaceText((folder / kJsonName).string(), *json);
  status.Update(ReplaceText((folder / "junit.xml").string(), JunitXml(campaign)));
  status.Update(ReplaceText((folder / "summary.md").string(), MarkdownSummary(campaign)));
  if (options_.write_report) status.Update(options_.write_report(campaign, path_));
  return status;
}

absl::StatusOr<std::string> CampaignFolder::WriteFinding(const Finding& finding, const std::string& part) {
  const std::string where = is_kept() ? part : part == "found" ? "findings/found" : "findings";
  const absl::StatusOr<std::string> written = campaign::WriteFinding(finding, PathIn(path_, where));
  if (!written.ok()) return written.status();
  return absl::StrCat(where, "/", fs::path(*written).filename().string());
}

void CampaignFolder::Remove(const std::string& relative) {
  std::error_code error;
  if (relative.empty()) return;
  const fs::path path = PathIn(path_, relative);
  fs::remove_all(path, error);
  if (!is_kept()) fs::remove(path.parent_path(), error);  // unless it holds others
}

bool CampaignFolder::HasRoom() const {
  std::error_code error;
  const fs::space_info space = fs::space(path_, error);
  return error || space.available >= kFindingBytesMax;
}

std::string CampaignFolder::MakeRoom(const Campaign& campaign) {
  if (!is_kept()) return "";
  uint64_t bytes = SizeOf(path_);
  if (bytes <= options_.bytes_max) return "";
  std::map<std::string, int> ranks;  // by folder of a cause
  for (const Cause& cause : campaign.causes()) ranks[cause.folder()] = RankOf(cause.state());
  std::vector<File> files;
  const auto add = [&files](const fs::path& path, int rank) {
    std::error_code error;
    const uint64_t size = fs::is_directory(path, error) ? SizeOf(path) : fs::file_size(path, error);
    if (!error) files.push_back({path, size, rank, fs::last_write_time(path, error)});
  };
  for (const fs::path& folder : EntriesOf(fs::path(path_) / "unknown")) add(folder, 0);
  for (const fs::path& folder : EntriesOf(fs::path(path_) / "findings")) {
    const auto cause = ranks.find(absl::StrCat("findings/", folder.filename().string()));
    if (cause == ranks.end()) {
      add(folder, 1);
      continue;
    }
    for (const char* name : {"history.jsonl", "timeline.txt", "plan.textproto"}) add(folder / name, cause->second);
    add(fs::path(EvidenceIn(folder)) / "backup.tar.gz", cause->second);
  }
  // These findings still wait for their investigation, which needs no backup.
  for (const fs::path& folder : EntriesOf(fs::path(path_) / "found")) {
    add(fs::path(EvidenceIn(folder)) / "backup.tar.gz", RankOf(Cause::NEW));
  }
  std::sort(files.begin(), files.end(),
            [](const File& a, const File& b) { return a.rank != b.rank ? a.rank < b.rank : a.written < b.written; });
  size_t deleted = 0;
  for (; deleted < files.size() && bytes > options_.bytes_max; ++deleted) {
    std::error_code error;
    fs::remove_all(files[deleted].path, error);
    bytes -= std::min(bytes, files[deleted].bytes);
  }
  if (deleted == 0) return "";
  return absl::StrCat(
      "The folder reached its limit of ", options_.bytes_max >> 20, " MiB: ", deleted,
      " histories, backups and undecided plans were deleted, the oldest first. Every cause can still be replayed.");
}

}  // namespace holdfast::campaign
