// What the reads of a history tell about its writes: who wrote each value, which transactions committed, and in which
// order the values of each key followed one another.
//
// The longest list that anybody read is the order of that key's appends. The values of a register are in order as far
// as transactions read one and then wrote the next, beginning with the start; the others come later. Whatever
// contradicts this by itself is a finding, and what such a read says is not used any further.
#ifndef HOLDFAST_HARNESS_CHECK_TRANSACTIONS_OBSERVED_VERSIONS_H_
#define HOLDFAST_HARNESS_CHECK_TRANSACTIONS_OBSERVED_VERSIONS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "harness/check/transactions/finding.h"
#include "harness/check/transactions/isolation.h"
#include "harness/check/transactions/transaction_history.h"

namespace holdfast::check {

class ObservedVersions {
 public:
  // What a read tells that is no number of versions.
  static constexpr uint32_t kTellsNothing = kNone;
  static constexpr uint32_t kUnordered = kNone - 1;  // it saw a value of a register whose place is not known

  struct OutsideRead {
    TransactionId reader;
    ElementId value;
  };

  // `outside_writers`: values of registers that nobody wrote come from elsewhere, and are no finding. `start_values`:
  // by key, what start_values.h gives; empty if all keys were empty.
  // REQUIRES: the history outlives this.
  ObservedVersions(const TransactionHistory& history, IsolationLevel level, bool outside_writers,
                   std::span<const ElementId> start_values, FindingList* findings);

  // True if it committed for certain, also because somebody saw one of its writes.
  bool committed(TransactionId id) const { return committed_[id]; }
  // Who wrote it; kNone: nobody did, or several, or one that aborted.
  TransactionId writer(ElementId element) const { return writer_[element]; }
  // True if its writer wrote the same key again later.
  bool overwritten_by_writer(ElementId element) const { return overwritten_[element]; }

  size_t version_count(KeyId key) const { return orders_[key].size() + (last_[key] != kNone ? 1 : 0); }
  ElementId version(KeyId key, size_t place) const {
    return place < orders_[key].size() ? orders_[key][place] : last_[key];
  }
  // Its place in the order, from 1; 0: it comes after all that have one.
  uint32_t place(ElementId element) const { return place_[element]; }
  // How many versions of the key a read saw, by position among all accesses of the history. The start is no version.
  uint32_t seen(size_t access) const { return seen_[access]; }
  // Registers: the value that somebody wrote after having read this one; kNone: not known.
  ElementId successor(ElementId element) const { return successor_.empty() ? kNone : successor_[element]; }

  // Values that several transactions wrote to one key, which say nothing.
  size_t ambiguous_count() const { return ambiguous_count_; }
  // Reads of values that somebody outside wrote. They have no place, but they may have a successor.
  const std::vector<OutsideRead>& outside_reads() const { return outside_reads_; }

 private:
  static constexpr TransactionId kSeveral = kNone - 1;

  void FindWriters();
  void TakeReads(TransactionId id);
  void TakeListWithOwn(TransactionId id, size_t access, KeyId key, std::span<const ElementId> list);
  void TakeList(TransactionId id, size_t access, KeyId key, std::span<const ElementId> list);
  uint32_t Compare(TransactionId id, KeyId key, std::span<const ElementId> list);
  std::span<const ElementId> Credible(TransactionId id, KeyId key, std::span<const ElementId> list);
  void TakeRegister(TransactionId id, size_t access, KeyId key, std::span<const ElementId> value);
  void CompareWithEarlierRead(TransactionId id, size_t access, const Access& read);
  bool Believe(TransactionId reader, ElementId element);
  void Contradicts(TransactionId id, KeyId key, std::string text);
  void ReportIntermediate(TransactionId reader, ElementId element);
  void CheckOrderOfOwnAppends();
  void FindSuccessors();
  void OrderRegisters();
  std::string WhatItRead(KeyId key, std::span<const ElementId> list) const;

  const TransactionHistory& history_;
  const IsolationLevel level_;
  const bool outside_writers_;
  FindingList& findings_;

  std::vector<TransactionId> writer_;
  std::vector<uint8_t> is_start_;
  std::vector<uint8_t> overwritten_;
  std::vector<uint8_t> committed_;
  std::vector<TransactionId> newly_committed_;  // their reads are still to be taken
  std::vector<std::span<const ElementId>> orders_;
  std::vector<TransactionId> order_reader_;  // who read the longest list
  std::vector<ElementId> last_;  // by key: what was written by one who had read all of the order; kNone: nothing
  std::vector<uint32_t> place_;
  std::vector<uint32_t> seen_;
  std::vector<ElementId> successor_;
  std::vector<ElementId> first_;                   // registers: what followed the start
  std::deque<std::vector<ElementId>> own_orders_;  // what no read holds as it is
  size_t ambiguous_count_ = 0;
  std::vector<OutsideRead> outside_reads_;

  // The writes of the transaction at hand, linked by key.
  struct OwnWrite {
    ElementId element;
    uint32_t previous;
  };
  std::vector<OwnWrite> own_;
  std::vector<uint32_t> own_last_;  // by key; kNone: none

  struct RegisterRead {
    TransactionId reader = kNone;
    ElementId value = kNone;
    bool tells = false;  // which version it saw
  };
  std::vector<RegisterRead> latest_read_;  // by key
};

}  // namespace holdfast::check

#endif  // HOLDFAST_HARNESS_CHECK_TRANSACTIONS_OBSERVED_VERSIONS_H_
