#include "harness/plan/generate/activity_draft.h"

#include "harness/plan/generate/request_draft.h"
#include "harness/plan/generate/theme_parts.h"

namespace holdfast::plan {
namespace {

// A log is cut when its store is flushed.
void KeepLogsShort(Draft* draft) {
  draft->options()->set_log_retention_entries(draft->Between(1, 3));
  if (!draft->swarm().has(Kind::kMaintenance)) draft->options()->set_flush_after_entries(draft->Between(4, 7));
}

// A leader that is cut off takes writes that the next one makes it give up.
void BeginElection(Scene* scene) {
  Draft* const draft = scene->draft();
  const Range away_us = {2 * draft->election_us(), 5 * draft->election_us()};
  const fault::Target leader = draft->Chance(850) ? draft->Leader(scene->tablet()) : draft->MasterLeader();
  if (!draft->Chance(700) || !draft->faults().Isolate(scene->at_us(), leader, {}, away_us)) {
    draft->faults().TakeAway(scene->at_us(), leader, away_us);
  }
}

// An install that was broken off is resumed with the files that have arrived.
void BeginInstall(Scene* scene) {
  Draft* const draft = scene->draft();
  const uint64_t away_us = draft->BetweenMs(1200, 2500);
  LeaveFollowerBehind(scene->at_us() - away_us, away_us, scene);
  if (draft->Chance(500)) scene->Snapshot();
  if (draft->Chance(400)) draft->faults().BreakOffWhen(scene->at_us(), "tablet.install.chunk_received");
}

}  // namespace

void LeaveFollowerBehind(uint64_t at_us, uint64_t away_us, Scene* scene) {
  Draft* const draft = scene->draft();
  KeepLogsShort(draft);
  draft->faults().TakeAway(at_us, draft->Follower(scene->tablet()), {away_us, away_us});
  scene->Work(at_us + Ms(50), away_us * 2 / 3, draft->Between(7, 12), /*writes_only=*/true);
  draft->Flush(at_us + away_us - Ms(100), draft->Leader(scene->tablet()));
}

std::string_view RequestOf(Activity activity) {
  switch (activity) {
    case Activity::kLeaderMove:
      return "move";
    case Activity::kFlush:
      return "maintenance";
    case Activity::kCreate:
      return "snapshot.create";
    case Activity::kRestore:
      return "snapshot.restore";
    case Activity::kDelete:
      return "snapshot.delete";
    case Activity::kImport:
      return "table.import_snapshot";
    case Activity::kDropTable:
      return "table.drop";
    case Activity::kChangeGroup:
      return "membership";
    case Activity::kSplit:
      return "split";
    case Activity::kSchedule:
      return "schedule.change";
    case Activity::kNone:
    case Activity::kElection:
    case Activity::kRecovery:
    case Activity::kInstall:
      break;
  }
  return "";
}

bool CanBegin(Activity activity, Draft* draft) {
  if (!RequestOf(activity).empty()) return CanRequest(RequestOf(activity), draft);
  if (activity == Activity::kRecovery) return draft->faults().can_crash();
  const bool can_take_away = draft->faults().can_crash() || draft->faults().can_partition();
  return activity != Activity::kNone && can_take_away && draft->shape().replication_factor() > 1;
}

void Begin(Activity activity, Scene* scene) {
  Draft* const draft = scene->draft();
  switch (activity) {
    case Activity::kElection:
      return BeginElection(scene);
    case Activity::kInstall:
      return BeginInstall(scene);
    case Activity::kRecovery:
      draft->faults().Crash(scene->at_us(), scene->AnyReplica(), {Ms(50), Ms(800)});
      return;
    case Activity::kSchedule:
      return;  // Its rounds come by themselves.
    case Activity::kFlush:
      KeepLogsShort(draft);
      break;
    default:
      break;
  }
  AddRequest(RequestOf(activity), scene);
}

}  // namespace holdfast::plan
