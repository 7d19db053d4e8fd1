// Transactions as their clients saw them: what each wrote and read, when it ran, and whether it committed.
//
// A key holds a list, to which values are appended and which is read whole, or a register, which is overwritten. Every
// value is written to a key only once, so that a read tells whose writes it saw. Two more things are transactions:
//
//   A backup is one that only reads, and reads all keys.
//   A restore is the first one of a new history: it writes what was restored.
//
// Everything is held in flat arrays under dense ids, so that a million transactions take about 300 MB. Built by one
// thread, afterwards read only.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_HISTORY_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_HISTORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "harness/history/history.h"

namespace holdfast::check {

using KeyId = uint32_t;
using ElementId = uint32_t;  // a value that was written to, or read from, one key
using TransactionId = uint32_t;
inline constexpr uint32_t kNone = std::numeric_limits<uint32_t>::max();
inline constexpr int64_t kNoMoment = std::numeric_limits<int64_t>::max();

enum class Fate : uint8_t { kCommitted, kAborted, kUnknown };

// One step of a transaction.
struct Access {
  enum class Kind : uint32_t { kWrite, kRead };
  KeyId key = 0;
  Kind kind = Kind::kWrite;
  uint32_t begin = 0;  // kWrite: the element. kRead: where its elements begin (TransactionHistory::elements_read)
  uint32_t count = 0;  // kRead: how many elements there were; registers have one or none
};

struct Transaction {
  // When it was requested and when the answer came, on one clock. Equal moments order nothing. kNoMoment: not known.
  int64_t begin = kNoMoment;
  int64_t end = kNoMoment;
  // Its reads saw a state no later than this moment; kNoMoment: no later than its end.
  int64_t snapshot_by = kNoMoment;
  uint32_t session = kNone;  // one client, who waits for each answer; kNone: a client that does nothing else
  uint32_t line = 0;         // where its record begins; 0: not known
  Fate fate = Fate::kCommitted;
  // False where stale reads are documented: it need not see what was acknowledged before it began.
  bool sees_acknowledged = true;
  // False for a state that may hold commits which readers do not see yet, such as a position in a log: who begins
  // after its end may see less than it did.
  bool seen_by_later = true;
  bool restore = false;
  bool backup = false;
};

// Some accesses, by their positions among those of the whole history.
struct AccessRange {
  uint32_t begin = 0;
  uint32_t end = 0;
};

class TransactionHistory {
 public:
  // The id of a key; a new one holds a register if `is_register`, else a list.
  KeyId Key(std::string_view name, bool is_register);
  ElementId Element(KeyId key, std::string_view value);
  // The same, a little faster if the longest list that was read from the key has this value at `place`.
  ElementId Element(KeyId key, std::string_view value, uint32_t place);

  // Steps are recorded first. Add then makes a transaction of those since the last one, or of a range.
  void Write(KeyId key, ElementId element);
  void Read(KeyId key, std::span<const ElementId> elements);
  TransactionId Add(const Transaction& transaction) {
    return Add(transaction, {ranges_.empty() ? 0 : ranges_.back().end, static_cast<uint32_t>(access_count())});
  }
  TransactionId Add(const Transaction& transaction, AccessRange accesses);

  size_t size() const { return transactions_.size(); }
  size_t key_count() const { return keys_.size(); }
  size_t element_count() const { return elements_.size(); }
  const Transaction& transaction(TransactionId id) const { return transactions_[id]; }
  std::span<const Transaction> transactions() const { return transactions_; }
  std::span<const Access> accesses(TransactionId id) const {
    return std::span(accesses_).subspan(ranges_[id].begin, ranges_[id].end - ranges_[id].begin);
  }
  // Position of the first access of a transaction among those of the whole history.
  uint32_t accesses_begin(TransactionId id) const { return ranges_[id].begin; }
  size_t access_count() const { return accesses_.size(); }
  std::span<const ElementId> elements_read(const Access& read) const {
    return std::span(elements_read_).subspan(read.begin, read.count);
  }
  bool is_register(KeyId key) const { return keys_[key].is_register; }
  KeyId key_of(ElementId element) const { return elements_[element].key; }

  std::string_view KeyName(KeyId key) const { return names_.text(keys_[key].name); }
  std::string_view Value(ElementId element) const { return names_.text(elements_[element].value); }
  // "T7", counted from 1, "the restore", or "the backup".
  std::string Name(TransactionId id) const;
  // Name, place and steps: `T7 (line 13, client 2): append 5 to x; read y: [1 2]`.
  std::string Describe(TransactionId id) const;

  int64_t ByteCount() const;

 private:
  struct KeyRecord {
    history::Symbol name;
    bool is_register;
    // The longest list that was read so far, and how much room there is behind it. Most reads are a part of it, or go
    // on where it ends, and are not stored again.
    uint32_t begin = 0, count = 0, capacity = 0;
  };
  struct ElementRecord {
    KeyId key;
    history::Symbol value;
    uint64_t bits;  // the text of the value, if it is short, else 0
  };

  history::SymbolTable names_;
  std::vector<KeyId> key_of_name_;  // by symbol; kNone: no key
  std::vector<KeyRecord> keys_;
  std::vector<ElementRecord> elements_;
  // By key and symbol of the value. Values that follow one another share an entry, which is then in the cache. Keys
  // that follow one another share a table for the same reason: a workload of lists uses a few keys at a time.
  using Neighbours = std::array<ElementId, 4>;
  static constexpr KeyId kKeysPerTable = 64;
  std::vector<absl::flat_hash_map<uint64_t, Neighbours>> element_of_;
  std::vector<Transaction> transactions_;
  std::vector<AccessRange> ranges_;  // by transaction
  std::vector<Access> accesses_;
  std::vector<ElementId> elements_read_;
};

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_TRANSACTION_HISTORY_H_
