#include "faults/fault_text.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace holdfast::faults {

std::string OfGroupText(bool is_master, uint32_t table, uint32_t tablet, Words words) {
  if (words == Words::kOneDataSet) return "";
  return is_master ? " of the master" : absl::StrCat(" of ", table, ".", tablet);
}

std::string TargetText(const fault::Target& target, Words words) {
  const std::string of_group = OfGroupText(IsOfMaster(target), target.table(), target.tablet(), words);
  switch (target.role()) {
    case fault::Target::LEADER:
    case fault::Target::MASTER_LEADER:
      return "the leader" + of_group;
    case fault::Target::FOLLOWER:
    case fault::Target::MASTER_FOLLOWER:
      return absl::StrCat("follower ", target.ordinal(), of_group);
    default:
      return target.node() == 0 ? "that node" : absl::StrCat("node ", target.node());
  }
}

std::string SpanText(uint64_t us) {
  if (us < 1000) return absl::StrCat(us, " us");
  if (us < 1'000'000) return absl::StrCat((us + 500) / 1000, " ms");
  return absl::StrFormat("%.1f s", static_cast<double>(us) / 1e6);
}

std::string LastingText(uint64_t us) { return us == 0 ? "until heal" : absl::StrCat("for ", SpanText(us)); }

std::string RestartText(uint64_t after_us) {
  return after_us == 0 ? "restart at heal" : absl::StrCat("restart after ", SpanText(after_us));
}

}  // namespace holdfast::faults
