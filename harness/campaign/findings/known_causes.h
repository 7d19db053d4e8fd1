// The known causes of a campaign: each has a reason, a link and a last day, after which the cause counts as new again.
// known_causes.proto says what the file looks like.

#ifndef HARNESS_CAMPAIGN_FINDINGS_KNOWN_CAUSES_H_
#define HARNESS_CAMPAIGN_FINDINGS_KNOWN_CAUSES_H_

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "harness/campaign/known_causes.pb.h"

namespace holdfast::campaign {

class KnownCauses {
 public:
  // No cause is known.
  KnownCauses() = default;

  // InvalidArgument, in one line with file, line and reason: an entry is not complete, or names a cause twice.
  static absl::StatusOr<KnownCauses> Parse(const std::string& text, const std::string& file);
  // NotFound: there is no such file.
  static absl::StatusOr<KnownCauses> Load(const std::string& file);

  // Takes the names of shipped defects with commas between them, or "all". They never expire. InvalidArgument: one is
  // unknown.
  static absl::StatusOr<KnownCauses> OfShippedDefects(const std::string& names);

  bool empty() const { return list_.known().empty(); }
  // Returns the entry that names one of the ids, or null.
  const KnownCause* Find(const std::set<std::string>& ids) const;
  // Takes the shipped defects that a finding resembles. Returns the entry that expires first, or null unless each has
  // one.
  const KnownCause* FindAll(const std::vector<std::string>& defects) const;
  // Days are written as 2027-01-31.
  static bool IsExpired(const KnownCause& known, std::string_view today) { return today > known.expires(); }

 private:
  explicit KnownCauses(KnownCauseList list) : list_(std::move(list)) {}

  KnownCauseList list_;
};

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_KNOWN_CAUSES_H_
