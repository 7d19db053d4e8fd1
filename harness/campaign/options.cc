#include "harness/campaign/options.h"

#include "absl/strings/str_cat.h"
#include "harness/campaign/findings/cause_list.h"
#include "harness/campaign/findings/shared_use.h"
#include "sut/base/prng.h"

namespace holdfast::campaign {

uint64_t SeedOfShard(uint64_t seed, uint32_t shard, uint32_t count) {
  return count <= 1 ? seed : sut::Mix({seed, 0x7368617264, shard, count});
}

std::string RepeatCommand(const Settings& settings, uint64_t plans) {
  std::string command = absl::StrCat("holdfast run --seed=", settings.seed());
  if (plans > 0) absl::StrAppend(&command, " --plans=", plans);
  if (plans == 0 && settings.duration_ms() > 0)
    absl::StrAppend(&command, " --duration=", (settings.duration_ms() + 999) / 1000, "s");
  if (settings.profiles() != "default") absl::StrAppend(&command, " --profile=", settings.profiles());
  if (settings.guided()) absl::StrAppend(&command, " --guided");
  if (settings.self_check_every() != kSelfCheckEvery) {
    absl::StrAppend(&command, " --self-check=", settings.self_check_every());
  }
  for (const std::string& bug : settings.bugs()) absl::StrAppend(&command, " --bug=", bug);
  if (settings.cluster() == PROCESSES) {
    const std::string where =
        settings.system().empty() ? " --cluster=process" : absl::StrCat(" --system=", ShellWord(settings.system()));
    absl::StrAppend(&command, where, " --speed=", settings.speed());
  }
  const SystemUse use = SharedUse(settings.use());
  if (!use.programs().empty()) absl::StrAppend(&command, " --programs=", ShellWord(use.programs()));
  if (!use.older().empty()) absl::StrAppend(&command, " --older=", ShellWord(use.older()));
  if (!use.recipe().empty()) {
    absl::StrAppend(&command, " --recipe=", ShellWord(use.recipe()));
  } else if (!use.save().empty()) {
    absl::StrAppend(&command, " --save=", ShellWord(use.save()), " --restore=", ShellWord(use.restore()));
  }
  if (!use.stage().empty()) absl::StrAppend(&command, " --stage=", ShellWord(use.stage()));
  if (!use.covers().empty()) absl::StrAppend(&command, " --covers=", use.covers());
  if (!use.load().empty()) absl::StrAppend(&command, " --load=", ShellWord(use.load()));
  if (!use.faults().empty()) absl::StrAppend(&command, " --faults=", use.faults());
  if (use.durable()) absl::StrAppend(&command, " --durable");
  if (!use.disk().empty()) absl::StrAppend(&command, " --disk=", use.disk());
  for (const std::string& folder : use.repositories()) absl::StrAppend(&command, " --repository=", ShellWord(folder));
  if (use.nodes() > 0) absl::StrAppend(&command, " --nodes=", use.nodes());
  for (const plan::Setting& setting : settings.pinned()) {
    absl::StrAppend(&command, " --setting=", ShellWord(absl::StrCat(setting.name(), "=", setting.value())));
  }
  return command;
}

}  // namespace holdfast::campaign
