#include <algorithm>

#include "harness/report/page_parts.h"
#include "harness/report/sections.h"

namespace holdfast::report {
namespace {

using campaign::Backups;

constexpr int kBackupRowsMax = 64;

void AddBackupRows(const google::protobuf::RepeatedPtrField<Backups::Row>& rows, Html* html) {
  for (int i = 0; i < std::min(rows.size(), kBackupRowsMax); ++i) {
    const Backups::Row::State state = rows[i].state();
    const Markup style = state == Backups::Row::HELD     ? Markup("held")
                         : state == Backups::Row::FAILED ? Markup("failed")
                                                         : Markup("aside");
    html->Write("<tr><th scope=\"row\">{}</th><td class=\"{}\">{}</td></tr>", Name(rows[i].name()), style,
                rows[i].text());
  }
  EndTable(html);
}

}  // namespace

Html ScriptSection(const campaign::ScriptVerdict& verdict) {
  Html html;
  html.Write("<section class=\"script\"><h1>{}</h1><p class=\"aside\">{}</p>", verdict.headline(), verdict.setting());
  for (const campaign::ScriptVerdict::Mistake& mistake : verdict.mistakes()) {
    const std::string line = mistake.line() == 0 ? "" : ":" + std::to_string(mistake.line());
    html.Write(
        "<article><h2><code>{}{}</code> {}</h2><p>{}</p><p><strong>{}</strong></p><p class=\"aside\">{}</p></article>",
        mistake.file(), line, mistake.title(), mistake.cost(), mistake.remedy(), mistake.code());
  }
  for (const std::string& note : verdict.notes()) html.Write("<p>{}</p>", note);
  return html.Raw("</section>");
}

Html BackupsSection(const Backups& backups) {
  Html html;
  html.Raw(
      "<section id=\"exercised\" class=\"backups\" aria-labelledby=\"exercised-title\"><h2 id=\"exercised-title\">What "
      "was tested</h2>");
  BeginTable("What comes back after a restore", {{"What comes back", false}, {"Result", false}}, &html);
  AddBackupRows(backups.objects(), &html);
  BeginTable("Situations of backups and restores", {{"Situation", false}, {"Result", false}}, &html);
  AddBackupRows(backups.situations(), &html);
  return html.Write("<p>{}</p></section>", backups.times());
}

}  // namespace holdfast::report
