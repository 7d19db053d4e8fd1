#include "sut/tablet/split_child.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sut/storage/checkpoint.h"
#include "sut/storage/directory.h"
#include "sut/storage/row_bounds.h"

namespace sut {
namespace {

constexpr uint64_t kChildGeneration = 1;

absl::Status InheritSnapshot(const StorageSeam& storage, const std::string& from, const std::string& to,
                             const proto::ReplicaRecord& child) {
  // The checksums stay those of the parent's files, so damage can't come to pass for sound.
  auto metadata = ReadMetadata(storage, from);
  if (!metadata.ok()) return metadata.status();
  metadata->set_tablet(child.tablet());
  metadata->set_hash_begin(child.hash_begin());
  metadata->set_hash_end(child.hash_end());
  metadata->set_narrowed(true);
  if (absl::Status status = CreateDirectoryChain(storage, to); !status.ok()) return status;
  for (const proto::FileInfo& file : metadata->files()) {
    const FileLink link{.from = absl::StrCat(from, "/", file.name()), .to = absl::StrCat(to, "/", file.name())};
    if (absl::Status status = LinkFile(storage, link); !status.ok()) return status;
  }
  if (absl::Status status = WriteMetadataAsGiven(storage, to, *metadata); !status.ok()) return status;
  return SyncMetadata(storage, to, {});
}

absl::Status InheritFiles(const ReplicaContext& context, const Inheritance& parent, const proto::ReplicaRecord& child) {
  const StorageSeam& storage = context.seams->storage;
  const BugSet bugs = context.options->bugs;
  const ReplicaLayout layout = LayoutOf(context, child);
  const std::string rows = layout.generation(kChildGeneration);
  if (bugs.has(Bug::kHalfMadeChildKept) && DirectoryExists(storage, rows).value_or(false)) return absl::OkStatus();
  if (absl::Status status = RemoveTree(storage, layout.live()); !status.ok()) return status;
  if (absl::Status status = RemoveTree(storage, layout.snapshots()); !status.ok()) return status;
  if (!bugs.has(Bug::kSplitWithoutFlush)) {
    if (absl::Status status = parent.store->Flush(); !status.ok()) return status;
  }
  if (absl::Status status = LinkFiles(storage, *parent.store, rows); !status.ok()) return status;
  if (absl::Status status = DescribeLinked(storage, rows).status(); !status.ok()) return status;
  if (absl::Status status = SyncFiles(storage, rows); !status.ok()) return status;
  if (absl::Status status = SyncDirectory(storage, layout.live()); !status.ok()) return status;
  for (const SnapshotId id : parent.snapshots) {
    absl::Status status = InheritSnapshot(storage, parent.layout.snapshot(id), layout.snapshot(id), child);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

// Planted bugs 67 and 69 leave out a part of the inheritance.
absl::Status Disinherit(const TabletStore& store, BugSet bugs, StoreBatch* batch) {
  if (!bugs.has(Bug::kSplitForgetsRequests) && !bugs.has(Bug::kSplitLosesHistory)) return absl::OkStatus();
  const auto [begin, end] = KeySpaceRange(bugs.has(Bug::kSplitLosesHistory) ? KeySpace::kPastRows : KeySpace::kRequest);
  return store.Latest().Scan(begin, end, [batch](std::string_view key, std::string_view) {
    batch->Delete(std::string(key));
    return true;
  });
}

absl::Status NarrowStore(const proto::ReplicaRecord& child, OpId sealed, BugSet bugs, TabletStore* store) {
  const RowBounds bounds(child.hash_begin() + (bugs.has(Bug::kSplitAtOtherHash) ? 1 : 0), child.hash_end());
  StoreBatch batch;
  if (absl::Status status = bounds.RemoveOtherRows(*store, &batch); !status.ok()) return status;
  if (absl::Status status = bounds.RemoveOtherPastRows(*store, &batch); !status.ok()) return status;
  if (absl::Status status = Disinherit(*store, bugs, &batch); !status.ok()) return status;
  Markers().PutSealed(std::nullopt, &batch);
  if (absl::Status status = store->CommitStaged(std::move(batch), sealed); !status.ok()) return status;
  return store->Flush();
}

void HitChild(const ReplicaContext& context, const proto::ReplicaRecord& child, Probe probe) {
  context.seams->probes->Hit(probe, *IdFromBytes<TabletId>(child.tablet()));
}

}  // namespace

absl::StatusOr<std::shared_ptr<TabletStore>> MakeChildFiles(const ReplicaContext& context, const Inheritance& parent,
                                                            const proto::ReplicaRecord& child) {
  HitChild(context, child, Probe::kSplitChildBegun);
  if (absl::Status status = InheritFiles(context, parent, child); !status.ok()) return status;
  HitChild(context, child, Probe::kSplitChildLinked);
  auto store = TabletStore::Open(context.seams->storage, LayoutOf(context, child).generation(kChildGeneration),
                                 StoreOptions(*context.options));
  if (!store.ok()) return store;
  HitChild(context, child, Probe::kStoreOpened);
  const absl::Status narrowed = NarrowStore(child, parent.sealed, context.options->bugs, store->get());
  if (!narrowed.ok()) return narrowed;
  HitChild(context, child, Probe::kSplitChildNarrowed);
  return store;
}

absl::StatusOr<LogStore::RecoveredReplica> JournalChild(const ReplicaContext& context, OpId sealed,
                                                        const proto::ReplicaRecord& child) {
  LogStore::RecoveredReplica made;
  made.record = child;
  made.record.set_generation(kChildGeneration);
  made.start.last = sealed;
  made.start.config = FoundingConfig(child);
  const LogStore::LogReset reset{.start = made.start, .keep_tail = false, .forget_promises = true};
  if (absl::Status status = context.log_store->PutReplica(made.record, reset); !status.ok()) return status;
  HitChild(context, child, Probe::kSplitChildJournaled);
  return made;
}

}  // namespace sut
