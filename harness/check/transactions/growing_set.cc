#include "harness/check/transactions/growing_set.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "harness/history/history.h"

namespace holdfast::check {
namespace {

using history::Symbol;

// What is known about one element. Moments are those of FindCalls.
struct Element {
  bool added = false;
  bool only_failed = true;
  int64_t add_begin = kNoMoment;
  int64_t add_end = kNoMoment;
  uint32_t add_line = 0;
  int64_t known_since = kNoMoment;    // when it was there for certain
  int64_t last_seen = -kNoMoment;     // begin of the latest read that saw it
  Symbol seen_in = history::kAbsent;  // the read at hand
};

class GrowingSet : public WorkloadReader {
 public:
  GrowingSet(Workload workload, PlainVerdict* verdict) : workload_(workload), verdict_(*verdict) {}

  absl::Status Take(uint32_t position, std::string_view f, history::JepsenEvent* event) override {
    contents_.resize(position + 1);
    Content& content = contents_.back();
    content = {.begin = found_.size(), .line = event->line, .is_read = f == "read"};
    if (!content.is_read) {
      if (!event->value().nil()) found_.push_back(names_.Intern(BytesOf(event->value(), &bytes_)));
    } else if (event->type == history::JepsenEvent::Type::kOk && !event->value().nil()) {
      const history::EdnValue set = event->TakeValue();
      if (!set.collection()) return absl::InvalidArgumentError("a read of a set returns a collection");
      for (const history::EdnValue& element : set.items) found_.push_back(names_.Intern(BytesOf(element, &bytes_)));
      ++verdict_.read_count;
    }
    content.count = found_.size() - content.begin;
    return absl::OkStatus();
  }

  void Finish(const history::JepsenEvents& events, std::span<const RecordedCall> calls) override {
    verdict_.operation_count = calls.size();
    contents_.resize(events.list.size());
    elements_.resize(names_.size());
    for (const RecordedCall& call : calls) TakeAdd(call);
    for (const RecordedCall& call : calls) TakeRead(call);
    if (workload_ == Workload::kSetFull) FindLost();
  }

 private:
  // What an event holds: some of found_, which for an add is one element.
  struct Content {
    size_t begin = 0;
    size_t count = 0;
    uint32_t line = 0;
    bool is_read = false;
  };

  std::span<const Symbol> FoundIn(uint32_t event) const {
    return std::span(found_).subspan(contents_[event].begin, contents_[event].count);
  }

  void TakeAdd(const RecordedCall& call) {
    if (contents_[call.first()].is_read) return;
    std::span<const Symbol> added = FoundIn(call.first());
    if (added.empty() && call.end != kNone) added = FoundIn(call.end);
    if (added.empty()) return;
    Element& element = elements_[added[0]];
    element.added = true;
    element.add_line = contents_[call.first()].line;
    element.only_failed &= call.fate == Fate::kAborted;
    if (call.begin_moment != kNoMoment) element.add_begin = std::min(element.add_begin, call.begin_moment);
    if (call.fate != Fate::kCommitted) return;
    element.add_end = std::min(element.add_end, call.end_moment);
    element.known_since = element.add_end;
  }

  void TakeRead(const RecordedCall& call) {
    if (call.fate != Fate::kCommitted || !contents_[call.end].is_read) return;
    const std::span<const Symbol> found = FoundIn(call.end);
    const int64_t begin = call.begin_moment != kNoMoment ? call.begin_moment : call.end_moment;
    if (begin >= last_read_begin_) {
      last_read_begin_ = begin;
      last_read_line_ = contents_[call.end].line;
    }
    const std::string read = "the read in line " + std::to_string(contents_[call.end].line);
    const Symbol mark = call.end + 1;
    // The latest begin among the writes that it saw.
    const Element* latest = nullptr;
    Symbol latest_name = history::kAbsent;
    for (const Symbol name : found) {
      Element& element = elements_[name];
      if (element.seen_in == mark) {
        verdict_.Add("duplicate-elements", read + " returned " + std::string(names_.text(name)) + " more than once.");
        continue;
      }
      element.seen_in = mark;
      element.last_seen = std::max(element.last_seen, begin);
      element.known_since = std::min(element.known_since, call.end_moment);
      if (!element.added) {
        verdict_.Add("unwritten-value", read + " returned " + std::string(names_.text(name)) + ", which nobody added.");
      } else if (element.only_failed) {
        verdict_.Add("G1a", read + " returned " + std::string(names_.text(name)) + ", whose write in line " +
                                std::to_string(element.add_line) + " had failed.");
      }
      if (element.add_begin != kNoMoment && (latest == nullptr || element.add_begin > latest->add_begin)) {
        latest = &element;
        latest_name = name;
      }
    }
    if (workload_ != Workload::kComments || latest == nullptr) return;
    for (Symbol name = 1; name < elements_.size(); ++name) {
      const Element& element = elements_[name];
      if (element.seen_in == mark || element.add_end >= latest->add_begin) continue;
      verdict_.Add("missing-cause", read + " returned " + std::string(names_.text(latest_name)) + ", but not " +
                                        std::string(names_.text(name)) + ", although the write of " +
                                        std::string(names_.text(name)) + " had ended before that of " +
                                        std::string(names_.text(latest_name)) + " began.");
      return;
    }
  }

  void FindLost() {
    if (verdict_.read_count == 0) return;
    for (Symbol name = 1; name < elements_.size(); ++name) {
      const Element& element = elements_[name];
      if (!element.added || element.known_since == kNoMoment) continue;
      if (last_read_begin_ <= element.known_since || last_read_begin_ <= element.last_seen) continue;
      verdict_.Add("lost", std::string(names_.text(name)) + ", added in line " + std::to_string(element.add_line) +
                               ", is missing in the read in line " + std::to_string(last_read_line_) +
                               " and was not seen again.");
    }
  }

  const Workload workload_;
  PlainVerdict& verdict_;
  history::SymbolTable names_;
  std::string bytes_;
  std::vector<Content> contents_;  // by the position of the event
  std::vector<Symbol> found_;
  std::vector<Element> elements_;
  int64_t last_read_begin_ = -kNoMoment;
  uint32_t last_read_line_ = 0;
};

}  // namespace

std::unique_ptr<WorkloadReader> NewGrowingSetChecker(Workload workload, PlainVerdict* verdict) {
  return std::make_unique<GrowingSet>(workload, verdict);
}

}  // namespace holdfast::check
