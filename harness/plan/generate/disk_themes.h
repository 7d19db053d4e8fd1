// Themes of random plans in which a disk fails or rots just where the cluster needs it.

#ifndef HARNESS_PLAN_GENERATE_DISK_THEMES_H_
#define HARNESS_PLAN_GENERATE_DISK_THEMES_H_

#include <cstdint>

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

void PlayUnreadableRows(uint64_t at_us, Draft* draft);
void PlayRottenFiles(uint64_t at_us, Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_DISK_THEMES_H_
