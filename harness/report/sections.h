// The sections of a report, in the order in which the page shows them. Each returns complete elements of HTML.
//
// Each section bounds its own size, whatever the campaign holds; report_test.cc checks the sum.

#ifndef HARNESS_REPORT_SECTIONS_H_
#define HARNESS_REPORT_SECTIONS_H_

#include <string_view>

#include "harness/campaign/campaign.pb.h"
#include "harness/report/html.h"

namespace holdfast::report {

// Names of phases, faults, probes, profiles and builds are shorter than this, unless somebody wants to fill the page.
inline constexpr size_t kNameCharactersMax = 80;

inline Short Name(std::string_view name) { return {name, kNameCharactersMax}; }

// One word for the verdict: "Findings".
std::string_view VerdictWord(campaign::Campaign::Verdict verdict);

// The verdict in one sentence, and how much rests on it.
Html VerdictSection(const campaign::Campaign& campaign);

// Every cause, new ones first, with its minimal steps and the command that replays it.
Html CausesSection(const campaign::Campaign& campaign);

// Returns how often each fault met each phase of a snapshot's life, the probes that were not reached, and the profiles.
Html CoverageSection(const campaign::Campaign& campaign);

// Takes the place of that section, and of the one about recovery, in a campaign on a user's backups.
Html BackupsSection(const campaign::Backups& backups);
// Takes the place of the verdict in a campaign of `holdfast try`.
Html ScriptSection(const campaign::ScriptVerdict& verdict);

// This campaign beside the earlier ones of its folder.
Html TrendSection(const campaign::Campaign& campaign);

// Returns how long the cluster needed after each kind of fault.
Html RecoverySection(const campaign::Campaign& campaign);

// Where and how the campaign ran, and the licence of the chart library.
Html AboutSection(const campaign::Campaign& campaign);

}  // namespace holdfast::report

#endif  // HARNESS_REPORT_SECTIONS_H_
