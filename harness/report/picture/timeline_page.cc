#include "harness/report/picture/timeline_page.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/campaign/output/result_text.h"
#include "harness/check/inspection.h"
#include "harness/history/history.h"
#include "harness/report/assets.h"
#include "harness/report/html.h"
#include "harness/report/page_parts.h"
#include "harness/report/picture/assets.h"
#include "harness/report/picture/picture.h"

namespace holdfast::report {
namespace {

using nlohmann::ordered_json;
using run::TimelineEvent;

constexpr size_t kStoryCharactersMax = 3'000;

std::vector<PageAsset> Scripts() { return {{kD3Script, kD3ScriptHash}, {kTimelineScript, kTimelineScriptHash}}; }

// Returns when an event was handled, as far as the timeline tells.
int64_t TimeOf(int64_t event, const run::Result& result) {
  int64_t time_us = 0;
  for (const TimelineEvent& other : result.events()) {
    if (static_cast<int64_t>(other.event()) <= event) time_us = std::max(time_us, other.time_us());
  }
  return time_us;
}

// Returns a key or a value as the evidence writes it, but whole and without quotes.
std::string RowText(const std::string& bytes) {
  const std::string quoted = history::Quote(bytes, bytes.size());
  return quoted.substr(1, quoted.size() - 2);
}

ordered_json RowsJson(const TimelineEvent& event) {
  ordered_json rows = ordered_json::array();
  for (const TimelineEvent::Row& row : event.rows()) {
    if (event.kind() == TimelineEvent::ROWS) {
      rows.push_back({RowText(row.key()), RowText(row.value())});
    } else {
      rows.push_back({RowText(row.key()), RowText(row.value()), row.is_deleted(), row.delta()});
    }
  }
  return rows;
}

// The log of each tablet, how far each replica had applied it when, and the rows that inspections found.
ordered_json StatesJson(const run::Result& result) {
  std::map<uint32_t, std::map<uint64_t, const TimelineEvent*>> logs;
  ordered_json applied = ordered_json::array();
  ordered_json found = ordered_json::array();
  for (const TimelineEvent& event : result.events()) {
    if (event.kind() == TimelineEvent::APPLY) {
      logs[event.object()].emplace(event.index(), &event);
      applied.push_back({event.object(), event.node(), event.time_us(), event.index()});
    } else if (event.kind() == TimelineEvent::ROWS) {
      found.push_back({event.object(), event.node(), event.time_us(), event.index(), RowsJson(event)});
    }
  }
  ordered_json entries = ordered_json::array();
  for (const auto& [object, log] : logs) {
    for (const auto& [index, event] : log) {
      entries.push_back({object, index, event->entry(), event->snapshot(), event->had_no_effect(), RowsJson(*event)});
    }
  }
  return {{"log", std::move(entries)}, {"applied", std::move(applied)}, {"found", std::move(found)}};
}

std::string DataJson(const Explanation& explanation) {
  const run::Result& result = explanation.report.result();
  const Picture picture = PictureOf(result);
  ordered_json lanes = ordered_json::array();
  for (const Lane& lane : picture.lanes) lanes.push_back({lane.name, lane.is_evidence});
  ordered_json items = ordered_json::array();
  for (const Item& item : picture.items) {
    items.push_back({item.lane, KindName(item.kind), item.begin_us, item.end_us, item.text, item.is_evidence});
  }
  ordered_json shares = ordered_json::array();
  for (const Share& share : explanation.shares.moments) {
    shares.push_back({TimeOf(static_cast<int64_t>(share.event), result), share.failed, share.tried});
  }
  const ordered_json data = {
      {"begin", picture.begin_us},
      {"end", picture.end_us},
      {"lanes", std::move(lanes)},
      {"items", std::move(items)},
      {"decision", {TimeOf(explanation.decision.first_event, result), TimeOf(explanation.decision.last_event, result)}},
      {"shares", std::move(shares)},
      {"states", StatesJson(result)}};
  return data.dump(-1, ' ', /*ensure_ascii=*/true, ordered_json::error_handler_t::replace);
}

void AddSteps(const Explanation& explanation, Html* html) {
  html->Raw("<section><h2>The steps, and what happens without each</h2><ol class=\"steps\">");
  for (const StepEffect& effect : explanation.steps) {
    html->Raw("<li>").Text(effect.step).Raw("<br><span class=\"aside\">Without it ").Text(effect.without);
    html->Raw(".</span></li>");
  }
  html->Raw("</ol>");
  if (explanation.steps.empty()) html->Raw("<p>The plan has no steps: the cluster alone is enough.</p>");
  html->Raw("</section>");
}

void AddTimeline(Html* html) {
  html->Raw(
      "<section id=\"timeline\"><h2>Timeline</h2><p class=\"aside\">What the evidence names is coloured, and the time "
      "in which the failure was decided is shaded. Drag to move, turn the wheel to zoom, click for details.</p>"
      "<div class=\"tools\"><label>Search <input type=\"search\" id=\"search\" placeholder=\"a key, a snapshot, a "
      "probe\"></label><button type=\"button\" id=\"previous\">Previous</button><button type=\"button\" "
      "id=\"next\">Next</button><button type=\"button\" id=\"closer\">Closer</button><button type=\"button\" "
      "id=\"farther\">Farther</button><button type=\"button\" id=\"decision\">The decision</button><button "
      "type=\"button\" id=\"all\">All</button><span id=\"matches\" class=\"aside\" role=\"status\"></span></div>"
      "<canvas id=\"canvas\" tabindex=\"0\" role=\"img\" aria-label=\"Timeline of clients, nodes and replicas. The "
      "buttons above step from event to event; what is chosen is described below.\"></canvas>"
      "<p id=\"chosen\" aria-live=\"polite\">Nothing is chosen yet.</p>"
      "<h3 id=\"state-title\">Rows</h3><div class=\"wide\" tabindex=\"0\" role=\"region\" "
      "aria-labelledby=\"state-title\"><table class=\"plain\" id=\"state\"></table></div></section>");
}

void AddDecision(const Explanation& explanation, Html* html) {
  html->Raw("<section><h2>When it was decided</h2><p>Between events ");
  html->Count(static_cast<uint64_t>(explanation.decision.first_event)).Raw(" and ");
  html->Count(static_cast<uint64_t>(explanation.decision.last_event)).Raw(" of ").Count(explanation.report.events());
  html->Raw(".</p><ul class=\"events\">");
  for (const TimelineEvent* event : EventsOfDecision(explanation)) {
    html->Raw("<li>").Text(absl::StrFormat("%.6f s  %s", static_cast<double>(event->time_us()) / 1e6, event->text()));
    html->Raw("</li>");
  }
  html->Raw("</ul>");
  if (!explanation.shares.differences.empty()) html->Raw("<ul>");
  for (const std::string& difference : explanation.shares.differences) {
    html->Raw("<li>").Text(difference).Raw("</li>");
  }
  if (!explanation.shares.differences.empty()) html->Raw("</ul>");
  html->Raw("</section>");
}

}  // namespace

std::string TimelinePage(const Explanation& explanation) {
  const std::string headline = campaign::HeadlineText(explanation.report.result());
  Html title;
  title.Text(headline);
  Html html;
  AddHead(title, {{kPageStyle, kPageStyleHash}, {kTimelineStyle, kTimelineStyleHash}}, Scripts(), &html);
  html.Raw("<body><header><p>Holdfast</p></header><main>");
  html.Raw("<section class=\"verdict\"><h1><span>").Text(headline).Raw("</span></h1>");
  html.Raw("<p class=\"story\">").Text(explanation.story, kStoryCharactersMax).Raw("</p></section>");
  AddTimeline(&html);
  html.Raw("<section class=\"evidence\"><h2>Evidence</h2><ul>");
  for (const std::string& line : explanation.report.result().violations(0).evidence()) {
    html.Raw("<li>").Text(line, kStoryCharactersMax).Raw("</li>");
  }
  html.Raw("</ul></section>");
  AddSteps(explanation, &html);
  if (HasDecision(explanation)) AddDecision(explanation, &html);
  html.Raw("</main><details class=\"aside\"><summary>Licence of D3, which draws the timeline</summary><pre>");
  html.WholeText(kD3Licence).Raw("</pre></details>");
  // As text, and not as a script: then the page's policy need not allow it, and no value can end the element.
  html.Raw("<div id=\"data\" hidden>").WholeText(DataJson(explanation)).Raw("</div>");
  AddScripts(Scripts(), &html);
  return html.Raw("</body></html>\n").text();
}

}  // namespace holdfast::report
