// The commands that read and change a database. Each is a thin wrapper around the call of RocksDB with a similar name.
//
// CHANGES stands for any number of `put F K V`, `merge F K V`, `entity F K V`, `delete F K`, `delete-range F K K` and
// `toggle F K`, where F is a family. Those for a family that does not exist are left out. A toggle puts a key that is
// absent, and removes one that is present with SingleDelete.
//
// Thread rule: any thread. Commands that run at the same time name different families or keys.

#ifndef HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_CALLS_H_
#define HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_CALLS_H_

#include <rocksdb/sst_file_writer.h>

#include <atomic>
#include <ostream>

#include "rocksdb_database.h"

namespace holdfast::rocks {

class Calls {
 public:
  // `scratch` is an empty folder on the database's file system. With --durability=sync every write is synced.
  Calls(const Settings& settings, Database* db, std::string scratch)
      : db_(*db), syncs_(settings["durability"] == "sync"), scratch_(std::move(scratch)) {}

  ~Calls() {
    for (const auto& entry : snapshots_) db_->ReleaseSnapshot(entry.second);
  }

  void Run(const std::string& name, Words& words, std::ostream& out) {
    if (name == "write") return Write(words, syncs_);
    if (name == "transaction") return Transact(words, out);
    if (name == "dump") return Dump(words.Take(), out);
    if (name == "persist") return db_.Persist();
    if (name == "ingest") return Ingest(words);
    if (name == "prepare" || name == "commit" || name == "rollback") return TwoPhase(name, words);
    if (name == "snapshot") return ToggleSnapshot(words.Take(), out);
    if (name == "flush-wal") return Check(db_->FlushWAL(words.TakeFlag("sync")));
    if (name == "sync-wal") return Check(db_->SyncWAL());
    if (name == "flush-all") return db_.FlushAll(FlushOptionsIn(words));
    if (name == "verify-checksums") return Check(db_->VerifyChecksum());
    if (name == "set-db-options") return Check(db_->SetDBOptions(OptionsIn(words)));
    if (name == "drop") return db_.Drop(words.Take());
    if (name == "outline") return PrintOutline("", out);
    const std::string family = words.Take();
    if (name == "page") return PrintPage(family, words.Take(), out);
    name == "create" ? db_.Create(family, words.TakeIfAny()) : RunOnFamily(name, db_.Get(family), words);
  }

 private:
  struct Change {
    std::string kind;
    Family family;
    std::string key;
    std::string value;  // or the end of a range
  };

  void RunOnFamily(const std::string& name, const Family& family, Words& words) {
    if (name == "flush") {
      return db_.has_wal() ? Check(db_->Flush(FlushOptionsIn(words), family.get())) : db_.FlushAll();
    }
    if (name == "set-options") return Check(db_->SetOptions(family.get(), OptionsIn(words)));
    if (name == "compact-files") return CompactFiles(family, words);
    if (name == "copy") {
      const bool moves = words.TakeFlag("move");
      return db_.Import(db_, family, NewPath(), words.Take(), moves);
    }
    rocksdb::CompactRangeOptions compaction;
    compaction.change_level = words.TakeFlag("change-level");
    if (words.TakeFlag("force")) compaction.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    const std::string from_key = words.Take();
    const std::string to_key = words.Take();
    const rocksdb::Slice from(from_key);
    const rocksdb::Slice to(to_key);
    if (name == "compact") return Check(db_->CompactRange(compaction, family.get(), &from, &to));
    if (name == "delete-files") return Check(rocksdb::DeleteFilesInRange(db_.get(), family.get(), &from, &to));
#if ROCKSDB_SINCE(8, 3)
    if (name == "clip") return Check(db_->ClipColumnFamily(family.get(), from, to));
#endif
    Refuse("there is no command " + name);
  }

  std::vector<Change> ChangesIn(Words& words) const {
    std::vector<Change> changes;
    while (!words.empty()) {
      Change change{words.Take(), db_.Find(words.Take()), words.Take(), ""};
      if (change.kind != "delete" && change.kind != "toggle") change.value = words.Take();
      if (change.family) changes.push_back(std::move(change));
    }
    return changes;
  }

  void Add(const Change& change, rocksdb::WriteBatch* to) const {
    rocksdb::ColumnFamilyHandle* const family = change.family.get();
    if (change.kind == "put") return Check(to->Put(family, change.key, change.value));
    if (change.kind == "merge") return Check(to->Merge(family, change.key, change.value));
    if (change.kind == "delete") return Check(to->Delete(family, change.key));
    if (change.kind == "delete-range") return Check(to->DeleteRange(family, change.key, change.value));
    if (change.kind == "entity") return Check(to->PutEntity(family, change.key, {{"", "e"}, {"c", change.value}}));
    if (change.kind != "toggle") Refuse("there is no change " + change.kind);
    std::string value;
    const rocksdb::Status found = db_->Get(rocksdb::ReadOptions(), family, change.key, &value);
    if (!found.IsNotFound()) Check(found);
    Check(found.ok() ? to->SingleDelete(family, change.key) : to->Put(family, change.key, "once"));
  }

  // write CHANGES
  void Write(Words& words, bool is_durable) const {
    rocksdb::WriteBatch batch;
    const std::vector<Change> changes = ChangesIn(words);
    if (changes.empty()) return;
    for (const Change& change : changes) Add(change, &batch);
    rocksdb::WriteOptions options;
    options.disableWAL = !db_.has_wal();
    options.sync = is_durable && db_.has_wal();
    Check(db_->Write(options, &batch));
    if (!is_durable || db_.has_wal()) return;
    // The write has taken effect, so this may not end as a refusal.
    const rocksdb::Status flushed = StatusOf([this] { db_.Persist(); });
    if (!flushed.ok()) Check(rocksdb::Status(flushed, rocksdb::Status::kFatalError));
  }

  // transaction PREFIX CHANGES prints the keys with the prefix and their values, and then writes durably.
  void Transact(Words& words, std::ostream& out) {
    const std::lock_guard lock(transaction_mutex_);
    Scan(words.Take(), [&out](const std::string&, const rocksdb::Iterator& row) {
      out << Escaped(row.key().ToString()) << " = " << Escaped(row.value().ToString()) << "\n";
    });
    Write(words, /*is_durable=*/true);
  }

  // outline prints all that `dump` does, but for the keys.
  void PrintOutline(const std::string& prefix, std::ostream& out) const {
    for (const auto& entry : db_.families()) {
      if (entry.first.starts_with(prefix)) out << "family: " << Escaped(entry.first) << " = exists\n";
    }
    const std::lock_guard lock(prepared_mutex_);
    std::vector<rocksdb::Transaction*> prepared;
    if (db_.transactions() != nullptr) db_.transactions()->GetAllPreparedTransactions(&prepared);
    std::ranges::sort(prepared, {}, &rocksdb::Transaction::GetName);
    for (const rocksdb::Transaction* one : prepared) {
      if (one->GetName().starts_with(prefix)) out << "prepared: " << one->GetName() << " = exists\n";
    }
  }

  static std::string ValueOf(const rocksdb::Iterator& row) {
    std::string value;
    for (const rocksdb::WideColumn& column : row.columns()) {
      if (!column.name().empty()) value += "|" + column.name().ToString() + ":";
      value.append(column.value().data(), column.value().size());
    }
    return value;
  }

  // page FAMILY FIRST prints about a megabyte of rows from the key FIRST on, each as FAMILY:KEY, a tab and the value.
  void PrintPage(const std::string& name, const std::string& first, std::ostream& out) const {
    constexpr size_t kPageBytes = 1 << 20;
    const Family family = db_.Get(name);
    const std::string head = Escaped(name) + ":";
    rocksdb::ReadOptions options;
    options.total_order_seek = true;
    options.fill_cache = false;
    const std::unique_ptr<rocksdb::Iterator> row(db_->NewIterator(options, family.get()));
    std::string page;
    for (row->Seek(first); row->Valid() && page.size() < kPageBytes; row->Next()) {
      page.append(head).append(Escaped(row->key().ToString())).append("\t");
      page.append(Escaped(ValueOf(*row))).append("\n");
    }
    Check(row->status());
    out << page;
  }

  // dump PREFIX prints the families, keys and prepared transactions that begin with it. Long values become digests,
  // which end with the last operand that was merged into them.
  void Dump(const std::string& prefix, std::ostream& out) const {
    constexpr size_t kBytesShown = 40;
    PrintOutline(prefix, out);
    Scan(prefix, [&out](const std::string& family, const rocksdb::Iterator& row) {
      const std::string value = ValueOf(row);
      out << "row: " << Escaped(family) << ":" << Escaped(row.key().ToString()) << " = "
          << Escaped(value.substr(0, kBytesShown));
      if (value.size() > kBytesShown) out << "..." << value.size() << "/" << std::hash<std::string>()(value);
      const size_t comma = value.rfind(',');
      if (comma != std::string::npos && value.size() > kBytesShown) out << Escaped(value.substr(comma, kBytesShown));
      out << "\n";
    });
  }

  // The name of a family with a dot says which keys it can have: "s1.a" has only keys that begin with "s1.".
  void Scan(const std::string& prefix,
            const std::function<void(const std::string&, const rocksdb::Iterator&)>& visit) const {
    for (const auto& [name, family] : db_.families()) {
      if (name.find('.') != std::string::npos && !name.starts_with(prefix)) continue;
      const std::unique_ptr<rocksdb::Iterator> row(db_->NewIterator(rocksdb::ReadOptions(), family.get()));
      for (row->Seek(prefix); row->Valid() && row->key().starts_with(prefix); row->Next()) visit(name, *row);
      Check(row->status());
    }
  }

  // ingest [move] [write-seqno] [verify] CHANGES writes one file for each family, and ingests them together.
  void Ingest(Words& words) {
    rocksdb::IngestExternalFileOptions options;
    options.move_files = words.TakeFlag("move");
    options.write_global_seqno = words.TakeFlag("write-seqno");
    options.verify_checksums_before_ingest = words.TakeFlag("verify");
    std::map<Family, std::map<std::string, Change>> files;
    for (const Change& change : ChangesIn(words)) files[change.family][change.key] = change;
    std::vector<rocksdb::IngestExternalFileArg> arguments;
    for (const auto& [family, changes] : files) {
      rocksdb::IngestExternalFileArg& argument = arguments.emplace_back();
      argument.column_family = family.get();
      argument.external_files = {NewPath()};
      argument.options = options;
      rocksdb::SstFileWriter file(rocksdb::EnvOptions(), db_->GetOptions(family.get()), family.get());
      Check(file.Open(argument.external_files.front()));
      for (const auto& [key, change] : changes) {
        Check(change.kind == "put"      ? file.Put(key, change.value)
              : change.kind == "merge"  ? file.Merge(key, change.value)
              : change.kind == "delete" ? file.Delete(key)
                                        : file.DeleteRange(key, change.value));
      }
      Check(file.Finish());
    }
    Check(db_->IngestExternalFiles(arguments));
  }

  // compact-files F LEVEL moves the files of the first level that has any down to LEVEL.
  void CompactFiles(const Family& family, Words& words) const {
    rocksdb::ColumnFamilyMetaData shape;
    db_->GetColumnFamilyMetaData(family.get(), &shape);
    std::vector<std::string> names;
    for (const rocksdb::LevelMetaData& level : shape.levels) {
      for (const rocksdb::SstFileMetaData& file : level.files) names.push_back(file.name);
      if (!names.empty()) break;
    }
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kNoCompression;
    Check(db_->CompactFiles(options, family.get(), names, std::stoi(words.Take())));
  }

  // prepare NAME CHANGES, commit NAME, rollback NAME
  void TwoPhase(const std::string& phase, Words& words) {
    if (db_.transactions() == nullptr) Refuse("this is no TransactionDB");
    const std::string name = words.Take();
    const std::lock_guard lock(prepared_mutex_);
    rocksdb::Transaction* const found = db_.transactions()->GetTransactionByName(name);
    if ((found == nullptr) != (phase == "prepare")) Refuse(name + (found ? " is" : " is not") + " prepared");
    rocksdb::WriteOptions options;
    options.sync = syncs_;
    std::unique_ptr<rocksdb::Transaction> transaction(found ? found : db_.transactions()->BeginTransaction(options));
    transaction->SetWriteOptions(options);
    if (found != nullptr) return Check(phase == "commit" ? found->Commit() : found->Rollback());
    Check(transaction->SetName(name));
    for (const Change& change : ChangesIn(words)) {
      Check(change.kind == "put" ? transaction->Put(change.family.get(), change.key, change.value)
                                 : transaction->Merge(change.family.get(), change.key, change.value));
    }
    Check(transaction.release()->Prepare());  // The database knows it by its name.
  }

  // snapshot NAME takes one, so that compactions keep old versions, and prints its sequence number. If there is one of
  // that name, it releases it.
  void ToggleSnapshot(const std::string& name, std::ostream& out) {
    const std::lock_guard lock(snapshots_mutex_);
    if (snapshots_.contains(name)) return db_->ReleaseSnapshot(snapshots_.extract(name).mapped());
    const rocksdb::Snapshot* const snapshot = snapshots_[name] = db_->GetSnapshot();
    if (snapshot != nullptr) out << snapshot->GetSequenceNumber() << "\n";
  }

  static rocksdb::FlushOptions FlushOptionsIn(Words& words) {
    rocksdb::FlushOptions options;
    options.wait = !words.TakeFlag("no-wait");
    return options;
  }

  static std::unordered_map<std::string, std::string> OptionsIn(Words& words) {
    std::unordered_map<std::string, std::string> options;
    Check(rocksdb::StringToMap(words.Take(), &options));
    return options;
  }

  std::string NewPath() { return scratch_ + "/" + std::to_string(++paths_); }

  Database& db_;
  const bool syncs_;
  const std::string scratch_;
  std::atomic<int> paths_ = 0;
  std::mutex transaction_mutex_;
  mutable std::mutex prepared_mutex_;
  std::mutex snapshots_mutex_;
  std::map<std::string, const rocksdb::Snapshot*> snapshots_;
};

}  // namespace holdfast::rocks

#endif  // HARNESS_DRIVER_SYSTEMS_ROCKSDB_ROCKSDB_CALLS_H_
