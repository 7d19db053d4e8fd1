#include "harness/campaign/findings/known_causes.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/civil_time.h"
#include "harness/campaign/findings/shipped_defects.h"
#include "harness/campaign/text_file.h"
#include "harness/history/utf8.h"
#include "harness/plan/plan_text.h"

namespace holdfast::campaign {
namespace {

// The entry of a shipped defect needs no reason and no link of its own.
void CompleteShipped(KnownCause* known) {
  const ShippedDefect* const defect = FindShippedDefect(known->cause());
  if (defect == nullptr) return;
  if (known->reason().empty()) known->set_reason(defect->sentence);
  if (known->link().empty()) known->set_link("docs/defects/README.md");
}

// Returns what is wrong with an entry, or an empty text.
std::string WrongWith(const KnownCause& known) {
  if (known.cause().empty()) return "`cause` is missing: the id that the report shows";
  if (known.reason().empty()) return absl::StrCat(known.cause(), ": `reason` is missing");
  if (known.link().empty()) return absl::StrCat(known.cause(), ": `link` is missing");
  absl::CivilDay day;
  if (!absl::ParseCivilTime(known.expires(), &day) || absl::FormatCivilTime(day) != known.expires()) {
    return absl::StrCat(known.cause(), ": `expires` is not a day such as 2027-01-31");
  }
  return "";
}

}  // namespace

absl::StatusOr<KnownCauses> KnownCauses::Parse(const std::string& text, const std::string& file) {
  KnownCauseList list;
  const absl::StatusOr<plan::LineIndex> lines = plan::ParseText(text, file, &list);
  if (!lines.ok()) return lines.status();
  std::set<std::string> causes;
  for (int i = 0; i < list.known_size(); ++i) {
    // These go into files that must be UTF-8.
    KnownCause* const known = list.mutable_known(i);
    for (std::string* field : {known->mutable_cause(), known->mutable_reason(), known->mutable_link()}) {
      *field = history::ReadableText(*field);
    }
    CompleteShipped(known);
    std::string wrong = WrongWith(*known);
    if (wrong.empty() && !causes.insert(list.known(i).cause()).second) {
      wrong = absl::StrCat(list.known(i).cause(), ": is named twice");
    }
    if (wrong.empty()) continue;
    return absl::InvalidArgumentError(absl::StrCat(lines->Field(absl::StrCat("known[", i, "]")), ": ", wrong));
  }
  return KnownCauses(std::move(list));
}

absl::StatusOr<KnownCauses> KnownCauses::Load(const std::string& file) {
  const absl::StatusOr<std::string> text = ReadText(file);
  return text.ok() ? Parse(*text, file) : text.status();
}

absl::StatusOr<KnownCauses> KnownCauses::OfShippedDefects(const std::string& names) {
  std::set<std::string> wanted = absl::StrSplit(names, ',');
  const bool wants_all = wanted.erase("all") > 0;
  KnownCauseList list;
  for (const ShippedDefect& defect : ShippedDefects()) {
    if (wanted.erase(defect.name) == 0 && !wants_all) continue;
    KnownCause* const known = list.add_known();
    known->set_cause(defect.name);
    known->set_expires("9999-12-31");
    CompleteShipped(known);
  }
  if (wanted.empty()) return KnownCauses(std::move(list));
  return absl::InvalidArgumentError(absl::StrCat("--known ", history::ReadableText(*wanted.begin()),
                                                 ": there is no such file, and no shipped defect of this name"));
}

const KnownCause* KnownCauses::FindAll(const std::vector<std::string>& defects) const {
  const KnownCause* first = nullptr;
  for (const std::string& name : defects) {
    const KnownCause* const known = Find({name});
    if (known == nullptr) return nullptr;
    if (first == nullptr || known->expires() < first->expires()) first = known;
  }
  return first;
}

const KnownCause* KnownCauses::Find(const std::set<std::string>& ids) const {
  for (const KnownCause& known : list_.known()) {
    if (ids.contains(known.cause())) return &known;
  }
  return nullptr;
}

}  // namespace holdfast::campaign
