#include "harness/check/transactions/dependency_graph.h"

#include <algorithm>
#include <utility>

#include "harness/check/transactions/causes.h"

namespace holdfast::check {

using Kind = Dependency::Kind;

DependencyGraph::DependencyGraph(const TransactionHistory& history, const ObservedVersions& versions,
                                 IsolationLevel level, const std::function<bool()>& stop)
    : history_(history),
      versions_(versions),
      level_(level),
      two_moments_(level.isolation == Isolation::kSnapshot),
      node_count_(static_cast<uint32_t>(history.size()) * (two_moments_ ? 2 : 1)) {
  for (TransactionId id = 0; id < history.size(); ++id) {
    if (history.transaction(id).restore) restore_ = id;
  }
  FindUnplaced();
  if (level.order != KeptOrder::kNone) SortSessions();
  const bool has_registers = [&] {
    for (KeyId key = 0; key < history.key_count(); ++key) {
      if (history.is_register(key)) return true;
    }
    return false;
  }();
  const bool sees_whole_transactions =
      level.isolation == Isolation::kMonotonicAtomicView || level.isolation == Isolation::kReadAtomic;
  if (sees_whole_transactions || (level.one_moment() && has_registers)) {
    DeduceFromSeen();
    if (level.order != KeptOrder::kNone) DeduceFromSessions();
  }
  if (level.one_moment()) DeduceFromOutsiders();
  if (level.isolation == Isolation::kCausal) DeduceFromCauses(stop);
  if (level.order == KeptOrder::kRealTime) {
    if (has_registers) DeduceFromTime();
    SortTicks();
  }
}

std::vector<Dependency> DependencyGraph::TakeDeduced(size_t kept) {
  std::vector<Dependency> taken(more_.begin() + static_cast<ptrdiff_t>(kept), more_.end());
  more_.resize(kept);
  return taken;
}

void DependencyGraph::FindUnplaced() {
  last_writer_.assign(history_.key_count(), kNone);
  rest_node_.assign(history_.key_count(), kNone);
  for (KeyId key = 0; key < history_.key_count(); ++key) {
    for (size_t i = versions_.version_count(key); i-- > 0 && last_writer_[key] == kNone;) {
      last_writer_[key] = versions_.writer(versions_.version(key, i));
    }
  }
  for (ElementId element = 0; element < history_.element_count(); ++element) {
    const TransactionId writer = versions_.writer(element);
    if (has_place(element) || writer == kNone || !versions_.committed(writer)) continue;
    if (versions_.overwritten_by_writer(element)) continue;
    const KeyId key = history_.key_of(element);
    // Weak isolation leaves the order of a register open.
    if (history_.is_register(key) && !level_.one_moment()) continue;
    unplaced_.push_back(element);
    if (level_.one_moment() && rest_node_[key] == kNone) rest_node_[key] = node_count_++;
  }
}

void DependencyGraph::SortSessions() {
  std::vector<uint32_t> begin;
  for (TransactionId id = 0; id < history_.size(); ++id) {
    const uint32_t session = history_.transaction(id).session;
    if (session == kNone || !versions_.committed(id)) continue;
    if (session + 2 > begin.size()) begin.resize(std::max<size_t>(session + 2, begin.size() * 2));
    ++begin[session + 1];
  }
  for (size_t i = 1; i < begin.size(); ++i) begin[i] += begin[i - 1];
  by_session_.resize(begin.empty() ? 0 : begin.back());
  for (TransactionId id = 0; id < history_.size(); ++id) {
    const uint32_t session = history_.transaction(id).session;
    if (session != kNone && versions_.committed(id)) by_session_[begin[session]++] = id;
  }
}

void DependencyGraph::SortTicks() {
  struct Moment {
    int64_t time;
    Tick tick;
  };
  std::vector<Moment> moments;
  moments.reserve(2 * history_.size());
  for (TransactionId id = 0; id < history_.size(); ++id) {
    const Transaction& transaction = history_.transaction(id);
    if (!versions_.committed(id) || transaction.begin == kNoMoment) continue;
    if (transaction.sees_acknowledged) moments.push_back({transaction.begin, {id, Tick::What::kBegins}});
    if (!transaction.seen_by_later) continue;
    if (transaction.snapshot_by != kNoMoment && two_moments_) {
      moments.push_back({transaction.snapshot_by, {id, Tick::What::kSnapshotTaken}});
    }
    if (transaction.end != kNoMoment && transaction.fate == Fate::kCommitted) {
      moments.push_back({transaction.end, {id, Tick::What::kEnds}});
    }
  }
  // At one reading of the clock, whoever begins comes first: equal times order nothing. The moments are nearly in order
  // already, which suits a merge sort.
  std::ranges::stable_sort(moments, [](const Moment& a, const Moment& b) {
    return std::pair(a.time, a.tick.what) < std::pair(b.time, b.tick.what);
  });
  clock_begin_ = node_count_;
  node_count_ += 2;
  bool someone_ended = false;
  ticks_.reserve(moments.size());
  for (const Moment& moment : moments) {
    const bool begins = moment.tick.what == Tick::What::kBegins;
    if (begins && someone_ended) ++node_count_;
    someone_ended = !begins;
    ticks_.push_back(moment.tick);
  }
}

// Whoever wrote a value, a reader of it missed the version that follows it.
void DependencyGraph::DeduceFromOutsiders() {
  for (const auto& [reader, value] : versions_.outside_reads()) {
    const ElementId next = versions_.successor(value);
    if (next == kNone || versions_.writer(next) == reader) continue;
    more_.push_back({Snapshot(reader), Commit(versions_.writer(next)), Kind::kMissed, next, kNone});
  }
}

// Who saw one write of a transaction saw all of them. For lists, this tells what a read missed; for registers, which of
// two values is the later one.
void DependencyGraph::DeduceFromSeen() {
  struct OneRead {
    TransactionId reader = kNone;
    uint32_t seen = 0;
    ElementId value = kNone;  // registers
  };
  const bool only_later_reads = level_.isolation == Isolation::kMonotonicAtomicView;
  std::vector<OneRead> reads(history_.key_count());
  std::vector<TransactionId> looked_at_by(history_.size(), kNone);
  for (TransactionId id = 0; id < history_.size(); ++id) {
    if (!versions_.committed(id)) continue;
    const std::span<const Access> accesses = history_.accesses(id);
    const size_t first = history_.accesses_begin(id);
    const auto read_of = [&](size_t i) {
      const bool has_value = history_.is_register(accesses[i].key) && versions_.seen(first + i) > 0;
      return OneRead{id, versions_.seen(first + i), has_value ? history_.elements_read(accesses[i])[0] : kNone};
    };
    const auto tells = [&](size_t i) {
      return accesses[i].kind == Access::Kind::kRead && versions_.seen(first + i) != ObservedVersions::kTellsNothing;
    };
    if (!only_later_reads) {
      for (size_t i = 0; i < accesses.size(); ++i) {
        if (!tells(i)) continue;
        OneRead& known = reads[accesses[i].key];
        if (known.reader != id || versions_.seen(first + i) < known.seen) known = read_of(i);
      }
    }
    for (size_t i = accesses.size(); i-- > 0;) {
      if (!tells(i)) continue;
      const KeyId key = accesses[i].key;
      const OneRead read = read_of(i);
      const bool is_register = history_.is_register(key);
      const ElementId element = is_register      ? read.value
                                : read.seen == 0 ? kNone
                                                 : versions_.version(key, read.seen - 1);
      const TransactionId writer = element == kNone ? kNone : versions_.writer(element);
      const OneRead other = reads[key];
      if (only_later_reads) reads[key] = read;
      if (writer == kNone || writer == id) continue;
      if (is_register && !only_later_reads && other.reader == id && other.value != kNone && other.value != read.value) {
        // Two values, one after the other: each is the later one, which cannot be.
        more_.push_back({Commit(versions_.writer(other.value)), Snapshot(writer), Kind::kDeduced, element, id});
      }
      if (!only_later_reads && std::exchange(looked_at_by[writer], id) == id) continue;
      for (const Access& write : history_.accesses(writer)) {
        if (write.kind != Access::Kind::kWrite || versions_.overwritten_by_writer(write.begin)) continue;
        const OneRead& seen = write.key == key && only_later_reads ? other : reads[write.key];
        if (seen.reader != id || seen.value == write.begin) continue;
        if (!history_.is_register(write.key)) {
          const bool saw_it = has_place(write.begin) && versions_.place(write.begin) <= seen.seen;
          const bool saw_a_part = write.key == key && seen.seen == read.seen;  // a finding of its own
          if (level_.one_moment() || saw_it || saw_a_part) continue;
          more_.push_back({Snapshot(id), Commit(writer), Kind::kMissed, write.begin, kNone});
        } else if (seen.value == kNone) {
          more_.push_back({Snapshot(id), Commit(writer), Kind::kMissed, write.begin, kNone});
        } else if (versions_.writer(seen.value) != writer) {
          more_.push_back({Commit(writer), Snapshot(versions_.writer(seen.value)), Kind::kDeduced, seen.value, id});
        }
      }
    }
  }
}

// The same for what came earlier in the session of the reader, and the order of the writes of each session.
void DependencyGraph::DeduceFromSessions() {
  struct LatestWrite {
    uint32_t session = kNone;
    ElementId element = kNone;
  };
  std::vector<LatestWrite> latest(history_.key_count());
  std::vector<ElementId> next_write(history_.element_count(), kNone);  // in the same session
  for (const TransactionId id : by_session_) {
    const uint32_t session = history_.transaction(id).session;
    const std::span<const Access> accesses = history_.accesses(id);
    const size_t first = history_.accesses_begin(id);
    for (size_t i = 0; i < accesses.size(); ++i) {
      const uint32_t seen = versions_.seen(first + i);
      const LatestWrite& before = latest[accesses[i].key];
      if (accesses[i].kind == Access::Kind::kWrite || before.session != session) continue;
      if (seen == ObservedVersions::kTellsNothing) continue;
      const TransactionId writer = versions_.writer(before.element);
      if (!history_.is_register(accesses[i].key)) {
        const bool saw_it = has_place(before.element) && versions_.place(before.element) <= seen;
        if (!level_.one_moment() && !saw_it) {
          more_.push_back({Snapshot(id), Commit(writer), Kind::kMissed, before.element, kNone, KeptOrder::kSession});
        }
        continue;
      }
      const ElementId value = seen == 0 ? kNone : history_.elements_read(accesses[i])[0];
      if (value == kNone) {
        more_.push_back({Snapshot(id), Commit(writer), Kind::kMissed, before.element, kNone, KeptOrder::kSession});
      } else if (versions_.writer(value) != writer) {
        more_.push_back(
            {Commit(writer), Snapshot(versions_.writer(value)), Kind::kDeduced, value, id, KeptOrder::kSession});
      }
    }
    if (history_.transaction(id).fate != Fate::kCommitted) continue;
    for (const Access& access : accesses) {
      if (access.kind != Access::Kind::kWrite || versions_.overwritten_by_writer(access.begin)) continue;
      if (versions_.writer(access.begin) != id) continue;
      LatestWrite& before = latest[access.key];
      if (before.session == session) next_write[before.element] = access.begin;
      before = {session, access.begin};
    }
  }
  if (!level_.one_moment()) return;
  for (TransactionId id = 0; id < history_.size(); ++id) {
    if (!versions_.committed(id)) continue;
    const std::span<const Access> accesses = history_.accesses(id);
    const size_t first = history_.accesses_begin(id);
    for (size_t i = 0; i < accesses.size(); ++i) {
      if (versions_.seen(first + i) == ObservedVersions::kTellsNothing) continue;
      if (!history_.is_register(accesses[i].key) || versions_.seen(first + i) == 0) continue;
      const ElementId next = next_write[history_.elements_read(accesses[i])[0]];
      if (next != kNone && versions_.writer(next) != id) {
        more_.push_back(
            {Snapshot(id), Commit(versions_.writer(next)), Kind::kMissed, next, kNone, KeptOrder::kSession});
      }
    }
  }
}

// Registers: a write that had ended before another one began is the earlier version, and so is one that had ended
// before somebody began who then read the other.
void DependencyGraph::DeduceFromTime() {
  struct Write {
    ElementId element;
    int64_t begin;
    int64_t end;
  };
  struct Reader {
    TransactionId id = kNone;
    int64_t begin = 0;
  };
  const auto write_of = [&](ElementId element) {
    const Transaction& writer = history_.transaction(versions_.writer(element));
    const bool ended = writer.fate == Fate::kCommitted && writer.seen_by_later;
    return Write{element, writer.begin, ended ? writer.end : kNoMoment};
  };
  std::vector<std::vector<Write>> writes(history_.key_count());
  for (ElementId element = 0; element < history_.element_count(); ++element) {
    const TransactionId writer = versions_.writer(element);
    const KeyId key = history_.key_of(element);
    if (!history_.is_register(key) || writer == kNone || !versions_.committed(writer)) continue;
    if (versions_.overwritten_by_writer(element) || history_.transaction(writer).begin == kNoMoment) continue;
    writes[key].push_back(write_of(element));
  }
  // Each key has a chain of nodes, from which all writes can be reached that began at a certain time or later.
  std::vector<uint32_t> chain(history_.key_count(), kNone);
  for (KeyId key = 0; key < history_.key_count(); ++key) {
    std::vector<Write>& of_key = writes[key];
    if (of_key.empty()) continue;
    std::ranges::sort(of_key, {}, &Write::begin);
    chain[key] = node_count_;
    for (size_t i = 0; i < of_key.size(); ++i) {
      more_.push_back(
          {node_count_, Commit(versions_.writer(of_key[i].element)), Kind::kInside, of_key[i].element, kNone});
      if (i + 1 < of_key.size()) more_.push_back({node_count_, node_count_ + 1, Kind::kInside, kNone, kNone});
      ++node_count_;
    }
  }
  std::vector<Reader> latest_reader(history_.element_count());
  for (TransactionId id = 0; id < history_.size(); ++id) {
    if (!versions_.committed(id)) continue;
    const Transaction& transaction = history_.transaction(id);
    const std::span<const Access> accesses = history_.accesses(id);
    const size_t first = history_.accesses_begin(id);
    for (size_t i = 0; i < accesses.size(); ++i) {
      const KeyId key = accesses[i].key;
      if (versions_.seen(first + i) == ObservedVersions::kTellsNothing || !history_.is_register(key)) continue;
      if (versions_.seen(first + i) == 0) continue;
      const ElementId element = history_.elements_read(accesses[i])[0];
      if (versions_.writer(element) == kNone) continue;
      if (transaction.begin != kNoMoment && transaction.sees_acknowledged &&
          (latest_reader[element].id == kNone || transaction.begin > latest_reader[element].begin)) {
        latest_reader[element] = {id, transaction.begin};
      }
      const auto is_own = [&](const Access& access) {
        return access.kind == Access::Kind::kWrite && access.key == key;
      };
      // A transaction that overwrites what it read is itself the next writer.
      const int64_t end = write_of(element).end;
      if (end == kNoMoment || std::ranges::any_of(accesses, is_own)) continue;
      const auto later = std::ranges::upper_bound(writes[key], end, {}, &Write::begin);
      if (later == writes[key].end()) continue;
      more_.push_back({Snapshot(id), chain[key] + static_cast<uint32_t>(later - writes[key].begin()), Kind::kMissed,
                       kNone, kNone, KeptOrder::kRealTime});
    }
  }
  // A write that ended before a reader began is older than the version that the reader saw. The chains above order the
  // writes that did not run beside that version's own write. This adds those that did, up to a limit: beyond it, the
  // judge may miss something, but condemns nothing that is right.
  constexpr size_t kConcurrentMax = 64;
  for (std::vector<Write>& of_key : writes) {
    std::vector<Write> by_end = of_key;
    std::ranges::sort(by_end, {}, &Write::end);
    for (const Write& write : of_key) {
      const Reader& reader = latest_reader[write.element];
      if (reader.id == kNone) continue;
      const auto stop = std::ranges::lower_bound(by_end, reader.begin, {}, &Write::end);
      size_t left = kConcurrentMax;
      for (auto at = stop; at != by_end.begin() && left > 0; --left) {
        --at;
        if (at->end < write.begin) break;
        const TransactionId earlier = versions_.writer(at->element);
        if (at->element == write.element || earlier == reader.id) continue;
        more_.push_back({Commit(earlier), Snapshot(versions_.writer(write.element)), Kind::kDeduced, write.element,
                         reader.id, KeptOrder::kRealTime});
      }
    }
  }
}

void DependencyGraph::DeduceFromCauses(const std::function<bool()>& stop) {
  for (const MissedCause& missed : FindMissedCauses(history_, versions_, by_session_, stop)) {
    const TransactionId writer = versions_.writer(missed.cause);
    if (missed.value == kNone) {
      more_.push_back({Snapshot(missed.reader), Commit(writer), Kind::kMissed, missed.cause, kNone});
    } else {
      more_.push_back(
          {Commit(writer), Snapshot(versions_.writer(missed.value)), Kind::kDeduced, missed.value, missed.reader});
    }
  }
}

}  // namespace holdfast::check
