// Makes, deletes and restores backups, in the way that --backup names.
//
// "checkpoint", "checkpoint-engine" and "export" make a database in the folder of the backup's path. The default, and
// "engine-without-wal", add a backup to the BackupEngine in --repository, and the last part of the path is its
// metadata.
//
// Thread rule: any thread. One call runs at a time.

#ifndef HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_BACKUPS_H_
#define HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_BACKUPS_H_

#include <rocksdb/utilities/backup_engine.h>

#include <filesystem>
#include <limits>
#include <ostream>

#include "rocksdb_database.h"

namespace holdfast::rocks {

class Backups {
 public:
  Backups(const Settings& settings, Stepper* stepper) : settings_(settings), stepper_(*stepper) {}

  // Families are exported one after the other, so nothing may be written meanwhile.
  bool needs_rest() const { return settings_["backup"] == "export"; }

  void Save(const Database& db, const std::string& path) {
    const std::lock_guard lock(mutex_);
    if (UsesEngine()) return SaveInEngine(db, NameOf(path));
    std::filesystem::create_directories(path);
    needs_rest() ? Export(db, path) : SaveCheckpoint(db, path + "/db");
  }

  // The oldest backup is purged, and any other one is deleted by its id.
  void Delete(const std::string& path) {
    const std::lock_guard lock(mutex_);
    const std::vector<rocksdb::BackupInfo> all = OpenEngine();
    for (const rocksdb::BackupInfo& backup : all) {
      if (backup.app_metadata != NameOf(path)) continue;
      Check(&backup == &all.front() ? engine_->PurgeOldBackups(all.size() - 1)
                                    : engine_->DeleteBackup(backup.backup_id));
    }
  }

  // Purges all but the newest --keep backups if that is given, and prints the names of the others.
  void List(std::ostream& out) {
    OpenEngine();
    if (!settings_["keep"].empty()) Check(engine_->PurgeOldBackups(std::stoi(settings_["keep"])));
    for (const rocksdb::BackupInfo& backup : OpenEngine()) out << backup.app_metadata << "\n";
  }

  // Replaces a backup that nobody restores, but that shares files with the others.
  void ReplaceSpare(const Database& db) {
    if (!UsesEngine()) Refuse("there is no BackupEngine");
    Delete("spare");
    const std::lock_guard lock(mutex_);
    Check(engine_->GarbageCollect());
    SaveInEngine(db, "spare");
  }

  // `directory` is empty. With --restore=MODE another backup is restored and opened there first, since the modes
  // differ in what they do with existing files.
  void Restore(const std::string& path, const std::string& directory) {
    std::filesystem::create_directories(directory);
    const std::string files = directory + "/db";
    const std::string wal = settings_["wal-dir"] == "apart" ? directory + "/wal" : files;
    if (!UsesEngine()) return CopyFiles(path + "/db", files, wal);
    rocksdb::BackupID wanted = 0;
    rocksdb::BackupID other = 0;
    for (const rocksdb::BackupInfo& backup : OpenEngine()) {
      (backup.app_metadata == NameOf(path) ? wanted : other) = backup.backup_id;
    }
    if (wanted == 0) Refuse("the BackupEngine does not list " + NameOf(path));
    Check(engine_->VerifyBackup(wanted, /*verify_with_checksum=*/true));
    rocksdb::RestoreOptions options;
    if (other != 0 && !settings_["restore"].empty()) {
      Check(engine_->RestoreDBFromBackup(options, other, files, wal));
      const Database opened(settings_, directory);
    }
#if ROCKSDB_SINCE(9, 11)
    if (settings_["restore"] == "keep-session-files") options.mode = options.kKeepLatestDbSessionIdFiles;
    if (settings_["restore"] == "verify-checksums") options.mode = options.kVerifyChecksum;
#endif
    Check(wanted > other ? engine_->RestoreDBFromLatestBackup(options, files, wal)
                         : engine_->RestoreDBFromBackup(options, wanted, files, wal));
  }

 private:
  static std::string NameOf(const std::string& path) { return std::filesystem::path(path).filename(); }
  bool UsesEngine() const { return settings_["backup"].empty() || settings_["backup"].starts_with("engine"); }
  bool Flushes() const { return settings_["flush"] == "yes"; }
  int Threads() const { return settings_["backup-threads"].empty() ? 1 : std::stoi(settings_["backup-threads"]); }

  // Returns its backups, the oldest first.
  std::vector<rocksdb::BackupInfo> OpenEngine() {
    using Options = rocksdb::BackupEngineOptions;
    if (!engine_ || settings_["engine"] == "reopened") {
      Options options(settings_["repository"]);
      const std::string sharing = settings_["sharing"];
      options.share_table_files = options.share_files_with_checksum = sharing != "none";
      if (sharing == "checksum") options.share_files_with_checksum_naming = Options::kLegacyCrc32cAndFileSize;
      if (sharing == "session") options.share_files_with_checksum_naming = Options::kUseDbSessionId;
      options.backup_log_files = settings_["backup"] != "engine-without-wal";
      options.schema_version = settings_["backup-schema"] == "2" ? 2 : 1;
      options.max_background_operations = Threads();
      engine_.reset();
      rocksdb::BackupEngine* opened = nullptr;
      Check(rocksdb::BackupEngine::Open(options, env_.get(), &opened));
      engine_.reset(opened);
    }
    std::vector<rocksdb::BackupInfo> backups;
    engine_->GetBackupInfo(&backups);
    return backups;
  }

  void SaveInEngine(const Database& db, const std::string& name) {
    OpenEngine();
    rocksdb::CreateBackupOptions options;
    options.flush_before_backup = Flushes();
#if ROCKSDB_SINCE(11, 8)
    options.atomic_flush = settings_["backup"] == "engine-without-wal";
#endif
    Check(stepper_.WithPoints([&] { return engine_->CreateNewBackupWithMetadata(options, db.get(), name); }));
  }

  void SaveCheckpoint(const Database& db, const std::string& folder) {
    constexpr uint64_t kLargeWalBytes = 64 << 10;
    const uint64_t flush_from_bytes = Flushes()                           ? 0
                                      : settings_["flush"] == "large-wal" ? kLargeWalBytes
                                                                          : std::numeric_limits<uint64_t>::max();
#if ROCKSDB_SINCE(11, 8)
    if (settings_["backup"] == "checkpoint-engine") {
      rocksdb::CheckpointEngineOptions threads;
      threads.max_background_operations = Threads();
      std::unique_ptr<rocksdb::CheckpointEngine> engine;
      Check(rocksdb::CheckpointEngine::Open(threads, &engine));
      rocksdb::CreateCheckpointOptions options;
      options.log_size_for_flush = flush_from_bytes;
      return Check(stepper_.WithPoints([&] { return engine->CreateCheckpoint(db.get(), folder, nullptr, options); }));
    }
#endif
    Check(stepper_.WithPoints([&] { return db.Checkpoint()->CreateCheckpoint(folder, flush_from_bytes); }));
  }

  // The default family exists in every database, so it is imported under another name and copied row by row.
  void Export(const Database& db, const std::string& path) const {
    Database copy(settings_, path);
    for (const auto& [name, family] : db.families()) {
      copy.Import(db, family, path + "/exported", name == "default" ? "imported" : name, /*moves=*/false);
    }
    std::unique_ptr<rocksdb::Iterator> row(copy->NewIterator(rocksdb::ReadOptions(), copy.Get("imported").get()));
    for (row->SeekToFirst(); row->Valid(); row->Next()) Check(copy->Put({}, row->key(), row->value()));
    Check(row->status());
    row.reset();
    copy.Drop("imported");
    copy.FlushAll();
    if (settings_["wal-dir"] == "apart") CopyFiles(path + "/wal", path + "/db", path + "/db");
  }

  static void CopyFiles(const std::string& from, const std::string& files, const std::string& wal) {
    std::filesystem::create_directories(files);
    std::filesystem::create_directories(wal);
    for (const std::filesystem::directory_entry& entry : std::filesystem::directory_iterator(from)) {
      const std::filesystem::path& file = entry.path();
      if (!is_directory(file)) copy_file(file, (file.extension() == ".log" ? wal : files) / file.filename());
    }
  }

  const Settings& settings_;
  Stepper& stepper_;
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(std::make_shared<FilesWithPoints>());
  std::mutex mutex_;
  std::unique_ptr<rocksdb::BackupEngine> engine_;
};

}  // namespace holdfast::rocks

#endif  // HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_BACKUPS_H_
