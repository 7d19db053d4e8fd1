#include "harness/campaign/findings/finding.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "harness/campaign/build_info.h"
#include "harness/campaign/findings/finding_text.h"
#include "harness/campaign/findings/shared_use.h"
#include "harness/campaign/output/result_text.h"
#include "harness/campaign/text_file.h"
#include "harness/plan/plan_text.h"

namespace holdfast::campaign {
namespace {

namespace fs = std::filesystem;

constexpr uint32_t kFormatVersion = 1;
constexpr size_t kNameBytesMax = 64;
constexpr int kNumberMax = 10'000;
constexpr const char* kPlanFile = "plan.textproto";
constexpr const char* kMinimalFile = "minimal.textproto";
constexpr const char* kHistoryFile = "history.jsonl";
constexpr const char* kTimelineFile = "timeline.txt";
constexpr const char* kVerdictFile = "verdict.json";
constexpr const char* kReadmeFile = "README.md";
constexpr const char* kScriptFile = "defect.sh";
constexpr const char* kReportFile = "report.md";

// Checker and seed, in letters that every shell and file system takes.
std::string NameOf(const Finding& finding) {
  const std::string checker = finding.result.violations().empty() ? VerdictText(finding.result.verdict())
                                                                  : finding.result.violations(0).checker();
  std::string name;
  for (const char c : absl::StrFormat("%s-%016x", checker, finding.plan.seed())) {
    const auto byte = static_cast<unsigned char>(c);
    name += std::isalnum(byte) ? static_cast<char>(std::tolower(byte)) : '-';
  }
  return name.substr(0, kNameBytesMax);
}

FindingRecord RecordOf(const Finding& finding) {
  FindingRecord record;
  record.set_format_version(kFormatVersion);
  record.set_found_by(finding.found_by);
  *record.mutable_build() = ThisBuild();
  record.set_verdict(finding.result.verdict());
  record.set_history_digest(DigestText(finding.result.history_digest()));
  record.set_final_draw(DigestText(finding.result.final_draw()));
  *record.mutable_violations() = finding.result.violations();
  *record.mutable_notes() = finding.result.notes();
  if (finding.minimal.has_crash_point()) *record.mutable_crash_point() = finding.minimal.crash_point();
  record.set_twice(finding.minimal.twice());
  record.set_is_minimal(finding.is_minimal);
  CopySystem(finding.minimal, &record);
  if (record.has_use()) *record.mutable_use() = SharedUse(record.use());
  record.set_repeats(finding.repeats);
  record.set_repeats_failed(finding.repeats_failed);
  *record.mutable_refused() = finding.result.refused();
  return record;
}

absl::StatusOr<std::string> RecordText(const FindingRecord& record) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.preserve_proto_field_names = true;
  std::string text;
  const auto status = google::protobuf::util::MessageToJsonString(record, &text, options);
  if (!status.ok()) return absl::InternalError(absl::StrCat("verdict.json: ", status.ToString()));
  return text;
}

std::string ReadmeText(const Finding& finding, const std::string& folder) {
  std::string text = absl::StrCat("# ", HeadlineText(finding.result), "\n\n");
  absl::StrAppend(&text, "Verdict: ", VerdictText(finding.result.verdict()), ". Found by: ", finding.found_by, ".\n");
  absl::StrAppend(&text, "Build: holdfast ", BuildText(ThisBuild()), ".\n");
  if (!finding.minimal.system().empty()) absl::StrAppend(&text, "System: ", finding.minimal.system(), ".\n");
  if (const std::string& older = finding.minimal.use().older(); !older.empty()) {
    absl::StrAppend(&text, "Two builds were mixed: --older=", older,
                    ". The end of timeline.txt says which one each node ran.\n");
  }
  for (const std::string& line : ResembledDefects(finding)) absl::StrAppend(&text, "It resembles ", line, ".\n");
  if (!finding.plan.bugs().empty()) {
    absl::StrAppend(&text, "Planted bugs:");
    for (const std::string& bug : finding.plan.bugs()) absl::StrAppend(&text, " ", bug);
    absl::StrAppend(&text, ".\n");
  }
  if (finding.minimal.has_crash_point()) {
    absl::StrAppend(&text, "Crash point: ", CrashPointText(finding.minimal.crash_point()),
                    ", counted since the cluster was up.\n");
  }
  if (finding.minimal.cluster() == PROCESSES) {
    const std::string repeats =
        absl::StrCat(": ", finding.repeats_failed, " of ", finding.repeats, " further runs failed in the same way");
    absl::StrAppend(&text, "Found in real processes, where no two runs are the same",
                    finding.repeats > 0 ? repeats : "", ". What is here is of the run that failed.\n");
    absl::StrAppend(&text, LimitsText(finding.result));
  }
  absl::StrAppend(&text, "The plan had ", finding.plan.steps_size(), " steps; minimal.textproto has ",
                  finding.minimal.plan().steps_size(),
                  finding.is_minimal ? ", and no smaller one that was tried fails in the same way.\n"
                                     : ". Smaller ones may fail, too: the search for them did not come to its end.\n");
  absl::StrAppend(&text, "\nReplay it:\n\n    holdfast replay ", folder, "\n\n");
  if (SharedUse(finding.minimal.use()).is_masked()) {
    text +=
        "Secrets in your commands are masked here. Outside of its campaign's folder, a replay needs the commands "
        "again.\n\n";
  }
  if (finding.minimal.cluster() == SIMULATION) {
    absl::StrAppend(&text, "See why it fails:\n\n    holdfast explain ", folder, "\n\n");
  }
  absl::StrAppend(&text, WithoutHoldfastText(finding.shown, finding.why_no_script, folder));
  absl::StrAppend(&text, "## What was found\n\n```\n", ViolationsText(finding.result), "```\n\n");
  if (const std::vector<std::string> output = CommandOutput(finding); !output.empty()) {
    const SystemUse use = SharedUse(finding.minimal.use());
    const std::string commands = use.recipe().empty()
                                     ? absl::StrCat("--save: ", use.save(), "\n--restore: ", use.restore())
                                     : "--recipe: " + use.recipe();
    absl::StrAppend(&text, "## Your commands\n\n```\n", commands, "\n", absl::StrJoin(output, "\n"), "\n```\n\n");
  }
  absl::StrAppend(&text, "## What is here\n\n");
  absl::StrAppend(
      &text, "- `plan.textproto`: the plan as it was found\n- `minimal.textproto`: the smallest plan that is known ",
      "to fail in the same way\n- `timeline.txt`: what happened when that one ran, a line for each event\n",
      "- `history.jsonl`: what its clients saw\n- `verdict.json`: verdict, evidence and digest\n");
  if (!finding.shown.report.empty())
    text += "- `report.md`: the draft of a report, to which `defect.sh` can be attached\n";
  if (std::error_code error; fs::exists(finding.result.evidence(), error)) {
    text += !finding.minimal.use().save().empty()
                ? "- `evidence/backup.tar.gz`: the repository as it was then, with all its data and without any masks\n"
                : "- `evidence/`: what was really sent, and where there are any, the backup that was wrong and the "
                  "content that "
                  "differs\n";
  }
  return text;
}

absl::Status WriteScript(const ShownDefect& shown, const std::string& folder) {
  absl::Status status = WriteText(fs::path(folder) / kScriptFile, shown.script);
  if (status.ok() && !shown.report.empty()) status = WriteText(fs::path(folder) / kReportFile, shown.report);
  return status;
}

absl::Status WriteFiles(const Finding& finding, const fs::path& folder, const std::string& final_path) {
  absl::StatusOr<std::string> record = RecordText(RecordOf(finding));
  if (!record.ok()) return record.status();
  const std::pair<const char*, std::string> files[] = {
      {kPlanFile, plan::PrintPlan(finding.plan)},
      {kMinimalFile, plan::PrintPlan(finding.minimal.plan())},
      {kHistoryFile, finding.result.history_jsonl()},
      {kTimelineFile, finding.result.timeline()},
      {kVerdictFile, *record},
      {kReadmeFile, ReadmeText(finding, final_path)},
  };
  if (!finding.shown.script.empty()) {
    if (absl::Status status = WriteScript(finding.shown, folder); !status.ok()) return status;
  }
  for (const auto& [name, text] : files) {
    if (absl::Status status = WriteText(folder / name, text); !status.ok()) return status;
  }
  // A finding without its evidence is better than none, and half a backup would mislead.
  std::error_code error;
  fs::copy(finding.result.evidence(), EvidenceIn(folder),
           fs::copy_options::overwrite_existing | fs::copy_options::recursive, error);
  if (error) fs::remove_all(EvidenceIn(folder), error);
  return absl::OkStatus();
}

// The first name that is not taken, and the folder moved there.
absl::StatusOr<std::string> Publish(const Finding& finding, const fs::path& temporary, const fs::path& directory) {
  for (int number = 1; number <= kNumberMax; ++number) {
    const fs::path path = directory / (number == 1 ? NameOf(finding) : absl::StrCat(NameOf(finding), "-", number));
    std::error_code error;
    if (fs::exists(path, error)) continue;
    if (absl::Status status = WriteFiles(finding, temporary, path.string()); !status.ok()) return status;
    fs::rename(temporary, path, error);
    if (!error) return path.string();
    if (!fs::exists(path)) return absl::UnavailableError(absl::StrCat(path.string(), ": ", error.message()));
  }
  return absl::ResourceExhaustedError(absl::StrCat(directory.string(), ": too many findings of one name"));
}

absl::StatusOr<FindingRecord> ReadRecord(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadText(path);
  if (!text.ok()) return text.status();
  FindingRecord record;
  const auto status = google::protobuf::util::JsonStringToMessage(*text, &record);
  if (!status.ok()) {
    std::string reason(status.message());
    for (char& c : reason) c = c == '\n' ? ' ' : c;
    return absl::InvalidArgumentError(absl::StrCat(path, ": ", reason));
  }
  if (record.format_version() != kFormatVersion) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": format_version ", record.format_version(),
                                                   " is not known; this binary reads ", kFormatVersion));
  }
  return record;
}

absl::Status CheckCrashPoint(const CrashPoint& point, const plan::Plan& plan, const std::string& path) {
  if (point.node() < 1 || point.node() > plan.shape().nodes()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": crash_point.node ", point.node(), " of ", plan.shape().nodes(), " nodes"));
  }
  if (point.ordinal() < 1) return absl::InvalidArgumentError(absl::StrCat(path, ": crash_point.ordinal counts from 1"));
  return point.has_then() ? CheckCrashPoint(point.then(), plan, path) : absl::OkStatus();
}

}  // namespace

Finding AsFound(const PendingFinding& failing) {
  return {.found_by = failing.found_by(),
          .plan = failing.trial().plan(),
          .minimal = failing.trial(),
          .result = failing.result()};
}

absl::StatusOr<std::string> WriteFinding(const Finding& finding, const std::string& directory) {
  std::error_code error;
  fs::create_directories(directory, error);
  if (error) return absl::UnavailableError(absl::StrCat(directory, ": ", error.message()));
  std::string temporary = (fs::path(directory) / ".unfinished-XXXXXX").string();
  if (mkdtemp(temporary.data()) == nullptr) {
    return absl::UnavailableError(absl::StrCat(directory, ": no folder can be made in it"));
  }
  fs::permissions(temporary,
                  fs::perms::owner_all | fs::perms::group_read | fs::perms::group_exec | fs::perms::others_read |
                      fs::perms::others_exec,
                  error);
  absl::StatusOr<std::string> path = Publish(finding, temporary, directory);
  if (!path.ok()) fs::remove_all(temporary, error);
  return path;
}

absl::Status AddScript(const ShownDefect& shown, const std::string& folder) {
  if (absl::Status status = WriteScript(shown, folder); !status.ok()) return status;
  const std::string path = fs::path(folder) / kReadmeFile;
  std::string readme = ReadText(path).value_or("");
  const size_t end = readme.find("\n## What was found");
  if (end == std::string::npos) return absl::OkStatus();
  const size_t begin =
      std::min({end, readme.find("\nThere is no script that"), readme.find("\nShow it without Holdfast")});
  return ReplaceText(path, readme.replace(begin + 1, end - begin, WithoutHoldfastText(shown, "", folder)));
}

std::string EvidenceIn(const std::string& folder) { return folder + "/evidence"; }

void RemoveEvidenceOfRun(const run::Result& result) {
  std::error_code error;
  if (fs::path(result.evidence()).filename().string().starts_with("evidence-"))
    fs::remove_all(result.evidence(), error);
}

absl::StatusOr<FindingRecord> ReadFindingRecord(const std::string& folder) {
  return ReadRecord(absl::StrCat(folder, "/", kVerdictFile));
}

run::Result RecordedResult(const FindingRecord& record) {
  run::Result result;
  result.set_verdict(record.verdict());
  *result.mutable_violations() = record.violations();
  return result;
}

absl::StatusOr<Trial> ReadFinding(const std::string& folder, const FindingRecord& record,
                                  const plan::Capabilities& system) {
  absl::StatusOr<plan::Plan> plan = plan::LoadPlan(absl::StrCat(folder, "/", kMinimalFile), system);
  if (!plan.ok()) return plan.status();
  Trial trial;
  *trial.mutable_plan() = *std::move(plan);
  trial.set_twice(record.twice());
  CopySystem(record, &trial);
  if (!record.has_crash_point()) return trial;
  const std::string record_path = absl::StrCat(folder, "/", kVerdictFile);
  if (absl::Status status = CheckCrashPoint(record.crash_point(), trial.plan(), record_path); !status.ok())
    return status;
  *trial.mutable_crash_point() = record.crash_point();
  return trial;
}

std::string WithoutHoldfastText(const ShownDefect& shown, const std::string& why_no_script, const std::string& folder) {
  if (shown.runs > 0) {
    return absl::StrCat("Show it without Holdfast", shown.on_ext4 ? ", as root, on a real ext4" : "",
                        "; the script did so in ", shown.shown, " of ", shown.runs, " runs:\n\n    bash ", folder, "/",
                        kScriptFile, "\n\n");
  }
  if (why_no_script.empty()) return "";
  return absl::StrCat("There is no script that shows it without Holdfast: ", why_no_script, ".\n\n");
}

std::string DigestText(uint64_t digest) { return absl::StrFormat("%016x", digest); }

}  // namespace holdfast::campaign
