#include "harness/plan/generate/arguments.h"

#include "sut/base/prng.h"

namespace holdfast::plan {

void VaryArguments(Plan* plan) {
  constexpr uint64_t kSlowCopyUsMax = 2'000'000;
  for (Step& step : *plan->mutable_steps()) {
    sut::Prng random(sut::Mix({plan->seed(), step.salt(), 0x76617279}));
    const auto boundary = static_cast<Boundary>(random.OneIn(2) ? 0 : 1 + random.NextBelow(Boundary_MAX));
    if (step.snapshot().restore().back_us() != 0) step.mutable_snapshot()->mutable_restore()->set_boundary(boundary);
    if (step.schedule().restore().back_us() != 0) step.mutable_schedule()->mutable_restore()->set_boundary(boundary);
    if (step.table().has_import_snapshot() && random.OneIn(4)) {
      step.mutable_table()->mutable_import_snapshot()->set_slow_copy_us(1 + random.NextBelow(kSlowCopyUsMax));
    }
    const fault::Disk& disk = step.fault().disk();
    const bool is_unaimed_error = step.fault().has_disk() && disk.effect() == fault::Disk::IO_ERROR &&
                                  disk.path_class() == fault::ANY_PATH && disk.lots() == 0;
    if (is_unaimed_error && random.OneIn(5)) step.mutable_fault()->mutable_disk()->set_operation(fault::Disk::LIST);
  }
}

}  // namespace holdfast::plan
