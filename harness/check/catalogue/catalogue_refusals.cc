#include "harness/check/catalogue/catalogue_refusals.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

namespace holdfast::check {
namespace {

using CatalogueKind = CatalogueOperation::Kind;

// What the snapshot may have been during the call, as far as replies leave it open.
struct Possible {
  bool absent = false;
  bool creating = false;
  bool complete = false;
  bool failed = false;
  bool deleting = false;
  bool deleted = false;  // or forgotten
};

Possible StatesDuring(const CatalogueOperation& op, const CatalogueTracks& tracks) {
  Possible possible;
  const auto at = tracks.snapshots.find(op.snapshot);
  if (at == tracks.snapshots.end()) {
    possible.absent = true;  // nobody who was not refused ever created it
    return possible;
  }
  const SnapshotTrack& track = at->second;
  possible.absent = track.states.Possible(kRankAbsent, op);
  possible.creating = track.states.Possible(kRankCreating, op);
  const bool ended = track.states.Possible(kRankEnded, op);
  possible.complete = ended && track.failed == nullptr;
  possible.failed = ended && track.complete == nullptr;
  possible.deleting = track.states.Possible(kRankDeleting, op);
  possible.deleted = track.states.earliest(kRankDeleted).event < op.complete;
  return possible;
}

std::optional<std::string> Unless(bool possible, const char* why) {
  if (possible) return std::nullopt;
  return why;
}

std::optional<std::string> UntrueNotFound(const CatalogueOperation& op, const CatalogueTracks& tracks,
                                          const CatalogueOptions& options) {
  if (op.kind == CatalogueKind::kDropTable) {
    return Unless(MayBeDropped(tracks.tables, {op.table}, op), "the table existed throughout the call");
  }
  if (op.kind == CatalogueKind::kCreate || op.kind == CatalogueKind::kImport) {
    const bool exist =
        options.table_count > 0 && !op.tables.empty() &&
        std::all_of(op.tables.begin(), op.tables.end(), [&](uint32_t table) { return table < options.table_count; });
    return Unless(!exist || MayBeDropped(tracks.tables, op.tables, op), "its tables existed throughout the call");
  }
  const auto snapshot = tracks.snapshots.find(op.snapshot);
  const bool table_dropped = op.kind == CatalogueKind::kRestore && snapshot != tracks.snapshots.end() &&
                             MayBeDropped(tracks.tables, snapshot->second.tables, op);
  const Possible possible = StatesDuring(op, tracks);
  return Unless(possible.absent || possible.deleted || table_dropped, "the snapshot existed throughout the call");
}

std::optional<std::string> UntrueRunning(const CatalogueOperation& op, const CatalogueTracks& tracks) {
  for (const auto& [id, restoration] : tracks.restorations) {
    const bool concerns = op.kind == CatalogueKind::kDelete ? restoration.snapshot == op.snapshot
                                                            : tracks.MayShareTable(restoration.snapshot, op.snapshot);
    // A create that is refused has no tables on record of its own snapshot: compare by what it asked for.
    if ((concerns || op.kind == CatalogueKind::kCreate) && restoration.states.Possible(kRankRestoring, op))
      return std::nullopt;
  }
  return "no restoration that shares a table, or uses the snapshot, can have been running during the call";
}

std::optional<std::string> UntrueExists(const CatalogueOperation& op, const CatalogueTracks& tracks) {
  if (op.kind == CatalogueKind::kRestore) {
    const auto at = tracks.restorations.find(op.restoration);
    return Unless(at != tracks.restorations.end() && at->second.states.earliest(kRankRestoring).event < op.complete,
                  "nobody else asked for that restoration before the reply");
  }
  const auto at = tracks.snapshots.find(op.snapshot);
  return Unless((op.kind == CatalogueKind::kCreate || op.kind == CatalogueKind::kImport) &&
                    at != tracks.snapshots.end() && at->second.states.earliest(kRankCreating).event < op.complete,
                "nobody else created that snapshot before the reply");
}

// A snapshot that keeps history goes back at least to the one before it that does, unless something came in between.
std::optional<std::string> UntrueOutside(const CatalogueOperation& op, const CatalogueTracks& tracks) {
  const auto at = tracks.snapshots.find(op.snapshot);
  if (at == tracks.snapshots.end() || op.moment == history::kPending) return std::nullopt;
  if (tracks.MayHaveSchedule(op.snapshot)) return std::nullopt;  // Its snapshots may have come in between.
  const int64_t asked = at->second.states.earliest(kRankCreating).event;
  // Nothing that comes after the snapshot was made changes how far it goes back.
  const int64_t made = at->second.complete == nullptr ? op.complete : at->second.complete->complete;
  bool goes_back = false;
  for (const auto& [number, other] : tracks.snapshots) {
    if (number == op.snapshot || !other.keeps_history || !tracks.MayShareTable(number, op.snapshot)) continue;
    if (other.failed != nullptr) continue;  // Its moments are left to the next one.
    const std::set<uint32_t> tables(other.tables.begin(), other.tables.end());
    const bool covers = std::all_of(at->second.tables.begin(), at->second.tables.end(),
                                    [&tables](uint32_t table) { return tables.contains(table); });
    const bool was_complete = other.complete != nullptr && other.complete->complete <= op.moment;
    const bool may_be_gone = other.states.earliest(kRankDeleting).event < made;
    // A later one between the two moves the beginning.
    if (!was_complete && other.states.earliest(kRankCreating).event < made) return std::nullopt;
    if (covers && was_complete && !may_be_gone) goes_back = true;
  }
  for (const auto& [number, restoration] : tracks.restorations) {
    if (restoration.states.latest(kRankOver).event <= op.moment) continue;  // The history has begun anew since.
    if (restoration.states.earliest(kRankRestoring).event < std::min(made, op.complete) &&
        tracks.MayShareTable(restoration.snapshot, op.snapshot)) {
      return std::nullopt;
    }
  }
  return Unless(!goes_back || op.moment >= asked,
                "an earlier snapshot of these tables that keeps history was COMPLETE at that moment");
}

}  // namespace

std::optional<std::string> UntrueRefusal(const CatalogueOperation& op, const CatalogueTracks& tracks,
                                         const CatalogueOptions& options) {
  // ScheduleJudge knows what else can stand in the way of a schedule.
  if (op.schedule != 0 && op.refusal != RefusalReason::kRestorationRunning) return std::nullopt;
  switch (op.refusal) {
    case RefusalReason::kNotPlaced:
      return Unless(!op.was_placed || StatesDuring(op, tracks).deleting, "every directory was in its place, and sound");
    case RefusalReason::kNotShown:
      return Unless(!op.was_placed || !options.is_undisturbed,
                    "every directory was in its place, and every node answered");
    case RefusalReason::kHasSchedule:
      return Unless(op.kind == CatalogueKind::kDropTable && tracks.scheduled_tables.contains(op.table),
                    "no schedule needs it");
    case RefusalReason::kTabletsChange:
      return Unless(options.tablets_change, "no tablet was split or moved");
    case RefusalReason::kNone:
      return std::nullopt;
    case RefusalReason::kInvalid:
      return Unless(op.kind == CatalogueKind::kImport && !op.fits, "nothing is wrong with the request");
    case RefusalReason::kOther:  // names nothing that could be held against the history
      return Unless(op.kind != CatalogueKind::kImport || !op.fits,
                    "what was to be imported is sound, and fits the table");
    case RefusalReason::kNotFound:
      return UntrueNotFound(op, tracks, options);
    case RefusalReason::kNotComplete: {
      // Under a schedule, a restore begins with another snapshot, which may fail.
      if (op.kind == CatalogueKind::kRestore && tracks.MayHaveSchedule(op.snapshot)) return std::nullopt;
      const Possible possible = StatesDuring(op, tracks);
      const bool failed = possible.failed && op.kind == CatalogueKind::kRestore;  // a FAILED snapshot can be deleted
      return Unless(possible.creating || failed || possible.deleting || possible.deleted,
                    op.kind == CatalogueKind::kRestore
                        ? "the snapshot was COMPLETE throughout the call, or not there at all"
                        : "the snapshot was not CREATING at any moment of the call");
    }
    case RefusalReason::kBeingDeleted:
      return Unless(StatesDuring(op, tracks).deleting, "the snapshot was not DELETING at any moment of the call");
    case RefusalReason::kDeleted:
      return Unless(StatesDuring(op, tracks).deleted, "the snapshot was not DELETED at any moment of the call");
    case RefusalReason::kRestorationRunning:
      return UntrueRunning(op, tracks);
    case RefusalReason::kAlreadyExists:
      return UntrueExists(op, tracks);
    case RefusalReason::kOutsideHistory:
      return UntrueOutside(op, tracks);
  }
  return std::nullopt;
}

}  // namespace holdfast::check
