// Words that the texts of several kinds of faults share.

#ifndef FAULTS_FAULT_TEXT_H_
#define FAULTS_FAULT_TEXT_H_

#include <cstdint>
#include <string>

#include "faults/target.pb.h"

namespace holdfast::faults {

inline bool IsOfMaster(const fault::Target& target) {
  return target.role() == fault::Target::MASTER_LEADER || target.role() == fault::Target::MASTER_FOLLOWER;
}

// A system behind a driver usually has one set of rows. Texts about it name no table, no tablet and no master.
enum class Words : uint8_t { kTablets, kOneDataSet };

// " of 0.1", " of the master", or nothing where there is only one group.
std::string OfGroupText(bool is_master, uint32_t table, uint32_t tablet, Words words);
// "node 2", "the leader of 0.1", "follower 0 of the master".
std::string TargetText(const fault::Target& target, Words words);
// "46 ms", "3.5 s": rounded for people; the plan has the exact number.
std::string SpanText(uint64_t us);
// "for 3.5 s", "until heal".
std::string LastingText(uint64_t us);
// "restart after 46 ms", "restart at heal".
std::string RestartText(uint64_t after_us);

}  // namespace holdfast::faults

#endif  // FAULTS_FAULT_TEXT_H_
