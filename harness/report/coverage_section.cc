#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "harness/campaign/campaign_json.h"
#include "harness/report/page_parts.h"
#include "harness/report/sections.h"
#include "harness/report/wording.h"

namespace holdfast::report {
namespace {

using campaign::Campaign;
using campaign::Coverage;

constexpr int kPhasesMax = 16;
constexpr int kFaultsMax = 32;
constexpr size_t kHeaderCharactersMax = 24;  // of the heat map, whose columns are narrow
constexpr int kNamedPairsMax = 6;
constexpr int kProbesMax = 200;
constexpr int kProfilesRowsMax = 64;

using Names = google::protobuf::RepeatedPtrField<std::string>;

// The data of the heat map: a row for each fault, a column for each phase.
struct Matrix {
  std::vector<std::string> faults;
  std::vector<std::string> phases;
  std::map<std::pair<std::string, std::string>, uint64_t> times;  // by fault and phase, also those that never met
};

std::vector<std::string> FirstOf(const Names& names, int count) {
  return {names.begin(), names.begin() + std::min(names.size(), count)};
}

Matrix MatrixOf(const Coverage& coverage) {
  Matrix matrix{FirstOf(coverage.faults(), kFaultsMax), FirstOf(coverage.phases(), kPhasesMax), {}};
  for (const std::string& fault : matrix.faults) {
    for (const std::string& phase : matrix.phases) matrix.times[{fault, phase}] = 0;
  }
  for (const Coverage::Cell& cell : coverage.cells()) {
    const auto found = matrix.times.find({cell.fault(), cell.phase()});
    if (found != matrix.times.end()) found->second += WholeNumber(cell.times());
  }
  return matrix;
}

// The depth of a cell's colour, 1 to 5, by order of magnitude: a phase that lasts long meets thousands of times more
// faults.
int DepthOf(uint64_t times, uint64_t times_max) {
  constexpr int kDepths = 5;
  if (times_max <= 1) return 1;
  const double share = std::log(static_cast<double>(times)) / std::log(static_cast<double>(times_max));
  return std::min(kDepths, 1 + static_cast<int>(share * kDepths));
}

void AddCell(uint64_t times, uint64_t times_max, Html* html) {
  if (times == 0) {
    html->Raw("<td class=\"never\">0</td>");
    return;
  }
  html->Write("<td class=\"depth-{}\"><span class=\"exact\">{}</span><span class=\"rounded\">{}</span></td>",
              DepthOf(times, times_max), times, Rounded(times));
}

void AddPairsSentence(const Matrix& matrix, Html* html) {
  Html missed;
  size_t missed_count = 0;
  for (const auto& [pair, times] : matrix.times) {
    if (times > 0) continue;
    missed.Write("{}{} while {}", ++missed_count > 1 ? "; " : "", Name(pair.first), Name(pair.second));
  }
  if (missed_count == 0) {
    html->Raw("<p>Every kind of fault met every phase of a snapshot’s life.</p>");
    return;
  }
  html->Write("<p><strong>{} of {}</strong> of fault and phase were reached.", matrix.times.size() - missed_count,
              Counted(matrix.times.size(), "pair"));
  if (missed_count <= kNamedPairsMax) {
    html->Write(" Never: {}.</p>", missed);
  } else {
    html->Raw(" The others have a 0 in a dashed frame.</p>");
  }
}

void AddHeatMap(const Coverage& coverage, Html* html) {
  const Matrix matrix = MatrixOf(coverage);
  if (matrix.times.empty()) {
    html->Raw("<p>No fault was counted.</p>");
    return;
  }
  AddPairsSentence(matrix, html);
  uint64_t times_max = 0;
  for (const auto& [pair, times] : matrix.times) times_max = std::max(times_max, times);
  html->Raw(
      "<div class=\"wide\" role=\"region\" tabindex=\"0\" aria-labelledby=\"heat-title\"><table "
      "class=\"heat\"><caption "
      "id=\"heat-title\">How often each kind of fault met each phase; the stronger the colour, the more "
      "often</caption><thead><tr><th scope=\"col\">Fault</th>");
  for (const std::string& phase : matrix.phases) {
    html->Write("<th scope=\"col\"><span>{}</span></th>", Short{phase, kHeaderCharactersMax});
  }
  html->Raw("</tr></thead><tbody>");
  for (const std::string& fault : matrix.faults) {
    html->Write("<tr><th scope=\"row\">{}</th>", Short{fault, kHeaderCharactersMax});
    for (const std::string& phase : matrix.phases) AddCell(matrix.times.at({fault, phase}), times_max, html);
    html->Raw("</tr>");
  }
  html->Raw("</tbody></table></div>");
  if (coverage.phases_size() > kPhasesMax || coverage.faults_size() > kFaultsMax) {
    html->Raw("<p class=\"aside\">The table is larger than this page can show; campaign.json has all of it.</p>");
  }
}

void AddCommands(const Coverage& coverage, Html* html) {
  constexpr int kCommandsMax = 200;
  if (coverage.commands().empty()) return;
  const int phases = std::min(coverage.command_phases_size(), kFaultsMax);
  html->Write(
      "<h3>Native commands</h3><p><strong>{} of {}</strong> of command and phase were reached. New plans prefer the "
      "others.</p>",
      static_cast<uint64_t>(campaign::CommandPairsMet(coverage)),
      Counted(static_cast<uint64_t>(coverage.commands_size()) * coverage.command_phases_size(), "pair"));
  uint64_t times_max = 0;
  for (const Coverage::Command& command : coverage.commands()) {
    for (const double times : command.times()) times_max = std::max(times_max, WholeNumber(times));
  }
  html->Raw(
      "<details><summary id=\"commands-title\">How often each command met each phase of a backup, admin operation and "
      "fault</summary>"
      "<div class=\"wide\" role=\"region\" tabindex=\"0\" aria-labelledby=\"commands-title\"><table "
      "class=\"heat\"><thead><tr><th scope=\"col\">Command</th>");
  for (int i = 0; i < phases; ++i) {
    html->Write("<th scope=\"col\"><span>{}</span></th>", Short{coverage.command_phases(i), kHeaderCharactersMax});
  }
  html->Raw("</tr></thead><tbody>");
  for (int row = 0; row < coverage.commands_size() && row < kCommandsMax; ++row) {
    const Coverage::Command& command = coverage.commands(row);
    html->Write("<tr><th scope=\"row\">{}</th>", Short{command.name(), kHeaderCharactersMax});
    for (int i = 0; i < phases; ++i)
      AddCell(i < command.times_size() ? WholeNumber(command.times(i)) : 0, times_max, html);
    html->Raw("</tr>");
  }
  html->Raw("</tbody></table></div></details>");
}

void AddNames(const Names& names, Html* html) {
  html->Raw("<ul class=\"names\">");
  for (int i = 0; i < names.size() && i < kProbesMax; ++i) html->Write("<li>{}</li>", Name(names[i]));
  if (names.size() > kProbesMax) html->Write("<li>and {} more</li>", names.size() - kProbesMax);
  html->Raw("</ul>");
}

void AddPairs(const Coverage& coverage, Html* html) {
  if (coverage.pairs_possible() == 0) return;
  html->Write(
      "<h3>Phases and disturbances</h3><p><strong>{} of {}</strong> of a probe and a fault or request were reached. "
      "New "
      "plans prefer the others.</p>",
      uint64_t{coverage.pairs_met()}, Counted(coverage.pairs_possible(), "pair"));
  if (coverage.pairs_never_met().empty()) return;
  html->Raw("<details><summary>The first pairs that were never reached</summary>");
  AddNames(coverage.pairs_never_met(), html);
  html->Raw("</details>");
}

// Rare ones first, since they are what the next campaign may miss.
void AddReachedProbes(const Coverage& coverage, Html* html) {
  std::vector<const Coverage::Probe*> probes;
  for (const Coverage::Probe& probe : coverage.probes()) probes.push_back(&probe);
  std::stable_sort(probes.begin(), probes.end(),
                   [](const auto* left, const auto* right) { return left->times() < right->times(); });
  if (probes.size() > kProbesMax) probes.resize(kProbesMax);
  html->Raw("<details><summary>Probes that were reached, rare ones first</summary>");
  BeginTable("Probes that were reached", {{"Probe", false}, {"Times"}}, html);
  for (const Coverage::Probe* probe : probes) {
    html->Write("<tr><th scope=\"row\"><code>{}</code></th><td class=\"number\">{}</td></tr>", Name(probe->name()),
                WholeNumber(probe->times()));
  }
  EndTable(html);
  html->Raw("</details>");
}

void AddProbes(const Coverage& coverage, Html* html) {
  const uint64_t never = coverage.probes_never_reached_size();
  const uint64_t all = never + coverage.probes_size();
  if (all == 0) return;
  html->Raw("<div><h3>Probes never reached</h3><p>");
  if (never == 0) {
    html->Write("None: all {} were reached. ", Counted(all, "probe"));
  } else {
    html->Write("<strong>{} of {}</strong>. ", never, Counted(all, "probe"));
  }
  html->Raw("<span class=\"aside\">A probe is a named point in the code of the system under test.</span></p>");
  if (never > 0) AddNames(coverage.probes_never_reached(), html);
  if (coverage.probes_size() > 0) AddReachedProbes(coverage, html);
  html->Raw("</div>");
}

void AddProfiles(const Campaign& campaign, Html* html) {
  if (campaign.profiles().empty()) return;
  html->Raw("<div><h3>Plans by profile</h3>");
  BeginTable("Plans by profile", {{"Profile", false}, {"Plans"}, {"Failed"}, {"Undecided"}, {"Vacuous"}}, html);
  for (int i = 0; i < campaign.profiles_size() && i < kProfilesRowsMax; ++i) {
    const campaign::Profile& profile = campaign.profiles(i);
    html->Write("<tr><th scope=\"row\">{}</th>", Name(profile.name()));
    for (const uint32_t number : {profile.plans(), profile.failed(), profile.unknown(), profile.vacuous()}) {
      html->Write("<td class=\"number\">{}</td>", number);
    }
    html->Raw("</tr>");
  }
  EndTable(html);
  html->Raw("<p class=\"aside\">Undecided: a judge reached its limit. ");
  html->Raw("Vacuous: nothing worth judging happened.</p></div>");
}

}  // namespace

Html CoverageSection(const Campaign& campaign) {
  const Coverage& coverage = campaign.coverage();
  Html html;
  html.Raw(
      "<section id=\"exercised\" aria-labelledby=\"exercised-title\"><h2 id=\"exercised-title\">What was "
      "exercised</h2>");
  AddHeatMap(coverage, &html);
  AddPairs(coverage, &html);
  AddCommands(coverage, &html);
  if (!coverage.missed().empty()) {
    html.Raw("<h3>Demanded and not reached</h3><p>The profiles of this campaign ask for these:</p>");
    AddNames(coverage.missed(), &html);
  }
  html.Raw("<div class=\"pair\">");
  AddProbes(coverage, &html);
  AddProfiles(campaign, &html);
  html.Raw("</div>");
  if (!coverage.not_watched().empty()) {
    html.Raw("<h3>Not watched</h3><p>The system under test does not show these, so no judge looked at them:</p>");
    AddNames(coverage.not_watched(), &html);
  }
  return html.Raw("</section>");
}

}  // namespace holdfast::report
