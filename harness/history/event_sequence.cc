#include "harness/history/event_sequence.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "harness/history/edn_text.h"

namespace holdfast::history {
namespace {

using EventType = JepsenEvent::Type;

class Sequencer {
 public:
  Sequencer(const JepsenEvents& events, EventSequence* sequence, ParseError* error)
      : events_(events), list_(events.list), sequence_(*sequence), error_(*error) {}

  void Order() {
    Sort();
    sequence_.by_time = by_time_;
    sequence_.partner.assign(list_.size(), EventSequence::kNone);
  }

  bool Run() {
    Order();
    std::vector<uint32_t>& order = sequence_.order;
    for (size_t begin = 0; begin < order.size();) {
      size_t end = begin + 1;
      while (by_time_ && end < order.size() && list_[order[end]].time == list_[order[begin]].time) ++end;
      const bool paired = end - begin == 1 ? Pair(order[begin]) : PairConcurrent(begin, end);
      if (!paired) return false;
      begin = end;
    }
    std::erase_if(order, [this](uint32_t i) { return IsEnd(i) && sequence_.partner[i] == EventSequence::kNone; });
    return true;
  }

 private:
  bool IsEnd(uint32_t event) const { return list_[event].type != EventType::kInvoke; }

  // The two events of one call have the same key.
  uint64_t KeyOf(const JepsenEvent& event) const {
    return event.call != 0 ? (uint64_t{1} << 32) | event.call : event.process;
  }

  // True if every event has a number of its own.
  bool Indexed() const {
    std::vector<int64_t> numbers;
    numbers.reserve(list_.size());
    for (const JepsenEvent& event : list_) {
      if (!event.index.has_value()) return false;
      numbers.push_back(*event.index);
    }
    if (!std::is_sorted(numbers.begin(), numbers.end())) std::sort(numbers.begin(), numbers.end());
    return std::adjacent_find(numbers.begin(), numbers.end()) == numbers.end();
  }

  bool Timed() const {
    return std::all_of(list_.begin(), list_.end(), [](const JepsenEvent& event) { return event.time.has_value(); });
  }

  void Sort() {
    std::vector<uint32_t>& order = sequence_.order;
    order.resize(list_.size());
    for (uint32_t i = 0; i < order.size(); ++i) order[i] = i;
    const auto by = [&](auto JepsenEvent::*number) {
      const auto earlier = [&](uint32_t a, uint32_t b) { return list_[a].*number < list_[b].*number; };
      in_order_ = std::is_sorted(order.begin(), order.end(), earlier);
      if (!in_order_) std::stable_sort(order.begin(), order.end(), earlier);
    };
    if (Indexed()) {
      by(&JepsenEvent::index);
    } else if (Timed()) {
      by_time_ = true;
      by(&JepsenEvent::time);
      // Times that are all 0 or -1, or with which a process would call twice at once, were not taken for this.
      const bool taken = order.empty() || list_[order.front()].time != list_[order.back()].time ||
                         list_[order.front()].time > Moment();
      if (taken && (in_order_ || TimesTakeTurns())) return;
      by_time_ = events_.lines_are_operations || !LinesTakeTurns();
      in_order_ = !by_time_;
      if (!by_time_) std::sort(order.begin(), order.end());
    }
  }

  // True if every process calls and ends in turn, as its lines stand.
  bool LinesTakeTurns() {
    absl::flat_hash_map<uint64_t, uint32_t> open;
    for (uint32_t i = 0; i < list_.size(); ++i) {
      const JepsenEvent& event = list_[i];
      if (!Calls(event.process)) continue;
      const auto [call, free] = open.try_emplace(KeyOf(event), i);
      if (free == IsEnd(i) || (!free && !MayEnd(call->second, i))) return false;
      if (!free) open.erase(call);
    }
    return true;
  }

  // True if no process has more than one open call when a moment is over.
  bool TimesTakeTurns() {
    absl::flat_hash_map<uint64_t, int64_t> open;
    const std::vector<uint32_t>& order = sequence_.order;
    for (size_t begin = 0, end = 0; begin < order.size(); begin = end) {
      for (; end < order.size() && list_[order[end]].time == list_[order[begin]].time; ++end) {
        if (Calls(list_[order[end]].process)) open[KeyOf(list_[order[end]])] += IsEnd(order[end]) ? -1 : 1;
      }
      for (size_t i = begin; i < end; ++i) {
        const int64_t count = open[KeyOf(list_[order[i]])];
        if (count < 0 || count > 1) return false;
      }
    }
    return true;
  }

  bool Fail(const JepsenEvent& where, std::string message) {
    error_ = {where.line, where.column, std::move(message)};
    return false;
  }

  // False if the process has no call in the whole file.
  bool Calls(Symbol process) {
    if (callers_.empty()) {
      for (const JepsenEvent& event : list_) {
        if (event.type == EventType::kInvoke) callers_.insert(event.process);
      }
    }
    return callers_.contains(process);
  }

  // False: the end has no call, or that of another function.
  bool Suits(uint32_t event) const {
    if (!IsEnd(event)) return true;
    const auto call = open_.find(KeyOf(list_[event]));
    return call != open_.end() && (list_[event].f == kAbsent || list_[event].f == list_[call->second].f);
  }

  bool Pair(uint32_t position) {
    const JepsenEvent& event = list_[position];
    if (event.type == EventType::kInvoke) {
      if (event.f == kAbsent) return Fail(event, "a call needs :f");
      open_[KeyOf(event)] = position;
      return true;
    }
    const auto call = open_.find(KeyOf(event));
    if (call == open_.end()) {
      // News of no call: a second end, or somebody with a name who is no client.
      const bool named = events_.name(event.process).find_first_not_of("+-0123456789") != std::string_view::npos;
      return event.type == EventType::kInfo || (named && event.digest == 0 && !Calls(event.process)) ||
             Fail(event, "an end without a call of this process");
    }
    const JepsenEvent& called = list_[call->second];
    if (!Suits(position)) {
      return Fail(event, "this end is of :" + std::string(events_.name(event.f)) + ", but process " +
                             std::string(events_.name(event.process)) + " called :" +
                             std::string(events_.name(called.f)) + " in line " + std::to_string(called.line));
    }
    sequence_.partner[call->second] = position;
    sequence_.partner[position] = call->second;
    open_.erase(call);
    return true;
  }

  // Events of one moment. The lines of a process may stand in any order: its calls and ends take turns.
  bool PairConcurrent(size_t begin, size_t end) {
    std::vector<uint32_t>& order = sequence_.order;
    std::stable_sort(order.begin() + static_cast<ptrdiff_t>(begin), order.begin() + static_cast<ptrdiff_t>(end),
                     [&](uint32_t a, uint32_t b) { return KeyOf(list_[a]) < KeyOf(list_[b]); });
    for (size_t first = begin; first < end;) {
      size_t last = first + 1;
      while (last < end && KeyOf(list_[order[last]]) == KeyOf(list_[order[first]])) ++last;
      if (!PairProcess(std::span<uint32_t>(order).subspan(first, last - first))) return false;
      first = last;
    }
    std::stable_sort(order.begin() + static_cast<ptrdiff_t>(begin), order.begin() + static_cast<ptrdiff_t>(end),
                     [&](uint32_t a, uint32_t b) { return IsEnd(a) != IsEnd(b) ? IsEnd(b) : a < b; });
    return true;
  }

  // Events of one process at one moment.
  bool PairProcess(std::span<uint32_t> group) {
    constexpr ptrdiff_t kEventsAhead = 64;
    std::vector<uint32_t> calls;
    for (auto next = group.begin(); next != group.end(); ++next) {
      const auto last = next + std::min(kEventsAhead, group.end() - next);
      const auto open = open_.find(KeyOf(list_[*next]));
      const bool ends = open != open_.end();
      const uint32_t call = ends ? open->second : EventSequence::kNone;
      const auto suits = [&](uint32_t event) { return IsEnd(event) == ends && Suits(event); };
      // A call that also ends at this moment comes before the one that goes on.
      auto chosen = std::find_if(next, last, [&](uint32_t event) {
        if (ends) return suits(event) && MayEnd(call, event);
        return suits(event) && std::any_of(next, last, [&](uint32_t end) { return IsEnd(end) && MayEnd(event, end); });
      });
      if (chosen == last) chosen = std::find_if(next, last, suits);
      if (chosen != last) std::rotate(next, chosen, chosen + 1);
      if (!Pair(*next)) return false;
      if (ends != IsEnd(*next)) continue;
      if (!ends) calls.push_back(*next);
      if (ends && (calls.empty() || calls.back() != call)) calls.push_back(call);
    }
    if (!in_order_) Doubt(calls);
    return true;
  }

  bool MayEnd(uint32_t call, uint32_t end) const {
    return (list_[end].f == kAbsent || list_[end].f == list_[call].f) && Matches(list_[call], list_[end]);
  }

  // True if the end may be that of the call, by what it repeats.
  static bool Matches(const JepsenEvent& call, const JepsenEvent& end) {
    if (call.object != end.object || call.group != end.group) return false;
    if (call.key != 0 && end.key != 0 && call.key != end.key) return false;
    if (call.digest != 0 && end.digest != 0) return call.digest == end.digest;
    // A failure may say why in the place of the value.
    if (call.value().nil() || end.value().nil() || end.type != EventType::kOk) return true;
    const std::vector<EdnValue>& asked = call.value().items;
    const std::vector<EdnValue>& answered = end.value().items;
    if (!call.value().collection()) {
      // The end of an increment may be [delta sum].
      return EdnText(call.value()) ==
             EdnText(end.value().collection() && !answered.empty() ? answered[0] : end.value());
    }
    // The answer of a batch holds more than its call.
    if (!asked.empty() && asked[0].collection()) return true;
    // The call of a read may hold the key, and nothing of the value.
    const bool reads = asked.size() == 2 && answered.size() == 2 && asked[1].nil();
    return reads ? EdnText(asked[0]) == EdnText(answered[0]) : EdnText(call.value()) == EdnText(end.value());
  }

  // Notes the calls of one process and moment that might have each other's ends, if that makes a difference.
  void Doubt(const std::vector<uint32_t>& calls) {
    constexpr size_t kCallsCompared = 32;
    for (size_t i = 0; i < calls.size(); ++i) {
      for (size_t j = i + 1; j < calls.size(); ++j) {
        if (calls.size() <= kCallsCompared && !MayBeSwapped(calls[i], calls[j])) continue;
        sequence_.doubtful.insert(calls[i]);
        sequence_.doubtful.insert(calls[j]);
        if (calls.size() > kCallsCompared) break;
      }
    }
  }

  // True if it matters which of the two calls has which end, and nothing tells it.
  bool MayBeSwapped(uint32_t a, uint32_t b) const {
    const uint32_t end_of_a = sequence_.partner[a], end_of_b = sequence_.partner[b];
    const auto fits = [&](uint32_t call, uint32_t end) { return end == EventSequence::kNone || MayEnd(call, end); };
    if (!fits(a, end_of_b) || !fits(b, end_of_a)) return false;
    const auto same = [&](uint32_t one, uint32_t other) {
      // Digests do not tell whether two answers are the same.
      if (list_[one].digest != list_[other].digest || (list_[one].digest != 0 && IsEnd(one))) return false;
      return list_[one].type == list_[other].type && EdnText(list_[one].value()) == EdnText(list_[other].value());
    };
    const bool ask_the_same = list_[a].f == list_[b].f && list_[a].key == list_[b].key && same(a, b);
    const bool began_together = list_[a].time == list_[b].time;
    if (end_of_a == EventSequence::kNone || end_of_b == EventSequence::kNone) return began_together && !ask_the_same;
    return !same(end_of_a, end_of_b) && !(began_together && ask_the_same);
  }

  const JepsenEvents& events_;
  const std::deque<JepsenEvent>& list_;
  EventSequence& sequence_;
  ParseError& error_;
  absl::flat_hash_map<uint64_t, uint32_t> open_;  // the open call of a process
  absl::flat_hash_set<Symbol> callers_;
  bool by_time_ = false;
  bool in_order_ = true;  // the lines stand in the order of time
};

}  // namespace

bool SequenceEvents(const JepsenEvents& events, EventSequence* sequence, ParseError* error) {
  return Sequencer(events, sequence, error).Run();
}

EventSequence SequenceAnswers(const JepsenEvents& events) {
  EventSequence sequence;
  ParseError none;
  Sequencer(events, &sequence, &none).Order();
  return sequence;
}

}  // namespace holdfast::history
