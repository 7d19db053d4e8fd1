// An open database with its column families, in the folder "db" of a directory.
//
// Settings: --durability=no-wal writes without the WAL, --wal-dir=apart keeps the WAL in the folder "wal",
// --deletions=slow limits the rate at which files are deleted, and --transactions=POLICY opens a TransactionDB.
//
// Thread rule: any thread, except for the destructor.

#ifndef HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_DATABASE_H_
#define HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_DATABASE_H_

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_manager.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/utilities/transaction_db.h>

#include <filesystem>
#include <memory>
#include <mutex>
#include <shared_mutex>

#include "rocksdb_stepper.h"
#include "rocksdb_words.h"

namespace holdfast::rocks {

using Family = std::shared_ptr<rocksdb::ColumnFamilyHandle>;

class Database {
 public:
  Database(const Settings& settings, const std::string& directory) : has_wal_(settings["durability"] != "no-wal") {
    Configure(settings, directory);
    const std::string path = directory + "/db";
    std::vector<std::string> names = {"default"};
    const rocksdb::Status exists = options_.env->FileExists(path + "/CURRENT");
    if (!exists.IsNotFound()) Check(exists.ok() ? rocksdb::DB::ListColumnFamilies(options_, path, &names) : exists);
    std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
    descriptors.reserve(names.size());
    for (const std::string& name : names) descriptors.emplace_back(name, options_);
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    if (const std::string policy = settings["transactions"]; !policy.empty()) {
      rocksdb::TransactionDBOptions locking;
      locking.write_policy = policy == "write-prepared" ? rocksdb::WRITE_PREPARED : rocksdb::WRITE_COMMITTED;
      locking.transaction_lock_timeout = 0;
      locking.skip_concurrency_control = true;  // Batches and transactions never have the same keys.
      Check(rocksdb::TransactionDB::Open(options_, locking, path, descriptors, &handles, &transactions_));
      db_.reset(transactions_);
    } else {
#if ROCKSDB_SINCE(9, 11)
      Check(rocksdb::DB::Open(options_, path, descriptors, &handles, &db_));
#else
      rocksdb::DB* opened = nullptr;
      Check(rocksdb::DB::Open(options_, path, descriptors, &handles, &opened));
      db_.reset(opened);
#endif
    }
    for (rocksdb::ColumnFamilyHandle* handle : handles) Adopt(handle);
  }

  rocksdb::DB* operator->() const { return db_.get(); }
  rocksdb::DB* get() const { return db_.get(); }
  bool has_wal() const { return has_wal_; }
  rocksdb::TransactionDB* transactions() const { return transactions_; }  // null without --transactions

  std::map<std::string, Family> families() const {
    const std::lock_guard lock(mutex_);
    return families_;
  }
  // Returns null if there is no such family.
  Family Find(const std::string& name) const {
    const std::lock_guard lock(mutex_);
    return families_.contains(name) ? families_.at(name) : nullptr;
  }
  Family Get(const std::string& name) const {
    Family family = Find(name);
    if (!family) Refuse("there is no family " + name);
    return family;
  }

  void Create(const std::string& name, const std::string& more_options = "") {
    rocksdb::ColumnFamilyOptions options;
    Check(rocksdb::GetColumnFamilyOptionsFromString(rocksdb::ConfigOptions(), options_, more_options, &options));
    rocksdb::ColumnFamilyHandle* handle = nullptr;
    Check(db_->CreateColumnFamily(options, name, &handle));
    Adopt(handle);
  }

  void Drop(const std::string& name) {
    const std::unique_lock dropping(drop_mutex_);
    const Family family = Get(name);
    Check(db_->DropColumnFamily(family.get()));
    const std::lock_guard lock(mutex_);
    families_.erase(name);
  }

  // Exports a family of `source`, which may be this database, to the new folder `via`, and imports it as `name`.
  void Import(const Database& source, const Family& family, const std::string& via, const std::string& name,
              bool moves) {
    if (Find(name)) Refuse("there is a family " + name);
    rocksdb::ExportImportFilesMetaData* files = nullptr;
    Check(source.Checkpoint()->ExportColumnFamily(family.get(), via, &files));
    const std::unique_ptr<rocksdb::ExportImportFilesMetaData> owned(files);
    rocksdb::ImportColumnFamilyOptions how;
    how.move_files = moves;
    rocksdb::ColumnFamilyHandle* handle = nullptr;
    // An import refuses an empty list of files.
    Check(files->files.empty() ? db_->CreateColumnFamily(options_, name, &handle)
                               : db_->CreateColumnFamilyWithImport(options_, name, how, *files, &handle));
    Adopt(handle);
    std::error_code ignored;
    std::filesystem::remove_all(via, ignored);
  }

  std::unique_ptr<rocksdb::Checkpoint> Checkpoint() const {
    rocksdb::Checkpoint* checkpoint = nullptr;
    Check(rocksdb::Checkpoint::Create(db_.get(), &checkpoint));
    return std::unique_ptr<rocksdb::Checkpoint>(checkpoint);
  }

  // Without a WAL, only a flush of all families at once keeps batches whole.
  void FlushAll(const rocksdb::FlushOptions& options = {}) const {
    const std::shared_lock lock(drop_mutex_);
    const std::map<std::string, Family> all = families();
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    handles.reserve(all.size());
    for (const auto& entry : all) handles.push_back(entry.second.get());
    Check(db_->Flush(options, handles));
  }

  // Makes all writes so far durable.
  void Persist() const { has_wal_ ? Check(db_->FlushWAL(/*sync=*/true)) : FlushAll(); }

 private:
  void Configure(const Settings& settings, const std::string& directory) {
    rocksdb::Options base;
    base.create_if_missing = true;
    Check(rocksdb::GetOptionsFromString(base, "merge_operator=stringappend;" + settings.options(), &options_));
    options_.env = env_.get();
    if (settings["wal-dir"] == "apart") options_.wal_dir = directory + "/wal";
    if (settings["deletions"] != "slow") return;
    constexpr int64_t kBytesPerSecond = 1 << 20;
    constexpr uint64_t kBytesAtOnce = 4096;
    options_.sst_file_manager.reset(rocksdb::NewSstFileManager(env_.get(), nullptr, "", kBytesPerSecond, true, nullptr,
                                                               /*max_trash_db_ratio=*/1, kBytesAtOnce));
  }

  void Adopt(rocksdb::ColumnFamilyHandle* handle) {
    const std::lock_guard lock(mutex_);
    families_[handle->GetName()] = Family(handle);
  }

  const bool has_wal_;
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(std::make_shared<FilesWithPoints>());
  rocksdb::Options options_;
  std::unique_ptr<rocksdb::DB> db_;
  rocksdb::TransactionDB* transactions_ = nullptr;  // the same object
  mutable std::shared_mutex drop_mutex_;            // A flush of several families fails if one of them is dropped.
  mutable std::mutex mutex_;
  std::map<std::string, Family> families_;  // They end before the database.
};

}  // namespace holdfast::rocks

#endif  // HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_DATABASE_H_
