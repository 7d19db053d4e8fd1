#include "harness/run/steps/import_steps.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "harness/plan/placement.h"
#include "harness/run/steps/catalogue_request.h"
#include "sut/base/prng.h"

namespace holdfast::run {
namespace {

// Returns what a copy has brought so far: the first files, and half of the next one.
DirectoryFiles PartlyCopied(DirectoryFiles files, uint64_t draw) {
  if (files.empty()) return files;
  const auto current = std::next(files.begin(), static_cast<ptrdiff_t>(draw % files.size()));
  current->second.resize(current->second.size() / 2);
  files.erase(std::next(current), files.end());
  return files;
}

}  // namespace

bool ImportSteps::NamesAwaitedImport(const plan::Step& step) const {
  if (!step.snapshot().has_restore() && !step.snapshot().has_delete_()) return false;
  const uint32_t snapshot =
      step.snapshot().has_restore() ? step.snapshot().restore().snapshot() : step.snapshot().delete_().snapshot();
  return !run_->recorder.seen().imports().contains(snapshot) &&
         std::ranges::any_of(run_->plan.steps(), [snapshot](const plan::Step& other) {
           return other.has_when() && other.table().has_import_snapshot() &&
                  other.table().import_snapshot().snapshot() == snapshot;
         });
}

void ImportSteps::Execute(const plan::Step& step, uint32_t number) {
  switch (step.table().op_case()) {
    case plan::TableOperation::kExportSnapshot:
      return Export(step, number);
    case plan::TableOperation::kImportSnapshot:
      return Import(step, number);
    case plan::TableOperation::kDamage:
      return backups_.Damage(step.table().damage(), step.salt());
    default:
      return;
  }
}

// --- Export ----------------------------------------------------------------------------------------------------------

void ImportSteps::Export(const plan::Step& step, uint32_t number) {
  const CatalogueCall list{
      .session = step.table().client(), .deadline_us = run_->cluster->NowUs() + kPatientUs, .identity = step.salt()};
  AskCatalogue(run_, list, number, "list for an export",
               [this, wanted = step.table().export_snapshot()](RunRecorder::Position, const CatalogueResult& result) {
                 if (result.outcome != history::Outcome::kOk) return;
                 const std::vector<uint32_t> complete = run_->recorder.seen().CompleteSnapshots();
                 if (std::ranges::binary_search(complete, wanted.snapshot())) CopyOut(wanted);
               });
}

void ImportSteps::CopyOut(const plan::TableOperation::Export& wanted) {
  Backups* const backups = run_->cluster->backups();
  if (!run_->notes.Has(backups, "exports")) return;
  const auto exported = backups->ExportSnapshot(wanted.snapshot(), run_->recorder.seen().TablesOf(wanted.snapshot()));
  if (!exported.ok()) {
    if (absl::IsUnimplemented(exported.status())) run_->notes.Take(exported.status());
    return run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("  no export: ", exported.status().ToString()));
  }
  backups_.Put(wanted.number(), *exported, wanted.snapshot());
  Counters* counters = run_->result.mutable_counters();
  counters->set_exports(counters->exports() + 1);
}

// --- Import ----------------------------------------------------------------------------------------------------------

ObjectRange ImportSteps::ObjectsWith(uint32_t object) const {
  const Splits* splits = run_->cluster->splits();
  return splits == nullptr ? ObjectRange{object, 1} : splits->ObjectsWith(object);
}

bool ImportSteps::Fits(const plan::TableOperation::Import& wanted) const {
  const Backups::Export& exported = backups_.Sound(wanted.number());
  if (!backups_.FileIsSound(wanted.number())) return false;
  for (size_t i = 0; i < exported.tables.size() && run_->system.partitioning; ++i) {
    const uint32_t table = wanted.tables(static_cast<int>(i));
    for (uint32_t ordinal = 0; ordinal < TabletsPerTable(*run_); ++ordinal) {
      if (run_->map.RangeOf(exported.tables[i], ordinal) != run_->map.RangeOf(table, ordinal)) return false;
      // A tablet can take a part of one directory, but not several.
      const Backups::Part& part = exported.parts[i * TabletsPerTable(*run_) + ordinal];
      if (ObjectsWith(table * TabletsPerTable(*run_) + ordinal).count > part.objects_in_files) return false;
    }
  }
  return true;
}

void ImportSteps::Import(const plan::Step& step, uint32_t number) {
  const plan::TableOperation::Import& wanted = step.table().import_snapshot();
  Backups* const backups = run_->cluster->backups();
  if (!run_->notes.Has(backups, "imports") || backups_.Find(wanted.number()) == nullptr) return;
  const Backups::Import import{.file = backups_.Find(wanted.number())->file,
                               .snapshot = wanted.snapshot(),
                               .tables = {wanted.tables().begin(), wanted.tables().end()},
                               .session = step.table().client(),
                               .deadline_us = run_->cluster->NowUs() + kPatientUs,
                               .identity = step.salt()};
  const CatalogueCall call{.kind = check::CatalogueOperation::Kind::kImport,
                           .session = import.session,
                           .snapshot = import.snapshot,
                           .tables = import.tables};
  const auto position = run_->recorder.InvokeImport(call, number, Fits(wanted));
  const auto sources = backups->SourcesOf(import);
  const std::string text = absl::StrCat("client ", step.table().client(), ": import as snapshot ", wanted.snapshot());
  if (!sources.ok()) {
    // The tool refuses it without a request to the cluster.
    CatalogueResult refused;
    refused.outcome = history::Outcome::kFail;
    refused.refusal = check::RefusalReason::kOther;
    run_->recorder.CompleteCatalogue(position, refused);
    return run_->timeline.Add(run_->cluster->NowUs(),
                              absl::StrCat("  ", text, " ended: refused: ", sources.status().ToString()));
  }
  ImportedSnapshot& imported = imports_[wanted.snapshot()];
  imported.number = wanted.number();
  imported.sources = *sources;
  for (const auto& [object, source] : imported.sources) {
    for (const BackupStore::Part& part : backups_.Sound(wanted.number()).parts) {
      if (part.object == source) run_->recorder.OnImportContent(object, wanted.snapshot(), part.rows);
    }
  }
  // The objects of one tablet have one directory, which is placed once.
  std::erase_if(imported.sources, [this](const auto& part) { return ObjectsWith(part.first).first != part.first; });
  for (const auto& [object, source] : imported.sources) imported.nodes[object] = backups->NodesOf(object);
  const uint64_t open = Track(run_, {text, number, import.session});
  backups->ImportSnapshot(
      import, [this, position, open, text, wanted, salt = step.salt()](const CatalogueResult& result) {
        run_->recorder.CompleteCatalogue(position, result);
        const std::string outcome = OutcomeText(result.outcome, result.message);
        EndInTimeline(run_, run_->open.at(open), outcome, absl::StrCat("  ", text, " ended: ", outcome));
        run_->open.erase(open);
        if (result.outcome == history::Outcome::kOk) OnImported(wanted, salt);
      });
}

void ImportSteps::OnImported(const plan::TableOperation::Import& wanted, uint64_t salt) {
  Counters* counters = run_->result.mutable_counters();
  counters->set_imports(counters->imports() + 1);
  ImportedSnapshot& imported = imports_.at(wanted.snapshot());
  std::vector<std::pair<uint32_t, uint32_t>> places;
  for (auto& [object, nodes] : imported.nodes) {
    nodes = run_->cluster->backups()->NodesOf(object);
    for (const uint32_t node : nodes) places.emplace_back(object, node);
  }
  const auto place = [this, &imported, snapshot = wanted.snapshot()] {
    // Directories that are placed after the delete would stay for ever, and that would be the operator's fault.
    if (!run_->recorder.IsDeleteAsked(snapshot)) Place(snapshot, *backups_.Find(imported.number));
  };
  if (wanted.slow_copy_us() == 0) return place();
  imported.slow = places[salt % places.size()];
  place();
  run_->cluster->At(run_->cluster->NowUs() + static_cast<int64_t>(wanted.slow_copy_us()), [this, &imported, place] {
    imported.slow.reset();
    if (!run_->is_healing && !imported.was_restored) place();
  });
}

void ImportSteps::Place(uint32_t snapshot, const Backups::Export& from) {
  ImportedSnapshot& imported = imports_.at(snapshot);
  for (const auto& [object, source] : imported.sources) {
    for (size_t i = 0; i < from.parts.size(); ++i) {
      if (from.parts[i].object != source) continue;
      const BackupStore::Part& sound = backups_.Sound(imported.number).parts[i];
      for (const uint32_t node : imported.nodes.at(object)) {
        const DirectoryFiles files = imported.slow == std::pair(object, node)
                                         ? PartlyCopied(from.parts[i].files, sut::Mix({run_->plan.seed(), snapshot}))
                                         : from.parts[i].files;
        const bool is_sound = files == sound.files;
        if (imported.sound.contains({object, node}) || (files.empty() && !is_sound)) continue;
        const absl::Status placed =
            run_->cluster->backups()->PlaceSnapshot({.node = node, .object = object, .snapshot = snapshot}, files);
        if (absl::IsUnimplemented(placed)) run_->notes.Take(placed);
        if (is_sound && placed.ok()) imported.sound.insert({object, node});
        if (placed.ok()) continue;
        if (is_sound && !absl::IsFailedPrecondition(placed)) imported.perhaps.insert({object, node});
        for (uint32_t held = object; ObjectsWith(object).contains(held); ++held)
          run_->placings_cut_short.insert({held, node});
        run_->timeline.Add(run_->cluster->NowUs(), absl::StrCat("  not placed: ", placed.ToString()));
      }
    }
  }
  imported.was_placed_first =
      IsPlaced(imported, false) && std::ranges::none_of(run_->recorder.catalogue(), [snapshot](const auto& op) {
        return op.kind == check::CatalogueOperation::Kind::kRestore && op.snapshot == snapshot;
      });
}

void ImportSteps::PlaceSound(uint32_t snapshot) {
  ImportedSnapshot& imported = imports_.at(snapshot);
  imported.slow.reset();
  if (imported.was_restored || !backups_.FileIsSound(imported.number)) return;
  Place(snapshot, backups_.Sound(imported.number));
}

// --- Restores of imports ---------------------------------------------------------------------------------------------

bool ImportSteps::IsPlaced(const ImportedSnapshot& imported, bool perhaps) const {
  return std::ranges::all_of(imported.sources, [&](const auto& part) {
    return std::ranges::all_of(imported.nodes.at(part.first), [&](uint32_t node) {
      const std::pair<uint32_t, uint32_t> place(part.first, node);
      return imported.sound.contains(place) || (perhaps && imported.perhaps.contains(place));
    });
  });
}

bool ImportSteps::IsInPlace(uint32_t snapshot) const {
  const auto imported = imports_.find(snapshot);
  return imported == imports_.end() || imported->second.was_restored || IsPlaced(imported->second, false);
}

std::vector<uint32_t> ImportSteps::NeverRestored() const {
  std::vector<uint32_t> snapshots;
  for (const auto& [snapshot, imported] : imports_) {
    if (!imported.was_restored) snapshots.push_back(snapshot);
  }
  return snapshots;
}

void ImportSteps::OnRestored(uint32_t snapshot, RunRecorder::Position position, const CatalogueResult& result) {
  const auto found = imports_.find(snapshot);
  if (found == imports_.end()) return;
  ImportedSnapshot& imported = found->second;
  run_->recorder.SetFits(position, imported.was_restored || IsPlaced(imported, true));
  const bool are_disks_sound =
      !AnyDiskDamaged(*run_) && run_->result.counters().disk_faults() == 0 && !run_->plan.safety_only();
  if (imported.was_placed_first && are_disks_sound) run_->recorder.SetPlaced(position);
  if (result.outcome == history::Outcome::kOk) imported.was_restored = true;
}

}  // namespace holdfast::run
