// The names of one simulated disk, directories and hard links to files: as written, and as a loss of power leaves them.
//
// The fault model stands in faults/name_changes.h.
//
// Changes are made in two steps, Prepare (can it be done?) and Commit, so that a caller can stop in between without
// effect. Loop rule: single-threaded, no callbacks.

#ifndef HARNESS_SIM_SIM_DIRECTORY_TREE_H_
#define HARNESS_SIM_SIM_DIRECTORY_TREE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "faults/name_changes.h"
#include "harness/sim/sim_file.h"
#include "rocksdb/io_status.h"

namespace holdfast::sim {

struct SimDirectory;
using FilePtr = std::shared_ptr<SimFile>;
using DirectoryPtr = std::shared_ptr<SimDirectory>;
// What a name stands for; std::monostate: nothing.
using Node = std::variant<std::monostate, FilePtr, DirectoryPtr>;
using Entries = std::map<std::string, Node, std::less<>>;

struct SimDirectory {
  uint64_t inode;
  Entries written;  // what every lookup sees
  Entries durable;  // what is left when none of the journal survives
};

class SimDirectoryTree {
 public:
  using Change = faults::NameChange<SimDirectory, Node>;
  struct SourceAndTarget {
    std::string_view source;
    std::string_view target;
  };

  SimDirectoryTree();
  SimDirectoryTree(const SimDirectoryTree&) = delete;
  SimDirectoryTree& operator=(const SimDirectoryTree&) = delete;
  ~SimDirectoryTree();

  // Paths count from the root, with or without a leading slash; empty components are skipped.
  Node Find(std::string_view path) const;
  FilePtr FindFile(std::string_view path) const;            // null: no file of that name
  DirectoryPtr FindDirectory(std::string_view path) const;  // null: no directory of that name

  // On success `*change` can be committed, as long as nothing else was committed in between. A change that would alter
  // nothing (a rename between two names of one inode) is a success with no entries, see IsNoChange.
  rocksdb::IOStatus PrepareCreate(std::string_view path, Change* change);
  rocksdb::IOStatus PrepareMakeDirectory(std::string_view path, Change* change);
  rocksdb::IOStatus PrepareLink(SourceAndTarget paths, Change* change) const;
  rocksdb::IOStatus PrepareRename(SourceAndTarget paths, Change* change) const;
  rocksdb::IOStatus PrepareUnlink(std::string_view path, Change* change) const;
  rocksdb::IOStatus PrepareRemoveDirectory(std::string_view path, Change* change) const;
  static bool IsNoChange(const Change& change) { return change.entries.empty(); }
  void Commit(Change change);

  // fsync of a directory.
  void SyncDirectory(const SimDirectory& directory);
  // Strikes names and the content of files; afterwards everything that is left is durable.
  void LosePower(uint64_t seed);
  // Removes everything, durably.
  void Clear();

  // See SimFileSystem::IsDurable.
  bool IsDurable(std::string_view path) const;
  // Changes that a loss of power might undo.
  size_t journal_size() const { return journal_.size(); }
  // Calls `visit` for each name below the root, in order of names; with the path from the root.
  void ForEach(const std::function<void(const std::string& path, const Node& node)>& visit) const;
  // Hash of all that decides the disk's future: names, contents, what of it is durable.
  uint64_t StateHash() const;

 private:
  // Pointers into the tree, good until the next commit.
  struct Location {
    const DirectoryPtr* directory;  // null: a component of the path is no directory
    std::string_view name;          // empty: the path is the root
    const Node* node;               // null: no such entry
  };

  Location Locate(std::string_view path) const;
  // The same, component by component.
  Location WalkTo(std::string_view path) const;
  // Takes the marked changes out of the journal.
  void MakeDurable(const std::vector<bool>& taken);
  static void SetEntry(Entries& entries, const std::string& name, const Node& node);
  void RecountLinks();

  const DirectoryPtr root_;
  uint64_t next_inode_ = 2;
  // Changes in the order in which they were written, none of them in `durable` of any directory.
  std::vector<Change> journal_;
  // Directories that were found by their path, until any directory is made, moved or removed. Points into the tree.
  mutable absl::flat_hash_map<std::string, const DirectoryPtr*> parents_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_SIM_DIRECTORY_TREE_H_
