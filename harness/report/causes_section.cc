#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/report/page_parts.h"
#include "harness/report/sections.h"
#include "harness/report/wording.h"

namespace holdfast::report {
namespace {

using campaign::Cause;
using Causes = std::vector<const Cause*>;

// So many new and still open causes show their steps at once; the others show them on a click, so that the page can be
// scanned.
constexpr size_t kOpenCauses = 6;
constexpr int kStepsAtOnce = 10;  // further ones are shown on a click
constexpr int kStepsMax = 60;
constexpr int kEvidenceMax = 30;
constexpr int kProfilesMax = 12;
constexpr size_t kLinkBytesMax = 1000;
// Past the first size, a cause is a line with its command; past the second one, causes are only counted.
constexpr size_t kWholeCausesBytesMax = 2'000'000;
constexpr size_t kCausesBytesMax = 2'600'000;

// Returns the link to a file of a finding, seen from report/index.html; empty if the folder lies outside of the
// campaign's folder.
std::string LinkTo(const std::string& folder, const std::string& file) {
  if (folder.empty() || folder.size() > kLinkBytesMax || folder[0] == '/' ||
      absl::StrContains(absl::StrCat("/", folder, "/"), "/../")) {
    return "";
  }
  std::string link = "../";
  for (const char c : absl::StrCat(folder, "/", file)) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || absl::StrContains("-._~/", c)) {
      link += c;
    } else {
      absl::StrAppendFormat(&link, "%%%02X", byte);
    }
  }
  return link;
}

// Appends the lines from number `begin` on and before number `end`.
void AddLines(const google::protobuf::RepeatedPtrField<std::string>& lines, int begin, int end, Html* html) {
  for (int i = begin; i < lines.size() && i < end; ++i) html->Write("<li>{}</li>", lines[i]);
}

void AddRest(int lines, int shown, Html* html) {
  if (lines > shown) html->Write("<p class=\"aside\">{} more are in the folder of the finding.</p>", lines - shown);
}

void AddSteps(const Cause& cause, Html* html) {
  const uint64_t steps = cause.steps_size();
  if (steps == 0) {
    html->Raw("<h5>It fails without any step</h5>");
    return;
  }
  html->Write("<h5>{}", steps == 1           ? "1 step is enough"
                        : cause.is_minimal() ? Counted(steps, "step") + " are enough"
                                             : Counted(steps, "step"));
  if (cause.steps_found() > steps) html->Write("<span class=\"aside\">, of {}</span>", cause.steps_found());
  if (!cause.is_minimal()) html->Raw("<span class=\"aside\">; fewer may be enough</span>");
  html->Raw("</h5><ol class=\"steps\">");
  // One step more is shown rather than a control that takes the same room.
  const int at_once = cause.steps_size() <= kStepsAtOnce + 1 ? cause.steps_size() : kStepsAtOnce;
  AddLines(cause.steps(), 0, at_once, html);
  html->Raw("</ol>");
  if (at_once == cause.steps_size()) return;
  html->Write("<details><summary>{}</summary><ol class=\"steps\" start=\"{}\">",
              Counted(cause.steps_size() - at_once, "more step"), at_once + 1);
  AddLines(cause.steps(), at_once, kStepsMax, html);
  html->Raw("</ol>");
  AddRest(cause.steps_size(), kStepsMax, html);
  html->Raw("</details>");
}

void AddReplay(const Cause& cause, Html* html) {
  if (cause.replay().empty()) {
    html->Raw("<p class=\"aside\">Its finding was deleted to make room, so nothing is left to replay.</p>");
  } else {
    AddCommand(cause.replay(), absl::StrCat("Copy the command that replays ", cause.id()), html);
  }
}

void AddHistory(const Cause& cause, Html* html) {
  if (cause.times_seen() > 0) {
    html->Write("{} failed by it", Counted(cause.times_seen(), "plan"));
    const int profiles = std::min(cause.profiles_size(), kProfilesMax);
    for (int i = 0; i < profiles; ++i) {
      html->Write("{}{}",
                  i > 0                        ? ", "
                  : cause.profiles_size() == 1 ? ", of profile "
                                               : ", of profiles ",
                  Name(cause.profiles(i)));
    }
    if (cause.profiles_size() > profiles) html->Write(" and {} more", cause.profiles_size() - profiles);
    html->Raw(". ");
  }
  if (!cause.first_seen().empty()) {
    html->Write("First seen {} UTC", Name(TimeOfDayText(cause.first_seen())));
    if (!cause.first_commit().empty()) html->Write(" in commit <code>{}</code>", Name(cause.first_commit()));
    html->Raw(". ");
  }
  if (cause.state() == Cause::GONE && !cause.last_seen().empty()) {
    html->Write("Last seen {} UTC. ", Name(TimeOfDayText(cause.last_seen())));
  }
}

void AddReason(const Cause& cause, Html* html) {
  if (cause.reason().empty() && cause.link().empty() && cause.expires().empty()) return;
  html->Raw("<p>");
  if (cause.expired()) {
    html->Write("It was known until {} and counts as new since. ", Name(cause.expires()));
  } else if (!cause.expires().empty()) {
    html->Write("Known until {}. ", Name(cause.expires()));
  }
  html->Text(cause.reason());
  const bool is_web_link = absl::StartsWith(cause.link(), "https://") || absl::StartsWith(cause.link(), "http://");
  if (is_web_link && cause.link().size() <= kLinkBytesMax) {
    html->Write(" <a rel=\"noreferrer\" href=\"{}\">{}</a>", Html().WholeText(cause.link()), Name(cause.link()));
  } else {
    html->Write(" {}", cause.link());
  }
  html->Raw("</p>");
}

void AddEvidence(const Cause& cause, Html* html) {
  for (int i = 0; i < std::min(cause.resembles_size(), kEvidenceMax); ++i) {
    html->Write("<p>It resembles the known defect {}</p>", cause.resembles(i));
  }
  for (int i = 0; i < std::min(cause.output_size(), kEvidenceMax); ++i) {
    html->Write("<p class=\"aside\">{}</p>", cause.output(i));
  }
  if (cause.evidence().empty()) return;
  html->Raw("<details class=\"evidence\"><summary>Evidence</summary><ul>");
  AddLines(cause.evidence(), 0, kEvidenceMax, html);
  html->Raw("</ul>");
  AddRest(cause.evidence_size(), kEvidenceMax, html);
  html->Raw("</details>");
}

void AddFacts(const Cause& cause, Html* html) {
  html->Raw("<div class=\"facts\"><h5>Replay</h5>");
  AddReplay(cause, html);
  AddReason(cause, html);
  html->Raw("<p class=\"aside\">");
  if (!cause.code().empty()) html->Write("Code: {}. ", Name(cause.code()));
  AddHistory(cause, html);
  for (int i = 0; i < cause.planted_bugs_size() && i < kProfilesMax; ++i) {
    html->Write("Planted bug: {}. ", Name(cause.planted_bugs(i)));
  }
  if (const std::string link = LinkTo(cause.folder(), "timeline.txt"); !link.empty()) {
    html->Write("<a href=\"{}\">Timeline</a>", Html().WholeText(link));
  }
  html->Raw("</p></div>");
}

void AddCause(const Cause& cause, bool is_open, Html* html) {
  html->Write("<details class=\"cause\"{}><summary><h4>{}</h4></summary><div class=\"body\"><div>",
              is_open ? Markup(" open") : Markup(""), cause.headline());
  AddSteps(cause, html);
  html->Raw("</div>");
  AddFacts(cause, html);
  html->Raw("<div>");
  AddEvidence(cause, html);
  html->Raw("</div></div></details>");
}

void AddBriefCause(const Cause& cause, Html* html) {
  html->Write("<div class=\"cause brief\"><h4>{}</h4>", Name(cause.headline()));
  AddReplay(cause, html);
  html->Raw("</div>");
}

// A state that this program does not know counts as new, so that no cause is left out.
Cause::State StateOf(const Cause& cause) { return Cause::State_IsValid(cause.state()) ? cause.state() : Cause::NEW; }

struct Group {
  Cause::State state;
  Markup name;
  Markup meaning;
};

// Returns how many causes show their steps at once.
size_t AddGroup(const Group& group, const Causes& causes, size_t already_open, Html* html) {
  const bool is_current = group.state == Cause::NEW || group.state == Cause::STILL_THERE;
  html->Write("<section class=\"group\"><h3>{} <span class=\"count\">{}</span></h3><p class=\"aside\">{}</p>",
              group.name, causes.size(), group.meaning);
  size_t open = 0;
  size_t shown = 0;
  for (const Cause* cause : causes) {
    if (html->size() > kCausesBytesMax) break;
    if (html->size() > kWholeCausesBytesMax) {
      AddBriefCause(*cause, html);
    } else {
      const bool is_open = is_current && already_open + open < kOpenCauses;
      AddCause(*cause, is_open, html);
      open += is_open ? 1 : 0;
    }
    ++shown;
  }
  if (shown < causes.size()) {
    html->Write("<p>{} of this kind: see campaign.json.</p>", Counted(causes.size() - shown, "more cause"));
  }
  html->Raw("</section>");
  return open;
}

}  // namespace

Html CausesSection(const campaign::Campaign& campaign) {
  static constexpr Group kGroups[] = {
      {Cause::NEW, "New", "Not seen in an earlier campaign of this folder."},
      {Cause::STILL_THERE, "Still there", "Seen before, and again in this campaign."},
      {Cause::KNOWN, "Known", "Listed in the file of known causes."},
      {Cause::GONE, "Gone", "Seen before; the minimal plan passes now."},
  };
  Html html;
  html.Raw(
      "<section id=\"causes\" aria-labelledby=\"causes-title\"><div class=\"title\"><h2 "
      "id=\"causes-title\">Causes</h2>");
  if (campaign.causes().empty()) {
    return html.Raw("</div><p>No plan failed, and no cause is known from earlier campaigns.</p></section>");
  }
  html.Raw("<button type=\"button\" data-open-all hidden>Open all</button></div>");
  size_t open = 0;
  for (const Group& group : kGroups) {
    Causes causes;
    for (const Cause& cause : campaign.causes()) {
      if (StateOf(cause) == group.state) causes.push_back(&cause);
    }
    if (!causes.empty()) open += AddGroup(group, causes, open, &html);
  }
  return html.Raw("</section>");
}

}  // namespace holdfast::report
