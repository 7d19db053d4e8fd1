#include "harness/report/report.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/campaign/text_file.h"
#include "harness/report/assets.h"
#include "harness/report/html.h"
#include "harness/report/page_parts.h"
#include "harness/report/sections.h"
#include "harness/report/wording.h"

namespace holdfast::report {
namespace {

namespace fs = std::filesystem;

std::vector<PageAsset> Scripts() { return {{kChartScript, kChartScriptHash}, {kPageScript, kPageScriptHash}}; }

}  // namespace

std::string RenderReport(const campaign::Campaign& campaign) {
  Html title;
  title.Text(VerdictWord(campaign.verdict()));
  if (!campaign.started().empty()) title.Write(", {}", Name(DayText(campaign.started())));
  Html html;
  AddHead(title, {{kPageStyle, kPageStyleHash}}, Scripts(), &html);
  html.Raw(
      "<body><a class=\"skip\" href=\"#causes\">Skip to the causes</a><header><p>Holdfast</p><nav "
      "aria-label=\"Sections\"><ul><li><a href=\"#causes\">Causes</a></li><li><a href=\"#exercised\">Exercised</a></li>"
      "<li><a href=\"#trend\">Trend</a></li>");
  if (!campaign.has_backups()) html.Raw("<li><a href=\"#recovery\">Recovery</a></li>");
  html.Raw("</ul></nav></header><main>");
  html.Add(campaign.has_script() ? ScriptSection(campaign.script()) : VerdictSection(campaign))
      .Add(CausesSection(campaign));
  if (campaign.has_backups()) {
    html.Add(BackupsSection(campaign.backups())).Add(TrendSection(campaign));
  } else {
    html.Add(CoverageSection(campaign)).Add(TrendSection(campaign)).Add(RecoverySection(campaign));
  }
  html.Add(AboutSection(campaign));
  html.Raw("</main><p id=\"announcement\" class=\"unseen\" role=\"status\"></p>");
  AddScripts(Scripts(), &html);
  return html.Raw("</body></html>\n").text();
}

absl::Status WriteReport(const campaign::Campaign& campaign, const std::string& directory) {
  const fs::path folder = fs::path(directory) / "report";
  std::error_code error;
  fs::create_directory(folder, error);
  if (error) return absl::UnavailableError(absl::StrCat(folder.string(), ": can't be made: ", error.message()));
  return campaign::ReplaceText(folder / "index.html", RenderReport(campaign));
}

}  // namespace holdfast::report
